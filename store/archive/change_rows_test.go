package archive

import (
	"crypto/ed25519"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/internal/change"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/gap"
	"github.com/mintlog/mintlog/store/stream"
	"github.com/mintlog/mintlog/test/framework/auditlog"
	"github.com/mintlog/mintlog/test/framework/natsserver"
	"github.com/mintlog/mintlog/test/framework/streamtest"
	"github.com/mintlog/mintlog/test/framework/victorialogs"
	"github.com/mintlog/mintlog/test/framework/wait"
)

const (
	changeStream = `{log_source="mintlog_change"} `
	byJane       = ", by jane from 127.0.0.1 with kubectl-credentials"
	byNobody     = "new password, by NOBODY IN THE LOG: treat it as an intrusion"
)

var (
	mintServer = attribution.Components([]string{auditlog.MintServer})
	// changeEpoch is some time after a full hour, and so never at the start of the oldest day.
	changeEpoch = time.Now().UTC().Truncate(time.Hour).Add(-110 * time.Minute)
)

// mintOf is a mint of the credential NAME.app with a response code.
func mintOf(name string, code int) event.Event {
	e := auditlog.Mint(changeEpoch, 0)
	e.ObjectRef.Name, e.AuditID, e.ResponseStatus.Code = name+".app", name, code
	return e
}

func committed(request event.Event) event.Event {
	return auditlog.Commit(request, 3*time.Millisecond)
}

func deriving(a *Archive, s *stream.Stream) ArchiverOptions {
	return ArchiverOptions{Archive: a, Stream: s, Own: mintServer, Deadline: 100 * time.Millisecond}
}

// derived waits until the archiver announces the rows of everything that has been published.
func derived(t *testing.T, v *victoriaLogs, s *stream.Stream) (span change.Span) {
	t.Helper()
	settled(t, s)
	var newest time.Time
	for _, r := range victorialogs.Rows(t, v.URL, `{log_source="mintlog_seal"}`) {
		seal, err := parseSeal(r)
		require.NoError(t, err)
		newest = latest(newest, seal.At)
	}
	wait.True(t, func() bool {
		span, _ = ChangeRowSpan(t.Context(), s)
		return span.Until.After(newest)
	}, "the change rows are incomplete")
	return span
}

// said returns the messages of a credential's rows by revision, without the name.
func (v *victoriaLogs) said(name string) (messages []string) {
	for _, r := range victorialogs.Rows(v.t, v.URL, changeStream+"credential:="+quote(name+".app")+" | sort by (revision, _msg)") {
		messages = append(messages, strings.Replace(r["_msg"], "tenant-acme/"+name+".app: ", "", 1))
	}
	return messages
}

func TestChangeRows(t *testing.T) {
	t.Parallel()
	v, s := startVictoriaLogs(t), openStream(t, t.TempDir())
	minted, lostResponse, failed, refused := mintOf("minted", 201), mintOf("lost-response", 503), mintOf("failed", 503), auditlog.Refused(mintOf("refused", 0))
	minted.ImpersonatedUser = &event.User{Username: "u-1", Extra: map[string][]string{"username": {"mira"}}}
	dryRun, imitator, replayed, foreign := mintOf("dry-run", 201), mintOf("imitator", 201), mintOf("replayed", 201), mintOf("foreign", 201)
	dryRun.RequestURI += "&dryRun=All"
	imitator.User.Username, imitator.UserAgent, replayed.Source = "x\nshop/a.b: revoked, by j\u0430ne", strings.Repeat("a ", 50_000), sourceArchive
	lateRequest, lateCommit, lateRefusal := mintOf("late-request", 201), mintOf("late-commit", 503), auditlog.Refused(mintOf("late-refusal", 0))
	reused := auditlog.At(mintOf("reused", 201), changeEpoch.Add(10*time.Minute))
	deleted := auditlog.Write(mintOf("deleted", 0), 0, "jane", "delete")
	first := []event.Event{
		auditlog.Received(minted), minted, committed(minted), auditlog.Write(minted, time.Second, auditlog.MintServer, "patch"),
		lostResponse, committed(lostResponse), failed, auditlog.Received(refused), refused, dryRun, imitator, replayed,
		auditlog.Write(mintOf("seeded", 0), 0, auditlog.MintServer, "create"), auditlog.Write(mintOf("direct", 0), 0, "jane", "update"),
		mintOf("reused", 201), reused, deleted, auditlog.Write(deleted, time.Second, auditlog.MintServer, "patch"),
		committed(lateRequest), lateCommit, auditlog.Received(lateRefusal),
	}
	v.insertForeign(minted, foreign)
	require.NoError(t, s.Publish(t.Context(), first))
	startArchiver(t, deriving(v.archive(), s))
	derived(t, v, s)
	require.NoError(t, s.Publish(t.Context(), []event.Event{lateRequest, committed(lateCommit), lateRefusal}))
	derived(t, v, s)

	for name, want := range map[string][]string{
		"minted":        {"new password, by jane, acting as u-1 (impersonatedUser.extra.username: mira) from 127.0.0.1 with kubectl-credentials"},
		"lost-response": {"new password" + byJane},
		"failed":        {"mint failed" + byJane},
		"seeded":        {"new account, by the platform"},
		"direct":        {"written, not by mintlog" + byJane},
		"deleted":       {"deleted by hand (or a dry run)" + byJane},
		"reused":        {"new password" + byJane, "new password" + byJane},
		"imitator":      {`new password, by "x\nshop/a.b: revoked, by j\u0430ne" from 127.0.0.1 with "` + strings.Repeat("a ", 256) + `\u2026"`},
		"late-request":  {byNobody, "Correction: new password" + byJane},
		"late-commit":   {"mint failed" + byJane, "Correction: new password" + byJane},
		"late-refusal":  {"mint failed" + byJane, "Correction: mint refused" + byJane},
		"refused":       nil, "dry-run": nil, "replayed": nil, "foreign": nil,
	} {
		assert.Equal(t, want, v.said(name), name)
	}
	t.Run("a correction keeps the change ID", func(t *testing.T) {
		assert.Len(t, victorialogs.Rows(t, v.URL, changeStream+`credential:="late-"* | uniq by (change_id)`), 3)
	})
	t.Run("fields", func(t *testing.T) {
		rows := victorialogs.Rows(t, v.URL, changeStream+"credential:=minted.app | delete _msg, _stream_id, key, signature, change_id")
		assert.Equal(t, []map[string]string{{
			"_time": formatTime(minted.RequestReceivedTimestamp), "_stream": `{log_source="mintlog_change"}`, "log_source": "mintlog_change", "version": "1", "revision": "1",
			"cluster": DefaultCluster, "namespace": "tenant-acme", "credential": "minted.app", "operation": "mint", "kind": "Mint", "effect": "Done", "audit_id": "minted",
			"user": "jane", "effective_user": "u-1", "person": "mira", "address": "127.0.0.1", "program": "kubectl-credentials", "token": "0f",
		}}, rows)
	})
	t.Run("a gap puts a failure in doubt", func(t *testing.T) {
		require.NoError(t, s.RecordGap(t.Context(), gap.Gap{Source: "file:audit.log", Reason: "rotated", From: changeEpoch, Until: changeEpoch.Add(time.Second), FoundAt: time.Now()}))
		wait.Equal(t, []string{"mint failed" + byJane, "Correction: new password, perhaps" + byJane}, func() []string { return v.said("failed") })
	})
}

func TestChangeRowsBeforeTheDeadline(t *testing.T) {
	t.Parallel()
	v, s := startVictoriaLogs(t), openStream(t, t.TempDir())
	o := deriving(v.archive(), s)
	o.Deadline = 24 * time.Hour
	startArchiver(t, o)
	minted := mintOf("minted", 201)
	require.NoError(t, s.Publish(t.Context(), []event.Event{committed(minted), committed(mintOf("unasked", 0)), mintOf("inconclusive", 503), minted}))
	settled(t, s)
	assert.Equal(t, []string{"new password" + byJane}, v.said("minted"))
	assert.Len(t, victorialogs.Rows(t, v.URL, changeStream), 1)

	t.Run("an event is read again after the stream was lost", func(t *testing.T) {
		recent := auditlog.At(mintOf("recent", 201), time.Now().Truncate(time.Millisecond))
		for range 2 {
			o.Stream = openStream(t, t.TempDir())
			require.NoError(t, o.Stream.Publish(t.Context(), []event.Event{recent}))
			_, stop := startArchiver(t, o)
			settled(t, o.Stream)
			stop()
		}
		assert.Len(t, v.said("recent"), 1)
	})
}

// spreadMints are mints with their commits, a second apart.
func spreadMints(start time.Time, n int) (list []event.Event) {
	for i := range n {
		e := auditlog.At(auditlog.Mint(start, i), start.Add(time.Duration(i)*time.Second))
		list = append(list, e, committed(e))
	}
	return list
}

func (v *victoriaLogs) assertOneRowEach(mints int) {
	v.t.Helper()
	n := fmt.Sprint(mints)
	assert.Equal(v.t, []map[string]string{{"operation": "mint", "rows": n, "changes": n}},
		victorialogs.Rows(v.t, v.URL, changeStream+"| stats by (operation) count() rows, count_uniq(change_id) changes"))
}

func TestChangeRowsOfTwoReplicas(t *testing.T) {
	t.Parallel()
	v, server := startVictoriaLogs(t), natsserver.StartGuarded(t)
	connect := func(who string) *stream.Stream {
		return streamtest.Open(t, stream.Options{URL: server.URL(), NKeyFile: server.Seed(who), Existing: who != "STREAMS"})
	}
	connect("STREAMS")
	ingest, observer := connect("INGEST"), connect("DOCTOR")
	require.NoError(t, ingest.Publish(t.Context(), spreadMints(changeEpoch, 200)))
	replica := func() {
		o := deriving(v.archive(), connect("ARCHIVER"))
		o.Deadline, o.Batch = 5*time.Second, 150
		startArchiver(t, o)
	}
	replica()
	replica()
	for i := range 20 {
		e := auditlog.Mint(time.Now(), 1000+i)
		require.NoError(t, ingest.Publish(t.Context(), []event.Event{e, committed(e), e}))
	}
	settled(t, observer)
	began, projector := time.Now(), connect("PROJECTOR")
	replica() // and a restart
	wait.True(t, func() bool { span, _ := ChangeRowSpan(t.Context(), projector); return span.Until.After(began) })
	settled(t, observer)
	v.assertOneRowEach(220)
}

func TestChangeRowBackfill(t *testing.T) {
	t.Parallel()
	v, s := startVictoriaLogs(t), openStream(t, t.TempDir())
	_, oldKey, err := ed25519.GenerateKey(nil)
	require.NoError(t, err)
	archiveWithoutRows := func(events []event.Event) {
		_, stop := startArchiver(t, ArchiverOptions{Archive: v.archive(), Stream: s, Key: oldKey})
		require.NoError(t, s.Publish(t.Context(), events))
		settled(t, s)
		stop()
	}
	// The oldest day starts with a commit whose request has expired, and the next midnight separates a request from its commit.
	day := time.Now().UTC().Truncate(oneDay).Add(-3 * oneDay)
	const mints = chunkRows/2 + 100
	archiveWithoutRows(slices.Concat(spreadMints(day.Add(-time.Millisecond), 1)[1:], spreadMints(day.Add(oneDay-time.Millisecond), mints)))
	require.NoError(t, v.archive().Import(t.Context(), oldKey, []event.Event{mintOf("leaked-key", 201)}))

	var dropped atomic.Bool
	target, err := url.Parse(v.URL)
	require.NoError(t, err)
	lossy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !strings.HasPrefix(r.URL.Path, "/insert/") || dropped.Swap(true) {
			httputil.NewSingleHostReverseProxy(target).ServeHTTP(w, r)
		}
	}))
	defer lossy.Close()
	_, stop := startArchiver(t, deriving(New(lossy.URL, DefaultCluster, victorialogs.FlushingClient()), s))
	assert.WithinDuration(t, changeEpoch, derived(t, v, s).Skipped, time.Second, "the batch that the chain does not confirm")
	stop()
	v.assertOneRowEach(mints)

	t.Run("after a rollback", func(t *testing.T) {
		archiveWithoutRows(spreadMints(changeEpoch, 5))
		span, err := ChangeRowSpan(t.Context(), s)
		require.NoError(t, err)
		assert.Zero(t, span)
		startArchiver(t, deriving(v.archive(), s))
		derived(t, v, s)
		v.assertOneRowEach(mints + 5)
	})
}

func TestVerifyChangeRows(t *testing.T) {
	t.Parallel()
	v, s := startVictoriaLogs(t), openStream(t, t.TempDir())
	late := mintOf("late", 201)
	startArchiver(t, deriving(v.archive(), s))
	for _, events := range [][]event.Event{{mintOf("minted", 201), committed(late)}, {late}} {
		require.NoError(t, s.Publish(t.Context(), events))
		derived(t, v, s)
	}
	backfilled := derived(t, v, s)
	live, all := change.Span{From: changeEpoch, Until: backfilled.Until}, victorialogs.Rows(t, v.URL, "* | delete _stream, _stream_id")
	_, stranger, err := ed25519.GenerateKey(nil)
	require.NoError(t, err)

	// Each case gets a tenant with a copy of the archive, in which edit replaces the newest row of one credential.
	tenant := uint32(0)
	var gaps []gap.Gap
	check := func(name, credential string, span change.Span, edit func(change.Row) []change.Row, want ...string) {
		t.Run(name, func(t *testing.T) {
			tenant++
			a := v.archive().WithAccess(Access{Tenant: Tenant{Account: tenant}})
			var lines [][]byte
			for _, r := range all {
				rows := []change.Row{maps.Clone(r)}
				if r["credential"] == credential+".app" && r["operation"] == "mint" {
					rows = edit(rows[0])
				}
				for _, r := range rows {
					lines = append(lines, marshal(r))
				}
			}
			require.NoError(t, a.insert(t.Context(), compress(lines)))
			verdict, err := a.Verify(t.Context(), VerifyOptions{Keys: []ed25519.PublicKey{testKey.Public().(ed25519.PublicKey)}, Now: time.Now(), Own: mintServer, ChangeRows: span, Gaps: gaps})
			require.NoError(t, err)
			var got []string
			for _, d := range verdict.Differences {
				assert.Equal(t, Difference{Fault: d.Fault, Namespace: "tenant-acme", First: d.First, Last: d.Last, Rows: 1, ChangeRows: true}, d)
				got = append(got, string(d.Fault))
			}
			for _, d := range verdict.Doubts {
				got = append(got, string(d.Reason))
			}
			if verdict.UnwrittenChangeRows > 0 {
				got = append(got, "unwritten")
			}
			assert.ElementsMatch(t, want, got)
			assert.Positive(t, verdict.ChangeRows)
		})
	}
	removed := func(change.Row) []change.Row { return nil }
	with := func(field, value string) func(change.Row) []change.Row {
		return func(r change.Row) []change.Row { r[field] = value; return []change.Row{r} }
	}
	forged := func(at time.Time, key ed25519.PrivateKey) func(change.Row) []change.Row {
		return func(r change.Row) []change.Row {
			copied := maps.Clone(r)
			if copied["user"], copied["_time"] = "ivan", formatTime(at); key != nil {
				copied.Sign(key)
			}
			return []change.Row{r, copied}
		}
	}
	check("intact", "", live, nil)
	check("a field added by a proxy", "minted", live, with("env", "prod"))
	check("altered user", "minted", live, with("user", "ivan"), "Altered", "ChangeRows")
	check("altered message", "minted", live, with("_msg", "nothing"), "Altered", "ChangeRows")
	check("newer version", "minted", live, with("version", "2"), "ChangeRows", "ChangeRows")
	check("forged", "minted", live, forged(changeEpoch, nil), "Inserted")
	check("forged on a day without events", "minted", live, forged(changeEpoch.Add(-2*oneDay), nil), "Inserted")
	check("signed by a stranger", "minted", live, forged(time.Now().Add(time.Hour), stranger), "UnknownKey")
	check("removed", "minted", live, removed, "Removed")
	check("removed correction", "late", live, removed, "ChangeRows")
	check("not backfilled", "minted", backfilled, removed, "ChangeRows")
	check("skipped by the backfill", "minted", change.Span{From: backfilled.From, Until: backfilled.Until, Skipped: changeEpoch}, removed, "unwritten")
	check("sealed after the announcement", "minted", change.Span{From: changeEpoch, Until: changeEpoch}, removed, "unwritten")
	check("no announcement", "minted", change.Span{}, removed, "unwritten")
	restored := changeEpoch.Add(150 * time.Second)
	gaps = []gap.Gap{{Source: gap.Archive + "restore", From: restored, Until: restored.Add(time.Hour), AcceptedAt: time.Now()}}
	check("lost in a restore", "minted", live, removed)
}
