package projector

import (
	"context"
	"math"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/semaphore"
	"k8s.io/client-go/util/workqueue"

	"github.com/mintlog/mintlog/store/ledger"
	"github.com/mintlog/mintlog/store/stream"
)

// Of what waits for the right to read its account no more is kept than this: of an account the newest requests, with their
// commits, for which its ledger has room; and so many accounts of a namespace. One namespace then keeps nothing from others.
const (
	maxWaitingEvents   = 2 * ledger.MaxEntries
	maxWaitingAccounts = 200
)

// maxSettled bounds the messages in a queue that clients can flood. The consumer's limit on unacknowledged messages is not
// enough: it stops counting a message once the stream has discarded it to make room.
const maxSettled = 1000

// A queue gathers the messages of one consumer by account, so that a burst on one account is folded once and no two
// workers of it fold the same.
type queue struct {
	consumer stream.Consumer
	workers  int
	settle   time.Duration // how long after the stream took it a message is looked at
	turns    workqueue.TypedRateLimitingInterface[target]
	room     *semaphore.Weighted // one unit for each message held

	mutex    sync.Mutex
	messages map[target][]*stream.Message // not yet acknowledged, in the order they came
	waiting  map[string]map[target]bool   // by namespace, the accounts that may not be read yet
}

func newQueue(consumer stream.Consumer, workers int, settle time.Duration) *queue {
	limiter := workqueue.NewTypedItemExponentialFailureRateLimiter[target](firstBackoff, lastBackoff)
	capacity := int64(math.MaxInt64) // the stream of successful events discards nothing
	if consumer.IsLate() {
		capacity = maxSettled
	}
	return &queue{
		consumer: consumer,
		workers:  workers,
		settle:   settle,
		turns:    workqueue.NewTypedRateLimitingQueue(limiter),
		room:     semaphore.NewWeighted(capacity),
		messages: make(map[target][]*stream.Message),
		waiting:  make(map[string]map[target]bool),
	}
}

// reserve waits until the queue has room for one call to add. It reports false if ctx ended first.
func (q *queue) reserve(ctx context.Context) bool { return q.room.Acquire(ctx, 1) == nil }

// add takes a message in hand. Its account's turn comes after the delay, or before if something else wants it. An account
// that may not be read yet has its turn already; what it need not keep any more is returned.
func (q *queue) add(t target, m *stream.Message, delay time.Duration) (surplus []*stream.Message) {
	q.mutex.Lock()
	defer q.mutex.Unlock()
	q.messages[t] = append(q.messages[t], m)
	if !q.waiting[t.namespace][t] {
		q.turns.AddAfter(t, delay)
		return nil
	}
	excess := max(0, len(q.messages[t])-maxWaitingEvents)
	surplus, q.messages[t] = q.messages[t][:excess], slices.Clone(q.messages[t][excess:])
	q.room.Release(int64(excess))
	return surplus
}

func (q *queue) inHand(t target) []*stream.Message {
	q.mutex.Lock()
	defer q.mutex.Unlock()
	return slices.Clone(q.messages[t])
}

// await has the account's turn come again after the delay, for it may not be read yet. It reports false if too many of its
// namespace wait.
func (q *queue) await(t target, delay time.Duration) bool {
	q.mutex.Lock()
	defer q.mutex.Unlock()
	waiting := q.waiting[t.namespace]
	if waiting == nil {
		waiting = make(map[target]bool)
		q.waiting[t.namespace] = waiting
	}
	if !waiting[t] && len(waiting) >= maxWaitingAccounts {
		return false
	}
	waiting[t] = true
	q.turns.AddAfter(t, delay)
	return true
}

// release lets go of messages of the account. One that does not wait any more has its turn with what came meanwhile.
func (q *queue) release(t target, done []*stream.Message, waits bool) {
	released := make(map[*stream.Message]bool, len(done))
	for _, m := range done {
		released[m] = true
	}
	q.mutex.Lock()
	defer q.mutex.Unlock()
	rest := slices.DeleteFunc(q.messages[t], func(m *stream.Message) bool { return released[m] })
	q.room.Release(int64(len(q.messages[t]) - len(rest)))
	q.messages[t] = rest
	if len(rest) == 0 {
		delete(q.messages, t)
	}
	if waits || !q.waiting[t.namespace][t] {
		return
	}
	delete(q.waiting[t.namespace], t)
	if len(q.waiting[t.namespace]) == 0 {
		delete(q.waiting, t.namespace)
	}
	if len(rest) > 0 {
		q.turns.Add(t)
	}
}

// keep tells the stream, until ctx is done, that the messages in hand are not forgotten.
func (q *queue) keep(ctx context.Context) {
	ticker := time.NewTicker(keepInterval)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
		for _, m := range q.all() {
			_ = m.InProgress() // without it the message comes a second time, which does no harm
		}
	}
}

// giveBack asks for what is still in hand to come again, to whoever consumes then.
func (q *queue) giveBack() {
	for _, m := range q.all() {
		_ = m.NakWithDelay(0) // without it the message comes again by itself, later
	}
}

func (q *queue) all() []*stream.Message {
	q.mutex.Lock()
	defer q.mutex.Unlock()
	var all []*stream.Message
	for _, messages := range q.messages {
		all = append(all, messages...)
	}
	return all
}
