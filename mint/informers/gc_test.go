package informers

import (
	"context"
	"runtime/debug"
	"runtime/metrics"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/mintlog/mintlog/test/framework/wait"
)

func TestGCHeadroom(t *testing.T) {
	defer debug.SetGCPercent(debug.SetGCPercent(100))
	percent := func() uint64 {
		sample := []metrics.Sample{{Name: "/gc/gogc:percent"}}
		metrics.Read(sample)
		return sample[0].Value.Uint64()
	}
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	watch := func() {
		for range watchesPerBaseHeap {
			excludeFromGCHeadroom(ctx)
		}
	}
	t.Setenv("GOGC", "100")
	watch()
	assert.EqualValues(t, 100, percent())
	t.Setenv("GOGC", "")
	watch()
	assert.EqualValues(t, 50, percent())
	stop()
	wait.Equal(t, 100, percent)
}
