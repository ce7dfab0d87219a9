package coverage

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/mintlog/mintlog/internal/cozystack"
	"github.com/mintlog/mintlog/internal/match"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/ledger"
)

// An Entry is an operation in the ledger or the history of one account.
type Entry match.Entry

// Lacking returns the mints and revokes among a ledger's entries that none of its account's events records.
func Lacking(entries []Entry, events []event.Event) (lacking []Entry) {
	for _, entry := range entries {
		isRecorded := slices.ContainsFunc(events, func(e event.Event) bool { return match.Entry(entry).RestsOn(&e) })
		if !isRecorded && !entry.Operation.ByPlatform() {
			lacking = append(lacking, entry)
		}
	}
	return lacking
}

// Span returns the times at which the request of an entry that the archive lacks can have been received. Until the
// attribution deadline has passed, the archive is only behind. account is NAMESPACE/CREDENTIAL.
func (entry *Entry) Span(account string, now time.Time, deadline time.Duration) Span {
	from, until := requestTimes(entry.At)
	s := Span{
		Cause: MissingChange, From: from, Until: until,
		Detail: fmt.Sprintf("the history of %s has a %s (revision %d) that the archive lacks", account, strings.ToLower(string(entry.Operation)), entry.Revision),
		Remedy: "Run mintlog doctor and mintlog verify.",
	}
	if now.Sub(entry.At) < cmp.Or(deadline, attribution.DefaultDeadline) && !IsPostdated(entry.At, now) {
		s.Cause, s.Detail, s.Remedy = Behind, s.Detail+" so far", behindRemedy
	}
	s.IsSelfReported = s.Cause == MissingChange && entry.By == "" // a name shows that the projector has had the request
	return s
}

// MayBeOverwrittenBy reports whether an event of the entry's account can be a write that replaced the entry's password.
func (entry *Entry) MayBeOverwrittenBy(e *event.Event, class attribution.Class) bool {
	if !e.Eligible() {
		return false
	}
	switch class.Kind() {
	case attribution.KindForeignWrite, cozystack.KindPlatformWrite:
		return entry.Skewed || match.CouldFollow(e, entry.At)
	case attribution.KindCommit: // unless it is the entry's own
		return match.Follows(e, entry.At.Add(ledger.WriteBudget))
	}
	return false
}
