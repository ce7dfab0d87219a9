package search

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strconv"
	"time"

	"github.com/mintlog/mintlog/store/archive/internal/format"
	"github.com/mintlog/mintlog/store/archive/internal/timing"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
)

// Query calls handle with every event that the query asks for, newest first by time of reception (which of two of the
// same microsecond comes first is left open), each once however often it was inserted, marked with Source "archive". It
// stops at handle's first error and returns that. If the archive has keys, contradicted events are left out.
//
// It asks for page after page, each read before its events are handled: a handler may take its time, and VictoriaLogs
// ends what takes longer than 30 s.
func (a *Archive) Query(ctx context.Context, q Query, handle func(event.Event) error) error {
	return a.query(ctx, &results{query: q, handle: handle}, 1)
}

func (a *Archive) query(ctx context.Context, found *results, tries int) error {
	found.seals.archive = a
	return a.pages(ctx, found.query, tries, func(page []*filed) error { return found.takePage(ctx, page) })
}

// pages calls handle with the rows of a query, newest first. It requests each page up to tries times.
func (a *Archive) pages(ctx context.Context, q Query, tries int, handle func([]*filed) error) error {
	if q.countFirst {
		return a.countedPages(ctx, q, tries, handle)
	}
	usualSize := cmp.Or(q.page, pageSize)
	size := usualSize
	return a.EachWindow(ctx, q.Start, q.End, func(from, to time.Time) error {
		for q.Start, q.End = from, to; ; {
			page, isFull, err := a.patiently(ctx, q, size, tries)
			if err != nil {
				return err
			}
			if !isFull {
				return handle(page)
			}
			q.manyRows = true
			// The last microsecond may continue beyond the page, so the next page starts with all of it.
			last := page[len(page)-1].microsecond()
			complete := slices.IndexFunc(page, func(r *filed) bool { return r.microsecond().Equal(last) })
			if complete == 0 {
				size *= 2
				continue
			}
			if err := handle(page[:complete]); err != nil {
				return err
			}
			q.End = page[complete].at.Add(time.Nanosecond)
			size = min(usualSize, 2*len(page)) // few long rows fit a page
		}
	})
}

// countedPages splits a query into windows that each fit a page, so that VictoriaLogs need not sort them. It reads
// the next page while handle has the previous one.
func (a *Archive) countedPages(ctx context.Context, q Query, tries int, handle func([]*filed) error) error {
	counts := map[time.Time]int{}
	if err := a.Count(ctx, q.Start, q.End, format.LogSource, Filter(q), windowStep, counts); err != nil {
		return err
	}
	rows, err := a.rowsPerPage(ctx, q, counts)
	if err != nil {
		return err
	}
	windows := windowsOf(timing.Range{From: q.Start, To: q.End}, counts, rows*3/4)
	q.countFirst = false
	return readAhead(ctx, 0, func(ctx context.Context, send func([]*filed)) error {
		for _, w := range windows {
			q.Start, q.End, q.manyRows = w.From, w.To, w.Rows >= q.page
			if err := a.pages(ctx, q, tries, func(page []*filed) error { send(page); return nil }); err != nil {
				return err
			}
		}
		return nil
	}, handle)
}

// windowStep is short enough to divide a flood into pages.
const windowStep = "50ms"

// rowsPerPage estimates from a sample how many rows fit pageBytes, if the counts add up to many. A wrong estimate only costs time.
func (a *Archive) rowsPerPage(ctx context.Context, q Query, counts map[time.Time]int) (int, error) {
	total := 0
	for _, count := range counts {
		total += count
	}
	if total <= 2*pageSize {
		return q.page, nil
	}
	rows, bytes := 0, 0
	err := a.Lines(ctx, a.within(q.Start, q.End, format.LogSource)+Filter(q)+" | limit 16", func(line []byte) error {
		rows++
		bytes += len(line)
		return nil
	})
	if err != nil || bytes == 0 {
		return q.page, err
	}
	return min(q.page, pageBytes*rows/bytes), nil
}

// pageSize is how many rows are asked for at a time; a row has at most maxLine bytes. A page whose rows are all of one
// time is asked for again twice as long.
const pageSize = 200

// pageBytes ends a page of long rows early.
const pageBytes = 4 << 20

// A filed is a row of a page, read.
type filed struct {
	at  time.Time // that it is filed under
	row format.Fields
}

// microsecond is the same for all copies of an event, although some pipelines store times as floating-point seconds.
func (f *filed) microsecond() time.Time { return f.at.Round(time.Microsecond) }

// page reads the newest rows of a query, newest first. A large page is asked for unsorted first: it may hold all rows,
// which VictoriaLogs finds in half the time that it takes to sort them.
func (a *Archive) page(ctx context.Context, q Query, size int) (page []*filed, isFull bool, err error) {
	filter, limit := a.within(q.Start, q.End, format.LogSource)+Filter(q), " | limit "+strconv.Itoa(size)
	if !a.checksSignatures() { // a digest needs every field
		limit += withoutOthers
	}
	if q.page > 0 && !q.manyRows {
		page, isFull, err = a.collectPage(ctx, filter+limit, size)
		if err != nil || !isFull {
			slices.SortStableFunc(page, func(a, b *filed) int { return b.at.Compare(a.at) })
			return page, false, err
		}
	}
	return a.collectPage(ctx, filter+" | sort by (_time) desc"+limit, size)
}

var errPageFull = errors.New("the page is full")

// collectPage reads the rows of a query that is limited to size rows. It stops after pageBytes, but not within the first microsecond.
func (a *Archive) collectPage(ctx context.Context, logsQL string, size int) (page []*filed, isFull bool, err error) {
	bytes := 0
	err = a.eachFiled(ctx, logsQL, func(r *filed, length int) error {
		page = append(page, r)
		bytes += length
		if bytes >= pageBytes && !r.microsecond().Equal(page[0].microsecond()) {
			return errPageFull
		}
		return nil
	})
	if errors.Is(err, errPageFull) {
		return page, true, nil
	}
	return page, len(page) >= size, err
}

// withoutOthers leaves out what no event is read from, a third of each row.
const withoutOthers = " | delete _stream, _stream_id, log_source, kind, level, cluster, tenant, operation, " + format.FieldBatch + ", " + format.FieldEventID

func (a *Archive) collect(ctx context.Context, logsQL string) (rows []*filed, err error) {
	err = a.eachFiled(ctx, logsQL, func(r *filed, _ int) error {
		rows = append(rows, r)
		return nil
	})
	return rows, err
}

func (a *Archive) eachFiled(ctx context.Context, logsQL string, handle func(r *filed, length int) error) error {
	var decoder format.Decoder
	return a.Lines(ctx, logsQL, func(line []byte) error {
		r, err := decoder.Decode(line)
		if err != nil {
			return err
		}
		at, err := r.Time(format.FieldTime)
		if err != nil {
			return err
		}
		return handle(&filed{at, r}, len(line))
	})
}

// results passes events on, each once.
type results struct {
	query  Query
	handle func(event.Event) error
	seals  sealCache

	unreadable, contradicted int // rows that were skipped
}

func (f *results) takePage(ctx context.Context, page []*filed) error {
	for len(page) > 0 {
		var signed, others []*event.Event
		for at := page[0].microsecond(); len(page) > 0 && page[0].microsecond().Equal(at); page = page[1:] {
			e, unreadable := page[0].row.Event()
			switch covered, err := f.seals.covers(ctx, page); {
			case err != nil:
				return err
			case unreadable != nil:
				f.unreadable++
			case !matches(f.query, &e): // the filter also lets reads of a Secret through
			case covered:
				signed = append(signed, &e)
			default:
				others = append(others, &e)
			}
		}
		if err := f.takeMicrosecond(signed, others); err != nil {
			return err
		}
	}
	return nil
}

func (f *results) takeMicrosecond(signed, others []*event.Event) error {
	seen := map[string]bool{}
	for i, e := range slices.Concat(signed, others) {
		switch id := e.Identity(); {
		case seen[id]:
		case i >= len(signed) && slices.ContainsFunc(signed, func(s *event.Event) bool { return attribution.ContradictsSigned(s, *e) }):
			f.contradicted++
		default:
			seen[id], e.Source = true, format.ReplaySource
			if err := f.handle(*e); err != nil {
				return err
			}
		}
	}
	return nil
}
