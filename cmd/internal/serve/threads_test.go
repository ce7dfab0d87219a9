package serve

import (
	goruntime "runtime"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestThreadsAreRaisedOnlyOnSmallNodesWithoutALimit(t *testing.T) {
	defer goruntime.GOMAXPROCS(goruntime.GOMAXPROCS(0))
	for name, c := range map[string]struct {
		variable             string
		cores, threads, want int
	}{
		"small node": {"", 2, 2, minThreads},
		"large node": {"", 16, 16, 16},
		"CPU limit":  {"", 16, 2, 2},
		"GOMAXPROCS": {"2", 2, 2, 2},
	} {
		t.Setenv("GOMAXPROCS", c.variable)
		goruntime.GOMAXPROCS(c.threads)
		raiseThreads(c.cores)
		assert.Equal(t, c.want, goruntime.GOMAXPROCS(0), name)
	}
}
