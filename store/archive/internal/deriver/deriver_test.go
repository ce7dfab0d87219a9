package deriver_test

import (
	"crypto/ed25519"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/internal/change"
	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/store/archive/internal/archivetest"
	"github.com/mintlog/mintlog/store/archive/internal/checker"
	"github.com/mintlog/mintlog/store/archive/internal/format"
	"github.com/mintlog/mintlog/store/archive/internal/search"
	"github.com/mintlog/mintlog/store/archive/internal/timing"
	"github.com/mintlog/mintlog/store/archive/internal/vlogs"
	"github.com/mintlog/mintlog/store/archive/internal/writer"
	"github.com/mintlog/mintlog/store/archive/internal/writertest"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/gap"
	"github.com/mintlog/mintlog/store/stream"
	"github.com/mintlog/mintlog/test/framework/auditlog"
	"github.com/mintlog/mintlog/test/framework/victorialogs"
	"github.com/mintlog/mintlog/test/framework/wait"
)

const (
	byIvan       = ", by ivan from 127.0.0.1 with kubectl-credentials"
	mayBeMissing = "new password, by NOBODY IN THE LOG: the request may be missing"
)

// abortedByIvan is another user's request with the same audit ID, which changed nothing.
func abortedByIvan(request event.Event) event.Event {
	e := auditlog.At(request, request.RequestReceivedTimestamp.Add(-time.Second))
	e.User.Username, e.ResponseStatus = "ivan", &event.ResponseStatus{Code: 503}
	return e
}

// committedBy040 is a commit without a digest of the caller.
func committedBy040(request event.Event) event.Event {
	return auditlog.Write(request, 3*time.Millisecond, auditlog.MintServer, "update")
}

// runPass starts an archiver, and stops it when it has announced that all changes have their rows.
func runPass(t *testing.T, a *search.Archive, s *stream.Stream) (span change.Span) {
	t.Helper()
	began := time.Now()
	_, stop := writertest.Start(t, writertest.Deriving(a, s))
	defer stop()
	archivetest.Settled(t, s)
	wait.True(t, func() bool { span, _ = writer.ChangeRowSpan(t.Context(), s); return span.Until.After(began) })
	archivetest.Settled(t, s)
	return span
}

// The backup separates the events of three successful mints.
func TestRestoreYieldsNoFalseRows(t *testing.T) {
	t.Parallel()
	v, s := archivetest.StartVictoriaLogs(t), archivetest.OpenStream(t, t.TempDir())
	a, b, c := archivetest.MintOf("commit-kept", 201), archivetest.MintOf("reception-kept", 201), archivetest.MintOf("same-audit-id", 201)
	_, stop := writertest.Start(t, writer.Options{Archive: v.Archive(), Stream: s})
	require.NoError(t, s.Publish(t.Context(), []event.Event{archivetest.Committed(a), auditlog.Received(b), archivetest.Committed(c), abortedByIvan(c)}))
	archivetest.Settled(t, s)
	restored := v.Backup(t, "*")
	require.NoError(t, s.Publish(t.Context(), []event.Event{a, archivetest.Committed(b), b, c}))
	archivetest.Settled(t, s)
	stop()

	runPass(t, restored.Archive(), s)
	assert.Equal(t, []string{mayBeMissing}, said(restored, "commit-kept"))
	assert.Equal(t, []string{"new password, perhaps" + byJane}, said(restored, "reception-kept"))
	assert.Equal(t, []string{mayBeMissing, "new password, perhaps" + byIvan}, said(restored, "same-audit-id"))
}

// The rows of absentEvents.
var (
	concluded = []string{"mint failed" + byJane, byNobody}
	doubted   = []string{mayBeMissing, "new password, perhaps" + byJane}
)

// absentEvents are a request without a commit, and a commit without a request.
func absentEvents(name string, at time.Time) []event.Event {
	failed := auditlog.At(archivetest.MintOf(name, 503), at.Truncate(time.Millisecond))
	unasked := archivetest.Committed(failed)
	unasked.AuditID = "other"
	return []event.Event{failed, unasked}
}

func addWatermarks(t *testing.T, v *archivetest.VictoriaLogs, runs ...coverage.Run) {
	for _, run := range runs {
		require.NoError(t, v.Archive().Insert(t.Context(), vlogs.Compress([][]byte{format.MarshalLine(format.Watermark{Run: run}.Row(search.DefaultCluster, archivetest.Key, run.Until))})))
	}
}

func TestRowsConcludeFromAbsenceOnlyWhereProbesArrived(t *testing.T) {
	t.Parallel()
	t.Run("between watermarks", func(t *testing.T) {
		t.Parallel()
		v, s := archivetest.StartVictoriaLogs(t), archivetest.OpenStream(t, t.TempDir())
		addWatermarks(t, v, coverage.Run{Series: 1, First: 1, Last: 20, From: archivetest.Minute(0), Until: archivetest.Minute(10)}, coverage.Run{Series: 1, First: 41, Last: 60, From: archivetest.Minute(20), Until: archivetest.Minute(30)})
		want := map[int][]string{-5: concluded, 8: concluded, 15: doubted, 25: concluded, 35: doubted}
		for n := range want {
			require.NoError(t, s.Publish(t.Context(), absentEvents(fmt.Sprint("minute", n), archivetest.Minute(n))))
		}
		writertest.Start(t, writertest.Deriving(v.Archive(), s))
		span := writertest.Derived(t, v, s)
		for n, rows := range want {
			assert.Equal(t, rows, said(v, fmt.Sprint("minute", n)), "minute %d", n)
		}
		assert.Empty(t, archivetest.Findings(archivetest.VerifyRows(t, v.Archive(), span)))
	})

	t.Run("a new installation in which no probe passes", func(t *testing.T) {
		t.Parallel()
		v, s := archivetest.StartVictoriaLogs(t), archivetest.OpenStream(t, t.TempDir())
		require.NoError(t, s.Publish(t.Context(), []event.Event{archivetest.MintOf("first", 201)}))
		runPass(t, v.Archive(), s)
		require.NoError(t, s.Publish(t.Context(), absentEvents("unprobed", time.Now())))
		runPass(t, v.Archive(), s)
		assert.Equal(t, doubted, said(v, "unprobed"))
	})

	t.Run("an upgraded installation in which no probe passes", func(t *testing.T) {
		t.Parallel()
		v, s := archivetest.StartVictoriaLogs(t), archivetest.OpenStream(t, t.TempDir())
		_, err := s.AppendBatch(t.Context(), append(format.MarshalLine(format.Envelope{Batch: format.NewID()}), vlogs.Compress(nil)...), 0)
		require.NoError(t, err)
		runPass(t, v.Archive(), s)
		require.NoError(t, s.Publish(t.Context(), absentEvents("unproven", time.Now())))
		runPass(t, v.Archive(), s)
		assert.Equal(t, concluded, said(v, "unproven"))
	})

	t.Run("before the first watermark of a new key", func(t *testing.T) {
		t.Parallel()
		v, p := archivetest.StartVictoriaLogs(t), archivetest.NewProbedArchive(t)
		o := writertest.Deriving(v.Archive(), p.Stream)
		p.Archive, o.Own = o.Archive, attribution.Components([]string{auditlog.MintServer, archivetest.ProberUser})
		_, stop := writertest.Start(t, o)
		p.Pass(1)
		archivetest.Settled(t, p.Stream)
		stop()
		require.NoError(t, p.Stream.Publish(t.Context(), slices.Concat(absentEvents("upgraded", p.At(-10)), absentEvents("rotated", p.At(10)))))
		_, o.Key, _ = ed25519.GenerateKey(nil)
		writertest.Start(t, o)
		writertest.Derived(t, v, p.Stream)
		assert.Equal(t, concluded, said(v, "upgraded"))
		assert.Equal(t, doubted, said(v, "rotated"))
	})

	t.Run("a row waits for the watermark", func(t *testing.T) {
		t.Parallel()
		v, s := archivetest.StartVictoriaLogs(t), archivetest.OpenStream(t, t.TempDir())
		at := time.Now().Add(-time.Minute)
		run := coverage.Run{Series: 1, First: 1, Last: 20, From: archivetest.Minute(0), Until: at.Add(time.Second)}
		addWatermarks(t, v, run)
		created := auditlog.Write(auditlog.At(archivetest.MintOf("created", 0), at), 0, auditlog.MintServer, "create")
		require.NoError(t, s.Publish(t.Context(), append(absentEvents("late", at), created)))
		o := writertest.Deriving(v.Archive(), s)
		o.Deadline = 50 * time.Second
		writertest.Start(t, o)
		wait.True(t, func() bool { return len(said(v, "created")) > 0 }, "other rows do not wait")
		assert.Empty(t, said(v, "late"))
		run.Last, run.Until = run.Last+1, time.Now()
		addWatermarks(t, v, run)
		wait.Equal(t, concluded, func() []string { return said(v, "late") })
	})
}

// 0.4.0 sends no probes, so a rollback leaves a hole between two series.
func TestRowsOfARollback(t *testing.T) {
	t.Parallel()
	v, s := archivetest.StartVictoriaLogs(t), archivetest.OpenStream(t, t.TempDir())
	addWatermarks(t, v, coverage.Run{Series: 1, First: 1, Last: 20, From: archivetest.Minute(0), Until: archivetest.Minute(10)}, coverage.Run{Series: 2, First: 1, Last: 20, From: archivetest.Minute(20), Until: archivetest.Minute(30)})
	timedOut := auditlog.At(archivetest.MintOf("timed-out", 503), archivetest.Minute(15))
	events := append(absentEvents("absent", archivetest.Minute(15)), timedOut)
	for i, effect := range []attribution.Effect{attribution.EffectFailed, attribution.EffectDone, attribution.EffectDone} {
		c := attribution.NewChange(attribution.Record{Event: events[i], Class: attribution.Classify(&events[i], archivetest.MintServer)})
		c.Effect = effect
		r := change.First(search.DefaultCluster, c)
		r.Sign(archivetest.Key)
		require.NoError(t, v.Archive().Insert(t.Context(), vlogs.Compress([][]byte{format.MarshalLine(r)})))
	}
	before := victorialogs.Rows(t, v.URL, changeStream)
	require.Len(t, before, 3)
	require.NoError(t, s.Publish(t.Context(), append(events, committedBy040(timedOut))))
	writertest.Start(t, writertest.Deriving(v.Archive(), s))
	span := writertest.Derived(t, v, s)
	assert.ElementsMatch(t, before, victorialogs.Rows(t, v.URL, changeStream))
	assert.Empty(t, archivetest.Findings(archivetest.VerifyRows(t, v.Archive(), span)))
}

func TestRowsOf040(t *testing.T) {
	t.Parallel()
	v, s := archivetest.StartVictoriaLogs(t), archivetest.OpenStream(t, t.TempDir())
	sole, unwritten := archivetest.MintOf("sole", 503), archivetest.MintOf("unwritten", 503)
	lost := auditlog.At(archivetest.MintOf("lost", 201), archivetest.ChangeEpoch.Add(20*time.Minute))
	var lines [][]byte
	for _, e := range []event.Event{sole, abortedByIvan(lost)} {
		promoted := attribution.NewChange(attribution.Record{Event: e, Class: attribution.Classify(&e, archivetest.MintServer)})
		promoted.Effect = attribution.EffectDone
		r := change.First(search.DefaultCluster, promoted)
		r.Sign(archivetest.Key)
		lines = append(lines, format.MarshalLine(r))
	}
	require.NoError(t, v.Archive().Insert(t.Context(), vlogs.Compress(lines)))
	rotated := gap.Gap{Source: "file:audit.log", Reason: "rotated", From: lost.RequestReceivedTimestamp, Until: lost.StageTimestamp, FoundAt: time.Now()}
	require.NoError(t, s.RecordGap(t.Context(), rotated))
	require.NoError(t, s.Publish(t.Context(), []event.Event{sole, committedBy040(sole), unwritten, committedBy040(unwritten), abortedByIvan(lost), committedBy040(lost)}))
	writertest.Start(t, writertest.Deriving(v.Archive(), s))
	span := writertest.Derived(t, v, s)

	assert.Equal(t, []string{"new password" + byJane}, said(v, "sole"), "a row from a complete log stays")
	assert.Equal(t, []string{"new password, perhaps" + byJane}, said(v, "unwritten"))
	assert.Equal(t, []string{"new password" + byIvan, "Correction: new password, perhaps" + byIvan}, said(v, "lost"))
	assert.Empty(t, archivetest.Findings(archivetest.VerifyRows(t, v.Archive(), span)))
}

func TestGapsThatTheRowsDoNotDependOn(t *testing.T) {
	t.Parallel()
	v, s := archivetest.StartVictoriaLogs(t), archivetest.OpenStream(t, t.TempDir())
	minted := archivetest.MintOf("minted", 201)
	ofProjector := gap.Gap{Source: gap.Projector, Reason: "the NATS consumer was deleted", Until: archivetest.ChangeEpoch.Add(time.Hour), FoundAt: time.Now()}
	require.NoError(t, s.RecordGap(t.Context(), ofProjector))
	require.NoError(t, s.Publish(t.Context(), []event.Event{minted, archivetest.Committed(minted), archivetest.MintOf("failed", 503), archivetest.Committed(archivetest.MintOf("unasked", 0))}))
	writertest.Start(t, writertest.Deriving(v.Archive(), s))
	span := writertest.Derived(t, v, s)
	assert.Equal(t, []string{"mint failed" + byJane}, said(v, "failed"))
	assert.Equal(t, []string{byNobody}, said(v, "unasked"))

	without := v.Backup(t, `!log_source:="mintlog_change"`)
	for _, source := range []string{gap.Projector, "file:audit.log"} {
		for _, closedAt := range []time.Time{{}, time.Now()} {
			t.Run(fmt.Sprintf("removed rows in a gap of %s, open: %t", source, closedAt.IsZero()), func(t *testing.T) {
				g := ofProjector
				g.Source, g.ClosedAt = source, closedAt
				verdict := archivetest.VerifyRows(t, without.Archive(), change.Span{From: archivetest.ChangeEpoch, Until: span.Until}, g)
				require.Len(t, verdict.Differences, 1)
				assert.Equal(t, 3, verdict.Differences[0].Rows)
			})
		}
	}
}

func TestNewRowsDoNotWaitForAFailingDay(t *testing.T) {
	t.Parallel()
	v, s := archivetest.StartVictoriaLogs(t), archivetest.OpenStream(t, t.TempDir())
	old := time.Now().UTC().Truncate(timing.Day).Add(-4 * timing.Day)
	require.NoError(t, writer.Import(t.Context(), v.Archive(), archivetest.Key, archivetest.SpreadMints(old.Add(-timing.Day/2), 1), archivetest.SpreadMints(old.Add(time.Hour), 3)))
	var refused, recovered atomic.Bool
	failing := &archivetest.Spy{Refuses: func(query string) bool {
		refuse := strings.Contains(query, old.Add(timing.Day).Format(", 2006-01-02")) && strings.Contains(query, "limit 5000") && !recovered.Load()
		refused.CompareAndSwap(false, refuse)
		return refuse
	}}
	writertest.Start(t, writertest.Deriving(failing.Archive(v), s))
	wait.True(t, refused.Load)
	unasked := archivetest.Committed(auditlog.At(archivetest.MintOf("unasked", 0), time.Now().Truncate(time.Millisecond)))
	require.NoError(t, s.Publish(t.Context(), []event.Event{unasked}))
	wait.Equal(t, []string{mayBeMissing}, func() []string { return said(v, "unasked") })
	wait.True(t, func() bool { return len(said(v, "postgres-orders")) == 1 }, "the day before it")
	span, err := writer.ChangeRowSpan(t.Context(), s)
	require.NoError(t, err)
	assert.Zero(t, span.Until, "nothing is announced while rows are missing")

	recovered.Store(true)
	writertest.Derived(t, v, s)
	assert.Len(t, said(v, "postgres-orders"), 4)
}

func TestRestartReadsOnlyChangedDays(t *testing.T) {
	t.Parallel()
	v, s := archivetest.StartVictoriaLogs(t), archivetest.OpenStream(t, t.TempDir())
	noon := time.Now().UTC().Truncate(timing.Day).Add(-5*timing.Day + 12*time.Hour)
	failed := auditlog.At(archivetest.MintOf("failed", 503), noon.Add(timing.Day))
	require.NoError(t, s.Publish(t.Context(), slices.Concat(archivetest.SpreadMints(noon, 10), []event.Event{failed}, archivetest.SpreadMints(noon.Add(2*timing.Day), 10))))
	_, stop := writertest.Start(t, writertest.Deriving(v.Archive(), s))
	writertest.Derived(t, v, s)
	stop()
	beforeRows := v.Backup(t, `!(log_source:="mintlog_change" credential:="failed.app")`)
	rowsRead := func(v *archivetest.VictoriaLogs) int64 {
		counter := &archivetest.Spy{}
		runPass(t, counter.Archive(v), s)
		return counter.Rows.Load()
	}
	runPass(t, v.Archive(), s) // the first start may have checked the days before they had their rows
	assert.Zero(t, rowsRead(v))

	t.Run("a gap was recorded meanwhile", func(t *testing.T) {
		require.NoError(t, s.RecordGap(t.Context(), gap.Gap{Source: "file:audit.log", From: noon.Add(timing.Day), Until: failed.StageTimestamp, FoundAt: time.Now()}))
		assert.InDelta(t, 5, rowsRead(v), 4, "only that day")
		assert.Equal(t, []string{"mint failed" + byJane, "Correction: new password, perhaps" + byJane}, said(v, "failed"))
	})
	t.Run("the same row is lost twice", func(t *testing.T) {
		for _, restored := range []*archivetest.VictoriaLogs{beforeRows.Backup(t, "*"), beforeRows} {
			runPass(t, restored.Archive(), s)
			assert.Equal(t, []string{"new password, perhaps" + byJane}, said(restored, "failed"))
		}
	})
}

func TestAnnouncementFromAFastClockIsWithdrawn(t *testing.T) {
	t.Parallel()
	v, s := archivetest.StartVictoriaLogs(t), archivetest.OpenStream(t, t.TempDir())
	fast := format.Envelope{Batch: format.NewID(), Derived: change.Span{From: archivetest.ChangeEpoch, Until: time.Now().Add(timing.Day)}}
	_, err := s.AppendBatch(t.Context(), append(format.MarshalLine(fast), vlogs.Compress(nil)...), 0)
	require.NoError(t, err)
	o := writertest.Deriving(v.Archive(), s)
	o.Deadline = timing.Day // holds the row back
	writertest.Start(t, o)
	require.NoError(t, s.Publish(t.Context(), []event.Event{archivetest.MintOf("failed", 503)}))
	archivetest.Settled(t, s)
	var span change.Span
	wait.True(t, func() bool { span, _ = writer.ChangeRowSpan(t.Context(), s); return span.Until.Before(time.Now()) })
	assert.Empty(t, archivetest.VerifyRows(t, v.Archive(), span).Differences)
}

func TestComparisonHoldsNoRefusals(t *testing.T) {
	comparison, refused := change.NewComparison(search.DefaultCluster), auditlog.Refused(archivetest.MintOf("refused", 0))
	received := auditlog.Received(refused)
	assert.False(t, comparison.Wants(&refused))
	assert.True(t, comparison.Wants(&received))
	comparison.AddStored(change.First(search.DefaultCluster, attribution.NewChange(attribution.Record{Event: received})))
	assert.True(t, comparison.Wants(&refused), "it corrects the row")
}

func TestSealsRecordTheRetention(t *testing.T) {
	t.Parallel()
	v, s := archivetest.StartVictoriaLogs(t, "-retentionPeriod=1y"), archivetest.OpenStream(t, t.TempDir())
	writertest.Start(t, writer.Options{Archive: v.Archive(), Stream: s})
	for _, age := range []time.Duration{20 * timing.Day, 0} {
		require.NoError(t, s.Publish(t.Context(), []event.Event{auditlog.Mint(time.Now().Add(-age), 0)}))
		archivetest.Settled(t, s)
	}
	verdict, err := checker.Verify(t.Context(), v.Backup(t, "_time:2d").Archive(), checker.VerifyOptions{Keys: archivetest.PublicKeys(archivetest.Key), Now: time.Now().Add(2 * time.Hour), Kept: time.Now().Add(-30 * timing.Day)})
	require.NoError(t, err)
	assert.Equal(t, "Removed", archivetest.Findings(verdict), "the day cannot have expired")
}

func TestBackfillReadsEachEventOnce(t *testing.T) {
	t.Parallel()
	v, s := archivetest.StartVictoriaLogs(t), archivetest.OpenStream(t, t.TempDir())
	const mints = 50
	require.NoError(t, writer.Import(t.Context(), v.Archive(), archivetest.Key, archivetest.SpreadMints(archivetest.ChangeEpoch, mints)))
	counter := &archivetest.Spy{}
	runPass(t, counter.Archive(v), s)
	assertOneRowEach(v, mints)
	assert.EqualValues(t, 2*mints+mints, counter.Rows.Load(), "each request, commit and change row")
}
