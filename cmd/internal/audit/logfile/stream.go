package logfile

// JSON documents that do not fit in memory, or are cut short.

import (
	"bytes"
	"cmp"
	"io"
	"slices"

	"github.com/mintlog/mintlog/ingest/envelope"
)

// largestPage is the size beyond which the lists of a document are streamed.
const largestPage = 4 << 20

// stream reads a sequence of documents of any size.
func (r *recordReader) stream(source io.Reader) error {
	in := &window{source: source}
	err := r.documents(in)
	return cmp.Or(in.err, err)
}

func (r *recordReader) documents(in *window) error {
	for in.peek(); len(in.rest) > 0 && !r.stopped; in.peek() {
		if !startsContainer(in.rest) {
			return envelope.ErrSyntax
		}
		document, err := r.withoutLongLists(in, origin{}, nil, largestPage)
		if err != nil {
			return err
		}
		r.record(document, origin{})
	}
	return nil
}

// withoutLongLists returns the next value. If that exceeds the limit or is cut, it reads the lists inside and empties them.
func (r *recordReader) withoutLongLists(in *window, at origin, columns []string, limit int) ([]byte, error) {
	if !startsContainer([]byte{in.peek()}) {
		return in.next(envelope.MaxRecord)
	}
	switch value, err := in.next(limit); {
	case err == nil:
		return value, nil
	case at.depth > maxDepth:
		return nil, errTooDeep
	case in.take('['):
		return []byte("[]"), r.longList(in, at, columns)
	}
	in.take('{')
	return r.longObject(in, at)
}

func (r *recordReader) longList(in *window, at origin, columns []string) error {
	rows := rowReader{recordReader: r, origin: at.child("[]"), columns: columns}
	defer func(before int64) { r.rows = max(r.rows, before+rows.count) }(r.rows)
	for first := true; !r.stopped && !in.take(']'); first = false {
		if !first && !in.take(',') {
			return in.unexpected()
		}
		var element []byte
		var err error
		if in.peek() == '[' { // a row, whose cells mean nothing by themselves
			element, err = in.next(envelope.MaxRecord)
		} else {
			element, err = r.withoutLongLists(in, rows.origin, nil, envelope.MaxRecord)
		}
		if err != nil {
			return err
		}
		rows.read(element)
	}
	return nil
}

func (r *recordReader) longObject(in *window, at origin) ([]byte, error) {
	object := []byte("{")
	for first := true; !r.stopped && !in.take('}'); first = false {
		if !first && !in.take(',') || in.peek() != '"' {
			return nil, in.unexpected()
		}
		quoted, err := in.next(largestPage)
		if err != nil {
			return nil, err
		}
		name := r.names.get(quoted[1 : len(quoted)-1])
		if !in.take(':') {
			return nil, in.unexpected()
		}
		value, err := in.next(largestPage)
		if err != nil {
			value, err = r.longMember(in, closed(object), name, at)
		}
		if err != nil {
			return nil, err
		}
		if object = append(append(append(appendQuoted(object, name.raw), ':'), value...), ','); len(object) > envelope.MaxRecord {
			return nil, envelope.ErrTooLarge
		}
	}
	return closed(object), nil
}

func closed(object []byte) []byte {
	return slices.Concat(bytes.TrimSuffix(object, []byte(",")), []byte("}"))
}

// longMember looks for lists only if the members before it show no sign of an event.
func (r *recordReader) longMember(in *window, before []byte, name *fieldName, at origin) ([]byte, error) {
	s := search{names: r.names}
	if s.value(before, at); name.isEventField || len(s.readings) > 0 || s.hasAuditFields {
		return in.next(envelope.MaxRecord)
	}
	var columns []string
	if isRows(name) {
		columns = columnsAmong(membersOf(before, r.names))
	}
	at.cluster = cmp.Or(clusterOf(before), at.cluster)
	return r.withoutLongLists(in, at.child("."+name.raw), columns, largestPage)
}
