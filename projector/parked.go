package projector

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/mintlog/mintlog/internal/match"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/ledger"
	"github.com/mintlog/mintlog/store/stream"
)

// The events of an account that cannot be read are parked in the evidence bucket until its next fold. Left in the stream,
// those of a deleted account would look like a projector that is stuck.

func (t target) parkedKey() string {
	return fmt.Sprintf("parked-%x", sha256.Sum256([]byte(t.namespace+"/"+t.credential)))
}

// postpone parks and acknowledges the messages of an unreadable account. If nothing proves that the account has ever
// existed, a recent write is given back to the stream and the rest is dropped: clients can make up any number of names.
// A request without a response is kept only with its commit, so it is given back while that may still be in the stream.
func (l *Loop) postpone(ctx context.Context, queue *queue, t target, messages []*stream.Message, why error) error {
	var commitsUntil time.Time // read first, so that park sees those commits
	if queue.settle > 0 {
		commitsUntil = l.progress.handledUntil(ctx, l.stream, l.clock.Now())
	}
	kept, err := l.park(ctx, t, messages)
	if err != nil {
		return err
	}
	parked := len(kept) > 0
	queue.release(t, messages)
	for _, m := range messages {
		age := max(l.clock.Since(m.Event.StageTimestamp), l.clock.Since(m.Stored))
		if !parked && queue.settle == 0 && age < writeGrace {
			_ = m.NakWithDelay(min(max(2*age, firstLook), writeGrace-age)) // without it the message comes again by itself, later
			continue
		}
		commitMayFollow := queue.settle > 0 && commitsUntil.Before(m.Stored.Add(queue.settle))
		if commitMayFollow && !hasAuditID(kept, m) {
			_ = m.NakWithDelay(min(max(age/10, firstLook), writeGrace))
			continue
		}
		if !parked && errors.Is(why, errNotGranted) {
			l.metrics.failures.WithLabelValues("not_granted").Inc()
			l.log.Debug("dropping an event: the projector has no permission to read the account Secret",
				"namespace", t.namespace, "credential", t.credential, "received", m.Event.RequestReceivedTimestamp)
		}
		l.ack(m)
	}
	return nil
}

// park adds the messages to the account's parked events, schedules a retry, and returns the events that were worth keeping.
func (l *Loop) park(ctx context.Context, t target, messages []*stream.Message) (kept []event.Event, err error) {
	err = l.update(ctx, t.parkedKey(), func(value []byte) []byte {
		events, _ := decode(value) // an unreadable value is replaced
		for _, m := range messages {
			events = append(events, m.Event)
		}
		if kept = worthParking(Account{Namespace: t.namespace, Credential: t.credential}.readable(events), l.own); len(kept) == 0 {
			return value
		}
		return encode(kept)
	})
	if err != nil || len(kept) == 0 {
		return nil, err
	}
	isKept := func(m *stream.Message) bool { return hasAuditID(kept, m) }
	if slices.ContainsFunc(messages, isKept) { // a flood of failed requests must not cause a write each
		latest := slices.MaxFunc(kept, func(a, b event.Event) int { return a.StageTimestamp.Compare(b.StageTimestamp) })
		err = l.scheduleRetry(ctx, t, latest.StageTimestamp)
	}
	return kept, err
}

func hasAuditID(events []event.Event, m *stream.Message) bool {
	return slices.ContainsFunc(events, func(e event.Event) bool { return e.AuditID == m.Event.AuditID })
}

// eventProgress follows how far all replicas together have worked through the events that include the commits.
type eventProgress struct {
	mutex    sync.Mutex
	handled  time.Time
	mark     uint64 // the last event that was waiting at markedAt
	markedAt time.Time
}

// handledUntil returns a time before which every stored event has been acknowledged.
func (p *eventProgress) handledUntil(ctx context.Context, s *stream.Stream, now time.Time) time.Time {
	acknowledged, waiting, err := s.Progress(ctx, stream.ProjectorEvents)
	p.mutex.Lock()
	defer p.mutex.Unlock()
	switch {
	case err != nil: // the earlier result still holds
	case waiting == 0:
		p.handled, p.mark, p.markedAt = now, 0, now
	case acknowledged >= p.mark:
		p.handled, p.mark, p.markedAt = p.markedAt, acknowledged+uint64(waiting), now
	}
	return p.handled
}

// worthParking returns the newest events of each kind, as many as a ledger has entries, so that no kind displaces another.
// It returns none unless a successful request or a commit proves that the account has existed.
func worthParking(events []event.Event, own []string) []event.Event {
	successes := newest(ledger.MaxEntries, events, isSuccess)
	commits := newest(ledger.MaxEntries, events, func(e event.Event) bool { return isOwn(e, own) && isCommit(e) })
	if len(successes)+len(commits) == 0 {
		return nil
	}
	committed := newest(2*ledger.MaxEntries, events, func(e event.Event) bool { // a RequestReceived and a final event each
		return !e.IsWrite() && !isSuccess(e) && slices.ContainsFunc(commits, func(c event.Event) bool { return c.AuditID == e.AuditID })
	})
	writers := map[string]bool{}
	writes := newest(len(events), events, func(e event.Event) bool { return e.IsWrite() && !isOwn(e, own) })
	writes = slices.DeleteFunc(writes, func(e event.Event) bool {
		writer := match.Actor(e) + fmt.Sprint(e.Annotations) // they tell a password change from a label change
		repeated := writers[writer]
		writers[writer] = true
		return repeated
	})
	return slices.Concat(successes, commits, committed, writes[:min(len(writes), ledger.MaxEntries)])
}

// foldWithParked folds the account's parked events along with the messages, and then removes them.
func (l *Loop) foldWithParked(ctx context.Context, a Account, secret *corev1.Secret, messages []*stream.Message) error {
	key := target{a.Namespace, a.Credential}.parkedKey()
	value, revision, err := l.stream.Evidence().Get(ctx, key)
	if err != nil && !errors.Is(err, stream.ErrNotFound) {
		return fmt.Errorf("%w: %w", errEvidence, err)
	}
	parked, _ := decode(value)
	messages = slices.Clip(messages)
	for _, e := range a.readable(parked) {
		messages = append(messages, &stream.Message{Event: e})
	}
	if err := l.fold(ctx, a, secret, messages); err != nil || len(parked) == 0 {
		return err
	}
	_, _ = l.stream.Evidence().Put(ctx, key, encode(nil), revision) // folding them again does no harm
	return nil
}

// update replaces a value in the evidence bucket.
func (l *Loop) update(ctx context.Context, key string, next func(value []byte) []byte) error {
	for {
		before, revision, err := l.stream.Evidence().Get(ctx, key)
		if err != nil && !errors.Is(err, stream.ErrNotFound) {
			return fmt.Errorf("%w: %w", errEvidence, err)
		}
		value := next(before)
		if bytes.Equal(value, before) {
			return nil
		}
		switch _, err := l.stream.Evidence().Put(ctx, key, value, revision); {
		case err == nil:
			return nil
		case !errors.Is(err, stream.ErrConflict):
			return fmt.Errorf("%w: %w", errEvidence, err)
		}
	}
}
