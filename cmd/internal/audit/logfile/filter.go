package logfile

import (
	"bytes"
	"encoding/json"
	"regexp"
	"slices"
	"strings"

	"github.com/mintlog/mintlog/ingest"
	"github.com/mintlog/mintlog/ingest/envelope"
	"github.com/mintlog/mintlog/internal/jsonscan"
	"github.com/mintlog/mintlog/store/event"
)

// A Selection says which events are wanted. nil selects all.
type Selection struct {
	// Words spare decoding: an event is selected only if its text has one of them. They are ignored if one has a
	// character that JSON can escape.
	Words []string
	// Name is one more such word, in any letter case.
	Name string
	// Also is a second such list. Events without any of these words may still be passed on.
	Also []string
	// AlsoAfterVerb is true if a word of Also can come after the URI and verb, where a torn event may have lost it.
	AlsoAfterVerb bool
	// Match also decides whether a truncated event matters, and then sees only the members up to objectRef.
	Match func(*event.Event) bool
}

// A filter is a Selection that is ready for use. A nil Set matches any text.
type filter struct {
	Selection
	words, also *jsonscan.Set
	bareAlso    *jsonscan.Set // without quotes, for records whose values are not JSON strings
}

// searchable allows the quotes, as they are or escaped, that delimit a short word.
var searchable = regexp.MustCompile(`^"?[\w.:@-]+["\\]?$`)

func newFilter(s *Selection) *filter {
	if s == nil {
		return &filter{Selection: Selection{Match: ingest.AllEvents.Matches}}
	}
	var bareAlso []string
	for _, word := range s.Also {
		bareAlso = append(bareAlso, strings.Trim(word, `"\`))
	}
	return &filter{*s, newSet(s.Words, s.Name), newSet(s.Also, ""), newSet(bareAlso, "")}
}

func newSet(texts []string, name string) *jsonscan.Set {
	var words []jsonscan.Word
	if name != "" {
		words = append(words, jsonscan.Word{Text: name, Rare: max(len(name)-jsonscan.Shortest, 0), AnyCase: true})
	}
	for _, text := range texts {
		if !searchable.MatchString(text) {
			return nil
		}
		words = append(words, jsonscan.Word{Text: text, Rare: max(len(text)-jsonscan.Shortest, 0), AnyCase: len(text) < jsonscan.Shortest})
	}
	if words == nil {
		return nil
	}
	return jsonscan.NewSet(words...)
}

func (f *filter) mentions(text []byte) bool { return f.words == nil || f.words.Contains(text) }

// reachesUser reports whether the text after the opening brace of an event is whole up to its user, and so has the request's
// URI and verb. After a crash, the next event can follow anywhere.
func reachesUser(text []byte, member string) bool {
	end := bytes.IndexByte(text, '{')
	return end >= len(member) && string(text[end-len(member):end]) == member
}

// isIntact reports whether an event in kube-apiserver's layout shows what it is about, and is not truncated.
func isIntact(text []byte) bool {
	return envelope.StartsEvent(text) && text[len(text)-1] == '}' && reachesUser(text[1:], `"user":`)
}

// wrapsIntact is isIntact for a record that is valid JSON. Providers truncate only far larger ones.
func wrapsIntact(format envelope.Format, record []byte) bool {
	const largest, quotedStart = 8 << 10, `{\"kind\":\"Event\",\"apiVersion\":\"audit.k8s.io/`
	if len(record) > largest {
		return false
	}
	if format == envelope.GKE {
		return bytes.Contains(record, []byte(`"k8s.io"`))
	}
	_, rest, found := bytes.Cut(record, []byte(quotedStart))
	if found || format != Structure && format != Text {
		return found && reachesUser(rest, `\"user\":`)
	}
	_, rest, found = bytes.Cut(record, []byte(envelope.EventStart))
	return found && reachesUser(rest, `"user":`)
}

// isHarmless reports whether a truncated event shows that it is not selected.
func (f *filter) isHarmless(text []byte) bool {
	object := jsonscan.Get(text, "objectRef")
	if f.words == nil || object == nil || bytes.LastIndex(text, []byte(envelope.EventStart)) > 0 {
		return false
	}
	head := slices.Concat(text[:cap(text)-cap(object)+len(object)], []byte("}")) // object is a slice of text
	var e event.Event
	return json.Unmarshal(head, &e) == nil && e.Verb != "" && e.User.Username != "" && (!f.mentions(head) || !f.Match(&e))
}

var (
	eventMembers = []string{`"auditID"`, `"requestURI"`, `"RequestUri"`, `"objectRef`, `"stageTimestamp"`, `"authorization.k8s.io/`, "protoPayload", " AUDIT: id="}
	// ownMessage matches what Kubernetes components log about themselves, in text or JSON.
	ownMessage = regexp.MustCompile(`\w\.go:\d+["\]]|(^|\s)Trace\[\d+\]`)
	// respelledEvent matches the identifier of an event or a Cloud Logging entry as log stores spell it.
	respelledEvent = regexp.MustCompile(`(?i)audit_?id"|proto_?payload`)
	secretPath     = regexp.MustCompile(`/api/v1/(watch/)?(namespaces/[^/]+/)?secrets`)
)

// mayHide reports whether unreadable text may hold a selected event: it looks like a part of an event, and does not show
// that the event is about something else.
func (f *filter) mayHide(p ingest.Problem) bool {
	if len(p.Text) == 0 || bytes.Contains(p.Text, []byte(envelope.GzipString)) {
		return p.Relevant
	}
	text := p.Text
	if p.Reason == ingest.Torn && !jsonscan.IsOneValue(text[:len(text)-p.Lost]) { // the event at its end was read
		text = text[:p.Lost]
	}
	// The text may be in UTF-16, or quoted any number of times.
	bare := bytes.TrimSpace(bytes.ReplaceAll(bytes.ReplaceAll(text, []byte{0}, nil), []byte{'\\'}, nil))
	count := func(part string) int { return bytes.Count(bare, []byte(part)) }
	starts := count(envelope.EventStart)
	mentions := f.mentions(bare) || f.mentions(text)
	if len(bare) == 0 || starts == 0 && count(`"stageTimestamp"`) == 0 && ownMessage.Match(bare[:min(len(bare), 256)]) {
		return false
	}
	if !p.Mismatch || starts > 0 || bare[0] == '{' && !jsonscan.IsOneValue(text) || slices.ContainsFunc(eventMembers, func(m string) bool { return count(m) > 0 }) {
		lostSender := f.Name != "" && count(`"sourceIPs"`) < max(starts, 1) // which follows the user and the impersonated user
		return mentions || lostSender || count(`","verb":"`) < max(starts, 1)
	}
	return mentions && (secretPath.Match(bare) || respelledEvent.Match(bare))
}
