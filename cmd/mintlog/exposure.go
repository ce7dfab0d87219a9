package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/mintlog/mintlog/cmd/internal/audit/exposure"
	"github.com/mintlog/mintlog/cmd/internal/audit/logfile"
	"github.com/mintlog/mintlog/cmd/internal/cli"
	"github.com/mintlog/mintlog/cmd/internal/connect"
	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/mint/api/v1alpha1"
	"github.com/mintlog/mintlog/mint/format"
	"github.com/mintlog/mintlog/store/archive"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/history"
	"github.com/mintlog/mintlog/store/ledger"
)

func exposureCommand() *cobra.Command {
	const sources = `Current passwords come from the Credential view, with your permissions, and reads
from --log or else VictoriaLogs. mintlog does not archive reads: VictoriaLogs
has them only if the platform's own pipeline stores them.`
	var kubernetes connect.ClusterFlags
	var where connect.ArchiveFlags
	c := exposure.Command("mintlog", sources, func(ctx context.Context, s *exposure.Search) error {
		mintlog, _ := kubernetes.FindInstallation(ctx, "exposure") // a tenant may still list credentials
		s.Own = attribution.InNamespace(mintlog.Namespace)
		var logErr, viewErr error
		if len(s.Logs) == 0 {
			if logErr = exposureFromArchive(ctx, s, &where, mintlog); logErr != nil {
				s.NotChecked("reads of Secrets are unknown", logErr)
			}
		}
		// The view is read last, so that it has every mint that the log has.
		if mintlog.Cluster == nil {
			mintlog.Cluster, viewErr = kubernetes.Connect("exposure")
		}
		if viewErr == nil {
			viewErr = exposureFromView(ctx, s, mintlog)
		}
		if viewErr != nil && logErr != nil {
			return fmt.Errorf("no source is available.\nCredential view: %w\nAudit log: %w", viewErr, logErr)
		} else if viewErr != nil {
			s.NotChecked("cannot read the Credential view, so passwords that the log lacks are unknown", viewErr)
		}
		return cmp.Or(ctx.Err(), where.Validate())
	})
	kubernetes.BindPerson(c.Flags())
	where.Bind(c.Flags())
	logfile.BindCluster(c.Flags())
	return c
}

// longestWithoutReads is how long a cluster that logs reads of Secrets may log none.
const longestWithoutReads = time.Hour

func exposureFromArchive(ctx context.Context, s *exposure.Search, where *connect.ArchiveFlags, mintlog *connect.Installation) error {
	if where.URL == "" {
		return errors.New("neither --log nor --victorialogs is set")
	}
	archived, err := where.OpenOf(mintlog)
	if err != nil {
		return err
	}
	record, err := (&connect.KeyFlags{}).Load(ctx, mintlog)
	if err = cmp.Or(err, cli.Unless(record.HasGaps, "the projector has not written it")); err != nil {
		s.NotChecked("cannot read the mintlog-seals ConfigMap, so gaps are unknown", err)
	}
	known := coverage.Archive{Now: s.Now, Installed: record.Created, Gaps: record.Gaps, BehindSince: record.BehindSince}
	//lint:ignore SA1019 it is deprecated only for other modules
	if err := archived.Survey(ctx, archive.Query{Start: s.Since}, record.Heads, &known); err != nil {
		return err
	}
	start := s.Since
	if !start.IsZero() {
		start = start.Add(-time.Hour) // a watch that began earlier may still have been open
	}
	found, err := archived.RequestsBy(ctx, start, s.Word(), s.Add)
	if err != nil {
		return err
	}
	s.Exclude(known.Coverage(s.Since, time.Time{}).Missing...)
	if found.Unreadable > 0 {
		s.Exclude(coverage.Span{Cause: coverage.Unreadable, Detail: "some rows are not readable audit events"})
	}
	noReads := coverage.Span{
		Cause: coverage.ReadsNotLogged, Detail: "VictoriaLogs has no reads of any Secret", Remedy: "mintlog does not archive reads; use --log.",
	}
	if !found.HasReads {
		s.Exclude(noReads)
		return nil
	}
	before, after := noReads, noReads
	before.Until, after.From = s.FirstRead, s.LastRead
	if s.FirstRead.Sub(s.Since) > longestWithoutReads {
		s.Exclude(before)
	}
	if s.Now.Sub(s.LastRead) > longestWithoutReads {
		s.Exclude(after)
	}
	s.Notes = append(s.Notes, fmt.Sprintf("Searched VictoriaLogs, which has reads from %s to %s. Signatures were not checked.",
		cli.FormatTime(s.FirstRead, s.Now.Location(), time.DateTime), cli.FormatTime(s.LastRead, s.Now.Location(), time.DateTime)))
	return nil
}

func exposureFromView(ctx context.Context, s *exposure.Search, mintlog *connect.Installation) error {
	credentials, omitted, err := mintlog.Credentials(ctx, s.Namespace, "")
	if err != nil {
		return err
	}
	if len(omitted) > 0 {
		s.NotChecked("the Credential view omits some namespaces", errors.New(strings.Join(omitted, "; ")))
	}
	for i := range credentials {
		c := &credentials[i]
		s.Accounts = append(s.Accounts, exposureAccount(c))
		if h := c.Status.History; len(h) > 0 && h[0].Operation == v1alpha1.OperationMint && h[0].Attribution == v1alpha1.AttributionPending {
			s.Exclude(coverage.Span{Cause: coverage.Behind, From: h[0].At.Time, Detail: "the mint of " + c.Name + " is not attributed yet", Remedy: "Try again."})
		}
	}
	s.Notes = append(s.Notes, fmt.Sprintf("Accounts checked in the Credential view: %d.", len(credentials)))
	return nil
}

func exposureAccount(c *v1alpha1.Credential) exposure.Account {
	status := &c.Status
	a := exposure.Account{
		Namespace: c.Namespace, Name: c.Name, Plaintext: c.Spec.Format == "plaintext",
		Conflict:   hasFinding(c, history.FindingConflict, status.Password.Revision),
		OutOfBand:  hasFinding(c, history.FindingOutOfBand, status.Password.Revision),
		NotApplied: status.Password.Waiting != "" || status.Engine != nil && slices.Contains([]string{v1alpha1.EnginePending, v1alpha1.EngineFailed}, status.Engine.State),
	}
	a.Hashed = !a.Plaintext && slices.Contains(format.Names(), c.Spec.Format)
	for _, o := range status.History {
		a.ID, a.Partial = cmp.Or(a.ID, o.ID), o.Revision > 1 || len(status.DirectWrites) > 0
		a.Operations = append(a.Operations, attribution.Operation{Operation: ledger.Operation(o.Operation), At: o.At.Time, By: o.By, ImpersonatedBy: o.ImpersonatedBy})
	}
	for _, w := range status.Writers {
		a.Writers = append(a.Writers, attribution.Actor{User: cmp.Or(w.ImpersonatedBy, w.By), ActingAs: w.By})
	}
	return a
}
