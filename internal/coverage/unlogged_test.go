package coverage

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/store/gap"
)

const (
	testDeadline = 2 * time.Minute
	testInterval = 30 * time.Second
)

// A simulation is an installation whose log can be disabled, or be broken while it is enabled.
type simulation struct {
	now        time.Time
	hasArchive bool
	isArriving bool
	projectors []*LogSetting
	probing    Probing
	gaps       []gap.Gap
}

func newSimulation(hasArchive bool) *simulation {
	now := march(20, 12)
	return &simulation{now: now, hasArchive: hasArchive, probing: Probing{
		Series: now.Unix(), SentAt: now, RequiredFrom: now, CopiedFrom: now, Interval: testInterval, Deadline: testDeadline,
	}}
}

func (s *simulation) deploy(isDisabled, isArriving bool) {
	s.projectors, s.isArriving = []*LogSetting{{IsDisabled: isDisabled}}, isArriving
}

func (s *simulation) run(d time.Duration) {
	for end := s.now.Add(d); s.now.Before(end); s.now = s.now.Add(testInterval) {
		var installed time.Time
		if s.probing.Sent == 0 {
			installed = s.now
		}
		s.probe()
		for _, projector := range s.projectors {
			for _, g := range projector.Reconcile(s.gaps, s.probing, installed, s.now) {
				s.record(g)
			}
		}
	}
}

func (s *simulation) probe() {
	s.probing.Sent, s.probing.SentAt = s.probing.Sent+1, s.now
	runs := []Run{Probe{Series: s.probing.Series, Number: s.probing.Sent, Opens: true, Closes: true}.Run(s.now)}
	switch {
	case s.isArriving && s.hasArchive:
		s.probing.NoteArrivals(runs)
	case s.isArriving:
		s.probing.NoteStreamed(runs)
		s.record(gap.Gap{Source: DisabledSource, From: s.probing.RequiredFrom, Until: s.now.Add(time.Minute), FoundAt: s.now})
	}
}

func (s *simulation) record(g gap.Gap) {
	if i := slices.IndexFunc(s.gaps, func(known gap.Gap) bool { return known.Identity() == g.Identity() }); i >= 0 {
		s.gaps[i] = s.gaps[i].FoundAgain(g)
	} else {
		s.gaps = append(s.gaps, g)
	}
}

func (s *simulation) assess() Assessment { return Assess(s.gaps, s.probing, s.now) }

// verdict says what the mint server shows for a change without a user.
func (s *simulation) verdict(c Change) string {
	g, isExcused := Excuse(s.assess().MayHideNames, c)
	switch {
	case !isExcused:
		return "bypass"
	case IsUnlogged(g):
		return "not logged"
	}
	return "not known yet"
}

func TestUnloggedTime(t *testing.T) {
	for _, hasArchive := range []bool{true, false} {
		t.Run(fmt.Sprint("any sequence of settings, with an archive: ", hasArchive), func(t *testing.T) {
			for seed := range uint64(12) {
				random, s, truth := rand.New(rand.NewPCG(seed, 0)), newSimulation(hasArchive), map[time.Time]string{}
				for range 6 {
					isDisabled := random.IntN(2) == 0
					s.deploy(isDisabled, !isDisabled)
					s.run(2 * testDeadline)
					truth[s.now] = map[bool]string{true: "not logged", false: "bypass"}[isDisabled]
					s.run(testDeadline + time.Duration(random.IntN(200))*testInterval)
					for stored, want := range truth {
						require.Equal(t, want, s.verdict(Change{Stored: stored}), "seed %d, %s", seed, stored)
					}
					require.Empty(t, s.assess().Alerting(), "seed %d", seed)
					require.Empty(t, selectGaps(s.assess().Gaps, IsHole), "seed %d", seed)
					_, isUnlogged := UnloggedSince(s.gaps)
					require.Equal(t, isDisabled, isUnlogged, "seed %d", seed)
				}
			}
		})
	}
	disabledForAnHour := func() (s *simulation, during time.Time) {
		s = newSimulation(true)
		s.deploy(true, false)
		s.run(time.Hour)
		return s, s.now.Add(-time.Minute)
	}
	t.Run("begins with a new installation, even if the projector starts late", func(t *testing.T) {
		s := newSimulation(true)
		installed := s.now.Add(-time.Hour)
		assert.Equal(t, installed, (&LogSetting{IsDisabled: true}).Reconcile(nil, s.probing, installed, s.now)[0].From)
	})
	t.Run("lasts until the deadline while the connected log has not arrived", func(t *testing.T) {
		s, _ := disabledForAnHour()
		for range 2 { // each connection gets its own deadline
			projector := s.projectors[0]
			projector.IsDisabled = false
			s.run(2 * testInterval)
			_, isUnlogged := UnloggedSince(s.gaps)
			assert.True(t, isUnlogged)
			projector.IsDisabled = true
			s.run(time.Hour)
		}
	})
	t.Run("begins no earlier than the previous one has ended", func(t *testing.T) {
		s := newSimulation(true)
		ended := s.now.Add(-testDeadline * 3 / 4)
		earlier := gap.Gap{Source: unloggedSource, From: s.now.Add(-time.Hour), Until: ended, FoundAt: s.now.Add(-time.Hour)}
		s.probing.RequiredFrom = earlier.From
		assert.Equal(t, ended, (&LogSetting{IsDisabled: true}).Reconcile([]gap.Gap{earlier}, s.probing, time.Time{}, s.now)[0].From)
	})
	t.Run("does not silence an earlier outage", func(t *testing.T) {
		s := newSimulation(true)
		s.deploy(false, true)
		s.run(time.Hour)
		s.deploy(false, false)
		s.run(time.Hour)
		duringOutage := s.now.Add(-2 * testDeadline)
		s.deploy(true, false)
		s.run(time.Hour)
		assert.Equal(t, "not known yet", s.verdict(Change{Stored: duringOutage}))
		assert.Len(t, s.assess().Alerting(), 1)
	})
	t.Run("ends after the deadline if the connected log does not arrive", func(t *testing.T) {
		s, during := disabledForAnHour()
		s.deploy(false, false)
		s.run(time.Hour)
		assert.Equal(t, "not logged", s.verdict(Change{Stored: during}))
		assert.Equal(t, "not known yet", s.verdict(Change{Stored: during.Add(3 * testDeadline)}))
	})
	t.Run("is not shortened by the probes in an old log", func(t *testing.T) {
		s, during := disabledForAnHour()
		s.probing.NoteArrivals([]Run{{Series: s.probing.Series, First: 1, Last: s.probing.Sent, From: s.probing.RequiredFrom, Until: s.probing.SentAt}})
		s.deploy(false, true)
		s.run(time.Hour)
		assert.Equal(t, "not logged", s.verdict(Change{Stored: during}))
	})
	t.Run("is not begun again by a projector that is being replaced", func(t *testing.T) {
		s, _ := disabledForAnHour()
		s.projectors, s.isArriving = append(s.projectors, &LogSetting{}), true
		s.run(2 * testInterval)
		require.Len(t, s.gaps, 1)
		assert.False(t, IsOngoing(s.gaps[0]))
	})
	t.Run("does not excuse an entry that a later direct write has stored", func(t *testing.T) {
		s, during := disabledForAnHour()
		s.deploy(false, true)
		s.run(time.Hour)
		assert.Equal(t, "bypass", s.verdict(Change{Stored: during, IsCurrent: true, LastDirectWrite: s.now}))
	})
	t.Run("does not excuse a postdated entry", func(t *testing.T) {
		s, _ := disabledForAnHour()
		assert.Equal(t, "not logged", s.verdict(Change{Stored: s.now.Add(time.Minute)}))
		assert.Equal(t, "bypass", s.verdict(Change{Stored: s.now.Add(2 * time.Hour)}))
	})
	t.Run("silences a gap of ingest only if that lies within it", func(t *testing.T) {
		for _, c := range []struct {
			earlier, later time.Duration
			alerts         int
		}{{0, 0, 0}, {time.Hour, 0, 1}, {0, time.Hour, 1}} {
			s, during := disabledForAnHour()
			ofIngest := gap.Gap{Source: "webhook", From: s.probing.RequiredFrom.Add(-c.earlier), Until: s.now.Add(c.later), FoundAt: s.now}
			s.deploy(false, true)
			s.run(2 * time.Hour)
			s.gaps = slices.Insert(s.gaps, 0, ofIngest)
			assert.Len(t, s.assess().Alerting(), c.alerts)
			assert.Len(t, s.assess().Unintended(), c.alerts)
			assert.Equal(t, "not logged", s.verdict(Change{Stored: during}))
		}
	})
	t.Run("is not covered, and can be accepted only once it has ended", func(t *testing.T) {
		s, _ := disabledForAnHour()
		isCovered := func(from time.Time) bool {
			c := Coverage{From: from}
			c.Exclude(OfGap(s.gaps[0]))
			return c.Complete()
		}
		assert.False(t, isCovered(s.now))
		assert.Empty(t, s.assess().Acceptable())
		s.deploy(false, true)
		s.run(time.Minute)
		assert.True(t, isCovered(s.now))
		assert.False(t, isCovered(s.now.Add(-time.Hour)))
		assert.Len(t, s.assess().Acceptable(), 1)
	})
}
