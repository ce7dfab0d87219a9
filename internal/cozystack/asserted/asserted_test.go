package asserted

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/internal/cozystack"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/ledger"
	"github.com/mintlog/mintlog/test/framework/auditlog"
)

var noon = time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)

const second = time.Second

// minted returns a request and its write.
func minted(user string, offset time.Duration, changes ...func(*event.Event)) []event.Event {
	request := auditlog.ToCozystack(auditlog.Request("tenant-acme", "postgres-orders.app", user, noon.Add(offset)))
	request.AuditID = fmt.Sprint(user, offset)
	return []event.Event{auditlog.With(request, changes...), auditlog.CozystackWrite(request, time.Millisecond)}
}

func entry(user string, offset time.Duration) Entry {
	return Entry{Operation: ledger.Mint, At: noon.Add(offset).Truncate(second), By: user}
}

// The source of an event says how it was archived.
const unsigned, by060 = "unsigned", "0.6.0"

func from(source string, events ...event.Event) []event.Event {
	for i := range events {
		events[i].Source = source
	}
	return events
}

func logOf(t *testing.T, now time.Time, events []event.Event) Log {
	log := Log{Coverage: &coverage.Coverage{}, APIUser: cozystack.DefaultUsers.API}
	j := attribution.NewJoiner(attribution.JoinOptions{Now: now}, func(c *attribution.Change) error { log.Changes = append(log.Changes, c); return nil })
	slices.SortStableFunc(events, func(a, b event.Event) int { return b.RequestReceivedTimestamp.Compare(a.RequestReceivedTimestamp) })
	for _, e := range events {
		r := attribution.Record{Event: e, Class: attribution.Classify(&e, attribution.Identities{}.WithCozystack(cozystack.DefaultUsers)), Signature: attribution.Signed}
		switch e.Source {
		case unsigned:
			r.Signature = attribution.Unsigned
		case by060:
			r.Class.Origin = attribution.OriginUser
		}
		require.NoError(t, j.Add(r))
	}
	require.NoError(t, j.Flush())
	return log
}

func TestCompare(t *testing.T) {
	type events = []event.Event
	timeOut := func(e *event.Event) { e.ResponseStatus = &event.ResponseStatus{Code: 504} }
	conflict := func(e *event.Event) { e.ResponseStatus = &event.ResponseStatus{Code: 409} }
	asJane := func(e *event.Event) { e.ImpersonatedUser = &event.User{Username: "jane"} }
	revoke := func(e *event.Event) { e.ObjectRef.Subresource = "revoke" }
	toMintlog := func(e *event.Event) { e.ObjectRef.APIGroup = event.Group }
	writtenBy := func(user string) events { return events{auditlog.Write(minted("", 0)[0], second, user, "update")} }
	missing := func(from, until time.Duration) func(*Log) {
		return func(l *Log) { l.Coverage.Exclude(coverage.Span{From: noon.Add(from), Until: noon.Add(until)}) }
	}
	jane := []Entry{entry("jane", 0)}
	for name, c := range map[string]struct {
		history []Entry
		events  events
		adjust  func(*Log)
		want    string
	}{
		"a mint":                      {jane, minted("jane", 0), nil, "Confirmed"},
		"a mint in uncovered time":    {jane, minted("jane", 0), missing(0, second), "Confirmed"},
		"a revoke":                    {[]Entry{{ledger.Revoke, noon, "jane"}}, minted("jane", 0, revoke), nil, "Confirmed"},
		"seeding":                     {[]Entry{{ledger.Create, noon, "anyone"}}, nil, nil, ""},
		"an impersonated user":        {jane, minted("root", 0, asJane), nil, "Confirmed"},
		"the impersonator":            {[]Entry{entry("root", 0)}, minted("root", 0, asJane), nil, "Contradicted by root"},
		"a slow clock":                {jane, minted("jane", 6*second), nil, "Confirmed"},
		"a fast clock":                {jane, minted("jane", -5*second), nil, "Confirmed"},
		"a much faster clock":         {jane, slices.Concat(minted("jane", -attribution.CommitAfter), minted("ivan", 0)), nil, "Unclear by ivan"},
		"another name":                {jane, minted("ivan", 0), nil, "Contradicted by ivan"},
		"another operation":           {jane, minted("jane", 0, revoke), nil, "Contradicted by jane"},
		"the loser of a conflict":     {jane, append(minted("ivan", 0), minted("jane", 1, conflict)[0]), nil, "Contradicted by ivan"},
		"a request that did nothing":  {jane, append(minted("ivan", 0), minted("jane", 1, timeOut)[0]), nil, "Contradicted by ivan"},
		"a name that is used twice":   {[]Entry{entry("jane", second), entry("jane", 0)}, slices.Concat(minted("jane", 0), minted("ivan", second)), nil, "Contradicted by ivan Confirmed"},
		"an invented entry":           {jane, nil, nil, "Contradicted"},
		"the same, long after a mint": {jane, minted("jane", -2*time.Minute), nil, "Contradicted"},
		"the same, beside others":     {jane, slices.Concat(minted("ivan", -time.Minute), writtenBy(cozystack.DefaultUsers.Controller)), nil, "Contradicted"},
		"the same, beside a refusal":  {jane, minted("jane", 0, conflict)[:1], nil, "Contradicted"},
		"a request to mintlog":        {jane, minted("jane", 0, toMintlog)[:1], nil, "Unclear"},
		"a lost response":             {jane, minted("jane", 0, timeOut), nil, "Confirmed"},
		"another's lost response":     {jane, minted("ivan", 0, timeOut), nil, "WithoutPair"},
		"a lost response, no write":   {jane, minted("jane", 0, timeOut)[:1], nil, "Unclear"},
		"a lost response and a rival": {jane, slices.Concat(minted("jane", second, timeOut), minted("ivan", 0)), nil, "WithoutPair by ivan"},
		"a conflict after the write":  {jane, minted("jane", 0, conflict), nil, "WithoutPair"},
		"before requests were kept":   {jane, from(by060, minted("jane", 0)[1]), nil, "WithoutPair"},
		"a dropped request":           {jane, append(minted("ivan", second), minted("jane", 0)[1]), nil, "WithoutPair by ivan"},
		"a direct write":              {jane, writtenBy("mallory"), nil, "Unclear"},
		"a direct write beside a lie": {jane, slices.Concat(writtenBy("mallory"), minted("ivan", 0)), nil, "Contradicted by ivan"},
		"unsigned rows confirm none":  {jane, from(unsigned, minted("jane", 0)...), nil, "Unclear"},
		"unsigned rows accuse none":   {jane, from(unsigned, minted("ivan", 0)...), nil, "Unclear"},
		"unsigned rows excuse none":   {jane, slices.Concat(minted("ivan", 0), from(unsigned, minted("jane", time.Minute)[1])), nil, "Contradicted by ivan"},
		"a gap before":                {jane, minted("ivan", 0), missing(-time.Hour, -5*second), "Uncovered by ivan"},
		"a gap after":                 {jane, minted("ivan", 0), missing(6*second, time.Hour), "Uncovered by ivan"},
		"a gap at another time":       {jane, minted("ivan", 0), missing(7*second, time.Hour), "Contradicted by ivan"},
		"after the watermark":         {jane, nil, func(l *Log) { l.Watermark = noon.Add(5 * second) }, "InTransit"},
		"before the watermark":        {jane, nil, func(l *Log) { l.Watermark = noon.Add(6 * second) }, "Contradicted"},
		"a request on its way":        {jane, nil, func(l *Log) { *l = logOf(t, noon.Add(time.Minute), minted("jane", 0)[1:]) }, "InTransit"},
		"a recent lie":                {jane, nil, func(l *Log) { *l = logOf(t, noon.Add(time.Minute), minted("ivan", 0)) }, "Contradicted by ivan"},
		"a restored template":         {[]Entry{entry("jane", -2*time.Hour)}, nil, nil, "Restored"},
	} {
		t.Run(name, func(t *testing.T) {
			log := logOf(t, noon.Add(time.Hour), c.events)
			if c.adjust != nil {
				c.adjust(&log)
			}
			var words []string
			for _, f := range log.Compare(c.history, noon.Add(-time.Hour)) {
				words = append(words, string(f.Outcome))
				for _, request := range f.Instead {
					words = append(words, "by", request.Event.User.Username)
				}
			}
			assert.Equal(t, "["+c.want+"]", fmt.Sprint(words))
		})
	}
}

func TestOnlyFalseEntriesAreContradicted(t *testing.T) {
	for seed := range uint64(500) {
		r := rand.New(rand.NewPCG(seed, 77))
		skew, offset := time.Duration(r.IntN(9)-4)*second, time.Duration(0)
		var history []Entry
		var events []event.Event
		for range 10 {
			offset += time.Duration(1+r.IntN([]int{900, 9000, 200_000}[r.IntN(3)])) * time.Millisecond
			user := []string{"jane", "ivan"}[r.IntN(2)]
			history, events = slices.Insert(history, 0, entry(user, offset+skew)), append(events, minted(user, offset)...)
		}
		count := func(events []event.Event, outcome Outcome) int {
			findings := logOf(t, noon.Add(24*time.Hour), events).Compare(history, time.Time{})
			return len(slices.DeleteFunc(findings, func(f Finding) bool { return f.Outcome != outcome }))
		}
		require.Equal(t, 10, count(events, Confirmed), "seed %d: a true history", seed)
		withoutSomeRequests := slices.DeleteFunc(slices.Clone(events), func(e event.Event) bool { return !e.IsWrite() && r.IntN(3) == 0 })
		require.Zero(t, count(withoutSomeRequests, Contradicted), "seed %d: a true history, and ingest that drops requests", seed)
		history[r.IntN(10)].By = "mallory"
		require.Equal(t, 1, count(events, Contradicted), "seed %d: one false name", seed)
	}
}

func TestRevokeByTheController(t *testing.T) {
	controller := cozystack.DefaultUsers.Controller
	write := func(user string, offset time.Duration) event.Event {
		return auditlog.Write(minted("", offset)[0], 0, user, "update")
	}
	revoke := Entry{Operation: ledger.Revoke, At: noon, By: controller}
	for name, c := range map[string]struct {
		entry       Entry
		events      []event.Event
		isConfirmed bool
	}{
		"with its write":         {revoke, []event.Event{write(controller, 0)}, true},
		"without a write":        {revoke, nil, false},
		"with an earlier write":  {revoke, []event.Event{write(controller, -30*second)}, false},
		"with a later write":     {revoke, []event.Event{write(controller, 30*second)}, false},
		"with an unsigned write": {revoke, from(unsigned, write(controller, 0)), false},
		"in a user's name":       {Entry{Operation: ledger.Revoke, At: noon, By: "jane"}, []event.Event{write(controller, 0)}, false},
		"with that user's write": {Entry{Operation: ledger.Revoke, At: noon, By: "jane"}, []event.Event{write("jane", 0)}, false},
		"that is a mint":         {entry(controller, 0), []event.Event{write(controller, 0)}, false},
	} {
		t.Run(name, func(t *testing.T) {
			found := logOf(t, noon.Add(time.Hour), c.events).Compare([]Entry{c.entry}, noon.Add(-time.Hour))
			assert.Equal(t, c.isConfirmed, found[0].Outcome == Confirmed, found[0].Outcome)
		})
	}
}

func TestEntryAfterTheWatermark(t *testing.T) {
	log := logOf(t, noon, nil)
	log.Watermark, log.Now = noon, noon
	for offset, want := range map[time.Duration]Outcome{time.Minute: InTransit, 24 * time.Hour: Postdated} {
		assert.Equal(t, want, log.Compare([]Entry{entry("ivan", offset)}, noon.Add(-time.Hour))[0].Outcome)
	}
}
