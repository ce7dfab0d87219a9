package match

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/ledger"
)

// IsRefuted reports whether the only user whose requests match an entry got no response, and is not the sender that the
// ledger has. The real request is then missing: it had the same effective user, and may have another impersonator.
func IsRefuted(book ledger.Ledger, entry ledger.Entry, events []event.Event) bool {
	request, found := LikeliestSender(book, entry, events)
	if !found || mayBeSender(entry, &request) {
		return false
	}
	_, candidates, _ := Candidates(book, entry, events)
	return len(candidates) == 1 // several are a Conflict finding, which names no sender
}

// LikeliestSender returns one of the caller's requests, if possible one that may have the entry's sender.
// It finds none if a request succeeded, or if the entry has no sender.
func LikeliestSender(book ledger.Ledger, entry ledger.Entry, events []event.Event) (request event.Event, found bool) {
	if entry.Sender == "" {
		return request, false
	}
	var requests []event.Event
	for _, e := range events {
		if Relate(book, entry, e) >= CallerReceived {
			requests = append(requests, e)
		}
	}
	hasSuccess := slices.ContainsFunc(requests, func(e event.Event) bool { return e.Outcome() == event.Succeeded })
	if hasSuccess || len(requests) == 0 {
		return request, false
	}
	requests = preferring(requests, func(e event.Event) bool { return mayBeSender(entry, &e) })
	return slices.MaxFunc(requests, func(a, b event.Event) int { return cmp.Compare(a.Outcome(), b.Outcome()) }), true
}

// preferring returns the events that are preferred, or all if none is.
func preferring(events []event.Event, isPreferred func(event.Event) bool) []event.Event {
	if !slices.ContainsFunc(events, isPreferred) {
		return events
	}
	return slices.DeleteFunc(events, func(e event.Event) bool { return !isPreferred(e) })
}

func mayBeSender(entry ledger.Entry, request *event.Event) bool {
	digest := senderOf(request)
	return digest == "" || digest == entry.Sender
}

// senderAnnotation holds the digest of a reduced request. Its URI cannot, because the client chooses that.
const senderAnnotation = "mintlog/sender"

// senderOf returns a request's SenderDigest, or "" if the event may differ from what the mint server saw.
func senderOf(request *event.Event) string {
	switch {
	case len(request.SourceIPs) == 0:
		return request.Annotations[senderAnnotation]
	case !hasOriginalExtras(request) || !hasOriginalGroups(cmp.Or(request.ImpersonatedUser, &request.User)):
		return ""
	}
	return senderDigestOf(request)
}

// hasOriginalExtras reports whether the user's credential ID shows that neither a shipper nor ingest has dropped or renamed
// the extras. It is false if an impersonator chose some, because the front proxy can alter their keys.
func hasOriginalExtras(request *event.Event) bool {
	choseExtras := request.ImpersonatedUser != nil && len(request.ImpersonatedUser.Extra) > 0
	return len(request.User.Extra[credentialIDKey]) > 0 && !choseExtras
}

// CutListSuffix ends the item that ingest appends to a list that it has cut.
const CutListSuffix = " more)"

// hasOriginalGroups is false if the groups were dropped or cut, or were not UTF-8, which JSON cannot hold.
func hasOriginalGroups(user *event.User) bool {
	return len(user.Groups) > 0 && !slices.ContainsFunc(user.Groups, func(group string) bool {
		return strings.HasSuffix(group, CutListSuffix) || strings.ContainsRune(group, utf8.RuneError)
	})
}

// KeepSender stores in a reduced copy of a request what IsRefuted needs of the fields that the copy lacks.
func KeepSender(reduced, original *event.Event) {
	if original.IsWrite() || original.Outcome() == event.Succeeded {
		return
	}
	if digest := senderOf(original); digest != "" {
		annotations := map[string]string{}
		maps.Copy(annotations, reduced.Annotations) // the original may share them
		annotations[senderAnnotation] = digest
		reduced.Annotations = annotations
	}
}
