package writer

import (
	"bytes"
	"crypto/ed25519"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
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
	"github.com/mintlog/mintlog/store/stream"
	"github.com/mintlog/mintlog/test/framework/metrictest"
	"github.com/mintlog/mintlog/test/framework/victorialogs"
	"github.com/mintlog/mintlog/test/framework/wait"
)

// startProbedArchiver runs an archiver on an empty VictoriaLogs.
func startProbedArchiver(p *archivetest.ProbedArchive) {
	p.Archive = search.New(victorialogs.Start(p.T).URL, search.DefaultCluster, nil)
	_, p.Stop = startArchiver(p.T, Options{Archive: p.Archive, Stream: p.Stream, Batch: 2, Own: attribution.Components([]string{archivetest.ProberUser})})
}

func TestWatermark(t *testing.T) {
	t.Parallel()
	p := archivetest.NewProbedArchive(t)

	t.Run("follows the events before it", func(t *testing.T) {
		list := archivetest.Mints(0, 100)
		require.NoError(t, p.Stream.Publish(t.Context(), append(list, p.Probe(1))))
		startProbedArchiver(p)
		p.Pass(1)
		assert.Len(t, archivetest.Query(t, p.Archive, search.Query{}), len(list), "every event, and no probe")
		assert.True(t, p.CoversAfter(0))
		assert.False(t, p.CoversAfter(1))
	})

	t.Run("needs mintlog's own probe", func(t *testing.T) {
		client, impersonated, replayed := p.Probe(2), p.Probe(2), p.Probe(2)
		client.User.Username = "jane"
		impersonated.User.Username, impersonated.ImpersonatedUser = "root", &event.User{Username: archivetest.ProberUser}
		replayed.Source, replayed.StageTimestamp = format.ReplaySource, replayed.StageTimestamp.Add(time.Millisecond)
		p.Pass(3, client, impersonated, replayed)
		assert.False(t, p.CoversAfter(1))
		assert.False(t, p.CoversAfter(2))
	})

	t.Run("a late probe fills its hole", func(t *testing.T) {
		p.Pass(2)
		wait.True(t, func() bool { return p.CoversAfter(1) && p.CoversAfter(2) })
	})

	t.Run("an altered row neither counts nor hides the real one", func(t *testing.T) {
		forged := format.Watermark{Run: coverage.Run{Series: p.Began.Unix(), First: 1, Last: 3, From: p.Began, Until: p.At(3)}}.Row(search.DefaultCluster, archivetest.Key, p.At(3))
		forged["last"], forged["until"] = "90", format.FormatTime(p.At(90))
		require.NoError(t, p.Archive.Insert(t.Context(), vlogs.Compress([][]byte{format.MarshalLine(forged)})))
		wait.True(t, func() bool { return p.Export("last:=90") != "" })
		assert.Equal(t, p.At(3), p.Watermarks().End())
		assert.True(t, p.CoversAfter(1))
	})

	t.Run("a day takes less than 2 MiB even as JSON", func(t *testing.T) {
		perDay := int(timing.Day / coverage.ProbeInterval(time.Hour))
		for line := range strings.Lines(p.Export("log_source:=" + format.WatermarkSource)) {
			assert.Less(t, len(line)*perDay, 2<<20)
		}
	})

	t.Run("a restore leaves a hole if the stream is lost too", func(t *testing.T) {
		backup := p.Export("log_source:=" + format.WatermarkSource + " | delete _stream, _stream_id")
		p.Pass(4)
		archivetest.Settled(t, p.Stream)
		p.Stop()
		p.Stream = archivetest.OpenStream(p.T, p.TempDir())
		startProbedArchiver(p)
		require.NoError(t, p.Archive.Insert(t.Context(), vlogs.Compress([][]byte{[]byte(backup)})))
		p.Pass(5)
		p.Pass(6)
		assert.Equal(t, []bool{true, false, false, true}, []bool{p.CoversAfter(2), p.CoversAfter(3), p.CoversAfter(4), p.CoversAfter(5)})

		fromHole, err := p.Archive.Watermarks(t.Context(), p.At(4), func(ed25519.PublicKey) bool { return true })
		require.NoError(t, err)
		assert.False(t, archivetest.Covers(fromHole, p.At(4), p.At(4).Add(time.Second)))
	})
}

// Probes must not count as archived events, nor reach the projector, which counts all that it consumes.
func TestProbesAreNotCounted(t *testing.T) {
	t.Parallel()
	p := archivetest.NewProbedArchive(t)
	p.Archive = search.New(victorialogs.Start(t).URL, search.DefaultCluster, nil)
	a, _ := startArchiver(t, Options{Archive: p.Archive, Stream: p.Stream, Own: attribution.Components([]string{archivetest.ProberUser})})
	p.Pass(1)
	p.Pass(2, archivetest.MintEvent(0))
	archivetest.Settled(t, p.Stream)
	archived := func() float64 {
		return metrictest.Sum(t, a.options.Registerer.(prometheus.Gatherer), "mintlog_archive_acknowledged_total")
	}
	wait.True(t, func() bool { return archived() >= 2 })
	assert.EqualValues(t, 2, archived(), "the mint and its seal")
	for consumer, want := range map[stream.Consumer]int{stream.ProjectorEvents: 1, stream.ProjectorUnanswered: 0, stream.ProjectorIntents: 0} {
		_, waiting, err := p.Stream.Progress(t.Context(), consumer)
		require.NoError(t, err)
		assert.EqualValues(t, want, waiting, consumer)
	}
}

func TestExportEnd(t *testing.T) {
	t.Parallel()
	p := archivetest.NewProbedArchive(t)
	startProbedArchiver(p)
	mintAt := func(i int, at time.Time) event.Event {
		e := archivetest.MintEvent(i)
		e.RequestReceivedTimestamp, e.StageTimestamp = at, at
		return e
	}
	p.Pass(1, mintAt(0, p.At(1).Add(-time.Second)))
	p.Pass(2, mintAt(1, p.At(1).Add(time.Second)))
	p.Pass(4)
	before := func(at time.Time) string { return vlogs.TimeFilter(time.Time{}, at) }
	until := p.At(1).Add(10 * time.Second)
	for name, c := range map[string]struct {
		rows  string
		until time.Time
		want  []checker.Reason
	}{
		"whole":                {p.Export(before(until)), until, nil},
		"without --until":      {p.Export(before(p.At(1))), time.Time{}, nil},
		"cut off":              {p.Export(before(p.At(1))), until, []checker.Reason{checker.ReasonUnprovenEnd}},
		"without a last batch": {p.Export(before(p.At(1)) + " or log_source:=" + format.WatermarkSource), until, []checker.Reason{checker.ReasonUnprovenEnd}},
		"without watermarks":   {p.Export("-log_source:=" + format.WatermarkSource), until, []checker.Reason{checker.ReasonUnprovenEnd}},
		"a later end, forged":  {strings.ReplaceAll(p.Export("*"), `"until":"`+format.FormatTime(p.At(4)), `"until":"`+format.FormatTime(p.At(9))), p.At(8), []checker.Reason{checker.ReasonUnprovenEnd}},
		"with a lost probe":    {p.Export("*"), p.At(4), []checker.Reason{checker.ReasonNoProbe}},
	} {
		t.Run(name, func(t *testing.T) {
			o := checker.VerifyOptions{Keys: []ed25519.PublicKey{archivetest.Key.Public().(ed25519.PublicKey)}, Now: time.Now(), Until: c.until}
			verdict, err := checker.VerifyExport(search.DefaultCluster, bytes.NewReader([]byte(c.rows)), o)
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
