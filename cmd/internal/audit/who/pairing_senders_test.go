package who

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/cmd/internal/audit"
	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/internal/match"
	"github.com/mintlog/mintlog/store/archive"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/ledger"
	"github.com/mintlog/mintlog/test/framework/auditlog"
	"github.com/mintlog/mintlog/test/framework/need"
)

type pipelineState string

const (
	allArchived    pipelineState = "everything is archived"
	commitsTimeOut pipelineState = "stored commits time out"
	inTransit      pipelineState = "requests are in transit"
	knownLoss      pipelineState = "requests are lost in a known span"
	unnoticedLoss  pipelineState = "requests are dropped between probes"
)

// concurrentMints are the requests of several senders for one account, within a few seconds.
type concurrentMints struct {
	events    []event.Event
	history   []audit.Entry // the ID of an entry is the audit ID of its request
	coverage  coverage.Coverage
	watermark time.Time

	committedBy map[string]string // senders by audit ID
	lostBy      []string          // the senders of missing changes
}

func sender(e *event.Event) string { return e.User.Username + " as " + e.EffectiveUser() }

func drawConcurrentMints(r *rand.Rand, state pipelineState) *concurrentMints {
	m := &concurrentMints{committedBy: map[string]string{}, history: []audit.Entry{{Entry: coverage.Entry{Operation: ledger.Create, At: start}}}}
	mayBeLost := func(time.Time) bool { return state == unnoticedLoss }
	switch state {
	case inTransit:
		m.watermark = second(99 + r.IntN(12))
		mayBeLost = m.watermark.Before
	case knownLoss:
		m.coverage.Missing = []coverage.Span{{Cause: coverage.RemovedRows, From: second(50), Until: second(100 + r.IntN(6))}}
		mayBeLost = m.coverage.Missing[0].Until.After
	}
	at := second(100)
	for n := range 2 + r.IntN(3) {
		at = at.Add(time.Duration(50+r.IntN(2500)) * time.Millisecond)
		request := auditlog.At(mint(n, []int{201, 201, 503, 504}[r.IntN(4)]), at)
		switch r.IntN(4) {
		case 0:
			request.User.Username = "bob"
		case 1:
			request = asJane("root", request)
		}
		m.send(r, request, state, mayBeLost(at) && r.IntN(2) == 0)
	}
	slices.SortStableFunc(m.history, func(a, b audit.Entry) int { return a.At.Compare(b.At) })
	for i := range m.history {
		m.history[i].Revision = int64(i + 1)
	}
	slices.Reverse(m.history)
	return m
}

func (m *concurrentMints) send(r *rand.Rand, request event.Event, state pipelineState, isLost bool) {
	storedAt := request.RequestReceivedTimestamp.Add(time.Duration([]int{20, 20, r.IntN(9000)}[r.IntN(3)]) * time.Millisecond)
	request.StageTimestamp = storedAt.Add(time.Millisecond)
	succeeded := request.Outcome() == event.Succeeded
	isCommitted := succeeded || r.IntN(2) == 0
	if !isLost {
		m.events = append(m.events, auditlog.Received(request), request)
	}
	if !isCommitted {
		return
	}
	write := auditlog.At(auditlog.Commit(request, 0), storedAt)
	if state == commitsTimeOut && !succeeded {
		write.ResponseStatus.Code = 504
	}
	if isLost {
		m.lostBy = append(m.lostBy, sender(&request))
	} else {
		m.events = append(m.events, write)
	}
	e := entry(0, 0, "")
	e.ID, e.JoinKey, e.At = request.AuditID, match.JoinKey(request.AuditID, request.AuditID), storedAt.Truncate(time.Second)
	if reachedProjector := !isLost || r.IntN(2) == 0; reachedProjector {
		e.By, e.ImpersonatedBy, e.Succeeded = request.EffectiveUser(), match.Impersonator(&request), succeeded
	}
	m.history, m.committedBy[e.ID] = append(m.history, e), sender(&request)
}

func (m *concurrentMints) requestRows(t *testing.T) (rows []*Row) {
	h := &audit.Account{Namespace: "tenant-acme", Name: "postgres-orders.app", Created: start, Entries: m.history}
	checker := NewChecker(CheckOptions{
		Now: second(3600), Coverage: &m.coverage, Watermark: m.watermark,
		Listed: []*audit.Account{h}, Lookup: func(string, string) *audit.Account { return h },
	}, func(r *Row) error { rows = append(rows, r); return nil })
	join := checker.JoinOptions()
	require.NoError(t, archive.ChangesOf(m.events, archive.Query{}, archive.ChangeOptions{Own: attribution.InNamespace("mintlog"), JoinOptions: join}, checker.Add))
	require.NoError(t, checker.Flush())
	return slices.DeleteFunc(rows, func(r *Row) bool { return !r.Class.IsRequest() })
}

// Each change is Done exactly once, under its sender's name or none, and a lost change leaves a span.
func TestPairingOfSeveralSenders(t *testing.T) {
	for _, state := range []pipelineState{allArchived, commitsTimeOut, inTransit, knownLoss, unnoticedLoss} {
		t.Run(string(state), func(t *testing.T) {
			for seed := range uint64(need.Rounds(100, 2000)) {
				drawConcurrentMints(rand.New(rand.NewPCG(seed, 1)), state).check(t, state, seed)
			}
		})
	}
}

func (m *concurrentMints) check(t *testing.T, state pipelineState, seed uint64) {
	rows := m.requestRows(t)
	listing := fmt.Sprint("seed ", seed, ", committed ", m.committedBy, ", lost ", m.lostBy)
	for _, e := range m.history {
		listing += fmt.Sprint("\nentry ", seconds(e.At), " ", e.ID, " ", e.ImpersonatedBy, " ", e.By, " ", e.Succeeded)
	}
	for _, r := range rows {
		listing += "\n" + describe(r) + " " + r.Event.AuditID
	}
	done := 0
	for _, r := range rows {
		isCommitted := r.HistoryOnly || m.committedBy[r.Event.AuditID] != ""
		if r.Effect != attribution.EffectDone {
			require.True(t, !isCommitted && r.Effect == attribution.EffectFailed, listing)
			continue
		}
		done++
		require.True(t, isCommitted, listing)
		require.NotNil(t, r.Entry, listing)
		if r.Event.User.Username != "" {
			require.Equal(t, m.committedBy[r.Entry.ID], sender(&r.Event), listing)
		}
	}
	require.Equal(t, len(m.committedBy), done, listing)
	switch {
	case state == allArchived, state == commitsTimeOut, state == inTransit:
		require.True(t, m.coverage.Complete(), listing)
	case len(m.lostBy) > 0:
		require.False(t, m.coverage.Complete(), listing)
	}
}

// Several senders reuse one audit ID as jane, and get no response. The history then names no impersonator.
func TestReusedAuditIDWithoutAResponse(t *testing.T) {
	unanswered := func(impersonator string, milliseconds int) event.Event {
		request := auditlog.At(mint(0, 503), second(100).Add(time.Duration(milliseconds)*time.Millisecond))
		if impersonator != "" {
			request = asJane(impersonator, request)
			request.ImpersonatedUser.Groups = []string{"chosen-by-" + impersonator}
		}
		return request
	}
	committed := unanswered("root", 100)
	for name, c := range map[string]struct {
		archived   []event.Event
		isComplete bool
	}{
		"the sender retried, and jane followed": {[]event.Event{unanswered("root", 0), committed, unanswered("", 400)}, true},
		"jane came just before the commit":      {[]event.Event{committed, unanswered("", 105)}, true},
		"the committed request is lost":         {[]event.Event{unanswered("olga", 0)}, false},
	} {
		t.Run(name, func(t *testing.T) {
			e := entry(0, 0, "")
			e.ID, e.JoinKey, e.At, e.Revision = "operation", match.JoinKey("operation", committed.AuditID), second(100), 2
			e.By, e.Succeeded = committed.EffectiveUser(), false
			commit := auditlog.At(auditlog.Commit(committed, 0), second(100).Add(110*time.Millisecond))
			m := &concurrentMints{
				events:  append(c.archived, commit),
				history: []audit.Entry{e, {Entry: coverage.Entry{Operation: ledger.Create, At: start, Revision: 1}}},
			}
			m.requestRows(t)
			require.Equal(t, c.isComplete, m.coverage.Complete(), m.coverage.Missing)
		})
	}
}
