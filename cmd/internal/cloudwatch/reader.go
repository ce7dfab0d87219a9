package cloudwatch

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"time"

	"github.com/mintlog/mintlog/ingest"
	"github.com/mintlog/mintlog/internal/cloudwatchfault"
	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/gap"
)

const (
	// reviewedDelays is how many times MaxDelay a start and a review reach back into settled time.
	reviewedDelays = 4
	// backlogStep is how much of a backlog is read before the checkpoint moves.
	backlogStep = 6 * time.Hour
	// gapMargin allows for the difference between the time of an audit event and that of its record.
	gapMargin = time.Minute
)

// A record is one event of the log group.
type record struct {
	id, text     string
	at, ingested time.Time
}

// A logGroup says from when CloudWatch can have events.
type logGroup struct {
	created   time.Time
	retention time.Duration // 0 is unlimited
}

// A cloud is what the reader asks of AWS.
type cloud interface {
	// checkCluster returns nil if the cluster is this one, and its audit log is enabled.
	checkCluster(context.Context) error
	describeGroup(context.Context) (logGroup, error)
	// read passes on each page of the records between two times, which are inclusive. A zero until is open.
	read(ctx context.Context, from, until time.Time, handle func([]record) error) error
}

type reader struct {
	cloud    cloud
	stream   Stream
	source   string
	maxDelay time.Duration
	now      func() time.Time

	isOwnCluster bool

	checkpoint time.Time // as the stream has it
	earliest   time.Time // that this process reads
	complete   time.Time // the stream has every event up to it
	settled    time.Time // the stream has every event up to it, except probes
	reviewed   time.Time // when settled time was last read again
	lostFrom   time.Time // the start of a loss that still grows

	handled map[string]time.Time // the times of the records that need not be published again, by ID
}

// poll reads all that has arrived. After an error, the next call repeats what is not stored yet.
func (r *reader) poll(ctx context.Context) error {
	if err := r.resume(ctx); err != nil {
		return err
	}
	clusterErr := r.cloud.checkCluster(ctx)
	isDisabled := errors.Is(clusterErr, cloudwatchfault.LogDisabled)
	r.isOwnCluster = r.isOwnCluster || clusterErr == nil || isDisabled
	if !r.isOwnCluster {
		return clusterErr
	}
	group, groupErr := r.cloud.describeGroup(ctx)
	if groupErr != nil && !isDisabled {
		return groupErr
	}
	if err := r.recordLoss(ctx, group, isDisabled); err != nil {
		return err
	}
	if groupErr != nil {
		return clusterErr
	}
	return cmp.Or(r.catchUp(ctx), clusterErr)
}

// resume stores a first checkpoint before AWS is asked anything, so that the time of a wrong configuration is read later.
func (r *reader) resume(ctx context.Context) error {
	if r.handled != nil {
		return nil
	}
	checkpoint, err := r.stream.LastHeartbeat(ctx)
	if err == nil && checkpoint.IsZero() {
		checkpoint = r.now()
		err = r.stream.Beat(ctx, checkpoint)
	}
	if err != nil {
		return err
	}
	r.checkpoint, r.earliest = checkpoint, checkpoint.Add(-reviewedDelays*r.maxDelay)
	r.complete, r.settled, r.reviewed, r.handled = r.earliest, r.earliest, r.now(), map[string]time.Time{}
	return nil
}

// recordLoss records the time after the checkpoint that CloudWatch does not have.
func (r *reader) recordLoss(ctx context.Context, group logGroup, isDisabled bool) error {
	now := r.now()
	until, reason := group.created, "the log group was created later"
	if expired := now.Add(-group.retention); group.retention > 0 && expired.After(until) {
		until, reason = expired, "the events expired in CloudWatch before they were read"
	}
	if isDisabled {
		until, reason = now, "the cluster's audit log was disabled"
	}
	if !until.After(r.checkpoint) {
		r.lostFrom = time.Time{}
		return nil
	}
	r.lostFrom = cmp.Or(r.lostFrom, r.checkpoint)
	return r.stream.RecordGap(ctx, gap.Gap{Source: r.source, Reason: reason, From: r.lostFrom, Until: until, FoundAt: now})
}

// catchUp reads a backlog in steps, and then up to the present. A step in which nothing settles doubles the next one.
func (r *reader) catchUp(ctx context.Context) error {
	for step := backlogStep; ; {
		before := r.settled
		until := before.Add(step)
		if !until.Before(r.now()) {
			return r.pass(ctx, time.Time{})
		}
		if err := r.pass(ctx, until); err != nil {
			return err
		}
		if step *= 2; r.settled.After(before) {
			step = backlogStep
		}
	}
}

// pass reads up to a time. It publishes the probes that the previous pass has settled, and so needs to keep none in memory.
func (r *reader) pass(ctx context.Context, until time.Time) error {
	began, from, settled := r.now(), r.complete, r.settled
	isReview := began.Sub(r.reviewed) >= r.maxDelay
	if isReview {
		from = r.reviewStart()
	}
	err := r.cloud.read(ctx, from, until, func(page []record) error {
		for _, rec := range page {
			if began.Sub(rec.ingested) >= r.maxDelay {
				settled = later(settled, earlier(rec.at, rec.ingested)) // a record's time can lie in the future
			}
		}
		return r.publish(ctx, page)
	})
	if err != nil {
		return err
	}
	if isReview {
		r.reviewed = began
	}
	r.complete, r.settled = r.settled, settled
	maps.DeleteFunc(r.handled, func(_ string, at time.Time) bool { return at.Before(r.reviewStart().Add(-time.Second)) })
	if !r.complete.After(r.checkpoint) {
		return nil
	}
	if err := r.stream.Beat(ctx, r.complete); err != nil {
		return err
	}
	r.checkpoint = r.complete
	return nil
}

func (r *reader) reviewStart() time.Time {
	return later(r.earliest, r.complete.Add(-reviewedDelays*r.maxDelay))
}

// publish stores the gaps of a page, and then its new events.
func (r *reader) publish(ctx context.Context, page []record) error {
	var events []event.Event
	var unusable, late []record
	handled := map[string]time.Time{}
	for _, rec := range page {
		if _, isHandled := r.handled[rec.id]; isHandled {
			continue
		}
		found, isProbe, isLost := r.decode(rec)
		if isProbe && rec.at.After(r.settled) {
			continue
		}
		if isLost {
			unusable = append(unusable, rec)
		}
		if len(found) > 0 && rec.at.Before(r.complete) && r.complete.After(r.earliest) {
			late = append(late, rec)
		}
		events, handled[rec.id] = append(events, found...), rec.at
	}
	err := errors.Join(
		r.recordGaps(ctx, "a record is truncated or unreadable", unusable),
		r.recordGaps(ctx, "events arrived more than "+r.maxDelay.String()+" after later ones, so others may be missing", late),
	)
	if err == nil && len(events) > 0 {
		err = r.stream.Publish(ctx, events)
	}
	if err == nil {
		maps.Copy(r.handled, handled)
	}
	return err
}

// decode returns the relevant events of a record. isLost says that an unusable part can hold another one.
func (r *reader) decode(rec record) (events []event.Event, isProbe, isLost bool) {
	extractor := ingest.Extractor{
		Selection: ingest.Streamed,
		Event: func(e event.Event) {
			_, isProbe = coverage.ProbeOf(&e)
			e.Source = r.source
			events = append(events, e)
		},
		Problem: func(p ingest.Problem) { isLost = isLost || p.Relevant },
	}
	extractor.Block([]byte(rec.text), 0)
	return events, isProbe, isLost
}

// recordGaps records the minutes of some records. Those of one minute become one gap.
func (r *reader) recordGaps(ctx context.Context, reason string, records []record) error {
	minutes := map[time.Time]bool{}
	for _, rec := range records {
		minutes[rec.at.Truncate(time.Minute)] = true
	}
	for minute := range minutes {
		g := gap.Gap{Source: r.source, Reason: reason, From: minute.Add(-gapMargin), Until: minute.Add(time.Minute), FoundAt: r.now()}
		if err := r.stream.RecordGap(ctx, g); err != nil {
			return err
		}
	}
	return nil
}

func later(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}

func earlier(a, b time.Time) time.Time {
	if b.Before(a) {
		return b
	}
	return a
}
