package checker_test

import (
	"crypto/ed25519"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/internal/change"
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
	"github.com/mintlog/mintlog/test/framework/auditlog"
	"github.com/mintlog/mintlog/test/framework/victorialogs"
)

func TestVerifyChangeRows(t *testing.T) {
	t.Parallel()
	v, s := archivetest.StartVictoriaLogs(t), archivetest.OpenStream(t, t.TempDir())
	late := archivetest.MintOf("late", 201)
	writertest.Start(t, writertest.Deriving(v.Archive(), s))
	for _, events := range [][]event.Event{{archivetest.MintOf("minted", 201), archivetest.Committed(late)}, {late}} {
		require.NoError(t, s.Publish(t.Context(), events))
		writertest.Derived(t, v, s)
	}
	backfilled := writertest.Derived(t, v, s)
	live, all := change.Span{From: archivetest.ChangeEpoch, Until: backfilled.Until}, victorialogs.Rows(t, v.URL, "* | delete _stream, _stream_id")
	_, stranger, err := ed25519.GenerateKey(nil)
	require.NoError(t, err)

	// Each case gets a tenant with a copy of the archive, in which edit replaces the newest row of one credential.
	tenant := uint32(0)
	var gaps []gap.Gap
	check := func(name, credential string, span change.Span, edit func(change.Row) []change.Row, want ...string) {
		t.Run(name, func(t *testing.T) {
			tenant++
			a := v.Archive().WithAccess(vlogs.Access{Tenant: vlogs.Tenant{Account: tenant}})
			var lines [][]byte
			for _, r := range all {
				rows := []change.Row{maps.Clone(r)}
				if r["credential"] == credential+".app" && r["operation"] == "mint" {
					rows = edit(rows[0])
				}
				for _, r := range rows {
					lines = append(lines, format.MarshalLine(r))
				}
			}
			require.NoError(t, a.Insert(t.Context(), vlogs.Compress(lines)))
			verdict, err := checker.Verify(t.Context(), a, checker.VerifyOptions{Keys: []ed25519.PublicKey{archivetest.Key.Public().(ed25519.PublicKey)}, Now: time.Now(), Own: archivetest.MintServer, ChangeRows: span, Gaps: gaps})
			require.NoError(t, err)
			var got []string
			for _, d := range verdict.Differences {
				assert.Equal(t, checker.Difference{Fault: d.Fault, Namespace: "tenant-acme", First: d.First, Last: d.Last, Rows: 1, ChangeRows: true}, d)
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
			if copied["user"], copied["_time"] = "ivan", format.FormatTime(at); key != nil {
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
	check("forged", "minted", live, forged(archivetest.ChangeEpoch, nil), "Inserted")
	check("forged on a day without events", "minted", live, forged(archivetest.ChangeEpoch.Add(-2*timing.Day), nil), "Inserted")
	check("signed by a stranger", "minted", live, forged(time.Now().Add(time.Hour), stranger), "UnknownKey")
	copied := func(times int) func(change.Row) []change.Row {
		return func(r change.Row) []change.Row { return slices.Repeat([]change.Row{r}, times) }
	}
	check("inserted twice", "minted", live, copied(2))
	check("copied many times", "minted", live, copied(500), "ChangeRows")
	check("removed", "minted", live, removed, "Removed")
	check("removed correction", "late", live, removed, "ChangeRows")
	check("not backfilled", "minted", backfilled, removed, "ChangeRows")
	check("skipped by the backfill", "minted", change.Span{From: backfilled.From, Until: backfilled.Until, Skipped: archivetest.ChangeEpoch}, removed, "unwritten")
	check("sealed after the announcement", "minted", change.Span{From: archivetest.ChangeEpoch, Until: archivetest.ChangeEpoch}, removed, "unwritten")
	check("no announcement", "minted", change.Span{}, removed, "unwritten")
	restored := archivetest.ChangeEpoch.Add(150 * time.Second)
	gaps = []gap.Gap{{Source: gap.Archive + "restore", From: restored, Until: restored.Add(time.Hour), AcceptedAt: time.Now()}}
	check("lost in a restore", "minted", live, removed)
}

// The events fill several windows, and pairs of them span the windows' bounds and a midnight.
func TestVerifyReadsEachRowOnce(t *testing.T) {
	t.Parallel()
	v := archivetest.StartVictoriaLogs(t)
	const mints = checker.RowsTogether + 500
	start := time.Now().UTC().Truncate(timing.Day).Add(-2*timing.Day - 1000*time.Second)
	var events []event.Event
	var lines [][]byte
	for i := range mints {
		e := auditlog.At(auditlog.Mint(start, i), start.Add(time.Duration(i)*time.Second))
		events = append(events, e, auditlog.Commit(e, []time.Duration{70 * time.Second, -4 * time.Second}[i%2]))
		r := change.First(search.DefaultCluster, attribution.NewChange(attribution.Record{Event: e, Class: attribution.Classify(&e, archivetest.MintServer)}))
		if r.Sign(archivetest.Key); i%1000 != 500 {
			lines = append(lines, format.MarshalLine(r))
		}
	}
	require.NoError(t, writer.Import(t.Context(), v.Archive(), archivetest.Key, events))
	for some := range slices.Chunk(lines, 2000) {
		require.NoError(t, v.Archive().Insert(t.Context(), vlogs.Compress(some)))
	}
	counter := &archivetest.Spy{}
	verdict := archivetest.VerifyRows(t, counter.Archive(v), change.Span{From: start, Until: time.Now()})
	assert.EqualValues(t, len(events)+len(lines), counter.Rows.Load())
	assert.Equal(t, len(lines), verdict.ChangeRows)
	assert.Equal(t, "Removed", archivetest.Findings(verdict))
	removed := 0
	for _, d := range verdict.Differences {
		removed += d.Rows
	}
	assert.Equal(t, mints-len(lines), removed)
}
