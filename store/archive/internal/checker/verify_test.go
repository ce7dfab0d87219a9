package checker_test

import (
	"bytes"
	"crypto/ed25519"
	"encoding/json"
	"io"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/store/archive/internal/archivetest"
	"github.com/mintlog/mintlog/store/archive/internal/checker"
	"github.com/mintlog/mintlog/store/archive/internal/format"
	"github.com/mintlog/mintlog/store/archive/internal/search"
	"github.com/mintlog/mintlog/store/archive/internal/writer"
	"github.com/mintlog/mintlog/store/archive/internal/writertest"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/stream"
	"github.com/mintlog/mintlog/test/framework/auditlog"
)

// An archived is a log of two namespaces and two days, exported as VictoriaLogs has it. It can be changed at will, which
// VictoriaLogs itself cannot.
type archived struct {
	rows  []format.Row
	heads format.Heads
}

func archiveTwoDays(t *testing.T) (*archivetest.VictoriaLogs, *archived) {
	t.Helper()
	v, s := archivetest.StartVictoriaLogs(t), archivetest.OpenStream(t, t.TempDir())
	for day := range 2 {
		noon := time.Now().UTC().Truncate(24*time.Hour).AddDate(0, 0, -day-1).Add(12 * time.Hour)
		list := auditlog.Mints(noon, 100*day, 100*day+20)
		for i := range 10 {
			list[2*i].ObjectRef.Namespace = "tenant-beta"
		}
		require.NoError(t, s.Publish(t.Context(), list))
	}
	writertest.Start(t, writer.Options{Archive: v.Archive(), Stream: s, Batch: 5})
	archivetest.Settled(t, s)
	heads, _, err := writer.NewestSeals(t.Context(), s)
	require.NoError(t, err)
	require.Len(t, heads, 2)
	return v, &archived{archivetest.Export(t, v), heads}
}

func (a *archived) verify(t *testing.T, keys ...ed25519.PublicKey) checker.Verdict {
	t.Helper()
	var text bytes.Buffer
	for _, r := range a.rows {
		require.NoError(t, json.NewEncoder(&text).Encode(r))
	}
	if keys == nil {
		keys = []ed25519.PublicKey{archivetest.Key.Public().(ed25519.PublicKey)}
	}
	verdict, err := checker.VerifyExport(search.DefaultCluster, bytes.NewReader(text.Bytes()), archivetest.Later(checker.VerifyOptions{Keys: keys, Heads: a.heads}))
	require.NoError(t, err)
	return verdict
}

// changed is a copy that somebody has had in his hands.
func (a *archived) changed(change func(rows []format.Row) []format.Row) *archived {
	copied := make([]format.Row, len(a.rows))
	for i, r := range a.rows {
		copied[i] = maps.Clone(r)
	}
	return &archived{change(copied), a.heads}
}

func isSeal(r format.Row) bool { return r["log_source"] == format.SealSource }

func TestWhatSomebodyDidToTheArchiveIsNamedByNamespaceAndTime(t *testing.T) {
	t.Parallel()
	v, whole := archiveTwoDays(t)
	verdict := whole.verify(t)
	assert.Empty(t, verdict.Differences)
	assert.Equal(t, 40, verdict.Rows)
	assert.Equal(t, 8, verdict.Batches)
	assert.Zero(t, verdict.Unsigned)
	asked, err := checker.Verify(t.Context(), v.Archive(), archivetest.Later(checker.VerifyOptions{Keys: []ed25519.PublicKey{archivetest.Key.Public().(ed25519.PublicKey)}, Heads: whole.heads}))
	require.NoError(t, err)
	assert.Equal(t, verdict, asked, "VictoriaLogs itself is checked alike")

	at := slices.IndexFunc(whole.rows, func(r format.Row) bool {
		return r[format.FieldNamespace] == "tenant-beta" && r[format.FieldTime] > verdict.Last.Format(time.DateOnly) // not where the export starts
	})
	victim := whole.rows[at]
	when, err := format.ReadTime(victim, format.FieldTime)
	require.NoError(t, err)
	f := func(change func(rows []format.Row) []format.Row, want ...checker.Difference) {
		t.Helper()
		assert.Equal(t, want, whole.changed(change).verify(t).Differences)
	}
	f(func(rows []format.Row) []format.Row { return slices.Delete(rows, at, at+1) }, checker.Difference{Fault: checker.Removed, Namespace: "tenant-beta", First: when, Last: when, Rows: 1})
	for name := range victim {
		if name != "_stream_id" && name != "log_source" && name != format.FieldCluster && name != format.FieldTime && name != format.FieldBatch && name != format.FieldNamespace {
			f(func(rows []format.Row) []format.Row { rows[at][name] += "x"; return rows }, checker.Difference{Fault: checker.Altered, Namespace: "tenant-beta", First: when, Last: when, Rows: 1})
		}
	}
	f(func(rows []format.Row) []format.Row { rows[at]["more"] = "x"; return rows }, checker.Difference{Fault: checker.Altered, Namespace: "tenant-beta", First: when, Last: when, Rows: 1})
	moved := when.Add(time.Microsecond)
	f(func(rows []format.Row) []format.Row {
		rows[at][format.FieldTime] = moved.Format(time.RFC3339Nano)
		return rows
	},
		checker.Difference{Fault: checker.Removed, Namespace: "tenant-beta", First: when, Last: when, Rows: 1}, checker.Difference{Fault: checker.Inserted, Namespace: "tenant-beta", First: moved, Last: moved, Rows: 1})
	other := slices.IndexFunc(whole.rows, func(r format.Row) bool { return !isSeal(r) && r[format.FieldBatch] != victim[format.FieldBatch] })
	f(func(rows []format.Row) []format.Row {
		rows[at][format.FieldBatch] = rows[other][format.FieldBatch]
		return rows
	},
		checker.Difference{Fault: checker.Inserted, Namespace: "tenant-beta", First: when, Last: when, Rows: 1}, checker.Difference{Fault: checker.Removed, Namespace: "tenant-beta", First: when, Last: when, Rows: 1})
	f(func(rows []format.Row) []format.Row {
		added := maps.Clone(rows[at])
		added[format.FieldNamespace], added[format.FieldTime] = "tenant-new", moved.Format(time.RFC3339Nano)
		return append(rows, added)
	}, checker.Difference{Fault: checker.Inserted, Namespace: "tenant-new", First: moved, Last: moved, Rows: 1})
	f(func(rows []format.Row) []format.Row { return append(rows, rows[at]) }) // sent twice after a crash
}

func TestABatchADayAndTheNewestOfAllAreMissed(t *testing.T) {
	t.Parallel()
	_, whole := archiveTwoDays(t)
	seal := func(series string, number string) format.Row {
		i := slices.IndexFunc(whole.rows, func(r format.Row) bool { return r[format.FieldSeries] == series && r[format.FieldNumber] == number })
		require.GreaterOrEqual(t, i, 0)
		return whole.rows[i]
	}
	days := slices.Sorted(maps.Keys(whole.heads))
	without := func(gone func(format.Row) bool) checker.Verdict {
		return whole.changed(func(rows []format.Row) []format.Row { return slices.DeleteFunc(rows, gone) }).verify(t)
	}
	for _, number := range []string{"1", "2", "4"} {
		batch := seal(days[1], number)[format.FieldBatch]
		verdict := without(func(r format.Row) bool { return r[format.FieldBatch] == batch })
		require.Len(t, verdict.Differences, 1, number)
		assert.Equal(t, checker.Removed, verdict.Differences[0].Fault)
		assert.Equal(t, format.SeriesDay(days[1]), verdict.Differences[0].First.Format(time.DateOnly))
		assert.Equal(t, 35, verdict.Rows)
	}
	verdict := without(func(r format.Row) bool { return strings.HasPrefix(r[format.FieldTime], format.SeriesDay(days[1])) })
	require.Len(t, verdict.Differences, 1, "a whole day")
	assert.Equal(t, format.SeriesDay(days[1]), verdict.Differences[0].First.Format(time.DateOnly))
	assert.Empty(t, without(func(r format.Row) bool { return strings.HasPrefix(r[format.FieldTime], format.SeriesDay(days[0])) }).Differences,
		"the oldest days go as VictoriaLogs forgets them")
}

func TestASealOfAnotherKeySealsNothingAndAKeyOfBeforeStillDoes(t *testing.T) {
	t.Parallel()
	_, whole := archiveTwoDays(t)
	mine, _, err := ed25519.GenerateKey(nil)
	require.NoError(t, err)
	assert.Empty(t, whole.verify(t, mine).Differences)
	assert.Zero(t, whole.verify(t, mine).Rows)
	assert.Empty(t, whole.verify(t, mine, archivetest.Key.Public().(ed25519.PublicKey)).Differences, "both are valid")
}

func TestWhatIsOlderThanTheFirstSealIsUnsignedAndNoFault(t *testing.T) {
	t.Parallel()
	v, s := archivetest.StartVictoriaLogs(t), archivetest.OpenStream(t, t.TempDir())
	old := archivetest.Mints(0, 30)
	require.NoError(t, archivetest.Insert(t, v.Archive(), old))
	v.InsertForeign(archivetest.Mints(40, 45)...)
	writertest.Start(t, writer.Options{Archive: v.Archive(), Stream: s})
	require.NoError(t, s.Publish(t.Context(), archivetest.Mints(100, 110)))
	archivetest.Settled(t, s)
	verify := func() checker.Verdict {
		verdict, err := checker.Verify(t.Context(), v.Archive(), archivetest.Later(checker.VerifyOptions{Keys: []ed25519.PublicKey{archivetest.Key.Public().(ed25519.PublicKey)}}))
		require.NoError(t, err)
		return verdict
	}
	verdict := verify()
	assert.Empty(t, verdict.Differences)
	assert.Equal(t, 35, verdict.Unsigned)
	assert.Equal(t, 10, verdict.Rows)
	assert.WithinDuration(t, time.Now(), verdict.Since, time.Minute)

	forged := auditlog.Mint(time.Now().Add(time.Second), 1)
	require.NoError(t, archivetest.Insert(t, v.Archive(), []event.Event{forged}))
	v.Show()
	require.Len(t, verify().Differences, 1)
	assert.Equal(t, checker.Inserted, verify().Differences[0].Fault)
}

func TestAStreamThatWasMadeAnewBeginsAnotherSeries(t *testing.T) {
	t.Parallel()
	v := archivetest.StartVictoriaLogs(t)
	heads := format.Heads{}
	for life := range 2 {
		s, err := stream.Open(t.Context(), stream.Options{Directory: t.TempDir()})
		require.NoError(t, err)
		_, stop := writertest.Start(t, writer.Options{Archive: v.Archive(), Stream: s})
		require.NoError(t, s.Publish(t.Context(), archivetest.Mints(100*life, 100*life+10)))
		archivetest.Settled(t, s)
		newest, _, err := writer.NewestSeals(t.Context(), s)
		require.NoError(t, err)
		heads = heads.Join(newest)
		stop()
		require.NoError(t, s.Close())
	}
	assert.Len(t, heads, 2)
	verdict, err := checker.Verify(t.Context(), v.Archive(), archivetest.Later(checker.VerifyOptions{Keys: []ed25519.PublicKey{archivetest.Key.Public().(ed25519.PublicKey)}, Heads: heads}))
	require.NoError(t, err)
	assert.Empty(t, verdict.Differences)
	assert.Equal(t, 20, verdict.Rows)
}

func TestAnExportThatIsNoneSaysWhere(t *testing.T) {
	_, err := checker.VerifyExport(search.DefaultCluster, io.NewSectionReader(strings.NewReader("{}\nhunter2\n"), 0, 11), archivetest.Later(checker.VerifyOptions{}))
	require.ErrorContains(t, err, "row 2 of the export")
	assert.NotContains(t, err.Error(), "hunter2")
}

func TestWhoHasTheKeyAndReplacesABatchIsFoundOutByWhatIsKeptElsewhere(t *testing.T) {
	t.Parallel()
	_, whole := archiveTwoDays(t)
	series := slices.Max(slices.Collect(maps.Keys(whole.heads)))
	verdict := whole.changed(func(rows []format.Row) []format.Row {
		at := slices.IndexFunc(rows, func(r format.Row) bool { return r[format.FieldSeries] == series && r[format.FieldNumber] == "4" })
		s, err := format.ParseSeal(rows[at])
		require.NoError(t, err)
		rows = slices.DeleteFunc(rows, func(r format.Row) bool { return r[format.FieldBatch] == s.Batch && !isSeal(r) })
		s.Rows = nil
		last, err := format.ReadTime(whole.rows[at], format.FieldTime)
		require.NoError(t, err)
		signed, _ := format.SealRow(s, archivetest.Key, last)
		return append(slices.DeleteFunc(rows, func(r format.Row) bool { return r[format.FieldBatch] == s.Batch }), signed)
	}).verify(t)
	require.Len(t, verdict.Differences, 1)
	assert.Equal(t, checker.Removed, verdict.Differences[0].Fault)
}

func TestADayIsReadInSeveralQuestionsEachRowOnce(t *testing.T) {
	t.Parallel()
	v := archivetest.StartVictoriaLogs(t)
	day := time.Now().UTC().Truncate(24*time.Hour).AddDate(0, 0, -1)
	var list []event.Event
	for n := range 100 {
		list = append(list, auditlog.Mint(day.Add(time.Duration(n)*14*time.Minute), n))
	}
	list = append(list, auditlog.At(archivetest.MintEvent(1000), day.Add(24*time.Hour-time.Microsecond)), auditlog.At(archivetest.MintEvent(1001), day.Add(24*time.Hour)))
	require.NoError(t, archivetest.Insert(t, v.Archive(), list))
	v.Show()
	for _, together := range []int{1, 7, 1000} {
		seen := map[string]int{}
		require.NoError(t, checker.ReadDay(t.Context(), v.Archive(), day, checker.UnbatchedRows, together, func(r format.Fields) error { seen[r.Get(format.FieldEventID)]++; return nil }, func() error { return nil }))
		assert.Len(t, seen, 101)
		for _, times := range seen {
			assert.Equal(t, 1, times)
		}
	}
}
