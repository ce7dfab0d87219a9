package archive

import (
	"bytes"
	"context"
	"crypto/ed25519"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/internal/change"
	"github.com/mintlog/mintlog/internal/coverage"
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

// backup returns another VictoriaLogs with the rows that a filter selects.
func (v *victoriaLogs) backup(t *testing.T, filter string) *victoriaLogs {
	var lines [][]byte
	for _, r := range victorialogs.Rows(t, v.URL, filter+" | delete _stream, _stream_id") {
		lines = append(lines, marshal(r))
	}
	other := startVictoriaLogs(t)
	require.NoError(t, other.archive().insert(t.Context(), compress(lines)))
	return other
}

// runPass starts an archiver, and stops it when it has announced that all changes have their rows.
func runPass(t *testing.T, a *Archive, s *stream.Stream) (span change.Span) {
	t.Helper()
	began := time.Now()
	_, stop := startArchiver(t, deriving(a, s))
	defer stop()
	settled(t, s)
	wait.True(t, func() bool { span, _ = ChangeRowSpan(t.Context(), s); return span.Until.After(began) })
	settled(t, s)
	return span
}

func verifyRows(t *testing.T, a *Archive, span change.Span, gaps ...gap.Gap) Verdict {
	t.Helper()
	verdict, err := a.Verify(t.Context(), VerifyOptions{Keys: publicKeys(testKey), Now: time.Now(), Own: mintServer, ChangeRows: span, Gaps: gaps})
	require.NoError(t, err)
	return verdict
}

// A spy is a transport that lets a test refuse queries, and counts the event and change rows that the others return.
type spy struct {
	refuses func(query string) bool // may be nil
	rows    atomic.Int64
}

func (s *spy) archive(v *victoriaLogs) *Archive {
	return New(v.URL, DefaultCluster, &http.Client{Transport: s})
}

func (s *spy) RoundTrip(r *http.Request) (*http.Response, error) {
	if s.refuses != nil && r.Body != nil {
		body, _ := io.ReadAll(r.Body)
		r.Body = io.NopCloser(bytes.NewReader(body))
		if form, _ := url.ParseQuery(string(body)); s.refuses(form.Get("query")) {
			return nil, context.DeadlineExceeded
		}
	}
	response, err := victorialogs.FlushingClient().Transport.RoundTrip(r)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	s.rows.Add(int64(bytes.Count(body, []byte(`"auditID":`)) + bytes.Count(body, []byte(`"audit_id":`))))
	copied := *response
	copied.Body = io.NopCloser(bytes.NewReader(body))
	return &copied, err
}

// The backup separates the events of three successful mints.
func TestRestoreYieldsNoFalseRows(t *testing.T) {
	t.Parallel()
	v, s := startVictoriaLogs(t), openStream(t, t.TempDir())
	a, b, c := mintOf("commit-kept", 201), mintOf("reception-kept", 201), mintOf("same-audit-id", 201)
	_, stop := startArchiver(t, ArchiverOptions{Archive: v.archive(), Stream: s})
	require.NoError(t, s.Publish(t.Context(), []event.Event{committed(a), auditlog.Received(b), committed(c), abortedByIvan(c)}))
	settled(t, s)
	restored := v.backup(t, "*")
	require.NoError(t, s.Publish(t.Context(), []event.Event{a, committed(b), b, c}))
	settled(t, s)
	stop()

	runPass(t, restored.archive(), s)
	assert.Equal(t, []string{mayBeMissing}, restored.said("commit-kept"))
	assert.Equal(t, []string{"new password, perhaps" + byJane}, restored.said("reception-kept"))
	assert.Equal(t, []string{mayBeMissing, "new password, perhaps" + byIvan}, restored.said("same-audit-id"))
}

func minute(n int) time.Time { return changeEpoch.Add(time.Duration(n) * time.Minute) }

// The rows of absentEvents.
var (
	concluded = []string{"mint failed" + byJane, byNobody}
	doubted   = []string{mayBeMissing, "new password, perhaps" + byJane}
)

// absentEvents are a request without a commit, and a commit without a request.
func absentEvents(name string, at time.Time) []event.Event {
	failed := auditlog.At(mintOf(name, 503), at.Truncate(time.Millisecond))
	unasked := committed(failed)
	unasked.AuditID = "other"
	return []event.Event{failed, unasked}
}

func (v *victoriaLogs) addWatermarks(t *testing.T, runs ...coverage.Run) {
	for _, run := range runs {
		require.NoError(t, v.archive().insert(t.Context(), compress([][]byte{marshal(watermark{Run: run}.row(DefaultCluster, testKey, run.Until))})))
	}
}

func TestRowsConcludeFromAbsenceOnlyWhereProbesArrived(t *testing.T) {
	t.Parallel()
	t.Run("between watermarks", func(t *testing.T) {
		t.Parallel()
		v, s := startVictoriaLogs(t), openStream(t, t.TempDir())
		v.addWatermarks(t, coverage.Run{Series: 1, First: 1, Last: 20, From: minute(0), Until: minute(10)}, coverage.Run{Series: 1, First: 41, Last: 60, From: minute(20), Until: minute(30)})
		want := map[int][]string{-5: concluded, 8: concluded, 15: doubted, 25: concluded, 35: doubted}
		for n := range want {
			require.NoError(t, s.Publish(t.Context(), absentEvents(fmt.Sprint("minute", n), minute(n))))
		}
		startArchiver(t, deriving(v.archive(), s))
		span := derived(t, v, s)
		for n, rows := range want {
			assert.Equal(t, rows, v.said(fmt.Sprint("minute", n)), "minute %d", n)
		}
		assert.Empty(t, findings(verifyRows(t, v.archive(), span)))
	})

	t.Run("a new installation in which no probe passes", func(t *testing.T) {
		t.Parallel()
		v, s := startVictoriaLogs(t), openStream(t, t.TempDir())
		require.NoError(t, s.Publish(t.Context(), []event.Event{mintOf("first", 201)}))
		runPass(t, v.archive(), s)
		require.NoError(t, s.Publish(t.Context(), absentEvents("unprobed", time.Now())))
		runPass(t, v.archive(), s)
		assert.Equal(t, doubted, v.said("unprobed"))
	})

	t.Run("an upgraded installation in which no probe passes", func(t *testing.T) {
		t.Parallel()
		v, s := startVictoriaLogs(t), openStream(t, t.TempDir())
		_, err := s.AppendBatch(t.Context(), append(marshal(envelope{Batch: newID()}), compress(nil)...), 0)
		require.NoError(t, err)
		runPass(t, v.archive(), s)
		require.NoError(t, s.Publish(t.Context(), absentEvents("unproven", time.Now())))
		runPass(t, v.archive(), s)
		assert.Equal(t, concluded, v.said("unproven"))
	})

	t.Run("before the first watermark of a new key", func(t *testing.T) {
		t.Parallel()
		v, p := startVictoriaLogs(t), newProbedArchive(t)
		o := deriving(v.archive(), p.stream)
		p.archive, o.Own = o.Archive, attribution.Components([]string{auditlog.MintServer, proberUser})
		_, stop := startArchiver(t, o)
		p.pass(1)
		settled(t, p.stream)
		stop()
		require.NoError(t, p.stream.Publish(t.Context(), slices.Concat(absentEvents("upgraded", p.at(-10)), absentEvents("rotated", p.at(10)))))
		_, o.Key, _ = ed25519.GenerateKey(nil)
		startArchiver(t, o)
		derived(t, v, p.stream)
		assert.Equal(t, concluded, v.said("upgraded"))
		assert.Equal(t, doubted, v.said("rotated"))
	})

	t.Run("a row waits for the watermark", func(t *testing.T) {
		t.Parallel()
		v, s := startVictoriaLogs(t), openStream(t, t.TempDir())
		at := time.Now().Add(-time.Minute)
		run := coverage.Run{Series: 1, First: 1, Last: 20, From: minute(0), Until: at.Add(time.Second)}
		v.addWatermarks(t, run)
		created := auditlog.Write(auditlog.At(mintOf("created", 0), at), 0, auditlog.MintServer, "create")
		require.NoError(t, s.Publish(t.Context(), append(absentEvents("late", at), created)))
		o := deriving(v.archive(), s)
		o.Deadline = 50 * time.Second
		startArchiver(t, o)
		wait.True(t, func() bool { return len(v.said("created")) > 0 }, "other rows do not wait")
		assert.Empty(t, v.said("late"))
		run.Last, run.Until = run.Last+1, time.Now()
		v.addWatermarks(t, run)
		wait.Equal(t, concluded, func() []string { return v.said("late") })
	})
}

// 0.4.0 sends no probes, so a rollback leaves a hole between two series.
func TestRowsOfARollback(t *testing.T) {
	t.Parallel()
	v, s := startVictoriaLogs(t), openStream(t, t.TempDir())
	v.addWatermarks(t, coverage.Run{Series: 1, First: 1, Last: 20, From: minute(0), Until: minute(10)}, coverage.Run{Series: 2, First: 1, Last: 20, From: minute(20), Until: minute(30)})
	timedOut := auditlog.At(mintOf("timed-out", 503), minute(15))
	events := append(absentEvents("absent", minute(15)), timedOut)
	for i, effect := range []attribution.Effect{attribution.EffectFailed, attribution.EffectDone, attribution.EffectDone} {
		c := attribution.NewChange(attribution.Record{Event: events[i], Class: attribution.Classify(&events[i], mintServer)})
		c.Effect = effect
		r := change.First(DefaultCluster, c)
		r.Sign(testKey)
		require.NoError(t, v.archive().insert(t.Context(), compress([][]byte{marshal(r)})))
	}
	before := victorialogs.Rows(t, v.URL, changeStream)
	require.Len(t, before, 3)
	require.NoError(t, s.Publish(t.Context(), append(events, committedBy040(timedOut))))
	startArchiver(t, deriving(v.archive(), s))
	span := derived(t, v, s)
	assert.ElementsMatch(t, before, victorialogs.Rows(t, v.URL, changeStream))
	assert.Empty(t, findings(verifyRows(t, v.archive(), span)))
}

func TestRowsOf040(t *testing.T) {
	t.Parallel()
	v, s := startVictoriaLogs(t), openStream(t, t.TempDir())
	sole, unwritten := mintOf("sole", 503), mintOf("unwritten", 503)
	lost := auditlog.At(mintOf("lost", 201), changeEpoch.Add(20*time.Minute))
	var lines [][]byte
	for _, e := range []event.Event{sole, abortedByIvan(lost)} {
		promoted := attribution.NewChange(attribution.Record{Event: e, Class: attribution.Classify(&e, mintServer)})
		promoted.Effect = attribution.EffectDone
		r := change.First(DefaultCluster, promoted)
		r.Sign(testKey)
		lines = append(lines, marshal(r))
	}
	require.NoError(t, v.archive().insert(t.Context(), compress(lines)))
	rotated := gap.Gap{Source: "file:audit.log", Reason: "rotated", From: lost.RequestReceivedTimestamp, Until: lost.StageTimestamp, FoundAt: time.Now()}
	require.NoError(t, s.RecordGap(t.Context(), rotated))
	require.NoError(t, s.Publish(t.Context(), []event.Event{sole, committedBy040(sole), unwritten, committedBy040(unwritten), abortedByIvan(lost), committedBy040(lost)}))
	startArchiver(t, deriving(v.archive(), s))
	span := derived(t, v, s)

	assert.Equal(t, []string{"new password" + byJane}, v.said("sole"), "a row from a complete log stays")
	assert.Equal(t, []string{"new password, perhaps" + byJane}, v.said("unwritten"))
	assert.Equal(t, []string{"new password" + byIvan, "Correction: new password, perhaps" + byIvan}, v.said("lost"))
	assert.Empty(t, findings(verifyRows(t, v.archive(), span)))
}

func TestGapsThatTheRowsDoNotDependOn(t *testing.T) {
	t.Parallel()
	v, s := startVictoriaLogs(t), openStream(t, t.TempDir())
	minted := mintOf("minted", 201)
	ofProjector := gap.Gap{Source: gap.Projector, Reason: "the NATS consumer was deleted", Until: changeEpoch.Add(time.Hour), FoundAt: time.Now()}
	require.NoError(t, s.RecordGap(t.Context(), ofProjector))
	require.NoError(t, s.Publish(t.Context(), []event.Event{minted, committed(minted), mintOf("failed", 503), committed(mintOf("unasked", 0))}))
	startArchiver(t, deriving(v.archive(), s))
	span := derived(t, v, s)
	assert.Equal(t, []string{"mint failed" + byJane}, v.said("failed"))
	assert.Equal(t, []string{byNobody}, v.said("unasked"))

	without := v.backup(t, `!log_source:="mintlog_change"`)
	for _, source := range []string{gap.Projector, "file:audit.log"} {
		for _, closedAt := range []time.Time{{}, time.Now()} {
			t.Run(fmt.Sprintf("removed rows in a gap of %s, open: %t", source, closedAt.IsZero()), func(t *testing.T) {
				g := ofProjector
				g.Source, g.ClosedAt = source, closedAt
				verdict := verifyRows(t, without.archive(), change.Span{From: changeEpoch, Until: span.Until}, g)
				require.Len(t, verdict.Differences, 1)
				assert.Equal(t, 3, verdict.Differences[0].Rows)
			})
		}
	}
}

func TestNewRowsDoNotWaitForAFailingDay(t *testing.T) {
	t.Parallel()
	v, s := startVictoriaLogs(t), openStream(t, t.TempDir())
	old := time.Now().UTC().Truncate(oneDay).Add(-4 * oneDay)
	require.NoError(t, v.archive().Import(t.Context(), testKey, spreadMints(old.Add(-oneDay/2), 1), spreadMints(old.Add(time.Hour), 3)))
	var refused, recovered atomic.Bool
	failing := &spy{refuses: func(query string) bool {
		refuse := strings.Contains(query, old.Add(oneDay).Format(", 2006-01-02")) && strings.Contains(query, "limit 5000") && !recovered.Load()
		refused.CompareAndSwap(false, refuse)
		return refuse
	}}
	startArchiver(t, deriving(failing.archive(v), s))
	wait.True(t, refused.Load)
	unasked := committed(auditlog.At(mintOf("unasked", 0), time.Now().Truncate(time.Millisecond)))
	require.NoError(t, s.Publish(t.Context(), []event.Event{unasked}))
	wait.Equal(t, []string{mayBeMissing}, func() []string { return v.said("unasked") })
	wait.True(t, func() bool { return len(v.said("postgres-orders")) == 1 }, "the day before it")
	span, err := ChangeRowSpan(t.Context(), s)
	require.NoError(t, err)
	assert.Zero(t, span.Until, "nothing is announced while rows are missing")

	recovered.Store(true)
	derived(t, v, s)
	assert.Len(t, v.said("postgres-orders"), 4)
}

func TestRestartReadsOnlyChangedDays(t *testing.T) {
	t.Parallel()
	v, s := startVictoriaLogs(t), openStream(t, t.TempDir())
	noon := time.Now().UTC().Truncate(oneDay).Add(-5*oneDay + 12*time.Hour)
	failed := auditlog.At(mintOf("failed", 503), noon.Add(oneDay))
	require.NoError(t, s.Publish(t.Context(), slices.Concat(spreadMints(noon, 10), []event.Event{failed}, spreadMints(noon.Add(2*oneDay), 10))))
	_, stop := startArchiver(t, deriving(v.archive(), s))
	derived(t, v, s)
	stop()
	beforeRows := v.backup(t, `!(log_source:="mintlog_change" credential:="failed.app")`)
	rowsRead := func(v *victoriaLogs) int64 {
		counter := &spy{}
		runPass(t, counter.archive(v), s)
		return counter.rows.Load()
	}
	runPass(t, v.archive(), s) // the first start may have checked the days before they had their rows
	assert.Zero(t, rowsRead(v))

	t.Run("a gap was recorded meanwhile", func(t *testing.T) {
		require.NoError(t, s.RecordGap(t.Context(), gap.Gap{Source: "file:audit.log", From: noon.Add(oneDay), Until: failed.StageTimestamp, FoundAt: time.Now()}))
		assert.InDelta(t, 5, rowsRead(v), 4, "only that day")
		assert.Equal(t, []string{"mint failed" + byJane, "Correction: new password, perhaps" + byJane}, v.said("failed"))
	})
	t.Run("the same row is lost twice", func(t *testing.T) {
		for _, restored := range []*victoriaLogs{beforeRows.backup(t, "*"), beforeRows} {
			runPass(t, restored.archive(), s)
			assert.Equal(t, []string{"new password, perhaps" + byJane}, restored.said("failed"))
		}
	})
}

func TestAnnouncementFromAFastClockIsWithdrawn(t *testing.T) {
	t.Parallel()
	v, s := startVictoriaLogs(t), openStream(t, t.TempDir())
	fast := &chain{stream: s, cluster: DefaultCluster, key: testKey, deriving: true}
	require.NoError(t, fast.follow(t.Context()))
	require.NoError(t, fast.appendUnsealed(t.Context(), nil, change.Span{From: changeEpoch, Until: time.Now().Add(oneDay)}))
	o := deriving(v.archive(), s)
	o.Deadline = oneDay // holds the row back
	startArchiver(t, o)
	require.NoError(t, s.Publish(t.Context(), []event.Event{mintOf("failed", 503)}))
	settled(t, s)
	var span change.Span
	wait.True(t, func() bool { span, _ = ChangeRowSpan(t.Context(), s); return span.Until.Before(time.Now()) })
	assert.Empty(t, verifyRows(t, v.archive(), span).Differences)
}

func TestComparisonHoldsNoRefusals(t *testing.T) {
	comparison, refused := change.NewComparison(DefaultCluster), auditlog.Refused(mintOf("refused", 0))
	received := auditlog.Received(refused)
	assert.False(t, comparison.Wants(&refused))
	assert.True(t, comparison.Wants(&received))
	comparison.AddStored(change.First(DefaultCluster, attribution.NewChange(attribution.Record{Event: received})))
	assert.True(t, comparison.Wants(&refused), "it corrects the row")
}

// The events fill several windows, and pairs of them span the windows' bounds and a midnight.
func TestVerifyReadsEachRowOnce(t *testing.T) {
	t.Parallel()
	v := startVictoriaLogs(t)
	const mints = rowsTogether + 500
	start := time.Now().UTC().Truncate(oneDay).Add(-2*oneDay - 1000*time.Second)
	var events []event.Event
	var lines [][]byte
	for i := range mints {
		e := auditlog.At(auditlog.Mint(start, i), start.Add(time.Duration(i)*time.Second))
		events = append(events, e, auditlog.Commit(e, []time.Duration{70 * time.Second, -4 * time.Second}[i%2]))
		r := change.First(DefaultCluster, attribution.NewChange(attribution.Record{Event: e, Class: attribution.Classify(&e, mintServer)}))
		if r.Sign(testKey); i%1000 != 500 {
			lines = append(lines, marshal(r))
		}
	}
	require.NoError(t, v.archive().Import(t.Context(), testKey, events))
	for some := range slices.Chunk(lines, changesPerBatch) {
		require.NoError(t, v.archive().insert(t.Context(), compress(some)))
	}
	counter := &spy{}
	verdict := verifyRows(t, counter.archive(v), change.Span{From: start, Until: time.Now()})
	assert.EqualValues(t, len(events)+len(lines), counter.rows.Load())
	assert.Equal(t, len(lines), verdict.ChangeRows)
	assert.Equal(t, "Removed", findings(verdict))
	removed := 0
	for _, d := range verdict.Differences {
		removed += d.Rows
	}
	assert.Equal(t, mints-len(lines), removed)
}

func TestSealsRecordTheRetention(t *testing.T) {
	t.Parallel()
	v, s := startVictoriaLogs(t, "-retentionPeriod=1y"), openStream(t, t.TempDir())
	startArchiver(t, ArchiverOptions{Archive: v.archive(), Stream: s})
	for _, age := range []time.Duration{20 * oneDay, 0} {
		require.NoError(t, s.Publish(t.Context(), []event.Event{auditlog.Mint(time.Now().Add(-age), 0)}))
		settled(t, s)
	}
	verdict, err := v.backup(t, "_time:2d").archive().Verify(t.Context(), VerifyOptions{Keys: publicKeys(testKey), Now: time.Now().Add(2 * time.Hour), Kept: time.Now().Add(-30 * oneDay)})
	require.NoError(t, err)
	assert.Equal(t, "Removed", findings(verdict), "the day cannot have expired")
}
