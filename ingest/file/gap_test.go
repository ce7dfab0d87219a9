package file

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/ingest/internal/losses"
	"github.com/mintlog/mintlog/test/framework/wait"
)

// gap waits until there is just this gap.
func (b *bench) gap(reason string, from, until time.Time, bytes int64) {
	b.t.Helper()
	wait.True(b.t, func() bool { return len(b.recorder.recorded()) > 0 }, "no gap was recorded")
	gaps := b.recorder.recorded()
	require.Len(b.t, gaps, 1)
	require.Contains(b.t, gaps[0].Reason, reason)
	require.Equal(b.t, "file:"+b.path, gaps[0].Source)
	require.Equal(b.t, from.String(), gaps[0].From.String())
	require.Equal(b.t, until.String(), gaps[0].Until.String())
	require.Equal(b.t, bytes, gaps[0].Bytes)
	require.False(b.t, gaps[0].FoundAt.IsZero())
}

const disorder, beginning = losses.Disorder, losses.Rounding

// before and after are the bounds of a gap between lines of these times.
func before(t time.Time) time.Time { return t.Add(-disorder).Truncate(beginning) }
func after(t time.Time) time.Time  { return t.Add(disorder) }

func TestAFileThatIsGoneIsAGapBetweenTheLinesAroundIt(t *testing.T) {
	b := newBench(t)
	b.append(at(minute(0), mintLine("a")), at(minute(1), otherLine("x")))
	b.start()
	b.arrive("a")
	b.halt()
	b.append(at(minute(2), mintLine("lost")))
	require.NoError(t, os.Remove(b.rotate()))
	b.append(at(minute(3), mintLine("lost as well")))
	require.NoError(t, os.Remove(b.rotate()))
	b.append(at(minute(4), otherLine("y")), at(minute(5), mintLine("b")))
	b.start()
	b.arrive("a", "b")
	b.gap("gone", before(minute(1)), after(minute(4)), 0)
	b.restart()
	b.append(mintLine("c"))
	b.arrive("a", "b", "c")
	b.gap("gone", before(minute(1)), after(minute(4)), 0)
}

func TestAFileThatIsGoneWithNothingBehindItIsAGapUntilNow(t *testing.T) {
	b := newBench(t)
	b.options.Now = func() time.Time { return minute(9) }
	b.append(at(minute(0), mintLine("a")))
	b.start()
	b.arrive("a")
	b.halt()
	require.NoError(t, os.Remove(b.rotate()))
	b.start()
	b.gap("gone", before(minute(0)), after(minute(9)), 0)
	b.restart()
	b.append(at(minute(10), mintLine("b")))
	b.arrive("a", "b")
	b.gap("gone", before(minute(0)), after(minute(9)), 0)
}

func TestRotatedFilesThatWereReadMayGo(t *testing.T) {
	b := newBench(t)
	var all []string
	b.append()
	b.start()
	for i, id := range ids("e", 0, 20) {
		b.append(at(minute(i), mintLine(id)))
		all = append(all, id)
		b.arrive(all...)
		backup := b.rotate()
		// kube-apiserver rotates at a write. The lengths differ, or read could take an offset in the old file for the new one.
		b.append(otherLine(strings.Repeat("x", i+1)))
		b.read()
		if i%3 == 0 {
			b.restart()
		}
		require.NoError(t, os.Remove(backup))
		if i%4 == 0 {
			b.restart()
		}
	}
	require.Zero(t, b.gaps())
	require.Empty(t, b.recorder.recorded())
}

func TestADamagedCompressedFileIsAGapFromItsLastLineToTheNextFile(t *testing.T) {
	b := newBench(t)
	b.append(at(minute(0), mintLine("a")))
	b.rotate()
	for i := range 2000 {
		b.append(at(minute(i), mintLine(fmt.Sprint("e", i))))
	}
	backup := b.rotate()
	b.compress(backup)
	text, err := os.ReadFile(backup + ".gz")
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(backup+".gz", text[:len(text)/2], 0o600))
	b.append(at(minute(3000), mintLine("last")))
	b.start()
	wait.True(t, func() bool { return len(b.recorder.recorded()) > 0 })
	got := b.recorder.ids()
	read := len(got) - 2 // without the first and the last
	require.Greater(t, read, 100)
	b.gap("damaged", before(minute(read-1)), after(minute(3000)), b.recorder.recorded()[0].Bytes)
}

func TestATruncationIsAGapBetweenTheLinesAroundIt(t *testing.T) {
	b := newBench(t)
	b.append(at(minute(0), mintLine("a")), mintLine("b")[:200])
	f := b.step() // one that runs may look while there is nothing behind the gap yet, which ends it then
	require.NoError(t, os.WriteFile(b.path, []byte(at(minute(2), mintLine("c"))), 0o600))
	b.stepOn(f)
	f.close()
	require.Equal(t, []string{"a", "c"}, b.recorder.ids())
	b.gap("truncated", before(minute(0)), after(minute(2)), 200)
}

func TestTheCheckpointMovesBehindAGapOnlyWhenItIsRecorded(t *testing.T) {
	b := newBench(t)
	b.append(at(minute(0), mintLine("a")))
	b.start()
	b.arrive("a")
	b.halt()
	require.NoError(t, os.Remove(b.rotate()))
	b.append(at(minute(2), mintLine("b")))
	b.recorder.noGaps = func() error { return errors.New("the stream is down") }
	saved, err := os.ReadFile(b.options.Checkpoint)
	require.NoError(t, err)
	b.start()
	b.arrive("a", "b")
	wait.True(t, func() bool { return testutil.ToFloat64(b.tailer.metrics.publishFailures) > 3 })
	b.halt()
	now, err := os.ReadFile(b.options.Checkpoint)
	require.NoError(t, err)
	require.Equal(t, string(saved), string(now))
	require.Contains(t, b.log.String(), "A gap cannot be recorded")

	// The same gap again, with more behind it.
	b.recorder.noGaps = nil
	b.append(at(minute(4), mintLine("c")))
	b.start()
	b.arrive("a", "b", "b", "c")
	b.gap("gone", before(minute(0)), after(minute(2)), 0)
	b.halt()
	require.NoError(t, os.WriteFile(b.options.Checkpoint, saved, 0o600)) // killed between the record and the checkpoint
	b.start()
	b.arrive("a", "b", "b", "c", "b", "c")
	b.gap("gone", before(minute(0)), after(minute(2)), 0)
}

func TestALineOfOursThatCannotBeReadIsAGap(t *testing.T) {
	broken := strings.Replace(at(minute(1), mintLine("x")), `"auditID":"x"`, `"auditID":""`, 1)
	twice := strings.Replace(at(minute(1), mintLine("x")), `"verb"`, `"verb":"get","verb"`, 1)
	for reason, bad := range map[string]string{
		"incomplete": broken, "malformed": mintLine("x")[:len(mintLine("x"))-9] + "\n",
		"duplicate_key": twice, "invalid_utf8": strings.Replace(at(minute(1), mintLine("x")), "jane", "j\xffne", 1),
		"oversized": at(minute(1), longLine("x", 9<<20)), "torn": mintLine("x")[:400],
	} {
		t.Run(reason, func(t *testing.T) {
			b := newBench(t)
			b.append(at(minute(0), mintLine("a")), bad, at(minute(2), mintLine("b")), at(minute(3), mintLine("c")))
			b.start()
			b.arrive("a", "b", "c")
			lost := len(bad)
			if reason != "oversized" && reason != "torn" {
				lost-- // the line break
			}
			next := minute(2)
			if reason == "torn" {
				next = minute(3) // what stands in the same line says nothing of the order
			}
			b.gap(reason, before(minute(0)), after(next), int64(lost))
			require.Equal(t, 1.0, b.gaps())
		})
	}
}

func TestALineOfOthersThatCannotBeReadIsNoGap(t *testing.T) {
	b := newBench(t)
	b.append(at(minute(0), mintLine("a")), strings.Replace(at(minute(1), longLine("x", 9<<20)), "credentials.cozystack.io", "apps", 2),
		otherLine("y")[:300]+"\n", at(minute(2), mintLine("b")))
	b.start()
	b.arrive("a", "b")
	require.Empty(t, b.recorder.recorded())
}

func TestAClientThatSendsATimeMovesNoEndOfAGap(t *testing.T) {
	f := func(sent string) {
		t.Helper()
		b := newBench(t)
		withBody := func(when time.Time, id string) string {
			return strings.Replace(at(when, mintLine(id)), `"requestReceivedTimestamp"`,
				`"requestObject":{"stageTimestamp":"`+sent+`"},"requestReceivedTimestamp"`, 1)
		}
		b.append(withBody(minute(1), "a"))
		b.start()
		b.arrive("a")
		b.halt()
		b.append(at(minute(2), mintLine("lost")))
		require.NoError(t, os.Remove(b.rotate()))
		b.append(withBody(minute(3), "b"))
		b.start()
		b.arrive("a", "b")
		b.gap("gone", before(minute(1)), after(minute(3)), 0)
	}
	f("9000-01-01T00:00:00Z")
	f("1980-01-01T00:00:00Z")
}

func TestASpoiltLogIsFewGaps(t *testing.T) {
	b := newBench(t)
	var text strings.Builder
	for i := range 20_000 {
		now := noon.Add(time.Duration(i) * time.Millisecond)
		text.WriteString(at(now, mintLine("x"))[:500] + "\n" + at(now, otherLine("y")))
	}
	b.append(text.String(), at(minute(9), mintLine("b")))
	b.start()
	b.arrive("b")
	b.read()
	require.LessOrEqual(t, len(b.recorder.recorded()), 5) // of 20 s
	require.Equal(t, 20_000.0, b.gaps())
}

func TestTheCutOffEndOfARotatedFileIsAGap(t *testing.T) {
	b := newBench(t)
	b.append(at(minute(0), mintLine("a")), mintLine("lost")[:120]) // nothing in it says whose it is
	f := b.step()                                                  // one that runs may look while the new file is empty
	b.rotate()
	b.append(at(minute(2), mintLine("b")))
	b.stepOn(f)
	f.close()
	require.Equal(t, []string{"a", "b"}, b.recorder.ids())
	b.gap("cut off", before(minute(0)), after(minute(2)), 120)
}

func TestLogsThatMatchAPatternAreFollowedWhenTheyComeAndTheirRotatedFilesAreNot(t *testing.T) {
	directory := t.TempDir()
	b := newBench(t)
	b.options.Poll = 5 * time.Millisecond
	b.options.Paths = []string{filepath.Join(directory, "*", "audit*")}
	log := func(node string) string { return filepath.Join(directory, node, "audit.log") }
	require.NoError(t, os.Mkdir(filepath.Join(directory, "one"), 0o700))
	for _, name := range []string{"audit-2026-08-21T10-00-00.000.log.bak", "audit.log.1", "audit.log.2.gz", "audit.log-20260821", "audit-20260821.log", "audit.log~"} {
		appendTo(t, filepath.Join(directory, "one", name), mintLine("never"))
	}
	appendTo(t, filepath.Join(directory, "one", "audit-2026-08-21T09-00-00.000.log"), mintLine("a"))
	appendTo(t, log("one"), mintLine("b"))
	b.start()
	b.arrive("a", "b")
	require.NoError(t, os.Mkdir(filepath.Join(directory, "two"), 0o700))
	appendTo(t, log("two"), mintLine("c"))
	b.arrive("a", "b", "c")
	require.Equal(t, "file:"+log("two"), b.recorder.events[2].Source)
	b.restart()
	require.NoError(t, os.Rename(log("two"), filepath.Join(directory, "two", "audit-2026-08-21T11-00-00.000.log")))
	appendTo(t, log("two"), mintLine("d"))
	b.arrive("a", "b", "c", "d")
	appendTo(t, log("one"), mintLine("e"))
	b.arrive("a", "b", "c", "d", "e")
	require.Len(t, b.tailer.all(), 2)
	require.Empty(t, b.recorder.recorded())

	b.options.Paths, b.options.Registerer = []string{filepath.Join(directory, "[")}, nil
	_, err := New(b.options)
	require.ErrorContains(t, err, "pattern")
}

func TestWhatALogWasRotatedToIsKnownByItsName(t *testing.T) {
	f := func(want bool, names ...string) {
		t.Helper()
		for _, name := range names {
			require.Equal(t, want, rotatedName.FindString(name) != "", name)
		}
	}
	f(true, "audit-2026-01-02T15-04-05.000.log", "audit-2026-01-02T15-04-05.000.log.gz", "audit-2026-01-02T15-04-05.000", "audit.log.1", "audit.log.12.gz",
		"audit.log-20260102", "audit.log-20260102.gz", "audit-20260102.log", "audit.log-20260102-1700000000", "audit.log.old", "audit.log.gz", "audit.log~", "audit.log.tmp")
	f(false, "audit.log", "audit-1.log", "audit", "kube-apiserver-2.log", "audit-2026.log", "audit.json", "node1.example.log")
}

func TestTheTimeOfALineIsKubeApiserversAndNotAClients(t *testing.T) {
	f := func(want time.Time, text string) {
		t.Helper()
		require.Equal(t, want, lastTime([]byte(text)))
		require.Equal(t, want, firstTime([]byte(text)))
	}
	f(minute(1), at(minute(1), mintLine("a")))
	f(minute(1), at(minute(1), mintLine(`\"stageTimestamp\":\"2000-01-01T00:00:00Z\"`)))
	f(time.Time{}, `"stageTimestamp":"`)
	f(time.Time{}, `"stageTimestamp":"0001-01-01T00:00:00Z"`)
	f(minute(1), `"stageTimestamp":"never"`+at(minute(1), mintLine("a"))+`"stageTimestamp":"9999-12-31T23:59:59Z"`)
	require.Equal(t, minute(1), firstTime([]byte(at(minute(1), mintLine("a"))+at(minute(2), mintLine("b")))))
	require.Equal(t, minute(2), lastTime([]byte(at(minute(1), mintLine("a"))+at(minute(2), mintLine("b")))))
}
