package main

import (
	"bytes"
	"context"
	"crypto/ed25519"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/cmd/internal/audit/live"
	"github.com/mintlog/mintlog/cmd/internal/audit/who"
	"github.com/mintlog/mintlog/store/archive"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/test/framework/auditlog"
	"github.com/mintlog/mintlog/test/framework/victorialogs"
	"github.com/mintlog/mintlog/test/framework/wait"
)

var whoTestKey = ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))

func importSigned(t *testing.T, server string, events ...event.Event) {
	t.Helper()
	require.NoError(t, archive.New(server, archive.DefaultCluster, nil).Import(t.Context(), whoTestKey, events))
	victorialogs.Flush(t, server)
}

func insertUnsigned(t *testing.T, server string, events ...event.Event) {
	t.Helper()
	for _, e := range events {
		line, err := json.Marshal(e)
		require.NoError(t, err)
		victorialogs.InsertAsCozystack(t, server, victorialogs.AsCozystack(t, line))
	}
}

func mintBy(user string, start time.Time, n int) event.Event {
	e := auditlog.Mint(start, n)
	e.User.Username = user
	return e
}

func TestWhoOnAnArchive(t *testing.T) {
	t.Setenv("KUBECONFIG", "/no/such/file")
	server, start := victorialogs.Start(t).URL, time.Now().Add(-time.Hour)
	minted, cozystack := mintBy("root", start, 1), mintBy("admin-role", start, 20)
	minted.ImpersonatedUser = &event.User{Username: "jane"}
	cozystack.ObjectRef.APIGroup, cozystack.Annotations = attribution.CozystackGroup, nil
	cozystack.User.Extra["sessionName"] = []string{"mira"}
	elsewhere := auditlog.Write(mintBy("", start, 30), 0, "olga", "deletecollection")
	elsewhere.ObjectRef.Namespace, elsewhere.ObjectRef.Name = "shop", ""
	importSigned(t, server, minted, auditlog.Write(minted, time.Millisecond, "minter", "update"), elsewhere)
	insertUnsigned(t, server, auditlog.Refused(minted), mintBy("ivan", start, 1), cozystack)
	before, after := auditlog.ToCozystack(mintBy("pete", start, -2)), mintBy("pete", start, -1)
	before.ObjectRef.Name, after.ObjectRef.Name = "postgres-orders.moved", "postgres-orders.moved"
	insertUnsigned(t, server, before, after)
	key := " --public-key=" + archive.EncodePublicKey(whoTestKey.Public().(ed25519.PublicKey))

	for _, c := range []struct{ arguments, want, unwanted string }{
		{key, `(?s)contradict signed.*new password +root, acting as jane`, "ivan|not checked"},
		{key, `new password \(unsigned\) +admin-role \(user.extra.sessionName: mira\)`, "refused"},
		{"", `(?s)Signatures were not checked.*root, acting as jane`, "unsigned"},
		{"", `shop/\* +deleted by deletecollection, perhaps +olga`, "Now:"},
		{"postgres-orders.app --context staging", `get credentials.core.cozystack.io postgres-orders.app -n tenant-acme --context staging\n`, "olga"},
		{"postgres-orders.moved --context staging", `history postgres-orders.moved -n tenant-acme --context staging\n`, "Cozystack"},
		{"--by mira -o json", `"person":"mira","personSource":"user.extra.sessionName"`, "root"},
		{"--by Jane", `is it jane\?`, "WHEN"},
		{"-n tenant-acm", `is it tenant-acme\?`, "WHEN"},
		{"--since 5h --until 4h", `No match between \S.* and \S`, "match since"},
		{"--credential postgres-orders.app -o json", `"operation":"Mint","through":"root","credentialID":"X509SHA256=0f"`, "minter"},
		{"--credential none.such", "No match since", "WHEN"},
		{"--mint-user minter -o json" + key, `"committed":true`, "olga"},
		{"--operation Mint --limit 1 -o csv", `TIME,NAMESPACE,.*\n(.*\n)?.*,Mint,admin-role,`, "root"},
	} {
		var out bytes.Buffer
		command := who.Command(live.ForWho())
		command.SetOut(&out)
		command.SetErr(&out)
		command.SetArgs(strings.Fields(c.arguments + " --victorialogs=" + server))
		require.NoError(t, command.ExecuteContext(t.Context()), c.arguments)
		assert.Regexp(t, c.want, out.String(), c.arguments)
		assert.NotRegexp(t, c.unwanted, out.String(), c.arguments)
	}
}

func TestWhoRejectsInvalidFlags(t *testing.T) {
	for arguments, want := range map[string]string{
		"--operation=rotate": "must be one of", "--operation=": "must not be empty", "--limit=-1": "must not be negative",
		"-f --limit=1": "--follow cannot", "-f --until=1h": "--follow cannot", "-f --strict": "--follow cannot", "a.b --credential=c.d": "one credential", "secret/": "secret/NAME",
	} {
		assert.ErrorContains(t, run(t, strings.Fields("who "+arguments)...), want, arguments)
	}
}

func TestWhoFollowPrintsEachChangeOnceOldestFirst(t *testing.T) {
	t.Setenv("KUBECONFIG", "/no/such/file")
	server, start := victorialogs.Start(t).URL, time.Now()
	late := mintBy("third", start, 3)
	importSigned(t, server, mintBy("first", start, 1), mintBy("second", start, 2), auditlog.Received(late), auditlog.Write(late, time.Millisecond, auditlog.MintServer, "update"))
	out, err := os.Create(filepath.Join(t.TempDir(), "out"))
	require.NoError(t, err)
	defer out.Close()
	command := who.Command(live.ForWho())
	command.SetOut(out)
	command.SetErr(t.Output())
	command.SetArgs([]string{"--follow", "-o=csv", "--victorialogs=" + server})
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	ended := make(chan error, 1)
	go func() { ended <- command.ExecuteContext(ctx) }()
	users := func() (column string) {
		text, _ := os.ReadFile(out.Name())
		for line := range strings.Lines(string(text)) {
			column += " " + strings.Split(line, ",")[4]
		}
		return column
	}
	wait.Equal(t, " WHO first second", users)
	importSigned(t, server, late)
	wait.Equal(t, " WHO first second third", users)
	interrupt()
	assert.NoError(t, <-ended)
}
