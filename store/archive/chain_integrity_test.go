package archive

import (
	"encoding/base64"
	"encoding/json"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/test/framework/auditlog"
)

func TestRecordedHeads(t *testing.T) {
	t.Run("join keeps the newer head of each series", func(t *testing.T) {
		recorded := Heads{"advanced": {1, "old"}, "stale": {5, "new"}, "same": {2, "first"}, "only recorded": {1, "a"}}
		stored := Heads{"advanced": {3, "new"}, "stale": {4, "old"}, "same": {2, "second"}, "only stored": {1, "b"}}
		assert.Equal(t,
			Heads{"advanced": {3, "new"}, "stale": {5, "new"}, "same": {2, "first"}, "only recorded": {1, "a"}, "only stored": {1, "b"}},
			recorded.Join(stored))
	})
	t.Run("removing the newest batch is detected", func(t *testing.T) {
		s := newScenario(t)
		s.record()
		kept := len(s.rows)
		s.seal(testKey, auditlog.Mint(yesterday, 10))
		s.record()
		s.rows = s.rows[:kept]
		verdict, err := s.verify()
		require.NoError(t, err)
		assert.Equal(t, "Removed", findings(verdict))
	})
	t.Run("the oldest days are dropped at the limit", func(t *testing.T) {
		var heads Heads
		var series []string
		for day := range maxHeads + 2 {
			series = append(series, yesterday.AddDate(0, 0, day).Format(time.DateOnly)+"/series")
			heads = heads.Join(Heads{series[day]: {Number: 1}})
		}
		assert.Equal(t, series[2:], slices.Sorted(maps.Keys(heads)))
	})
}

func TestSealIntegrity(t *testing.T) {
	// replaceMiddleBatch swaps the second of three batches for one with other events, signed with the trusted key.
	replaceMiddleBatch := func(s *scenario) {
		s.record()
		var first Seal
		require.NoError(s.t, json.Unmarshal([]byte(s.rows[2][fieldSeal]), &first))
		s.chain.heads = Heads{first.Series: {first.Number, digestOf([]byte(s.rows[2][fieldSeal]))}}
		s.rows = slices.Delete(s.rows, 3, 6)
		s.seal(testKey, auditlog.Mint(yesterday, 10))
	}
	checkVerdicts(t, []verdictCase{
		{"batch replaced by a holder of the key", "Removed", replaceMiddleBatch},
		{"seal names the trusted key but is signed by another", "Inserted", func(s *scenario) {
			s.seal(otherKey, auditlog.At(auditlog.Mint(yesterday, 10), yesterday.Add(time.Millisecond)))
			s.rows[len(s.rows)-1][fieldKey] = base64.StdEncoding.EncodeToString(publicKeys(testKey)[0])
		}},
		{"character moved from a field's value to its name", "Altered", func(s *scenario) {
			agent := s.rows[3]["userAgent"]
			delete(s.rows[3], "userAgent")
			s.rows[3]["userAgent"+agent[:1]] = agent[1:]
		}},
	})
}
