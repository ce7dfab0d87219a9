package gap

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

func TestGapsOfSeveralNodes(t *testing.T) {
	from := time.Date(2026, time.March, 20, 0, 0, 0, 0, time.UTC)
	on := func(node string) Gap {
		return Gap{Source: "file:audit.log", Node: node, From: from, Until: from.Add(time.Minute)}
	}

	t.Run("do not cover each other", func(t *testing.T) {
		assert.False(t, on("cp-1").Covers(on("cp-2")))
		assert.True(t, on("cp-1,cp-2").Covers(on("cp-2")))
		assert.True(t, on("").Covers(on("cp-2")), "an earlier release recorded it")
	})
	t.Run("with one start are one open record that names both", func(t *testing.T) {
		closed := on("cp-1")
		closed.ClosedAt = from
		assert.Equal(t, closed, closed.FoundAgain(on("cp-1")))
		assert.Equal(t, on("cp-1,cp-2"), closed.FoundAgain(on("cp-2")))
		assert.Equal(t, on("cp-1,cp-2"), on("cp-1").Join(on("cp-2")))
	})
}
