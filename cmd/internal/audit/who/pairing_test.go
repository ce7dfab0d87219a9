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
	"github.com/mintlog/mintlog/store/archive"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/ledger"
	"github.com/mintlog/mintlog/test/framework/auditlog"
	"github.com/mintlog/mintlog/test/framework/need"
)

// A retriedMint is one user's series of requests, of which some were committed.
type retriedMint struct {
	events    []event.Event
	history   []audit.Entry
	committed []string // audit IDs
	missing   []coverage.Span
	watermark time.Time
}

func drawRetriedMint(r *rand.Rand) (m retriedMint) {
	m.history = []audit.Entry{{Entry: coverage.Entry{Operation: ledger.Create, Revision: 1, At: start}}}
	switch r.IntN(4) {
	case 0:
		m.missing = []coverage.Span{{Cause: coverage.RemovedRows, From: second(50), Until: second(100 + r.IntN(10))}}
	case 1:
		m.watermark = second(95 + r.IntN([]int{15, 90}[r.IntN(2)]))
	}
	logsReceptions := r.IntN(2) == 0
	for at := 100; at < 102+r.IntN(4); at++ {
		isCommitted := r.IntN(3) == 0
		delay := []int{r.IntN(4), r.IntN(4), r.IntN(55)}[r.IntN(3)]
		request, logged := drawRequest(r, at, delay, isCommitted)
		if logsReceptions {
			logged = append(logged, auditlog.Received(request))
		}
		m.events = append(m.events, slices.DeleteFunc(logged, func(e event.Event) bool { return m.mayLack(&e) && r.IntN(2) == 0 })...)
		if isCommitted {
			e := madeBy(at, entry(int64(len(m.history)+1), at+delay, "jane"))
			e.Succeeded = request.Outcome() == event.Succeeded
			m.history, m.committed = append([]audit.Entry{e}, m.history...), append(m.committed, request.AuditID)
		}
	}
	return m
}

// drawRequest returns a mint that reached the mint server after a delay, and the final events that were logged for it.
func drawRequest(r *rand.Rand, at, delay int, isCommitted bool) (request event.Event, logged []event.Event) {
	request = mint(at, 503)
	request.StageTimestamp = second(at + delay)
	switch outcome := r.IntN(3); {
	case outcome == 0 && isCommitted:
		request.ResponseStatus.Code = 201
	case outcome == 0:
		request = auditlog.Refused(request)
		return request, []event.Event{request}
	case outcome == 1:
		request.ResponseStatus.Code, request.StageTimestamp = 504, second(at).Add(ledger.RequestLimit)
	}
	write := auditlog.At(auditlog.Commit(request, 0), second(at+delay))
	logged = []event.Event{request}
	switch r.IntN(4) {
	case 0: // the commit timed out, whether or not etcd stored it
		write.ResponseStatus.Code = 504
		logged = append(logged, write)
	case 1: // kube-apiserver dropped its event
	default:
		if isCommitted {
			logged = append(logged, write)
		}
	}
	return request, logged
}

// mayLack reports whether the archive can have lost an event, or not have received it yet.
func (m retriedMint) mayLack(e *event.Event) bool {
	_, isRemoved := (&coverage.Coverage{Missing: m.missing}).Explain(e.RequestReceivedTimestamp, e.RequestReceivedTimestamp)
	isInTransit := !m.watermark.IsZero() && e.StageTimestamp.After(m.watermark)
	return isRemoved || isInTransit
}

func (m retriedMint) rows(t *testing.T) (rows []*Row) {
	h := &audit.Account{Namespace: "tenant-acme", Name: "postgres-orders.app", Created: start, Entries: m.history}
	checker := NewChecker(CheckOptions{
		Now: second(3600), Coverage: &coverage.Coverage{Missing: m.missing}, Watermark: m.watermark,
		Listed: []*audit.Account{h}, Lookup: func(string, string) *audit.Account { return h },
	}, func(r *Row) error { rows = append(rows, r); return nil })
	join := checker.JoinOptions()
	require.NoError(t, archive.ChangesOf(m.events, archive.Query{}, archive.ChangeOptions{Own: attribution.InNamespace("mintlog"), JoinOptions: join}, checker.Add))
	require.NoError(t, checker.Flush())
	return rows
}

// Each operation is Done exactly once, and a request that was not committed is neither Done nor, if it was, Failed.
func TestPairingOfRetriedMints(t *testing.T) {
	for seed := range uint64(need.Rounds(300, 10000)) {
		m := drawRetriedMint(rand.New(rand.NewPCG(seed, 0)))
		hasKeys := seed%2 == 0
		if !hasKeys {
			m.history = withoutKeys(m.history...)
		}
		done, listing := 0, fmt.Sprint("seed ", seed, ", committed ", m.committed, ", missing ", m.missing, ", watermark ", seconds(m.watermark))
		rows := m.rows(t)
		for _, r := range rows {
			listing += "\n" + describe(r) + " " + r.Event.AuditID
		}
		for _, r := range rows {
			isCommitted := r.HistoryOnly || slices.Contains(m.committed, r.Event.AuditID)
			switch r.Effect {
			case attribution.EffectDone:
				require.True(t, isCommitted, listing)
				if r.Class.IsRequest() { // a commit whose request is missing has a row of its own, without a name
					done++
				}
			case attribution.EffectFailed:
				require.False(t, isCommitted, listing)
			case attribution.EffectUnknown:
				require.False(t, hasKeys, listing)
			}
		}
		require.Equal(t, len(m.committed), done, listing)
	}
}

// In a log without commits, a request that the history names is Done, even if its entry is after the range.
func TestNamedRequestAtTheEndOfTheRange(t *testing.T) {
	for name, end := range map[string]time.Time{"entry in the range": {}, "entry after the range": second(101)} {
		t.Run(name, func(t *testing.T) {
			request, named := mint(100, 504), madeBy(100, entry(1, 130, "jane"))
			request.StageTimestamp = second(160)
			named.Succeeded = false
			h := &audit.Account{Namespace: "tenant-acme", Name: "postgres-orders.app", Created: start, Entries: []audit.Entry{named}}
			var rows []string
			o := CheckOptions{End: end, Now: second(3600), Coverage: &coverage.Coverage{}, Listed: []*audit.Account{h}}
			checker := NewChecker(o, func(r *Row) error { rows = append(rows, describe(r)); return nil })
			join := checker.JoinOptions()
			options := archive.ChangeOptions{Own: attribution.InNamespace("mintlog"), JoinOptions: join}
			require.NoError(t, archive.ChangesOf([]event.Event{request}, archive.Query{}, options, checker.Add))
			require.NoError(t, checker.Flush())
			require.Equal(t, []string{"100 Done jane"}, rows)
		})
	}
}
