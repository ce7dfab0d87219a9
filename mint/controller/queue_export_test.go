package controller

import (
	"context"
	"fmt"
	"maps"
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/util/workqueue"

	"github.com/mintlog/mintlog/test/framework/wait"
)

// A TrackedQueue counts the reconciliations of each key, so that a test can wait for one that began after its write.
type TrackedQueue struct {
	workqueue.TypedRateLimitingInterface[any]
	controller *Controller

	mu                sync.Mutex
	started, finished map[any]int
	skipRemovalDelay  bool
}

// TrackQueue must be called before the controller and its caches run.
func (c *Controller) TrackQueue() *TrackedQueue {
	q := &TrackedQueue{TypedRateLimitingInterface: c.queue, controller: c, started: map[any]int{}, finished: map[any]int{}}
	c.queue = q
	return q
}

func (q *TrackedQueue) remember(key any) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.started[key] += 0
}

func (q *TrackedQueue) Add(key any) {
	q.remember(key)
	q.TypedRateLimitingInterface.Add(key)
}

func (q *TrackedQueue) AddAfter(key any, delay time.Duration) {
	q.remember(key)
	q.TypedRateLimitingInterface.AddAfter(key, delay)
}

func (q *TrackedQueue) Get() (any, bool) {
	key, shutDown := q.TypedRateLimitingInterface.Get()
	q.mu.Lock()
	defer q.mu.Unlock()
	q.started[key]++
	if application, ok := key.(applicationKey); ok && q.skipRemovalDelay {
		if m, ok := q.controller.memories.Load(types.NamespacedName(application)); ok { // this worker owns it until Done
			for secret, since := range m.(*memory).undeclared {
				m.(*memory).undeclared[secret] = since.Add(-q.controller.RemovalDelay)
			}
		}
	}
	return key, shutDown
}

func (q *TrackedQueue) Done(key any) {
	q.mu.Lock()
	q.finished[key]++
	q.mu.Unlock()
	q.TypedRateLimitingInterface.Done(key)
}

// ReconcileAll reconciles every key that was ever queued once more, as if the removal delay had passed.
func (q *TrackedQueue) ReconcileAll(ctx context.Context) error {
	q.mu.Lock()
	before := maps.Clone(q.started)
	q.skipRemovalDelay = true
	q.mu.Unlock()
	defer func() {
		q.mu.Lock()
		defer q.mu.Unlock()
		q.skipRemovalDelay = false
	}()
	for key := range before {
		q.Add(key)
	}
	return wait.Until(ctx, func(context.Context) error {
		q.mu.Lock()
		defer q.mu.Unlock()
		for key, count := range before {
			if q.finished[key] <= count {
				return fmt.Errorf("%v has not been reconciled", key)
			}
		}
		return nil
	})
}
