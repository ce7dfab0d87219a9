// Package file follows audit log files as kube-apiserver writes them, through rotation, compression, truncation and
// crashes on either side, and publishes the events of ours in them.
//
// What it promises: every event whose line was in a file when the Tailer looked is published at least once, whatever
// is killed in between. Events come twice only where the process ended between the beginning of a publication and the
// checkpoint behind it, or where a checkpoint or the stream was lost. Where a part of a log is gone before it could be read, or where bytes that could
// have been an event of ours give none, a gap is recorded.
//
// A gap is recorded before the checkpoint moves past it. Its bounds are times that the log itself tells, those of the
// lines around it: nothing is missing outside.
//
// Files are opened when they are seen, ten at most: what is renamed, compressed or deleted then is read all the same.
//
// What it cannot see: a file that came and went between two looks while the one before it stayed; one in the middle that
// somebody deleted while the Tailer was down; what is missing since a checkpoint that somebody deleted; and lines that are
// added to a rotated file after its successor has one. kube-apiserver closes a file before it renames it.
//
// Clients can cause any number of denied or aborted requests. While those are being stored, the Tailer reads ahead for
// successful ones (scout.go).
package file

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/fsnotify/fsnotify"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/mintlog/mintlog/ingest"
	"github.com/mintlog/mintlog/ingest/envelope"
)

const (
	defaultPoll = time.Second

	// checkpointInterval is how far apart two writes of the checkpoint are at least.
	checkpointInterval = 200 * time.Millisecond
	// lookInterval is how far apart two looks at a file are at least that is written to all the time.
	lookInterval = 2 * time.Millisecond
	// measureInterval is how far apart two measurements of what is left are while a log is read at a stretch.
	measureInterval = 100 * time.Millisecond
	// rotationTime is for how long there may be no log at its path while it is rotated.
	rotationTime = time.Second
)

// Options say what a Tailer follows. Paths, Checkpoint and Publisher are needed.
type Options struct {
	// Paths of the logs. They need not exist yet. Each is a source of its own, named after its path. One with *, ? or [
	// in it is a pattern as of filepath.Match: every regular file that it matches, now or later, is a log, but for those
	// that are called like what a log was rotated to.
	Paths []string
	// BaseNames names a source after its file instead of its path, as release 0.1.0 did. It does not apply to the matches
	// of a pattern, or to two paths with the same file name.
	BaseNames bool
	// Format is the envelope of every log. It is never detected, because clients influence the content.
	Format envelope.Format
	// Checkpoint is the path of the file that holds how far all the logs have been published. Its directory exists,
	// and no other process uses it.
	Checkpoint string
	Publisher  ingest.Publisher
	// Gaps records what is known to be missing of the logs; without it that is counted and logged alone.
	Gaps ingest.GapRecorder
	// Node is the node that the logs are on, for their gaps. It may be empty.
	Node string
	// StreamCreated identifies the Publisher's stream. If its result changes, the logs are read again. It may be nil.
	StreamCreated func(context.Context) (time.Time, error)

	Log        *slog.Logger // nil: nowhere
	Registerer prometheus.Registerer
	Poll       time.Duration    // how often a log is looked at of which no notification came; a second if 0
	Now        func() time.Time // time.Now if nil
}

// A Tailer follows audit log files.
type Tailer struct {
	options     Options
	checkpoints *checkpoints
	metrics     *metrics
	patterns    []string      // absolute
	changed     chan struct{} // holds one element when files may match that did not

	mu        sync.Mutex
	followers []*follower
}

// New reads the checkpoint. One that cannot be understood is reported in the log and taken for none.
func New(o Options) (*Tailer, error) {
	if o.Log == nil {
		o.Log = slog.New(slog.DiscardHandler)
	}
	if o.Now == nil {
		o.Now = time.Now
	}
	o.Poll = cmp.Or(o.Poll, defaultPoll)
	checkpoints, err := loadCheckpoints(o.Checkpoint, o.Now)
	if errors.Is(err, errForeign) {
		o.Log.Error("The checkpoint cannot be used: all audit logs are read from their beginning", "error", err)
	} else if err != nil {
		return nil, err
	}
	t := &Tailer{options: o, checkpoints: checkpoints, metrics: newMetrics(o.Registerer, checkpoints.age), changed: make(chan struct{}, 1)}
	for _, path := range o.Paths {
		absolute, err := filepath.Abs(path)
		if err != nil {
			return nil, fmt.Errorf("finding the audit log %s: %w", path, err)
		}
		if !isPattern(path) {
			t.add(absolute, o.sourceName(absolute), false)
		} else if _, err := matches(absolute); err != nil {
			return nil, fmt.Errorf("audit log pattern %s: %w", path, err)
		} else {
			t.patterns = append(t.patterns, absolute)
		}
	}
	t.discover()
	t.resumeVanished()
	if len(t.followers) == 0 {
		o.Log.Warn("No audit log matches yet", "patterns", t.patterns)
	}
	return t, nil
}

// sourceName returns the name of a configured path in metrics, events and gaps.
func (o *Options) sourceName(absolute string) string {
	base, namesakes := filepath.Base(absolute), 0
	for _, path := range o.Paths {
		if filepath.Base(path) == base {
			namesakes++
		}
	}
	if o.BaseNames && namesakes == 1 {
		return base
	}
	return absolute
}

// add makes a follower of the log, unless there is one, and returns it.
func (t *Tailer) add(path, name string, matched bool) *follower {
	t.mu.Lock()
	defer t.mu.Unlock()
	if slices.ContainsFunc(t.followers, func(f *follower) bool { return f.path == path }) {
		return nil
	}
	f := newFollower(t, path, name)
	f.matched = matched
	t.followers = append(t.followers, f)
	return f
}

// discover makes followers of the logs that match a pattern and have none, and returns them.
func (t *Tailer) discover() []*follower {
	var added []*follower
	for _, pattern := range t.patterns {
		paths, err := matches(pattern)
		if err != nil { // it was none at the start
			t.options.Log.Error("Cannot match an audit log pattern", "pattern", pattern, "error", err)
		}
		t.metrics.tellMissing(pattern, len(paths) == 0)
		for _, path := range paths {
			if strings.HasPrefix(path, t.checkpoints.path) {
				continue
			}
			if f := t.add(path, path, true); f != nil {
				added = append(added, f)
			}
		}
	}
	return added
}

// all are the followers that there are now.
func (t *Tailer) all() []*follower {
	t.mu.Lock()
	defer t.mu.Unlock()
	return slices.Clone(t.followers)
}

// Run follows the logs until ctx is done. It then writes the checkpoint, and returns nil unless that failed.
func (t *Tailer) Run(ctx context.Context) error {
	var followers, helpers sync.WaitGroup
	for _, f := range t.all() {
		followers.Go(func() { f.run(ctx) })
	}
	followers.Go(func() {
		t.discoverMore(ctx, func(f *follower) { followers.Go(func() { f.run(ctx) }) })
	})
	helpers.Go(func() { t.notify(ctx) })
	helpers.Go(func() { t.saveCheckpoints(ctx) })
	followers.Wait()
	helpers.Wait()
	return t.checkpoints.save()
}

// discoverMore calls found with each log that comes to match a pattern.
func (t *Tailer) discoverMore(ctx context.Context, found func(*follower)) {
	if len(t.patterns) == 0 {
		return
	}
	poll := time.NewTicker(t.options.Poll)
	defer poll.Stop()
	for ctx.Err() == nil {
		select {
		case <-ctx.Done():
			return
		case <-poll.C:
		case <-t.changed:
		}
		for _, f := range t.discover() {
			f.log.Info("Following a new audit log")
			found(f)
		}
	}
}

// saveCheckpoints writes the checkpoint when there is something new.
func (t *Tailer) saveCheckpoints(ctx context.Context) {
	failing := false
	for ctx.Err() == nil {
		select {
		case <-ctx.Done():
			return
		case <-t.checkpoints.dirty:
		}
		err := t.checkpoints.save()
		if err != nil {
			t.metrics.checkpointFailures.Inc()
			mark(t.checkpoints.dirty)
		}
		if failed := err != nil; failed != failing {
			failing = failed
			if failed {
				t.options.Log.Error("The checkpoint cannot be written: after a restart events are read again", "error", err)
			} else {
				t.options.Log.Info("The checkpoint is written again")
			}
		}
		sleep(ctx, checkpointInterval)
	}
}

// notify wakes the logs when something changes in their directories. It does so on polling alone where the system
// gives no notifications.
func (t *Tailer) notify(ctx context.Context) {
	watcher, err := fsnotify.NewWatcher()
	if err != nil {
		t.options.Log.Warn("File notifications are unavailable; polling the audit logs", "interval", t.options.Poll, "error", err)
		return
	}
	defer watcher.Close()
	poll := time.NewTicker(t.options.Poll)
	defer poll.Stop()
	t.watch(watcher)
	t.wakeAll()
	for {
		select {
		case <-ctx.Done():
			return
		case <-poll.C:
			t.watch(watcher) // a directory may be new, or another than it was
		case <-watcher.Errors: // notifications were lost
			t.wakeAll()
		case event := <-watcher.Events:
			t.wake(event)
		}
	}
}

// watch has the watcher watch the directories of all logs. One that does not exist is tried again at the next poll.
func (t *Tailer) watch(watcher *fsnotify.Watcher) {
	for _, f := range t.all() {
		_ = watcher.Add(filepath.Dir(f.path))
	}
	for _, pattern := range t.patterns {
		_ = watcher.Add(above(pattern))
	}
}

// wake has the logs looked at that an event is about.
func (t *Tailer) wake(event fsnotify.Event) {
	directory, name := filepath.Split(event.Name)
	changed := event.Op.Has(fsnotify.Create) || event.Op.Has(fsnotify.Rename) || event.Op.Has(fsnotify.Remove)
	known := false
	for _, f := range t.all() {
		if filepath.Clean(directory) != filepath.Dir(f.path) {
			continue
		}
		if name == filepath.Base(f.path) || isBackup(f.path, strings.TrimSuffix(name, compressed)) {
			known = true
			if changed {
				f.changed.Store(true)
			}
			f.wake()
		}
	}
	if changed && !known {
		mark(t.changed)
	}
}

// wakeAll has all logs looked at.
func (t *Tailer) wakeAll() {
	for _, f := range t.all() {
		f.changed.Store(true)
		f.wake()
	}
	mark(t.changed)
}

// mark puts the one element into a channel that is not there yet.
func mark(c chan struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

func sleep(ctx context.Context, d time.Duration) {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-ctx.Done():
	case <-timer.C:
	}
}
