package writer

import (
	"bytes"
	"encoding/json"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/internal/change"
	"github.com/mintlog/mintlog/store/archive/internal/archivetest"
	"github.com/mintlog/mintlog/store/archive/internal/format"
	"github.com/mintlog/mintlog/store/archive/internal/search"
	"github.com/mintlog/mintlog/store/archive/internal/vlogs"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/test/framework/auditlog"
	"github.com/mintlog/mintlog/test/framework/need"
)

// trickyText is dense in what ends a JSON string or looks like a row's identity.
func trickyText(random *rand.Rand) string {
	parts := []string{`"`, `\`, `\"`, `\\`, "{", "}", "[", "]", ",", ":", "a", "\n", "\x00", "\xff", "\u2028", "𝄞", `\u0022`, `"eventID":"x"`, `"change_id":"x"`}
	var text strings.Builder
	for range random.IntN(24) {
		text.WriteString(parts[random.IntN(len(parts))])
	}
	return text.String()
}

// generatedBatch returns the lines of sealed events and of change rows.
func generatedBatch(t *testing.T, random *rand.Rand) [][]byte {
	var entries []format.Entry
	var changes [][]byte
	for i := range 40 {
		e := archivetest.AnyEvent(random)
		e.AuditID, e.UserAgent, e.RequestURI = trickyText(random)+strconv.Itoa(i), trickyText(random), trickyText(random)
		e.Annotations = map[string]string{trickyText(random): trickyText(random), format.FieldEventID: trickyText(random)}
		encoded, err := format.NewEntry(search.DefaultCluster, e.Identity(), archivetest.MintServer, &e)
		require.NoError(t, err)
		entries = append(entries, encoded)

		mint := archivetest.MintEvent(i)
		mint.AuditID, mint.User.Username, mint.UserAgent = e.AuditID, trickyText(random), e.UserAgent
		r := change.First(search.DefaultCluster, attribution.NewChange(attribution.Record{Event: mint, Class: attribution.Classify(&mint, archivetest.MintServer)}))
		for _, r["revision"] = range []string{"1", "2"} {
			changes = append(changes, format.MarshalLine(r))
		}
	}
	_, lines, err := (&format.Sealer{Cluster: search.DefaultCluster, Key: archivetest.Key}).Seal(entries)
	require.NoError(t, err)
	return append(lines, changes...)
}

func TestGeneratedBatches(t *testing.T) {
	t.Parallel()
	t.Run("each line has the identity that a JSON decoder finds", func(t *testing.T) {
		for seed := range uint64(need.Rounds(4, 40)) {
			lines := generatedBatch(t, rand.New(rand.NewPCG(seed, 0)))
			scanned, err := decompress(vlogs.Compress(lines))
			require.NoError(t, err, "seed %d", seed)
			require.Equal(t, len(lines), len(scanned), "seed %d", seed)
			for _, line := range lines {
				var decoded struct {
					EventID, Revision string
					ChangeID          string `json:"change_id"`
				}
				require.NoError(t, json.Unmarshal(line, &decoded))
				identity := decoded.EventID
				if decoded.ChangeID != "" {
					identity = change.Identity(decoded.ChangeID, decoded.Revision)
				}
				require.True(t, bytes.Equal(line, scanned[identity]), "seed %d: %.300s", seed, line)
			}
		}
	})
	t.Run("a truncated line is an error, and a damaged one does not panic", func(t *testing.T) {
		random := rand.New(rand.NewPCG(0, 0))
		for _, line := range generatedBatch(t, random) {
			truncated := line[:1+random.IntN(len(line)-2)]
			_, err := decompress(vlogs.Compress([][]byte{truncated}))
			require.Error(t, err, "%.300s", truncated)
			for range 20 {
				damaged := slices.Insert(slices.Clone(line), random.IntN(len(line)), []byte(trickyText(random))...)
				require.NotPanics(t, func() { lineIdentity(damaged) }, "%.300s", damaged)
			}
		}
	})
}

func TestChainRestart(t *testing.T) {
	t.Parallel()
	const batches = 40 // the chain forgets old identities at every 32nd
	s := archivetest.OpenStream(t, t.TempDir())
	newChain := func() *chain { return &chain{stream: s, cluster: search.DefaultCluster, key: archivetest.Key} }
	first := newChain()
	for i := range batches {
		require.NoError(t, first.append(t.Context(), entriesOf(t, archivetest.Mints(i, i+1))))
	}
	t.Run("seals no event of the last batches again", func(t *testing.T) {
		restarted := newChain()
		require.NoError(t, restarted.append(t.Context(), entriesOf(t, archivetest.Mints(0, batches))))
		assert.EqualValues(t, batches, restarted.sequence)
	})
	t.Run("keeps the time from which probes are required", func(t *testing.T) {
		restarted := newChain()
		require.NoError(t, restarted.follow(t.Context()))
		require.NotZero(t, first.requiredFrom)
		assert.WithinDuration(t, first.requiredFrom, restarted.requiredFrom, 0)
	})
}

func TestPartlyStoredBatch(t *testing.T) {
	t.Parallel()
	v, s := archivetest.StartVictoriaLogs(t), archivetest.OpenStream(t, t.TempDir())
	list, stopped := archivetest.Mints(0, 300), &chain{stream: s, cluster: search.DefaultCluster, key: archivetest.Key}
	require.NoError(t, stopped.follow(t.Context()))
	entries := entriesOf(t, list)
	e, lines, err := stopped.seal(entries)
	require.NoError(t, err)
	require.NoError(t, stopped.publish(t.Context(), e, lines, entries))
	require.NoError(t, v.Archive().Insert(t.Context(), vlogs.Compress(lines[:100])))
	v.Show()

	startArchiver(t, Options{Archive: v.Archive(), Stream: s})
	archivetest.Settled(t, s)
	assert.Equal(t, len(list), v.CountRows())
	assert.ElementsMatch(t, auditlog.Identities(list), auditlog.Identities(archivetest.Query(t, v.Archive(), search.Query{})))
}
