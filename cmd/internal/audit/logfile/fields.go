package logfile

// The values of a record that is an event, as log stores write them.

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/go-json-experiment/json/jsontext"

	"github.com/mintlog/mintlog/internal/jsonscan"
)

// A member is a named JSON value.
type member struct {
	name  *fieldName
	value []byte
}

// A field is a value under its folded path. key is the path as the record spells it.
type field struct {
	path, key string
	value     []byte
}

// fields are the members of a record with their nesting undone.
type fields struct {
	all []field
	err error // the first value that could not be read
}

// structuredPaths are the objects, or lists of objects, of an event or an entry that hold needed values. Nothing else is entered.
var structuredPaths = strings.Fields(`user userextra impersonateduser impersonateduserextra objectref responsestatus responsestatusdetails
	annotations http operation labels protopayload protopayloadauthenticationinfo protopayloadauthorizationinfo
	protopayloadrequestmetadata protopayloadstatus`)

// fieldsOf returns the members whose folded name has the prefix.
func fieldsOf(members []member, prefix string, names nameCache) *fields {
	f := &fields{all: make([]field, 0, 2*len(members))}
	for _, m := range members {
		if path, ok := strings.CutPrefix(m.name.folded, prefix); ok {
			f.add(field{path, m.name.raw, m.value}, names)
		}
	}
	return f
}

func (f *fields) add(next field, names nameCache) {
	next.path = strings.Replace(next.path, "protopayloadauditlog", "protopayload", 1) // BigQuery
	if !slices.Contains(structuredPaths, next.path) {
		f.all = append(f.all, next)
		return
	}
	object := parsed(next.value)
	if bytes.HasPrefix(object, []byte("{")) && !jsontext.Value(object).IsValid(jsontext.AllowDuplicateNames(true), jsontext.AllowInvalidUTF8(true)) {
		f.fail("the field %s is not valid JSON", next.path)
	}
	for element := range jsonscan.Elements(object) {
		if isObject(element) {
			f.add(field{next.path, next.key, element}, names)
		}
	}
	for raw, value := range jsonscan.Members(object) {
		if name := names.get(raw); name.folded != "" {
			f.add(field{next.path + name.folded, next.key + "." + name.raw, value}, names)
		}
	}
}

func (f *fields) fail(format string, a ...any) {
	if f.err == nil {
		f.err = fmt.Errorf(format, a...)
	}
}

func unquote(value []byte) string { return string(jsonscan.AppendText(nil, value)) }

func appendQuoted(to []byte, text string) []byte {
	to, _ = jsontext.AppendQuote(to, text) // invalid UTF-8 is replaced
	return to
}

// parsed returns a value without the quoting of stores that turn objects and arrays into strings.
func parsed(value []byte) []byte {
	for len(value) > 0 && value[0] == '"' {
		inner := bytes.TrimSpace(jsonscan.AppendText(nil, value))
		if len(inner) == 0 || !strings.Contains(`{["`, string(inner[:1])) {
			break
		}
		value = inner
	}
	return value
}

// isPlaceholder reports whether text is how a store writes an empty cell.
func isPlaceholder(text string) bool {
	return slices.Contains([]string{"", "-", "null", "NULL", "None", "NaN", `\N`}, text)
}

// verbatim returns the value at a path. Copies of a field must be equal.
func (f *fields) verbatim(path string) (text string) {
	for _, candidate := range f.all {
		if candidate.path != path || string(candidate.value) == "null" {
			continue
		}
		values := [][]byte{candidate.value}
		if candidate.value[0] == '[' { // Elasticsearch's fields and Splunk's multivalue fields
			values = slices.Collect(jsonscan.Elements(candidate.value))
		}
		for _, value := range values {
			next := unquote(value)
			if text != "" && next != "" && next != text {
				f.fail("two readings are possible: the field %s has different values", path)
			}
			text = cmp.Or(text, next)
		}
	}
	return text
}

// text returns the value at the first of the paths that has one.
func (f *fields) text(paths ...string) string {
	for _, path := range paths {
		if text := f.verbatim(path); !isPlaceholder(strings.TrimSpace(text)) {
			return text
		}
	}
	return ""
}

// word is text for a value that cannot start or end with a space.
func (f *fields) word(paths ...string) string { return strings.TrimSpace(f.text(paths...)) }

// list returns an array, which may be a string or have a field for each element.
func (f *fields) list(path string) (list []string) {
	var elements []field
	for _, candidate := range f.all {
		if index, ok := strings.CutPrefix(candidate.path, path); ok && (index == "" || isIndex(index)) {
			elements = append(elements, candidate)
		}
	}
	slices.SortStableFunc(elements, func(a, b field) int { return cmp.Or(len(a.path)-len(b.path), cmp.Compare(a.path, b.path)) })
	for _, element := range elements {
		list = append(list, listOf(element.value)...)
	}
	return list
}

func listOf(value []byte) (list []string) {
	if array := parsed(value); array[0] == '[' && jsontext.Value(array).IsValid() {
		for element := range jsonscan.Elements(array) {
			list = append(list, unquote(element))
		}
		return list
	}
	for element := range strings.SplitSeq(unquote(value), ",") {
		if element = strings.Trim(element, "[]' "); !isPlaceholder(element) {
			list = append(list, element)
		}
	}
	return list
}

// entries returns the values of a map by key. Stores change the spelling of keys, so all but the known ones stay folded.
func (f *fields) entries(path string, known []string) map[string][][]byte {
	entries := map[string][][]byte{}
	for _, candidate := range f.all {
		folded, ok := strings.CutPrefix(candidate.path, path)
		if !ok || folded == "" || isPlaceholder(unquote(candidate.value)) {
			continue
		}
		key := folded
		if i := slices.IndexFunc(known, func(k string) bool { return fold(k) == strings.TrimRight(folded, "0123456789") }); i >= 0 {
			key = known[i]
		}
		entries[key] = append(entries[key], candidate.value)
	}
	return entries
}

// number returns a status code, which may be text or have a fraction of zero.
func (f *fields) number(paths ...string) int {
	text := f.word(paths...)
	whole, fraction, _ := strings.Cut(strings.Replace(text, ",", ".", 1), ".")
	number, err := strconv.Atoi(whole)
	if text != "" && (err != nil || strings.Trim(fraction, "0") != "") {
		f.fail("the field %s must be a whole number", paths[0])
	}
	return number
}

func (f *fields) time(paths ...string) time.Time {
	for _, path := range paths {
		if text := f.word(path); text != "" {
			column := f.all[slices.IndexFunc(f.all, func(candidate field) bool { return candidate.path == path })].key
			t, err := parseTime(text, column)
			if err != nil {
				f.fail("the field %.100q %w", column, err)
			}
			return t
		}
	}
	return time.Time{}
}
