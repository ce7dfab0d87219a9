package file

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"maps"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/mintlog/mintlog/ingest"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/gap"
)

// A follower follows one log: the file at its path, and before it the rotated files that have not been read.
type follower struct {
	path   string
	name   string // the source label of its metrics
	source string // of its events
	tailer *Tailer
	log    *slog.Logger
	awake  chan struct{} // holds one element when the log is to be looked at

	counters  *counters
	extractor *ingest.Extractor
	onLine    func(block []byte, offset int64) // extract

	files    []*segment      // held open until they are read to their end, oldest first; the first is being read
	last     *place          // the end of the one before, until something was read of the next
	read     map[string]bool // rotated files that were read to their end, by name
	unopened int64           // bytes of those that wait to be opened
	seen     time.Time       // when the last line that was read was written
	missing  time.Time       // since when there has been no log at the path; zero if there is one
	told     bool            // that it is missing

	loss   *loss     // nothing has been read behind it
	behind int64     // where it ends in the chunk that is being read; 0 if it began before that
	gaps   []gap.Gap // have not been recorded

	resumed    bool          // the checkpoint has been looked at
	changed    atomic.Bool   // files have come or gone
	looked     time.Time     // at which files there are
	batch      []event.Event // was found, and is not published
	batchLines int           // bytes of the chunks that they were in
	recall     func()        // ends the scout that is out; nil if none is
	ahead      int64         // bytes that were read since the last time that all was published
	unsaved    bool          // something was read that the checkpoint does not know
	saved      time.Time     // when the checkpoint was moved last
	measured   time.Time
	lastLook   time.Time
	idle       bool // the log was at its end at the last look, and may have been written anew
	failing    bool // the last step failed
	warnings   int  // about lines since the last one that was logged
	warned     time.Time

	warnedOfDecision bool

	streamCreated, streamChecked time.Time
	rereadUntil                  time.Time // of the last line that was read before the stream was replaced

	matched bool      // a pattern matched the path, which is not configured itself
	grown   time.Time // when something was last read, by the Tailer's clock
}

func newFollower(t *Tailer, path, name string) *follower {
	f := &follower{
		path: path, name: name, source: ingest.Source("file", name), tailer: t, log: t.options.Log.With("path", path),
		counters: t.metrics.begin(name), awake: make(chan struct{}, 1), read: map[string]bool{},
	}
	f.extractor, f.onLine = f.newExtractor(), f.extract
	return f
}

func (f *follower) wake() { mark(f.awake) }

func (f *follower) count(of *prometheus.CounterVec, n int64, reason ...string) {
	of.WithLabelValues(append([]string{f.name}, reason...)...).Add(float64(n))
}

func (f *follower) run(ctx context.Context) {
	defer f.close()
	for ctx.Err() == nil {
		progressed, err := f.step(ctx)
		if !progressed && err == nil && f.isReplaced() {
			if err = f.retire(ctx); err == nil {
				return
			}
		}
		f.report(ctx, err)
		if !progressed || time.Since(f.measured) >= measureInterval {
			f.measure()
		}
		if !progressed {
			f.wait(ctx)
		}
	}
	if f.unsaved && f.settle(ctx) {
		f.save()
	}
}

// measure says how far the log has been read, and published.
func (f *follower) measure() {
	f.measured = time.Now()
	left := f.ahead + f.unopened
	for _, s := range f.files {
		left += s.left()
	}
	f.tailer.metrics.lag.WithLabelValues(f.name).Set(float64(left))
	f.tellPosition()
}

// tellPosition says until when what is ours is published.
func (f *follower) tellPosition() {
	if !f.seen.IsZero() && f.ahead == 0 {
		f.tailer.metrics.position.WithLabelValues(f.name).Set(float64(f.seen.UnixMilli()) / 1e3)
	}
}

// report logs a failure once, and its end.
func (f *follower) report(ctx context.Context, err error) {
	if err != nil && ctx.Err() == nil {
		f.count(f.tailer.metrics.readFailures, 1)
		if !f.failing {
			f.log.Error("The audit log cannot be read; retrying", "error", err)
		}
		f.failing = true
	} else if f.failing && len(f.files) > 0 {
		f.log.Info("The audit log is readable again")
		f.failing = false
	}
}

// wait returns when the log may have changed, but not so soon that every single line of a busy log costs a look.
func (f *follower) wait(ctx context.Context) {
	poll := time.NewTimer(f.tailer.options.Poll)
	defer poll.Stop()
	awake := f.awake
	if f.failing {
		awake = nil
	}
	select {
	case <-ctx.Done():
		return
	case <-awake:
		sleep(ctx, lookInterval-time.Since(f.lastLook))
	case <-poll.C:
	}
	f.lastLook = time.Now()
	f.idle = true
}

// step reads a chunk, and ends the file that is being read when there is another. It reports false when there is nothing
// to do until the log changes.
func (f *follower) step(ctx context.Context) (bool, error) {
	progressed, err := f.advance(ctx)
	if !progressed && err == nil {
		err = f.settleLoss(ctx)
		progressed = err == nil && f.rewindForNewStream(ctx)
	}
	return progressed, err
}

func (f *follower) advance(ctx context.Context) (bool, error) {
	if !f.resumed {
		if err := f.resume(); err != nil {
			return false, err
		}
		f.resumed = true
	}
	if f.changed.Load() || time.Since(f.looked) >= f.tailer.options.Poll {
		if err := f.look(); err != nil {
			return false, err
		}
	}
	if len(f.files) == 0 {
		return false, nil
	}
	if f.idle {
		f.idle = false
		if intact, err := f.checkIntact(); err != nil || !intact {
			return !intact, err
		}
	}
	return f.readOn(ctx)
}

// readOn reads a chunk, and publishes what is found.
func (f *follower) readOn(ctx context.Context) (bool, error) {
	s, over := f.files[0], f.writerMovedOn()
	before := s.trail.offset
	readErr := s.read(f.onLine)
	f.noteRead(s, before)
	if readErr == nil && !f.batchIsFull() {
		return true, nil
	}
	if !f.settle(ctx) {
		return false, ctx.Err()
	}
	f.idle = true // the file can be truncated while publishing blocks
	if f.unsaved && (readErr != nil || time.Since(f.saved) >= checkpointInterval) {
		f.save()
	}
	switch {
	case readErr == nil:
		return true, nil
	case isDamaged(readErr):
		f.gone("a compressed file is damaged", 0, "file", s.file.Name(), "from", s.trail.offset, "error", readErr)
		return true, f.finish(ctx)
	case errors.Is(readErr, io.EOF) && over:
		return true, f.finish(ctx)
	case errors.Is(readErr, io.EOF):
		return f.writerMovedOn(), nil // others came while it was published
	}
	return false, readErr
}

// writerMovedOn reports whether nothing more will be written to the file that is being read. kube-apiserver closes a
// file before it rotates it. After logrotate or a container runtime has renamed it, the writer keeps it for a while.
func (f *follower) writerMovedOn() bool {
	return len(f.files) > 2 || len(f.files) == 2 && (f.files[0].rotated != "" || f.files[1].left() > 0)
}

// noteRead takes note of what was read last, from the offset before.
func (f *follower) noteRead(s *segment, before int64) {
	n := s.trail.offset - before
	if n == 0 {
		return
	}
	f.ahead, f.unsaved, f.grown = f.ahead+n, true, f.tailer.options.Now()
	if !f.extractor.Format.IsPlain() {
		f.behind = 0
		return // noteTime has seen the times
	}
	f.resolve(s.trail.offset)
	f.behind = 0
	if t := lastTime(s.trail.tail); !t.IsZero() {
		f.seen = t
	}
}

// settle publishes what was found, and records what is missing of what was read. It reports false when ctx ended first.
// Only behind it may the checkpoint move.
func (f *follower) settle(ctx context.Context) bool {
	if !f.publish(ctx) || !f.recordGaps(ctx) {
		return false
	}
	f.counters.readBytes.Add(float64(f.ahead))
	f.ahead = 0
	f.tellPosition()
	return true
}

// save moves the checkpoint to the place, unless something before it is not published, or missing and not recorded.
func (f *follower) save() {
	if f.ahead > 0 || f.loss != nil || len(f.gaps) > 0 || f.extractor.Pending() {
		return
	}
	f.tailer.checkpoints.set(f.path, state{Place: f.place(), Time: f.seen, Read: maps.Clone(f.read), Current: true, StreamCreated: f.streamCreated})
	f.unsaved, f.saved = false, time.Now()
}

// close gives the files up.
func (f *follower) close() {
	f.recallScout()
	for _, s := range f.files {
		_ = s.file.Close()
	}
	f.files = nil
}

// noteMissing tells when there is no log at the path: at once if there never was one, else when that is no rotation.
func (f *follower) noteMissing(missing bool) {
	now := f.tailer.options.Now()
	switch {
	case !missing:
		if f.told {
			f.log.Info("Found the audit log")
		}
		f.missing, f.told = time.Time{}, false
	case f.missing.IsZero():
		f.missing = now
	}
	if missing && !f.told && (len(f.files) == 0 || now.Sub(f.missing) >= rotationTime) {
		f.told = true
		f.log.Warn("There is no audit log at this path. Check the path; if the file was deleted while kube-apiserver "+
			"was writing it, restart kube-apiserver", "deleted_file_is_read", len(f.files) > 0)
	}
	f.tailer.metrics.tellMissing(f.name, f.told)
}

// drop counts bytes that are given up, and logs them, at most one such line a minute.
func (f *follower) drop(offset, length int64, reason string, err error) {
	f.count(f.tailer.metrics.droppedBytes, length, reason)
	f.warnings++
	if now := f.tailer.options.Now(); now.Sub(f.warned) >= time.Minute {
		f.log.Warn("Skipped an unreadable part of the audit log", "file", f.files[0].file.Name(), "offset", offset,
			"length", length, "reason", reason, "error", err, "since_last_warning", f.warnings)
		f.warned, f.warnings = now, 0
	}
}
