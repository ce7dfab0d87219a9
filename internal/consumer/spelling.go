package consumer

import (
	"fmt"
	"slices"
	"strings"
	"unicode"
	"unicode/utf16"
	"unicode/utf8"
)

// A spelling has, for each character of a username or a password, the ways in which common formats write it. An empty
// spelling matches nothing.
type spelling [][]string

func spellingOf(value string) (s spelling) {
	for value != "" {
		r, size := utf8.DecodeRuneInString(value)
		s = append(s, formsOf(r, value[:size]))
		value = value[size:]
	}
	return s
}

var specialForms = map[rune][]string{
	' ': {"+"}, '<': {"&lt;"}, '>': {"&gt;"}, '&': {"&amp;"},
	// SQL, YAML, Compose, INI and ODBC double these.
	'"': {`""`, "&quot;"}, '\'': {"''", "&apos;"}, '$': {"$$"}, '%': {"%%"}, '}': {"}}"},
}

func formsOf(r rune, literal string) []string {
	forms := []string{literal}
	if unicode.In(r, unicode.Letter, unicode.Digit) && r < utf8.RuneSelf {
		return forms
	}
	for _, hex := range []string{"x", "X"} {
		var percent, backslash strings.Builder
		for _, b := range []byte(literal) {
			fmt.Fprintf(&percent, "%%%02"+hex, b)
		}
		for _, unit := range utf16.Encode([]rune{r}) {
			fmt.Fprintf(&backslash, `\u%04`+hex, unit)
		}
		forms = append(forms, percent.String(), backslash.String(), fmt.Sprintf("&#x%"+hex+";", r))
	}
	return slices.Concat(forms, []string{`\` + literal, fmt.Sprintf("&#%d;", r)}, specialForms[r])
}

// lengths returns the length of each way in which a text starts with the spelling, from the shortest.
func (s spelling) lengths(text string) []int {
	if len(s) == 0 {
		return nil
	}
	ends := []int{0}
	for _, forms := range s {
		var next []int
		for _, end := range ends {
			for _, form := range forms {
				if strings.HasPrefix(text[end:], form) {
					next = append(next, end+len(form))
				}
			}
		}
		if next == nil {
			return nil
		}
		slices.Sort(next)
		ends = slices.Compact(next)
	}
	return ends
}

// A span is a part of a text.
type span struct{ start, end int }

// findAll returns the occurrences in a text. They do not overlap.
func (s spelling) findAll(text string) (spans []span) {
	for start := 0; start < len(text); start++ {
		if lengths := s.lengths(text[start:]); lengths != nil {
			spans = append(spans, span{start, start + slices.Max(lengths)})
			start += slices.Max(lengths) - 1
		}
	}
	return spans
}
