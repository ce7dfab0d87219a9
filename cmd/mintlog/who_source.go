package main

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/mintlog/mintlog/cmd/internal/audit/who"
	"github.com/mintlog/mintlog/cmd/internal/connect"
	"github.com/mintlog/mintlog/internal/change"
	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/projector/seals"
	"github.com/mintlog/mintlog/store/archive"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
)

func whoCommand() *cobra.Command { return who.Command(&whoArchive{}) }

// whoArchive connects the who command to VictoriaLogs and Kubernetes.
type whoArchive struct {
	*who.Search
	archive    connect.ArchiveFlags
	kubernetes connect.ClusterFlags
	keys       connect.KeyFlags

	archived *archive.Archive
	mintlog  *connect.Installation
	record   seals.Record
}

func (s *whoArchive) Bind(flags *pflag.FlagSet) {
	s.archive.Bind(flags)
	s.kubernetes.BindPerson(flags)
	s.keys.Bind(flags)
}

// Connect opens the archive and reads the installation's settings, keys and gaps. Kubernetes is optional.
func (s *whoArchive) Connect(ctx context.Context, search *who.Search) (err error) {
	s.Search = search
	var unreachable error
	s.mintlog, unreachable = s.kubernetes.FindInstallation(ctx, "who")
	if s.archive.URL == "" {
		return fmt.Errorf("--victorialogs or --log is required. To reach VictoriaLogs from this machine:\n  %s%s &\n  export MINTLOG_VICTORIALOGS=http://127.0.0.1:9428",
			s.mintlog.Forward(), s.kubernetes.Arguments())
	}
	if apierrors.IsForbidden(unreachable) { // a tenant may still read credentials
		s.mintlog.Cluster, unreachable = s.kubernetes.Connect("who")
		s.Warn("Cannot read mintlog's APIService, so mintlog is assumed to run in the namespace mintlog.")
	}
	if s.archived, err = s.archive.OpenOf(s.mintlog); err != nil || !s.archivedByMintlog() {
		return err
	}
	s.OwnNamespace = s.mintlog.Namespace
	if told := s.mintlog.Told["--own-user"]; told != "" && len(s.OwnUsers) == 0 {
		s.OwnUsers = strings.Split(told, ",")
	}
	if deadline, err := time.ParseDuration(s.mintlog.Told["--attribution-deadline"]); err == nil && !s.Flags.Changed("attribution-deadline") {
		s.Deadline = deadline
	}
	if unreachable != nil {
		s.NotChecked("cannot query Kubernetes, so gaps, histories and restores are unknown and the namespace mintlog is assumed", unreachable)
	}
	s.Refresh(ctx)
	return nil
}

// archivedByMintlog reports whether mintlog archives what is asked for. Only a platform's pipeline stores other Secrets' events.
func (s *whoArchive) archivedByMintlog() bool {
	return s.Secret == "" || strings.HasSuffix(s.Secret, event.AccountSecretSuffix)
}

// Refresh reads the mintlog-seals ConfigMap. After a failure it keeps what it has read before.
func (s *whoArchive) Refresh(ctx context.Context) {
	record, err := s.keys.Load(ctx, s.mintlog)
	if err == nil || len(s.record.Keys) == 0 {
		s.record = *record
	}
	if err == nil && !record.HasGaps {
		err = errors.New("the projector has not written it")
	}
	if err != nil && s.mintlog.Cluster != nil {
		s.NotChecked("cannot read the mintlog-seals ConfigMap, so gaps and removed batches are unknown", err)
	}
}

func archiveQuery(q change.Query) archive.Query {
	return archive.Query{Start: q.Start, End: q.End, Namespace: q.Namespace, Credential: q.Credential, KMS: q.KMS}
}

func (s *whoArchive) Changes(ctx context.Context, q change.Query, own attribution.Identities, o attribution.JoinOptions, handle func(*attribution.Change) error) error {
	o.Gaps = s.record.Gaps
	return s.archived.ListChanges(ctx, archiveQuery(q), archive.ChangeOptions{JoinOptions: o, Own: own, Keys: s.record.TrustedKeys()}, handle)
}

func (s *whoArchive) Index(ctx context.Context, q change.Query) (change.Index, error) {
	index, err := s.archived.Index(ctx, archiveQuery(q))
	return change.Index(index), err
}

func (s *whoArchive) Survey(ctx context.Context, q change.Query) (coverage.Archive, error) {
	known := coverage.Archive{Now: s.Now, Installed: s.record.Created, Gaps: s.record.Gaps, BehindSince: s.record.BehindSince}
	//lint:ignore SA1019 it is deprecated only for other modules
	err := s.archived.Survey(ctx, archiveQuery(q), s.record.Heads, &known)
	if !s.archivedByMintlog() {
		known.Removed = nil
	}
	return known, err
}

func (s *whoArchive) SecretRequests(ctx context.Context, q change.Query, name string, handle func(event.Event)) (who.SecretRows, error) {
	found, err := s.archived.SecretRequests(ctx, archiveQuery(q), name, handle)
	return who.SecretRows{Rows: found.Rows, Unreadable: found.Unreadable, HasReads: found.HasReads}, err
}
