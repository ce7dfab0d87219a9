package logfile

// The search of one record for its readings, and for the lists of further records.

import (
	"bytes"
	"cmp"
	"errors"
	"regexp"
	"slices"
	"strings"

	"github.com/mintlog/mintlog/ingest/envelope"
	"github.com/mintlog/mintlog/internal/jsonscan"
)

const maxDepth = 100

var (
	errTooDeep      = errors.New("the JSON is nested too deeply")
	errUnnamedCells = errors.New("a row has the fields of an event, but no column names")
)

// An origin is where a value is in its export.
type origin struct {
	place   string // like a path of jq
	cluster string
	depth   int
}

func (o origin) path() string { return "." + strings.TrimPrefix(o.place, ".") }

func (o origin) child(step string) origin { return origin{o.place + step, o.cluster, o.depth + 1} }

// copyOf is the origin of a copy of a value. Each MiB counts as a level, so that maxDepth also bounds the memory of nested copies.
func (o origin) copyOf(value []byte) origin {
	o.depth += len(value) >> 20
	return o
}

func (o origin) isInLineField() bool {
	return lineField.MatchString(fold(o.place[strings.LastIndexByte(o.place, '.')+1:]))
}

// A recordList is a JSON array of records. If it is the rows of a table, it has columns.
type recordList struct {
	origin
	array   []byte
	columns []string
}

type search struct {
	names          nameCache
	readings       []reading
	fragments      []reading // objects with the fields of an event, but without its audit ID
	lists          []recordList
	agentPlaces    []string
	hasAuditFields bool
	isOtherService bool // of Cloud Logging, or mintlog itself
	err            error
}

func membersOf(object []byte, names nameCache) []member {
	members := make([]member, 0, 16)
	for name, value := range jsonscan.Members(object) {
		members = append(members, member{names.get(name), value})
	}
	return members
}

func (s *search) value(value []byte, at origin) {
	switch {
	case at.depth > maxDepth:
		s.err = errTooDeep
	case value[0] == '{':
		s.object(value, at)
	case value[0] == '[':
		s.array(value, at, nil)
	case value[0] == '"' && mayHoldEvent(value):
		s.text(bytes.TrimSpace(jsonscan.AppendText(make([]byte, 0, len(value)), value)), at.copyOf(value))
	case isUserAgent(value):
		s.agentPlaces = append(s.agentPlaces, at.path())
	}
}

// mayHoldEvent is a quick test for text with JSON that has an audit ID or a Cloud Logging payload, in any spelling.
func mayHoldEvent(text []byte) bool {
	has := func(part string) bool { return bytes.Contains(text, []byte(part)) }
	return has("{") && slices.ContainsFunc([]string{"udit", "UDIT", "ayload", "AYLOAD"}, has)
}

func (s *search) object(object []byte, at origin) {
	members, last := membersOf(object, s.names), object[:1]
	if len(members) > 0 {
		last = members[len(members)-1].value
	}
	if !endsAfter(object, last) {
		s.readings = append(s.readings, reading{origin: at, text: object})
		return
	}
	if slices.ContainsFunc(members, isOwnLogSource) {
		s.isOtherService = true
		return
	}
	members = slices.DeleteFunc(members, isStreamSelector)
	for _, m := range slices.Backward(members) { // the first that names a cluster wins
		at.cluster = cmp.Or(clusterIn(object, m.name.raw, m.value, 0), at.cluster)
	}
	columns := columnsAmong(members)
	first := len(s.readings)
	for _, m := range members {
		if m.name.identifies == 0 || !hasValue(m.value) || len(s.readings) > mostReadings {
			continue
		}
		if !slices.ContainsFunc(s.readings[first:], func(r reading) bool { return r.prefix == m.name.siblingPrefix }) {
			s.read(object, members, m.name, at)
		}
	}
	if i := slices.IndexFunc(members, func(m member) bool { return m.name.isOwnField && hasValue(m.value) }); i >= 0 && len(s.readings) == first {
		s.fragments = append(s.fragments, reading{origin: at, form: incomplete, err: errNoEvent, members: members, prefix: members[i].name.siblingPrefix})
	}
	isList := len(members) > 0 && isKeyedRecord(members[0].name.raw, members[0].value) && len(s.readings) == first
	for _, m := range members {
		switch {
		case isList && isKeyedRecord(m.name.raw, m.value):
			s.lists = append(s.lists, recordList{origin: at.copyOf(m.value), array: slices.Concat([]byte("["), m.value, []byte("]"))})
		case m.name.isEventField:
			s.hasAuditFields = s.hasAuditFields || hasValue(m.value) && (m.name.isAuditField || len(s.readings) == 0 && mayHoldEvent(m.value))
		case m.value[0] == '[' && isRows(m.name):
			s.array(m.value, at.child("."+m.name.raw), columns)
		case m.value[0] == '{', m.value[0] == '[', mayHoldEvent(m.value), isUserAgent(m.value):
			s.value(m.value, at.child("."+m.name.raw))
		default:
			s.hasAuditFields = s.hasAuditFields || m.name.isAuditField && hasValue(m.value)
		}
	}
}

// isOwnLogSource recognizes the seals, watermarks, change rows and gap rows in an export of the archive. None is an event, so
// verify --export does not check what fields of one they have.
func isOwnLogSource(m member) bool {
	return m.name.raw == "log_source" && isString(m.value) && strings.HasPrefix(unquote(m.value), "mintlog_")
}

// streamSelector matches the start of the value of VictoriaLogs' _stream field, which has braces but is not JSON.
var streamSelector = regexp.MustCompile(`^"\{[\w./-]+=`)

func isStreamSelector(m member) bool { return m.name.raw == "_stream" && streamSelector.Match(m.value) }

func hasValue(value []byte) bool { return string(value) != "null" && string(value) != `""` }

// endsAfter reports whether an object or array has nothing after its last readable value, which is a slice of it.
func endsAfter(container, last []byte) bool {
	return len(bytes.Trim(container[cap(container)-cap(last)+len(last):], ", \t\r\n")) == 1
}

// read adds the reading in which the object is the event.
func (s *search) read(object []byte, members []member, id *fieldName, at origin) {
	r := reading{origin: at, form: rebuilt, members: members, prefix: id.siblingPrefix, isEntry: id.identifies == loggingEntry}
	switch {
	case r.isEntry:
		r.text, r.err = fieldsOf(members, r.prefix, s.names).rebuildEntry()
	case r.prefix == "" && len(object) <= envelope.MaxEvent && isOriginal(members):
		r.form, r.text = original, object
	default:
		r.text, r.err = fieldsOf(members, r.prefix, s.names).rebuildEvent()
	}
	if r.err != nil {
		r.form = incomplete
	} else if r.text == nil {
		s.isOtherService = true
		return
	}
	s.readings = append(s.readings, r)
}

func (s *search) array(array []byte, at origin, columns []string) {
	if columns != nil {
		s.lists = append(s.lists, recordList{at, array, columns})
	} else if object := pairsAsObject(array); object != nil {
		s.value(object, at.child("[]").copyOf(object))
	} else if cells := unnamedCells(array); cells != nil {
		s.cells(cells, at.child("[]"))
	} else {
		s.lists = append(s.lists, recordList{origin: at, array: array})
	}
}

func isFinalStage(cell []byte) bool { return string(cell) == `"`+finalStage+`"` }

// cells searches a row without names. If the row itself is an event, any cell may be one that a client chose.
func (s *search) cells(cells [][]byte, at origin) {
	for _, cell := range cells {
		if isFinalStage(cell) {
			s.err = errUnnamedCells
		}
		s.value(cell, at)
	}
}

// text searches a string or a line. It takes only whole values, because a piece of a line can start inside a request body.
func (s *search) text(text []byte, at origin) {
	at.depth++
	values, isSequence := jsonValues(text)
	switch {
	case isSequence && len(values) == 1:
		s.value(values[0], at)
	case isSequence && bytes.Count(text, []byte{'\n'}) >= len(values)-1:
		s.lists = append(s.lists, recordList{origin: at, array: slices.Concat([]byte("["), bytes.Join(values, []byte(",")), []byte("]"))})
	default:
		s.line(text, at)
	}
}

// jsonValues splits text that has only JSON values and whitespace.
func jsonValues(text []byte) (values [][]byte, ok bool) {
	for len(text) > 0 {
		length, _ := jsonscan.Skip(text)
		if length < 0 || !strings.Contains(`{["`, string(text[:1])) {
			return nil, false
		}
		values, text = append(values, text[:length]), bytes.TrimSpace(text[length:])
	}
	return values, len(values) > 0
}

func (s *search) line(line []byte, at origin) {
	cells, ok := lineCells(line)
	if !ok && eventTrace.Match(line) {
		s.readings = append(s.readings, reading{origin: at, text: line})
	}
	for _, cell := range cells {
		if s.names.get(cell.label).isEventField {
			s.hasAuditFields = true
		} else {
			s.value(cell.value, at)
		}
	}
}
