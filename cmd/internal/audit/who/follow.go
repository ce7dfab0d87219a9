package who

import (
	"context"
	"fmt"
	"io"
	"maps"
	"slices"
	"time"

	"github.com/mintlog/mintlog/cmd/internal/cli"
	"github.com/mintlog/mintlog/internal/change"
	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/store/attribution"
)

const (
	followInterval = 2 * time.Second
	// followWindow is how long after the attribution deadline a late event is still printed.
	followWindow = 15 * time.Minute
	// followDelay is how long a row waits for a signed copy, a related request or the state of its account.
	followDelay = 10 * time.Second
	// followListing is how often all histories are read. In between, only those of accounts with new rows are.
	followListing = 30 * time.Second
)

// followChanges prints changes as they reach the archive, oldest first, until ctx is done. After the first successful
// query, it retries failures and resumes where it left off.
func (s *Search) followChanges(ctx context.Context, q change.Query) error {
	if err := s.writeHeader(); err != nil {
		return err
	}
	printed := map[string]time.Time{}
	var listed time.Time
	for first := true; ; first = false {
		list := s.Now.Sub(listed) >= followListing
		if s.readAccounts(ctx, list); list {
			listed = s.Now
		}
		var changes []*Row
		err := s.survey(ctx, q)
		if err == nil {
			err = s.eachChange(ctx, q, func(c *Row) error { changes = append(changes, c); return nil })
		}
		switch {
		case ctx.Err() != nil:
			return nil
		case err != nil && first:
			return err
		case err != nil:
			s.Warn("The query failed and will be retried: %s", cli.ErrorText(err))
		default:
			s.reportNews(s.coverageOf(q.Start, q.End))
			if err := s.printNew(changes, printed); err != nil {
				return err
			}
			if from := s.Now.Add(-s.Deadline - followWindow); q.Start.Before(from) {
				q.Start = from
			}
			maps.DeleteFunc(printed, func(_ string, at time.Time) bool { return at.Before(q.Start) })
		}
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(followInterval):
		}
		s.Now = time.Now()
		s.readSeals(ctx)
	}
}

// reportNews reports the spans that are new. An outage of the probes is new again once the previous one has ended.
func (s *Search) reportNews(c coverage.Coverage) {
	outage := ""
	for _, span := range c.Missing {
		if span.Cause == coverage.NoProbe && span.Until.IsZero() {
			outage = noteKey(span)
		}
	}
	if outage == "" {
		delete(s.warned, s.outage)
	}
	s.outage, c = outage, s.unreported(c)
	// A change that has not arrived yet is what --follow waits for.
	c.Missing = slices.DeleteFunc(c.Missing, func(span coverage.Span) bool { return span.Cause == coverage.Behind })
	s.report(c)
}

// printNew prints the changes that are settled and not yet in printed.
func (s *Search) printNew(newestFirst []*Row, printed map[string]time.Time) error {
	for _, c := range slices.Backward(newestFirst) {
		id := fmt.Sprint(c.ID, c.Effect) // a corrected effect is printed again
		_, wasUndone := printed[fmt.Sprint(c.ID, attribution.EffectUndone)]
		staysUndone := wasUndone && c.Entry == nil // it reads Done while its history cannot be read
		if _, done := printed[id]; done || staysUndone || s.unsettled(c) {
			continue
		}
		printed[id] = c.Event.RequestReceivedTimestamp
		if err := s.show(c); err != nil {
			return err
		}
	}
	for _, l := range s.lines { // column widths are not known in advance
		if _, err := io.WriteString(s.Out, l.folded(!s.KMS, s.Width)); err != nil {
			return err
		}
	}
	s.lines = nil
	return nil
}

// unsettled reports whether events that are still expected would change how c is shown.
func (s *Search) unsettled(c *Row) bool {
	kind, recent := c.Class.Kind(), s.Now.Sub(c.Event.RequestReceivedTimestamp) < followDelay
	return c.Pending && (c.HistoryOnly || kind == attribution.KindCommit || c.Class.Outcome == attribution.Received) ||
		c.Pending && c.Class.IsRequest() && c.Effect == attribution.EffectUnknown ||
		recent && (c.Signature == attribution.Unsigned || kind == attribution.KindCreate || kind == attribution.KindBulkDelete || c.MayBeDryRun())
}
