package admin

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/mintlog/mintlog/mint/doctor"
)

func TestFailStreamCheck(t *testing.T) {
	skipped := func() []doctor.Result {
		return []doctor.Result{{Check: "pods", Verdict: doctor.OK}, {Check: "stream", Verdict: doctor.OK, Skipped: true}}
	}
	t.Run("without a failure", func(t *testing.T) {
		results := skipped()
		failStreamCheck(results, nil)
		assert.Equal(t, skipped(), results)
	})
	t.Run("with an unreachable stream", func(t *testing.T) {
		results := skipped()
		failStreamCheck(results, assert.AnError)
		assert.Equal(t, skipped()[0], results[0])
		assert.Equal(t, doctor.Fail, results[1].Verdict)
		assert.False(t, results[1].Skipped)
		assert.Equal(t, assert.AnError.Error(), results[1].Findings[0].Seen)
	})
}
