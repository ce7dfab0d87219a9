package logfile

// Exports in which a client's text cannot be told from a record. None of their events is used.

import (
	"bytes"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/mintlog/mintlog/ingest/envelope"
)

var (
	errForgeable = errors.New("two readings are possible")
	// userAgent matches a whole value that is the user agent of a client-go program.
	userAgent = regexp.MustCompile(`^"?[\w.-]+/[\w.+-]+ \(\w+/\w+\) kubernetes/[\w$:%/.-]+"?\s*$`)
)

func isUserAgent(value []byte) bool {
	return bytes.Contains(value[:min(len(value), 128)], []byte(") kubernetes/")) && userAgent.Match(value)
}

// places are the first few distinct paths at which something was found.
type places []string

func (p *places) add(paths ...string) {
	const mostPlaces = 16
	for _, path := range paths {
		if len(*p) < mostPlaces && !slices.Contains(*p, path) {
			*p = append(*p, path)
		}
	}
}

func (r reading) hasMultilineName() bool {
	return slices.ContainsFunc(r.members, func(m member) bool {
		return m.name.isAuditField && strings.Contains(m.name.folded, "objectref") && bytes.Contains(m.value, []byte(`\n`))
	})
}

// forgeable returns an errForgeable if any event of the input may be a client's text.
func (r *Result) forgeable() error {
	places := r.eventPlaces
	if r.Shape.Format == envelope.Plain {
		places = []string{origin{}.path()}
	}
	switch {
	case r.Events == 0:
	case slices.ContainsFunc(places, func(place string) bool { return slices.Contains(r.agentPlaces, place) }):
		return fmt.Errorf("%w: other records have a user agent where the events are; export all fields, or the original lines", errForgeable)
	case r.hasUnquotedFields && r.hasBrokenRow:
		return fmt.Errorf("%w: a line break or a delimiter in a field may have added rows; export the log as JSON or CSV", errForgeable)
	}
	return nil
}
