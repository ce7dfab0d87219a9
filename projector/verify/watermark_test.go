package verify

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/history"
	"github.com/mintlog/mintlog/store/ledger"
	"github.com/mintlog/mintlog/test/framework/auditlog"
	"github.com/mintlog/mintlog/test/framework/need"
)

func TestChangesAfterTheWatermark(t *testing.T) {
	// inTransit is a mint that the archive has and the history lacks, in an installation whose coverage ends some time ago.
	inTransit := func(w *world, mintAgo, endAgo time.Duration) {
		now := time.Now().Add(2 * time.Hour) // by the clock of world.verify
		w.archive(w.projectedMint(0), w.mintAt(now.Add(-mintAgo)))
		w.record.HasGaps, w.record.Probing.RequiredFrom = true, now.Add(-endAgo)
	}
	checkCauses(t, []causeCase{
		{"after it", "Intact", func(w *world) { inTransit(w, 0, time.Minute) }},
		{"before it", "Inconclusive account:Pending", func(w *world) { inTransit(w, 30*time.Second, 20*time.Second) }},
		{"with an older name forged", "Tampered account:differs", func(w *world) {
			inTransit(w, 0, time.Minute)
			w.shown.Entries[0].By = "ivan"
		}},
		{"when it is overdue", "Inconclusive NoProbe account:Pending", func(w *world) { inTransit(w, 0, time.Hour) }},
	})
}

// underTraffic generates a healthy account whose mints continue after the end of the check. Its ledger, its history, the
// signed rows and the rows whose seal is on its way each end at a mint of their own.
func underTraffic(t *testing.T, random *rand.Rand) (*world, *account, *Options) {
	w, now := newWorld(t), hoursLater(12)
	end := now.Add(-time.Duration(10+random.IntN(110)) * time.Second)
	earlier, later := 1+random.IntN(14), 1+random.IntN(14)
	inLedger := earlier + random.IntN(later+1)
	projected := earlier + random.IntN(inLedger-earlier+1)
	signed := earlier + random.IntN(later+1)
	arrived := signed + random.IntN(earlier+later-signed+1)
	earlierUntil := end.Add(-time.Duration(1+random.IntN(300)) * time.Second)
	laterFrom := end.Add(time.Duration(1+random.IntN(130)) * time.Second)

	a := &account{}
	var book ledger.Ledger
	for i := range earlier + later {
		at := laterFrom.Add(time.Duration(i-earlier) * time.Second)
		if i < earlier {
			at = earlierUntil.Add(time.Duration(i-earlier) * time.Second)
		}
		events := w.mintAt(at)
		events = append(events, auditlog.Write(events[2], 100*time.Millisecond, projectorUser, "patch"))
		if i < inLedger {
			book, w.secret.ManagedFields = w.book, []metav1.ManagedFieldsEntry{{Time: &metav1.Time{Time: at.Truncate(time.Second)}}}
		}
		if i < projected {
			shown := history.Entry{ID: w.book.Newest().ID, Revision: w.book.Newest().Revision, By: "jane", Response: history.Success}
			w.shown.Entries = slices.Insert(w.shown.Entries[:min(i, history.MaxEntries-1)], 0, shown)
		}
		if projected <= i && i < inLedger {
			events = events[:3] // the projector has not written yet
		}
		switch {
		case i < signed:
			a.events = append(a.events, events...)
		case i < arrived:
			a.unsigned = append(a.unsigned, events...)
		}
	}
	w.book, a.secret = book, *w.secret
	a.secret.Annotations = map[string]string{ledger.Annotation: book.Encode(), history.Annotation: w.shown.Encode()}
	confirmed := a.events[len(a.events)-1].RequestReceivedTimestamp
	return w, a, &Options{
		Record: &w.record, OwnUsers: ownUsers, Now: now, proof: proof{end: end},
		extent: extent{start: morning, oldest: morning, confirmed: confirmed},
	}
}

func TestAccountUnderTraffic(t *testing.T) {
	need.Time(t)
	const seeds = 400
	t.Run("is intact", func(t *testing.T) {
		for seed := range uint64(seeds) {
			_, a, o := underTraffic(t, rand.New(rand.NewPCG(seed, 0)))
			var report Report
			report.compare(a, o)
			assert.Equal(t, "Intact", summary(report.conclude()), "seed %d", seed)
		}
	})
	t.Run("is tampered with if any name is forged", func(t *testing.T) {
		for seed := range uint64(seeds) {
			random := rand.New(rand.NewPCG(seed, 0))
			w, a, o := underTraffic(t, random)
			w.shown.Entries[random.IntN(len(w.shown.Entries))].By = "ivan"
			a.secret.Annotations[history.Annotation] = w.shown.Encode()
			var report Report
			report.compare(a, o)
			require.Equal(t, "Tampered account:differs", summary(report.conclude()), "seed %d", seed)
		}
	})
}

// A mint after the end of the check must not vouch for what was erased from the history before it.
func TestErasureBeforeTheEnd(t *testing.T) {
	for name, arrange := range map[string]func(*world) []event.Event{
		"a finding": func(w *world) []event.Event {
			events := w.projectedMint(0)
			rival := events[2]
			rival.ImpersonatedUser, rival.User.Username = &event.User{Username: "jane"}, "root"
			rival.RequestReceivedTimestamp = rival.RequestReceivedTimestamp.Add(time.Millisecond)
			return append(events, rival)
		},
		"a success that the ledger lacks": func(w *world) []event.Event {
			return append(w.projectedMint(0), auditlog.Mint(hoursLater(1), 700))
		},
		"an entry": func(w *world) []event.Event { return w.mint(0) },
	} {
		t.Run(name, func(t *testing.T) {
			w, now := newWorld(t), hoursLater(12)
			events := arrange(w)
			events = append(events, w.mintAt(now.Add(-100*time.Second))...)
			events = append(events, auditlog.Write(events[len(events)-1], time.Second, projectorUser, "patch"))
			newest := history.Entry{ID: w.book.Newest().ID, Revision: w.book.Newest().Revision, By: "jane", Response: history.Success}
			w.shown.Entries = slices.Insert(w.shown.Entries, 0, newest)
			assert.Equal(t, "Inconclusive account:HistoryBehind!", w.compareUntil(now.Add(-10*time.Second), now, events))
			assert.Equal(t, "Inconclusive account:Pending", w.compareUntil(now.Add(-110*time.Second), now, events))
		})
	}
}

func TestWriterBeforeTheEnd(t *testing.T) {
	for name, c := range map[string]struct {
		writers      []string
		writtenLater bool
		want         string
	}{
		"shown, with a later write":  {[]string{"root"}, true, "Intact"},
		"erased, with a later write": {nil, true, "Inconclusive account:Pending"},
		"erased":                     {nil, false, "Inconclusive account:HistoryBehind!"},
	} {
		t.Run(name, func(t *testing.T) {
			w, now := newWorld(t), hoursLater(12)
			events := slices.Concat(w.projectedMint(0), w.writeDirectly(1), write(2, projectorUser))
			if at := now.Add(-5 * time.Second); c.writtenLater {
				events = append(events, auditlog.Write(auditlog.Mint(at, 800), 0, "ivan", "patch"))
				w.secret.ManagedFields = []metav1.ManagedFieldsEntry{{Time: &metav1.Time{Time: at}}}
			}
			w.shown.Writers = c.writers
			assert.Equal(t, c.want, w.compareUntil(now.Add(-20*time.Second), now, events))
		})
	}
}

// compareUntil summarizes the comparison of the account with signed events, in a check that ends before now.
func (w *world) compareUntil(end, now time.Time, events []event.Event) string {
	w.secret.Annotations = map[string]string{ledger.Annotation: w.book.Encode(), history.Annotation: w.shown.Encode()}
	var report Report
	report.compare(&account{secret: *w.secret, events: slices.Clone(events)}, &Options{
		Record: &w.record, OwnUsers: ownUsers, Now: now, proof: proof{end: end},
		extent: extent{start: morning, oldest: morning, confirmed: now},
	})
	return summary(report.conclude())
}

func TestUnloggedDirectWrite(t *testing.T) {
	for name, c := range map[string]struct {
		ago  time.Duration
		want string
	}{
		"before the end of the check": {time.Hour, "Inconclusive account:MissingChange"},
		"after it":                    {time.Second, "Inconclusive account:Pending"},
	} {
		t.Run(name, func(t *testing.T) {
			w, now := newWorld(t), hoursLater(12)
			events := w.projectedMint(0)
			w.writeDirectly(1)
			w.secret.ManagedFields = []metav1.ManagedFieldsEntry{{Time: &metav1.Time{Time: now.Add(-c.ago)}}}
			assert.Equal(t, c.want, w.compareUntil(now.Add(-20*time.Second), now, events))
		})
	}
}
