package projector

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/util/workqueue"
	testclock "k8s.io/utils/clock/testing"

	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/ledger"
	"github.com/mintlog/mintlog/store/stream"
	"github.com/mintlog/mintlog/test/framework/wait"
)

// newUngranted returns an account that the projector may not read. A deleted account looks the same to it.
func (b *bench) newUngranted(credential string) *applicant {
	a := &applicant{bench: b, credential: credential}
	a.createSecret()
	return a
}

// consumed waits until the stream has an acknowledgement for every published event, so that it reports no lag.
func (b *bench) consumed() {
	b.t.Helper()
	b.taken(b.published)
	b.acknowledged()
}

func (a *applicant) folded() Account {
	secret := a.secret()
	book, err := ledger.Parse(secret.Annotations[ledger.Annotation])
	require.NoError(a.t, err)
	return target{a.namespace, a.credential}.of(secret, book)
}

func TestParkedEvents(t *testing.T) {
	t.Parallel()
	start := func(t *testing.T) (*bench, *applicant) {
		t.Parallel()
		b := newBench(t)
		b.start()
		return b, b.newUngranted("postgres-orders.app")
	}
	t.Run("a deleted account causes no lag and no gap", func(t *testing.T) {
		b, a := start(t)
		events := []event.Event{a.operate("jane"), a.writeOf(mintUser)}
		require.NoError(t, b.admin.CoreV1().Secrets(b.namespace).Delete(t.Context(), a.secretName(), metav1.DeleteOptions{}))
		b.publish(events...)
		b.consumed()
		gaps, err := b.stream.Gaps(t.Context())
		require.NoError(t, err)
		assert.Empty(t, gaps)
	})
	t.Run("they outlast a restart and any number of other events", func(t *testing.T) {
		b, a := start(t)
		events := []event.Event{a.operate("jane")}
		for range 100 {
			events = append(events, a.writeOf("ivan"))
		}
		b.publish(events...)
		b.consumed()
		b.stopLoop()
		a.grant()
		b.start()
		a.eventually("jane")
	})
	t.Run("a request without a response is kept with its commit", func(t *testing.T) {
		b, a := start(t)
		request := a.operate("jane", answered(503))
		b.publish(a.writeOf(mintUser, func(e *event.Event) { e.AuditID = request.AuditID }))
		b.consumed()
		b.publish(request)
		b.consumed()
		a.grant()
		a.eventually("jane?")
	})
	t.Run("after the retries have ended the next event applies them", func(t *testing.T) {
		b, a := start(t)
		at := time.Now().Add(-successGrace - time.Minute)
		mint := a.requestOf(newAuditID(t), "jane", at, func(e *event.Event) { e.StageTimestamp = at })
		a.commit(mint, at)
		b.publish(mint)
		wait.True(t, func() bool { return b.count("mintlog_projector_failures_total", "not_granted") == 1 })
		a.grant()
		b.publish(a.operate("olga"))
		a.eventually("olga", "jane")
	})
}

// After an outage the request has settled already, while its commit still waits for commitDelay.
func TestRequestBeforeItsCommitIsParked(t *testing.T) {
	t.Parallel()
	b := newBench(t)
	a := b.newUngranted("postgres-orders.app")
	request := a.operate("jane", answered(503))
	b.publish(a.writeOf(mintUser, func(e *event.Event) { e.AuditID = request.AuditID }), request)
	published := time.Now()
	wait.True(t, func() bool { return time.Since(published) > 2*time.Second }) // the bench's settling times
	b.start()
	b.consumed()
	a.grant()
	a.eventually("jane?")
}

func TestDirectWriteBeforeTheGrant(t *testing.T) {
	t.Parallel()
	b := newBench(t)
	b.start()
	a := b.newUngranted("postgres-orders.app")
	a.update(b.admin, func(s *corev1.Secret) { s.Data["password"] = []byte("written directly") })
	b.publish(a.writeOf("ivan"))
	b.taken(2) // it was given back once
	a.grant()
	wait.Equal(t, []string{"ivan"}, func() []string { return a.history().Writers })
}

func TestRetryLimits(t *testing.T) {
	list := withRetry(nil, retry{Namespace: "tenant-acme", Credential: "postgres-orders.app"})
	add := func(namespace string, n int) {
		list = withRetry(list, retry{Namespace: namespace, Credential: fmt.Sprint("postgres-", n, ".app"), Since: int64(n + 1)})
	}
	add("tenant-mallory", 0)
	add("tenant-mallory", 0)
	require.Len(t, list, 2, "an account is listed once")
	for n := range maxRetries {
		add("tenant-mallory", n)
	}
	require.Len(t, list, maxNamespaceRetries+1)
	assert.Equal(t, "tenant-acme", list[maxNamespaceRetries].Namespace, "one namespace does not displace another")
	for n := range maxRetries {
		add(fmt.Sprint("tenant-", n), n)
	}
	assert.Len(t, list, maxRetries)
}

func TestRejectedHistoryIsRetried(t *testing.T) {
	t.Parallel()
	b := newBench(t)
	a := b.newAccount("postgres-orders.app")
	var rejecting atomic.Bool
	rejecting.Store(true)
	loop := New(b.rejectingOptions(&rejecting))
	loop.events.turns.ShutDown()
	loop.events.turns = workqueue.NewTypedRateLimitingQueue(workqueue.NewTypedItemExponentialFailureRateLimiter[target](time.Millisecond, time.Millisecond))
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan error, 1)
	go func() { done <- loop.Run(ctx) }()
	b.stop = func() { cancel(); assert.NoError(t, <-done) }

	b.publish(a.operate("jane"))
	wait.True(t, func() bool { return strings.Contains(b.log.String(), "attempt=13") })
	b.acknowledged()
	require.Empty(t, a.names())
	rejecting.Store(false)
	a.eventually("jane")
}

// rejectingOptions configure a Loop whose patches kube-apiserver rejects while rejecting is set.
func (b *bench) rejectingOptions(rejecting *atomic.Bool) Options {
	o := Options{Stream: b.stream, Own: own, Log: b.logger()}
	b.failing(func(r *http.Request) (bool, bool) {
		if r.Method == http.MethodPatch && rejecting.Load() {
			r.Body, r.ContentLength = io.NopCloser(strings.NewReader(`{"data":{"username":7}}`)), -1
		}
		return false, false
	})(&o)
	return o
}

func TestStaleWorkerKeepsNewerEvidence(t *testing.T) {
	t.Parallel()
	b := newBench(t)
	a := b.newAccount("postgres-orders.app")
	b.start()
	first := a.operate("jane")
	b.publish(first)
	a.eventually("jane")
	staleSecret, stale := a.secret(), a.folded()
	second := a.operate("olga", answered(504))
	b.publish(second)
	a.eventually("olga?", "jane")

	require.ErrorIs(t, b.loop.fold(t.Context(), stale, staleSecret, []*stream.Message{{Event: first}}), errChanged)
	value, _, err := b.stream.Evidence().Get(t.Context(), stale.key())
	require.NoError(t, err)
	assert.Contains(t, string(value), second.AuditID)
}

func TestEvidenceRenewal(t *testing.T) {
	t.Parallel()
	b := newBench(t)
	b.start()
	deleted, recreated, kept := b.newAccount("postgres-a.app"), b.newAccount("postgres-b.app"), b.newAccount("postgres-c.app")
	var keys []string
	for _, a := range []*applicant{deleted, recreated, kept} {
		b.publish(a.operate("jane"))
		a.eventually("jane")
		keys = append(keys, a.folded().key())
	}
	b.stopLoop()
	for _, a := range []*applicant{deleted, recreated} {
		require.NoError(t, b.admin.CoreV1().Secrets(b.namespace).Delete(t.Context(), a.secretName(), metav1.DeleteOptions{}))
	}
	recreated.createSecret()
	revisions := func() (all []uint64) {
		for _, key := range keys {
			value, revision, err := b.stream.Evidence().Get(t.Context(), key)
			require.NoError(t, err)
			require.Contains(t, string(value), "jane")
			all = append(all, revision)
		}
		return all
	}
	before := revisions()

	b.start(func(o *Options) { o.Clock = testclock.NewFakePassiveClock(time.Now().AddDate(0, 0, 380)) })
	wait.True(t, func() bool { return revisions()[2] > before[2] }, "the evidence of the existing account is written again")
	assert.Equal(t, before[:2], revisions()[:2], "the evidence of deleted accounts is left to expire")
}
