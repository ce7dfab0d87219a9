package archive

import (
	"bytes"
	"crypto/ed25519"
	"encoding/json"
	"io"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/stream"
	"github.com/mintlog/mintlog/test/framework/auditlog"
)

// An archived is a log of two namespaces and two days, exported as VictoriaLogs has it. It can be changed at will, which
// VictoriaLogs itself cannot.
type archived struct {
	rows  []row
	heads Heads
}

func archiveTwoDays(t *testing.T) (*victoriaLogs, *archived) {
	t.Helper()
	v, s := startVictoriaLogs(t), openStream(t, t.TempDir())
	for day := range 2 {
		noon := time.Now().UTC().Truncate(24*time.Hour).AddDate(0, 0, -day-1).Add(12 * time.Hour)
		list := auditlog.Mints(noon, 100*day, 100*day+20)
		for i := range 10 {
			list[2*i].ObjectRef.Namespace = "tenant-beta"
		}
		require.NoError(t, s.Publish(t.Context(), list))
	}
	startArchiver(t, ArchiverOptions{Archive: v.archive(), Stream: s, Batch: 5})
	settled(t, s)
	heads, _, err := NewestSeals(t.Context(), s)
	require.NoError(t, err)
	require.Len(t, heads, 2)
	return v, &archived{export(t, v), heads}
}

// export is what a query of VictoriaLogs answers.
func export(t *testing.T, v *victoriaLogs) []row {
	t.Helper()
	v.show()
	answer, err := http.PostForm(v.URL+"/select/logsql/query", url.Values{"query": {`_stream:{log_source=~"audit_log|mintlog_seal"}`}})
	require.NoError(t, err)
	defer answer.Body.Close()
	var rows []row
	require.NoError(t, readRows(answer.Body, func(r row) error {
		rows = append(rows, maps.Clone(r))
		return nil
	}))
	return rows
}

func (a *archived) verify(t *testing.T, keys ...ed25519.PublicKey) Verdict {
	t.Helper()
	var text bytes.Buffer
	for _, r := range a.rows {
		require.NoError(t, json.NewEncoder(&text).Encode(r))
	}
	if keys == nil {
		keys = []ed25519.PublicKey{testKey.Public().(ed25519.PublicKey)}
	}
	verdict, err := VerifyExport(DefaultCluster, bytes.NewReader(text.Bytes()), later(VerifyOptions{Keys: keys, Heads: a.heads}))
	require.NoError(t, err)
	return verdict
}

// later looks when all has long arrived.
func later(o VerifyOptions) VerifyOptions {
	o.Now, o.Tell = time.Now().Add(time.Hour), func(string, int) {}
	return o
}

// changed is a copy that somebody has had in his hands.
func (a *archived) changed(change func(rows []row) []row) *archived {
	copied := make([]row, len(a.rows))
	for i, r := range a.rows {
		copied[i] = maps.Clone(r)
	}
	return &archived{change(copied), a.heads}
}

func isSeal(r row) bool { return r["log_source"] == sealSource }

func TestWhatSomebodyDidToTheArchiveIsNamedByNamespaceAndTime(t *testing.T) {
	t.Parallel()
	v, whole := archiveTwoDays(t)
	verdict := whole.verify(t)
	assert.Empty(t, verdict.Differences)
	assert.Equal(t, 40, verdict.Rows)
	assert.Equal(t, 8, verdict.Batches)
	assert.Zero(t, verdict.Unsigned)
	asked, err := v.archive().Verify(t.Context(), later(VerifyOptions{Keys: []ed25519.PublicKey{testKey.Public().(ed25519.PublicKey)}, Heads: whole.heads}))
	require.NoError(t, err)
	assert.Equal(t, verdict, asked, "VictoriaLogs itself is checked alike")

	at := slices.IndexFunc(whole.rows, func(r row) bool {
		return r[fieldNamespace] == "tenant-beta" && r[fieldTime] > verdict.Last.Format(time.DateOnly) // not where the export starts
	})
	victim := whole.rows[at]
	when, err := readTime(victim, fieldTime)
	require.NoError(t, err)
	f := func(change func(rows []row) []row, want ...Difference) {
		t.Helper()
		assert.Equal(t, want, whole.changed(change).verify(t).Differences)
	}
	f(func(rows []row) []row { return slices.Delete(rows, at, at+1) }, Difference{Removed, "tenant-beta", when, when, 1, false})
	for name := range victim {
		if name != "_stream_id" && name != "log_source" && name != fieldCluster && name != fieldTime && name != fieldBatch && name != fieldNamespace {
			f(func(rows []row) []row { rows[at][name] += "x"; return rows }, Difference{Altered, "tenant-beta", when, when, 1, false})
		}
	}
	f(func(rows []row) []row { rows[at]["more"] = "x"; return rows }, Difference{Altered, "tenant-beta", when, when, 1, false})
	moved := when.Add(time.Microsecond)
	f(func(rows []row) []row { rows[at][fieldTime] = moved.Format(time.RFC3339Nano); return rows },
		Difference{Removed, "tenant-beta", when, when, 1, false}, Difference{Inserted, "tenant-beta", moved, moved, 1, false})
	other := slices.IndexFunc(whole.rows, func(r row) bool { return !isSeal(r) && r[fieldBatch] != victim[fieldBatch] })
	f(func(rows []row) []row { rows[at][fieldBatch] = rows[other][fieldBatch]; return rows },
		Difference{Inserted, "tenant-beta", when, when, 1, false}, Difference{Removed, "tenant-beta", when, when, 1, false})
	f(func(rows []row) []row {
		added := maps.Clone(rows[at])
		added[fieldNamespace], added[fieldTime] = "tenant-new", moved.Format(time.RFC3339Nano)
		return append(rows, added)
	}, Difference{Inserted, "tenant-new", moved, moved, 1, false})
	f(func(rows []row) []row { return append(rows, rows[at]) }) // sent twice after a crash
}

func TestABatchADayAndTheNewestOfAllAreMissed(t *testing.T) {
	t.Parallel()
	_, whole := archiveTwoDays(t)
	seal := func(series string, number string) row {
		i := slices.IndexFunc(whole.rows, func(r row) bool { return r[fieldSeries] == series && r[fieldNumber] == number })
		require.GreaterOrEqual(t, i, 0)
		return whole.rows[i]
	}
	days := slices.Sorted(maps.Keys(whole.heads))
	without := func(gone func(row) bool) Verdict {
		return whole.changed(func(rows []row) []row { return slices.DeleteFunc(rows, gone) }).verify(t)
	}
	for _, number := range []string{"1", "2", "4"} {
		batch := seal(days[1], number)[fieldBatch]
		verdict := without(func(r row) bool { return r[fieldBatch] == batch })
		require.Len(t, verdict.Differences, 1, number)
		assert.Equal(t, Removed, verdict.Differences[0].Fault)
		assert.Equal(t, dayOf(days[1]), verdict.Differences[0].First.Format(time.DateOnly))
		assert.Equal(t, 35, verdict.Rows)
	}
	verdict := without(func(r row) bool { return strings.HasPrefix(r[fieldTime], dayOf(days[1])) })
	require.Len(t, verdict.Differences, 1, "a whole day")
	assert.Equal(t, dayOf(days[1]), verdict.Differences[0].First.Format(time.DateOnly))
	assert.Empty(t, without(func(r row) bool { return strings.HasPrefix(r[fieldTime], dayOf(days[0])) }).Differences,
		"the oldest days go as VictoriaLogs forgets them")
}

func TestASealOfAnotherKeySealsNothingAndAKeyOfBeforeStillDoes(t *testing.T) {
	t.Parallel()
	_, whole := archiveTwoDays(t)
	mine, _, err := ed25519.GenerateKey(nil)
	require.NoError(t, err)
	assert.Empty(t, whole.verify(t, mine).Differences)
	assert.Zero(t, whole.verify(t, mine).Rows)
	assert.Empty(t, whole.verify(t, mine, testKey.Public().(ed25519.PublicKey)).Differences, "both are valid")
}

func TestWhatIsOlderThanTheFirstSealIsUnsignedAndNoFault(t *testing.T) {
	t.Parallel()
	v, s := startVictoriaLogs(t), openStream(t, t.TempDir())
	old := mints(0, 30)
	require.NoError(t, insert(t, v.archive(), old))
	v.insertForeign(mints(40, 45)...)
	startArchiver(t, ArchiverOptions{Archive: v.archive(), Stream: s})
	require.NoError(t, s.Publish(t.Context(), mints(100, 110)))
	settled(t, s)
	verify := func() Verdict {
		verdict, err := v.archive().Verify(t.Context(), later(VerifyOptions{Keys: []ed25519.PublicKey{testKey.Public().(ed25519.PublicKey)}}))
		require.NoError(t, err)
		return verdict
	}
	verdict := verify()
	assert.Empty(t, verdict.Differences)
	assert.Equal(t, 35, verdict.Unsigned)
	assert.Equal(t, 10, verdict.Rows)
	assert.WithinDuration(t, time.Now(), verdict.Since, time.Minute)

	forged := auditlog.Mint(time.Now().Add(time.Second), 1)
	require.NoError(t, insert(t, v.archive(), []event.Event{forged}))
	v.show()
	require.Len(t, verify().Differences, 1)
	assert.Equal(t, Inserted, verify().Differences[0].Fault)
}

func TestAStreamThatWasMadeAnewBeginsAnotherSeries(t *testing.T) {
	t.Parallel()
	v := startVictoriaLogs(t)
	heads := Heads{}
	for life := range 2 {
		s, err := stream.Open(t.Context(), stream.Options{Directory: t.TempDir()})
		require.NoError(t, err)
		_, stop := startArchiver(t, ArchiverOptions{Archive: v.archive(), Stream: s})
		require.NoError(t, s.Publish(t.Context(), mints(100*life, 100*life+10)))
		settled(t, s)
		newest, _, err := NewestSeals(t.Context(), s)
		require.NoError(t, err)
		heads = heads.Join(newest)
		stop()
		require.NoError(t, s.Close())
	}
	assert.Len(t, heads, 2)
	verdict, err := v.archive().Verify(t.Context(), later(VerifyOptions{Keys: []ed25519.PublicKey{testKey.Public().(ed25519.PublicKey)}, Heads: heads}))
	require.NoError(t, err)
	assert.Empty(t, verdict.Differences)
	assert.Equal(t, 20, verdict.Rows)
}

func TestAnExportThatIsNoneSaysWhere(t *testing.T) {
	_, err := VerifyExport(DefaultCluster, io.NewSectionReader(strings.NewReader("{}\nhunter2\n"), 0, 11), later(VerifyOptions{}))
	require.ErrorContains(t, err, "row 2 of the export")
	assert.NotContains(t, err.Error(), "hunter2")
}

func TestWhoHasTheKeyAndReplacesABatchIsFoundOutByWhatIsKeptElsewhere(t *testing.T) {
	t.Parallel()
	_, whole := archiveTwoDays(t)
	series := slices.Max(slices.Collect(maps.Keys(whole.heads)))
	verdict := whole.changed(func(rows []row) []row {
		at := slices.IndexFunc(rows, func(r row) bool { return r[fieldSeries] == series && r[fieldNumber] == "4" })
		s, err := parseSeal(rows[at])
		require.NoError(t, err)
		rows = slices.DeleteFunc(rows, func(r row) bool { return r[fieldBatch] == s.Batch && !isSeal(r) })
		s.Rows = nil
		last, err := readTime(whole.rows[at], fieldTime)
		require.NoError(t, err)
		signed, _ := s.row(testKey, last)
		return append(slices.DeleteFunc(rows, func(r row) bool { return r[fieldBatch] == s.Batch }), signed)
	}).verify(t)
	require.Len(t, verdict.Differences, 1)
	assert.Equal(t, Removed, verdict.Differences[0].Fault)
}

func TestADayIsReadInSeveralQuestionsEachRowOnce(t *testing.T) {
	t.Parallel()
	v := startVictoriaLogs(t)
	day := time.Now().UTC().Truncate(24*time.Hour).AddDate(0, 0, -1)
	var list []event.Event
	for n := range 100 {
		list = append(list, auditlog.Mint(day.Add(time.Duration(n)*14*time.Minute), n))
	}
	list = append(list, auditlog.At(mintEvent(1000), day.Add(24*time.Hour-time.Microsecond)), auditlog.At(mintEvent(1001), day.Add(24*time.Hour)))
	require.NoError(t, insert(t, v.archive(), list))
	v.show()
	for _, together := range []int{1, 7, 1000} {
		seen := map[string]int{}
		require.NoError(t, v.archive().day(t.Context(), day, unbatchedRows, together, func(r row) error { seen[r[fieldEventID]]++; return nil }, func() error { return nil }))
		assert.Len(t, seen, 101)
		for _, times := range seen {
			assert.Equal(t, 1, times)
		}
	}
}
