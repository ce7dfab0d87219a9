package projector

import (
	"net/http"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/mintlog/mintlog/store/event"
)

func TestAFloodThatOverflowsTheStreamDoesNotAccumulateInMemory(t *testing.T) {
	t.Parallel()
	const deliveryLimit, namespaceLimit = 1000, 10_000 // of the stream
	b := newBench(t)
	resume := make(chan struct{})
	var exceeded atomic.Int64
	b.projector.Wrap(func(next http.RoundTripper) http.RoundTripper {
		return roundTripper(func(r *http.Request) (*http.Response, error) {
			select {
			case <-resume:
			case <-t.Context().Done():
			}
			if held := len(b.loop.unanswered.all()); held > deliveryLimit {
				exceeded.Store(int64(held))
			}
			return next.RoundTrip(r)
		})
	})
	b.start(func(o *Options) { o.SettleUnanswered = time.Nanosecond })
	a := b.newAccount("postgres-orders.app")
	flood := func(count int) {
		events := make([]event.Event, count)
		for i := range events {
			events[i] = a.requestOf(newAuditID(t), "mallory", time.Now(), answered(503), func(e *event.Event) {
				e.ObjectRef.Namespace = "tenant-mallory"
			})
		}
		b.publish(events...)
	}

	flood(deliveryLimit)
	b.taken(deliveryLimit)
	b.publish(a.operate("jane", answered(503)))
	flood(namespaceLimit + 2*deliveryLimit)
	close(resume)

	a.eventually("jane?")
	assert.Zero(t, exceeded.Load(), "events held in memory")
}
