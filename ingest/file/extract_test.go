package file

import (
	"errors"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/ingest"
	"github.com/mintlog/mintlog/ingest/envelope"
	"github.com/mintlog/mintlog/test/framework/auditlog"
)

func TestEveryShapeIsReadInItsFormatAndReportedInAnother(t *testing.T) {
	lines := strings.Fields(mintLine("a") + otherLine("x") + longLine("b", 60<<10) + at(minute(3), mintLine("c")))
	for _, shape := range auditlog.Shapes() {
		if !shape.File {
			continue
		}
		t.Run(shape.Name, func(t *testing.T) {
			read := func(format envelope.Format) *bench {
				b := newBench(t)
				b.options.Format = format
				b.append(shape.Wrap(lines))
				f := b.step()
				f.close()
				b.tailer = f.tailer
				return b
			}
			b := read(envelope.Format(shape.Format))
			require.Equal(t, []string{"a", "b", "c"}, b.recorder.ids())
			require.Empty(t, b.recorder.recorded())
			require.Empty(t, b.log.String())
			require.Zero(t, testutil.ToFloat64(b.tailer.metrics.wrongFormat))
			require.Equal(t, float64(minute(3).Unix()), testutil.ToFloat64(b.tailer.metrics.position))

			other := envelope.Plain
			if shape.Format == "plain" {
				other = envelope.Message
			}
			b = read(other)
			require.NotContains(t, b.recorder.ids(), "b")
			require.Positive(t, b.dropped(ingest.WrongFormat))
			require.Positive(t, testutil.ToFloat64(b.tailer.metrics.wrongFormat))
			require.Contains(t, b.log.String(), `looks_like="the format `+shape.Format)
			require.NotContains(t, b.log.String(), "jane")
			require.NotEmpty(t, b.recorder.recorded())
			require.Contains(t, b.recorder.recorded()[0].Reason, ingest.WrongFormat)
		})
	}
}

func TestAFollowedUTF16LogIsReported(t *testing.T) {
	b := newBench(t)
	b.append("\xff\xfe" + strings.Join(strings.Split(mintLine("a"), ""), "\x00") + "\x00")
	b.step().close()
	require.Contains(t, b.log.String(), "UTF-16")
	require.Len(t, b.recorder.recorded(), 1)
}

func TestARestartInsideASplitLineLosesNothing(t *testing.T) {
	const prefix = "2026-08-21T10:00:00Z stdout "
	b := newBench(t)
	b.options.Format = envelope.CRI
	b.append(prefix+"F "+mintLine("a"), prefix+"P "+mintLine("b")[:300]+"\n")
	f := b.step()
	f.close()
	require.NoError(t, f.tailer.checkpoints.save())
	b.rotate()
	b.append(prefix + "F " + mintLine("b")[300:])
	b.step().close()
	require.Equal(t, []string{"a", "a", "b"}, b.recorder.ids())
	require.Empty(t, b.recorder.recorded())
}

func TestADamagedWrappedEventIsAGapBetweenItsNeighbours(t *testing.T) {
	b := newBench(t)
	b.options.Format = envelope.CloudWatch
	wrap := func(line string) string { return auditlog.CloudWatch([]string{line}) + "\n" }
	damaged := wrap(mintLine("x")[:300])
	b.append(wrap(at(minute(0), mintLine("a"))), damaged, wrap(at(minute(2), otherLine("y"))))
	b.step().close()
	b.gap("malformed", before(minute(0)), after(minute(2)), int64(len(damaged)-1))
}

func TestTheLagGrowsWhilePublishingIsRetried(t *testing.T) {
	b := newBench(t)
	line := at(minute(1), mintLine("a"))
	b.append(line)
	tailer, err := New(b.options)
	require.NoError(t, err)
	attempts := 0
	b.recorder.fail = func() error {
		if attempts++; attempts > 4 {
			return nil
		}
		if attempts > 1 {
			require.Equal(t, float64(attempts*len(line)), testutil.ToFloat64(tailer.metrics.lag))
			require.Equal(t, float64(minute(1).Unix()), testutil.ToFloat64(tailer.metrics.position))
		}
		b.append(at(minute(1+attempts), mintLine("b")))
		return errors.New("the stream is down")
	}
	b.stepOn(tailer.followers[0])
	b.stepOn(tailer.followers[0]) // what was appended meanwhile
	tailer.followers[0].close()
	require.Len(t, b.recorder.ids(), 5)
	require.Zero(t, testutil.ToFloat64(tailer.metrics.lag))
}

func TestAnOrdinaryBacklogIsNotReadAhead(t *testing.T) {
	b := newBench(t)
	for _, e := range auditlog.Mints(noon, 0, 100) {
		b.append(strings.Join(auditlog.Lines(auditlog.Received(e), e), "\n") + "\n")
	}
	f := b.step()
	defer f.close()
	require.Nil(t, f.recall)
	require.Len(t, b.recorder.ids(), 200)
}
