package consumer

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// This file has the rule about where a username or a password appears in a value: after its name, as in "user=NAME", or in a
// pair, as in "NAME:PASSWORD@". It finds where a field starts. Only the known login tells where it ends, so no format
// needs a parser.

type part int

const (
	usernamePart part = iota
	passwordPart
)

// A field is a place for a username or a password.
type field struct {
	key   string
	start int
	// padding is the length of the spaces and the quote before start. They may be the first characters of a password.
	padding int
	part    part
	syntax  *syntax
	// group joins the two fields of one login. It is what precedes "user" or "password" in their names, or identifies a pair.
	group string
	// loose means that the name has other meanings too, as "uid" does, so a foreign value is no evidence of another login.
	loose bool
	// token means that the name is that of a secret other than a password. Such a field is never rewritten for its name.
	token bool

	line, section int
	value         valueKind
	end           int  // set if the value is known
	literal       bool // the value is written out, and is the old login's or the current one's
}

const (
	usernameName = `user(?:[-_. ]?(?:name|id))?`
	passwordName = `pass(?:word|wd)?|pwd`
	tokenName    = `token|secret|(?:api|private)[-_.]?key`
	quote        = `(?:\\?["'])?`
	assignment   = quote + `(?:\]?[ \t]*(?:=>|[=:>,])|[ \t]+value=)[ \t]*` + quote
)

// In both patterns, the groups are the prefix, and then a username, a loose username, a password and a token.
var (
	keyName   = regexp.MustCompile(`(?i)^(.*?)(?:(` + usernameName + `)|(uid|(?:login|role)(?:[-_.]?name)?)|(` + passwordName + `)|(` + tokenName + `))$`)
	fieldName = regexp.MustCompile(`(?i)([\w.-]*?)(?:(` + usernameName + `)|(uid|login)|(` + passwordName + `)|(` + tokenName + `))` + assignment)

	usernameFlag = regexp.MustCompile(`(?:^|\s)(?:-[uU]|--user(?:name)?)[ \t]+` + quote)
)

// In each pattern of a pair, the first group is the username, and the second is the colon before the password.
var pairs = []struct {
	pattern *regexp.Regexp
	syntax  *syntax
}{
	{regexp.MustCompile(`://([^\s:/?#]*?)(?:(:)[^/\n]*?)?@`), uriUserinfo},
	{regexp.MustCompile(`([^\s:/="',;<>]+)(?:(:)\S*?)?@(?:(?:tcp[46]?|unix)\(|/)`), goMySQLDSN},
	{regexp.MustCompile(`(?m)^(?:\\.|[^:\\\s])+:(?:\d+|\*):(?:\\.|[^:\\\n])+:((?:\\.|[^:\\\n])+)(:)`), pgpassLine},
}

var (
	lineEnd = regexp.MustCompile(`\n`)
	// sectionStart matches where an object, a list item or an INI section begins, or a block ends.
	sectionStart = regexp.MustCompile(`(?m)[:=\[,]\s*\{\s*\w*["'\n:]|:[ \t\r]*$|^[ \t]*(?:\[|- |\}|---)|</[\w:-]+>\s*</`)
)

// findFields returns the fields of one key. Of several with the same start, the first one is the most specific.
func findFields(key, text string) []field {
	fields := slices.Concat(wholeValueField(key), pairFields(text), namedFields(text))
	lines, sections := offsetsOf(lineEnd, text), offsetsOf(sectionStart, text)
	for i := range fields {
		f := &fields[i]
		f.key = key
		f.line, _ = slices.BinarySearch(lines, f.start)
		f.section, _ = slices.BinarySearch(sections, f.start)
	}
	return fields
}

func offsetsOf(pattern *regexp.Regexp, text string) (offsets []int) {
	for _, match := range pattern.FindAllStringIndex(text, -1) {
		offsets = append(offsets, match[0])
	}
	return offsets
}

// wholeValueField returns the field that the name of a key makes of its value, if any. A name with a suffix, such as
// DB_USER_RW, is loose, and pairs only with the same suffix.
func wholeValueField(key string) []field {
	for end := len(key); end > 0; end = strings.LastIndexAny(key[:end], "-_.") {
		match := keyName.FindStringSubmatchIndex(key[:end])
		if match == nil {
			continue
		}
		f := fieldNamed(key, match)
		f.syntax = wholeValue
		if suffix := key[end:]; suffix != "" {
			f.group, f.loose = f.group+"/"+strings.ToLower(suffix), true
		}
		return []field{f}
	}
	return nil
}

func namedFields(text string) (fields []field) {
	for _, match := range fieldName.FindAllStringSubmatchIndex(text, -1) {
		before := text[:match[0]]
		if strings.HasSuffix(before, "</") { // the end tag of an XML element
			continue
		}
		f := fieldNamed(text, match)
		f.start, f.syntax = match[1], namedValue
		f.padding = f.start - len(strings.TrimRight(text[:f.start], " \t\\\"'"))
		if strings.HasSuffix(before, "?") || strings.HasSuffix(before, "&") {
			f.syntax = uriParameter
		}
		fields = append(fields, f)
	}
	for _, match := range usernameFlag.FindAllStringIndex(text, -1) {
		fields = append(fields, field{start: match[1], part: usernamePart, syntax: namedValue, loose: true})
	}
	return fields
}

// fieldNamed interprets a match of keyName or fieldName.
func fieldNamed(text string, match []int) field {
	const prefix, looseUsername, password, token = 1, 3, 4, 5
	matched := func(group int) bool { return match[2*group] >= 0 }
	f := field{group: strings.ToLower(strings.Trim(text[match[2*prefix]:match[2*prefix+1]], "-_."))}
	switch {
	case matched(looseUsername):
		f.loose = true
	case matched(password):
		f.part = passwordPart
	case matched(token):
		f.part, f.token, f.loose = passwordPart, true, f.group == ""
	}
	return f
}

func pairFields(text string) (fields []field) {
	for _, pair := range pairs {
		for _, match := range pair.pattern.FindAllStringSubmatchIndex(text, -1) {
			usernameStart, passwordStart := match[2], match[5]
			if passwordStart < 0 { // the password may follow as a parameter
				fields = append(fields, field{start: usernameStart, part: usernamePart, syntax: pair.syntax})
				continue
			}
			fields = append(fields, pairAt(usernameStart, passwordStart, pair.syntax)...)
		}
	}
	return fields
}

func pairAt(usernameStart, passwordStart int, s *syntax) []field {
	group := "@" + strconv.Itoa(passwordStart)
	return []field{
		{start: usernameStart, part: usernamePart, syntax: s, group: group},
		{start: passwordStart, part: passwordPart, syntax: s, group: group},
	}
}

var (
	addressName   = `(?i)(?:db|database|catalog|schema|host|server|source|port)(?:[-_. ]?name)?`
	addressKey    = regexp.MustCompile(addressName + `$`)
	beforeAddress = regexp.MustCompile(`(?:` + addressName + assignment + `|[^/]/|@|tcp\(|:(?:\d+|\*):)$`)
	afterAddress  = regexp.MustCompile(`^:(?:\d+\b|\*|//)`)
)

// isAddress reports whether a word of a value is a scheme, a host or a database. A database often has the name of its owner.
func isAddress(key, text string, start, end int) bool {
	const longestName = 64
	if start == 0 && end == len(text) {
		return addressKey.MatchString(key)
	}
	return beforeAddress.MatchString(text[max(0, start-longestName):start]) || afterAddress.MatchString(text[end:])
}
