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
	foreign  valueKind = iota // a literal that is not part of the login
	known                     // the old login's
	indirect                  // empty, a variable, or the value of the key username or password
)

// minDistinctive is the length from which a password does not occur in other values by coincidence.
const minDistinctive = 16

// A scan is the search for one login in the data of a Secret.
type scan struct {
	data   Data
	old    Login
	fields []field
	// These are the spellings of the old login, and of the one in the keys username and password.
	oldSpelling, currentSpelling map[part]spelling
}

func newScan(data Data, old Login) *scan {
	s := &scan{data: data, old: old, oldSpelling: old.spellings(), currentSpelling: data.Login().spellings()}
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

// classify sets the kind of a field's value, and the span of a known one.
func (s *scan) classify(f field, text string) field {
	for start := f.start; start >= f.start-f.padding; start-- {
		length, isOld := f.match(text[start:], s.oldSpelling[f.part])
		if isOld && f.token {
			f.value = indirect
			return f
		}
		if isOld {
			f.value, f.start, f.end = known, start, start+length
			return f
		}
	}
	if _, isCurrent := f.match(text[f.start:], s.currentSpelling[f.part]); isCurrent || s.refersToLogin(f, text[f.start:]) {
		f.value = indirect
	}
	return f
}

// match returns the length of a username or a password, if that is the whole value of the field.
func (f field) match(text string, value spelling) (length int, found bool) {
	for _, length := range slices.Backward(value.lengths(text)) {
		if f.syntax.end(f.part).MatchString(text[length:]) {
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
	call      = regexp.MustCompile(`^[\w.:$]+[({\[][^\n;]*[)}\]]`)
	name      = regexp.MustCompile(`[\w-]+`)
	firstWord = regexp.MustCompile(`^[\w-]+`)
)

// refersToLogin reports whether a field takes its value from elsewhere, and not from another secret of the same Secret.
func (s *scan) refersToLogin(f field, text string) bool {
	if f.syntax == wholeValue { // such as PGPASS, whose value is a line with the password
		return text == "" || s.containsPassword(text)
	}
	reference := cmp.Or(variable.FindString(text), call.FindString(text))
	if _, isKey := s.data[firstWord.FindString(text)]; isKey {
		reference = cmp.Or(reference, firstWord.FindString(text))
	}
	if reference == "" {
		return emptyValue.MatchString(text)
	}
	for _, key := range name.FindAllString(reference, -1) {
		if _, isKey := s.data[key]; isKey {
			value := s.data.text(key)
			return value == s.old.part(f.part) || value == s.data.Login().part(f.part)
		}
	}
	return true
}

func (s *scan) containsPassword(text string) bool {
	return s.old.Password != "" && strings.HasSuffix(text, ":"+s.old.Password)
}

// A partner is what the other half of a field's login is.
type partner int

const (
	noPartner partner = iota
	ownPartner
	foreignPartner
	unclearPartner
)

// partnerOf looks for the other half of a field's login, in ever wider surroundings.
func (s *scan) partnerOf(f field) partner {
	if f.syntax == wholeValue {
		siblings := s.partnerAmong(f, func(other field) bool { return other.syntax == wholeValue })
		if siblings == unclearPartner {
			return ownPartner
		}
		return siblings
	}
	inKey := func(other field) bool { return other.key == f.key && other.syntax != wholeValue }
	inSection := func(other field) bool { return inKey(other) && other.section == f.section }
	inLine := func(other field) bool { return inSection(other) && other.line == f.line }
	if near := cmp.Or(s.partnerAmong(f, inLine), s.partnerAmong(f, inSection)); near != noPartner {
		return near
	}
	far := s.partnerAmong(f, inKey)
	if far == foreignPartner && f.group == "" { // nothing says that the two belong together
		return unclearPartner
	}
	return far
}

func (s *scan) partnerAmong(f field, isNear func(field) bool) partner {
	result := noPartner
	for _, other := range s.fields {
		if other.part == f.part || other.group != f.group || !isNear(other) {
			continue
		}
		kind := ownPartner
		if other.value == foreign {
			kind = foreignPartner
		}
		if result != noPartner && result != kind {
			return unclearPartner
		}
		result = kind
	}
	return result
}
