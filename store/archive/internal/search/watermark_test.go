package search_test

import (
	"bytes"
	"crypto/ed25519"
	"io"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/store/archive/internal/archivetest"
	"github.com/mintlog/mintlog/store/archive/internal/format"
	"github.com/mintlog/mintlog/store/archive/internal/search"
	"github.com/mintlog/mintlog/store/archive/internal/timing"
	"github.com/mintlog/mintlog/store/archive/internal/vlogs"
	"github.com/mintlog/mintlog/test/framework/victorialogs"
)

// 0.5.0 signed a probe that overtook another as a run of its own, and began a new run with each key.
func TestFragmentsOfRelease050(t *testing.T) {
	t.Parallel()
	const rounds, lost, rekeyed = 3000, 1000, 2000
	url, began := victorialogs.Start(t).URL, time.Now().UTC().Add(-2*timing.Day).Truncate(time.Second)
	at := func(round int64) time.Time { return began.Add(time.Duration(round) * 30 * time.Second) }
	newKey := ed25519.NewKeyFromSeed(bytes.Repeat([]byte{9}, ed25519.SeedSize))
	key, whole := archivetest.Key, coverage.Run{Series: began.Unix(), First: 1, From: began}
	var lines [][]byte
	for round := int64(1); round <= rounds; round++ {
		fragment := coverage.Run{Series: whole.Series, First: 4*round - 1, Last: 4*round - 1}
		if round == rekeyed { // only a fragment joins the runs of the two keys
			key, fragment.First, fragment.Last = newKey, 4*round-3, 4*round
		}
		lines = append(lines, format.MarshalLine(format.Watermark{Run: fragment}.Row(search.DefaultCluster, key, at(round))))
		if round == lost || round == rekeyed {
			whole.First, whole.From = 4*round+1, at(round+1)
			continue
		}
		whole.Last, whole.Until = 4*round, at(round)
		lines = append(lines, format.MarshalLine(format.Watermark{Run: whole}.Row(search.DefaultCluster, key, at(round-1))))
	}
	require.NoError(t, search.New(url, search.DefaultCluster, nil).Insert(t.Context(), vlogs.Compress(lines)))
	victorialogs.Flush(t, url)
	for name, c := range map[string]struct {
		from     time.Time
		keys     []ed25519.PublicKey
		holes    []time.Time
		mostRows int
	}{
		"all time":     {time.Time{}, archivetest.PublicKeys(archivetest.Key, newKey), []time.Time{at(lost - 1), at(rounds)}, 1500},
		"from a hole":  {at(lost), archivetest.PublicKeys(archivetest.Key, newKey), []time.Time{at(lost - 1), at(rounds)}, 1200},
		"recent time":  {at(rekeyed + 9), archivetest.PublicKeys(archivetest.Key, newKey), []time.Time{at(rounds)}, search.MinWatermarkPage},
		"only one key": {at(lost + 9), archivetest.PublicKeys(archivetest.Key), []time.Time{at(rekeyed - 1)}, 400},
	} {
		t.Run(name, func(t *testing.T) {
			var rows lineCounter
			a := search.New(url, search.DefaultCluster, &http.Client{Transport: &rows})
			marks, err := a.Watermarks(t.Context(), c.from, func(key ed25519.PublicKey) bool { return format.HasKey(c.keys, key) })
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
