package coverage

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/gap"
	"github.com/mintlog/mintlog/test/framework/auditlog"
)

func TestWithin(t *testing.T) {
	span := func(cause Cause, from, until int) []Span {
		return []Span{{Cause: cause, From: hour(from), Until: hour(until)}}
	}
	for name, c := range map[string]struct{ missing, want []Span }{
		"inside":                       {span(OpenGap, 5, 6), span(OpenGap, 5, 6)},
		"around":                       {span(OpenGap, 1, 9), span(OpenGap, 4, 8)},
		"unbounded":                    {[]Span{{Cause: OpenGap}}, span(OpenGap, 4, 8)},
		"before":                       {span(OpenGap, 1, 3), nil},
		"from the end":                 {span(OpenGap, 8, 9), nil},
		"a gap until the start":        {span(OpenGap, 1, 4), span(OpenGap, 4, 4)},
		"expired until the start":      {span(Retention, 1, 4), nil},
		"installed at the start":       {span(BeforeArchive, 1, 4), nil},
		"expired beyond it":            {span(Retention, 1, 5), span(Retention, 4, 5)},
		"two that are equal, once cut": {append(span(OpenGap, 1, 5), span(OpenGap, 2, 5)...), span(OpenGap, 4, 5)},
	} {
		t.Run(name, func(t *testing.T) {
			assert.Equal(t, c.want, (&Coverage{Missing: c.missing}).Within(hour(4), hour(8)).Missing)
		})
	}
}

func TestRemovedDays(t *testing.T) {
	days := func(from, until int) Span {
		return Span{Cause: RemovedRows, From: march(from, 0), Until: march(until, 0)}
	}
	a := Archive{Now: now, Retention: 7 * day, Installed: march(1, 0), Removed: []Span{days(14, 15), days(15, 16), days(17, 18)}}
	assert.Equal(t, []Span{days(14, 16), days(17, 18)}, a.Coverage(march(13, 0), now).Missing)
}

func TestOverlayKeepsOtherAcceptances(t *testing.T) {
	accepted := Accepted{}.With(gap.Gap{Source: "file:a", From: hour(1), Until: hour(2), FoundAt: hour(9)}, hour(10), "gone")
	replayed := gap.Gap{Source: "file:b", From: hour(1), Until: hour(3), FoundAt: hour(4), ClosedAt: hour(5)}
	assert.Equal(t, []gap.Gap{accepted[0], replayed}, accepted.Overlay([]gap.Gap{replayed}))
}

func TestLossID(t *testing.T) {
	for _, source := range []string{Batches{"s", 1, 2}.Source(), RowsSource("s", 1, nil), ChangeSource("op")} {
		assert.Equal(t, LossID(gap.Gap{Source: source, Until: hour(1)}), LossID(gap.Gap{Source: source, Until: hour(2)}), "the times of %q are estimates", source)
	}
}

func TestAwaitsWatermark(t *testing.T) {
	request := auditlog.At(auditlog.Mint(now, 1), now)
	assert.True(t, AwaitsWatermark(&request, now.Add(time.Minute), attribution.DefaultDeadline))
	assert.False(t, AwaitsWatermark(&request, now.Add(attribution.CommitAfter), attribution.DefaultDeadline))
	assert.False(t, AwaitsWatermark(&request, now.Add(time.Minute), time.Second), "a short deadline")
	assert.False(t, AwaitsWatermark(&request, time.Time{}, attribution.DefaultDeadline), "no watermark")
}

func TestMayBeOverwrittenBy(t *testing.T) {
	write := func(user string, after time.Duration) event.Event {
		return auditlog.Write(auditlog.Mint(now, 1), after, user, "update")
	}
	for name, c := range map[string]struct {
		write        event.Event
		skewed, want bool
	}{
		"a later write":    {write: write("ivan", 0), want: true},
		"a refused one":    {write: auditlog.Refused(write("ivan", 0))},
		"an earlier one":   {write: write("ivan", -time.Minute)},
		"by another clock": {write: write("ivan", -time.Minute), skewed: true, want: true},
		"its own commit":   {write: write(auditlog.MintServer, time.Second)},
		"a later commit":   {write: write(auditlog.MintServer, time.Minute), want: true},
	} {
		t.Run(name, func(t *testing.T) {
			entry := Entry{At: now, Skewed: c.skewed}
			assert.Equal(t, c.want, entry.MayBeOverwrittenBy(&c.write, attribution.Classify(&c.write, attribution.InNamespace("mintlog"))))
		})
	}
}
