package verify

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/store/archive"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/gap"
	"github.com/mintlog/mintlog/store/history"
	"github.com/mintlog/mintlog/store/ledger"
	"github.com/mintlog/mintlog/test/framework/auditlog"
	"github.com/mintlog/mintlog/test/framework/need"
)

// compareWith summarizes the comparison with signed events. The projector has written the Secret after all of them.
func (w *world) compareWith(events []event.Event) string {
	now := hoursLater(12)
	w.secret.Annotations = map[string]string{ledger.Annotation: w.book.Encode(), history.Annotation: w.shown.Encode()}
	o := &Options{Record: &w.record, OwnUsers: ownUsers, Now: now}
	o.extent = newExtent(o, &archive.Verdict{First: hoursLater(-1), Last: now}, 0)
	var report Report
	report.compare(&account{secret: *w.secret, events: slices.Concat(events, write(10, projectorUser))}, o)
	return summary(report.conclude())
}

// contestedMints adds some mints, with aborted requests that have their audit IDs.
func (w *world) contestedMints(random *rand.Rand, senders ...[2]string) (events []event.Event) {
	for hour := range 1 + random.IntN(4) {
		mint := w.mint(hour)
		events = append(events, mint...)
		for range random.IntN(3) {
			sender := senders[random.IntN(len(senders))]
			events = append(events, abortedRival(mint[2], sender[0], sender[1])...)
		}
	}
	return events
}

func TestHistoryThatIsBehind(t *testing.T) {
	const behind, withheld, tampered = "Inconclusive account:HistoryBehind", "Inconclusive account:HistoryBehind!", "Tampered account:differs"
	senders := [][2]string{{"jane", ""}, {"root", "jane"}, {"ivan", ""}}
	gapAtHour := func(source string, hour int) gap.Gap {
		return gap.Gap{Source: source, From: hoursLater(hour), Until: hoursLater(hour).Add(time.Minute), FoundAt: hoursLater(hour + 1)}
	}

	t.Run("has only the failed repetition of a request", func(t *testing.T) {
		w := newWorld(t)
		mint := w.mint(0)
		repetition := abortedRival(mint[2], "jane", "")
		w.project(repetition)
		require.Equal(t, history.Unknown, w.shown.Entries[0].Response)
		assert.Equal(t, behind, w.compareWith(slices.Concat(mint, repetition)))
	})

	t.Run("has names from receptions, and their gap was recorded later", func(t *testing.T) {
		w := newWorld(t)
		first, second := w.mint(0), w.mint(1)
		w.project([]event.Event{first[0], second[0]})
		w.record.Gaps = []gap.Gap{gapAtHour(gap.Projector, 0), gapAtHour(gap.Projector, 1)}
		assert.Equal(t, behind, w.compareWith(slices.Concat(first, second)))
		w.record.Gaps = append(w.record.Gaps, gapAtHour(gap.Archive+"events", 1))
		assert.Equal(t, behind, w.compareWith(append(first, second[0])), "the archive lacks the second final event too")
	})

	t.Run("lacks a name", func(t *testing.T) {
		w := newWorld(t)
		first, second := w.mint(0), w.mint(1)
		w.project(first[:1])
		assert.Equal(t, withheld, w.compareWith(slices.Concat(first, second)))
		w.record.Gaps = []gap.Gap{gapAtHour(gap.Projector, 1)}
		assert.Equal(t, behind, w.compareWith(slices.Concat(first, second)), "the projector has a gap at that time")
	})

	t.Run("lacks the commit that ends a Restored finding", func(t *testing.T) {
		w := newWorld(t)
		first, second := w.mint(0), w.mint(1)
		first[1].ObjectRef.UID = "of the Secret before the restore"
		w.project(append(first, second[2]))
		require.Len(t, w.shown.Findings, 1)
		assert.Equal(t, behind, w.compareWith(slices.Concat(first, second)))
		w.shown.Findings[0].Revision = 2
		assert.Equal(t, tampered, w.compareWith(slices.Concat(first, second)))
	})

	t.Run("lacks one of two writers", func(t *testing.T) {
		w := newWorld(t)
		events := slices.Concat(w.projectedMint(0), w.writeDirectly(1), write(2, "ivan"))
		w.shown.Writers = []string{"root"}
		assert.Equal(t, withheld, w.compareWith(events))
		w.shown.Candidates = []history.Writer{{By: "root", ImpersonatedBy: "olga"}}
		assert.Equal(t, tampered, w.compareWith(events))
	})

	t.Run("lacks a finding, or repeats it", func(t *testing.T) {
		w := newWorld(t)
		events := append(w.projectedMint(0), auditlog.Mint(hoursLater(1), 700))
		assert.Equal(t, withheld, w.compareWith(events))
		w.shown.Findings = []history.Finding{{Type: history.FindingUncommitted}, {Type: history.FindingUncommitted}}
		assert.Equal(t, tampered, w.compareWith(events))
	})

	t.Run("is never accused, whatever the projector missed", func(t *testing.T) {
		for seed := range uint64(need.Rounds(50, 300)) {
			random, w := rand.New(rand.NewPCG(seed, 0)), newWorld(t)
			events := w.contestedMints(random, senders...)
			w.project(slices.DeleteFunc(slices.Clone(events), func(event.Event) bool { return random.IntN(2) == 0 }))
			if random.IntN(2) == 0 {
				w.record.Gaps = []gap.Gap{gapAtHour(gap.Projector, random.IntN(4))}
			}
			require.NotContains(t, w.compareWith(events), Tampered, "seed %d", seed)
		}
	})

	t.Run("is never accused if the archive has a gap too", func(t *testing.T) {
		for seed := range uint64(need.Rounds(50, 300)) {
			random, w := rand.New(rand.NewPCG(seed, 0)), newWorld(t)
			events := w.contestedMints(random, senders[0])
			w.project(slices.DeleteFunc(slices.Clone(events), func(event.Event) bool { return random.IntN(2) == 0 }))
			hour := random.IntN(4)
			lost := gapAtHour(gap.Archive+"events", hour)
			w.record.Gaps = []gap.Gap{lost, gapAtHour(gap.Projector, random.IntN(4))}
			archived := slices.DeleteFunc(events, func(e event.Event) bool {
				return e.RequestReceivedTimestamp.Sub(hoursLater(hour)).Abs() < time.Minute && random.IntN(2) == 0
			})
			require.NotContains(t, w.compareWith(archived), Tampered, "seed %d", seed)
		}
	})

	t.Run("is accused if it also says more or names someone else", func(t *testing.T) {
		forgeries := []func(*history.History){
			func(h *history.History) { h.Entries[0].By = "ivan" },
			func(h *history.History) { h.Entries[0].ImpersonatedBy = "ivan" },
			func(h *history.History) { h.Entries = append(h.Entries[:1:1], h.Entries...) },
			func(h *history.History) { h.Writers = []string{"ivan"} },
			func(h *history.History) {
				h.Findings = append(h.Findings, history.Finding{Type: history.FindingUncommitted})
			},
			func(h *history.History) {
				h.Findings = append(h.Findings, history.Finding{Type: history.FindingSkewed, Revision: h.Entries[0].Revision})
			},
		}
		for seed := range uint64(need.Rounds(50, 300)) {
			random, w := rand.New(rand.NewPCG(seed, 0)), newWorld(t)
			events := w.contestedMints(random, senders...)
			w.project(append(slices.DeleteFunc(slices.Clone(events), func(event.Event) bool { return random.IntN(2) == 0 }), events[2]))
			forgeries[int(seed)%len(forgeries)](&w.shown)
			require.Equal(t, tampered, w.compareWith(events), "seed %d", seed)
		}
	})

	t.Run("is accused if it reports a success that the archive does not have", func(t *testing.T) {
		w := newWorld(t)
		first, second := w.mint(0), w.mint(1)
		w.project([]event.Event{first[2], second[0]})
		first[2].ResponseStatus = &event.ResponseStatus{Code: 503}
		assert.Equal(t, tampered, w.compareWith(slices.Concat(first, second)))
	})
}
