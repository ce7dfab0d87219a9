package replay

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"time"

	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/gap"
	"github.com/mintlog/mintlog/store/stream"
)

// A Log is the content of saved audit log files, and what the installation knows about its probes.
type Log struct {
	// Events are those that ingest would publish, without probes.
	Events []event.Event
	// More yields further events in batches, for files that are too large to keep decoded. It may be nil.
	More iter.Seq2[[]event.Event, error]
	// Saved is only for mintlog's own commands.
	Saved coverage.SavedLog
	// Probing is zero if it is not known. It is only for mintlog's own commands.
	Probing coverage.Probing
	// Unreadable is set if a part of the files could not be read. The events are still published, but close no gap.
	Unreadable error
	// IsVouchedFor replays files that show no sign of this installation.
	IsVouchedFor bool
}

const (
	logBatch = 500 // events published at a time
	// consumerPatience is how long the events may take to be processed before their gap is closed.
	consumerPatience = 2 * time.Minute
)

// RunLog replays the events of saved files instead of the archive's. Anyone may have edited those files, so the events are
// marked like all replayed ones: their rows never count as signed.
func (r *Replay) RunLog(ctx context.Context, log Log) (result Result, err error) {
	events, gaps, err := r.PlanLog(ctx, log)
	if err != nil {
		return result, err
	}
	replaying := coverage.NewReplay(ctx)
	for batch, err := range events {
		if err == nil {
			err = r.publish(replaying, batch)
		}
		if err != nil {
			return result, fmt.Errorf("replay stopped after %d events: %w", result.Published, err)
		}
		result.Published += len(batch)
		r.Progress("%d events", result.Published)
	}
	if log.Unreadable != nil {
		return result, fmt.Errorf("replayed %d events, but closed no gap: %w", result.Published, log.Unreadable)
	}
	if err := r.awaitConsumers(ctx, gaps); err != nil {
		return result, fmt.Errorf("replayed %d events, but closed no gap; repeat the replay when they have been processed: %w", result.Published, err)
	}
	result.Gaps = gaps
	return result, r.closeGaps(ctx, gaps)
}

// ErrUnknownLog is returned for files that show no sign of this installation.
var ErrUnknownLog = errors.New("nothing was replayed")

// PlanLog returns the batches of events that RunLog would publish, and what it would do with each open gap. It changes nothing.
func (r *Replay) PlanLog(ctx context.Context, log Log) (events iter.Seq2[[]event.Event, error], gaps []GapResult, err error) {
	if log.Probing.IsOfAnotherInstallation(log.Saved) {
		return nil, nil, errors.New("nothing was replayed: the files have the probes of another mintlog installation")
	}
	if reason := coverage.WhyNotOurs(log.Saved, r.knownProbes(ctx, log)); reason != "" && !log.IsVouchedFor {
		return nil, nil, fmt.Errorf("%w: %s", ErrUnknownLog, reason)
	}
	gaps, err = r.checkGapsAgainst(ctx, log)
	return r.batchesOf(log), gaps, err
}

func (r *Replay) batchesOf(log Log) iter.Seq2[[]event.Event, error] {
	return func(yield func([]event.Event, error) bool) {
		for batch := range slices.Chunk(r.selectEvents(log.Events), logBatch) {
			if !yield(batch, nil) {
				return
			}
		}
		if log.More == nil {
			return
		}
		for events, err := range log.More {
			batch := r.selectEvents(events)
			if len(batch) == 0 && err == nil {
				continue
			}
			if !yield(batch, err) {
				return
			}
		}
	}
}

// selectEvents returns the events in the range, marked as replayed and oldest first. It keeps the refusals: without its
// refusal, a request reads as one that may have succeeded.
func (r *Replay) selectEvents(events []event.Event) (selected []event.Event) {
	for _, e := range events {
		if at := e.RequestReceivedTimestamp; !at.Before(r.Query.Start) && at.Before(r.Query.End) {
			e.Source = coverage.ReplaySource
			selected = append(selected, e)
		}
	}
	slices.SortStableFunc(selected, func(a, b event.Event) int { return a.StageTimestamp.Compare(b.StageTimestamp) })
	return selected
}

// knownProbes falls back on the archiver's record, which only the user of an embedded stream may read.
func (r *Replay) knownProbes(ctx context.Context, log Log) coverage.Probing {
	if log.Probing.Series != 0 || !r.Embedded {
		return log.Probing
	}
	batch, _, _ := r.Stream.LastBatch(ctx) // without it nothing is known
	runs, _ := coverage.RunsOfBatch(batch)
	if len(runs) == 0 {
		return log.Probing
	}
	return coverage.Probing{Series: runs[len(runs)-1].Series, Periods: runs}
}

// checkGapsAgainst returns the result that each open gap will have if the replay of a log completes.
func (r *Replay) checkGapsAgainst(ctx context.Context, log Log) (results []GapResult, err error) {
	recorded, err := r.Stream.Gaps(ctx)
	if err != nil {
		return nil, err
	}
	for _, g := range coverage.Assess(recorded, log.Probing, time.Now()).Gaps {
		if !g.Open() {
			continue
		}
		reason := r.whyNotFilled(g, log)
		if reason == "" {
			results = append(results, GapResult{Gap: g, Closed: true, Reason: "the files cover it"})
		} else {
			results = append(results, GapResult{Gap: g, Reason: reason})
		}
	}
	return results, nil
}

func (r *Replay) whyNotFilled(g gap.Gap, log Log) string {
	from, until := g.Window()
	if g.From.IsZero() && r.NothingBefore {
		g.From, from = r.Query.Start, r.Query.Start
	}
	if log.Unreadable != nil {
		return "a part of the files is unreadable"
	}
	if reason := log.Probing.WhyNotFilled(g, log.Saved); reason != "" {
		return reason
	}
	return r.whyOutOfRange(from, until)
}

// awaitConsumers waits until the events are in the histories and sealed, so that no gap is closed before they are.
func (r *Replay) awaitConsumers(ctx context.Context, gaps []GapResult) error {
	if r.Embedded || !slices.ContainsFunc(gaps, func(g GapResult) bool { return g.Closed }) {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, consumerPatience)
	defer cancel()
	r.Progress("waiting for the projector and the archiver")
	const poll = 250 * time.Millisecond
	for _, consumer := range []stream.Consumer{stream.ProjectorEvents, stream.ArchiverEvents, stream.ArchiverAttempts} {
		if err := r.Stream.AwaitHandled(ctx, consumer, poll); err != nil {
			return err
		}
	}
	return nil
}
