package projector

import (
	"math/rand/v2"
	"net/http"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/gap"
	"github.com/mintlog/mintlog/store/history"
	"github.com/mintlog/mintlog/test/framework/need"
)

// The history is on the Secret, its evidence is lost, and events return.
func TestReturningEvents(t *testing.T) {
	aborted := answered(http.StatusServiceUnavailable)
	success, repeated := request(1, "jane"), request(1, "jane", aborted, between(1, 300*time.Millisecond, 400*time.Millisecond))
	ofRoot := request(1, "root", onBehalfOf("jane"), aborted)
	gapAtTheMint := []gap.Gap{{Source: gap.Projector, From: at(0), Until: at(2)}}
	for name, c := range map[string]struct {
		original, returning []event.Event
		gaps                []gap.Gap
	}{
		"a failed repetition keeps the success":    {original: []event.Event{success, repeated}, returning: []event.Event{repeated}},
		"another user's request is no mismatch":    {original: []event.Event{success}, returning: []event.Event{request(1, "olga", aborted)}},
		"a later request is no skew":               {original: []event.Event{success}, returning: []event.Event{request(1, "jane", aborted, between(1, time.Hour, time.Hour))}},
		"a reception keeps the impersonator":       {original: []event.Event{ofRoot}, returning: []event.Event{request(1, "jane", received)}},
		"one of two rivals keeps the conflict":     {original: []event.Event{ofRoot, repeated}, returning: []event.Event{ofRoot}},
		"two rivals keep the success":              {original: []event.Event{success}, returning: []event.Event{ofRoot, repeated}},
		"a reception in a gap keeps the user name": {original: []event.Event{repeated}, returning: []event.Event{request(1, "jane", received)}, gaps: gapAtTheMint},
	} {
		t.Run(name, func(t *testing.T) {
			a := account("jane")
			a.Before, a.Gaps = Fold(a, c.original, own), c.gaps
			require.Len(t, a.Before.Entries, 1)
			assert.Equal(t, a.Before, finalHistory(t, a, c.returning...))
		})
	}

	t.Run("a rival of the successful request is still a conflict", func(t *testing.T) {
		a := account("jane")
		a.Before = Fold(a, []event.Event{success}, own)
		assert.Equal(t, Fold(a, []event.Event{success, ofRoot}, own), finalHistory(t, a, ofRoot, success))
	})

	t.Run("a repair removes a forged success", func(t *testing.T) {
		a := account("jane")
		a.Before, a.isRepair = Fold(a, []event.Event{success}, own), true
		assert.Equal(t, history.Unknown, finalHistory(t, a, repeated).Entries[0].Response)
	})

	t.Run("no order or absence weakens an entry", func(t *testing.T) {
		for seed := range uint64(need.Rounds(200, 2000)) {
			random := rand.New(rand.NewPCG(seed, 0))
			a, events := account("jane"), requestsWithOneAuditID(random)
			complete := Fold(a, events, own)
			a.Before = complete
			random.Shuffle(len(events), func(i, j int) { events[i], events[j] = events[j], events[i] })
			versions := foldOneByOne(t, a, events...)
			for i, version := range versions {
				if slices.ContainsFunc(events[:i+1], isSuccess) {
					require.Equal(t, "jane", version.Entries[0].By, "seed %d", seed)
					require.True(t, version.Entries[0].Response == history.Success || len(complete.Findings) > 0, "seed %d", seed)
				} else {
					require.Equal(t, complete, version, "seed %d, after %d events", seed, i+1)
				}
			}
			require.Equal(t, complete, versions[len(versions)-1], "seed %d, after all events", seed)
		}
	})
}

// requestsWithOneAuditID returns the events of a mint as jane that may have succeeded, and of up to three aborted requests.
func requestsWithOneAuditID(random *rand.Rand) (events []event.Event) {
	for i := range 1 + random.IntN(4) {
		senders, code := []string{"jane", "root", "olga"}, http.StatusServiceUnavailable
		if i == 0 {
			senders, code = senders[:2], []int{http.StatusCreated, code}[random.IntN(2)]
		}
		sender, when := senders[random.IntN(len(senders))], between(1, time.Duration(i)*time.Millisecond, time.Second)
		final := request(1, sender, when, answered(code))
		if sender == "root" {
			onBehalfOf("jane")(&final)
		}
		events = append(events, request(1, sender, when, received), final)
	}
	return events
}
