package format

import (
	"bytes"
	"errors"
	"io"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/go-json-experiment/json/jsontext"

	"github.com/mintlog/mintlog/internal/jsonscan"
)

// A Field is one name and value of a row.
type Field struct{ Name, Value string }

// Fields are a row for reading. They are sorted by name, as its digest needs them, and no name occurs twice.
type Fields []Field

// FieldsOf returns the fields of a row.
func FieldsOf(r Row) Fields {
	fields := make(Fields, 0, len(r))
	for name, value := range r {
		fields = append(fields, Field{name, value})
	}
	slices.SortFunc(fields, compareNames)
	return fields
}

func compareNames(a, b Field) int { return strings.Compare(a.Name, b.Name) }

// Row returns the fields as a map.
func (f Fields) Row() Row {
	r := make(Row, len(f))
	for _, field := range f {
		r[field.Name] = field.Value
	}
	return r
}

// Clone returns the fields with a separate copy of each string, so that keeping one does not keep the decoded line.
func (f Fields) Clone() Fields {
	cloned := make(Fields, len(f))
	for i, field := range f {
		cloned[i] = Field{strings.Clone(field.Name), strings.Clone(field.Value)}
	}
	return cloned
}

// Get returns the value of a field, or "" if it is absent.
func (f Fields) Get(name string) string {
	for i := range f { // faster than a binary search, because few names have the same length
		if f[i].Name == name {
			return f[i].Value
		}
	}
	return ""
}

// Time parses a field as a time in UTC.
func (f Fields) Time(name string) (time.Time, error) { return parseTime(name, f.Get(name)) }

// A Decoder reads rows from JSON. It must not be used concurrently.
type Decoder struct {
	tokens   jsontext.Decoder
	fields   Fields
	unquoted []byte
	repeated bool
}

// LenientJSON accepts what VictoriaLogs can return. Invalid UTF-8 is replaced, and the last of two equal names counts.
var LenientJSON = []jsontext.Options{jsontext.AllowDuplicateNames(true), jsontext.AllowInvalidUTF8(true)}

var errNotRow = errors.New("must be one JSON object with string values")

// Decode returns the fields of a JSON object, in which null is an absent value. They share one copy of the line, so a
// caller who keeps a value for long should clone it.
func (d *Decoder) Decode(line []byte) (Fields, error) {
	d.tokens.Reset(bytes.NewBuffer(line), LenientJSON...)
	d.fields = d.fields[:0]
	first, err := d.tokens.ReadToken()
	switch {
	case err != nil:
		return nil, err
	case first.Kind() == '{':
		if err := d.readMembers(string(line)); err != nil {
			return nil, err
		}
	case first.Kind() != 'n':
		return nil, errNotRow
	}
	if _, err := d.tokens.ReadToken(); !errors.Is(err, io.EOF) {
		return nil, errNotRow
	}
	fields := sortedByName(slices.Clone(d.fields))
	d.repeated = len(fields) < len(d.fields)
	return fields, nil
}

// HadRepeatedName reports whether the last decoded object had a name more than once.
func (d *Decoder) HadRepeatedName() bool { return d.repeated }

func (d *Decoder) readMembers(line string) error {
	isUTF8 := utf8.ValidString(line)
	for d.tokens.PeekKind() != '}' {
		name, err := d.readText(line, isUTF8)
		if err != nil {
			return err
		}
		value, err := d.readText(line, isUTF8)
		if err != nil {
			return err
		}
		d.fields = append(d.fields, Field{name, value})
	}
	_, err := d.tokens.ReadToken()
	return err
}

// readText returns the next string, as a part of line unless it must be unescaped.
func (d *Decoder) readText(line string, isUTF8 bool) (string, error) {
	quoted, err := d.tokens.ReadValue()
	switch {
	case err != nil:
		return "", err
	case quoted[0] == 'n':
		return "", nil
	case quoted[0] != '"':
		return "", errNotRow
	case isUTF8 && bytes.IndexByte(quoted, '\\') < 0:
		end := int(d.tokens.InputOffset())
		return line[end-len(quoted)+1 : end-1], nil
	}
	d.unquoted = jsonscan.AppendText(d.unquoted[:0], quoted)
	return string(d.unquoted), nil
}

// sortedByName keeps the last field of each name. VictoriaLogs usually returns them in order already.
func sortedByName(fields Fields) Fields {
	for i := 1; i < len(fields); i++ {
		if fields[i-1].Name >= fields[i].Name {
			slices.Reverse(fields)
			slices.SortStableFunc(fields, compareNames)
			return slices.CompactFunc(fields, func(a, b Field) bool { return a.Name == b.Name })
		}
	}
	return fields
}
