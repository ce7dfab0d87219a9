package annotation

import (
	"net/url"
	"regexp"
	"slices"
	"strings"
)

// A field is a username or a password within a line.
type field struct {
	content    KeyContent
	start, end int
	value      string // decoded
	encode     func(string) string
}

// These find positions, so that the rest of a line stays as it is. net/url would normalize it, and does not parse JDBC URLs.
var (
	uriLine        = regexp.MustCompile(`^[A-Za-z][A-Za-z0-9+.:-]*://(?:([^\s:/?#]*)(?::([^\s/?#]*))?@)?\S*$`)
	loginParameter = regexp.MustCompile(`(?i)[?&](?:user(?:name)?=([^&#]*)|password=([^&#]*))`)
	pgpassLine     = regexp.MustCompile(`^(?:\\.|[^:\\])+:(?:\d+|\*):(?:\\.|[^:\\])+:((?:\\.|[^:\\])+):((?:\\.|[^:\\])+)$`)

	escapePgpass   = strings.NewReplacer(`\`, `\\`, `:`, `\:`)
	unescapePgpass = strings.NewReplacer(`\\`, `\`, `\:`, `:`)
)

// escapeURI never writes "+", which is a space to JDBC but not to libpq.
func escapeURI(value string) string { return strings.ReplaceAll(url.QueryEscape(value), "+", "%20") }

// parseLine returns the fields of a URI, a JDBC URL or a pgpass line, from left to right.
func parseLine(line string) (fields []field) {
	line = trimNewline(line)
	add := func(match []int, decode func(string) (string, error), encode func(string) string) {
		for i, content := range []KeyContent{KeyUsername, KeyPassword} {
			start, end := match[2*i+2], match[2*i+3]
			if start < 0 || len(fields) > 0 && start < fields[len(fields)-1].end {
				continue
			}
			value, err := decode(line[start:end])
			if err != nil {
				value = line[start:end]
			}
			fields = append(fields, field{content, start, end, value, encode})
		}
	}
	if match := uriLine.FindStringSubmatchIndex(line); match != nil {
		add(match, url.PathUnescape, escapeURI)
		for _, match := range loginParameter.FindAllStringSubmatchIndex(line, -1) {
			add(match, url.QueryUnescape, escapeURI)
		}
	} else if match := pgpassLine.FindStringSubmatchIndex(line); match != nil {
		add(match, func(text string) (string, error) { return unescapePgpass.Replace(text), nil }, escapePgpass.Replace)
	}
	return fields
}

func (l *Login) part(content KeyContent) *string {
	if content == KeyUsername {
		return &l.Username
	}
	return &l.Password
}

// loginIn returns the last username and password of the fields, and whether the earlier ones agree.
func loginIn(fields []field) (l Login, consistent bool) {
	for _, f := range fields {
		*l.part(f.content) = f.value
	}
	return l, !slices.ContainsFunc(fields, func(f field) bool { return f.value != *l.part(f.content) })
}

func fill(line string, fields []field, l Login) string {
	for _, f := range slices.Backward(fields) {
		line = line[:f.start] + f.encode(*l.part(f.content)) + line[f.end:]
	}
	return line
}

// EmbeddedLogins returns the logins in the URIs, JDBC URLs and pgpass lines of a value. Either part of one may be empty.
func EmbeddedLogins(value string) (logins []Login) {
	for line := range strings.Lines(value) {
		if login, _ := loginIn(parseLine(line)); login != (Login{}) {
			logins = append(logins, login)
		}
	}
	return logins
}
