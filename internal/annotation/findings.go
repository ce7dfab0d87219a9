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
	var operation, text string
	if _, err := fmt.Sscanf(f.Message, uncommittedFormat, &operation, &text); err != nil || f.Type != history.FindingUncommitted {
		return time.Time{}, false
	}
	received, err := time.Parse(time.RFC3339Nano, text)
	return received, err == nil
}
