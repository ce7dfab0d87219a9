package logfile

// A recordReader divides JSON of any layout into records, and passes on the one event that each stands for.
//
// An array is a list of records, unless it is a row. An object without an event of its own is a page around such lists.

import (
	"bytes"
	"cmp"
	"encoding/base64"
	"errors"
	"fmt"
	"regexp"
	"slices"

	"github.com/mintlog/mintlog/ingest/envelope"
	"github.com/mintlog/mintlog/internal/jsonscan"
)

var (
	errRowWidth = errors.New("a row does not have one cell for each column")
	errNoEvent  = errors.New("events were flattened into fields that do not include an audit ID; export all fields, or the original lines")
)

type recordReader struct {
	// found is called with each event, with text that may be a damaged one, and with the error of each record that has no reading
	// or more than one. The text is valid until it returns.
	found func(*reading)

	paging
	signs
	results int64 // calls of found
	stop    error // a callback sets it to end the reading
	names   nameCache
}

func newRecordReader(found func(*reading)) *recordReader {
	return &recordReader{found: found, names: nameCache{}, paging: newPaging()}
}

func (r *recordReader) refuse(err error) {
	r.results++
	r.found(&reading{form: incomplete, err: err})
}

// refuseRecord refuses what may also be a record of another kind of log.
func (r *recordReader) refuseRecord(err error, text []byte) {
	if r.lookalikes == r.results && suspicionOf(text) != showsEvents {
		r.lookalikes++
	}
	r.refuse(err)
}

// record reads one whole JSON value.
func (r *recordReader) record(value []byte, at origin) {
	s := search{names: r.names}
	s.value(value, at)
	r.conclude(&s, value, at)
}

// line reads a line of text, and reports whether it has a record.
func (r *recordReader) line(line []byte) bool {
	s, before := search{names: r.names}, r.results
	s.text(line, origin{})
	r.conclude(&s, line, origin{})
	return r.results > before
}

func (r *recordReader) conclude(s *search, text []byte, at origin) {
	for i := 0; len(s.readings) > 0 && i < len(s.lists); i++ { // they are fields of this record
		for element := range jsonscan.Elements(s.lists[i].array) {
			s.value(element, s.lists[i].child("[]"))
		}
	}
	if s.err != nil {
		r.refuse(s.err)
		return
	}
	if slices.ContainsFunc(s.readings, func(r reading) bool { return r.form >= rebuilt }) { // it may be a copy of one of their fields
		s.readings = append(s.readings, s.fragments...)
	}
	if len(s.readings) > 0 {
		r.hasBrokenRow = r.hasBrokenRow || slices.ContainsFunc(s.readings, reading.hasMultilineName)
		if chosen, err := choose(s.readings, r.names); err != nil {
			r.refuseRecord(err, text)
		} else {
			r.results++
			r.found(&chosen)
		}
		return
	}
	r.agentPlaces.add(s.agentPlaces...)
	before, rowsBefore, hadToken := r.results, r.rows, r.hasToken
	r.hasToken = false            // if this is a page, it is the one that the token named
	var longest, withEvents int64 // lengths of lists; one without events can be a histogram or a schema
	for _, list := range s.lists {
		rows, earlier := rowReader{recordReader: r, origin: list.child("[]"), columns: list.columns}, r.results
		element := list.array[:1]
		for element = range jsonscan.Elements(list.array) {
			if rows.read(element); r.stop != nil {
				return
			}
		}
		if r.results > earlier {
			withEvents = max(withEvents, rows.count)
		}
		if longest = max(longest, rows.count); !endsAfter(list.array, element) {
			r.refuse(envelope.ErrSyntax)
		}
	}
	hasEvents := r.results > before
	if isPage := len(s.lists) > 0 && (hasEvents || at.depth == 0); isPage && isObject(text) {
		r.rows, r.pageRows = max(r.rows, rowsBefore+cmp.Or(withEvents, longest)), withEvents
		r.page(text, true)
	} else if !hasEvents {
		r.hasToken = hadToken
		if at.depth == 0 && len(membersOf(text, r.names)) == 1 { // Cloud Logging omits an empty list
			r.page(text, true)
		}
	}
	switch {
	case hasEvents, s.isOtherService:
	case s.hasAuditFields:
		r.refuseRecord(errNoEvent, text)
	case hasEncodedData(text), secretPath.Match(text) && !ownMessage.Match(text):
		r.hasUnread = true
	}
}

// encodedObject matches the start of a JSON object in base64.
var encodedObject = regexp.MustCompile(`eyJ[A-Za-z0-9+/\r\n]+`)

// hasEncodedData reports whether text has gzip data, an event or a Cloud Logging entry in base64.
func hasEncodedData(text []byte) bool {
	if bytes.Contains(text, []byte(envelope.GzipString)) || bytes.HasPrefix(text, []byte(envelope.GzipString[1:])) {
		return true
	}
	return slices.ContainsFunc(encodedObject.FindAll(text, mostReadings), func(encoded []byte) bool {
		decoded, _ := base64.RawStdEncoding.AppendDecode(nil, encoded) // its start is enough
		return bytes.HasPrefix(decoded, []byte(`{"kind":"Event"`)) || eventTrace.Match(decoded)
	})
}

// A rowReader reads the elements of one list.
type rowReader struct {
	*recordReader
	origin
	columns []string
	count   int64
}

func (r *rowReader) read(element []byte) {
	if r.count == 0 && r.columns == nil {
		if r.columns = headerOf(element); r.columns != nil {
			return
		}
	}
	r.count++
	var cells [][]byte
	if r.columns != nil {
		cells = cellsOf(element)
	}
	switch {
	case cells == nil:
		r.record(element, r.origin)
	case len(cells) > widestRow:
		r.refuse(fmt.Errorf("a table in JSON must have at most %d columns", widestRow))
	case len(cells) != len(r.columns):
		r.refuse(errRowWidth)
	default:
		r.record(namedRow(r.columns, func(to []byte, i int) []byte { return append(to, cells[i]...) }), r.origin)
	}
}
