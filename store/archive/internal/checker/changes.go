package checker

import (
	"context"
	"crypto/ed25519"
	"errors"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/mintlog/mintlog/internal/change"
	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/store/archive/internal/format"
	"github.com/mintlog/mintlog/store/archive/internal/search"
	"github.com/mintlog/mintlog/store/archive/internal/timing"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/gap"
)

var (
	doubtChangeRows = Doubt{Reason: ReasonChangeRows, Message: "some changes have no row, or an outdated one: restart the archiver to have them written"}
	doubtNewerRows  = Doubt{Reason: ReasonChangeRows, Fatal: true, Message: "change rows have an unknown version: upgrade mintlog, and if they remain, treat them as forged"}
)

// joinLag is how far the Joiner must have passed a stored row until no other change can claim it.
const joinLag = 2*attribution.CommitAfter + 2*time.Second

// A changeChecker compares the change rows with the signed events while those are checked, so that no row is read
// twice. It moves back in time and holds a few minutes of both. A nil one does nothing.
type changeChecker struct {
	*checker
	comparison *change.Comparison
	join       func(attribution.Record) error
	flush      func() error
	// loadUntil adds the stored rows that are newer than a time to the comparison.
	loadUntil func(time.Time) error

	window  []*attribution.Record // in any order
	missing []missingRow          // judged last, when all losses are known

	settled    []*settledRow
	signatures sync.WaitGroup // of settled
}

type missingRow struct {
	at         time.Time
	namespace  string
	correction bool
}

// newChangeChecker returns nil if the archive has no change rows and none are announced.
func newChangeChecker(ctx context.Context, a *search.Archive, c *checker) (*changeChecker, error) {
	rows, seals := map[time.Time]int{}, map[time.Time]int{}
	if err := a.Count(ctx, time.Time{}, time.Time{}, change.Source, "", "1d", rows); err != nil || len(rows) == 0 && c.ChangeRows.Until.IsZero() {
		return nil, err
	}
	if err := a.Count(ctx, time.Time{}, time.Time{}, format.SealSource, "", "1d", seals); err != nil {
		return nil, err
	}
	oldest := c.Now.Truncate(timing.Day)
	for day := range seals {
		oldest = timing.Earliest(oldest, day)
	}
	cutOff, err := a.IsCutOff(ctx, oldest)
	if err != nil {
		return nil, err
	}
	cc := &changeChecker{checker: c, comparison: change.NewComparison(a.Cluster())}
	cc.loadUntil = changeRowLoader(ctx, a, slices.SortedFunc(maps.Keys(rows), time.Time.Compare), cc.comparison)
	o := attribution.JoinOptions{Now: c.Now, Deadline: c.Deadline, Gaps: coverage.Unsigned(c.Gaps), Wanted: cc.comparison.Wants}
	cc.join, cc.flush = change.Query{}.Joiner(o, func(joined *attribution.Change) error {
		if !cutOff || !format.DependsOnDayBefore(joined, oldest) {
			cc.comparison.AddChange(joined)
		}
		return nil
	})
	return cc, nil
}

// changeRowLoader returns a function that adds the change rows of some days to a comparison, back to a given time.
func changeRowLoader(ctx context.Context, a *search.Archive, days []time.Time, comparison *change.Comparison) func(time.Time) error {
	var windows []search.Window
	return func(until time.Time) (err error) {
		for err == nil {
			switch last := len(days) - 1; {
			case len(windows) > 0 && windows[0].To.After(until):
				err = a.Scan(ctx, windows[0].From, windows[0].To, change.Source, "", func(r format.Row) error {
					comparison.AddStored(change.Row(r))
					return nil
				})
				windows = windows[1:]
			case len(windows) == 0 && last >= 0:
				windows, err = a.Split(ctx, wholeDay(days[last]), change.Source, "", rowsTogether)
				days = days[:last]
			default:
				return nil
			}
		}
		return err
	}
}

func (c *changeChecker) addSigned(r format.Fields, e event.Event) {
	if c != nil {
		record := format.RecordOf(r, e, c.Own, attribution.Signed)
		c.window = append(c.window, &record)
	}
}

// endWindow joins the events that were added since the last call. They must be older than all before them.
func (c *changeChecker) endWindow() error {
	if c == nil || len(c.window) == 0 {
		return nil
	}
	slices.SortFunc(c.window, func(a, b *attribution.Record) int { return b.FiledAt.Compare(a.FiledAt) })
	reached := c.window[len(c.window)-1].FiledAt
	if err := c.loadUntil(reached.Add(-attribution.CommitBefore)); err != nil {
		return err
	}
	var joined time.Time
	for _, record := range c.window {
		if !attribution.Relevant(&record.Event) { // the Joiner does not advance for it
			continue
		}
		if err := c.join(*record); err != nil {
			return err
		}
		joined = record.FiledAt
	}
	if c.window = nil; !joined.IsZero() {
		c.settle(joined.Add(joinLag))
	}
	return nil
}

// mostCopies is how often the archiver may have stored one change row, by repeating an insert whose response was lost.
const mostCopies = 5

var doubtCopies = Doubt{Reason: ReasonChangeRows, Message: "change rows were copied, which can push older changes off the dashboards: find out who inserted them"}

// A settledRow is a stored row that no further event can affect.
type settledRow struct {
	*change.Stored
	replaced bool // its change lacks the right row
	signer   ed25519.PublicKey
}

// settle takes the stored and the missing rows after a time out of the comparison. Their signatures are a third of all
// work, so they are verified while the next window is read.
func (c *changeChecker) settle(after time.Time) {
	c.checkSettled()
	stored, missing := c.comparison.Stored, c.comparison.Missing
	for id := range stored {
		_, replaced := missing[id]
		if copies := change.MostCopies(stored[id]); copies > mostCopies && stored[id][0].Time.After(after) {
			c.doubt(doubtCopies, stored[id][0].Time, copies)
		}
		stored[id] = slices.DeleteFunc(stored[id], func(s *change.Stored) bool {
			if !s.Time.After(after) {
				return false
			}
			c.settled = append(c.settled, &settledRow{Stored: s, replaced: replaced})
			return true
		})
		if len(stored[id]) == 0 {
			delete(stored, id)
		}
	}
	for id, m := range missing {
		if at := m.Time(); at.After(after.Add(attribution.CommitBefore)) { // its stored row can be that of an earlier commit
			c.missing = append(c.missing, missingRow{at, strings.Clone(m.Row["namespace"]), m.Correction})
			delete(missing, id)
		}
	}
	c.signatures.Go(func() {
		for _, s := range c.settled {
			s.signer = s.Signer()
		}
	})
}

func (c *changeChecker) checkSettled() {
	c.signatures.Wait()
	for _, s := range c.settled {
		c.checkChangeRow(s)
	}
	c.settled = nil
}

// finish must run after the raw rows and the chains have been checked.
func (c *changeChecker) finish() error {
	if err := errors.Join(c.loadUntil(time.Time{}), c.flush()); err != nil {
		return err
	}
	c.settle(time.Time{})
	c.checkSettled()
	var underived []*link
	for _, l := range c.links {
		if l.trusted && !l.sealedAt.Before(c.ChangeRows.Until) {
			underived = append(underived, l)
		}
	}
	// Lost raw rows leave other changes than the archiver saw. A restore of VictoriaLogs also loses the change rows of the
	// events shortly before.
	losses := slices.DeleteFunc(slices.Concat(c.Gaps, c.verdict.Losses), func(g gap.Gap) bool { return !coverage.IsOfArchive(g) })
	rawRowsDiffer, lead := false, max(c.Deadline, attribution.DefaultDeadline)+format.ArrivalTime
	for key := range c.differences {
		rawRowsDiffer = rawRowsDiffer || !key.changeRows
	}
	for _, missing := range c.missing {
		at := missing.at
		gaps, losses := coverage.InNamespace(c.Gaps, missing.namespace), coverage.InNamespace(losses, missing.namespace)
		inOpenGap := len(attribution.OpenGaps(gaps, at.Add(-attribution.CommitBefore), at.Add(attribution.CommitAfter))) > 0
		switch backfilled := at.Before(c.ChangeRows.From); {
		case at.Before(c.Kept):
		case missing.correction && inOpenGap: // the gap is reported, and the archiver may not have seen it yet
		case len(attribution.OpenGaps(losses, at, at.Add(lead))) > 0:
		case c.ChangeRows.Until.IsZero(), backfilled && at.Before(c.ChangeRows.Skipped.Add(attribution.CommitAfter)), slices.ContainsFunc(underived, func(l *link) bool {
			return !at.Before(l.first.Add(-attribution.CommitAfter)) && !at.After(l.last.Add(attribution.CommitAfter))
		}):
			c.verdict.UnwrittenChangeRows++
		case missing.correction || rawRowsDiffer || len(losses) > 0 || backfilled:
			c.doubt(doubtChangeRows, at, 1)
		default:
			c.reportChangeRow(Removed, missing.namespace, at)
		}
	}
	return nil
}

// checkChangeRow accepts a signed row that the events do not confirm: it may have been corrected, or outlived them.
func (c *checker) checkChangeRow(s *settledRow) {
	switch key := s.signer; {
	case key != nil && (s.Matches || c.trusts(key)):
		c.verdict.ChangeRows++
	case s.Version != change.Version && s.Version != "":
		c.doubt(doubtNewerRows, s.Time, 1)
	case key != nil:
		d := c.keyDoubt(key, s.Time, s.Time)
		d.Fatal = d.Fatal && !(d.Reason == ReasonRevokedKey && s.Derived && !s.replaced) // a genuine row that was corrected looks the same
		c.doubt(d, s.Time, 1)
	case s.replaced:
		c.reportChangeRow(Altered, s.Namespace, s.Time)
	default:
		c.reportChangeRow(Inserted, s.Namespace, s.Time)
	}
}
