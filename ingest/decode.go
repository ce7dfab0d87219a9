package ingest

import (
	"bytes"
	"cmp"
	"errors"
	"strings"
	"unicode/utf8"

	jsonv2 "github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"

	"github.com/mintlog/mintlog/internal/jsonscan"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
)

// Why a line that could be ours could not be decoded.
const (
	// Malformed: it is not one JSON object, or a field has another type than kube-apiserver gives it.
	Malformed = "malformed"
	// DuplicateKey: a key stands twice in one object, so that two readers may read two events.
	DuplicateKey = "duplicate_key"
	// InvalidUTF8: kube-apiserver writes none, but for a patch that a client sent, which it writes as it came.
	InvalidUTF8 = "invalid_utf8"
	// Incomplete: an event of ours without audit id, stage, times or user.
	Incomplete = "incomplete"
)

// A DecodeError says why a line could not be decoded. It never quotes the line.
type DecodeError struct {
	Reason string // one of the constants above
	Detail string // for people; may be empty
}

func (e *DecodeError) Error() string {
	if e.Detail == "" {
		return "decoding an audit event: " + e.Reason
	}
	return "decoding an audit event: " + e.Reason + ": " + e.Detail
}

// Reason is that of an error of Decode or Salvage.
func Reason(err error) string {
	if undecoded, ok := errors.AsType[*DecodeError](err); ok {
		return undecoded.Reason
	}
	return Malformed
}

// eventStart is what every line of kube-apiserver's begins with. It cannot stand inside a JSON string.
var eventStart = []byte(`{"kind":"Event"`)

// Decode decodes one audit event and reports whether it is ours: a request to mintlog or Cozystack for a mint or revoke at
// any stage, or at a final stage a deletecollection of Secrets,
// a write of an account Secret, a change of a KMSSecret or a write of a Secret from a KMS. A line that cannot be ours
// is not decoded, so it gives no error whatever it holds; nor does an event with another object or verb. The event does
// not alias the line. Its strings and lists are bounded: what is longer is cut and ends in its length and digest.
func Decode(line []byte) (event.Event, bool, error) { return Streamed.decodeCandidate(line) }

func (s *Selection) decodeCandidate(line []byte) (event.Event, bool, error) {
	if s.index(line) == len(line) || s.excludes != nil && s.excludes(line) {
		return event.Event{}, false, nil
	}
	return s.decode(line)
}

// maxResynchronisations bounds the work that a hostile line can cause.
const maxResynchronisations = 64

// Salvage decodes a line that may begin with what a crash of its writer left of earlier ones: there the next event
// follows without a line break. It calls found with every event of ours, and returns how many bytes belong to no whole
// event, and why the first of them could not be decoded.
//
// After the first unreadable byte only an event that fills the rest of the line counts: in the torn part something
// that looks like an event may be a body that a client sent.
func Salvage(line []byte, found func(event.Event)) (lost int, err error) {
	return Streamed.salvage(line, found)
}

func (s *Selection) salvage(line []byte, found func(event.Event)) (lost int, err error) {
	take := func(text []byte) error {
		e, ours, err := s.decodeCandidate(text)
		if ours {
			found(e)
		}
		return err
	}
	if take(line) == nil {
		return 0, nil
	}
	whole := 0 // bytes of the events at its beginning
	for {
		value := firstValue(line[whole:])
		if len(value) == 0 || take(value) != nil {
			break
		}
		whole += len(value)
	}
	start := whole
	for range maxResynchronisations {
		if !endsBeforeBodyValue(line[whole:start]) {
			why := take(line[start:])
			if why == nil {
				return start - whole, err
			}
			err = cmp.Or(err, why)
		}
		next := bytes.Index(line[start+1:], eventStart)
		if next < 0 {
			break
		}
		start += 1 + next
	}
	return len(line) - whole, err
}

// endsBeforeBodyValue reports whether what follows torn can be a value in a body. A client that knows where lines are
// truncated can make such a value fill the rest of the line.
func endsBeforeBodyValue(torn []byte) bool {
	torn = bytes.TrimSpace(torn)
	return bytes.Contains(torn, []byte(`Object":`)) && strings.IndexByte(":,[", torn[len(torn)-1]) >= 0
}

// firstValue is the JSON value that line begins with, empty if there is none.
func firstValue(line []byte) []byte {
	decoder := jsontext.NewDecoder(bytes.NewBuffer(line), lenient)
	if decoder.SkipValue() != nil {
		return nil
	}
	return line[:decoder.InputOffset()]
}

// decode is Decode without the look beforehand.
func (s *Selection) decode(line []byte) (event.Event, bool, error) {
	var e event.Event
	var err error
	if !decodeCompact(line, &e) {
		e, err = unmarshal(line)
	}
	if err == nil && e.ObjectRef == nil && jsonscan.Get(line, "objectRef.resource", "objectRef_resource") != nil {
		err = &DecodeError{Reason: Incomplete, Detail: "objectRef was flattened"}
	}
	if err != nil || !s.matches(&e) {
		return event.Event{}, false, err
	}
	if missing := missingField(&e); missing != "" {
		return event.Event{}, false, &DecodeError{Reason: Incomplete, Detail: "no " + missing}
	}
	reduce(&e)
	return e, true, nil
}

// unmarshal reads a line's JSON: only valid UTF-8, and no key twice in one object. kube-apiserver writes nothing else, but
// for bodies, which it writes as clients sent them and nothing here reads: whoever may patch anything could otherwise have
// a line count for lost by naming the group in it.
func unmarshal(line []byte) (e event.Event, err error) {
	if jsonv2.Unmarshal(line, &e) == nil {
		return e, nil
	}
	e, line = event.Event{}, withoutBodies(line)
	err = jsonv2.Unmarshal(line, &e)
	switch {
	case err == nil:
		return e, nil
	case errors.Is(err, jsontext.ErrDuplicateName):
		return e, &DecodeError{Reason: DuplicateKey}
	case !utf8.Valid(line):
		return e, &DecodeError{Reason: InvalidUTF8}
	}
	return e, &DecodeError{Reason: Malformed, Detail: shape(err)}
}

// lenient takes what clients send.
var lenient = jsonv2.JoinOptions(jsontext.AllowInvalidUTF8(true), jsontext.AllowDuplicateNames(true))

// withoutBodies is an event with null in the place of the objects that were sent and answered.
func withoutBodies(line []byte) []byte {
	var bare []byte
	copied := 0
	for name, value := range jsonscan.Members(line) {
		if string(name) == "requestObject" || string(name) == "responseObject" {
			start := cap(line) - cap(value) // value is a slice of line
			bare = append(append(bare, line[copied:start]...), "null"...)
			copied = start + len(value)
		}
	}
	return append(bare, line[copied:]...)
}

// shape says what is wrong with a line's JSON without quoting it.
func shape(err error) string {
	if wrong, ok := errors.AsType[*jsonv2.SemanticError](err); ok && wrong.JSONPointer != "" {
		field, _, _ := strings.Cut(string(wrong.JSONPointer[1:]), "/") // one that an event has
		if strings.HasSuffix(field, "Timestamp") {
			return field + " must be an RFC 3339 time"
		}
		return field + " has the wrong type"
	}
	return "invalid JSON"
}

// matches reports whether the event is ours, by its decoded object and never by its URI.
func matches(e *event.Event) bool {
	if _, request := attribution.Request(e); request {
		return true
	}
	return (e.IsWrite() || e.IsKMS() || e.IsCollectionDelete()) && (e.Stage == event.ResponseComplete || e.Stage == event.Panic)
}

func missingField(e *event.Event) string {
	switch {
	case e.AuditID == "":
		return "auditID"
	case e.Stage == "":
		return "stage"
	case !event.Plausible(e.RequestReceivedTimestamp):
		return "requestReceivedTimestamp"
	case !event.Plausible(e.StageTimestamp):
		return "stageTimestamp"
	case e.User.Username == "" && (e.Stage == event.RequestReceived || e.Decision() == "allow" || LacksDecision(e)):
		return "user in an allowed request" // only a failed authentication has none
	}
	return ""
}

// LacksDecision reports whether a successful request has no authorization decision. kube-apiserver always records one, so
// a shipper has renamed or dropped the annotation.
func LacksDecision(e *event.Event) bool {
	status := e.ResponseStatus
	return status != nil && status.Code/100 == 2 && status.Message != event.ClosedEarly && e.Annotations[event.DecisionAnnotation] == ""
}

// reduce drops what nothing needs, and bounds the rest. Other annotations may hold patches of
// objects, and the message of a refused write of a Secret may quote what is stored in it.
func reduce(e *event.Event) {
	e.Source = ""
	e.RequestReceivedTimestamp = e.RequestReceivedTimestamp.UTC()
	e.StageTimestamp = e.StageTimestamp.UTC()
	for key := range e.Annotations {
		if !event.KeepsAnnotation(key) {
			delete(e.Annotations, key)
		}
	}
	if _, request := e.Operation(); !request && e.ResponseStatus != nil && e.ResponseStatus.Message != event.ClosedEarly {
		e.ResponseStatus.Message = ""
	}
	Bound(e)
}
