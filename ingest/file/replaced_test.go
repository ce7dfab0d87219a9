package file

import (
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/test/framework/wait"
)

// containerLogs follows DIRECTORY/*/*.log with a clock that the test advances.
type containerLogs struct {
	*bench
	elapsed atomic.Int64
}

func newContainerLogs(t *testing.T) *containerLogs {
	c := &containerLogs{bench: newBench(t)}
	c.options.Paths, c.options.Poll = []string{filepath.Join(filepath.Dir(c.path), "*", "*.log")}, 5*time.Millisecond
	c.options.Now = func() time.Time { return minute(30).Add(time.Duration(c.elapsed.Load())) }
	return c
}

func (c *containerLogs) write(name string, lines ...string) string {
	path := filepath.Join(filepath.Dir(c.path), name)
	require.NoError(c.t, os.MkdirAll(filepath.Dir(path), 0o700))
	appendTo(c.t, path, lines...)
	return path
}

// sources returns the source labels of all series.
func (b *bench) sources() map[string]bool {
	families, err := b.registry.Gather()
	require.NoError(b.t, err)
	sources := map[string]bool{}
	for _, family := range families {
		for _, metric := range family.GetMetric() {
			for _, label := range metric.GetLabel() {
				if label.GetName() == "source" {
					sources[label.GetValue()] = true
				}
			}
		}
	}
	return sources
}

// awaitRelease lets time pass until nothing is left of a log.
func (c *containerLogs) awaitRelease(path string) {
	c.t.Helper()
	wait.True(c.t, func() bool {
		c.elapsed.Add(int64(10 * time.Second))
		return !c.sources()[path]
	}, "the series of the log are deleted")
	assert.Zero(c.t, c.tailer.checkpoints.get(path))
	wait.True(c.t, func() bool {
		descriptors, _ := filepath.Glob("/proc/self/fd/*")
		for _, fd := range descriptors {
			if target, _ := os.Readlink(fd); strings.HasPrefix(target, path) {
				return false
			}
		}
		return true
	}, "the file is closed")
}

func TestReplacedPatternMatch(t *testing.T) {
	for name, test := range map[string]struct{ next, removed string }{
		"a replaced pod is released":        {"pod-b/0.log", "pod-a"},
		"a restarted container is released": {"pod-a/1.log", "pod-a/0.log"},
	} {
		t.Run(name, func(t *testing.T) {
			c := newContainerLogs(t)
			first := c.write("pod-a/0.log", mintLine("a"))
			c.start()
			c.arrive("a")
			c.write(test.next, mintLine("b"))
			c.arrive("a", "b")
			c.write("pod-a/0.log", mintLine("last"))
			require.NoError(t, os.RemoveAll(filepath.Join(filepath.Dir(c.path), test.removed)))
			c.awaitRelease(first)
			assert.Len(t, c.tailer.all(), 1)
			c.restart()
			c.write(test.next, mintLine("c"))
			c.arrive("a", "b", "last", "c")
			c.write("pod-a/0.log", mintLine("again"))
			c.arrive("a", "b", "last", "c", "again")
			assert.Empty(t, c.recorder.recorded())
		})
	}
	t.Run("a cut-off last line is a gap", func(t *testing.T) {
		c := newContainerLogs(t)
		path := c.write("pod-a/0.log", mintLine("a"), mintLine("lost")[:120])
		c.start()
		c.arrive("a")
		require.NoError(t, os.RemoveAll(filepath.Dir(path)))
		c.awaitRelease(path)
		assert.Len(t, c.recorder.recorded(), 1)
	})
	t.Run("a log deleted under its writer is still read and reported", func(t *testing.T) {
		c := newContainerLogs(t)
		path := c.write("node/audit.log", mintLine("a"))
		writer, err := os.OpenFile(path, os.O_WRONLY|os.O_APPEND, 0)
		require.NoError(t, err)
		defer writer.Close()
		c.start()
		c.arrive("a")
		require.NoError(t, os.Remove(path))
		wait.True(t, func() bool {
			c.elapsed.Add(int64(time.Hour))
			return testutil.ToFloat64(c.tailer.metrics.missing.WithLabelValues(path)) == 1
		})
		for i, id := range ids("e", 0, 3) {
			c.elapsed.Add(int64(time.Hour))
			_, err = writer.WriteString(mintLine(id))
			require.NoError(t, err)
			c.arrive(append([]string{"a"}, ids("e", 0, i+1)...)...)
		}
	})
}

func TestPatternMatchDeletedDuringDowntime(t *testing.T) {
	stopped := func(t *testing.T) (c *containerLogs, first string) {
		c = newContainerLogs(t)
		first = c.write("pod/0.log", at(minute(0), mintLine("read")))
		c.start()
		c.arrive("read")
		c.write("pod/1.log", at(minute(20), mintLine("later")))
		c.arrive("read", "later")
		c.halt()
		return c, first
	}
	t.Run("is a gap, once", func(t *testing.T) {
		c, first := stopped(t)
		c.write("pod/0.log", at(minute(21), mintLine("lost")))
		require.NoError(t, os.Remove(first))
		c.start()
		c.path = first
		c.gap("gone", before(minute(0)), after(minute(30)), 0)
		c.awaitRelease(first)
		c.restart()
		assert.Len(t, c.tailer.all(), 1)
	})
	t.Run("is read from its rotated file", func(t *testing.T) {
		c, first := stopped(t)
		c.write("pod/0.log", at(minute(21), mintLine("rotated")))
		require.NoError(t, os.Rename(first, filepath.Join(filepath.Dir(first), "0-2026-08-21T12-22-00.000.log")))
		c.start()
		c.arrive("read", "later", "rotated")
		assert.Empty(t, c.recorder.recorded())
	})
	t.Run("is no gap if an earlier release kept its state long after it ended", func(t *testing.T) {
		c, first := stopped(t)
		require.NoError(t, os.Remove(first))
		text, err := os.ReadFile(c.options.Checkpoint)
		require.NoError(t, err)
		require.NoError(t, os.WriteFile(c.options.Checkpoint, []byte(strings.ReplaceAll(string(text), `,"current":true`, "")), 0o600))
		c.start()
		assert.Len(t, c.tailer.all(), 1)
		c.halt()
		assert.Zero(t, c.tailer.checkpoints.get(first))
		assert.Empty(t, c.recorder.recorded())
	})
}

func TestSourceNames(t *testing.T) {
	directory := t.TempDir()
	path := func(name string) string { return filepath.Join(directory, name) }
	appendTo(t, path("audit.log"), mintLine("a"))
	appendTo(t, path("matched.json"))
	for baseNames, name := range map[bool]string{false: path("audit.log"), true: "audit.log"} {
		b := newBench(t)
		b.options.Paths, b.options.BaseNames = []string{path("audit.log"), path("a/twin.log"), path("b/twin.log"), path("*.json")}, baseNames
		b.start()
		b.arrive("a")
		b.halt()
		assert.Equal(t, "file:"+name, b.recorder.events[0].Source)
		assert.Equal(t, map[string]bool{name: true, path("a/twin.log"): true, path("b/twin.log"): true, path("*.json"): true, path("matched.json"): true}, b.sources())
	}
}
