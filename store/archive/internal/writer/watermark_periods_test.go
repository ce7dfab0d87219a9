package writer

import (
	"bytes"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/store/archive/internal/archivetest"
	"github.com/mintlog/mintlog/store/archive/internal/checker"
	"github.com/mintlog/mintlog/store/archive/internal/format"
	"github.com/mintlog/mintlog/store/archive/internal/search"
	"github.com/mintlog/mintlog/store/archive/internal/timing"
	"github.com/mintlog/mintlog/store/archive/internal/vlogs"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/test/framework/auditlog"
	"github.com/mintlog/mintlog/test/framework/victorialogs"
	"github.com/mintlog/mintlog/test/framework/wait"
)

func startProbed(t *testing.T) (*archivetest.ProbedArchive, *Archiver) {
	t.Parallel()
	p := archivetest.NewProbedArchive(t)
	p.Archive = search.New(victorialogs.Start(t).URL, search.DefaultCluster, victorialogs.FlushingClient())
	a, _ := startArchiver(t, Options{Archive: p.Archive, Stream: p.Stream, Own: attribution.Components([]string{archivetest.ProberUser})})
	return p, a
}

// Nothing is lost. The second kube-apiserver's log merely arrives a little later than the first one's.
func TestReplicasSignOnlyWholePeriods(t *testing.T) {
	p, a := startProbed(t)
	startArchiver(t, a.options)
	for round := int64(1); round <= 10; round++ {
		p.Deliver(p.OfRound(round, 1), p.OfRound(round, 3))
		p.Deliver(p.OfRound(round, 2))
	}
	require.True(t, archivetest.Covers(p.Watermarks(), p.At(1), p.At(10)))
	rows := victorialogs.Rows(t, p.Archive.URL, "log_source:="+format.WatermarkSource+" | stats count() rows, count_uniq(run) runs")
	assert.Equal(t, []map[string]string{{"rows": "10", "runs": "1"}}, rows)
}

func TestWatermarkGaugeStopsWithOneSilentServer(t *testing.T) {
	p, a := startProbed(t)
	p.Deliver(p.OfRound(1, 1), p.OfRound(1, 2), p.OfRound(1, 3))
	var rest []event.Event
	for round := int64(2); round <= 100; round++ {
		rest = append(rest, p.OfRound(round, 1), p.OfRound(round, 3))
	}
	p.Deliver(rest...)
	gauge := time.Unix(int64(testutil.ToFloat64(a.probes.newest)), 0)
	assert.WithinDuration(t, p.Watermarks().End(), gauge, time.Minute, "MintlogWatermarkStale reads the gauge")

	var late []event.Event
	for round := int64(2); round <= 100; round++ {
		late = append(late, p.OfRound(round, 2))
	}
	p.Deliver(late...)
	assert.True(t, archivetest.Covers(p.Watermarks(), p.At(1), p.At(100)), "its log is read after all")
}

// kube-apiserver's clock is two hours fast for one probe. After its correction, the log is not read for 50 minutes.
func TestProbeFromAFastClockCoversNothingAhead(t *testing.T) {
	p, _ := startProbed(t)
	p.Deliver(p.Probe(1), auditlog.At(p.Probe(2), p.At(2).Add(2*time.Hour)))
	assert.WithinDuration(t, time.Now(), p.Watermarks().End(), coverage.MaxClockLead)
	p.Deliver(p.Probe(3))
	p.Deliver(p.Probe(103), p.Probe(104))
	known := coverage.Archive{Now: time.Now(), Installed: p.Began, Retention: 30 * timing.Day, Watermarks: p.Watermarks(), Patience: 2 * time.Minute}
	covered := known.Coverage(p.At(10), p.At(100))
	assert.False(t, covered.Complete(), "probes 4 to 102 never arrived")
}

// VictoriaLogs is down for three hours around the end of the exported period. Nothing is lost.
func TestExportThatEndsInAnOutageProvesItsEnd(t *testing.T) {
	t.Parallel()
	p := archivetest.NewProbedArchive(t)
	until := time.Now().UTC().Truncate(timing.Day).Add(-timing.Day)
	p.Began, p.Archive = until.Add(-time.Hour), search.New(victorialogs.Start(t).URL, search.DefaultCluster, victorialogs.FlushingClient())
	o := Options{Archive: p.Archive, Stream: p.Stream, Own: attribution.Components([]string{archivetest.ProberUser})}
	_, stop := startArchiver(t, o)
	p.Deliver(auditlog.At(archivetest.MintEvent(0), p.Began), p.Probe(1))
	stop()
	var waiting []event.Event
	for number := int64(2); number <= 360; number++ {
		waiting = append(waiting, p.Probe(number))
	}
	require.NoError(t, p.Stream.Publish(t.Context(), waiting))
	startArchiver(t, o)
	wait.True(t, func() bool { return archivetest.Covers(p.Watermarks(), p.At(1), p.At(359)) })
	rows := p.Export(vlogs.TimeFilter(until.Add(-timing.Day), until))
	verdict, err := checker.VerifyExport(search.DefaultCluster, bytes.NewReader([]byte(rows)), archivetest.Later(checker.VerifyOptions{Keys: archivetest.PublicKeys(archivetest.Key), Kept: until.Add(-timing.Day), Until: until}))
	require.NoError(t, err)
	assert.Empty(t, verdict.Doubts)
}

func TestLostWatermarksAreSignedAgain(t *testing.T) {
	t.Parallel()
	p := archivetest.NewProbedArchive(t)
	startProbedArchiver(p)
	p.Deliver(p.Probe(1), p.Probe(2), p.Probe(4))
	p.Stop()
	startProbedArchiver(p)
	p.Pass(5)
	wait.Equal(t, []bool{true, false, true}, func() []bool { return []bool{p.CoversAfter(1), p.CoversAfter(2), p.CoversAfter(4)} })
}

func TestFilingTimes(t *testing.T) {
	period := func(first, last int) coverage.Run {
		return coverage.Run{First: int64(first), Last: int64(last), From: archivetest.Minute(first), Until: archivetest.Minute(last)}
	}
	for name, c := range map[string]struct {
		stored []coverage.Run
		want   []time.Time
	}{
		"stored":             {[]coverage.Run{period(1, 5), period(10, 100)}, nil},
		"extended":           {[]coverage.Run{period(10, 99)}, []time.Time{archivetest.Minute(99)}},
		"after an outage":    {[]coverage.Run{period(10, 20)}, []time.Time{archivetest.Minute(20), archivetest.Minute(100)}},
		"new":                {[]coverage.Run{period(1, 5)}, []time.Time{archivetest.Minute(10), archivetest.Minute(100)}},
		"a hole was closed":  {[]coverage.Run{period(10, 80), period(90, 100)}, []time.Time{archivetest.Minute(80), archivetest.Minute(100)}},
		"extended backwards": {[]coverage.Run{period(20, 100)}, []time.Time{archivetest.Minute(10), archivetest.Minute(100)}},
	} {
		t.Run(name, func(t *testing.T) { assert.Equal(t, c.want, filingTimes(period(10, 100), c.stored)) })
	}
}
