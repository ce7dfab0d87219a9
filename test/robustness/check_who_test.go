package main

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/store/ledger"
)

func clock(hour, minute int) time.Time { return time.Date(2026, 3, 10, hour, minute, 0, 0, time.UTC) }

func notCovered(from, until string) string {
	return "Not covered: " + from + " to " + until + ": a reason.\n"
}

func TestCheckWho(t *testing.T) {
	const (
		archived    = `{"source":"AuditLog","what":"Mint","effect":"Done","who":"root","actingAs":"jane","auditID":"a"}`
		fromHistory = `{"source":"History","what":"Mint","effect":"Done","who":"root","actingAs":"jane","operationID":"id"}`
		unexplained = "no fault explains"
		silent      = "neither in who's output nor in a span"
	)
	wholeDay := notCovered("2026-03-10T00:00:00Z", "2026-03-10T23:00:00Z")
	restored := func(erased string) []Suffered {
		return []Suffered{{Fault: Fault{Kind: restoreArchive}, Began: clock(12, 5), DataReplaced: clock(12, 6), Ended: clock(13, 0), Erased: map[string]bool{erased: true}}}
	}
	lost := restored("a")
	policy := func(server int, unlogged span) []Suffered {
		return []Suffered{{Fault: Fault{Kind: changePolicy, Of: apiserver(server)}, Began: clock(11, 0), Ended: clock(13, 0), Unlogged: unlogged}}
	}
	silenced := []Suffered{{Fault: Fault{Kind: silence, Of: apiserver(0)}, Began: clock(11, 0), Ended: clock(13, 0)}}
	for _, c := range []struct {
		name, rows, notes string
		faults            []Suffered
		count             whoCount
		problem           string
	}{
		{name: "listed", rows: archived, notes: wholeDay, count: whoCount{FromArchive: 1}},
		{name: "lost and listed from the history", rows: fromHistory, faults: lost, count: whoCount{FromHistory: 1}},
		{name: "lost and in a span", notes: wholeDay, faults: lost, count: whoCount{NotCovered: 1}},
		{name: "lost without a span", faults: lost, problem: silent},
		{name: "lost after the span", notes: notCovered("start", "2026-03-10T11:59:59Z"), faults: lost, problem: silent},
		{name: "lost before the span", notes: notCovered("2026-03-10T12:00:01Z", "2026-03-10T13:00:00Z"), faults: lost, problem: silent},
		{name: "lost in a span without an end", notes: notCovered("start", "now"), faults: lost, problem: silent},
		{name: "in a span but never lost", notes: wholeDay, problem: unexplained},
		{name: "in a span but also in the backup", notes: wholeDay, faults: restored("b"), problem: unexplained},
		{name: "not logged and in a span", notes: wholeDay, faults: policy(0, span{from: clock(11, 59)}), count: whoCount{NotCovered: 1}},
		{name: "not logged without a span", faults: policy(0, span{from: clock(11, 59)}), problem: silent},
		{name: "in a span but logged by the other server", notes: wholeDay, faults: policy(1, span{from: clock(11, 59)}), problem: unexplained},
		{name: "in a span but logged before the policy changed", notes: wholeDay, faults: policy(0, span{}), problem: unexplained},
		{name: "in a span but logged again", notes: wholeDay, faults: policy(0, span{from: clock(11, 0), until: clock(11, 59)}), problem: unexplained},
		{name: "in a span but only read late", notes: wholeDay, faults: silenced, problem: unexplained},
		{name: "only in the history but never lost", rows: fromHistory, problem: unexplained},
		{name: "listed without the impersonated user", rows: strings.Replace(archived, "jane", "", 1), problem: unexplained},
		{name: "called failed", rows: strings.Replace(archived, "Done", "Failed", 1), notes: wholeDay, faults: lost, problem: "called failed"},
		{name: "another user in the history", rows: strings.Replace(fromHistory, "jane", "ivan", 1), faults: lost, problem: "is attributed to"},
	} {
		t.Run(c.name, func(t *testing.T) {
			out, err := parseWho(c.rows, c.notes)
			require.NoError(t, err)
			mint := Answer{Request: Request{Caller: asJane, Operation: ledger.Mint, AuditID: "a"}, ID: "id", Began: clock(12, 0), Ended: clock(12, 0)}
			r := Record{Accounts: []Account{{Credential: credential}}, Answers: []Answer{mint}, Faults: c.faults}
			var v Verdict
			r.checkWho(0, out, &v)
			assert.Equal(t, c.count, v.Who)
			problems := strings.Join(append(v.Wrong, v.Missing...), "\n")
			assert.Equal(t, c.problem == "", problems == "", problems)
			assert.Contains(t, problems, c.problem)
		})
	}
}

func TestParseWhoRejectsUnusableSpans(t *testing.T) {
	for _, line := range []string{"Not covered: start to now: cannot read the ConfigMap.", notCovered("12:00", "now"), notCovered("start", "later"), "Not covered: yesterday", coverage.UnprovenNote} {
		_, err := parseWho("", line)
		assert.Error(t, err, line)
	}
}

func TestUnexplainedSpans(t *testing.T) {
	faults := []Suffered{
		{Fault: Fault{Kind: restoreArchive}, Began: clock(1, 0), Ended: clock(1, 1)},
		{Fault: Fault{Kind: kill, Of: "ingest"}, Began: clock(6, 0), Ended: clock(6, 1)},
		{Fault: Fault{Kind: loseAndReplay}, Began: clock(12, 0), Ended: clock(12, 1)},
	}
	for line, explained := range map[string]bool{
		notCovered("start", "2026-03-05T00:00:00Z"):                true,
		notCovered("start", "2026-03-06T00:00:00Z"):                false,
		notCovered("2026-03-10T00:00:00Z", "2026-03-10T01:01:00Z"): true,
		notCovered("start", "2026-03-10T01:01:00Z"):                false,
		notCovered("2026-03-10T06:00:00Z", "2026-03-10T06:00:00Z"): false,
		notCovered("2026-03-10T11:55:00Z", "2026-03-10T12:01:00Z"): true,
		notCovered("2026-03-10T01:00:00Z", "2026-03-10T12:01:00Z"): false,
		notCovered("2026-03-10T11:55:00Z", "now"):                  false,
	} {
		out, err := parseWho("", line)
		require.NoError(t, err)
		assert.Equal(t, explained, unexplainedSpans(out.spans, faults, clock(0, 0).Add(-5*day)) == nil, line)
	}
}
