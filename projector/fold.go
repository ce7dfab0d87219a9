// Package projector builds the history of an account from its ledger and the audit log. Fold computes a history from the
// events that it is given, and has no side effects. Loop reads and writes, and decides which events Fold is given.
//
// Requests without a response are processed late: 11 s after they end, or 71 s if only RequestReceived is known. The mint
// server can commit a request after its client has disconnected. The events wait in the stream, and the projector holds at
// most 1,000 of each type, so a flood cannot exhaust its memory.
//
// Such a request is not attributed while another user's request with the same audit ID can still end (contested.go),
// because that user may have impersonated the caller. The projector does not read refusals, so it waits a minute, or for
// the replay of its own gap. It is never attributed if the ledger has another sender (match.IsRefuted). Loop applies
// both rules by withholding those events from Fold, so verify accepts a history with or without them.
//
// After the evidence was lost, events return in any order. Loop withholds those that would weaken an entry (returning.go).
//
// A direct write names a user only if there is one candidate, because the last writer of a Secret need not have set the
// password. The events of direct writes are copied to a second key of the evidence bucket, because 0.3.0 removes them from
// the first.
//
// Events of an unreadable account are parked in the evidence bucket (parked.go), because the projector cannot distinguish a
// deleted account from one that is not granted yet.
//
// Each history is recomputed at every start (upgrade.go), because a rollback would leave a record of completion stale.
package projector

import (
	"fmt"
	"slices"

	"github.com/mintlog/mintlog/internal/annotation"
	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/internal/match"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/gap"
	"github.com/mintlog/mintlog/store/history"
	"github.com/mintlog/mintlog/store/ledger"
)

// An Account is what the fold knows of an account Secret.
type Account struct {
	Namespace  string
	Credential string // the credential's name, <release>.<account>
	UID        string // the Secret's
	Ledger     ledger.Ledger
	// StoredMatches says that the stored password is the one that the newest entry wrote.
	StoredMatches bool
	// Before is the history that stands on the Secret. What it says of an entry stays where no event says anything, and the
	// ledger confirms the name: after the evidence was lost, or the Secret was copied to another namespace.
	Before history.History
	// Gaps are where parts of the audit log are missing.
	Gaps []gap.Gap

	atStart  bool // no event or request for a repair has caused this fold
	isRepair bool // the history on the Secret may be forged, so the evidence replaces it even where that says less
}

// Fold joins the account's ledger with events, those kept as evidence and new ones together, in any order and any
// number of copies. own are the usernames of the mint server, the accounts role and the projector: a write of the
// Secret by one of them is a commit, by anybody else it is out of band.
//
// No name leaves it but of a caller whose digest is in the ledger, of who acted on that caller's behalf, and, in Writers,
// of who wrote the Secret.
func Fold(account Account, events []event.Event, own []string) history.History {
	events = account.readable(events)
	var folded history.History
	for _, entry := range account.Ledger.Entries[:min(len(account.Ledger.Entries), history.MaxEntries)] {
		entries, found := account.attribute(entry, events)
		folded.Entries = append(folded.Entries, entries...)
		folded.Findings = append(folded.Findings, found...)
	}
	folded.Findings = append(folded.Findings, account.restored(events, own)...)
	for _, e := range account.uncommitted(events) {
		operation, _ := e.Operation()
		folded.Findings = append(folded.Findings, annotation.Uncommitted(operation, e.RequestReceivedTimestamp))
	}
	if !account.StoredMatches {
		writes := account.outOfBand(events, own)
		folded.Writers, folded.Candidates = writers(writes, own), pairedWriters(writes)
	}
	return folded
}

// attribute says who asked for an entry, or why nobody is named, if events say anything of it.
func (a Account) attribute(entry ledger.Entry, events []event.Event) ([]history.Entry, []history.Finding) {
	finding := func(t history.FindingType, message string) []history.Finding {
		return []history.Finding{{Type: t, Revision: entry.Revision, Message: message}}
	}
	relation, requests, others := match.Candidates(a.Ledger, entry, events)
	switch relation {
	case match.Unrelated, match.OtherReceived:
		return a.before(entry)
	case match.Skewed:
		return nil, finding(history.FindingSkewed, history.SkewedMessage)
	case match.OtherUser:
		return nil, finding(history.FindingMismatch, history.MismatchMessage)
	case match.CallerReceived:
		// A success on the Secret rests on a final event, which is no longer in the evidence after a reinstall.
		if kept, conflicts := a.before(entry); len(kept) > 0 && kept[0].Response == history.Success {
			return kept, conflicts
		}
		// The end of the request is missing. Where others began one like it, or more is missing, it may be another's.
		if _, isInGap := coverage.MayHideEvent(a.Gaps, entry.At); isInGap || len(others) > 0 {
			return nil, nil
		}
	}
	first := requests[0]
	attributed := history.Entry{ID: entry.ID, Revision: entry.Revision, By: first.EffectiveUser(), Response: history.Success}
	if slices.ContainsFunc(requests, func(e event.Event) bool { return e.Outcome() != event.Succeeded }) {
		attributed.Response = history.Unknown
	}
	if len(requests) == 1 {
		attributed.ImpersonatedBy = match.Impersonator(&first)
		return []history.Entry{attributed}, nil
	}
	conflict := finding(history.FindingConflict, fmt.Sprintf("The audit log has two requests that could be this operation: by %s, and by %s. "+
		history.ConflictAdvice, match.Actor(first), match.Actor(requests[1])))
	if attributed.By != requests[1].EffectiveUser() { // by outer white space
		return nil, conflict
	}
	return []history.Entry{attributed}, conflict
}

// before is what the history on the Secret says of an entry, if the ledger confirms the name.
func (a Account) before(entry ledger.Entry) ([]history.Entry, []history.Finding) {
	i := slices.IndexFunc(a.Before.Entries, func(e history.Entry) bool { return e.ID == entry.ID && e.Revision == entry.Revision })
	if i < 0 || !a.Ledger.Confirms(entry, a.Before.Entries[i].By) {
		return nil, nil
	}
	conflicts := slices.DeleteFunc(slices.Clone(a.Before.Findings), func(f history.Finding) bool {
		return f.Type != history.FindingConflict || f.Revision != entry.Revision
	})
	return a.Before.Entries[i : i+1], conflicts
}

// restored reports that the newest entry of which the log has the commit was committed to another Secret, of another
// UID: somebody put this one in its place with its ledger, as from a backup. The next operation's commit ends it.
func (a Account) restored(events []event.Event, own []string) []history.Finding {
	for _, entry := range a.Ledger.Entries {
		commits := a.commits(entry, events, own)
		if len(commits) == 0 {
			continue
		}
		if commits[0].ObjectRef.UID == a.UID {
			return nil
		}
		return []history.Finding{{
			Type: history.FindingRestored, Revision: entry.Revision,
			Message: history.RestoredMessage,
		}}
	}
	return nil
}

// writers names who made the writes: the effective users, and those who impersonated them, in the order of the writes.
func writers(writes []event.Event, own []string) []string {
	var names []string
	for _, write := range writes {
		for _, name := range []string{write.EffectiveUser(), match.Impersonator(&write)} {
			if name != "" && !attribution.Components(own).Has(name) && !slices.Contains(names, name) {
				names = append(names, name)
			}
		}
	}
	return names
}

// pairedWriters pairs each writer with their impersonator. Without impersonation the plain names say it all.
func pairedWriters(writes []event.Event) (paired []history.Writer) {
	for _, e := range writes {
		paired = append(paired, history.Writer{By: e.EffectiveUser(), ImpersonatedBy: match.Impersonator(&e)})
	}
	if !slices.ContainsFunc(paired, func(w history.Writer) bool { return w.ImpersonatedBy != "" }) {
		return nil
	}
	return paired
}
