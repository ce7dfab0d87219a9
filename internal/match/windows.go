package match

import (
	"time"

	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/ledger"
)

const (
	// CommitBefore is how much earlier than its request a commit can be logged, by another kube-apiserver's clock.
	CommitBefore = ledger.ClockSkew
	// CommitAfter is how much later than its request a commit can be logged.
	CommitAfter = ledger.RequestLimit + ledger.WriteBudget + ledger.ClockSkew
)

// CouldCommitAt reports whether a request can have been committed at a time taken from another machine's clock.
func CouldCommitAt(request *event.Event, at time.Time) bool {
	return !at.Before(request.RequestReceivedTimestamp.Add(-ledger.ClockSkew)) && !at.After(lastCommit(request).Add(ledger.ClockSkew))
}

// lastCommit returns the latest time at which a request can have been committed. A successful request was committed
// before it ended. Any other may be committed up to the write budget later, because a client that disconnects does not
// stop the mint server.
func lastCommit(e *event.Event) time.Time {
	end := e.StageTimestamp
	if e.Stage == event.RequestReceived {
		end = e.RequestReceivedTimestamp.Add(ledger.RequestLimit)
	}
	if end.Before(e.RequestReceivedTimestamp) {
		end = e.RequestReceivedTimestamp
	}
	if e.Outcome() == event.Succeeded {
		return end
	}
	return end.Add(ledger.WriteBudget)
}

// CouldStore reports whether a Secret write is close enough in time to have stored a ledger entry.
func CouldStore(write *event.Event, entryAt time.Time) bool {
	return write.RequestReceivedTimestamp.Sub(entryAt).Abs() <= ledger.WriteBudget+ledger.ClockSkew
}

// CouldFollow reports whether a request can have ended after a time taken from another machine's clock.
func CouldFollow(e *event.Event, at time.Time) bool {
	return e.StageTimestamp.After(at.Add(-ledger.ClockSkew))
}

// Follows reports whether a request certainly began after a time taken from another machine's clock.
func Follows(e *event.Event, at time.Time) bool {
	return e.RequestReceivedTimestamp.After(at.Add(ledger.ClockSkew))
}
