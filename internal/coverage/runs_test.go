package coverage

import (
	"encoding/json"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/store/gap"
)

// period has the probes of some minutes after the start of March 20, one a minute.
func period(first, last int64) Run {
	at := func(number int64) time.Time { return march(20, 0).Add(time.Duration(number) * time.Minute) }
	return Run{Series: march(20, 0).Unix(), First: first, Last: last, From: at(first), Until: at(last)}
}

func TestProbeRecord(t *testing.T) {
	stored := func(runs []Run, at time.Time) []Run {
		envelope, err := json.Marshal(map[string]any{"probes": NewProbeRecord(runs, at)})
		require.NoError(t, err)
		require.Less(t, len(envelope), 200<<10, "a batch needs the rest of its message")
		runs, err = RunsOfBatch(append(envelope, "\nrows"...))
		require.NoError(t, err)
		return runs
	}
	t.Run("keeps the newest periods and fragments", func(t *testing.T) {
		var runs []Run
		for i := range int64(maxPeriods + maxFragments + 2) {
			r := period(4*i, 4*i+2)
			if i > maxPeriods {
				r.From, r.Until = r.Until.Add(rand.N(time.Second)).Truncate(time.Microsecond), r.From.Add(rand.N(time.Second)).Truncate(time.Microsecond)
			}
			runs = append(runs, r)
		}
		kept := stored(runs, now)
		assert.Equal(t, runs[1:maxPeriods+1], kept[:maxPeriods])
		assert.Equal(t, runs[maxPeriods+2:], kept[maxPeriods:])
	})
	t.Run("drops the fragments of an old hole", func(t *testing.T) {
		runs := []Run{period(1, 5), {First: 7, Last: 7}, period(9, 20), {First: 22, Last: 22}}
		assert.Equal(t, runs, stored(runs, now))
		assert.Equal(t, []Run{runs[0], runs[2], runs[3]}, stored(runs, now.Add(fragmentAge)))
	})
	t.Run("is absent from the batches of 0.5.0", func(t *testing.T) {
		runs, err := RunsOfBatch([]byte(`{"batch":"a"}`))
		require.NoError(t, err)
		assert.Empty(t, runs)
	})
	t.Run("is damaged", func(t *testing.T) {
		for _, batch := range []string{`{"probes":"AAAA"}`, `{`} {
			_, err := RunsOfBatch([]byte(batch))
			assert.Error(t, err, batch)
		}
	})
}

func TestCopiedPeriods(t *testing.T) {
	began := march(20, 0)
	installed := Probing{Series: began.Unix(), RequiredFrom: began, CopiedFrom: began}

	t.Run("have the holes that the watermarks have", func(t *testing.T) {
		for seed := range uint64(300) {
			random, p := rand.New(rand.NewPCG(seed, 0)), installed
			var record, signed []Run
			for _, i := range random.Perm(20)[:15+random.IntN(6)] {
				if random.IntN(10) == 0 {
					record = nil // the stream is lost
				}
				record = JoinRuns(append(record, period(int64(i+1), int64(i+1))))
				signed = append(signed, record...)
				p.NoteArrivals(record)
			}
			a := Archive{Now: now, Installed: began, Patience: p.Patience(0), Watermarks: NewWatermarks(signed, time.Time{})}
			a.Watermarks.RequiredFrom = began
			holes, _ := a.Unprobed()
			listed := p.WithHoles(nil, now)
			require.ElementsMatch(t, holes, listed, "seed %d", seed)
			for i, g := range listed {
				require.Equal(t, i == 0, IsOngoing(g), "seed %d", seed)
			}
		}
	})
	t.Run("an accepted hole keeps its bounds", func(t *testing.T) {
		p := installed
		p.NoteArrivals([]Run{period(1, 5), period(9, 900)})
		open := p.WithHoles(nil, now)
		require.Len(t, open, 1)
		accepted := []gap.Gap(Accepted{}.With(open[0], now, "a lost node"))
		assert.Equal(t, accepted, p.WithHoles(accepted, now))
		span := OfGap(accepted[0])
		assert.Equal(t, Span{Cause: AcceptedGap, From: period(1, 5).Until, Until: period(9, 9).From, Detail: span.Detail}, span)
	})
	t.Run("say nothing about the time before the copy", func(t *testing.T) {
		p := Probing{Series: began.Unix(), RequiredFrom: began}
		assert.Empty(t, p.WithHoles(nil, now), "0.5.0 copies none")
		p.CopiedFrom = march(20, 10)
		p.NoteArrivals([]Run{period(500, 900)})
		assert.Empty(t, p.WithHoles(nil, now))
		assert.Equal(t, began, p.RequiredFrom)
	})
	t.Run("have no gap until an archive is enabled", func(t *testing.T) {
		p := installed
		p.SentAt = now
		recorded := []gap.Gap{{Source: DisabledSource, From: began, Until: now}, {Source: "file:audit.log", From: began, Until: now}}
		assert.Equal(t, recorded[1:], p.WithHoles(recorded, now))
		p.SentAt = now.Add(time.Hour)
		assert.Len(t, p.WithHoles(recorded, p.SentAt), 3, "it is enabled, and no probe arrives")
		p.SentAt = now
		p.NoteArrivals([]Run{period(1, 5)})
		assert.Len(t, p.WithHoles(recorded, now), 3, "it was enabled before")
	})
	t.Run("are bounded", func(t *testing.T) {
		p := installed
		for i := range int64(maxPeriods + 1) {
			require.Equal(t, began, p.CopiedFrom)
			p.NoteArrivals([]Run{period(2*i+1, 2*i+1)})
		}
		assert.Len(t, p.Periods, maxPeriods)
		assert.Len(t, p.WithHoles(nil, now.Add(day)), maxPeriods, "one after each, and none before")
	})
	t.Run("are required after an upgrade once a round has passed", func(t *testing.T) {
		p, older := Probing{Series: began.Unix(), CopiedFrom: began}, period(1, 2)
		older.Series--
		p.NoteArrivals([]Run{older, {Series: p.Series, First: 1, Last: 1}})
		assert.Empty(t, p.WithHoles(nil, now))
		p.NoteArrivals([]Run{period(5, 9)})
		assert.Equal(t, older.From, p.RequiredFrom)
	})
	t.Run("advance a counter that was restored", func(t *testing.T) {
		p := Probing{Series: began.Unix(), Sent: 7, Unanswered: 2, Addresses: 3}
		p.NoteArrivals([]Run{period(1, 13)})
		assert.Equal(t, []int64{7, 2}, []int64{p.Sent, p.Unanswered})
		p.NoteArrivals([]Run{period(1, 90)})
		assert.Equal(t, []int64{90, 0}, []int64{p.Sent, p.Unanswered})
	})
}

func TestPatience(t *testing.T) {
	cloud := Probing{Deadline: 15 * time.Minute, Interval: 30 * time.Second}
	assert.Equal(t, 15*time.Minute, cloud.Patience(0))
	assert.Equal(t, 55*time.Second, cloud.Patience(time.Second))
	assert.Equal(t, 2*time.Minute, Probing{}.Patience(0))
}

func TestUnreached(t *testing.T) {
	p := Probing{SentAt: now, UnansweredSince: map[string]time.Time{"b": now.Add(-time.Minute), "a": march(1, 0), "restarting": now.Add(-time.Second)}}
	assert.Equal(t, []string{"a", "b"}, p.Unreached())
}

func TestRunContains(t *testing.T) {
	r := Run{Series: 1, First: 5, Last: 9}
	assert.True(t, r.Contains(r))
	for _, other := range []Run{{Series: 2, First: 5, Last: 9}, {Series: 1, First: 4, Last: 9}, {Series: 1, First: 5, Last: 10}} {
		assert.False(t, r.Contains(other), other)
	}
}

func TestRepeatedNumberCoversNoMoreTime(t *testing.T) {
	repeated := period(9, 9)
	repeated.Until = now
	assert.Equal(t, []Run{period(1, 9)}, JoinRuns([]Run{period(1, 9), repeated}))
}
