package format

import (
	"cmp"
	"errors"
	"strconv"
	"strings"
	"time"

	jsonv2 "github.com/go-json-experiment/json"

	"github.com/mintlog/mintlog/store/event"
)

// FromRow is Fields.Event for a map.
func FromRow(r Row) (event.Event, error) { return FieldsOf(r).Event() }

// Event reads an event, written by this package or by Cozystack's pipeline, which keeps the time of reception in
// _time only, and may do so as a number of seconds, whose last digits are off by less than half a microsecond.
func (f Fields) Event() (event.Event, error) {
	received, err := f.received()
	staged, wrong := f.Time(FieldStaged)
	if err := errors.Join(err, wrong); err != nil {
		return event.Event{}, err
	}
	e := event.Event{
		RequestURI:               f.Get(FieldMessage),
		User:                     f.user("user_"),
		SourceIPs:                splitList(f.Get("sourceIPs")),
		Annotations:              under(f, "annotations.", func(s string) string { return s }),
		RequestReceivedTimestamp: received,
		StageTimestamp:           staged,
	}
	var object event.ObjectRef
	var answer event.ResponseStatus
	for _, t := range texts(&e, &object, &answer) {
		*t.value = f.Get(t.name)
	}
	// The join remembers the UID of every account, and must not keep its whole row.
	object.UID, answer.Details.UID = strings.Clone(object.UID), strings.Clone(answer.Details.UID)
	if e.RequestURI == noURI {
		e.RequestURI = ""
	}
	if f.Get(fieldImpersonated) != "" || f.Get(FieldEffective) != "" {
		u := f.user("impersonatedUser.")
		e.ImpersonatedUser = &u
	}
	if object != (event.ObjectRef{}) {
		e.ObjectRef = &object
	}
	if code := f.Get(FieldCode); code != "" || answer != (event.ResponseStatus{}) {
		e.ResponseStatus = &answer
		if answer.Code, err = strconv.Atoi(cmp.Or(code, "0")); err != nil {
			return event.Event{}, errors.New(FieldCode + " is no number")
		}
	}
	return e, nil
}

func (f Fields) received() (time.Time, error) {
	if f.Get(FieldReceived) != "" {
		return f.Time(FieldReceived)
	}
	filed, err := f.Time(FieldTime)
	return filed.Round(time.Microsecond), err
}

func (f Fields) user(prefix string) event.User {
	return event.User{
		Username: f.Get(prefix + "username"),
		UID:      f.Get(prefix + "uid"),
		Groups:   splitList(f.Get(prefix + "groups")),
		Extra:    under(f, prefix+"extra.", splitList),
	}
}

// under collects the fields whose names begin with prefix.
func under[V any](f Fields, prefix string, read func(string) V) map[string]V {
	var m map[string]V
	for _, field := range f {
		if key, ok := strings.CutPrefix(field.Name, prefix); ok {
			if m == nil {
				m = map[string]V{}
			}
			m[key] = read(field.Value)
		}
	}
	return m
}

// splitList reads what joinList wrote; anything else is a list of that one.
func splitList(s string) []string {
	if s == "" {
		return nil
	}
	if list, isPlain := splitPlainList(s); isPlain {
		return list
	}
	var list []string
	if err := jsonv2.Unmarshal([]byte(s), &list); err != nil {
		return []string{s}
	}
	return list
}

// splitPlainList splits the usual list, whose items are printable ASCII without escapes, without a decoder.
func splitPlainList(s string) (list []string, isPlain bool) {
	items, opens := strings.CutPrefix(s, `["`)
	items, closes := strings.CutSuffix(items, `"]`)
	if !opens || !closes {
		return nil, false
	}
	list = strings.Split(items, `","`)
	for _, item := range list {
		for _, c := range []byte(item) {
			if c < ' ' || c > '~' || c == '"' || c == '\\' {
				return nil, false
			}
		}
	}
	return list, true
}

// IsReplayed reports whether a row was archived from a replay. Its seal proves only that the replay read some row with the
// same content, which anyone with insert access could have written.
func (f Fields) IsReplayed() bool { return f.Get("source") == ReplaySource }
