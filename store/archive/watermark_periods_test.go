package archive

import (
	"bytes"
	"crypto/ed25519"
	"io"
	"net/http"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/test/framework/auditlog"
	"github.com/mintlog/mintlog/test/framework/victorialogs"
	"github.com/mintlog/mintlog/test/framework/wait"
)

// ofRound returns one of the three probes of a round with two kube-apiservers. Both arguments count from 1.
func (p *probedArchive) ofRound(round, position int64) event.Event {
	e := auditlog.At(p.probe(round), p.at(round).Add(time.Duration(position)*time.Millisecond))
	e.AuditID = coverage.Probe{Series: p.began.Unix(), Number: 3*(round-1) + position, Opens: position == 1, Closes: position == 3}.AuditID()
	return e
}

func (p *probedArchive) deliver(events ...event.Event) {
	require.NoError(p, p.stream.Publish(p.Context(), events))
	settled(p.T, p.stream)
}

func startProbed(t *testing.T) (*probedArchive, *Archiver) {
	t.Parallel()
	p := newProbedArchive(t)
	p.archive = New(victorialogs.Start(t).URL, DefaultCluster, victorialogs.FlushingClient())
	a, _ := startArchiver(t, ArchiverOptions{Archive: p.archive, Stream: p.stream, Own: attribution.Components([]string{proberUser})})
	return p, a
}

// Nothing is lost. The second kube-apiserver's log merely arrives a little later than the first one's.
func TestReplicasSignOnlyWholePeriods(t *testing.T) {
	p, a := startProbed(t)
	startArchiver(t, a.options)
	for round := int64(1); round <= 10; round++ {
		p.deliver(p.ofRound(round, 1), p.ofRound(round, 3))
		p.deliver(p.ofRound(round, 2))
	}
	require.True(t, covers(p.watermarks(), p.at(1), p.at(10)))
	rows := victorialogs.Rows(t, p.archive.base, "log_source:="+watermarkSource+" | stats count() rows, count_uniq(run) runs")
	assert.Equal(t, []map[string]string{{"rows": "10", "runs": "1"}}, rows)
}

func TestWatermarkGaugeStopsWithOneSilentServer(t *testing.T) {
	p, a := startProbed(t)
	p.deliver(p.ofRound(1, 1), p.ofRound(1, 2), p.ofRound(1, 3))
	var rest []event.Event
	for round := int64(2); round <= 100; round++ {
		rest = append(rest, p.ofRound(round, 1), p.ofRound(round, 3))
	}
	p.deliver(rest...)
	gauge := time.Unix(int64(testutil.ToFloat64(a.probes.newest)), 0)
	assert.WithinDuration(t, p.watermarks().End(), gauge, time.Minute, "MintlogWatermarkStale reads the gauge")

	var late []event.Event
	for round := int64(2); round <= 100; round++ {
		late = append(late, p.ofRound(round, 2))
	}
	p.deliver(late...)
	assert.True(t, covers(p.watermarks(), p.at(1), p.at(100)), "its log is read after all")
}

// kube-apiserver's clock is two hours fast for one probe. After its correction, the log is not read for 50 minutes.
func TestProbeFromAFastClockCoversNothingAhead(t *testing.T) {
	p, _ := startProbed(t)
	p.deliver(p.probe(1), auditlog.At(p.probe(2), p.at(2).Add(2*time.Hour)))
	assert.WithinDuration(t, time.Now(), p.watermarks().End(), maxClockLead)
	p.deliver(p.probe(3))
	p.deliver(p.probe(103), p.probe(104))
	known := coverage.Archive{Now: time.Now(), Installed: p.began, Retention: 30 * oneDay, Watermarks: p.watermarks(), Patience: 2 * time.Minute}
	covered := known.Coverage(p.at(10), p.at(100))
	assert.False(t, covered.Complete(), "probes 4 to 102 never arrived")
}

// VictoriaLogs is down for three hours around the end of the exported period. Nothing is lost.
func TestExportThatEndsInAnOutageProvesItsEnd(t *testing.T) {
	t.Parallel()
	p := newProbedArchive(t)
	until := time.Now().UTC().Truncate(oneDay).Add(-oneDay)
	p.began, p.archive = until.Add(-time.Hour), New(victorialogs.Start(t).URL, DefaultCluster, victorialogs.FlushingClient())
	o := ArchiverOptions{Archive: p.archive, Stream: p.stream, Own: attribution.Components([]string{proberUser})}
	_, stop := startArchiver(t, o)
	p.deliver(auditlog.At(mintEvent(0), p.began), p.probe(1))
	stop()
	var waiting []event.Event
	for number := int64(2); number <= 360; number++ {
		waiting = append(waiting, p.probe(number))
	}
	require.NoError(t, p.stream.Publish(t.Context(), waiting))
	startArchiver(t, o)
	wait.True(t, func() bool { return covers(p.watermarks(), p.at(1), p.at(359)) })
	rows := p.export(timeFilter(until.Add(-oneDay), until))
	verdict, err := VerifyExport(DefaultCluster, bytes.NewReader([]byte(rows)), later(VerifyOptions{Keys: publicKeys(testKey), Kept: until.Add(-oneDay), Until: until}))
	require.NoError(t, err)
	assert.Empty(t, verdict.Doubts)
}

func TestLostWatermarksAreSignedAgain(t *testing.T) {
	t.Parallel()
	p := newProbedArchive(t)
	p.start()
	p.deliver(p.probe(1), p.probe(2), p.probe(4))
	p.stop()
	p.start()
	p.pass(5)
	wait.Equal(t, []bool{true, false, true}, func() []bool { return []bool{p.coversAfter(1), p.coversAfter(2), p.coversAfter(4)} })
}

// 0.5.0 signed a probe that overtook another as a run of its own, and began a new run with each key.
func TestFragmentsOfRelease050(t *testing.T) {
	t.Parallel()
	const rounds, lost, rekeyed = 3000, 1000, 2000
	url, began := victorialogs.Start(t).URL, time.Now().UTC().Add(-2*oneDay).Truncate(time.Second)
	at := func(round int64) time.Time { return began.Add(time.Duration(round) * 30 * time.Second) }
	newKey := ed25519.NewKeyFromSeed(bytes.Repeat([]byte{9}, ed25519.SeedSize))
	key, whole := testKey, coverage.Run{Series: began.Unix(), First: 1, From: began}
	var lines [][]byte
	for round := int64(1); round <= rounds; round++ {
		fragment := coverage.Run{Series: whole.Series, First: 4*round - 1, Last: 4*round - 1}
		if round == rekeyed { // only a fragment joins the runs of the two keys
			key, fragment.First, fragment.Last = newKey, 4*round-3, 4*round
		}
		lines = append(lines, marshal(watermark{Run: fragment}.row(DefaultCluster, key, at(round))))
		if round == lost || round == rekeyed {
			whole.First, whole.From = 4*round+1, at(round+1)
			continue
		}
		whole.Last, whole.Until = 4*round, at(round)
		lines = append(lines, marshal(watermark{Run: whole}.row(DefaultCluster, key, at(round-1))))
	}
	require.NoError(t, New(url, DefaultCluster, nil).insert(t.Context(), compress(lines)))
	victorialogs.Flush(t, url)
	for name, c := range map[string]struct {
		from     time.Time
		keys     []ed25519.PublicKey
		holes    []time.Time
		mostRows int
	}{
		"all time":     {time.Time{}, publicKeys(testKey, newKey), []time.Time{at(lost - 1), at(rounds)}, 1500},
		"from a hole":  {at(lost), publicKeys(testKey, newKey), []time.Time{at(lost - 1), at(rounds)}, 1200},
		"recent time":  {at(rekeyed + 9), publicKeys(testKey, newKey), []time.Time{at(rounds)}, minWatermarkPage},
		"only one key": {at(lost + 9), publicKeys(testKey), []time.Time{at(rekeyed - 1)}, 400},
	} {
		t.Run(name, func(t *testing.T) {
			var rows lineCounter
			a := New(url, DefaultCluster, &http.Client{Transport: &rows})
			marks, err := a.Watermarks(t.Context(), c.from, func(key ed25519.PublicKey) bool { return hasKey(c.keys, key) })
			require.NoError(t, err)
			var holes []time.Time
			for _, hole := range marks.Holes() {
				holes = append(holes, hole.From)
			}
			assert.Equal(t, c.holes, holes)
			assert.LessOrEqual(t, int(rows), c.mostRows, "of %d rows", len(lines))
		})
	}
}

// A lineCounter is a transport that counts the lines of its responses.
type lineCounter int

func (c *lineCounter) RoundTrip(r *http.Request) (*http.Response, error) {
	response, err := http.DefaultTransport.RoundTrip(r)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	*c += lineCounter(bytes.Count(body, []byte("\n")))
	response.Body = io.NopCloser(bytes.NewReader(body))
	return response, err
}

func TestFilingTimes(t *testing.T) {
	period := func(first, last int) coverage.Run {
		return coverage.Run{First: int64(first), Last: int64(last), From: minute(first), Until: minute(last)}
	}
	for name, c := range map[string]struct {
		stored []coverage.Run
		want   []time.Time
	}{
		"stored":             {[]coverage.Run{period(1, 5), period(10, 100)}, nil},
		"extended":           {[]coverage.Run{period(10, 99)}, []time.Time{minute(99)}},
		"after an outage":    {[]coverage.Run{period(10, 20)}, []time.Time{minute(20), minute(100)}},
		"new":                {[]coverage.Run{period(1, 5)}, []time.Time{minute(10), minute(100)}},
		"a hole was closed":  {[]coverage.Run{period(10, 80), period(90, 100)}, []time.Time{minute(80), minute(100)}},
		"extended backwards": {[]coverage.Run{period(20, 100)}, []time.Time{minute(10), minute(100)}},
	} {
		t.Run(name, func(t *testing.T) { assert.Equal(t, c.want, filingTimes(period(10, 100), c.stored)) })
	}
}
