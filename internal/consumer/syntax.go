package consumer

import (
	"net/url"
	"regexp"
	"strings"
)

// A syntax says what may follow a field, and how to write a value into it.
type syntax struct {
	usernameEnd, passwordEnd *regexp.Regexp
	escape                   func(value string) string // nil if the format is unknown
}

// endsAt returns a pattern for the end of a value or one of some characters.
func endsAt(characters string) *regexp.Regexp {
	return regexp.MustCompile(`^(?:$|[` + characters + `])`)
}

const delimiters = `\s"';&,<)}\]\\` + "`"

var (
	endOfValue = regexp.MustCompile(`^$`)
	endOfName  = regexp.MustCompile(`^(?:$|[^\w-])`)
	anywhere   = regexp.MustCompile(`^`)

	wholeValue   = &syntax{endOfValue, endOfValue, func(value string) string { return value }}
	namedValue   = &syntax{endsAt(delimiters), endsAt(delimiters), nil}
	uriParameter = &syntax{endsAt(delimiters + `#`), endsAt(delimiters + `#`), escapeURI}
	uriUserinfo  = &syntax{endsAt(`:@`), endsAt(`@`), escapeURI}
	goMySQLDSN   = &syntax{endsAt(`:@`), endsAt(`@`), nil}
	pgpassLine   = &syntax{endsAt(`:`), endsAt(`\r\n`), strings.NewReplacer(`\`, `\\`, `:`, `\:`).Replace}
	freeText     = &syntax{anywhere, anywhere, nil}
)

// escapeURI never writes "+", which is a space to JDBC but not to libpq.
func escapeURI(value string) string { return strings.ReplaceAll(url.QueryEscape(value), "+", "%20") }

// needsNoEscaping matches every minted password, and almost every username.
var needsNoEscaping = regexp.MustCompile(`^[\w.-]+$`)

// write returns a value as it must be written in a field, or false if that is not known.
func (s *syntax) write(value string) (string, bool) {
	if s.escape == nil {
		return value, needsNoEscaping.MatchString(value)
	}
	return s.escape(value), true
}

func (s *syntax) end(p part) *regexp.Regexp {
	if p == usernamePart {
		return s.usernameEnd
	}
	return s.passwordEnd
}
