package deriver_test

import (
	"crypto/ed25519"
	"fmt"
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

	"github.com/mintlog/mintlog/store/archive/internal/archivetest"
	"github.com/mintlog/mintlog/store/archive/internal/deriver"
	"github.com/mintlog/mintlog/store/archive/internal/format"
	"github.com/mintlog/mintlog/store/archive/internal/search"
	"github.com/mintlog/mintlog/store/archive/internal/timing"
	"github.com/mintlog/mintlog/store/archive/internal/vlogs"
	"github.com/mintlog/mintlog/store/archive/internal/writer"
	"github.com/mintlog/mintlog/store/archive/internal/writertest"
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

// said returns the messages of a credential's rows by revision, without the name.
func said(v *archivetest.VictoriaLogs, name string) (messages []string) {
	for _, r := range victorialogs.Rows(v.T, v.URL, changeStream+"credential:="+vlogs.Quote(name+".app")+" | sort by (revision, _msg)") {
		messages = append(messages, strings.Replace(r["_msg"], "tenant-acme/"+name+".app: ", "", 1))
	}
	return messages
}

func TestChangeRows(t *testing.T) {
	t.Parallel()
	v, s := archivetest.StartVictoriaLogs(t), archivetest.OpenStream(t, t.TempDir())
	minted, lostResponse, failed, refused := archivetest.MintOf("minted", 201), archivetest.MintOf("lost-response", 503), archivetest.MintOf("failed", 503), auditlog.Refused(archivetest.MintOf("refused", 0))
	minted.ImpersonatedUser = &event.User{Username: "u-1", Extra: map[string][]string{"username": {"mira"}}}
	dryRun, imitator, replayed, foreign := archivetest.MintOf("dry-run", 201), archivetest.MintOf("imitator", 201), archivetest.MintOf("replayed", 201), archivetest.MintOf("foreign", 201)
	dryRun.RequestURI += "&dryRun=All"
	imitator.User.Username, imitator.UserAgent, replayed.Source = "x\nshop/a.b: revoked, by j\u0430ne", strings.Repeat("a ", 50_000), format.ReplaySource
	lateRequest, lateCommit, lateRefusal := archivetest.MintOf("late-request", 201), archivetest.MintOf("late-commit", 503), auditlog.Refused(archivetest.MintOf("late-refusal", 0))
	reused := auditlog.At(archivetest.MintOf("reused", 201), archivetest.ChangeEpoch.Add(10*time.Minute))
	deleted := auditlog.Write(archivetest.MintOf("deleted", 0), 0, "jane", "delete")
	first := []event.Event{
		auditlog.Received(minted), minted, archivetest.Committed(minted), auditlog.Write(minted, time.Second, auditlog.MintServer, "patch"),
		lostResponse, archivetest.Committed(lostResponse), failed, auditlog.Received(refused), refused, dryRun, imitator, replayed,
		auditlog.Write(archivetest.MintOf("seeded", 0), 0, auditlog.MintServer, "create"), auditlog.Write(archivetest.MintOf("direct", 0), 0, "jane", "update"),
		archivetest.MintOf("reused", 201), reused, deleted, auditlog.Write(deleted, time.Second, auditlog.MintServer, "patch"),
		archivetest.Committed(lateRequest), lateCommit, auditlog.Received(lateRefusal),
	}
	v.InsertForeign(minted, foreign)
	require.NoError(t, s.Publish(t.Context(), first))
	writertest.Start(t, writertest.Deriving(v.Archive(), s))
	writertest.Derived(t, v, s)
	require.NoError(t, s.Publish(t.Context(), []event.Event{lateRequest, archivetest.Committed(lateCommit), lateRefusal}))
	writertest.Derived(t, v, s)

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
		assert.Equal(t, want, said(v, name), name)
	}
	t.Run("a correction keeps the change ID", func(t *testing.T) {
		assert.Len(t, victorialogs.Rows(t, v.URL, changeStream+`credential:="late-"* | uniq by (change_id)`), 3)
	})
	t.Run("fields", func(t *testing.T) {
		rows := victorialogs.Rows(t, v.URL, changeStream+"credential:=minted.app | delete _msg, _stream_id, key, signature, change_id")
		assert.Equal(t, []map[string]string{{
			"_time": format.FormatTime(minted.RequestReceivedTimestamp), "_stream": `{log_source="mintlog_change"}`, "log_source": "mintlog_change", "version": "1", "revision": "1",
			"cluster": search.DefaultCluster, "namespace": "tenant-acme", "credential": "minted.app", "operation": "mint", "kind": "Mint", "effect": "Done", "audit_id": "minted",
			"user": "jane", "effective_user": "u-1", "person": "mira", "address": "127.0.0.1", "program": "kubectl-credentials", "token": "0f",
		}}, rows)
	})
	t.Run("a gap puts a failure in doubt", func(t *testing.T) {
		require.NoError(t, s.RecordGap(t.Context(), gap.Gap{Source: "file:audit.log", Reason: "rotated", From: archivetest.ChangeEpoch, Until: archivetest.ChangeEpoch.Add(time.Second), FoundAt: time.Now()}))
		wait.Equal(t, []string{"mint failed" + byJane, "Correction: new password, perhaps" + byJane}, func() []string { return said(v, "failed") })
	})
}

func TestChangeRowsBeforeTheDeadline(t *testing.T) {
	t.Parallel()
	v, s := archivetest.StartVictoriaLogs(t), archivetest.OpenStream(t, t.TempDir())
	o := writertest.Deriving(v.Archive(), s)
	o.Deadline = 24 * time.Hour
	writertest.Start(t, o)
	minted := archivetest.MintOf("minted", 201)
	require.NoError(t, s.Publish(t.Context(), []event.Event{archivetest.Committed(minted), archivetest.Committed(archivetest.MintOf("unasked", 0)), archivetest.MintOf("inconclusive", 503), minted}))
	archivetest.Settled(t, s)
	assert.Equal(t, []string{"new password" + byJane}, said(v, "minted"))
	assert.Len(t, victorialogs.Rows(t, v.URL, changeStream), 1)

	t.Run("an event is read again after the stream was lost", func(t *testing.T) {
		recent := auditlog.At(archivetest.MintOf("recent", 201), time.Now().Truncate(time.Millisecond))
		for range 2 {
			o.Stream = archivetest.OpenStream(t, t.TempDir())
			require.NoError(t, o.Stream.Publish(t.Context(), []event.Event{recent}))
			_, stop := writertest.Start(t, o)
			archivetest.Settled(t, o.Stream)
			stop()
		}
		assert.Len(t, said(v, "recent"), 1)
	})
}

func assertOneRowEach(v *archivetest.VictoriaLogs, mints int) {
	v.T.Helper()
	n := fmt.Sprint(mints)
	assert.Equal(v.T, []map[string]string{{"operation": "mint", "rows": n, "changes": n}},
		victorialogs.Rows(v.T, v.URL, changeStream+"| stats by (operation) count() rows, count_uniq(change_id) changes"))
}

func TestChangeRowsOfTwoReplicas(t *testing.T) {
	t.Parallel()
	v, server := archivetest.StartVictoriaLogs(t), natsserver.StartGuarded(t)
	connect := func(who string) *stream.Stream {
		return streamtest.Open(t, stream.Options{URL: server.URL(), NKeyFile: server.Seed(who), Existing: who != "STREAMS"})
	}
	connect("STREAMS")
	ingest, observer := connect("INGEST"), connect("DOCTOR")
	require.NoError(t, ingest.Publish(t.Context(), archivetest.SpreadMints(archivetest.ChangeEpoch, 200)))
	replica := func() {
		o := writertest.Deriving(v.Archive(), connect("ARCHIVER"))
		o.Deadline, o.Batch = 5*time.Second, 150
		writertest.Start(t, o)
	}
	replica()
	replica()
	for i := range 20 {
		e := auditlog.Mint(time.Now(), 1000+i)
		require.NoError(t, ingest.Publish(t.Context(), []event.Event{e, archivetest.Committed(e), e}))
	}
	archivetest.Settled(t, observer)
	began, projector := time.Now(), connect("PROJECTOR")
	replica() // and a restart
	wait.True(t, func() bool { span, _ := writer.ChangeRowSpan(t.Context(), projector); return span.Until.After(began) })
	archivetest.Settled(t, observer)
	assertOneRowEach(v, 220)
}

func TestChangeRowBackfill(t *testing.T) {
	t.Parallel()
	v, s := archivetest.StartVictoriaLogs(t), archivetest.OpenStream(t, t.TempDir())
	_, oldKey, err := ed25519.GenerateKey(nil)
	require.NoError(t, err)
	archiveWithoutRows := func(events []event.Event) {
		_, stop := writertest.Start(t, writer.Options{Archive: v.Archive(), Stream: s, Key: oldKey})
		require.NoError(t, s.Publish(t.Context(), events))
		archivetest.Settled(t, s)
		stop()
	}
	// The oldest day starts with a commit whose request has expired, and the next midnight separates a request from its commit.
	day := time.Now().UTC().Truncate(timing.Day).Add(-3 * timing.Day)
	const mints = deriver.ChunkRows/2 + 100
	archiveWithoutRows(slices.Concat(archivetest.SpreadMints(day.Add(-time.Millisecond), 1)[1:], archivetest.SpreadMints(day.Add(timing.Day-time.Millisecond), mints)))
	require.NoError(t, writer.Import(t.Context(), v.Archive(), oldKey, []event.Event{archivetest.MintOf("leaked-key", 201)}))

	var dropped atomic.Bool
	target, err := url.Parse(v.URL)
	require.NoError(t, err)
	lossy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !strings.HasPrefix(r.URL.Path, "/insert/") || dropped.Swap(true) {
			httputil.NewSingleHostReverseProxy(target).ServeHTTP(w, r)
		}
	}))
	defer lossy.Close()
	_, stop := writertest.Start(t, writertest.Deriving(search.New(lossy.URL, search.DefaultCluster, victorialogs.FlushingClient()), s))
	assert.WithinDuration(t, archivetest.ChangeEpoch, writertest.Derived(t, v, s).Skipped, time.Second, "the batch that the chain does not confirm")
	stop()
	assertOneRowEach(v, mints)

	t.Run("after a rollback", func(t *testing.T) {
		archiveWithoutRows(archivetest.SpreadMints(archivetest.ChangeEpoch, 5))
		span, err := writer.ChangeRowSpan(t.Context(), s)
		require.NoError(t, err)
		assert.Zero(t, span)
		writertest.Start(t, writertest.Deriving(v.Archive(), s))
		writertest.Derived(t, v, s)
		assertOneRowEach(v, mints+5)
	})
}
