package archive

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
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/stream"
	"github.com/mintlog/mintlog/test/framework/auditlog"
	"github.com/mintlog/mintlog/test/framework/metrictest"
	"github.com/mintlog/mintlog/test/framework/need"
	"github.com/mintlog/mintlog/test/framework/victorialogs"
	"github.com/mintlog/mintlog/test/framework/wait"
)

const proberUser = "system:serviceaccount:mintlog:projector"

// A probedArchive is an archiver whose probes are 30 seconds apart.
type probedArchive struct {
	*testing.T
	archive *Archive
	stream  *stream.Stream
	began   time.Time
	stop    func()
}

func newProbedArchive(t *testing.T) *probedArchive {
	need.Program(t, "victoria-logs")
	return &probedArchive{T: t, stream: openStream(t, t.TempDir()), began: time.Now().UTC().Add(-time.Hour).Truncate(5 * time.Minute)}
}

// start runs an archiver on an empty VictoriaLogs.
func (p *probedArchive) start() {
	p.archive = New(victorialogs.Start(p.T).URL, DefaultCluster, nil)
	_, p.stop = startArchiver(p.T, ArchiverOptions{Archive: p.archive, Stream: p.stream, Batch: 2, Own: attribution.Components([]string{proberUser})})
}

func (p *probedArchive) at(number int64) time.Time {
	return p.began.Add(time.Duration(number) * 30 * time.Second)
}

func (p *probedArchive) probe(number int64) event.Event {
	return event.Event{
		AuditID: coverage.Probe{Series: p.began.Unix(), Number: number, Opens: true, Closes: true}.AuditID(), Stage: event.ResponseComplete,
		Verb: "patch", RequestURI: "/api/v1/namespaces/mintlog/secrets/" + coverage.ProbeSecret + "?dryRun=All", User: event.User{Username: proberUser},
		ObjectRef: &event.ObjectRef{Resource: "secrets", Namespace: "mintlog", Name: coverage.ProbeSecret}, ResponseStatus: &event.ResponseStatus{Code: 404},
		RequestReceivedTimestamp: p.at(number), StageTimestamp: p.at(number),
	}
}

func (p *probedArchive) watermarks() coverage.Watermarks {
	w, err := p.archive.Watermarks(p.Context(), time.Time{}, func(key ed25519.PublicKey) bool { return key.Equal(testKey.Public()) })
	require.NoError(p, err)
	return w
}

// pass publishes events and then a probe, and waits for its watermark.
func (p *probedArchive) pass(number int64, before ...event.Event) {
	require.NoError(p, p.stream.Publish(p.Context(), append(before, p.probe(number))))
	wait.True(p.T, func() bool { return !p.watermarks().End().Before(p.at(number)) })
}

func (p *probedArchive) coversAfter(number int64) bool {
	return covers(p.watermarks(), p.at(number).Add(time.Second), p.at(number+1).Add(-time.Second))
}

func covers(w coverage.Watermarks, from, until time.Time) bool {
	_, isMissing := (&coverage.Coverage{Missing: w.Holes()}).Explain(from, until)
	return !isMissing
}

func (p *probedArchive) export(filter string) string {
	return victorialogs.Ask(p.T, p.archive.base, filter)
}

func TestWatermark(t *testing.T) {
	t.Parallel()
	p := newProbedArchive(t)

	t.Run("follows the events before it", func(t *testing.T) {
		list := mints(0, 100)
		require.NoError(t, p.stream.Publish(t.Context(), append(list, p.probe(1))))
		p.start()
		p.pass(1)
		assert.Len(t, query(t, p.archive, Query{}), len(list), "every event, and no probe")
		assert.True(t, p.coversAfter(0))
		assert.False(t, p.coversAfter(1))
	})

	t.Run("needs mintlog's own probe", func(t *testing.T) {
		client, impersonated, replayed := p.probe(2), p.probe(2), p.probe(2)
		client.User.Username = "jane"
		impersonated.User.Username, impersonated.ImpersonatedUser = "root", &event.User{Username: proberUser}
		replayed.Source, replayed.StageTimestamp = sourceArchive, replayed.StageTimestamp.Add(time.Millisecond)
		p.pass(3, client, impersonated, replayed)
		assert.False(t, p.coversAfter(1))
		assert.False(t, p.coversAfter(2))
	})

	t.Run("a late probe fills its hole", func(t *testing.T) {
		p.pass(2)
		wait.True(t, func() bool { return p.coversAfter(1) && p.coversAfter(2) })
	})

	t.Run("an altered row neither counts nor hides the real one", func(t *testing.T) {
		forged := watermark{Run: coverage.Run{Series: p.began.Unix(), First: 1, Last: 3, From: p.began, Until: p.at(3)}}.row(DefaultCluster, testKey, p.at(3))
		forged["last"], forged["until"] = "90", formatTime(p.at(90))
		require.NoError(t, p.archive.insert(t.Context(), compress([][]byte{marshal(forged)})))
		wait.True(t, func() bool { return p.export("last:=90") != "" })
		assert.Equal(t, p.at(3), p.watermarks().End())
		assert.True(t, p.coversAfter(1))
	})

	t.Run("a day takes less than 2 MiB even as JSON", func(t *testing.T) {
		perDay := int(oneDay / coverage.ProbeInterval(time.Hour))
		for line := range strings.Lines(p.export("log_source:=" + watermarkSource)) {
			assert.Less(t, len(line)*perDay, 2<<20)
		}
	})

	t.Run("a restore leaves a hole if the stream is lost too", func(t *testing.T) {
		backup := p.export("log_source:=" + watermarkSource + " | delete _stream, _stream_id")
		p.pass(4)
		settled(t, p.stream)
		p.stop()
		p.stream = openStream(p.T, p.TempDir())
		p.start()
		require.NoError(t, p.archive.insert(t.Context(), compress([][]byte{[]byte(backup)})))
		p.pass(5)
		p.pass(6)
		assert.Equal(t, []bool{true, false, false, true}, []bool{p.coversAfter(2), p.coversAfter(3), p.coversAfter(4), p.coversAfter(5)})

		fromHole, err := p.archive.Watermarks(t.Context(), p.at(4), func(ed25519.PublicKey) bool { return true })
		require.NoError(t, err)
		assert.False(t, covers(fromHole, p.at(4), p.at(4).Add(time.Second)))
	})
}

// Probes must not count as archived events, nor reach the projector, which counts all that it consumes.
func TestProbesAreNotCounted(t *testing.T) {
	t.Parallel()
	p := newProbedArchive(t)
	p.archive = New(victorialogs.Start(t).URL, DefaultCluster, nil)
	a, _ := startArchiver(t, ArchiverOptions{Archive: p.archive, Stream: p.stream, Own: attribution.Components([]string{proberUser})})
	p.pass(1)
	p.pass(2, mintEvent(0))
	settled(t, p.stream)
	archived := func() float64 {
		return metrictest.Sum(t, a.options.Registerer.(prometheus.Gatherer), "mintlog_archive_acknowledged_total")
	}
	wait.True(t, func() bool { return archived() >= 2 })
	assert.EqualValues(t, 2, archived(), "the mint and its seal")
	for consumer, want := range map[stream.Consumer]int{stream.ProjectorEvents: 1, stream.ProjectorUnanswered: 0, stream.ProjectorIntents: 0} {
		_, waiting, err := p.stream.Progress(t.Context(), consumer)
		require.NoError(t, err)
		assert.EqualValues(t, want, waiting, consumer)
	}
}

func TestExportEnd(t *testing.T) {
	t.Parallel()
	p := newProbedArchive(t)
	p.start()
	mintAt := func(i int, at time.Time) event.Event {
		e := mintEvent(i)
		e.RequestReceivedTimestamp, e.StageTimestamp = at, at
		return e
	}
	p.pass(1, mintAt(0, p.at(1).Add(-time.Second)))
	p.pass(2, mintAt(1, p.at(1).Add(time.Second)))
	p.pass(4)
	before := func(at time.Time) string { return timeFilter(time.Time{}, at) }
	until := p.at(1).Add(10 * time.Second)
	for name, c := range map[string]struct {
		rows  string
		until time.Time
		want  []Reason
	}{
		"whole":                {p.export(before(until)), until, nil},
		"without --until":      {p.export(before(p.at(1))), time.Time{}, nil},
		"cut off":              {p.export(before(p.at(1))), until, []Reason{ReasonUnprovenEnd}},
		"without a last batch": {p.export(before(p.at(1)) + " or log_source:=" + watermarkSource), until, []Reason{ReasonUnprovenEnd}},
		"without watermarks":   {p.export("-log_source:=" + watermarkSource), until, []Reason{ReasonUnprovenEnd}},
		"a later end, forged":  {strings.ReplaceAll(p.export("*"), `"until":"`+formatTime(p.at(4)), `"until":"`+formatTime(p.at(9))), p.at(8), []Reason{ReasonUnprovenEnd}},
		"with a lost probe":    {p.export("*"), p.at(4), []Reason{ReasonNoProbe}},
	} {
		t.Run(name, func(t *testing.T) {
			o := VerifyOptions{Keys: []ed25519.PublicKey{testKey.Public().(ed25519.PublicKey)}, Now: time.Now(), Until: c.until}
			verdict, err := VerifyExport(DefaultCluster, bytes.NewReader([]byte(c.rows)), o)
			require.NoError(t, err)
			var reasons []Reason
			for _, d := range verdict.Doubts {
				reasons = append(reasons, d.Reason)
			}
			assert.Equal(t, c.want, reasons)
			assert.Empty(t, verdict.Differences)
		})
	}
}

// Each export has one genuine watermark, which need not be the one that was filed at its end.
func TestExportWithOneWatermark(t *testing.T) {
	t.Parallel()
	v, s := startVictoriaLogs(t), openStream(t, t.TempDir())
	until := time.Now().UTC().Truncate(oneDay)
	since := until.Add(-2 * oneDay)
	startArchiver(t, ArchiverOptions{Archive: v.archive(), Stream: s})
	archiveMint := func(i int, at time.Time) []row {
		require.NoError(t, s.Publish(t.Context(), []event.Event{auditlog.At(mintEvent(i), at)}))
		settled(t, s)
		return export(t, v)
	}
	firstDay := archiveMint(0, since.Add(12*time.Hour))
	whole := archiveMint(1, until.Add(-12*time.Hour))
	heads, _, err := NewestSeals(t.Context(), s)
	require.NoError(t, err)
	atEnd := newestBatches(heads)
	daysLater := map[string]int{until.Format(time.DateOnly) + "/a": 1, until.Add(oneDay).Format(time.DateOnly) + "/b": 1}
	run := func(began time.Time, first int64, from time.Time) coverage.Run {
		return coverage.Run{Series: began.Unix(), First: first, Last: 9000, From: from, Until: until.Add(2 * oneDay)}
	}
	earlier, inside := since.Add(-oneDay), since.Add(time.Hour)
	for name, c := range map[string]struct {
		rows []row
		mark watermark
		want []Reason
	}{
		"whole":                           {whole, watermark{run(earlier, 1, earlier), atEnd}, nil},
		"without the last day":            {firstDay, watermark{run(earlier, 1, earlier), atEnd}, []Reason{ReasonUnprovenEnd}},
		"a later watermark hides the cut": {firstDay, watermark{run(earlier, 1, earlier), daysLater}, []Reason{ReasonUnprovenEnd}},
		"it begins in a hole":             {whole, watermark{run(earlier, 500, inside), atEnd}, []Reason{ReasonNoProbe}},
		"it begins before the upgrade":    {whole, watermark{run(inside, 2, inside.Add(time.Minute)), atEnd}, nil},
	} {
		t.Run(name, func(t *testing.T) {
			file := marshal(c.mark.row(DefaultCluster, testKey, until))
			for _, r := range c.rows {
				file = append(file, marshal(r)...)
			}
			verdict, err := VerifyExport(DefaultCluster, bytes.NewReader(file), later(VerifyOptions{Keys: publicKeys(testKey), Kept: since, Until: until}))
			require.NoError(t, err)
			var reasons []Reason
			for _, d := range verdict.Doubts {
				reasons = append(reasons, d.Reason)
			}
			assert.Equal(t, c.want, reasons)
			assert.Empty(t, verdict.Differences)
		})
	}
}
