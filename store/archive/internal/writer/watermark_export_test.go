package writer

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/store/archive/internal/archivetest"
	"github.com/mintlog/mintlog/store/archive/internal/checker"
	"github.com/mintlog/mintlog/store/archive/internal/search"
	"github.com/mintlog/mintlog/store/archive/internal/timing"
	"github.com/mintlog/mintlog/store/archive/internal/vlogs"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/test/framework/auditlog"
)

// The archiver is down from the evening of day 0 until day 4, and nothing is lost. Its next watermark is filed on day 0.
func TestExportThatEndsInAnOutageOfDays(t *testing.T) {
	t.Parallel()
	day := func(n int) time.Time { return time.Now().UTC().Truncate(timing.Day).AddDate(0, 0, n-5) }
	for name, daysWithChanges := range map[string][]int{
		"changes on every day":         {0, 1, 2, 3},
		"none on the day of its start": {-1, 1, 2, 3},
		"none before the outage":       {1, 2, 3},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := archivetest.NewProbedArchive(t)
			p.Began, p.Archive = day(1).Add(-time.Hour), archivetest.StartVictoriaLogs(t).Archive()
			o := Options{Archive: p.Archive, Stream: p.Stream, Own: attribution.Components([]string{archivetest.ProberUser})}
			_, stop := startArchiver(t, o)
			p.Deliver(p.Probe(1))
			stop()
			var backlog []event.Event
			for i, n := range daysWithChanges {
				backlog = append(backlog, auditlog.At(archivetest.MintEvent(i), day(n).Add(23*time.Hour+30*time.Minute)))
			}
			require.NoError(t, p.Stream.Publish(t.Context(), append(backlog, auditlog.At(p.Probe(2), day(4)))))
			startArchiver(t, o)
			archivetest.Settled(t, p.Stream)

			isProven := func(rowsUntil, until time.Time) bool {
				rows := p.Export(vlogs.TimeFilter(day(-1), rowsUntil))
				options := checker.VerifyOptions{Keys: archivetest.PublicKeys(archivetest.Key), Kept: day(-1), Until: until}
				verdict, err := checker.VerifyExport(search.DefaultCluster, strings.NewReader(rows), archivetest.Later(options))
				require.NoError(t, err)
				assert.Empty(t, verdict.Differences)
				return !strings.Contains(archivetest.Findings(verdict), string(checker.ReasonUnprovenEnd))
			}
			for n := 1; n <= 3; n++ {
				assert.True(t, isProven(day(n), day(n)), "complete until day %d", n)
				assert.False(t, isProven(day(n), day(n+1)), "without day %d", n)
			}
		})
	}
}
