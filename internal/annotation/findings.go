package annotation

import (
	"fmt"
	"time"

	"github.com/mintlog/mintlog/store/history"
	"github.com/mintlog/mintlog/store/ledger"
)

// MaxWriters is how many direct writers a history keeps, newest first.
const MaxWriters = 5

const uncommittedFormat = "The audit log reports that a %s received at %s succeeded, and the ledger does not have it. "

// Uncommitted is the finding for a successful request that the ledger lacks.
func Uncommitted(operation ledger.Operation, received time.Time) history.Finding {
	return history.Finding{
		Type:    history.FindingUncommitted,
		Message: fmt.Sprintf(uncommittedFormat, operation, received.Format(time.RFC3339Nano)) + history.UncommittedAdvice,
	}
}

// UncommittedAt returns when the request of an Uncommitted finding was received, and false for any other finding.
func UncommittedAt(f history.Finding) (time.Time, bool) {
	_, received, ok := parseUncommitted(f)
	return received, ok
}

func parseUncommitted(f history.Finding) (operation ledger.Operation, received time.Time, ok bool) {
	var text string
	if _, err := fmt.Sscanf(f.Message, uncommittedFormat, &operation, &text); err != nil || f.Type != history.FindingUncommitted {
		return "", time.Time{}, false
	}
	received, err := time.Parse(time.RFC3339Nano, text)
	return operation, received, err == nil
}

// UndoneRevoke ends the message that the API shows for a revoke whose password is in effect again. It is never stored.
// The plugin and the web UI recognize the finding by it.
const UndoneRevoke = "The revoke was undone, so the old password is current again."

// ShownMessage returns a stored finding's message as the API shows it, given the newest entry of the ledger.
func ShownMessage(f history.Finding, newest ledger.Entry) string {
	operation, received, ok := parseUncommitted(f)
	isRevoke := ok && operation == ledger.Revoke
	hasPassword := newest.Operation == ledger.Mint || newest.Operation == ledger.Migrate
	if isRevoke && hasPassword && newest.At.Before(received.Add(ledger.ClockSkew)) {
		return f.Message + " " + UndoneRevoke
	}
	return f.Message
}
