package file

import (
	"bytes"
	"context"
	"time"

	"github.com/mintlog/mintlog/ingest/internal/losses"
)

// A loss is a part of the log that is missing, the end of which is not known before the next line has been read.
type loss struct {
	reason string
	from   time.Time // of the last line before it; zero if there is none
	bytes  int64     // 0 if not known
}

// lose notes that a part of the log is missing behind a line of the given time. Until the gap is recorded the checkpoint
// does not move.
func (f *follower) lose(reason string, from time.Time, bytes int64) {
	f.count(f.tailer.metrics.gaps, 1)
	if f.loss == nil {
		f.loss = &loss{reason: reason, from: from}
	}
	f.loss.bytes += bytes
}

// gone notes and logs that a part of the log was gone before it was read.
func (f *follower) gone(reason string, bytes int64, bounds ...any) {
	f.log.Error("A part of the audit log is missing: "+reason, bounds...)
	f.lose(reason, f.seen, bytes)
}

// unusable notes that bytes in a line of the chunk that is being read could have been an event of ours and gave none. What is
// missing lies between the lines around it.
func (f *follower) unusable(offset, length, bytes int64, reason string) {
	f.resolve(offset)
	from := f.seen
	if t := lastTime(f.chunk(0, offset)); !t.IsZero() {
		from = t
	}
	f.lose("unusable lines: "+reason, from, bytes)
	f.behind = offset + length
}

// resolve ends the loss, if there is one, at the first line behind it and before end that tells its time.
func (f *follower) resolve(end int64) {
	if f.loss != nil {
		if until := firstTime(f.chunk(f.behind, end)); !until.IsZero() {
			f.end(until)
		}
	}
}

// chunk is what was read last, between two offsets in the file.
func (f *follower) chunk(from, until int64) []byte {
	scanner := f.files[0].scanner
	consumed := scanner.Consumed()
	before := scanner.Offset() - int64(len(consumed))
	within := func(offset int64) int64 { return max(0, min(offset-before, int64(len(consumed)))) }
	return consumed[within(from):max(within(from), within(until))]
}

// end makes a gap of the loss.
func (f *follower) end(until time.Time) {
	g := losses.Gap(f.source, f.loss.reason, f.loss.from, until, f.loss.bytes, f.tailer.options.Now())
	g.Node, f.loss = f.tailer.options.Node, nil
	// The first reading recorded this loss, and had its start from a file that has expired since.
	if g.From.IsZero() && !until.After(f.rereadUntil) {
		return
	}
	if last := len(f.gaps) - 1; last >= 0 && f.gaps[last].From.Equal(g.From) {
		g.Bytes += f.gaps[last].Bytes
		f.gaps[last] = f.gaps[last].FoundAgain(g)
		return
	}
	f.gaps = append(f.gaps, g)
}

// recordGaps records what is known to be missing, again and again until it is kept. It reports false when ctx ended
// first.
func (f *follower) recordGaps(ctx context.Context) bool {
	for ; len(f.gaps) > 0; f.gaps = f.gaps[1:] {
		if f.tailer.options.Gaps != nil && !f.persist(ctx, "A gap cannot be recorded", "Gaps are recorded again", func(ctx context.Context) error {
			return f.tailer.options.Gaps.RecordGap(ctx, f.gaps[0])
		}) {
			return false
		}
	}
	return true
}

// settleLoss records a loss behind which nothing is to be read yet: it ends now at the latest.
func (f *follower) settleLoss(ctx context.Context) error {
	if f.loss == nil {
		return nil
	}
	f.end(f.tailer.options.Now())
	if !f.recordGaps(ctx) {
		return ctx.Err()
	}
	f.save()
	return nil
}

// stageField is where a line says when it was written. It cannot stand inside a JSON string, but before the line's own
// one may stand in a body that a client sent: the last of a line is its own.
var stageField = []byte(`"stageTimestamp":"`)

// firstTime is that of the first line in b that tells one; zero if none does.
func firstTime(b []byte) time.Time {
	for line := range bytes.Lines(b) {
		if t := lastTime(line); !t.IsZero() {
			return t
		}
	}
	return time.Time{}
}

// lastTime is that of the last line in b that tells one; zero if none does.
func lastTime(b []byte) time.Time {
	for {
		at := bytes.LastIndex(b, stageField)
		if at < 0 {
			return time.Time{}
		}
		if t := timeAt(b[at+len(stageField):]); !t.IsZero() {
			return t
		}
		b = b[:bytes.LastIndexByte(b[:at], '\n')+1]
	}
}

// timeAt is the time with which b begins; zero if it is none that an audit log can have.
func timeAt(b []byte) time.Time {
	end := bytes.IndexByte(b[:min(len(b), 64)], '"')
	if end < 0 {
		return time.Time{}
	}
	t, err := time.Parse(time.RFC3339Nano, string(b[:end]))
	if err != nil || t.Year() < 1970 || t.Year() > 9998 {
		return time.Time{}
	}
	return t.UTC()
}
