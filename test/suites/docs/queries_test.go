// Package docs tests what the documents say that can be run.
package docs

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/test/framework/archived"
	"github.com/mintlog/mintlog/test/framework/auditlog"
	"github.com/mintlog/mintlog/test/framework/need"
	"github.com/mintlog/mintlog/test/framework/victorialogs"
)

// begun is the beginning of the hour in which all the events below lie: on one day, and within every query's range.
var begun = time.Now().UTC().Add(-2 * time.Hour).Truncate(time.Hour)

// request is the i-th minute's request for an operation on a credential of tenant-acme.
func request(i int, user, credential, subresource string, code int) event.Event {
	e := auditlog.Mint(begun.Add(time.Duration(i)*time.Minute), i)
	e.RequestURI = "/apis/credentials.cozystack.io/v1alpha1/namespaces/tenant-acme/credentials/" + credential + "/" + subresource
	e.User, e.ResponseStatus.Code = event.User{Username: user, Groups: []string{"system:authenticated"}}, code
	e.ObjectRef.Name, e.ObjectRef.Subresource = credential, subresource
	return e
}

// write is a write of the request's account Secret, three milliseconds after it was received.
func write(of event.Event, user, verb string) event.Event {
	return auditlog.Write(of, 3*time.Millisecond, user, verb)
}

const (
	app, reader = "postgres-orders.app", "postgres-orders.report-reader"
	mintServer  = auditlog.MintServer
)

// known are the events that the archive holds.
func known() []event.Event {
	minted := request(1, "jane", app, "mint", 201)
	received := auditlog.Received(minted)
	through := request(2, "root", reader, "mint", 201)
	through.ImpersonatedUser = &event.User{Username: "olga"}
	refused := request(3, "ivan", app, "mint", 403)
	refused.Annotations = map[string]string{event.DecisionAnnotation: "forbid"}
	skewed := request(4, "jane", app, "revoke", 503)
	robot := request(5, "system:serviceaccount:tenant-acme:tenant-acme", reader, "mint", 201)
	robot.User.Extra = map[string][]string{
		"authentication.kubernetes.io/pod-name": {"ci-1"}, "authentication.kubernetes.io/credential-id": {"JTI=7"},
	}
	robot.RequestURI += "?x=?dryRun" // is none
	conflict := request(6, "jane", reader, "mint", 409)
	elsewhere := request(7, "pete", app, "mint", 201)
	elsewhere.ObjectRef.Namespace = "tenant-other"
	dry := request(9, "jane", app, "mint", 201)
	dry.RequestURI += "?fieldManager=x&dry%52un=All"
	dryWrite := write(dry, "mallory", "patch")
	dryWrite.RequestURI += "?dryRun=All"
	forged := write(request(10, "", app, "mint", 200), mintServer, "update")
	return []event.Event{
		dry, dryWrite, forged, write(forged, "system:serviceaccount:mintlog:projector", "patch"), received, minted, write(minted, mintServer, "update"), through, write(through, mintServer, "update"), refused,
		skewed, auditlog.Commit(skewed, 3*time.Millisecond), robot, write(robot, "system:serviceaccount:mintlog:mintlog", "update"), conflict,
		elsewhere, write(elsewhere, mintServer, "update"), write(request(8, "", app, "mint", 200), "mallory", "patch"),
	}
}

// minute is the minute of begun that a time of an answer lies in.
func minute(t *testing.T, text string) string {
	at, err := time.Parse(time.RFC3339Nano, text)
	require.NoError(t, err)
	return fmt.Sprint(int(at.Sub(begun).Minutes()))
}

// expected are the rows of each query by its heading, as "minute field field …" of the fields named first.
var expected = map[string]struct {
	fields []string
	rows   []string
}{
	"Mint and revoke requests": {
		[]string{"_time", "user_username", "impersonatedUser.username", "objectRef.subresource", "objectRef.namespace"},
		[]string{
			"7 pete  mint tenant-other", "6 jane  mint tenant-acme", "5 system:serviceaccount:tenant-acme:tenant-acme  mint tenant-acme",
			"4 jane  revoke tenant-acme", "3 ivan  mint tenant-acme", "2 root olga mint tenant-acme", "1 jane  mint tenant-acme",
		},
	},
	"Changes to one credential": {
		[]string{"_time", "what", "who"},
		[]string{"10 new password NOBODY IN THE LOG: check with mintlog who", "8 written, not by mintlog mallory", "4 revoked jane", "1 new password jane"},
	},
	"Requests by one user": {
		[]string{"_time", "objectRef.name", "objectRef.subresource"}, []string{"6 " + reader + " mint", "4 " + app + " revoke", "1 " + app + " mint"},
	},
	"Impersonated requests": {[]string{"_time", "user_username", "impersonatedUser.username"}, []string{"2 root olga"}},
	"Refused requests":      {[]string{"_time", "user_username", "responseStatus.code"}, []string{"6 jane 409", "3 ivan 403"}},
	"Requests from pods": {
		[]string{"_time", "user_extra.authentication.kubernetes.io/pod-name", "user_extra.authentication.kubernetes.io/credential-id"},
		[]string{`5 ["ci-1"] ["JTI=7"]`},
	},
	"Passwords stored by mintlog": {
		[]string{"_time", "objectRef.namespace", "objectRef.name", "objectRef.uid"},
		[]string{
			"10 tenant-acme " + app + ".account uid-" + app, "7 tenant-other " + app + ".account uid-" + app, "5 tenant-acme " + reader + ".account uid-" + reader,
			"4 tenant-acme " + app + ".account uid-" + app, "2 tenant-acme " + reader + ".account uid-" + reader,
			"1 tenant-acme " + app + ".account uid-" + app,
		},
	},
	"Direct writes of account Secrets": {[]string{"_time", "user_username", "verb", "objectRef.name"}, []string{"8 mallory patch " + app + ".account"}},
	"Last change of each password": {
		[]string{"last_change", "objectRef.namespace", "objectRef.name"},
		[]string{"5 tenant-acme " + reader + ".account", "7 tenant-other " + app + ".account", "10 tenant-acme " + app + ".account"},
	},
	"Cozystack writes without a request": {}, // see TestCozystackGuide
	"Requests per day":                   {[]string{"objectRef.subresource", "requests"}, []string{"mint 4"}},
}

// longQueries are the files of deploy/queries by their titles.
func longQueries(t *testing.T) map[string]string {
	files, err := filepath.Glob(filepath.Join("..", "..", "..", "deploy", "queries", "*.logsql"))
	require.NoError(t, err)
	found := map[string]string{}
	for _, file := range files {
		text, err := os.ReadFile(file)
		require.NoError(t, err)
		title, _, _ := strings.Cut(strings.TrimPrefix(string(text), "# "), "\n")
		found[title] = string(text)
	}
	return found
}

func TestLongQueries(t *testing.T) {
	need.Extended(t)
	all := longQueries(t)
	for heading := range expected {
		require.Contains(t, all, heading)
	}
	f := func(shape string, fill ...func(*testing.T, string)) {
		t.Run(shape, func(t *testing.T) {
			t.Parallel() // most of it is waiting until VictoriaLogs shows what it took
			victoriaLogs := victorialogs.Start(t).URL
			for _, fill := range fill {
				fill(t, victoriaLogs)
			}
			for heading, query := range all {
				want, ok := expected[heading]
				require.True(t, ok, "nothing is expected of %q", heading)
				var got []string
				for _, row := range victorialogs.Rows(t, victoriaLogs, query) {
					cells := make([]string, len(want.fields))
					for i, field := range want.fields {
						if cells[i] = row[field]; field == "_time" || field == "last_change" {
							cells[i] = minute(t, row[field])
						}
					}
					got = append(got, strings.Join(cells, " "))
				}
				assert.Equal(t, want.rows, got, "%s: %s", shape, heading)
			}
		})
	}
	f("mintlog's", throughTheArchiver)
	f("Cozystack's", asCozystackWritesIt)
	f("both at once", throughTheArchiver, asCozystackWritesIt)
}

// throughTheArchiver brings the events into the archive as mintlog does.
func throughTheArchiver(t *testing.T, victoriaLogs string) {
	archived.Fill(t, victoriaLogs, known())
}

// asCozystackWritesIt sends them as Cozystack's Fluent Bit does.
func asCozystackWritesIt(t *testing.T, victoriaLogs string) {
	var records []map[string]any
	for _, e := range known() {
		text, err := json.Marshal(e)
		require.NoError(t, err)
		record := victorialogs.AsCozystack(t, text)
		elsewhere := maps.Clone(record)
		elsewhere["cluster"], elsewhere["user_username"] = "prod-eu", "stranger"
		records = append(records, record, elsewhere)
	}
	victorialogs.InsertAsCozystack(t, victoriaLogs, records...)
}
