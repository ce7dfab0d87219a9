package checker_test

import (
	"encoding/base64"
	"encoding/json"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/store/archive/internal/archivetest"
	"github.com/mintlog/mintlog/store/archive/internal/format"
	"github.com/mintlog/mintlog/test/framework/auditlog"
)

func TestRecordedHeads(t *testing.T) {
	t.Run("join keeps the newer head of each series", func(t *testing.T) {
		recorded := format.Heads{"advanced": {Number: 1, Digest: "old"}, "stale": {Number: 5, Digest: "new"}, "same": {Number: 2, Digest: "first"}, "only recorded": {Number: 1, Digest: "a"}}
		stored := format.Heads{"advanced": {Number: 3, Digest: "new"}, "stale": {Number: 4, Digest: "old"}, "same": {Number: 2, Digest: "second"}, "only stored": {Number: 1, Digest: "b"}}
		assert.Equal(t,
			format.Heads{"advanced": {Number: 3, Digest: "new"}, "stale": {Number: 5, Digest: "new"}, "same": {Number: 2, Digest: "first"}, "only recorded": {Number: 1, Digest: "a"}, "only stored": {Number: 1, Digest: "b"}},
			recorded.Join(stored))
	})
	t.Run("removing the newest batch is detected", func(t *testing.T) {
		s := newScenario(t)
		s.record()
		kept := len(s.rows)
		s.seal(archivetest.Key, auditlog.Mint(archivetest.Yesterday, 10))
		s.record()
		s.rows = s.rows[:kept]
		verdict, err := s.verify()
		require.NoError(t, err)
		assert.Equal(t, "Removed", archivetest.Findings(verdict))
	})
	t.Run("the oldest days are dropped at the limit", func(t *testing.T) {
		var heads format.Heads
		var series []string
		for day := range format.MaxHeads + 2 {
			series = append(series, archivetest.Yesterday.AddDate(0, 0, day).Format(time.DateOnly)+"/series")
			heads = heads.Join(format.Heads{series[day]: {Number: 1}})
		}
		assert.Equal(t, series[2:], slices.Sorted(maps.Keys(heads)))
	})
}

func TestSealIntegrity(t *testing.T) {
	// replaceMiddleBatch swaps the second of three batches for one with other events, signed with the trusted key.
	replaceMiddleBatch := func(s *scenario) {
		s.record()
		var first format.Seal
		require.NoError(s.t, json.Unmarshal([]byte(s.rows[2][format.FieldSeal]), &first))
		s.chain.Heads = format.Heads{first.Series: {Number: first.Number, Digest: format.TextDigest([]byte(s.rows[2][format.FieldSeal]))}}
		s.rows = slices.Delete(s.rows, 3, 6)
		s.seal(archivetest.Key, auditlog.Mint(archivetest.Yesterday, 10))
	}
	checkVerdicts(t, []verdictCase{
		{"batch replaced by a holder of the key", "Removed", replaceMiddleBatch},
		{"seal names the trusted key but is signed by another", "Inserted", func(s *scenario) {
			s.seal(archivetest.OtherKey, auditlog.At(auditlog.Mint(archivetest.Yesterday, 10), archivetest.Yesterday.Add(time.Millisecond)))
			s.rows[len(s.rows)-1][format.FieldKey] = base64.StdEncoding.EncodeToString(archivetest.PublicKeys(archivetest.Key)[0])
		}},
		{"character moved from a field's value to its name", "Altered", func(s *scenario) {
			agent := s.rows[3]["userAgent"]
			delete(s.rows[3], "userAgent")
			s.rows[3]["userAgent"+agent[:1]] = agent[1:]
		}},
	})
}
