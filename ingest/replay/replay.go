// Package replay publishes events from the archive or from saved log files to the stream, and closes the gaps that they fill.
//
// Only a saved file or another pipeline's events close a gap in an audit log, because mintlog's own rows passed through the ingest that has
// the gap.
package replay

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/mintlog/mintlog/ingest"
	"github.com/mintlog/mintlog/store/archive"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/stream"
)

// A Replay fills the stream from the archive.
type Replay struct {
	Archive *archive.Archive
	Stream  *stream.Stream
	// Embedded means that nothing consumes the stream during the replay.
	Embedded bool
	Query    archive.Query
	// NothingBefore makes gaps with an unknown start begin at the query's start.
	NothingBefore bool
	// Silence is the longest pause in another pipeline's events that still covers a gap.
	Silence  time.Duration
	Progress func(format string, a ...any)
}

// A Result is what a replay did.
type Result struct {
	Published    int
	Refused      int // denied requests and dry runs, which a replay of the archive skips
	Contradicted int // unsigned rows that contradict signed ones, which are skipped
	Gaps         []GapResult
}

// Run replays the events. It closes gaps only if all of them were published.
func (r *Replay) Run(ctx context.Context) (result Result, err error) {
	// Coverage is checked first: rows that arrive later may not be replayed.
	r.Progress("checking which gaps the archive covers")
	gaps, err := r.checkGaps(ctx)
	if err != nil {
		return result, err
	}
	r.Progress("querying VictoriaLogs")
	done, err := r.Archive.ReplayInto(ctx, r.Query, r.publish, func(done archive.Replayed) {
		r.Progress("%d events so far, back to %s", done.Published, utc(done.Reached))
	})
	result = Result{Published: done.Published, Refused: done.Refused, Contradicted: done.Contradicted}
	if err != nil {
		return result, fmt.Errorf("replay stopped after %d events: %w%s", done.Published, err, r.continuation(done))
	}
	if done.Unreadable > 0 {
		return result, fmt.Errorf("replayed %d events, but %d matching rows are not valid audit events, so no gap was closed", done.Published, done.Unreadable)
	}
	result.Gaps = gaps
	return result, r.closeGaps(ctx, gaps)
}

// continuation says how to resume a replay, which runs from the newest event to the oldest.
func (r *Replay) continuation(done archive.Replayed) string {
	if done.Reached.IsZero() {
		return ""
	}
	return fmt.Sprintf("; to continue, repeat it with --since %s --until %s",
		r.Query.Start.UTC().Format(time.RFC3339Nano), done.Reached.Add(time.Microsecond).Format(time.RFC3339Nano))
}

// failedLimit is how long publishing is retried while the stream is unavailable.
const failedLimit = 2 * time.Minute

// publish stores the events durably. If the stream is full and has consumers, it waits without limit.
func (r *Replay) publish(ctx context.Context, events []event.Event) error {
	for i := range events {
		ingest.Bound(&events[i]) // other pipelines do not
	}
	failing := time.Time{}
	for {
		err := r.Stream.Publish(ctx, events)
		switch {
		case err == nil:
			return nil
		case errors.Is(err, stream.ErrFull) && r.Embedded:
			return fmt.Errorf("%w: start mintlog all to drain it, and stop it again when mintlog_stream_pending is 0", err)
		case errors.Is(err, stream.ErrFull):
			r.Progress("the stream is full: waiting for the projector and the archiver")
			failing = time.Time{}
		case failing.IsZero():
			r.Progress("the stream is unavailable: retrying")
			failing = time.Now()
		case time.Since(failing) > failedLimit:
			return err
		}
		select {
		case <-time.After(time.Second):
		case <-ctx.Done():
			return errors.Join(ctx.Err(), err)
		}
	}
}

func utc(t time.Time) string { return t.UTC().Format(time.RFC3339) }
