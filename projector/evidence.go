package projector

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/mintlog/mintlog/internal/annotation"
	"github.com/mintlog/mintlog/internal/match"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/ledger"
)

const (
	// maxEventBytes is the size of an event, reduced and in JSON, above which it is not read. Names of 1,024 bytes, the
	// most that the mint server accepts, fit even if every byte of them has to be escaped.
	maxEventBytes = 16 << 10
	// maxEvidenceBytes is what is kept of an account. Only made-up names reach it; then what concerns the oldest entries goes.
	maxEvidenceBytes = 512 << 10
	// maxAuditIDBytes is more than an audit id has that the mint server takes, which is a UUID.
	maxAuditIDBytes = 64

	maxUncommitted = 5                     // successes without an entry that are kept and reported, the newest ones
	maxOutOfBand   = annotation.MaxWriters // likewise writes by others
)

// readable returns those events that can bear on the account, as readable has them, each once and in one order. Some log
// shippers keep of the time of reception the second only: the whole event goes before such a copy.
func (a Account) readable(events []event.Event) []event.Event {
	kept := make([]event.Event, 0, len(events))
	distinct := make(map[string]int, len(events)) // indexes of kept
	for _, e := range events {
		if namespace, credential := e.Account(); namespace != a.Namespace || credential != a.Credential {
			continue
		}
		e, ok := readable(e)
		if !ok {
			continue
		}
		blurred := e
		blurred.RequestReceivedTimestamp = e.RequestReceivedTimestamp.Truncate(time.Second)
		identity := blurred.Identity()
		i, ok := distinct[identity]
		if !ok {
			distinct[identity], kept = len(kept), append(kept, e)
		} else if cmp.Or(e.RequestReceivedTimestamp.Compare(kept[i].RequestReceivedTimestamp), len(e.Annotations)-len(kept[i].Annotations)) > 0 {
			kept[i] = e
		}
	}
	ordered := make([]event.Event, 0, len(distinct))
	for _, identity := range slices.Sorted(maps.Keys(distinct)) {
		ordered = append(ordered, kept[distinct[identity]])
	}
	return ordered
}

// readable reduces an event to what the fold reads of it, if it reads it: an eligible request, or a write at a final
// stage, of a time that can be written down, not larger than maxEventBytes then. Whoever may publish may publish anything:
// what cannot be kept must not end this part. A request under an audit id that no ledger has says something only if it
// succeeded all the same; of others, whose audit ids clients could make long, none has to be held.
func readable(e event.Event) (event.Event, bool) {
	_, isRequest := e.Operation()
	if !isRequest && (!e.IsWrite() || e.Stage == event.RequestReceived) || !e.Eligible() {
		return event.Event{}, false
	}
	if !event.Plausible(e.RequestReceivedTimestamp) || !event.Plausible(e.StageTimestamp) {
		return event.Event{}, false
	}
	if isRequest && len(e.AuditID) > maxAuditIDBytes && e.Outcome() != event.Succeeded {
		return event.Event{}, false
	}
	e = reduce(e)
	return e, sizeBound(&e) <= maxEventBytes || len(marshal(e)) <= maxEventBytes
}

// sizeBound is at least the size of a reduced event in JSON. It spares all but very long events the encoding.
func sizeBound(e *event.Event) int {
	const (
		fixedBytes  = 1024 // for the names of fields, the numbers and the times
		escapeBytes = len(`\u0000`)
	)
	text := len(e.AuditID) + len(e.Stage) + len(e.Verb) + len(e.User.Username)
	if e.ImpersonatedUser != nil {
		text += len(e.ImpersonatedUser.Username)
	}
	if o := e.ObjectRef; o != nil {
		text += len(o.APIGroup) + len(o.Resource) + len(o.Subresource) + len(o.Namespace) + len(o.Name) + len(o.UID)
	}
	if e.ResponseStatus != nil {
		text += len(e.ResponseStatus.Message)
	}
	for key, value := range e.Annotations {
		text += len(key) + len(value) + 1 // one escape is as long as the punctuation
	}
	return fixedBytes + escapeBytes*text
}

// reduce returns what the fold reads of an eligible event. Its URI says nothing any more, as it asks for no dry run.
func reduce(e event.Event) event.Event {
	reduced := event.Event{
		AuditID:                  e.AuditID,
		Stage:                    e.Stage,
		Verb:                     e.Verb,
		User:                     event.User{Username: e.User.Username},
		RequestReceivedTimestamp: e.RequestReceivedTimestamp.UTC().Truncate(time.Microsecond),
		StageTimestamp:           e.StageTimestamp.UTC().Truncate(time.Microsecond),
	}
	if e.ImpersonatedUser != nil {
		reduced.ImpersonatedUser = &event.User{Username: e.ImpersonatedUser.Username}
	}
	if o := e.ObjectRef; o != nil {
		reduced.ObjectRef = &event.ObjectRef{
			APIGroup: o.APIGroup, Resource: o.Resource, Subresource: o.Subresource, Namespace: o.Namespace, Name: o.Name, UID: o.UID,
		}
	}
	reduced.Annotations = keptAnnotations(e.Annotations)
	if s := e.ResponseStatus; s != nil && s.Code != 0 {
		reduced.ResponseStatus = &event.ResponseStatus{Code: s.Code}
		if reduced.Outcome() != e.Outcome() {
			reduced.ResponseStatus.Message = s.Message // the one that says that nothing was written
		}
	}
	match.KeepSender(&reduced, &e)
	return reduced
}

// allowed is what most events have, and takes more room than the rest of one. They share it, so it must not be changed.
var allowed = map[string]string{event.DecisionAnnotation: "allow"}

func keptAnnotations(all map[string]string) map[string]string {
	var keys []string
	for key, value := range all {
		if value != "" && key != event.ReasonAnnotation && event.KeepsAnnotation(key) {
			keys = append(keys, key)
		}
	}
	switch {
	case len(keys) == 0:
		return nil
	case len(keys) == 1 && all[event.DecisionAnnotation] == allowed[event.DecisionAnnotation]:
		return allowed
	}
	kept := make(map[string]string, len(keys))
	for _, key := range keys {
		kept[key] = all[key]
	}
	return kept
}

func marshal(e event.Event) json.RawMessage {
	text, err := json.Marshal(e)
	if err != nil {
		panic(err) // strings, numbers and times of this century always marshal
	}
	return text
}

// encode is the value under which events are kept: as many of the first as there is room for.
func encode(events []event.Event) []byte {
	value := []byte{'['}
	for _, e := range events {
		text := marshal(e)
		if len(value)+len(text)+len(",]") > maxEvidenceBytes {
			break
		}
		if len(value) > 1 {
			value = append(value, ',')
		}
		value = append(value, text...)
	}
	return append(value, ']')
}

func decode(value []byte) ([]event.Event, error) {
	var events []event.Event
	if err := json.Unmarshal(value, &events); err != nil {
		return nil, errors.New("evidence is not a JSON list of events")
	}
	return events, nil
}

// evidence is what has to be kept of readable events, in the order of its weight: its fold is the fold of all. No number
// of other events displaces one that an entry of the ledger rests on. Each part is the top of a set by a total order, so
// that it does not depend on the order in which events arrived.
func (a Account) evidence(events []event.Event, own []string) []event.Event {
	kept := append(a.outOfBand(events, own), a.uncommitted(events)...)
	for _, entry := range a.Ledger.Entries {
		_, requests, others := match.Candidates(a.Ledger, entry, events)
		likeliest, found := match.LikeliestSender(a.Ledger, entry, events)
		if found && !slices.ContainsFunc(requests, func(e event.Event) bool { return e.Identity() == likeliest.Identity() }) {
			requests = append(requests, likeliest)
		}
		kept = slices.Concat(kept, requests, others, a.commits(entry, events, own))
	}
	return append(kept, a.confirmedWrites(events, own)...)
}

// uncommitted are requests that were answered with success after the oldest entry, and that the ledger does not have.
func (a Account) uncommitted(events []event.Event) []event.Event {
	return newest(maxUncommitted, events, func(e event.Event) bool {
		_, isRequest := e.Operation()
		return isRequest && e.Outcome() == event.Succeeded && !a.Ledger.HasAuditID(e.AuditID) &&
			match.Follows(&e, a.Ledger.Oldest().At)
	})
}

// commits is the write of the account Secret that an entry came with, if the log has it: to this Secret, else to another.
// An audit id is the client's to choose, so a write at another time is another's.
func (a Account) commits(entry ledger.Entry, events []event.Event, own []string) []event.Event {
	is := func(here bool) func(event.Event) bool {
		return func(e event.Event) bool {
			return match.FromLedger(a.Ledger, entry).StoredBy(&e) && isOwn(e, own) && isCommit(e) && (e.ObjectRef.UID == a.UID) == here
		}
	}
	if here := newest(1, events, is(true)); len(here) > 0 {
		return here
	}
	return newest(1, events, is(false))
}

// outOfBand are writes by others that may have changed the password after the newest entry: the newest of each writer.
func (a Account) outOfBand(events []event.Event, own []string) []event.Event {
	seen := make(map[string]bool)
	writes := newest(len(events), events, func(e event.Event) bool {
		return a.isDirectWrite(e, own) && match.CouldFollow(&e, a.Ledger.Newest().At)
	})
	writes = slices.DeleteFunc(writes, func(e event.Event) bool {
		again := seen[match.Actor(e)]
		seen[match.Actor(e)] = true
		return again
	})
	return writes[:min(len(writes), maxOutOfBand)]
}

// newest returns at most limit of the events chosen, those that ended last first.
func newest(limit int, events []event.Event, chosen func(event.Event) bool) []event.Event {
	var found []event.Event
	for _, e := range events {
		if chosen(e) {
			found = append(found, e)
		}
	}
	slices.SortStableFunc(found, func(a, b event.Event) int { return b.StageTimestamp.Compare(a.StageTimestamp) })
	return found[:min(len(found), limit)]
}

// isOwn reports whether one of our own parts made the request, and nobody in its name.
func isOwn(e event.Event, own []string) bool {
	return attribution.Components(own).OriginOf(&e) == attribution.OriginMintlog
}

// isCommit reports whether a write by our own parts can be that of an operation and tell its Secret from another: the
// mint server updates; a create does not know the UID yet, and the projector patches.
func isCommit(e event.Event) bool {
	return attribution.ActionOf(&e) == attribution.ActionUpdate && e.ObjectRef.UID != ""
}

// key is that of the account's evidence. The ledger alone does not tell an account from its copy in another namespace.
func (a Account) key() string {
	sum := sha256.Sum256([]byte(a.Ledger.Account + "/" + a.Namespace + "/" + a.Credential))
	return hex.EncodeToString(sum[:])
}
