package who

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/mintlog/mintlog/cmd/internal/audit"
	"github.com/mintlog/mintlog/cmd/internal/audit/logfile"
	"github.com/mintlog/mintlog/internal/cozystack"
	"github.com/mintlog/mintlog/store/attribution"
)

// open sets the search's source: the files of --log, or else the archive of the cluster.
func (s *Search) open(ctx context.Context) error {
	switch {
	case len(s.Logs) > 0:
		s.files = &logfile.Source{Paths: s.Logs, Cluster: logfile.Cluster(s.Flags), Stdin: s.In, Progress: s.Progress, Warn: s.Warn}
		s.Source = s.files
		return nil
	case s.cluster == nil:
		return errors.New("--log is required: name an audit log file, a directory, or - for standard input")
	}
	return s.connect(ctx)
}

// connect opens the archive and reads the installation's settings, keys and gaps. Kubernetes is optional.
func (s *Search) connect(ctx context.Context) (err error) {
	settings, unreachable := s.cluster.Find(ctx)
	s.Source, err = s.cluster.Archive(ctx)
	if errors.Is(err, audit.ErrNoArchive) && audit.IsForbidden(err) {
		return fmt.Errorf("%w\nAsk for the ClusterRole mintlog-auditor, and for mintlog-archive-access in the namespace of VictoriaLogs.\n"+
			"A tenant sees the last ten changes of an account with: kubectl credentials history NAME", err)
	}
	if errors.Is(err, audit.ErrNoArchive) {
		return fmt.Errorf("%w\n--victorialogs or --log is required. To reach VictoriaLogs from this machine:\n  %s &\n  export MINTLOG_VICTORIALOGS=http://127.0.0.1:9428",
			cmp.Or(unreachable, err), settings.PortForward)
	}
	if audit.IsForbidden(unreachable) { // a tenant may still read credentials
		unreachable = nil
	}
	if unreachable == nil {
		s.view, unreachable = s.cluster.View()
	}
	onlyPlatformRows := s.Secret != "" && !audit.IsArchived(s.Secret)
	if err != nil || onlyPlatformRows {
		return err
	}
	s.OwnNamespace = settings.Namespace
	s.useCozystackUsers(settings.Cozystack)
	if len(s.OwnUsers) == 0 {
		s.OwnUsers = settings.OwnUsers
	}
	if !s.Flags.Changed("attribution-deadline") {
		s.Deadline = cmp.Or(settings.Deadline, s.Deadline)
	}
	if unreachable != nil {
		s.notChecked("cannot query Kubernetes, so gaps, histories and restores are unknown and the namespace mintlog is assumed", unreachable)
	}
	s.readSeals(ctx)
	return nil
}

func (s *Search) readSeals(ctx context.Context) {
	switch err := s.cluster.ReadSeals(ctx); {
	case audit.IsForbidden(err):
		s.sealsRefused = true
		s.lacksPermission("get the mintlog-seals ConfigMap in the namespace " + s.OwnNamespace + ", which has the gaps and the keys for signatures")
	case err != nil && s.view != nil:
		s.notChecked("cannot read the mintlog-seals ConfigMap, so gaps and removed batches are unknown", err)
	}
}

// useCozystackUsers applies unless the flag is set.
func (s *Search) useCozystackUsers(users cozystack.Users) {
	if !s.Flags.Changed(cozystack.UsersFlag) {
		s.Cozystack = users
	}
}

// identities returns the users that count as mintlog or as Cozystack.
func (s *Search) identities() attribution.Identities {
	if len(s.OwnUsers) > 0 {
		return attribution.Components(s.OwnUsers).WithCozystack(s.Cozystack)
	}
	return attribution.InNamespace(cmp.Or(s.OwnNamespace, audit.DefaultNamespace)).WithCozystack(s.Cozystack)
}
