// Package suite has the tests of a package share what is dear to start.
package suite

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"slices"
	"strconv"
	"sync"
	"syscall"
	"testing"
)

// A server is what tests share.
type server interface{ Stop() error }

// interrupted ends when somebody presses Ctrl+C; a second time that ends the process as ever.
var interrupted, release = signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)

func init() { context.AfterFunc(interrupted, release) }

var (
	mutex   sync.Mutex
	started []server
)

// Share returns what gives all tests of a package the same server: the first that asks starts it, and Main stops it. ctx
// ends with an interrupt.
func Share[T server](start func(ctx context.Context) (T, error)) func() T {
	return sync.OnceValue(func() T {
		s, err := start(interrupted)
		if err != nil {
			panic(fmt.Errorf("starting a shared server, whose programs the test must declare with package need: %w", err))
		}
		mutex.Lock()
		defer mutex.Unlock()
		started = append(started, s)
		return s
	})
}

// Main is a package's TestMain: it runs the tests, so many in parallel (0: as many as there are processors), and stops what
// they shared. Where tests failed, it says where the servers' logs are kept.
func Main(m *testing.M, parallel int) {
	if parallel > 0 {
		if err := flag.Set("test.parallel", strconv.Itoa(parallel)); err != nil {
			panic(err)
		}
	}
	os.Exit(run(m))
}

func run(m *testing.M) int {
	code := m.Run()
	for _, s := range slices.Backward(started) {
		if logs, ok := s.(interface{ KeepLogs() string }); ok && code != 0 {
			fmt.Fprintln(os.Stderr, "the servers' logs are kept in", logs.KeepLogs())
		}
		if err := s.Stop(); err != nil {
			fmt.Fprintln(os.Stderr, "stopping what the tests shared:", err)
			code = 1
		}
	}
	return code
}
