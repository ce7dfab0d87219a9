package file

import (
	"context"
	"errors"
	"math/rand/v2"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/test/framework/wait"
)

// The tests of this file are named after what users of other readers of rotating logs reported.

func TestOneLongLineDoesNotStopTheRestOfTheFile(t *testing.T) {
	b := newBench(t)
	b.append(mintLine("a"), longLine("b", 100<<10), mintLine("c"), longLine("d", 3<<19), mintLine("e"))
	tooLong := longLine("never", 9<<20)
	b.append(tooLong, mintLine("f"))
	b.start()
	b.arrive("a", "b", "c", "d", "e", "f")
	require.Equal(t, float64(len(tooLong)), b.dropped(oversized))
}

func TestALongLineRightBesideAMintHidesNothing(t *testing.T) {
	b := newBench(t)
	b.start()
	tooLong := longLine("never", 9<<20)
	b.append(mintLine("a")+tooLong[:5<<20], tooLong[5<<20:]+mintLine("b"))
	b.arrive("a", "b")
}

func TestNothingIsLostWhenTheLogRotatesAtFullRate(t *testing.T) {
	b := newBench(t)
	b.append()
	b.start()
	all := ids("e", 0, 3000)
	for i, id := range all {
		b.append(otherLine("x"), mintLine(id))
		if i%20 == 19 {
			b.rotate()
		}
	}
	b.arrive(all...)
	require.Zero(t, b.gaps())
}

func TestWhatIsWrittenBetweenTheEndAndTheRotationIsRead(t *testing.T) {
	b := newBench(t)
	b.append(mintLine("a"))
	f := b.step()
	b.append(mintLine("b"))
	b.rotate()
	b.append(mintLine("c"))
	b.stepOn(f)
	require.Equal(t, []string{"a", "b", "c"}, b.recorder.ids())
	f.close()
}

func TestRotatedFilesAreNotReadAgain(t *testing.T) {
	b := newBench(t)
	b.append(mintLine("a"))
	b.rotate()
	b.append(mintLine("b"))
	b.rotate()
	b.append(mintLine("c"))
	appendTo(t, filepath.Join(filepath.Dir(b.path), "audit-node.log"), mintLine("another log"))
	appendTo(t, filepath.Join(filepath.Dir(b.path), "audit.log.1"), mintLine("another log"))
	b.start()
	b.arrive("a", "b", "c")
	b.restart()
	b.append(mintLine("d"))
	b.arrive("a", "b", "c", "d")
	b.compress(b.rotate())
	b.append(mintLine("e"))
	b.arrive("a", "b", "c", "d", "e")
}

func TestACheckpointBeyondTheEndOfAnotherFileIsNotBelieved(t *testing.T) {
	b := newBench(t)
	b.append(lines(ids("a", 0, 50))...)
	b.start()
	b.arrive(ids("a", 0, 50)...)
	b.halt()
	require.NoError(t, os.Remove(b.rotate()))
	require.NoError(t, os.Remove(b.path))
	b.append(mintLine("b"))
	b.start()
	b.arrive(append(ids("a", 0, 50), "b")...)
	require.Equal(t, 1.0, b.gaps())
	b.halt()
	require.Contains(t, b.log.String(), "A part of the audit log is missing")
}

func TestALogThatIsRotatedWhileItIsLookedForIsFound(t *testing.T) {
	b := newBench(t)
	b.append(mintLine("a"))
	b.start()
	b.arrive("a")
	b.halt()
	b.options.Registerer = nil
	for range 300 {
		tailer, err := New(b.options)
		require.NoError(t, err)
		f := tailer.followers[0]
		rotated := make(chan string)
		go func() {
			for range rand.IntN(20) {
				runtime.Gosched()
			}
			rotated <- b.rotate()
		}()
		require.NoError(t, f.resume())
		require.NoError(t, os.Rename(<-rotated, b.path))
		require.Nil(t, f.loss)
		require.Len(t, f.files, 1)
		f.close()
	}
}

func TestTruncateAndRewriteInPlaceGivesEachEventOnce(t *testing.T) {
	b := newBench(t)
	b.append(mintLine("a"), mintLine("b"))
	b.start()
	b.arrive("a", "b")
	b.read() // to its end: what is written in place of what is just being read is read from its middle
	require.NoError(t, os.Truncate(b.path, 0))
	b.append(mintLine("c"))
	b.arrive("a", "b", "c")
	b.read()
	// Longer than before, so that the size says nothing.
	require.NoError(t, os.WriteFile(b.path, []byte(strings.Join(lines(ids("d", 0, 10)), "")), 0o600))
	b.arrive(append([]string{"a", "b", "c"}, ids("d", 0, 10)...)...)
	b.halt()
	require.NoError(t, os.WriteFile(b.path, []byte(strings.Join(lines(ids("f", 0, 20)), "")), 0o600))
	b.start()
	b.arrive(append(append([]string{"a", "b", "c"}, ids("d", 0, 10)...), ids("f", 0, 20)...)...)
}

func TestAPartialLineThatWasReplacedIsNotJoinedWithWhatCameInstead(t *testing.T) {
	for _, cut := range []int{150, 200, 250, 400} { // what was read of the line had 200 bytes
		b := newBench(t)
		b.append(mintLine("a"), mintLine("b")[:200])
		f := b.step()
		require.Equal(t, int64(200), f.files[0].scanner.Pending())
		require.NoError(t, os.WriteFile(b.path, []byte(mintLine("a")+mintLine("c")[:cut]), 0o600))
		b.stepOn(f)
		b.append(mintLine("c")[cut:], mintLine("d"))
		b.stepOn(f)
		require.Equal(t, []string{"a", "a", "c", "d"}, b.recorder.ids(), "cut at %d", cut)
		require.Equal(t, 200.0, testutil.ToFloat64(f.tailer.metrics.droppedBytes.WithLabelValues(b.path, truncated)))
		f.close()
	}
}

func TestDeletingAndRecreatingTheLogSkipsNothing(t *testing.T) {
	b := newBench(t)
	b.append(mintLine("a"))
	b.start()
	b.arrive("a")
	require.NoError(t, os.Remove(b.path))
	b.append(mintLine("b"))
	b.arrive("a", "b")
	require.NoError(t, os.Remove(b.path))
	b.append(mintLine("c"), mintLine("d"))
	b.arrive("a", "b", "c", "d")
}

func TestFilesThatBeginAlikeAreToldApart(t *testing.T) {
	b := newBench(t)
	common := strings.Repeat(otherLine("the same"), 40) // longer than a fingerprint's head
	b.append(common, mintLine("a"))
	b.start()
	b.arrive("a")
	b.halt()
	require.NoError(t, os.Remove(b.rotate()))
	require.NoError(t, os.WriteFile(b.path, []byte(common+mintLine("b")+mintLine("c")), 0o600))
	b.start()
	b.arrive("a", "b", "c")
}

func TestTheEventBehindACrashsPartialLineArrives(t *testing.T) {
	b := newBench(t)
	part := mintLine("torn")[:400]
	b.append(mintLine("a"), part, mintLine("b"), mintLine("c"))
	b.start()
	b.arrive("a", "b", "c")
	require.Equal(t, 400.0, b.dropped(torn))
	// A whole event at the end of a file that is rotated, and a part of one.
	b.append(strings.TrimSuffix(mintLine("d"), "\n"))
	b.rotate()
	b.append(mintLine("e")[:300])
	b.rotate()
	b.append(mintLine("f"))
	b.arrive("a", "b", "c", "d", "f")
	require.Equal(t, 300.0, b.dropped("malformed"))
}

func TestTheFileThatWasReadIsFoundAgainCompressed(t *testing.T) {
	b := newBench(t)
	all := ids("e", 0, 60)
	b.append(lines(all[:20])...)
	b.start()
	b.arrive(all[:20]...)
	b.halt()
	b.append(lines(all[20:40])...)
	b.compress(b.rotate())
	b.append(lines(all[40:])...)
	b.start()
	b.arrive(all...)
	require.Zero(t, b.gaps())
	b.restart()
	b.append(mintLine("last"))
	b.arrive(append(all, "last")...)
}

func TestWhileACompressedBackupIsWrittenThePlainOneIsRead(t *testing.T) {
	b := newBench(t)
	b.append(mintLine("a"))
	backup := b.rotate()
	require.NoError(t, os.WriteFile(backup+".gz", []byte("half"), 0o600))
	b.append(mintLine("b"))
	b.start()
	b.arrive("a", "b")
	require.NoError(t, os.Remove(backup))
	b.restart()
	b.append(mintLine("c"))
	b.arrive("a", "b", "c")
	require.Zero(t, b.gaps())
}

func TestAFailedPublicationIsRepeatedUntilItIsAcknowledged(t *testing.T) {
	b := newBench(t)
	var mu sync.Mutex
	failures := 0
	b.recorder.fail = func() error {
		mu.Lock()
		defer mu.Unlock()
		if failures++; failures <= 5 {
			return errors.New("the stream is full")
		}
		return nil
	}
	b.append(mintLine("a"), mintLine("b"))
	b.start()
	b.append(mintLine("c"))
	b.arrive("a", "b", "c")
	require.Equal(t, 5.0, testutil.ToFloat64(b.tailer.metrics.publishFailures))
	b.halt()
	require.Equal(t, 1, strings.Count(b.log.String(), "Events cannot be published"))
	require.Equal(t, 1, strings.Count(b.log.String(), "Events are published again"))
}

func TestNoCheckpointMovesBeforeThePublicationIsAcknowledged(t *testing.T) {
	b := newBench(t)
	b.append(mintLine("a"))
	b.start()
	b.arrive("a")
	b.halt()
	b.recorder.fail = func() error { return errors.New("the stream is down") }
	b.append(mintLine("b"))
	b.start()
	wait.True(t, func() bool { return testutil.ToFloat64(b.tailer.metrics.publishFailures) > 2 })
	require.Equal(t, int64(len(mintLine("a"))), b.tailer.offset(b.path))
	b.halt()
	b.recorder.fail = nil
	b.start()
	b.arrive("a", "b")
}

func TestTwoLogsAtOnceAreTwoSources(t *testing.T) {
	b := newBench(t)
	other := filepath.Join(t.TempDir(), "audit.log")
	b.options.Paths = []string{b.path, other}
	b.start()
	b.append(mintLine("a"))
	b.arrive("a")
	appendTo(t, other, mintLine("b"))
	b.arrive("a", "b")
	b.restart()
	b.append(mintLine("c"))
	b.arrive("a", "b", "c")
	require.Equal(t, []string{"file:" + b.path, "file:" + other, "file:" + b.path},
		[]string{b.recorder.events[0].Source, b.recorder.events[1].Source, b.recorder.events[2].Source})
}

func TestALogInADirectoryThatComesLaterIsFollowed(t *testing.T) {
	b := newBench(t)
	b.path = filepath.Join(filepath.Dir(b.path), "later", "audit.log")
	b.options.Paths = []string{b.path}
	b.options.Poll = 5 * time.Millisecond
	b.start()
	require.NoError(t, os.Mkdir(filepath.Dir(b.path), 0o700))
	b.append(mintLine("a"))
	b.arrive("a")
}

func TestANewLineIsReadOnNotificationWithoutAPoll(t *testing.T) {
	b := newBench(t)
	b.options.Poll = time.Hour
	b.append()
	b.start()
	b.read()
	for i, id := range ids("e", 0, 50) {
		b.append(mintLine(id))
		b.arrive(ids("e", 0, i+1)...)
	}
	b.rotate()
	b.append(mintLine("last"))
	b.arrive(append(ids("e", 0, 50), "last")...)
}

func TestALogOfAnotherTypeIsAnErrorThatIsToldOnce(t *testing.T) {
	b := newBench(t)
	b.options.Poll = time.Millisecond
	require.NoError(t, os.Mkdir(b.path, 0o700))
	b.start()
	wait.True(t, func() bool { return testutil.ToFloat64(b.tailer.metrics.readFailures) > 3 })
	require.NoError(t, os.Remove(b.path))
	b.append(mintLine("a"))
	b.arrive("a")
	b.halt()
	require.Equal(t, 1, strings.Count(b.log.String(), "cannot be read"))
	require.Equal(t, 1, strings.Count(b.log.String(), "is readable again"))
}

func TestEveryByteAndLineIsCounted(t *testing.T) {
	b := newBench(t)
	broken := strings.Replace(mintLine("broken"), `"auditID":"broken"`, `"auditID":""`, 1)
	b.append(otherLine("x"), mintLine("a"), broken, "\n", otherLine("y"))
	b.start()
	b.arrive("a")
	b.read()
	m := b.tailer.metrics
	info, err := os.Stat(b.path)
	require.NoError(t, err)
	require.Equal(t, float64(info.Size()), testutil.ToFloat64(m.readBytes))
	require.Equal(t, 5.0, testutil.ToFloat64(m.lines))
	require.Equal(t, 1.0, testutil.ToFloat64(m.matched))
	require.Equal(t, 1.0, testutil.ToFloat64(m.published))
	require.Equal(t, 1.0, testutil.ToFloat64(m.decodeErrors.WithLabelValues(b.path, "incomplete")))
	require.Equal(t, float64(len(broken)-1), b.dropped("incomplete"))
	problems, err := testutil.GatherAndLint(b.registry)
	require.NoError(t, err)
	require.Empty(t, problems)
	b.halt()
	require.Contains(t, b.log.String(), "reason=incomplete")
	require.Zero(t, b.tailer.checkpoints.age())
}

func TestACheckpointThatCannotBeWrittenIsToldOnceAndStopsNothing(t *testing.T) {
	b := newBench(t)
	directory := filepath.Join(filepath.Dir(b.path), "state")
	b.options.Checkpoint = filepath.Join(directory, "checkpoint.json")
	b.append(mintLine("a"))
	b.start()
	b.arrive("a")
	wait.True(t, func() bool { return testutil.ToFloat64(b.tailer.metrics.checkpointFailures) > 0 })
	require.Positive(t, b.tailer.checkpoints.age())
	require.NoError(t, os.Mkdir(directory, 0o700))
	wait.True(t, func() bool { return b.tailer.checkpoints.age() == 0 })
	b.restart()
	b.append(mintLine("b"))
	b.arrive("a", "b")
}

func TestTheLagIsWhatIsLeftInAllFiles(t *testing.T) {
	b := newBench(t)
	b.append(lines(ids("e", 0, 1000))...)
	b.rotate()
	b.append(mintLine("second"))
	b.rotate()
	b.append(mintLine("last")[:100])
	tailer, err := New(b.options)
	require.NoError(t, err)
	f := tailer.followers[0]
	lag := func() float64 { f.measure(); return testutil.ToFloat64(tailer.metrics.lag) }
	_, err = f.step(context.Background())
	require.NoError(t, err)
	size := len(strings.Join(lines(ids("e", 0, 1000)), ""))
	require.Equal(t, float64(size+len(mintLine("second"))+100), lag())
	b.stepOn(f)
	require.Equal(t, 100.0, lag())
	f.close()
}

func TestThePositionIsTheTimeOfTheLastLineThatWasReadToItsEnd(t *testing.T) {
	b := newBench(t)
	b.append(at(minute(1), mintLine("a")), at(minute(2), mintLine("b")), at(minute(3), mintLine("c"))[:200])
	f := b.step()
	f.measure()
	require.Equal(t, float64(minute(2).Unix()), testutil.ToFloat64(f.tailer.metrics.position))
	b.append(at(minute(3), mintLine("c"))[200:])
	b.stepOn(f)
	f.measure()
	require.Equal(t, float64(minute(3).Unix()), testutil.ToFloat64(f.tailer.metrics.position))
	f.close()
}

func TestALogThatDoesNotExistIsToldOfAtOnceAndHasNoPosition(t *testing.T) {
	b := newBench(t)
	b.start()
	missing := func() float64 { return testutil.ToFloat64(b.tailer.metrics.missing.WithLabelValues(b.path)) }
	wait.True(t, func() bool { return missing() == 1 })
	require.Zero(t, testutil.CollectAndCount(b.tailer.metrics.position), "nothing of it was read")
	b.append(mintLine("a"))
	b.arrive("a")
	wait.True(t, func() bool { return missing() == 0 })
	b.halt()
	require.Equal(t, 1, strings.Count(b.log.String(), "There is no audit log at this path"))
}

func TestALogThatIsDeletedUnderItsWriterIsReadOnAndToldOf(t *testing.T) {
	b := newBench(t)
	b.options.Poll = 5 * time.Millisecond
	writer, err := os.Create(b.path)
	require.NoError(t, err)
	defer writer.Close()
	b.start()
	_, err = writer.WriteString(mintLine("a"))
	require.NoError(t, err)
	b.arrive("a")
	require.NoError(t, os.Remove(b.path))
	_, err = writer.WriteString(mintLine("b"))
	require.NoError(t, err)
	b.arrive("a", "b")
	wait.True(t, func() bool { return testutil.ToFloat64(b.tailer.metrics.missing) == 1 })
}
