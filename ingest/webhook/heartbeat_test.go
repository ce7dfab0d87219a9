package webhook

import (
	"context"
	"errors"
	"net/http"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/store/gap"
	"github.com/mintlog/mintlog/store/stream"
	"github.com/mintlog/mintlog/test/framework/wait"
)

// heart remembers as a stream does, and fails as it is told.
type heart struct {
	mu     sync.Mutex
	last   time.Time
	gaps   []gap.Gap
	err    error
	noGaps error
}

func (h *heart) RecordGap(_ context.Context, g gap.Gap) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.noGaps == nil {
		h.gaps = append(h.gaps, g)
	}
	return h.noGaps
}

func (h *heart) LastHeartbeat(context.Context) (time.Time, error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.last, h.err
}

func (h *heart) Beat(_ context.Context, now time.Time) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.err == nil {
		h.last = now
	}
	return h.err
}

// beating is a receiver of cp-1 that beats when the test says so.
func beating(t *testing.T) (*bench, *heart) {
	b, h := newBench(t), &heart{}
	b.options.Heart, b.limits.beat = h, 0
	b.start()
	b.answers(200, "cp-1", mintItem("1"))
	require.NoError(t, b.receiver.beat(t.Context()))
	return b, h
}

// answers sends an item and wants that status.
func (b *bench) answers(want int, name, item string) {
	b.Helper()
	a, err := b.send(b.client, http.MethodPost, "/audit/"+name, "", []byte(listOf(item)))
	require.NoError(b, err)
	require.Equal(b, want, a.status)
}

// pass lets the time go by, with its beats.
func (b *bench) pass(lasting time.Duration) {
	b.Helper()
	for ; lasting > 0; lasting -= beatInterval {
		b.ahead.Add(int64(beatInterval))
		require.NoError(b, b.receiver.beat(b.Context()))
	}
}

// refuse lets a kube-apiserver try for that long, as it does every minute or more often, and be told to come again.
func (b *bench) refuse(lasting time.Duration) {
	b.Helper()
	b.published.fail(stream.ErrFull)
	defer b.published.fail(nil)
	b.answers(503, "cp-1", mintItem("1"))
	for ; lasting > 0; lasting -= time.Minute {
		b.pass(min(lasting, time.Minute))
		b.answers(503, "cp-1", mintItem("1"))
	}
}

func requireGap(t *testing.T, g gap.Gap, from, until time.Time) {
	t.Helper()
	require.Equal(t, from.Add(-batchAge), g.From)
	require.WithinDuration(t, until, g.Until, 2*beatInterval)
	_, err := g.Kept()
	require.NoError(t, err)
}

func TestAnOutageThatLastsLongerThanKubeApiserverHoldsOnIsAGap(t *testing.T) {
	b, h := beating(t)
	b.refuse(holdOn / 2)
	b.answers(200, "cp-1", otherItem) // nothing was published by that
	b.pass(time.Minute)
	b.answers(200, "cp-1", mintItem("1"))
	b.pass(time.Minute)
	require.Empty(t, h.gaps)

	from := b.options.Now()
	b.refuse(holdOn + time.Minute)
	b.answers(200, "cp-1", mintItem("1"))
	h.noGaps = errors.New("not now")
	b.ahead.Add(int64(beatInterval))
	require.Error(t, b.receiver.beat(t.Context()))
	require.Equal(t, from, h.last, "whoever starts now has to find it again")
	h.noGaps = nil
	b.pass(3 * time.Minute)
	require.Len(t, h.gaps, 1, "once")
	requireGap(t, h.gaps[0], from, from.Add(holdOn+time.Minute+beatInterval))
}

func TestABatchThatAnotherReceiverTakesAfterAShortOutageIsNoGapHoweverLongNothingComes(t *testing.T) {
	b, h := beating(t)
	for range 2 {
		b.refuse(20 * time.Second)
		b.pass(time.Hour)
	}
	b.answers(200, "cp-1", mintItem("1"))
	b.pass(time.Minute)
	require.Empty(t, h.gaps)
}

func TestWhileTheStreamCannotBeReachedNothingIsNotedAndItIsAGapAfterwards(t *testing.T) {
	b, h := beating(t)
	from := b.options.Now()
	h.err = errors.New("the stream is down")
	b.ahead.Add(int64(holdOn + time.Second))
	require.Error(t, b.receiver.beat(t.Context()))
	h.err = nil
	require.NoError(t, b.receiver.beat(t.Context()))
	require.Len(t, h.gaps, 1)
	requireGap(t, h.gaps[0], from, b.options.Now())
}

func TestATimeInWhichNoReceiverWasThereIsAGapWhereSomebodySends(t *testing.T) {
	f := func(gaps int, absent time.Duration) {
		t.Helper()
		b := newBench(t)
		from := b.options.Now()
		h := &heart{last: from}
		b.ahead.Store(int64(absent))
		b.options.Heart = h
		b.start()
		wait.True(t, func() bool { last, _ := h.LastHeartbeat(t.Context()); return last.Equal(b.options.Now()) })
		require.Len(t, h.gaps, gaps)
		for _, g := range h.gaps {
			requireGap(t, g, from, from.Add(absent))
		}
	}
	f(1, 10*time.Minute)
	f(0, time.Minute) // a rolling update

	b, h := newBench(t), &heart{}
	b.options.Heart, b.limits.beat = h, 0
	b.start()
	b.pass(time.Hour)
	require.Zero(t, h.last, "nobody has ever sent anything")
}
