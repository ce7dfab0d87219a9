package deriver

import (
	"slices"
	"time"

	"github.com/mintlog/mintlog/store/archive/internal/timing"
)

// recentWindow is how far behind the horizon a period counts as recent.
const recentWindow = 10 * time.Minute

// A period is a time range whose change rows must be compared with its events.
type period struct {
	timing.Range
	size      periodSize
	after     uint64    // the batch that must be stored first
	sealed    time.Time // when its oldest new event was sealed; zero if unknown
	writes    int       // how often missing rows were written
	failures  int       // of its queries, in a row
	retryAt   time.Time
	heldSince time.Time // when its rows began to wait for probes
}

type periodSize int

const (
	anySize      periodSize = iota
	oneChunk                // it fits into memory
	wholeArchive            // only the days that have changed need a comparison
)

// periods are ordered oldest first when they are due.
type periods []period

// pop removes the newest period, unless it is beyond the horizon.
func (q *periods) pop(horizon time.Time) (p period, due bool) {
	last := len(*q) - 1
	if last < 0 || (*q)[last].To.After(horizon) {
		return p, false
	}
	p, *q = (*q)[last], (*q)[:last]
	return p, true
}

// merged joins the periods that overlap. Those that have failed stay apart, so that they hold up no others.
func (q periods) merged() (merged periods) {
	slices.SortFunc(q, func(a, b period) int { return a.From.Compare(b.From) })
	joinable := func(p period) bool { return p.size != wholeArchive && p.failures == 0 }
	for _, p := range q {
		last := len(merged) - 1
		if last < 0 || p.From.After(merged[last].To) || !joinable(p) || !joinable(merged[last]) {
			merged = append(merged, p)
			continue
		}
		m := &merged[last]
		m.To, m.sealed, m.writes, m.size = timing.Latest(m.To, p.To), timing.Earliest(m.sealed, p.sealed), min(m.writes, p.writes), anySize
		m.heldSince = timing.EarliestKnown(m.heldSince, p.heldSince)
	}
	return merged
}

// A schedule keeps recent periods apart from old ones, of which there can be any number.
type schedule struct {
	waiting     periods
	recent, old periods // due

	written     []writtenChunk // in the order of their batches
	touchedFrom time.Time      // the earliest time that a batch or gap since the start concerns; zero if there was none
}

// plan refills the empty queues with the periods that are due. Until then they wait, and merge with newer ones.
func (s *schedule) plan(horizon time.Time, stored uint64) {
	var recent, old, later periods
	boundary, now := horizon.Add(-recentWindow), time.Now()
	for _, p := range s.waiting {
		switch {
		case p.after > stored || p.To.After(horizon) || now.Before(p.retryAt):
			later = append(later, p)
		case p.size == wholeArchive || !p.To.After(boundary):
			old = append(old, p)
		case p.size == oneChunk || !p.From.Before(boundary):
			recent = append(recent, p)
		default:
			head, tail := p, p
			head.To, tail.From = boundary, boundary
			old, recent = append(old, head), append(recent, tail)
		}
	}
	refill := func(queue *periods, due periods) {
		if len(*queue) > 0 {
			queue = &later
		}
		*queue = append(*queue, due.merged()...)
	}
	refill(&s.recent, recent)
	refill(&s.old, old)
	s.waiting = later
}
