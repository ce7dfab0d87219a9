package file

import (
	"context"
	"time"
)

// streamCheckPolls is the number of polls between two checks of the stream's identity.
const streamCheckPolls = 5

// rewindForNewStream starts over with the oldest file if the stream was replaced, and reports whether it did. It is called
// at the end of the log, so new events come first, and any gap since the checkpoint is recorded.
func (f *follower) rewindForNewStream(ctx context.Context) bool {
	o := &f.tailer.options
	isDue := f.streamCreated.IsZero() || time.Since(f.streamChecked) >= streamCheckPolls*o.Poll
	canReopen := f.missing.IsZero() // kube-apiserver may still write to a deleted file
	if o.StreamCreated == nil || !isDue || !canReopen {
		return false
	}
	created, err := o.StreamCreated(ctx)
	f.streamChecked = time.Now()
	if err != nil || created.Equal(f.streamCreated) { // publishing reports a stream that is unavailable
		return false
	}
	isReplaced := !f.streamCreated.IsZero()
	if isReplaced {
		f.log.Warn("The stream was replaced; reading the audit log again from its oldest file")
		f.close()
		f.rereadUntil = f.seen
		f.last, f.seen, f.read, f.extractor = nil, time.Time{}, map[string]bool{}, f.newExtractor()
		f.changed.Store(true)
	}
	f.streamCreated = created
	f.save()
	return isReplaced
}
