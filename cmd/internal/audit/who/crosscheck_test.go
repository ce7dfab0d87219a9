package who

import (
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/cmd/internal/audit"
	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/internal/match"
	"github.com/mintlog/mintlog/store/archive"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/ledger"
	"github.com/mintlog/mintlog/test/framework/auditlog"
)

var start = time.Date(2026, 3, 2, 0, 0, 0, 0, time.UTC)

func second(n int) time.Time { return start.Add(time.Duration(n) * time.Second) }

func mint(at int, code int) event.Event {
	e := auditlog.At(auditlog.Mint(start, at), second(at))
	e.ResponseStatus.Code = code
	return e
}

func receivedFrom(user string, at int) event.Event {
	e := auditlog.Received(mint(at, 201))
	e.User.Username = user
	return e
}

func asJane(impersonator string, e event.Event) event.Event {
	e.User.Username, e.ImpersonatedUser = impersonator, &event.User{Username: "jane"}
	return e
}

func commit(at int) event.Event {
	return auditlog.Write(mint(at, 201), 0, auditlog.MintServer, "update")
}

// entry is the operation that the mint of the same second made.
func entry(revision int64, at int, by string) audit.Entry {
	return madeBy(at, audit.Entry{Entry: coverage.Entry{ID: fmt.Sprint(revision), Operation: ledger.Mint, Revision: revision, At: second(at), By: by, Succeeded: by != ""}})
}

func madeBy(mintAt int, e audit.Entry) audit.Entry {
	e.JoinKey = match.JoinKey(e.ID, mint(mintAt, 201).AuditID)
	return e
}

// withoutKeys returns entries as a server before 0.6.0 shows them.
func withoutKeys(entries ...audit.Entry) []audit.Entry {
	entries = slices.Clone(entries)
	for i := range entries {
		entries[i].JoinKey = ""
	}
	return entries
}

func TestChecker(t *testing.T) {
	impersonated, skewed := entry(1, 100, "mira"), madeBy(100, entry(1, 700, ""))
	impersonated.ImpersonatedBy, skewed.Skewed = "jane", true
	throughRoot, timedOut := entry(2, 100, "jane"), entry(2, 100, "jane")
	throughRoot.ImpersonatedBy, timedOut.Succeeded = "root", false
	seeded := audit.Entry{Entry: coverage.Entry{Operation: ledger.Create, Revision: 1, At: start}}
	lost := []coverage.Span{{Cause: coverage.RemovedRows, From: second(50), Until: second(150)}}
	for name, c := range map[string]struct {
		events  []event.Event
		entries []audit.Entry
		missing []coverage.Span
		options CheckOptions
		rows    string
		spans   string
	}{
		"complete": {events: []event.Event{mint(100, 201), commit(100)}, entries: []audit.Entry{entry(2, 100, "jane"), seeded}, rows: "100 Done jane"},
		"only the reception has arrived": {
			events: []event.Event{auditlog.Received(mint(100, 201))}, entries: []audit.Entry{entry(2, 100, "jane"), seeded}, rows: "100 Done jane",
		},
		"only the reception of an impersonated request": {
			events: []event.Event{auditlog.Received(mint(100, 201))}, entries: []audit.Entry{impersonated}, rows: "100 Done jane mira",
		},
		"a reception without a history":      {events: []event.Event{auditlog.Received(mint(100, 201))}, rows: "100 Unknown jane"},
		"a reception that the history lacks": {events: []event.Event{auditlog.Received(mint(100, 201))}, entries: []audit.Entry{seeded}, rows: "100 Failed jane"},
		"a failure and its retry": {
			events: []event.Event{mint(100, 503), mint(102, 201), commit(102)}, entries: []audit.Entry{entry(2, 102, "jane"), seeded},
			rows: "102 Done jane, 100 Failed jane",
		},
		"a failure and its lost retry": {
			events: []event.Event{mint(100, 503)}, entries: []audit.Entry{entry(2, 102, "jane"), seeded},
			rows: "102 Done jane (history), 100 Failed jane", spans: "MissingChange 87 107",
		},
		"a lost change between others": {
			events: []event.Event{mint(100, 201), mint(2000, 201)}, entries: []audit.Entry{entry(3, 2000, "jane"), entry(2, 1000, "root"), entry(1, 100, "jane")},
			rows: "2000 Done jane, 1000 Done root (history), 100 Done jane", spans: "MissingChange 985 1005",
		},
		"more is lost than the history holds": {
			events: []event.Event{mint(100, 201)}, entries: []audit.Entry{entry(31, 1001, "root"), entry(30, 1000, "root")},
			rows: "1001 Done root (history), 1000 Done root (history), 100 Done jane", spans: "MissingChange 100 1005, MissingChange 986 1006",
		},
		"all before a full history may be lost": {entries: []audit.Entry{entry(30, 1000, "root")}, rows: "1000 Done root (history)", spans: "MissingChange 0 1005"},
		"entries from a clock that went back": {
			events: []event.Event{mint(100, 201), mint(500, 201), mint(1000, 201)}, entries: []audit.Entry{entry(3, 100, "jane"), entry(2, 2000, "root"), entry(1, 1000, "jane")},
			rows: "2000 Done root (history), 1000 Done jane, 500 Undone jane, 100 Done jane", spans: "MissingChange 1985 2005",
		},
		"nothing has arrived since": {
			entries: []audit.Entry{entry(1, 1000, "")}, options: CheckOptions{Newest: second(100)}, rows: "1000 Done (history)", spans: "MissingChange 100 now",
		},
		"not yet due":                 {entries: []audit.Entry{entry(1, 3590, "")}, rows: "3590 Done (history)", spans: "Behind 3575 3595"},
		"a known cause":               {entries: []audit.Entry{entry(1, 100, "jane")}, missing: lost, rows: "100 Done jane (history)", spans: "RemovedRows 50 150"},
		"a failure in uncovered time": {events: []event.Event{mint(100, 503)}, missing: lost, rows: "100 Unknown jane", spans: "RemovedRows 50 150"},
		"a commit in uncovered time":  {events: []event.Event{commit(100)}, missing: lost, rows: "100 Done (excused)", spans: "RemovedRows 50 150"},
		"an intrusion":                {events: []event.Event{commit(100)}, entries: []audit.Entry{entry(1, 100, "")}, rows: "100 Done"},
		"a failure just before the watermark": {
			events: []event.Event{mint(100, 503)}, options: CheckOptions{Watermark: second(170)}, rows: "100 Unknown jane",
		},
		"a failure well before the watermark": {
			events: []event.Event{mint(100, 503)}, options: CheckOptions{Watermark: second(180)}, rows: "100 Failed jane",
		},
		"a reception whose final event is in transit": {
			events: []event.Event{receivedFrom("jane", 100)}, entries: []audit.Entry{entry(2, 100, "jane"), seeded},
			options: CheckOptions{Watermark: second(99)}, rows: "100 Done jane",
		},
		"a history settles a failure in uncovered time": {
			events: []event.Event{mint(100, 503)}, entries: []audit.Entry{seeded}, missing: lost, rows: "100 Failed jane", spans: "RemovedRows 50 150",
		},
		"a failure beside a lost request that timed out": {
			events: []event.Event{mint(99, 504)}, entries: []audit.Entry{timedOut, seeded},
			rows: "100 Done jane (history), 99 Failed jane", spans: "MissingChange 85 105",
		},
		"two timed-out requests of one sender": {
			events: []event.Event{mint(99, 504), mint(100, 504)}, entries: []audit.Entry{timedOut, seeded}, rows: "100 Done jane, 99 Failed jane",
		},
		"the same with one audit ID": {
			events: []event.Event{auditlog.At(mint(100, 504), second(99)), mint(100, 504)}, entries: []audit.Entry{timedOut, seeded},
			rows: "100 Unknown jane, 100 Done jane (history), 99 Unknown jane",
		},
		"an impersonator uses the audit ID of a lost change": {
			events: []event.Event{asJane("root", mint(100, 504))}, entries: []audit.Entry{timedOut, seeded},
			rows: "100 Unknown root jane, 100 Done jane (history)", spans: "MissingChange 85 105",
		},
		"an unnamed change whose request timed out": {
			events: []event.Event{mint(100, 504)}, entries: []audit.Entry{entry(2, 100, ""), seeded}, rows: "100 Unknown jane, 100 Done (history)",
		},
		"without keys, a reception whose rival may be in transit": {
			events: []event.Event{auditlog.Received(mint(100, 403))}, entries: withoutKeys(entry(2, 100, "jane"), seeded),
			options: CheckOptions{Watermark: second(99)}, rows: "100 Unknown jane, 100 Done jane (history)",
		},
		"without keys, a reception whose rival may be lost": {
			events: []event.Event{auditlog.Received(mint(152, 403))}, entries: withoutKeys(entry(2, 153, "jane"), seeded),
			missing: lost, rows: "153 Done jane (history), 152 Unknown jane", spans: "RemovedRows 50 150",
		},
		"without keys, a slow rival may be in transit": {
			events: []event.Event{receivedFrom("jane", 100)}, entries: withoutKeys(entry(2, 101, "jane"), seeded),
			options: CheckOptions{Watermark: second(165)}, rows: "101 Done jane (history), 100 Unknown jane",
		},
		"without keys, a slow rival may be lost": {
			events: []event.Event{receivedFrom("jane", 223)}, entries: withoutKeys(entry(2, 224, "jane"), seeded),
			missing: lost, rows: "224 Done jane (history), 223 Unknown jane", spans: "RemovedRows 50 150",
		},
		"without keys, a rival with a fast clock may be lost": {
			events: []event.Event{receivedFrom("jane", 45)}, entries: withoutKeys(entry(2, 46, "jane"), seeded),
			missing: lost, rows: "46 Done jane (history), 45 Unknown jane", spans: "RemovedRows 50 150",
		},
		"without keys, the rivals of two users may be lost": {
			events:  []event.Event{receivedFrom("root", 151), receivedFrom("jane", 152)},
			entries: withoutKeys(entry(3, 154, "jane"), entry(2, 153, "root"), seeded),
			missing: lost, rows: "154 Done jane (history), 153 Done root (history), 152 Unknown jane, 151 Unknown root", spans: "RemovedRows 50 150",
		},
		"without keys, another user's request is no rival": {
			events: []event.Event{receivedFrom("root", 151), receivedFrom("jane", 152)}, entries: withoutKeys(entry(2, 153, "jane"), seeded),
			missing: lost, rows: "153 Done jane (history), 152 Unknown jane, 151 Failed root", spans: "RemovedRows 50 150",
		},
		"without keys, the rival of a full history's oldest entry may be lost": {
			events: []event.Event{mint(100, 201), receivedFrom("jane", 999)}, entries: withoutKeys(entry(31, 1001, "root"), entry(30, 1000, "jane")),
			rows:  "1001 Done root (history), 1000 Done jane (history), 999 Unknown jane, 100 Done jane",
			spans: "MissingChange 100 1005, MissingChange 986 1006",
		},
		"without keys, one reception for two entries beside a loss": {
			events: []event.Event{auditlog.Received(mint(202, 201))}, entries: withoutKeys(entry(3, 203, "jane"), entry(2, 200, "jane"), seeded),
			missing: []coverage.Span{{Cause: coverage.RemovedRows, From: second(50), Until: second(150)}},
			rows:    "203 Done jane (history), 202 Unknown jane, 200 Done jane (history)", spans: "RemovedRows 50 150, MissingChange 185 205",
		},
		"without keys, an unnamed change in transit beside a named one": {
			events: []event.Event{mint(100, 201)}, entries: withoutKeys(entry(3, 100, ""), entry(2, 100, "jane"), seeded),
			options: CheckOptions{Watermark: second(99)}, rows: "100 Done jane, 100 Done (history)",
		},
		"without keys, a user's lost change beside their impersonator's": {
			events: []event.Event{asJane("root", mint(100, 201))}, entries: withoutKeys(entry(3, 100, "jane"), throughRoot, seeded),
			missing: lost, rows: "100 Done root jane, 100 Done jane (history)", spans: "RemovedRows 50 150",
		},
		"without keys, a user's lost change beside their impersonator's failure": {
			events: []event.Event{asJane("root", mint(102, 504))}, entries: withoutKeys(timedOut, seeded),
			rows: "102 Unknown root jane, 100 Done jane (history)", spans: "MissingChange 85 105",
		},
		"without keys, two timed-out requests of one sender fit": {
			events: []event.Event{mint(98, 504), mint(99, 504)}, entries: withoutKeys(timedOut, seeded),
			rows: "100 Done jane (history), 99 Unknown jane, 98 Unknown jane",
		},
		"without keys, an unnamed lost change beside a failure": {
			events: []event.Event{mint(100, 503)}, entries: withoutKeys(entry(2, 102, ""), seeded),
			rows: "102 Done (history), 100 Unknown jane", spans: "MissingChange 87 107",
		},
		"without keys, an unnamed lost change beside a failure, soon after a loss": {
			events: []event.Event{mint(200, 503)}, entries: withoutKeys(entry(2, 202, ""), seeded),
			missing: lost, rows: "202 Done (history), 200 Unknown jane", spans: "RemovedRows 50 150, MissingChange 187 207",
		},
		"without keys, a user and their impersonator fit the oldest entry of a full history": {
			events: []event.Event{mint(98, 504), asJane("root", mint(99, 504))}, entries: withoutKeys(timedOut),
			rows: "100 Done jane (history), 99 Unknown root jane, 98 Unknown jane",
		},
		"without keys, two quick mints": {
			events: []event.Event{mint(100, 201), mint(101, 201)}, entries: withoutKeys(entry(3, 101, "jane"), entry(2, 100, "jane"), seeded),
			rows: "101 Done jane, 100 Done jane",
		},
		"without keys, one of two quick mints is lost": {
			events: []event.Event{mint(101, 201)}, entries: withoutKeys(entry(3, 101, "jane"), entry(2, 100, "jane"), seeded),
			rows: "101 Done jane, 100 Done jane (history)", spans: "MissingChange 85 105",
		},
		"a commit just before the watermark": {events: []event.Event{commit(100)}, options: CheckOptions{Watermark: second(101)}, rows: "100 Done (excused)"},
		"clocks ten minutes apart":           {events: []event.Event{mint(100, 201)}, entries: []audit.Entry{skewed}, rows: "100 Done jane"},
		"a request just after the range": {
			events: []event.Event{mint(100, 201)}, entries: []audit.Entry{madeBy(100, entry(1, 102, "jane"))}, options: CheckOptions{End: second(100)},
		},
		"a request just before the range": {
			events: []event.Event{mint(100, 201)}, entries: []audit.Entry{madeBy(100, entry(1, 102, "jane"))}, options: CheckOptions{Start: second(101)},
		},
	} {
		for _, listed := range []bool{true, false} {
			if !listed && len(c.events) == 0 {
				continue
			}
			t.Run(fmt.Sprint(name, "/listed=", listed), func(t *testing.T) {
				var h *audit.Account
				o := c.options
				if c.entries != nil {
					h = &audit.Account{Namespace: "tenant-acme", Name: "postgres-orders.app", Created: start, Entries: c.entries}
				}
				if listed && h != nil {
					o.Listed = []*audit.Account{h}
				}
				o.Now, o.Coverage, o.Lookup = second(3600), &coverage.Coverage{Missing: c.missing}, func(string, string) *audit.Account { return h }
				var rows, spans []string
				checker := NewChecker(o, func(r *Row) error { rows = append(rows, describe(r)); return nil })
				require.NoError(t, archive.ChangesOf(c.events, archive.Query{},
					archive.ChangeOptions{Own: attribution.InNamespace("mintlog"), JoinOptions: checker.JoinOptions()}, checker.Add))
				require.NoError(t, checker.Flush())
				for _, s := range o.Coverage.Missing {
					spans = append(spans, fmt.Sprintf("%s %s %s", s.Cause, seconds(s.From), seconds(s.Until)))
				}
				assert.Equal(t, c.rows, strings.Join(rows, ", "))
				assert.Equal(t, c.spans, strings.Join(spans, ", "))
			})
		}
	}
}

// A row reads the same wherever the range ends, although a slow request is committed up to a minute after it was received.
func TestRangeEnd(t *testing.T) {
	answer := func(t *testing.T, events []event.Event, entries []audit.Entry, end time.Time) (rows []string) {
		h := &audit.Account{Namespace: "tenant-acme", Name: "postgres-orders.app", Created: start, Entries: slices.Clone(entries)}
		o := CheckOptions{End: end, Now: second(3600), Coverage: &coverage.Coverage{}, Lookup: func(string, string) *audit.Account { return h }}
		checker := NewChecker(o, func(r *Row) error {
			if r.at().Equal(second(100)) {
				rows = append(rows, describe(r))
			}
			return nil
		})
		join := archive.ChangeOptions{Own: attribution.InNamespace("mintlog"), JoinOptions: checker.JoinOptions()}
		require.NoError(t, archive.ChangesOf(events, archive.Query{}, join, checker.Add))
		require.NoError(t, checker.Flush())
		return rows
	}
	for seed := range uint64(200) {
		random := rand.New(rand.NewPCG(seed, 0))
		delay, end := random.IntN(60), second(101+random.IntN(90))
		request := mint(100, []int{201, 503, 504}[random.IntN(3)])
		request.StageTimestamp = second(100 + delay)
		events := []event.Event{request}
		if random.IntN(2) == 0 {
			events = append(events, auditlog.Commit(request, time.Duration(delay)*time.Second))
		}
		entries := []audit.Entry{madeBy(100, entry(1, 100+delay, []string{"", "jane"}[random.IntN(2)]))}
		assert.Equal(t, answer(t, events, entries, time.Time{}), answer(t, events, entries, end), "seed %d", seed)
	}
}

func seconds(t time.Time) string {
	if t.IsZero() {
		return "now"
	}
	return fmt.Sprint(t.Sub(start).Seconds())
}

func describe(r *Row) string {
	actor := attribution.ActorOf(&r.Event)
	words := []string{seconds(r.at()), string(r.Effect)}
	if r.Class.IsRequest() {
		words = append(words, actor.User, actor.ActingAs)
	}
	if r.HistoryOnly {
		words = append(words, "(history)")
	}
	if r.InGap {
		words = append(words, "(excused)")
	}
	return strings.Join(strings.Fields(strings.Join(words, " ")), " ")
}

// A finalizer keeps the account visible. Its history still applies, and its deletion was not a dry run.
func TestAccountThatIsBeingDeleted(t *testing.T) {
	h := &audit.Account{Namespace: "tenant-acme", Name: "postgres-orders.app", UID: "uid-postgres-orders.app", Entries: []audit.Entry{entry(1, 100, "jane")}}
	events := []event.Event{mint(100, 201), auditlog.Write(mint(200, 201), 0, "ivan", "delete")}
	for deleting, want := range map[bool]string{true: "200 Done", false: "200 DryRun"} {
		h.Deleting = deleting
		var rows []string
		o := CheckOptions{Now: second(3600), Coverage: &coverage.Coverage{}, Listed: []*audit.Account{h}}
		checker := NewChecker(o, func(r *Row) error { rows = append(rows, describe(r)); return nil })
		require.NoError(t, archive.ChangesOf(events, archive.Query{}, archive.ChangeOptions{JoinOptions: checker.JoinOptions()}, checker.Add))
		require.NoError(t, checker.Flush())
		assert.Equal(t, []string{want, "100 Done jane"}, rows)
	}
}

func TestRowThatContradictsTheLedger(t *testing.T) {
	mismatch := entry(2, 100, "")
	mismatch.Mismatch = true
	for name, c := range map[string]struct {
		user        string
		at, code    int
		signature   attribution.Signature
		entry       audit.Entry
		contradicts bool
	}{
		"an edited name":                   {"mallory", 100, 201, attribution.Unsigned, mismatch, true},
		"after the true file was replayed": {"mallory", 100, 201, attribution.Unsigned, entry(2, 100, "jane"), true},
		"the true name":                    {"jane", 100, 201, attribution.Unsigned, entry(2, 100, "jane"), false},
		"before the projector has it":      {"jane", 100, 201, attribution.Unsigned, entry(2, 100, ""), false},
		"a rival that was refused":         {"mallory", 100, 409, attribution.Unsigned, entry(2, 100, "jane"), false},
		"a request with another audit ID":  {"mallory", 101, 201, attribution.Unsigned, entry(2, 100, "jane"), false},
		"an audit ID that was used again":  {"mallory", 100, 201, attribution.Unsigned, madeBy(100, entry(2, 900, "jane")), false},
		"a signed row":                     {"mallory", 100, 201, attribution.Signed, entry(2, 100, "jane"), false},
	} {
		t.Run(name, func(t *testing.T) {
			e := mint(c.at, c.code)
			e.User.Username = c.user
			namespace, credential := e.Account()
			var out strings.Builder
			s := &Search{Options: &Options{Strict: true, Output: "json"}, Out: &out, Progress: io.Discard}
			checker := NewChecker(CheckOptions{
				Coverage: &coverage.Coverage{}, Now: second(3600), Listed: []*audit.Account{{Namespace: namespace, Name: credential, Entries: []audit.Entry{c.entry}}},
			}, s.show)
			record := attribution.Record{Event: e, Class: attribution.Classify(&e, attribution.InNamespace("mintlog")), Signature: c.signature}
			require.NoError(t, checker.Add(attribution.NewChange(record)))
			require.NoError(t, checker.Flush())
			assert.Equal(t, c.contradicts, strings.Contains(out.String(), `"contradictsLedger":true`), out.String())
			assert.Equal(t, c.contradicts, s.enforceStrict(coverage.Coverage{}) != nil)
		})
	}
}
