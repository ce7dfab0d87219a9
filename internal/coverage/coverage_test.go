package coverage

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/gap"
	"github.com/mintlog/mintlog/store/ledger"
)

var now = time.Date(2026, 3, 20, 15, 0, 0, 0, time.UTC)

func march(day, hour int) time.Time { return time.Date(2026, 3, day, hour, 0, 0, 0, time.UTC) }

func TestSpanString(t *testing.T) {
	assert.Equal(t, "Not covered: start to now: unknown.", Span{Detail: "unknown"}.String())
	zone := time.FixedZone("", 3600)
	s := Span{From: now.Add(900 * time.Millisecond).In(zone), Until: now.Add(1001 * time.Millisecond).In(zone), Detail: "lost", Remedy: "Replay."}
	assert.Equal(t, "Not covered: 2026-03-20T15:00:00Z to 2026-03-20T15:00:02Z: lost. Replay.", s.String())
}

func TestArchiveStart(t *testing.T) {
	for name, c := range map[string]struct {
		archive Archive
		cause   Cause
		until   time.Time
	}{
		"retention in whole days":       {Archive{Retention: 7 * day, Installed: march(1, 0)}, Retention, march(13, 0)},
		"installed during it":           {Archive{Retention: 7 * day, Installed: march(15, 9), Oldest: march(17, 0)}, BeforeArchive, march(15, 9)},
		"rows of an older installation": {Archive{Retention: 7 * day, Installed: march(15, 9), Oldest: march(14, 3)}, BeforeArchive, march(14, 3)},
		"no cluster access":             {Archive{Retention: 7 * day, Oldest: march(17, 5)}, BeforeArchive, march(17, 5)},
		"unknown retention":             {Archive{Installed: march(1, 0), Oldest: march(17, 5)}, Retention, march(17, 0)},
		"unknown retention, no rows":    {Archive{Installed: march(1, 0)}, Retention, march(19, 0)},
		"nothing known":                 {Archive{Retention: 7 * day}, BeforeArchive, time.Time{}},
	} {
		t.Run(name, func(t *testing.T) {
			c.archive.Now = now
			start := c.archive.Start()
			assert.Equal(t, c.cause, start.Cause)
			assert.Equal(t, c.until, start.Until)
		})
	}
}

func TestArchiveCoverage(t *testing.T) {
	a := Archive{Now: now, Retention: 7 * day, Installed: march(1, 0), Watermarks: NewWatermarks([]Run{{From: march(1, 0), Until: march(20, 14)}}, time.Time{}), Gaps: []gap.Gap{
		{From: march(14, 1), Until: march(14, 2), ClosedAt: now},
		{From: march(15, 1), Until: march(15, 2)},
		{From: march(16, 1), Until: march(16, 2), AcceptedAt: now, AcceptedReason: "restored"},
	}}
	var causes []Cause
	for _, span := range a.Coverage(time.Time{}, time.Time{}).Missing {
		causes = append(causes, span.Cause)
	}
	assert.Equal(t, []Cause{Retention, OpenGap, AcceptedGap, NoProbe}, causes)
	assert.Empty(t, a.Coverage(march(13, 0), march(15, 0)).Missing)
}

func TestLacking(t *testing.T) {
	second := func(n float64) time.Time { return now.Add(time.Duration(n * float64(time.Second))) }
	request := func(at float64, user string, code int) event.Event {
		return event.Event{
			AuditID: user, Stage: event.ResponseComplete, Verb: "create", User: event.User{Username: user}, ResponseStatus: &event.ResponseStatus{Code: code},
			ObjectRef:                &event.ObjectRef{APIGroup: event.Group, Resource: event.Resource, Subresource: "mint", Namespace: "shop", Name: "db.app"},
			RequestReceivedTimestamp: second(at), StageTimestamp: second(at),
		}
	}
	commit := request(0, "mintlog", 200)
	commit.Verb, commit.ObjectRef = "update", &event.ObjectRef{Resource: "secrets", Namespace: "shop", Name: "db.app.account"}
	mint := func(revision int64, at float64, by string) Entry {
		return Entry{Operation: ledger.Mint, Revision: revision, At: second(at), By: by}
	}
	for name, c := range map[string]struct {
		entries []Entry
		events  []event.Event
		lacking []int64
	}{
		"another user":                  {[]Entry{mint(2, 0, "root")}, []event.Event{request(0, "jane", 201)}, []int64{2}},
		"a refused request":             {[]Entry{mint(2, 0, "jane")}, []event.Event{request(0, "jane", 403)}, []int64{2}},
		"only the commit, attributed":   {[]Entry{mint(2, 0, "jane")}, []event.Event{commit}, []int64{2}},
		"only the commit, unattributed": {[]Entry{mint(2, 0, "")}, []event.Event{commit}, nil},
		"skewed":                        {[]Entry{{Operation: ledger.Mint, At: second(600), Skewed: true}}, []event.Event{request(0, "jane", 201)}, nil},
		"by audit ID":                   {[]Entry{{Operation: ledger.Mint, At: second(600), AuditID: "jane"}}, []event.Event{request(0, "jane", 201)}, nil},
		"seeding has no request":        {[]Entry{{Operation: ledger.Create, At: now}}, nil, nil},
	} {
		t.Run(name, func(t *testing.T) {
			var revisions []int64
			for _, entry := range Lacking(c.entries, c.events) {
				revisions = append(revisions, entry.Revision)
			}
			require.Equal(t, c.lacking, revisions)
		})
	}
	entry := mint(2, 0, "jane")
	assert.Equal(t, Behind, entry.Span("shop/db.app", second(60), 0).Cause)
	assert.Equal(t, MissingChange, entry.Span("shop/db.app", second(121), 0).Cause)
}
