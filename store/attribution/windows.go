package attribution

import (
	"time"

	"github.com/mintlog/mintlog/internal/match"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/gap"
)

const (
	// DefaultDeadline is how long the audit events of a request may take to arrive.
	DefaultDeadline = 2 * time.Minute
	// CommitBefore is how much earlier than its request a commit can be logged, by another kube-apiserver's clock.
	CommitBefore = match.CommitBefore
	// CommitAfter is how much later than its request a commit can be logged.
	CommitAfter = match.CommitAfter
)

// CouldCommitAt reports whether a request can have been committed at a time taken from another machine's clock.
func CouldCommitAt(request *event.Event, at time.Time) bool { return match.CouldCommitAt(request, at) }

// CouldStore reports whether a Secret write is close enough in time to have stored a ledger entry.
func CouldStore(write *event.Event, entryAt time.Time) bool { return match.CouldStore(write, entryAt) }

// CouldFollow reports whether a request can have ended after a time taken from another machine's clock.
func CouldFollow(e *event.Event, at time.Time) bool { return match.CouldFollow(e, at) }

// Follows reports whether a request certainly began after a time taken from another machine's clock.
func Follows(e *event.Event, at time.Time) bool { return match.Follows(e, at) }

// OpenGaps returns the open gaps that can hide requests received between start and end. A zero time is unbounded.
func OpenGaps(gaps []gap.Gap, start, end time.Time) []gap.Gap {
	var open []gap.Gap
	for _, g := range gaps {
		if from, until := g.Window(); g.Open() && !until.Before(start) && (end.IsZero() || from.Before(end)) {
			open = append(open, g)
		}
	}
	return open
}
