package consumer

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
)

// A valueKind says whose value a field has.
type valueKind int

const (
	foreign    valueKind = iota // a literal that is not part of the login, or a reference to a key with one
	known                       // the old login's
	indirect                    // the value of the key username or password, or a reference to a key with the login
	unresolved                  // empty, or a variable that is not a key
)

// minDistinctive is the length from which a password does not occur in other values by coincidence.
const minDistinctive = 16

// A scan is the search for one login in the data of a Secret.
type scan struct {
	Rules
	data   Data
	old    Login
	fields []field
	// These are the spellings of the old login, and of the one in the keys username and password.
	oldSpelling, currentSpelling map[part]spelling
}

func newScan(rules Rules, data Data, old Login) *scan {
	s := &scan{Rules: rules, data: data, old: old, oldSpelling: old.spellings(), currentSpelling: data.Login().spellings()}
	for key := range data {
		s.addFields(key)
	}
	return s
}

func (l Login) spellings() map[part]spelling {
	return map[part]spelling{usernamePart: spellingOf(l.Username), passwordPart: spellingOf(l.Password)}
}

func (l Login) part(p part) string {
	if p == usernamePart {
		return l.Username
	}
	return l.Password
}

func (s *scan) distinctive() bool { return len(s.old.Password) >= minDistinctive }

// addFields adds the fields of a key. It omits those within a known value, which only look like fields.
func (s *scan) addFields(key string) {
	text := s.data.text(key)
	var knownFields, others []field
	for _, f := range slices.Concat(findFields(key, text), s.adjacentFields(key, text)) {
		f = s.classify(f, text)
		switch {
		case f.value == foreign && f.loose:
		case f.value != known:
			others = append(others, f)
		case !covers(knownFields, f.start):
			knownFields = append(knownFields, f)
		}
	}
	others = slices.DeleteFunc(others, func(f field) bool { return covers(knownFields, f.start) })
	s.fields = slices.Concat(s.fields, knownFields, others)
}

func covers(fields []field, offset int) bool {
	return slices.ContainsFunc(fields, func(f field) bool { return f.start <= offset && offset < f.end })
}

var pairSeparator = regexp.MustCompile(`^` + quote + `[ \t]*[:/, \t][ \t]*` + quote)

// adjacentFields returns the pairs that only their values reveal, such as "NAME" "PASSWORD" in PgBouncer's list of users.
func (s *scan) adjacentFields(key, text string) (fields []field) {
	if !s.distinctive() {
		return nil
	}
	for _, username := range wholeWords(text, s.oldSpelling[usernamePart]) {
		passwordStart := username.end + len(pairSeparator.FindString(text[username.end:]))
		if s.oldSpelling[passwordPart].lengths(text[passwordStart:]) == nil {
			continue
		}
		for _, f := range pairAt(username.start, passwordStart, freeText) {
			f.key = key
			fields = append(fields, f)
		}
	}
	return fields
}

// wholeWords returns the occurrences that are not part of a longer name.
func wholeWords(text string, word spelling) []span {
	return slices.DeleteFunc(word.findAll(text), func(found span) bool {
		before, after := text[max(0, found.start-1):found.start], text[found.end:min(found.end+1, len(text))]
		return needsNoEscaping.MatchString(before) || needsNoEscaping.MatchString(after)
	})
}

// wrapper matches what a format can put between a name and its value: braces, further quotes, a line break, CDATA, and YAML's
// block scalars, tags and anchors.
var wrapper = regexp.MustCompile(`^(?:[{` + "`" + `]|""|''|<!\[CDATA\[|(?:[>|][+-]?)?\s+|[!&]+\w+[ \t]+)` + quote)

// classify sets the kind of a field's value, and the span of a known one.
func (s *scan) classify(f field, text string) field {
	var starts []int
	for start := f.start; start >= f.start-f.padding; start-- {
		starts = append(starts, start)
	}
	if f.syntax == namedValue {
		starts = append(starts, f.start+len(wrapper.FindString(text[f.start:])))
	}
	for _, start := range starts {
		length, isOld := s.match(f, text[start:], s.oldSpelling[f.part])
		if isOld && f.token && !s.distinctive() {
			f.value = indirect
			return f
		}
		if isOld {
			f.value, f.literal, f.start, f.end = known, true, start, start+length
			return f
		}
	}
	f.value = s.kindOfReference(f, text[f.start:])
	for _, start := range starts {
		if _, isCurrent := s.match(f, text[start:], s.currentSpelling[f.part]); isCurrent {
			f.value, f.literal = indirect, true
		}
	}
	return f
}

// match returns the length of a username or a password, if that is the whole value of the field. Where every word is the
// login, a username may have a suffix, as in NAME@SERVER.
func (s *scan) match(f field, text string, value spelling) (length int, found bool) {
	end := f.syntax.end(f.part)
	if f.part == usernamePart && s.replacesEveryWord(f.key) {
		end = endOfName
	}
	for _, length := range slices.Backward(value.lengths(text)) {
		if end.MatchString(text[length:]) {
			return length, true
		}
	}
	return 0, false
}

var (
	emptyValue = regexp.MustCompile(`^(?:$|[\r\n"';,@])`)
	// variable matches the ways in which shells, templates and frameworks take a value from elsewhere.
	variable = regexp.MustCompile(`^(?:\$[{(]|\$[A-Z_]+\b|\{\{|<%|%\(|%env|#\{|!env|file:|/[a-z]+/|ENV\b|os\.|process\.env|(?:get)?env\()[^\n@;]*`)
	// call matches the others: any function, lookup or interpolation.
	call           = regexp.MustCompile(`^[\w.:$]+[({\[][^\n;]*[)}\]]`)
	endOfReference = regexp.MustCompile(`[)}\]]|</|["'],|\s[\w-]+=|$`)
	name           = regexp.MustCompile(`[\w-]+`)
	firstWord      = regexp.MustCompile(`^[\w-]+`)
)

// kindOfReference says whose value a field has that does not hold the login itself.
func (s *scan) kindOfReference(f field, text string) valueKind {
	switch {
	case text == "":
		return unresolved
	case f.syntax == wholeValue && s.containsPassword(text): // such as PGPASS, whose value is a line with the password
		return indirect
	case f.syntax == wholeValue:
		return foreign
	}
	reference := cmp.Or(variable.FindString(text), call.FindString(text))
	if _, isKey := s.data[firstWord.FindString(text)]; isKey {
		reference = cmp.Or(reference, firstWord.FindString(text))
	}
	if reference == "" && !emptyValue.MatchString(text) {
		return foreign
	}
	reference = reference[:endOfReference.FindStringIndex(reference)[0]]
	names := name.FindAllString(reference, -1)
	for _, key := range names {
		if _, isKey := s.data[key]; !isKey {
			continue
		}
		isQualified := len(names) > 2 || strings.ContainsAny(reference, "./:")
		if IsStandardKey(key) && isQualified { // ${smtp.password} is not the key password
			continue
		}
		if s.holds(key, f.part) {
			return indirect
		}
		return foreign
	}
	return unresolved
}

// holds reports whether the whole value of a key is one part of the old login, or of the current one.
func (s *scan) holds(key string, p part) bool {
	value := s.data.text(key)
	return value == s.old.part(p) || value == s.data.Login().part(p)
}

func (s *scan) containsPassword(text string) bool {
	return s.old.Password != "" && strings.HasSuffix(text, ":"+s.old.Password)
}
