package archivetest

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"testing"

	"github.com/mintlog/mintlog/store/stream"
	"github.com/mintlog/mintlog/test/framework/streamtest"
	"github.com/mintlog/mintlog/test/framework/wait"
)

func OpenStream(t testing.TB, directory string) *stream.Stream {
	t.Helper()
	return streamtest.Open(t, stream.Options{Directory: directory})
}

// RunInBackground calls run in a goroutine. stop and the end of the test cancel its context and wait for it.
func RunInBackground(t testing.TB, run func(context.Context)) (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { run(ctx) })
	stop = func() {
		cancel()
		running.Wait()
	}
	t.Cleanup(stop)
	return stop
}

// Settled waits until nothing is on its way to the archive any more, whoever brings it: events first, which become batches.
func Settled(t testing.TB, s *stream.Stream) {
	t.Helper()
	for _, batches := range []bool{false, true} {
		wait.For(t, func() error {
			_, consumers, err := s.Inspect(t.Context())
			for _, c := range consumers {
				if strings.HasPrefix(string(c.Name), "archiver-") && (batches || c.Name != stream.ArchiverBatches) && int(c.Pending)+c.Unsettled > 0 {
					err = fmt.Errorf("%s has more", c.Name)
				}
			}
			return err
		})
	}
}
