package logsql

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/test/auditlog"
	"github.com/mintlog/mintlog/test/reference"
	"github.com/mintlog/mintlog/test/victorialogs"
)

func TestGeneratedQueriesPage(t *testing.T) {
	var page strings.Builder
	for _, e := range Examples() {
		fmt.Fprintf(&page, "## %s\n\n%s\n\n```logsql\n%s\n```\n\n", e.Title, e.Description, e.Query)
	}
	reference.CheckSection(t, "docs/queries.md", "queries", page.String())
}

func pick[T any](r *rand.Rand, values ...T) T { return values[r.IntN(len(values))] }

// randomEvents returns the events of one request: a Secret write, or a mint or revoke with some of its other events.
func randomEvents(r *rand.Rand, at time.Time, n int) []event.Event {
	e := auditlog.At(auditlog.Mint(at, n), at)
	e.ObjectRef.Subresource, e.ObjectRef.APIGroup = pick(r, "mint", "revoke"), pick(r, event.Group, event.Group, event.Group, attribution.CozystackGroup)
	isWrite := r.IntN(2) == 0
	if isWrite {
		e = auditlog.Write(e, 0, pick(r, "jane", auditlog.MintServer, attribution.Collectors()[0]), pick(r, "create", "update", "patch", "delete", "deletecollection"))
		if e.ObjectRef.UID = ""; e.IsCollectionDelete() {
			e.ObjectRef.Name = ""
		}
		for _, key := range []string{event.PasswordUnchangedAnnotation, event.PasswordWrittenAnnotation, event.MigrationAnnotation, event.DryRunAnnotation} {
			if r.IntN(4) == 0 {
				e.Annotations[key] = "true"
			}
		}
	}
	e.RequestURI = "/path" + pick(r, "?", "?", "")
	for range r.IntN(5) {
		e.RequestURI += pick(r, "dryRun", "dry%52un", "dryrun", "?", "&", "=All", "=", "x", ";", "%zz", "%26")
	}
	e.Stage = pick(r, event.ResponseComplete, event.ResponseComplete, event.ResponseComplete, event.Panic)
	e.ResponseStatus = pick(r, e.ResponseStatus, e.ResponseStatus, e.ResponseStatus, nil, &event.ResponseStatus{Code: pick(r, 100, 403, 409, 503)},
		&event.ResponseStatus{Code: 200, Message: event.ClosedEarly}, &event.ResponseStatus{Code: 500, Reason: "InternalError"})
	delete(e.Annotations, event.DecisionAnnotation)
	e.Annotations[pick(r, event.DecisionAnnotation, event.DecisionAnnotation, event.DedottedDecisionAnnotation, "dropped")] = "allow"
	e.User.Extra = pick(r, nil, nil, map[string][]string{"sessionName": {"mira"}})
	e.ImpersonatedUser = pick(r, nil, nil, nil, &event.User{Username: "jane"}, &event.User{Username: "u-1", Extra: map[string][]string{"username": {"noa"}}})
	if isWrite {
		return []event.Event{e}
	}
	events := pick(r, []event.Event{e}, []event.Event{e, auditlog.Received(e)}, []event.Event{auditlog.Received(e)})
	if r.IntN(3) == 0 { // another user reuses the audit ID
		rival := auditlog.At(auditlog.Mint(at, n), at.Add(pick(r, -time.Second, time.Second/2)))
		rival.User.Username, rival.ResponseStatus.Code = "ivan", pick(r, 409, 503)
		events = append(events, rival)
	}
	if r.IntN(2) == 0 {
		commit := auditlog.Write(e, pick(r, time.Millisecond, time.Millisecond, -4*time.Second-time.Millisecond), auditlog.MintServer, pick(r, "create", "update"))
		commit.ResponseStatus.Code = pick(r, 200, 200, 200, 409, 504)
		events = append(events, commit)
	}
	return events
}

func TestQueriesAgreeWithTheGoRules(t *testing.T) {
	r, start := rand.New(rand.NewPCG(1, 2)), time.Now().UTC().Add(-24*time.Hour).Truncate(time.Second)
	var events []event.Event
	for n := range 3000 {
		events = append(events, randomEvents(r, start.Add(time.Duration(n)*10*time.Second), n)...)
	}
	slices.SortStableFunc(events, func(a, b event.Event) int { return b.RequestReceivedTimestamp.Compare(a.RequestReceivedTimestamp) })
	var records []map[string]any
	for i, e := range events {
		line, err := json.Marshal(e)
		require.NoError(t, err)
		records = append(records, victorialogs.AsCozystack(t, line))
		records[i]["index"] = i
	}
	server, own := victorialogs.Start(t).URL, attribution.InNamespace("mintlog")
	victorialogs.InsertAsCozystack(t, server, records...)

	t.Run("classes", func(t *testing.T) {
		rows := victorialogs.Rows(t, server, slices.Concat(pipeline{requests + " or " + writes}, withClass("mintlog"), pipeline{"sort by (index)"}).String())
		require.Equal(t, len(events), len(rows))
		for i, row := range rows {
			class := attribution.Classify(&events[i], own)
			require.Equal(t, fmt.Sprintln(class.Action, class.Origin, class.Outcome, class.Kind()),
				fmt.Sprintln(row[attribution.FieldAction], row[attribution.FieldOrigin], row[attribution.FieldOutcome], row[attribution.FieldKind]), "%v", row)
		}
	})
	for _, deadline := range []time.Duration{time.Minute, 48 * time.Hour} {
		t.Run("changes with a deadline of "+deadline.String(), func(t *testing.T) {
			want, got := map[string][]string{}, map[string][]string{}
			j := attribution.NewJoiner(attribution.JoinOptions{Now: time.Now(), Deadline: deadline}, func(c *attribution.Change) error {
				if c.Effect != attribution.EffectRefused && c.Effect != attribution.EffectDryRun {
					want[c.Event.AuditID] = append(want[c.Event.AuditID], c.Describe()+" by "+who(c))
				}
				return nil
			})
			for _, e := range events {
				require.NoError(t, j.Add(attribution.Record{Event: e, Class: attribution.Classify(&e, own)}))
			}
			require.NoError(t, j.Flush())
			for _, row := range victorialogs.Rows(t, server, Changes(Scope{".*", ".*", ".*", "mintlog", deadline.String()})) {
				got[row["auditID"]] = append(got[row["auditID"]], strings.Replace(row["what"], " (or a dry run)", "", 1)+" by "+row["who"])
			}
			assert.Greater(t, len(want), 1000)
			for i, e := range events {
				require.Equal(t, want[e.AuditID], got[e.AuditID], "%v", records[i:min(i+3, len(records))])
			}
		})
	}
}

func who(c *attribution.Change) string {
	switch commit := c.Class.Kind() == attribution.KindCommit; {
	case commit && c.Pending:
		return attribution.NotLoggedYet
	case commit:
		return attribution.Nobody + ": " + attribution.Intrusion
	case c.ByPlatform():
		return attribution.Platform
	}
	a := attribution.ActorOf(&c.Event)
	if a.ActingAs != "" {
		a.User += ", acting as " + a.ActingAs
	}
	if a.Person != "" {
		a.User += " (" + a.PersonSource + ": " + a.Person + ")"
	}
	return a.User
}
