package file

import (
	"context"
	"errors"
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestReplacedStream(t *testing.T) {
	for name, c := range map[string]struct {
		before, after time.Time // zero: the stream does not say
		isLogLost     bool
		want          []string
	}{
		"the same stream":          {minute(0), minute(0), false, []string{"a", "b", "c"}},
		"another stream":           {minute(0), minute(1), false, []string{"a", "b", "c", "a", "b", "c"}},
		"an unavailable stream":    {minute(0), time.Time{}, false, []string{"a", "b", "c"}},
		"a checkpoint without one": {time.Time{}, minute(1), false, []string{"a", "b", "c"}},
		"a lost log is a gap":      {minute(0), minute(1), true, []string{"a", "b", "c", "a", "c"}},
	} {
		t.Run(name, func(t *testing.T) {
			b := newBench(t)
			runWith := func(created time.Time) {
				b.options.StreamCreated = func(context.Context) (time.Time, error) {
					if created.IsZero() {
						return created, errors.New("unavailable")
					}
					return created, nil
				}
				f := b.step()
				defer f.close()
				require.NoError(t, f.tailer.checkpoints.save())
			}
			b.append(mintLine("a"))
			b.rotate()
			b.append(mintLine("b"))
			runWith(c.before)
			if c.isLogLost {
				require.NoError(t, os.Remove(b.path))
			}
			b.append(mintLine("c"))
			runWith(c.after)
			runWith(c.after)
			require.Equal(t, c.want, b.recorder.ids())
			require.Equal(t, c.isLogLost, len(b.recorder.recorded()) > 0)
		})
	}
}

func TestGapsOfARereading(t *testing.T) {
	b := newBench(t)
	readInto := func(streamCreated time.Time) {
		b.options.StreamCreated = func(context.Context) (time.Time, error) { return streamCreated, nil }
		f := b.step()
		defer f.close()
		require.NoError(t, f.tailer.checkpoints.save())
	}
	b.append(at(minute(0), mintLine("in the file that expires")))
	oldest := b.rotate()
	b.append(mintLine("damaged")[:500], "\n", at(minute(1), mintLine("after the damage")))
	readInto(minute(0))
	known := b.recorder.recorded()
	require.Len(t, known, 1)
	require.NoError(t, os.Remove(oldest))

	t.Run("do not widen a known one", func(t *testing.T) {
		readInto(minute(5))
		require.Equal(t, known, b.recorder.recorded())
	})
	t.Run("include new damage", func(t *testing.T) {
		b.append(mintLine("damaged too")[:500], "\n", at(minute(7), mintLine("last")))
		readInto(minute(5))
		require.Len(t, b.recorder.recorded(), 2)
	})
}
