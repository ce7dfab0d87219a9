package main

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"flag"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
	"unicode"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/cmd/internal/audit"
	"github.com/mintlog/mintlog/cmd/internal/audit/live"
	"github.com/mintlog/mintlog/cmd/internal/audit/who"
	"github.com/mintlog/mintlog/cmd/internal/cli"
	"github.com/mintlog/mintlog/cmd/printable"
	"github.com/mintlog/mintlog/internal/change"
	"github.com/mintlog/mintlog/projector/seals"
	"github.com/mintlog/mintlog/store/archive"
	"github.com/mintlog/mintlog/test/framework/victorialogs"
)

var update = flag.Bool("update", false, "write the golden files anew")

// night is when the SRE asks.
var night = time.Date(2026, 3, 1, 13, 10, 0, 0, time.UTC)

const hostileName = "the platform\x1b[2J\nroot \u202e"

// changesOfANight are in a real VictoriaLogs: changes of all sorts, and what is none.
func changesOfANight(t *testing.T) string {
	t.Helper()
	server := victorialogs.Start(t, "-retentionPeriod=100y").URL
	var records []map[string]any
	add := func(clock, user, verb, resource, subresource, name string, more map[string]any) {
		at, err := time.Parse(time.DateTime, "2026-03-01 "+clock)
		require.NoError(t, err)
		r := victorialogs.CozystackRecord(at, verb, resource, subresource, name)
		r["auditID"], r["user_username"], r["sourceIPs"], r["userAgent"] = "id-"+clock, user, []string{"1.2.3.4", "10.0.0.7"}, "kubectl/v1.37 (linux)"
		r["user_extra"] = map[string]any{"authentication.kubernetes.io/credential-id": []string{"X509SHA256=" + strings.Repeat("0f3a", 16)}}
		if resource == "secrets" {
			r["objectRef"].(map[string]any)["apiGroup"] = ""
			r["responseStatus"] = map[string]any{"code": 200}
		}
		for key, value := range more {
			r[key] = value
		}
		records = append(records, r)
	}
	const app, mint = "postgres-orders.app", "system:serviceaccount:mintlog:mint"
	add("13:01:21", "cluster-admin", "patch", "secrets", "", app+".account", nil)
	add("13:01:16", "root", "create", "credentials", "mint", app, map[string]any{"impersonatedUser": map[string]any{"username": "jane"}, "userAgent": "kubectl-credentials/1"})
	add("13:01:16", mint, "update", "secrets", "", app+".account", nil)
	add("13:00:58", "system:serviceaccount:mintlog:accounts", "create", "secrets", "", app+".account", nil)
	add("13:00:56", "system:serviceaccount:kube-system:generic-garbage-collector", "delete", "secrets", "", app+".account", nil)
	add("12:59:00", "jane", "create", "credentials", "mint", app, map[string]any{"requestURI": "/apis/mint?dryRun=All"})
	add("12:58:00", "ivan", "create", "credentials", "mint", app, map[string]any{"responseStatus": map[string]any{"code": 403}})
	add("12:57:52", mint, "update", "secrets", "", app+".account", nil)
	add("12:57:53", "system:serviceaccount:mintlog:projector", "patch", "secrets", "", app+".account", nil)
	add("12:50:00", "system:serviceaccount:tenant-acme:tenant-acme", "create", "credentials", "revoke", app, map[string]any{
		"user_extra": map[string]any{"authentication.kubernetes.io/credential-id": []string{"JTI=77c1d0aa-8bb1"}, "authentication.kubernetes.io/pod-name": []string{"ci-1"}},
	})
	add("12:40:00", hostileName, "create", "credentials", "mint", app, map[string]any{"responseStatus": map[string]any{"code": 503}})
	victorialogs.InsertAsCozystack(t, server, records...)
	return server
}

// A completeArchive covers all times.
type completeArchive struct{ audit.Source }

func (completeArchive) Coverage(context.Context, change.Query, time.Time) (audit.Coverage, error) {
	return audit.Coverage{}, nil
}

// asked is what who prints about that night.
func asked(t *testing.T, server, output string, width int, f who.Options) string {
	t.Helper()
	var out bytes.Buffer
	f.Output = output
	source := completeArchive{&live.Source{Archive: archive.New(server, archive.DefaultCluster, nil), Record: &seals.Record{}}}
	s := &who.Search{Options: &f, Source: source, Out: &out, Progress: t.Output(), Width: width, Now: night}
	start, end, err := cli.Between(f.Since, f.Until, night)
	require.NoError(t, err)
	require.NoError(t, s.Answer(t.Context(), change.Query{Start: start, End: end, Credential: f.Credential}))
	for _, r := range out.String() {
		require.True(t, r == '\n' || unicode.IsPrint(r), "%q", r)
	}
	return out.String()
}

func TestWhoShowsEveryChangeOfAPasswordNewestFirstAndNothingActsOnTheTerminal(t *testing.T) {
	server := changesOfANight(t)
	f := func(name, output string, width int) string {
		t.Helper()
		path := filepath.Join("testdata", name)
		got := asked(t, server, output, width, who.Options{Since: "24h", Credential: "postgres-orders.app"})
		if *update {
			require.NoError(t, os.WriteFile(path, []byte(got), 0o644))
		}
		want, err := os.ReadFile(path)
		require.NoError(t, err)
		assert.Equal(t, string(want), got, path)
		return got
	}
	f("who.table", "table", 0)
	f("who.csv", "csv", 0)
	assert.LessOrEqual(t, printable.Widest(f("who-80.table", "table", 80)), 80)
	lines := strings.Split(strings.TrimSpace(f("who.json", "json", 0)), "\n")
	var last struct{ Who string }
	require.NoError(t, json.Unmarshal([]byte(lines[len(lines)-1]), &last))
	assert.Equal(t, hostileName, last.Who, "names come out of JSON as they are")
}

func TestWhoIsNarrowedToAPersonATokenOrWhatWasRefused(t *testing.T) {
	server := changesOfANight(t)
	f := func(want string, flags who.Options) {
		t.Helper()
		flags.Since = cmp.Or(flags.Since, "24h")
		var when []string
		for line := range strings.Lines(asked(t, server, "json", 0, flags)) {
			var a struct{ Time time.Time }
			require.NoError(t, json.Unmarshal([]byte(line), &a))
			when = append(when, a.Time.Format(time.TimeOnly))
		}
		assert.Equal(t, want, strings.Join(when, " "))
	}
	f("13:01:16", who.Options{By: "jane"})
	f("13:01:16", who.Options{By: "root"})
	f("12:50:00", who.Options{Token: "77c1d0aa"})
	f("12:50:00", who.Options{Token: "JTI=77c1d0aa-8bb1"})
	f("12:58:00", who.Options{Denied: true})
	f("13:01:21 13:01:16", who.Options{Limit: 2})
	f("13:00:56 12:50:00", who.Options{Operations: []string{"revoke", "delete"}})
	f("13:00:56 12:57:52", who.Options{Since: "12:55", Until: "13:00:57"})
	f("", who.Options{Since: "13:05", Credential: "postgres-orders.app"})
	said := asked(t, server, "table", 0, who.Options{Since: "13:05", Credential: "postgres-orders.app"})
	assert.Contains(t, said, "\n13:01:21 ", "the last change before")
	assert.NotContains(t, said, "13:01:16")
}

func TestACredentialThatIsNotThereIsAnErrorThatNamesTheOneThatWasMeant(t *testing.T) {
	t.Setenv("KUBECONFIG", "/no/such/file")
	server := changesOfANight(t)
	err := run(t, "who", "postgres-orders.ap", "--victorialogs="+server)
	require.EqualError(t, err, "the audit log has no credential postgres-orders.ap; is it postgres-orders.app?")
	err = run(t, "who", "postgres-orders.app", "-n=tenant-beta", "--victorialogs="+server)
	require.EqualError(t, err, "the audit log has no credential postgres-orders.app in tenant-beta")
}
