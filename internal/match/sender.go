package match

import (
	"cmp"
	"maps"
	"slices"

	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/ledger"
)

// IsRefuted reports whether the only user whose requests match an entry got no response, and is not the sender that the
// ledger has. The real request is then missing: it had the same effective user, and may have another impersonator.
func IsRefuted(book ledger.Ledger, entry ledger.Entry, events []event.Event) bool {
	request, found := LikeliestSender(book, entry, events)
	if !found {
		return false
	}
	if _, candidates, _ := Candidates(book, entry, events); len(candidates) > 1 { // a Conflict finding names no sender
		return false
	}
	switch compareSender(entry, &request) {
	case otherSender:
		return true
	case otherSenderOrDroppedField:
		return len(Rivals(book, entry, events)) > 0
	}
	return false
}

// LikeliestSender returns the caller's request that agrees best with the entry's sender. It finds none if a request
// succeeded, or if the entry has no sender.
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
	return slices.MaxFunc(requests, func(a, b event.Event) int {
		return cmp.Or(cmp.Compare(compareSender(entry, &a), compareSender(entry, &b)), cmp.Compare(a.Outcome(), b.Outcome()))
	}), true
}

// An agreement says whether a request has the sender of a ledger entry. A greater one is closer.
type agreement int

const (
	otherSender agreement = iota
	otherSenderOrDroppedField
	unknownSender
	sameSender
)

func compareSender(entry ledger.Entry, request *event.Event) agreement {
	switch digest, isComplete := senderOf(request); {
	case digest == entry.Sender:
		return sameSender
	case digest == "":
		return unknownSender
	case isComplete:
		return otherSender
	}
	return otherSenderOrDroppedField
}

// These annotations hold the sender of a reduced request. Its URI cannot, because the client chooses that.
const (
	senderAnnotation   = "mintlog/sender"
	completeAnnotation = "mintlog/sender-complete"
)

// senderOf returns a request's SenderDigest, or "" if it is unknown. isComplete says that no shipper has dropped its fields.
func senderOf(request *event.Event) (digest string, isComplete bool) {
	if len(request.SourceIPs) == 0 {
		return request.Annotations[senderAnnotation], request.Annotations[completeAnnotation] != ""
	}
	return senderDigestOf(request), len(request.User.Groups) > 0 && len(request.User.Extra) > 0
}

// KeepSender stores in a reduced copy of an event what IsRefuted needs of the fields that the copy lacks.
func KeepSender(reduced, original *event.Event) {
	if original.IsWrite() || original.Outcome() == event.Succeeded {
		return
	}
	digest, isComplete := senderOf(original)
	if digest == "" {
		return
	}
	annotations := map[string]string{}
	maps.Copy(annotations, reduced.Annotations) // the original may share them
	annotations[senderAnnotation] = digest
	if isComplete {
		annotations[completeAnnotation] = "true"
	}
	reduced.Annotations = annotations
}
