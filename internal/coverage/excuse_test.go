package coverage

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/store/gap"
	"github.com/mintlog/mintlog/test/framework/auditlog"
)

func TestGapsWithoutEvents(t *testing.T) {
	began := march(20, 0)
	p := Probing{Series: began.Unix(), RequiredFrom: began, CopiedFrom: began, Periods: []Run{period(1, 10)}}
	at := period(1, 10).Until.Add(time.Second)
	open := gap.Gap{Source: "file:audit.log", From: began, Until: at}
	closed, ofTheArchive := open, open
	closed.ClosedAt, ofTheArchive.Source = at, gap.Archive+"events"

	t.Run("are open, and not only in the archive", func(t *testing.T) {
		assert.Equal(t, []gap.Gap{open}, p.WithoutEvents([]gap.Gap{closed, open, ofTheArchive}, at, false))
	})
	t.Run("can include the time in transit", func(t *testing.T) {
		gaps := p.WithoutEvents(nil, at, true)
		if assert.Len(t, gaps, 1) {
			assert.True(t, OfGap(gaps[0]).MayHideRequest(at))
			assert.False(t, OfGap(gaps[0]).MayHideRequest(at.Add(-time.Minute)))
		}
	})
}

func TestExcuse(t *testing.T) {
	noon := march(20, 12)
	lost := gap.Gap{Source: "file:audit.log", From: noon.Add(-time.Minute), Until: noon.Add(time.Minute)}
	ongoing := gap.Gap{Source: probeSource, From: noon.Add(-time.Minute), FoundAt: noon}
	for name, c := range map[string]struct {
		gap       gap.Gap
		change    Change
		isExcused bool
	}{
		"in a gap":                         {lost, Change{Stored: noon}, true},
		"after a gap":                      {lost, Change{Stored: noon.Add(time.Hour)}, false},
		"after a direct write":             {lost, Change{Stored: noon, IsCurrent: true, LastDirectWrite: noon.Add(-time.Second)}, true},
		"stored at once by a direct write": {lost, Change{Stored: noon, IsCurrent: true, LastDirectWrite: noon.Add(time.Second)}, false},
		"overwritten by a direct write":    {lost, Change{Stored: noon, LastDirectWrite: noon.Add(time.Hour)}, true},
		"backdated by a direct write":      {lost, Change{Stored: noon, IsCurrent: true, LastDirectWrite: noon.Add(time.Hour)}, false},
		"during an outage":                 {ongoing, Change{Stored: noon.Add(time.Minute)}, true},
		"dated tomorrow during an outage":  {ongoing, Change{Stored: noon.Add(day)}, false},
	} {
		t.Run(name, func(t *testing.T) {
			_, isExcused := Excuse([]gap.Gap{c.gap}, c.change)
			assert.Equal(t, c.isExcused, isExcused)
		})
	}
}

// Each round is archived, only reaches the stream, or is lost. A change is excused exactly if a round next to it was lost.
func TestExcuseFollowsTheProjectorsPath(t *testing.T) {
	const archived, streamed, lost = 0, 1, 2
	for seed := range uint64(200) {
		random, began := rand.New(rand.NewPCG(seed, 0)), march(20, 0)
		p := Probing{Series: began.Unix(), RequiredFrom: began, CopiedFrom: began}
		at := func(round int) time.Time { return began.Add(time.Duration(round) * time.Minute) }
		fates := []int{archived}
		for range 12 {
			fates = append(fates, random.IntN(3))
		}
		fates = append(fates, random.IntN(2))
		var inArchive, inStream []Run
		for round, fate := range fates {
			run := Probe{Series: p.Series, Number: int64(round + 1), Opens: true, Closes: true}.Run(at(round))
			if fate == archived {
				inArchive = append(inArchive, run)
			}
			if fate != lost {
				inStream = append(inStream, run)
			}
			p.NoteArrivals(JoinRuns(inArchive))
			p.NoteStreamed(JoinRuns(inStream))
		}
		now := at(len(fates) + 10)
		var accepted Accepted
		for _, g := range Assess(nil, p, now).Acceptable() {
			if random.IntN(2) == 0 {
				accepted = accepted.With(g, now, "lost")
			}
		}
		hiding := Assess(accepted.Overlay(nil), p, now).HidingNames
		for round := range len(fates) - 1 {
			_, isExcused := Excuse(hiding, Change{Stored: at(round).Add(30 * time.Second)})
			require.Equal(t, fates[round] == lost || fates[round+1] == lost, isExcused, "seed %d, after round %d of %v", seed, round, fates)
		}
	}
}

func TestRecordedGapsBesideStreamedProbes(t *testing.T) {
	began := march(20, 0)
	at := func(minutes int) time.Time { return began.Add(time.Duration(minutes) * time.Minute) }
	p := Probing{Series: began.Unix(), RequiredFrom: began, CopiedFrom: began}
	p.Periods = []Run{{Series: p.Series, First: 1, Last: 10, From: began, Until: at(10)}}
	p.Streamed = []Run{{Series: p.Series, First: 21, Last: 60, From: at(20), Until: at(60)}}
	ofTheLog := gap.Gap{Source: "file:audit.log", From: at(30), Until: at(31)}
	beforeTheCopy := gap.Gap{Source: probeSource, From: at(-20), Until: at(-10), AcceptedAt: began}
	replayed := gap.Gap{Source: probeSource, From: at(10), Until: at(20), ClosedAt: at(40)}
	hiding := Assess([]gap.Gap{ofTheLog, beforeTheCopy, replayed}, p, at(60)).HidingNames
	assert.ElementsMatch(t, []gap.Gap{ofTheLog, beforeTheCopy}, hiding)
}

func TestUnconfirmedProbes(t *testing.T) {
	began := march(20, 0)
	first := Run{Series: began.Unix(), First: 1, Last: 10, From: began, Until: began.Add(5 * time.Minute)}
	second := Run{Series: first.Series, First: 20, Last: 100, From: began.Add(10 * time.Minute), Until: began.Add(15 * time.Minute)}
	longer := second
	longer.Until = began.Add(time.Hour)
	for name, c := range map[string]struct {
		periods []Run
		age     time.Duration // of the newest probe
		want    time.Time
	}{
		"none while the archiver keeps up": {[]Run{first}, 45 * time.Second, time.Time{}},
		"once it is late":                  {[]Run{first}, 75 * time.Second, first.Until},
		"after it has resumed":             {[]Run{first, second}, 0, first.Until},
		"none long after that":             {[]Run{first, longer}, 0, time.Time{}},
	} {
		t.Run(name, func(t *testing.T) {
			p := Probing{Series: first.Series, RequiredFrom: began, CopiedFrom: began, Periods: c.periods}
			since, isMissing := p.UnconfirmedSince(c.periods[len(c.periods)-1].Until.Add(c.age))
			assert.Equal(t, c.want, since)
			assert.Equal(t, !c.want.IsZero(), isMissing)
			p.NoteStreamed(c.periods)
			assert.Empty(t, p.Streamed, "the archive has these periods")
		})
	}
}

func TestSelfReportedSpans(t *testing.T) {
	stored := march(20, 0)
	commit := auditlog.Write(auditlog.Mint(stored, 1), 0, "system:serviceaccount:mintlog:mint", "update")
	for name, c := range map[string]struct {
		entry   Entry
		age     time.Duration
		excuses bool
	}{
		"an entry without a name": {Entry{At: stored}, time.Hour, false},
		"a recent one":            {Entry{At: stored}, time.Second, true},
		"a postdated one":         {Entry{At: stored}, -day, false},
		"an entry with a name":    {Entry{At: stored, By: "jane"}, time.Hour, true},
	} {
		t.Run(name, func(t *testing.T) {
			var covered Coverage
			covered.Exclude(c.entry.Span("tenant-acme/orders.app", stored.Add(c.age), 0))
			assert.False(t, covered.Complete())
			assert.Equal(t, !c.excuses, covered.ShowsAbsence(&commit, time.Time{}, 0))
		})
	}
}
