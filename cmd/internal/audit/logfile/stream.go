package logfile

// JSON documents that do not fit in memory, or are cut short.

import (
	"bytes"
	"cmp"
	"io"
	"slices"

	"github.com/mintlog/mintlog/ingest/envelope"
	"github.com/mintlog/mintlog/internal/jsonscan"
)

// largestPage is the size beyond which the lists of a document are streamed.
const largestPage = 4 << 20

func newWindow(source io.Reader) *jsonscan.Window {
	return &jsonscan.Window{Source: source, Limit: envelope.MaxRecord, ErrCut: envelope.ErrTruncated}
}

// nextValue returns a value that is valid until the window is used again.
func nextValue(in *jsonscan.Window, limit int) ([]byte, error) {
	in.Begin()
	value, _, err := in.Value(limit)
	in.Release()
	return value, err
}

// stream reads a sequence of documents of any size.
func (r *recordReader) stream(in *jsonscan.Window) error {
	return in.Documents(func() error {
		document, err := r.withoutLongLists(in, origin{}, nil, largestPage)
		if err != nil {
			return err
		}
		r.record(document, origin{})
		return r.stop
	})
}

// withoutLongLists returns the next value. If that exceeds the limit or is cut, it reads the lists inside and empties them.
func (r *recordReader) withoutLongLists(in *jsonscan.Window, at origin, columns []string, limit int) ([]byte, error) {
	if !startsContainer([]byte{in.Peek()}) {
		return nextValue(in, envelope.MaxRecord)
	}
	switch value, err := nextValue(in, limit); {
	case err == nil:
		return value, nil
	case at.depth > maxDepth:
		return nil, errTooDeep
	case in.Peek() == '[':
		return []byte("[]"), r.longList(in, at, columns)
	}
	return r.longObject(in, at)
}

func (r *recordReader) longList(in *jsonscan.Window, at origin, columns []string) error {
	rows := rowReader{recordReader: r, origin: at.child("[]"), columns: columns}
	defer func(before int64) { r.rows = max(r.rows, before+rows.count) }(r.rows)
	return in.Elements(func() (err error) {
		var element []byte
		if in.Peek() == '[' { // a row, whose cells mean nothing by themselves
			element, err = nextValue(in, envelope.MaxRecord)
		} else {
			element, err = r.withoutLongLists(in, rows.origin, nil, envelope.MaxRecord)
		}
		if err != nil {
			return err
		}
		rows.read(element)
		return r.stop
	})
}

func (r *recordReader) longObject(in *jsonscan.Window, at origin) ([]byte, error) {
	object := []byte("{")
	err := in.Members(func(raw []byte) error {
		name := r.names.get(raw)
		value, err := nextValue(in, largestPage)
		if err != nil {
			value, err = r.longMember(in, closed(object), name, at)
		}
		if err != nil {
			return err
		}
		if object = append(append(append(appendQuoted(object, name.raw), ':'), value...), ','); len(object) > envelope.MaxRecord {
			return envelope.ErrTooLarge
		}
		return nil
	})
	return closed(object), err
}

func closed(object []byte) []byte {
	return slices.Concat(bytes.TrimSuffix(object, []byte(",")), []byte("}"))
}

// longMember looks for lists only if the members before it show no sign of an event.
func (r *recordReader) longMember(in *jsonscan.Window, before []byte, name *fieldName, at origin) ([]byte, error) {
	s := search{names: r.names}
	if s.value(before, at); name.isEventField || len(s.readings) > 0 || s.hasAuditFields {
		return nextValue(in, envelope.MaxRecord)
	}
	var columns []string
	if isRows(name) {
		columns = columnsAmong(membersOf(before, r.names))
	}
	at.cluster = cmp.Or(clusterOf(before), at.cluster)
	return r.withoutLongLists(in, at.child("."+name.raw), columns, largestPage)
}
