package search

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"time"

	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/store/archive/internal/format"
	"github.com/mintlog/mintlog/store/archive/internal/timing"
	"github.com/mintlog/mintlog/store/archive/internal/vlogs"
	"github.com/mintlog/mintlog/store/event"
)

const (
	replayBatch = 500 // events published at a time
	// replayTries is how often a page of a replay is asked for, with growing pauses of about two minutes in all.
	replayTries = 10
)

// Replayed says how far a replay came.
type Replayed struct {
	Published int
	// Refused are refused attempts and dry runs: they change no history, and the archive has them, so they are left.
	Refused int
	// Unreadable is about how many rows look like requests or writes of ours and give no event.
	Unreadable int
	// Contradicted counts unsigned rows that were skipped because a signed row says otherwise.
	Contradicted int
	// Reached is the time of reception from which on, to the end of what was asked for, all is published: whoever
	// continues asks for what is before a microsecond later. Zero: nothing is.
	Reached time.Time
}

// ReplayInto publishes the events that the query asks for, the newest first, in bounded batches, each marked with Source
// "archive". It tells of its progress behind each batch. A page that the archive fails to answer is asked for again for
// about two minutes; an error of publish ends the replay.
func (a *Archive) ReplayInto(ctx context.Context, q Query, publish func(context.Context, []event.Event) error, tell func(Replayed)) (Replayed, error) {
	ctx = coverage.NewReplay(ctx)
	var done Replayed
	batch, refused := make([]event.Event, 0, replayBatch), 0
	var reached time.Time
	flush := func() error {
		if len(batch) > 0 {
			if err := publish(ctx, batch); err != nil {
				return fmt.Errorf("publish archived events: %w", err)
			}
		}
		done.Published += len(batch)
		done.Refused += refused
		done.Reached = reached
		batch, refused = make([]event.Event, 0, replayBatch), 0
		tell(done)
		return nil
	}
	found := &results{query: q, handle: func(e event.Event) error {
		reached = e.RequestReceivedTimestamp
		if e.Stage != event.RequestReceived && !e.Eligible() {
			refused++
		} else {
			batch = append(batch, e)
		}
		if len(batch)+refused < replayBatch {
			return nil
		}
		return flush()
	}}
	err := a.query(ctx, found, replayTries)
	done.Unreadable, done.Contradicted = found.unreadable, found.contradicted
	if err != nil {
		return done, err
	}
	err = flush()
	return done, err
}

// patiently asks for a page until it is there, an answer says that it will not be, or there were so many tries.
func (a *Archive) patiently(ctx context.Context, q Query, size, tries int) ([]*filed, bool, error) {
	for failures := 1; ; failures++ {
		page, isFull, err := a.page(ctx, q, size)
		var status *vlogs.StatusError
		final := errors.As(err, &status) && status.Code/100 != 5 && status.Code != http.StatusTooManyRequests
		if err == nil || final || failures >= tries || ctx.Err() != nil {
			return page, isFull, err
		}
		timing.Sleep(ctx, timing.Backoff(failures))
	}
}

// A Witness is what pipelines other than ours wrote of an audit log within a stretch of time. What our own archiver
// wrote came from our own ingest, and proves nothing of what that has missed.
type Witness struct {
	Rows int // in the stretch and just around it
	// Silence is the first time in which they wrote nothing for longer than was allowed, zero if there is none: whether
	// they had nothing to write then, or were down, nobody knows.
	SilentFrom, SilentUntil time.Time
}

// Complete reports whether they were never silent for too long.
func (w Witness) Complete() bool { return w.Rows > 0 && w.SilentFrom.IsZero() }

// witnessSpan is how much time one query about a witness covers.
const witnessSpan = 24 * time.Hour

// Witness looks whether other pipelines wrote events of any kind from just before a stretch of time until just after it,
// and were never silent for longer than allowed, which is at least a second.
func (a *Archive) Witness(ctx context.Context, from, until time.Time, silence time.Duration) (Witness, error) {
	silence = max(silence, time.Second).Round(time.Second)
	last, end := from.Add(-silence), until.Add(silence)
	var w Witness
	for start := last; start.Before(end) && w.SilentFrom.IsZero(); start = start.Add(witnessSpan) {
		var active [][2]time.Time
		stats := fmt.Sprintf(" | stats by (%[1]s:%[2]ds) min(%[1]s) first, max(%[1]s) last, count() rows", format.FieldTime, int(silence.Seconds()))
		err := a.Scan(ctx, start, timing.Earliest(start.Add(witnessSpan), end), format.LogSource, vlogs.Exactly(format.FieldEventID, "")+stats, func(r format.Row) error {
			began, noBegin := format.ReadTime(r, "first")
			ended, noEnd := format.ReadTime(r, "last")
			rows, noNumber := strconv.Atoi(r["rows"])
			w.Rows, active = w.Rows+rows, append(active, [2]time.Time{began, ended})
			return errors.Join(noBegin, noEnd, noNumber)
		})
		if err != nil {
			return Witness{}, fmt.Errorf("look for other pipelines' events: %w", err)
		}
		slices.SortFunc(active, func(a, b [2]time.Time) int { return a[0].Compare(b[0]) })
		for _, period := range active {
			if w.SilentFrom.IsZero() && period[0].Sub(last) > silence {
				w.SilentFrom, w.SilentUntil = last, period[0]
			}
			last = period[1]
		}
	}
	if w.SilentFrom.IsZero() && end.Sub(last) > silence {
		w.SilentFrom, w.SilentUntil = last, end
	}
	return w, nil
}
