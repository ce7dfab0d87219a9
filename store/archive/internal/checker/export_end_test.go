package checker_test

import (
	"bytes"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/store/archive/internal/archivetest"
	"github.com/mintlog/mintlog/store/archive/internal/checker"
	"github.com/mintlog/mintlog/store/archive/internal/format"
	"github.com/mintlog/mintlog/store/archive/internal/search"
	"github.com/mintlog/mintlog/store/archive/internal/timing"
	"github.com/mintlog/mintlog/store/archive/internal/writer"
	"github.com/mintlog/mintlog/store/archive/internal/writertest"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/test/framework/auditlog"
)

// Each export has one genuine watermark, which need not be the one that was filed at its end.
func TestExportWithOneWatermark(t *testing.T) {
	t.Parallel()
	v, s := archivetest.StartVictoriaLogs(t), archivetest.OpenStream(t, t.TempDir())
	until := time.Now().UTC().Truncate(timing.Day)
	since := until.Add(-2 * timing.Day)
	writertest.Start(t, writer.Options{Archive: v.Archive(), Stream: s})
	archiveMint := func(i int, at time.Time) []format.Row {
		require.NoError(t, s.Publish(t.Context(), []event.Event{auditlog.At(archivetest.MintEvent(i), at)}))
		archivetest.Settled(t, s)
		return archivetest.Export(t, v)
	}
	firstDay := archiveMint(0, since.Add(12*time.Hour))
	whole := archiveMint(1, until.Add(-12*time.Hour))
	heads, _, err := writer.NewestSeals(t.Context(), s)
	require.NoError(t, err)
	atEnd := format.NewestBatches(heads, until)
	daysLater := map[string]int{until.Format(time.DateOnly) + "/a": 1, until.Add(timing.Day).Format(time.DateOnly) + "/b": 1}
	run := func(began time.Time, first int64, from time.Time) coverage.Run {
		return coverage.Run{Series: began.Unix(), First: first, Last: 9000, From: from, Until: until.Add(2 * timing.Day)}
	}
	earlier, inside := since.Add(-timing.Day), since.Add(time.Hour)
	for name, c := range map[string]struct {
		rows []format.Row
		mark format.Watermark
		want []checker.Reason
	}{
		"whole":                           {whole, format.Watermark{Run: run(earlier, 1, earlier), Batches: atEnd}, nil},
		"without the last day":            {firstDay, format.Watermark{Run: run(earlier, 1, earlier), Batches: atEnd}, []checker.Reason{checker.ReasonUnprovenEnd}},
		"a later watermark hides the cut": {firstDay, format.Watermark{Run: run(earlier, 1, earlier), Batches: daysLater}, []checker.Reason{checker.ReasonUnprovenEnd}},
		"it begins in a hole":             {whole, format.Watermark{Run: run(earlier, 500, inside), Batches: atEnd}, []checker.Reason{checker.ReasonNoProbe}},
		"it begins before the upgrade":    {whole, format.Watermark{Run: run(inside, 2, inside.Add(time.Minute)), Batches: atEnd}, nil},
	} {
		t.Run(name, func(t *testing.T) {
			file := format.MarshalLine(c.mark.Row(search.DefaultCluster, archivetest.Key, until))
			for _, r := range c.rows {
				file = append(file, format.MarshalLine(r)...)
			}
			verdict, err := checker.VerifyExport(search.DefaultCluster, bytes.NewReader(file), archivetest.Later(checker.VerifyOptions{Keys: archivetest.PublicKeys(archivetest.Key), Kept: since, Until: until}))
			require.NoError(t, err)
			var reasons []checker.Reason
			for _, d := range verdict.Doubts {
				reasons = append(reasons, d.Reason)
			}
			assert.Equal(t, c.want, reasons)
			assert.Empty(t, verdict.Differences)
		})
	}
}
