package checker

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/store/archive/internal/format"
	"github.com/mintlog/mintlog/store/archive/internal/timing"
	"github.com/mintlog/mintlog/store/gap"
	"github.com/mintlog/mintlog/store/ledger"
)

// reasonBatchesMissing marks a gap that verify found. Its span is an estimate, unlike that of an abandoned batch.
const reasonBatchesMissing = "signed batches are missing from VictoriaLogs"

// A batchGap is a recorded gap that names batches: the archiver abandoned them, or an operator accepted their loss.
type batchGap struct {
	coverage.Batches
	gap.Gap
}

func (g *batchGap) accepted() bool { return !g.AcceptedAt.IsZero() }

// batchGaps groups the gaps that name batches by series.
func batchGaps(gaps []gap.Gap) map[string][]batchGap {
	bySeries := map[string][]batchGap{}
	for _, g := range gaps {
		// The archiver abandons one batch at a time.
		if batches, ok := coverage.ParseBatches(g.Source); ok && (batches.First == batches.Last || !g.AcceptedAt.IsZero()) {
			bySeries[batches.Series] = append(bySeries[batches.Series], batchGap{batches, g})
		}
	}
	return bySeries
}

// gapOf returns the gap that names the first of some batches, or nil, and the leading batches that share this result.
func (c *checker) gapOf(batches coverage.Batches) (cause *batchGap, leading coverage.Batches) {
	for _, g := range c.batchGaps[batches.Series] {
		switch {
		case g.First > batches.First:
			batches.Last = min(batches.Last, g.First-1)
		case g.Last >= batches.First && (cause == nil || g.accepted()):
			cause = &g
		}
	}
	if cause != nil {
		batches.Last = min(batches.Last, cause.Last)
	}
	return cause, batches
}

// isExplained handles batches whose seals are missing, and reports whether each of them has an honest cause. They were
// sealed no later than sealedBy, which is zero if it is unknown.
func (c *checker) isExplained(missing coverage.Batches, sealedBy, near time.Time) bool {
	day, explained := format.SeriesStart(missing.Series), true
	if c.isPending(missing.Series, missing.Last, sealedBy) {
		c.doubt(doubtPending, near, 0)
		missing.Last = c.Heads[missing.Series].Number
	}
	// A batch can hold any earlier event of its day, so the surviving seals do not narrow the start.
	until := timing.Earliest(day.Add(timing.Day-time.Microsecond), c.Now)
	if !sealedBy.IsZero() {
		until = timing.Earliest(until, sealedBy.Add(ledger.ClockSkew))
	}
	for missing.First <= missing.Last {
		cause, some := c.gapOf(missing)
		lost := gap.Gap{Source: some.Source(), Reason: reasonBatchesMissing, From: day, Until: timing.Latest(day, until)}
		explained = c.addLoss(lost, cause, 0) && explained
		missing.First = some.Last + 1
	}
	return explained
}

// areRowsExplained is isExplained for the missing rows of a batch whose seal is there.
func (c *checker) areRowsExplained(l *link, missing []format.SealedRow) bool {
	lost := gap.Gap{Reason: "signed rows are missing from VictoriaLogs", From: l.last, Until: l.first}
	var digests []byte
	for _, r := range missing {
		at := time.UnixMicro(r.At).UTC()
		lost.From, lost.Until, digests = timing.Earliest(lost.From, at), timing.Latest(lost.Until, at), append(digests, r.Digest[:]...)
	}
	lost.Source = coverage.RowsSource(l.series, l.number, digests)
	if coverage.IsAccepted(c.Gaps, lost.Source) {
		return true
	}
	cause, _ := c.gapOf(coverage.Batches{Series: l.series, First: l.number, Last: l.number})
	return c.addLoss(lost, cause, len(missing))
}

// addLoss adds a loss to the verdict unless it is accepted, and reports whether it has an honest cause. Within the range
// that must be complete, only acceptance lets the verification pass: whoever can delete rows can also provoke the causes.
func (c *checker) addLoss(lost gap.Gap, cause *batchGap, rows int) (explained bool) {
	if cause != nil && cause.accepted() {
		return true
	}
	var d Doubt
	switch day := lost.From.Truncate(timing.Day); {
	case !c.export && day.Before(c.Kept.Truncate(timing.Day)):
		d = doubtBeforeSince
	case cause != nil:
		d = doubtAbandoned
	case c.isDroppedForSpace(day):
		d = doubtDiskLimit
	case c.hasExpired(day):
		d = doubtShorterRetention
	}
	if cause != nil {
		lost.Source, lost.Reason, lost.From, lost.Until = cause.Gap.Source, cause.Reason, cause.From, cause.End()
	}
	lost.FoundAt = c.Now.UTC().Truncate(time.Microsecond)
	c.verdict.Losses = append(c.verdict.Losses, lost)
	if d.Reason != "" {
		c.doubt(d, lost.From, rows)
		c.doubt(d, lost.Until, 0)
	}
	return d.Reason != ""
}

// isInAbandonedBatch reports whether a row can belong to a batch that the archiver abandoned before its seal was stored.
func (c *checker) isInAbandonedBatch(at time.Time) bool {
	return slices.ContainsFunc(c.Gaps, func(g gap.Gap) bool {
		batches, ok := coverage.ParseBatches(g.Source)
		return ok && batches.First == batches.Last && g.Reason != reasonBatchesMissing && !at.Before(g.From) && !at.After(g.End())
	})
}

// isDroppedForSpace reports whether a disk limit can have deleted a day. VictoriaLogs drops whole days, oldest first, and
// keeps the last two.
func (c *checker) isDroppedForSpace(day time.Time) bool {
	next := day.Add(timing.Day)
	return c.hasDiskLimit != nil && !next.After(c.Now) && (c.oldestDay.IsZero() || !next.After(c.oldestDay)) && c.hasDiskLimit()
}

// defaultRetention is VictoriaLogs' own default, which is assumed for a seal that records no retention.
const defaultRetention = 7 * timing.Day

// hasExpired reports whether a day is gone that was beyond the retention which VictoriaLogs had at some time. A seal's
// retention can have applied until the next seal.
func (c *checker) hasExpired(day time.Time) bool {
	if c.export || !c.oldestDay.IsZero() && !day.Before(c.oldestDay) {
		return false
	}
	links := slices.DeleteFunc(slices.Collect(maps.Values(c.links)), func(l *link) bool { return !l.trusted })
	slices.SortFunc(links, func(a, b *link) int { return b.sealedAt.Compare(a.sealedAt) })
	until := c.Now
	for _, l := range links {
		if day.Before(coverage.KeptFrom(until, cmp.Or(l.retention, defaultRetention))) {
			return true
		}
		until = l.sealedAt
	}
	return false
}
