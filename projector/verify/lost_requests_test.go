package verify

import (
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/projector"
	"github.com/mintlog/mintlog/store/archive"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/gap"
	"github.com/mintlog/mintlog/store/history"
	"github.com/mintlog/mintlog/store/ledger"
	"github.com/mintlog/mintlog/test/framework/auditlog"
	"github.com/mintlog/mintlog/test/framework/need"
)

// abortedRival returns the events of another request with the same audit ID, whose response says nothing.
func abortedRival(request event.Event, user, as string) []event.Event {
	rival := auditlog.At(request, request.RequestReceivedTimestamp.Add(-time.Millisecond))
	status := *rival.ResponseStatus
	status.Code = http.StatusServiceUnavailable
	rival.ResponseStatus, rival.User.Username, rival.SourceIPs = &status, user, []string{"address of " + user}
	reception := auditlog.Received(rival)
	if as != "" {
		rival.ImpersonatedUser = &event.User{Username: as, Groups: rival.User.Groups}
	}
	return []event.Event{reception, rival}
}

// compareAfterLoss summarizes the comparison with the events that an accepted loss in VictoriaLogs has left.
func (w *world) compareAfterLoss(from, until time.Time, events []event.Event, unsigned ...event.Event) string {
	now := hoursLater(12)
	w.record.Gaps = []gap.Gap{{Source: gap.Archive + "rows", From: from, Until: until, FoundAt: until, AcceptedAt: until}}
	w.secret.Annotations = map[string]string{ledger.Annotation: w.book.Encode(), history.Annotation: w.shown.Encode()}
	o := &Options{Record: &w.record, OwnUsers: ownUsers, Now: now}
	o.extent = newExtent(o, &archive.Verdict{First: hoursLater(-1), Last: now}, 0)
	var report Report
	report.compare(&account{secret: *w.secret, events: slices.Clone(events), unsigned: unsigned}, o)
	return summary(report.conclude())
}

func (w *world) project(events []event.Event) {
	w.shown = projector.Fold(projector.Account{
		Namespace: w.secret.Namespace, Credential: credentialOf(w.secret), UID: string(w.secret.UID), Ledger: w.book, StoredMatches: true,
	}, events, ownUsers)
}

func TestPartlyLostRequests(t *testing.T) {
	t.Run("leave an honest history unaccused", func(t *testing.T) {
		senders := [][2]string{{"root", "jane"}, {"ivan", "jane"}, {"ivan", ""}, {"jane", ""}, {"jane", "ivan"}}
		for seed := range uint64(need.Rounds(50, 700)) {
			random, w := rand.New(rand.NewPCG(seed, 0)), newWorld(t)
			var events []event.Event
			for i := range 1 + random.IntN(4) {
				mint := w.mintAt(hoursLater(i))
				request := mint[2]
				events = append(events, slices.DeleteFunc(mint, func(event.Event) bool { return random.IntN(4) == 0 })...) // kube-apiserver may drop any
				for range random.IntN(3) {
					sender := senders[random.IntN(len(senders))]
					events = append(events, abortedRival(request, sender[0], sender[1])...)
				}
				events = append(events, auditlog.Write(request, time.Second, projectorUser, "patch"))
			}
			projected := events
			if seed%2 == 1 { // releases before 0.5.0 do not compare the sender
				projected = (&comparison{account: &account{}, ledger: w.book}).withoutRefuted(events)
			}
			w.project(projected)
			from := hoursLater(random.IntN(len(w.book.Entries))).Add(-time.Second)
			until := from.Add(time.Duration(random.IntN(2))*time.Hour + time.Minute)
			require.NotContains(t, w.compareAfterLoss(from, until, events), Tampered, "seed %d without a loss", seed)

			left := slices.DeleteFunc(events, func(e event.Event) bool {
				inGap := e.RequestReceivedTimestamp.After(from) && e.RequestReceivedTimestamp.Before(until)
				return inGap && random.IntN(2) == 0
			})
			require.NotContains(t, w.compareAfterLoss(from, until, left), Tampered, "seed %d", seed)
		}
	})

	t.Run("do not hide unsigned rows that explain the history", func(t *testing.T) {
		w := newWorld(t)
		events := slices.Concat(w.projectedMint(0), w.projectedMint(2))
		rival := abortedRival(events[2], "root", "jane")
		w.project(slices.Concat(events, rival))
		unprojected := w.mint(3)
		assert.Equal(t, "Inconclusive account:Unsigned", w.compareAfterLoss(hoursLater(0), hoursLater(0).Add(time.Second), slices.Concat(events, unprojected), rival...))
	})

	t.Run("explain no entry with another ID", func(t *testing.T) {
		w := newWorld(t)
		first := w.projectedMint(0)
		events := slices.Concat(abortedRival(first[2], "jane", ""), w.projectedMint(2))
		lostUntil := hoursLater(0).Add(time.Second)
		require.Equal(t, "Inconclusive account:AcceptedGap", w.compareAfterLoss(hoursLater(0), lostUntil, events))
		w.shown.Entries[1].ID, w.shown.Entries[1].By = strings.Repeat("f", 32), "ivan"
		assert.Equal(t, "Tampered account:differs", w.compareAfterLoss(hoursLater(0), lostUntil, events))
	})

	// The first mint is inside the loss, and has lost nothing. The second is two hours later.
	conflict := history.Finding{Type: history.FindingConflict, Revision: 1}
	for name, c := range map[string]struct {
		arrange func(*world) []event.Event
		want    string
	}{
		"explain no mismatch in place of a signed success": {func(w *world) []event.Event {
			w.shown.Entries, w.shown.Findings = w.shown.Entries[:1], []history.Finding{{Type: history.FindingMismatch, Revision: 1}}
			return nil
		}, "Tampered account:differs"},
		"explain no conflict in place of a signed success": {func(w *world) []event.Event {
			w.shown.Entries = w.shown.Entries[:1]
			return nil
		}, "Tampered account:differs"},
		"explain no impersonator beside a conflict": {func(w *world) []event.Event {
			w.shown.Entries[1].ImpersonatedBy = "ivan"
			return nil
		}, "Tampered account:differs"},
		"explain no erased writer": {func(w *world) []event.Event {
			return slices.Concat(w.writeDirectly(3), write(4, projectorUser))
		}, "Inconclusive account:HistoryBehind!"},
		"explain no erased finding outside them": {func(*world) []event.Event {
			return slices.Concat([]event.Event{auditlog.Mint(hoursLater(3), 700)}, write(4, projectorUser))
		}, "Inconclusive account:HistoryBehind!"},
		"do not hide that the projector is behind": {func(w *world) []event.Event { return w.mint(3) }, "Inconclusive account:ProjectorBehind"},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			events := slices.Concat(w.projectedMint(0), w.projectedMint(2))
			w.shown.Findings = []history.Finding{conflict}
			events = append(events, c.arrange(w)...)
			assert.Equal(t, c.want, w.compareAfterLoss(hoursLater(0), hoursLater(0).Add(time.Second), events))
		})
	}

	// The first mint has a conflict, and the archive lacks the rival. The second is two hours later.
	for name, c := range map[string]struct {
		lossAtHour int
		forge      func(*history.History)
		want       string
	}{
		"explain a conflict":                   {0, func(*history.History) {}, "Inconclusive account:AcceptedGap"},
		"explain no conflict at another time":  {1, func(*history.History) {}, "Tampered account:differs"},
		"explain no other name":                {0, func(h *history.History) { h.Entries[1].By = "ivan" }, "Tampered account:differs"},
		"explain no erased entry":              {0, func(h *history.History) { h.Entries, h.Findings = h.Entries[:1], nil }, "Inconclusive account:HistoryBehind!"},
		"explain no impersonator outside them": {0, func(h *history.History) { h.Entries[0].ImpersonatedBy = "root" }, "Tampered account:differs"},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			events := slices.Concat(w.projectedMint(0), w.projectedMint(2))
			w.project(slices.Concat(events, abortedRival(events[2], "root", "jane")))
			require.Len(t, w.shown.Findings, 1)
			c.forge(&w.shown)
			from := hoursLater(c.lossAtHour)
			assert.Equal(t, c.want, w.compareAfterLoss(from, from.Add(time.Second), events))
		})
	}
}
