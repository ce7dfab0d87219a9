package webhook

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/ingest"
	"github.com/mintlog/mintlog/ingest/envelope"
	"github.com/mintlog/mintlog/store/gap"
	"github.com/mintlog/mintlog/test/framework/auditlog"
)

func TestAShipperCanPostEveryShapeOfTheConfiguredFormatAndNoOther(t *testing.T) {
	events := auditlog.Mints(time.Now(), 0, 3)
	plain := newBench(t)
	plain.start()
	for _, shape := range auditlog.Shapes() {
		if !shape.Webhook {
			continue
		}
		body := shape.Wrap(auditlog.Lines(events...))
		b := newBench(t)
		b.options.Format = envelope.Format(shape.Format)
		b.start()
		require.Equal(t, 200, b.post(body).status, shape.Name)
		require.Equal(t, auditlog.Identities(events), auditlog.Identities(b.published.events), shape.Name)
		require.Empty(t, b.kept(), shape.Name)
		if shape.Format != "plain" {
			a := plain.post(body)
			require.Equal(t, 400, a.status, shape.Name)
			require.Contains(t, a.body, "looks like the format "+shape.Format)
		}
	}
	require.Empty(t, plain.published.ids())
	require.Positive(t, testutil.ToFloat64(plain.receiver.metrics.wrongFormat))
}

func TestADeeplyNestedBodyLosesNoEventOfItsBatch(t *testing.T) {
	for _, depth := range []int{9_999, 1_000_000} {
		b := newBench(t)
		b.start()
		nest := func(item string) string {
			return strings.Replace(item, `"verb"`, `"requestObject":`+strings.Repeat("[", depth)+strings.Repeat("]", depth)+`,"verb"`, 1)
		}
		require.Equal(t, 200, b.post(listOf(nest(otherItem), mintItem("1"), nest(mintItem("2")))).status)
		require.Equal(t, []string{"1", "2"}, b.published.ids())
		require.Len(t, b.kept()[tooDeep], 2)
	}
}

// gapChannel is a Heart that passes on the gaps.
type gapChannel chan gap.Gap

func (c gapChannel) RecordGap(_ context.Context, g gap.Gap) error   { c <- g; return nil }
func (gapChannel) LastHeartbeat(context.Context) (time.Time, error) { return time.Time{}, nil }
func (gapChannel) Beat(context.Context, time.Time) error            { return nil }

func TestAnOversizedBatchGets413AndAGapWhereverTheLimitFalls(t *testing.T) {
	b := newBench(t)
	gaps := make(gapChannel, 1)
	b.options.Heart, b.limits.body = gaps, 1000
	b.start()
	const item = `{"a":"bc","d":[12]},`
	for shift := range len(item) {
		require.Equal(t, 413, b.post(strings.Repeat(" ", shift)+listOf(strings.Repeat(item, 60)+mintItem("lost"))).status)
		require.Len(t, gaps, 1)
		require.True(t, (<-gaps).Explains(b.options.Now()))
	}
	require.Equal(t, float64(len(item)), b.rejected(bodyTooBig))
}

func TestRetryAfterAndTheSetAsideSizeAreConfigurable(t *testing.T) {
	b := newBench(t)
	b.options.RetryAfter, b.options.SetAsideBytes = 1500*time.Millisecond, 10
	b.start()
	b.published.fail(errors.New("the stream is down"))
	require.Equal(t, "2", b.post(listOf(mintItem("1"), mintItem(""))).retryAfter)
	require.Equal(t, []string{mintItem("")[:10]}, b.kept()[ingest.Incomplete])
}
