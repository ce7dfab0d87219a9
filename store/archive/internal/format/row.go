package format

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
)

// ReplaySource is the Source of an event that was read from the archive.
const ReplaySource = coverage.ReplaySource

// FormatTime returns a time as rows store it. The zero time is an absent field.
func FormatTime(t time.Time) string {
	if t.IsZero() {
		return ""
	}
	return t.UTC().Format(time.RFC3339Nano)
}

// Limits of VictoriaLogs, each with a margin. A line over its limit of 256 KiB takes later lines of the same request
// with it, and a field name over 128 bytes its whole row, both with an answer of 200.
const (
	maxLine      = 240 << 10
	maxFieldName = 128
	maxKeys      = 64 // of user.extra and of annotations, each
)

// shrunkField is how long a free field of an event is once it had to be shrunk, in bytes.
const shrunkField = 1024

// ErrTooLong is returned for an event that stays too long though everything was cut that may be cut.
var ErrTooLong = fmt.Errorf("event is longer than the %d bytes of a line of the archive", maxLine)

// A Row is an event as VictoriaLogs has it: flat, and every value a string. An empty value is an absent one.
type Row = map[string]string

// Names of fields that are looked for. The others stand in ToRow and Fields.Event.
const (
	FieldTime        = "_time"
	FieldMessage     = "_msg"
	FieldEventID     = "eventID"
	FieldUser        = "user_username"
	FieldEffective   = "impersonatedUser.username"
	FieldAuditID     = "auditID"
	FieldCluster     = "cluster"
	FieldGroup       = "objectRef.apiGroup"
	FieldAgent       = "userAgent"
	FieldResource    = "objectRef.resource"
	FieldSubresource = "objectRef.subresource"
	FieldNamespace   = "objectRef.namespace"
	FieldName        = "objectRef.name"
	FieldReceived    = "requestReceivedTimestamp"
	FieldStaged      = "stageTimestamp"
	FieldCode        = "responseStatus.code"

	// fieldImpersonated is there because an impersonated user of no name would leave nothing else.
	fieldImpersonated = "impersonated"

	LogSource = "audit_log"
	// noURI stands for an empty requestURI: VictoriaLogs puts a text of its own in place of an empty message.
	noURI = "-"
)

// Encode returns the row of an event and its line, shrunk if it would be too long. own are mintlog's users, if they are known.
func Encode(cluster string, own attribution.Identities, e *event.Event) (Row, []byte, error) {
	r := ToRow(cluster, e)
	classify(r, e, own)
	line := MarshalLine(r)
	if len(line) > maxLine {
		shrink(r, e)
		line = MarshalLine(r)
	}
	if len(line) > maxLine {
		return nil, nil, ErrTooLong
	}
	return r, line, nil
}

// classify adds the event's classification. If mintlog's identities are not known, it leaves out the fields that depend
// on them: a guess would be signed and could never be corrected.
func classify(r Row, e *event.Event, own attribution.Identities) {
	class := attribution.Classify(e, own)
	if class.Action == "" {
		return
	}
	r[attribution.FieldAction], r[attribution.FieldOutcome] = string(class.Action), string(class.Outcome)
	if own.Known() {
		r[attribution.FieldOrigin], r[attribution.FieldKind] = string(class.Origin), string(class.Kind())
	}
}

// MarshalLine is a line of JSON.
func MarshalLine(v any) []byte {
	var b bytes.Buffer
	encoder := json.NewEncoder(&b)
	encoder.SetEscapeHTML(false)
	if err := encoder.Encode(v); err != nil {
		panic(err) // texts, numbers and times always marshal
	}
	return b.Bytes()
}

// A text is a field of a row, and the string in an event that has the same value.
type text struct {
	name  string
	value *string
}

// texts are what a row has as the event, its object and its answer have it.
func texts(e *event.Event, object *event.ObjectRef, answer *event.ResponseStatus) [16]text {
	return [...]text{
		{"stage", (*string)(&e.Stage)}, {"verb", &e.Verb}, {FieldAuditID, &e.AuditID}, {FieldAgent, &e.UserAgent}, {"source", &e.Source},
		{FieldGroup, &object.APIGroup}, {"objectRef.apiVersion", &object.APIVersion}, {"objectRef.uid", &object.UID}, {FieldResource, &object.Resource},
		{FieldSubresource, &object.Subresource}, {FieldNamespace, &object.Namespace}, {FieldName, &object.Name},
		{"responseStatus.status", &answer.Status}, {"responseStatus.reason", &answer.Reason}, {"responseStatus.message", &answer.Message},
		{"responseStatus.details.uid", &answer.Details.UID},
	}
}

// ToRow has the field names that Cozystack's pipeline writes, and ours: eventID, operation, source, impersonated,
// requestReceivedTimestamp.
func ToRow(cluster string, e *event.Event) Row {
	r := Row{
		FieldTime:     RowTime(e).Format(time.RFC3339Nano),
		FieldMessage:  cmp.Or(e.RequestURI, noURI),
		"log_source":  LogSource,
		FieldCluster:  cluster,
		"sourceIPs":   joinList(e.SourceIPs),
		FieldReceived: e.RequestReceivedTimestamp.UTC().Format(time.RFC3339Nano),
		FieldStaged:   e.StageTimestamp.UTC().Format(time.RFC3339Nano),
		FieldEventID:  e.Identity(),
		"operation":   operationOf(e),
	}
	for _, t := range texts(e, cmp.Or(e.ObjectRef, &event.ObjectRef{}), cmp.Or(e.ResponseStatus, &event.ResponseStatus{})) {
		r[t.name] = *t.value
	}
	putUser(r, "user_", &e.User)
	if e.ImpersonatedUser != nil {
		putUser(r, "impersonatedUser.", e.ImpersonatedUser)
		r[fieldImpersonated] = "true"
	}
	if e.ResponseStatus != nil {
		r[FieldCode] = strconv.Itoa(e.ResponseStatus.Code)
	}
	for _, key := range someKeys(e.Annotations, "annotations.") {
		r["annotations."+key] = e.Annotations[key]
	}
	r["annotations."+event.DecisionAnnotation] = e.Annotations[event.DecisionAnnotation] // its identity rests on this one, whatever the others are
	maps.DeleteFunc(r, func(_, value string) bool { return value == "" })
	return valid(r)
}

// valid is the row as JSON can say it.
func valid(r Row) Row {
	for name, value := range r {
		if !utf8.ValidString(name) || !utf8.ValidString(value) {
			delete(r, name)
			r[string([]rune(name))] = string([]rune(value))
		}
	}
	return r
}

// RowTime is what an event is filed under. It has the microseconds that every source agrees on.
func RowTime(e *event.Event) time.Time {
	return e.RequestReceivedTimestamp.UTC().Truncate(time.Microsecond)
}

func operationOf(e *event.Event) string {
	if o, ok := attribution.Request(e); ok {
		return string(o)
	}
	if e.IsWrite() {
		return "Write"
	}
	return ""
}

func putUser(r Row, prefix string, u *event.User) {
	r[prefix+"username"], r[prefix+"uid"], r[prefix+"groups"] = u.Username, u.UID, joinList(u.Groups)
	for _, key := range someKeys(u.Extra, prefix+"extra.") {
		r[prefix+"extra."+key] = joinList(u.Extra[key])
	}
}

// someKeys are the keys that fit into a field name behind prefix, sorted, at most maxKeys; the keys that Kubernetes
// itself writes come first.
func someKeys[V any](m map[string]V, prefix string) []string {
	keys := slices.DeleteFunc(slices.Collect(maps.Keys(m)), func(key string) bool {
		return len(prefix)+len(key) > maxFieldName
	})
	slices.SortFunc(keys, func(a, b string) int {
		if x, y := kubernetesKey(a), kubernetesKey(b); x != y {
			if x {
				return -1
			}
			return 1
		}
		return strings.Compare(a, b)
	})
	return keys[:min(len(keys), maxKeys)]
}

func kubernetesKey(key string) bool {
	domain, _, _ := strings.Cut(key, "/")
	return event.KeepsAnnotation(key) || strings.HasSuffix(domain, ".k8s.io") || strings.HasSuffix(domain, ".kubernetes.io")
}

// joinList is a list as VictoriaLogs stores one, as JSON.
func joinList(list []string) string {
	if len(list) == 0 {
		return ""
	}
	return strings.TrimSuffix(string(MarshalLine(list)), "\n")
}

// ReadTime parses a field of a row as a time in UTC.
func ReadTime(r Row, name string) (time.Time, error) { return parseTime(name, r[name]) }

func parseTime(name, value string) (time.Time, error) {
	t, err := time.Parse(time.RFC3339Nano, value)
	if err != nil {
		return time.Time{}, fmt.Errorf("%s is no time", name)
	}
	return t.UTC(), nil
}

// shrink cuts what may be cut of a row that is too long, always in the same way. What the event's identity rests on stays,
// and of extras and annotations what Kubernetes itself wrote.
func shrink(r Row, e *event.Event) {
	for name, value := range r {
		_, key, extra := strings.Cut(strings.Replace(name, "annotations.", "extra.", 1), "extra.")
		switch {
		case extra && !kubernetesKey(key):
			delete(r, name)
		case name == FieldUser, name == FieldEffective, name == FieldAuditID, name == "verb", name == "annotations."+event.DecisionAnnotation, strings.HasPrefix(name, "objectRef."):
		default:
			r[name] = cut(value)
		}
	}
	if r[FieldMessage], _, _ = strings.Cut(r[FieldMessage], "?"); e.DryRunInURI() {
		r[FieldMessage] += "?dryRun"
	}
	if len(e.SourceIPs) > 0 {
		r["sourceIPs"] = cut(joinList(e.SourceIPs[len(e.SourceIPs)-1:])) // the one to trust
	}
	r["shrunk"] = "true"
	valid(r)
}

// cut ends a string before the character with which it would pass shrunkField bytes.
func cut(s string) string {
	if len(s) <= shrunkField {
		return s
	}
	end := shrunkField
	for end > 0 && !utf8.RuneStart(s[end]) {
		end--
	}
	return s[:end]
}
