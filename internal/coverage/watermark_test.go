package coverage

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/gap"
)

// The time between two rounds is covered if every probe of both has arrived, in whatever order and however often, and
// not if any of them is lost.
func TestWatermarksOfLostProbes(t *testing.T) {
	const rounds = 12
	began := march(10, 0)
	at := func(round, server int) time.Time {
		return began.Add(time.Duration(round+1)*30*time.Second + time.Duration(server)*time.Millisecond)
	}
	for seed := range uint64(2000) {
		random := rand.New(rand.NewPCG(seed, 0))
		var arrived []Run
		var whole [rounds]bool
		number := int64(0)
		for round := range rounds {
			whole[round] = true
			for server, servers := 0, 1+random.IntN(4); server < servers; server++ {
				number++
				probe := Probe{Series: began.Unix(), Number: number, Opens: server == 0, Closes: server == servers-1}
				copies := []int{0, 1, 1, 1, 1, 1, 1, 1, 2}[random.IntN(9)]
				arrived = append(arrived, slices.Repeat([]Run{probe.Run(at(round, server))}, copies)...)
				whole[round] = whole[round] && copies > 0
			}
		}
		random.Shuffle(len(arrived), func(i, j int) { arrived[i], arrived[j] = arrived[j], arrived[i] })
		split := random.IntN(len(arrived) + 1) // between two archivers
		w := NewWatermarks(slices.Concat(JoinRuns(arrived[:split]), JoinRuns(arrived[split:])), time.Time{})
		w.RequiredFrom = began
		covers := func(at time.Time) bool {
			_, isMissing := (&Coverage{Missing: w.Holes()}).Explain(at, at)
			return !isMissing
		}
		for round := range rounds {
			middle := at(round, 0).Add(15 * time.Second)
			require.Equal(t, round+1 < rounds && whole[round] && whole[round+1], covers(middle), "seed %d, after round %d", seed, round)
		}
		require.Equal(t, whole[0], covers(began.Add(time.Second)), "seed %d, before the first round", seed)
		require.True(t, covers(began.Add(-time.Second)), "seed %d, before the upgrade", seed)
	}
}

func TestUnprobed(t *testing.T) {
	ago := func(minutes float64) time.Time { return now.Add(-time.Duration(minutes * float64(time.Minute))) }
	run := func(series, first int64, from, until float64) Run {
		return Run{Series: series, First: first, Last: first + 5, From: ago(from), Until: ago(until)}
	}
	broken := []Run{run(1, 1, 60, 40), run(1, 10, 30, 1)}
	hole := Span{From: ago(40), Until: ago(30)}
	accepted := gap.Gap{Source: probeSource, From: hole.From, Until: hole.Until}
	accepted.AcceptedAt = now
	for name, c := range map[string]struct {
		runs      []Run
		required  time.Time
		readFrom  time.Time
		gaps      []gap.Gap
		overdue   []Span
		watermark time.Time
	}{
		"healthy":                             {runs: []Run{run(1, 1, 60, 1)}, required: ago(60), watermark: ago(1)},
		"silent":                              {runs: []Run{run(1, 1, 60, 3)}, required: ago(60), overdue: []Span{{From: ago(3)}}},
		"upgraded, and never passed":          {},
		"new, and never passed":               {required: ago(60), overdue: []Span{{From: ago(60)}}},
		"archiving enabled later":             {runs: []Run{run(1, 9, 30, 1)}, required: ago(60), overdue: []Span{{From: ago(60), Until: ago(30)}}, watermark: ago(1)},
		"lost":                                {runs: broken, required: ago(60), overdue: []Span{hole}, watermark: ago(1)},
		"lost before a rollback":              {runs: append(broken[:2:2], run(2, 1, 0.5, 0.1)), required: ago(0.5), overdue: []Span{hole}, watermark: ago(1)},
		"between series before a rollback":    {runs: []Run{run(1, 1, 60, 40), run(2, 1, 30, 20), run(3, 1, 10, 1)}, required: ago(10), overdue: []Span{hole, {From: ago(20), Until: ago(10)}}, watermark: ago(1)},
		"a series from a slow clock":          {runs: append(broken[:2:2], Probe{Series: ago(50).Unix(), Number: 1, Opens: true, Closes: true}.Run(now)), required: ago(60), overdue: []Span{hole}, watermark: ago(1)},
		"a fast clock that was corrected":     {runs: []Run{run(1, 1, 60, -120), run(1, 7, 50, 40), run(1, 20, 30, 1)}, required: ago(60), overdue: []Span{hole}, watermark: ago(1)},
		"a fast clock before a loss":          {runs: []Run{run(1, 1, 60, 20), run(1, 26, 30, 1)}, required: ago(60), overdue: []Span{{From: ago(40), Until: ago(10)}}, watermark: ago(1)},
		"a clock step before a late probe":    {runs: []Run{run(1, 1, 60, 20), run(1, 26, 30, 1), run(1, 40, 0.5, 0.5)}, required: ago(60), overdue: []Span{{From: ago(40), Until: ago(10)}}, watermark: ago(1)},
		"no probe was sent in a long pause":   {runs: []Run{run(1, 1, 60, 40), run(1, 7, 10, 1)}, required: ago(60), watermark: ago(1)},
		"the first probe was sent late":       {runs: []Run{run(ago(60).Unix(), 1, 30, 1)}, required: ago(60), watermark: ago(1)},
		"an earlier series is lost":           {runs: []Run{run(ago(30).Unix(), 1, 30, 1)}, required: ago(40), overdue: []Span{hole}, watermark: ago(1)},
		"a new counter":                       {runs: []Run{run(1, 1, 60, 40), run(2, 7, 30, 1)}, required: ago(60), overdue: []Span{hole}, watermark: ago(1)},
		"overtaken":                           {runs: []Run{run(1, 1, 60, 1.5), run(1, 8, 0.5, 0.5)}, required: ago(60), watermark: ago(1.5)},
		"a fast clock":                        {runs: []Run{run(1, 1, 60, -5)}, required: ago(60), watermark: now},
		"accepted":                            {runs: broken, required: ago(60), gaps: []gap.Gap{accepted}, watermark: ago(1)},
		"replayed":                            {runs: broken, required: ago(60), gaps: []gap.Gap{{Source: "file:a", From: ago(39.5), Until: ago(30.5), ClosedAt: now}}, watermark: ago(1)},
		"replayed for the projector only":     {runs: broken, required: ago(60), gaps: []gap.Gap{{Source: gap.Projector, From: ago(40), Until: ago(30), ClosedAt: now}}, overdue: []Span{hole}, watermark: ago(1)},
		"replayed in part":                    {runs: broken, required: ago(60), gaps: []gap.Gap{{Source: "file:a", From: ago(35), Until: ago(30), ClosedAt: now}}, overdue: []Span{hole}, watermark: ago(1)},
		"asked about its last seconds":        {runs: []Run{run(1, 1, 60, 40), run(1, 90, 0.5, 0.2)}, required: ago(60), readFrom: ago(1), overdue: []Span{{From: ago(40), Until: ago(0.5)}}, watermark: ago(0.2)},
		"earlier runs were not read":          {runs: broken[1:], required: ago(60), readFrom: ago(20), watermark: ago(1)},
		"accepted, and its start has expired": {runs: broken[1:], required: march(2, 0), gaps: []gap.Gap{{Source: probeSource, From: march(12, 0), Until: ago(30), AcceptedAt: now}}, watermark: ago(1)},
		"expired":                             {runs: []Run{run(1, 9, 10*24*60, 1)}, required: ago(20 * 24 * 60), watermark: ago(1)},
	} {
		t.Run(name, func(t *testing.T) {
			a := Archive{Now: now, Retention: 7 * day, Installed: march(1, 0), Gaps: c.gaps, Patience: 2 * time.Minute, Watermarks: NewWatermarks(c.runs, c.readFrom)}
			a.Watermarks.RequiredFrom = c.required
			gaps, watermark := a.Unprobed()
			var overdue []Span
			for _, g := range gaps {
				overdue = append(overdue, Span{From: OfGap(g).From, Until: OfGap(g).Until})
			}
			assert.Equal(t, c.overdue, overdue)
			assert.Equal(t, c.watermark, watermark)
		})
	}
}

func TestInTransit(t *testing.T) {
	assert.True(t, InTransit(now.Add(time.Second), now))
	assert.True(t, InTransit(now.Add(-time.Second), now), "the clocks may differ")
	assert.False(t, InTransit(now.Add(-time.Minute), now))
	assert.False(t, InTransit(now, time.Time{}), "without a watermark")
}

// Answers leave probes out, so a request that can change something must not pass for one.
func TestProbeOf(t *testing.T) {
	probe := Probe{Series: 7, Number: 3, Closes: true}
	for name, c := range map[string]struct {
		alter   func(*event.Event)
		isProbe bool
	}{
		"as sent":              {func(*event.Event) {}, true},
		"no dry run":           {func(e *event.Event) { e.RequestURI = "/" }, false},
		"a deletion":           {func(e *event.Event) { e.Verb = "delete" }, false},
		"another Secret":       {func(e *event.Event) { e.ObjectRef.Name = "orders.app.account" }, false},
		"an impossible number": {func(e *event.Event) { e.AuditID = Probe{Number: 3, Unanswered: 3}.AuditID() }, false},
		"another audit ID":     {func(e *event.Event) { e.AuditID += " x" }, false},
	} {
		t.Run(name, func(t *testing.T) {
			e := event.Event{
				AuditID: probe.AuditID(), Verb: "patch", RequestURI: "/?dryRun=All",
				ObjectRef: &event.ObjectRef{Resource: "secrets", Namespace: "mintlog", Name: ProbeSecret},
			}
			c.alter(&e)
			parsed, isProbe := ProbeOf(&e)
			require.Equal(t, c.isProbe, isProbe)
			if isProbe {
				assert.Equal(t, probe, parsed)
			}
		})
	}
}
