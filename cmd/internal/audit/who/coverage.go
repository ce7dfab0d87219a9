package who

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/mintlog/mintlog/cmd/internal/audit"
	"github.com/mintlog/mintlog/cmd/internal/cli"
	"github.com/mintlog/mintlog/cmd/printable"
	"github.com/mintlog/mintlog/internal/change"
	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/ledger"
)

// survey finds what the source cannot speak for.
func (s *Search) survey(ctx context.Context, q change.Query) error {
	covered, err := s.Source.Coverage(ctx, q, s.Now)
	if err != nil {
		return err
	}
	s.setCoverage(covered)
	for _, a := range s.accounts.listed {
		if err := s.requireDirectWrite(ctx, a); err != nil {
			return err
		}
	}
	return nil
}

// requireDirectWrite excludes the time in which an out-of-band password was written, unless the source has such a write.
func (s *Search) requireDirectWrite(ctx context.Context, a *audit.Account) error {
	if !a.OutOfBand || len(a.Entries) == 0 {
		return nil
	}
	newest := a.Entries[0]
	span := coverage.Span{
		Cause: coverage.MissingChange, From: newest.At, IsSelfReported: true, Remedy: "Run mintlog doctor, and mint a new password.",
		Detail: fmt.Sprintf("the password of %s/%s was not set by mintlog, and the archive lacks that write", a.Namespace, a.Name),
	}
	if _, hasOtherCause := s.coverage.Explain(newest.At, s.Now); hasOtherCause {
		span.Remedy = "The write may be in another period that is not covered."
	}
	if !a.WrittenAt.IsZero() {
		if _, isReported := s.coverage.Explain(a.WrittenAt, a.WrittenAt); isReported || coverage.InTransit(a.WrittenAt, s.coverage.End) {
			return nil
		}
		span.From, span.Until = a.WrittenAt.Add(-ledger.RequestLimit), a.WrittenAt
	}
	q, o := change.Query{Namespace: a.Namespace, Credential: a.Name}, attribution.JoinOptions{Now: s.Now, Deadline: s.Deadline}
	if !newest.Skewed {
		q.Start = newest.At.Add(-Margin)
	}
	isArchived := false
	err := s.Source.Changes(ctx, q, s.identities(), o, func(c *attribution.Change) error {
		isArchived = isArchived || newest.MayBeOverwrittenBy(&c.Event, c.Class)
		return nil
	})
	if !isArchived {
		s.coverage.Exclude(span)
	}
	return err
}

func (s *Search) setCoverage(covered audit.Coverage) {
	s.coverage, s.archiveStart, s.Deadline = covered, time.Time{}, cmp.Or(covered.Deadline, s.Deadline)
	if start := covered.BeforeInstallation; start != nil && !s.Flags.Changed("since") && s.Until == "" {
		s.archiveStart = start.Until // nobody has asked about the time before the installation
		s.coverage.Missing = slices.DeleteFunc(s.coverage.Missing, func(span coverage.Span) bool { return span == *start })
	}
}

// notChecked records that a source which could reveal a loss was not read.
func (s *Search) notChecked(detail string, err error) {
	if !slices.ContainsFunc(s.unchecked, func(span coverage.Span) bool { return strings.HasPrefix(span.Detail, detail) }) {
		s.unchecked = append(s.unchecked, audit.NotChecked(detail, err))
	}
}

// lacksPermission records a refusal by Kubernetes. All of them are reported in one line.
func (s *Search) lacksPermission(to string) {
	if !slices.Contains(s.refused, to) {
		s.refused = append(s.refused, to)
	}
}

// await gives events in transit a moment to arrive: those that an account shows, and with --strict any.
func (s *Search) await(ctx context.Context, q change.Query) {
	var newest time.Time
	for _, a := range s.accounts.listed {
		if len(a.Entries) > 0 && a.Entries[0].At.After(newest) {
			newest = a.Entries[0].At.Add(time.Second) // the history rounds it down
		}
	}
	lacksWriter := func(a *audit.Account) bool { return a.OutOfBand && len(a.Writers) == 0 }
	if s.Strict || slices.ContainsFunc(s.accounts.listed, lacksWriter) {
		newest = s.Now
	}
	if !q.End.IsZero() && q.End.Before(newest) {
		newest = q.End
	}
	if source, isDelayed := s.Source.(audit.Awaiter); isDelayed {
		source.Await(ctx, newest)
	}
}

// coverageOf returns all that is known about the coverage of a range.
func (s *Search) coverageOf(from, until time.Time) coverage.Coverage {
	c := s.coverage.Within(from, until)
	c.Exclude(s.unchecked...)
	if from.After(s.Now) {
		c.Exclude(coverage.Span{Cause: coverage.NotChecked, Detail: "the period has not begun", Remedy: "Check --since."})
	}
	if len(s.refused) > 0 {
		c.Exclude(coverage.Span{Cause: coverage.NotChecked, Detail: "completeness was not checked, because you lack the permission to " + strings.Join(s.refused, ", and to ")})
	}
	return c
}

// noteKey identifies a span whose bounds move with the range. Gaps with the same description differ in their end.
func noteKey(span coverage.Span) string {
	switch span.Cause {
	case coverage.OpenGap, coverage.AcceptedGap, coverage.RemovedRows, coverage.NoProbe:
		return fmt.Sprint(span.Cause, span.Detail, span.Until)
	}
	return fmt.Sprint(span.Cause, span.Detail)
}

// unreported removes the spans that an earlier report has named.
func (s *Search) unreported(c coverage.Coverage) coverage.Coverage {
	c.Missing = slices.DeleteFunc(c.Missing, func(span coverage.Span) bool { return s.warned[noteKey(span)] })
	return c
}

// report prints a line to stderr for each span that is not covered.
func (s *Search) report(c coverage.Coverage) {
	for _, span := range c.Missing {
		s.Warn("%s", printable.Escape(span.String()))
		s.warned[noteKey(span)] = true
	}
}

func (s *Search) enforceStrict(c coverage.Coverage) error {
	if s.Strict && s.hasContradiction {
		return errors.New("--strict: a row contradicts the ledger")
	}
	fails := func(span coverage.Span) bool { return !s.AllowAccepted || span.Cause != coverage.AcceptedGap }
	return cli.Unless(!s.Strict || !slices.ContainsFunc(c.Missing, fails), "--strict: a part of the time range is not covered")
}

// nothing is the message for an empty result.
func (s *Search) nothing(c coverage.Coverage) string {
	if c.From.Before(s.archiveStart) {
		c.From = s.archiveStart
	}
	if end := cmp.Or(s.coverage.End, s.Now); c.Until.After(end) || c.Until.IsZero() && !s.coverage.End.IsZero() {
		c.Until = end
	}
	if c.From.After(cmp.Or(c.Until, s.Now)) {
		return "No match so far: the time from " + cli.When(c.From, s.Now) + " on cannot be checked yet."
	}
	period := "found"
	switch {
	case !c.From.IsZero() && !c.Until.IsZero():
		period = "between " + cli.When(c.From, s.Now) + " and " + cli.When(c.Until, s.Now)
	case !c.From.IsZero():
		period = "since " + cli.When(c.From, s.Now)
	case !c.Until.IsZero():
		period = "before " + cli.When(c.Until, s.Now)
	}
	if !c.Complete() {
		return "No match " + period + ", but the search is incomplete."
	}
	return "Nothing " + period + "."
}

// describeSearch says what a search without a name was for: its filters also suit questions about Secrets.
func (s *Search) describeSearch() {
	switch {
	case s.KMS:
		s.Warn("Searched changes to KMSSecrets, and Secrets written from a KMS.")
	case s.Credential == "":
		s.Warn("Searched password changes of mintlog's accounts, not access to Secrets. To search that, add the argument secret/NAME.")
	}
}
