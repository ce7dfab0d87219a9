package who

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/cmd/internal/audit"
	"github.com/mintlog/mintlog/internal/match"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/test/framework/auditlog"
)

var (
	accessStart = time.Date(2026, 5, 4, 8, 0, 0, 0, time.UTC)
	db          = AccessQuery{Namespace: "shop", Name: "db"}
)

// request always has the same audit ID, as a client may arrange.
func request(second int, user, verb, name, query string) event.Event {
	e := auditlog.Write(auditlog.Mint(accessStart, 0), time.Duration(second)*time.Second, user, verb)
	e.ObjectRef.Namespace, e.ObjectRef.Name, e.RequestURI = "shop", name, "/api/v1/namespaces/shop/secrets"+query
	return e
}

// A mergingCollector takes events, as a source does.
type mergingCollector struct {
	*Collector
	merger *audit.Merger
}

func newMergingCollector(q AccessQuery) mergingCollector {
	c := NewCollector(q)
	return mergingCollector{c, audit.NewMerger(c)}
}

func (c mergingCollector) Add(e event.Event) { c.merger.Add(e, "") }

func (c mergingCollector) Rows(limit int) ([]AccessRow, error) {
	err := c.merger.Flush()
	return c.Collector.Rows(limit), err
}

func collect(q AccessQuery, events ...event.Event) (rows []string) {
	c := newMergingCollector(q)
	for _, e := range events {
		c.Add(e)
	}
	all, err := c.Rows(0)
	if err != nil {
		return []string{err.Error()}
	}
	for _, r := range all {
		rows = append(rows, fmt.Sprintf("%s %s %s %s %d", r.Access, r.Verb, r.Effect, r.Who, r.Count))
	}
	return rows
}

func TestOrderStagesAndDuplicatesDoNotChangeTheRows(t *testing.T) {
	started := request(5, "sam", "watch", "", "")
	started.Stage = match.ResponseStarted
	elsewhere := request(6, "system:node:a", "get", "db", "")
	elsewhere.SourceIPs = []string{"198.51.100.7"}
	var events []event.Event
	for _, e := range []event.Event{
		request(1, "ada", "get", "db", ""), request(2, "ada", "get", "db", ""), auditlog.Refused(request(2, "eve", "get", "db", "")),
		request(3, "system:node:a", "get", "db", ""), request(4, "system:node:a", "get", "db", ""), elsewhere,
		started, request(5, "sam", "watch", "", ""), auditlog.At(started, accessStart), auditlog.Received(request(7, "bo", "patch", "db", "")),
	} {
		events = append(events, e, e, auditlog.Received(e))
	}
	random := rand.New(rand.NewPCG(1, 1))
	for range 200 {
		random.Shuffle(len(events), func(i, j int) { events[i], events[j] = events[j], events[i] })
		require.Equal(t, []string{
			"Write patch Unknown bo 1", "Read get Done ada 1", "Read get Done ada 1", "Read get Done system:node:a 1", "Read get Done system:node:a 2",
			"PossibleRead watch Done sam 1", "PossibleRead watch Done sam 1",
		}, collect(db, events...))
	}
}

func TestUnusualRequestsAreClassified(t *testing.T) {
	f := func(q AccessQuery, e event.Event, want ...string) {
		t.Helper()
		require.Equal(t, want, collect(q, e))
	}
	f(db, request(0, "u", "get", "db", "?dryRun=All"), "Read get Done u 1")
	f(db, request(0, "u", "deletecollection", "", "?labelSelector=a"), "PossibleWrite deletecollection Done u 1")
	f(db, request(0, "u", "deletecollection", "", "?dryRun=All"), "Write deletecollection Done u 1") // the query is ignored if there is a body
	f(db, request(0, "u", "create", "db", "?dryRun=All"))
	f(db, request(0, "u", "create", "", ""))
	f(AccessQuery{Name: "db-x7k2p"}, request(0, "u", "create", "", ""), "PossibleWrite create Done u 1")
	f(AccessQuery{Name: "db", Denied: true}, auditlog.Refused(request(0, "u", "get", "db", "")), "Read get Refused u 1")

	invalid := request(0, "u", "patch", "db", "")
	invalid.ResponseStatus.Code = 422
	f(db, invalid, "PossibleRead patch Refused u 1")

	watch := request(0, "u", "watch", "db", "")
	watch.StageTimestamp = accessStart.Add(9 * time.Minute)
	f(AccessQuery{Name: "db", Start: accessStart.Add(8 * time.Minute)}, watch, "Read watch Done u 1")
	f(AccessQuery{Name: "db", Start: accessStart.Add(10 * time.Minute)}, watch)

	for _, group := range []string{event.Group, attribution.CozystackGroup} {
		mint := auditlog.Mint(accessStart, 0)
		mint.ObjectRef.APIGroup = group
		f(AccessQuery{Name: "postgres-orders.app.account"}, mint, "Write mint Done jane 1")
		f(AccessQuery{Name: "postgres-orders.app"}, mint)
	}
}

func TestAPersonIsFoldedOnlyAfterManyRepeats(t *testing.T) {
	var events []event.Event
	for n := range maxRepeats + 1 {
		e := request(n, "ada", "get", "db", "")
		e.ImpersonatedUser = &event.User{Username: "system:node:a"}
		events = append(events, e)
	}
	require.Equal(t, slices.Repeat([]string{"Read get Done ada 1"}, maxRepeats), collect(db, events[1:]...))
	require.Equal(t, []string{"Read get Done ada 101"}, collect(db, events...))
}
