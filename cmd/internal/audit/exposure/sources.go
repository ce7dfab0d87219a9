package exposure

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/mintlog/mintlog/cmd/internal/audit"
	"github.com/mintlog/mintlog/cmd/internal/audit/logfile"
	"github.com/mintlog/mintlog/cmd/internal/cli"
	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/ledger"
)

// readSources reads the files of --log, and then what the cluster adds.
func (s *Search) readSources(ctx context.Context, cluster audit.Cluster) error {
	if len(s.Logs) > 0 {
		if err := s.readLogs(ctx); err != nil {
			return err
		}
	}
	if cluster != nil {
		return s.readCluster(ctx, cluster)
	}
	s.Notes = append(s.Notes, "The Credential view was not read. For passwords that were minted outside this period, run mintlog exposure.")
	return cli.Unless(len(s.Logs) > 0, "--log is required")
}

// readRequests searches a source for the subject, and then for the tokens that it issued.
func (s *Search) readRequests(ctx context.Context, source audit.Source) error {
	query := audit.RequestQuery{Start: s.Since, End: s.Until, Now: s.Now, Sender: s.subject.Word(), NeedsReads: true}
	if s.tokens.deferred != nil {
		query.Sender = ""
	}
	covered, err := source.Requests(ctx, query, s.Collector)
	if err != nil {
		return err
	}
	s.Coverage.Exclude(covered.Missing...)
	if covered.Summary != "" {
		s.Notes = append(s.Notes, covered.Summary)
	}
	s.incomplete, s.watermark = covered.Incomplete, covered.End
	return s.followTokens(func(text string) error {
		if s.tokens.deferred != nil {
			return s.replayDeferred()
		}
		query.Sender = text
		covered, err := source.Requests(ctx, query, s.Collector)
		s.Coverage.Exclude(covered.Missing...)
		s.incomplete = cmp.Or(s.incomplete, covered.Incomplete)
		return err
	})
}

// canReadAgain is false for standard input and other pipes.
func canReadAgain(paths []string) bool {
	inputs, _ := logfile.Expand(paths) // the search reports the error
	return !slices.ContainsFunc(inputs, func(input logfile.Input) bool {
		info, err := os.Stat(input.Path)
		return input.Path == logfile.Stdin || err == nil && !info.Mode().IsRegular() && !info.IsDir()
	})
}

func (s *Search) readLogs(ctx context.Context) error {
	progress := s.command.ErrOrStderr()
	files := &logfile.Source{
		Paths: s.Logs, Cluster: logfile.Cluster(s.command.Flags()), Stdin: s.command.InOrStdin(), Progress: progress,
		Warn: func(format string, a ...any) {
			if !s.repeating {
				fmt.Fprintf(progress, format+"\n", a...)
			}
		},
	}
	if canReadAgain(s.Logs) {
		s.rereadable = files
	} else {
		s.tokens.deferred = &audit.Spool[event.Event]{}
	}
	if err := s.readRequests(ctx, files); err != nil {
		return err
	}
	s.scope.logEnd, s.scope.skipped = files.Logs.Last, files.Logs.Unidentified
	if clusters := files.Logs.Clusters; len(clusters) > 1 { // a write in one would seem to replace a value in another
		return fmt.Errorf("the logs are of several clusters (%s); select one with --cluster", strings.Join(clusters, ", "))
	}
	return nil
}

// searchSkippedLines reads the logs again if the user or the namespace may be a typo. Similar names can be in any line, but
// evidence for the namespace only in those that contain it.
func (s *Search) searchSkippedLines(ctx context.Context) error {
	query := audit.RequestQuery{Now: s.Now}
	switch {
	case s.rereadable == nil:
		return nil
	case s.User != "" && !s.scope.hasSubject:
	case s.lacksNamespace():
		query.Namespace = s.Namespace
	default:
		return nil
	}
	_, err := s.rereadable.Requests(ctx, query, s.Collector)
	return err
}

func (s *Search) readCluster(ctx context.Context, cluster audit.Cluster) error {
	settings, _ := cluster.Find(ctx) // a tenant may still list credentials
	s.Own = attribution.InNamespace(settings.Namespace)
	s.useCozystackUsers(settings.Cozystack)
	var logErr error
	if len(s.Logs) == 0 {
		logErr = s.readArchive(ctx, cluster)
	}
	if logErr != nil {
		s.Coverage.Exclude(audit.NotChecked("reads of Secrets are unknown", logErr))
	}
	// The view is read last, so that it has every mint that the log has.
	viewErr := s.readView(ctx, cluster)
	if viewErr != nil && logErr != nil {
		return fmt.Errorf("no source is available.\nCredential view: %w\nAudit log: %w", viewErr, logErr)
	} else if viewErr != nil {
		s.Coverage.Exclude(audit.NotChecked("cannot read the Credential view, so passwords that the log lacks are unknown", viewErr))
	}
	return cmp.Or(ctx.Err(), cluster.Validate())
}

func (s *Search) readArchive(ctx context.Context, cluster audit.Cluster) error {
	archive, err := cluster.Archive(ctx)
	if err != nil {
		return err
	}
	if err := cluster.ReadSeals(ctx); err != nil {
		s.Coverage.Exclude(audit.NotChecked("cannot read the mintlog-seals ConfigMap, so gaps are unknown", err))
	}
	return s.readRequests(ctx, archive)
}

func (s *Search) readView(ctx context.Context, cluster audit.Cluster) error {
	view, err := cluster.View()
	if err != nil {
		return err
	}
	accounts, omitted, err := view.List(ctx, s.Namespace, "")
	if err != nil && !errors.Is(err, audit.ErrNotEnrolled) {
		return err
	}
	if len(omitted) > 0 {
		s.Coverage.Exclude(audit.NotChecked("the Credential view omits some namespaces", errors.New(strings.Join(omitted, "; "))))
	}
	for _, a := range accounts {
		s.noteNames(a)
		s.scope.namespaces[a.Namespace] = true
		if h := a.Entries; len(h) > 0 && s.awaitsName(h[0]) {
			s.Coverage.Exclude(coverage.Span{Cause: coverage.Behind, From: h[0].At, Detail: "the mint of " + a.Name + " is not attributed yet", Remedy: "Try again."})
		}
	}
	s.scope.unlisted = view.CheckServed(ctx, s.Namespace)
	s.Accounts = accounts
	s.Notes = append(s.Notes, fmt.Sprintf("Accounts checked in the Credential view: %d.", len(accounts)))
	return nil
}

// awaitsName reports whether an entry is a mint that may yet turn out to be the subject's. One from before the search
// counts even after the watermark, because the history already shows that somebody holds its password.
func (s *Search) awaitsName(entry audit.Entry) bool {
	followsSearch := !s.watermark.IsZero() && entry.At.After(s.Now)
	return entry.Operation == ledger.Mint && entry.Pending && !followsSearch
}

// noteNames looks for the subject in an account's history.
func (s *Search) noteNames(a *audit.Account) {
	actors := slices.Clone(a.Writers)
	for _, entry := range a.Entries {
		actors = append(actors, attribution.Actor{User: entry.ImpersonatedBy, ActingAs: entry.By})
	}
	for _, actor := range actors {
		if s.subject.is(actor) {
			s.identity.found, s.scope.hasSubject = true, true
		} else if !s.aliases[actor.User] && !s.aliases[actor.ActingAs] {
			s.identity.compare(s.subject, actor.User, actor.ActingAs)
		}
	}
}
