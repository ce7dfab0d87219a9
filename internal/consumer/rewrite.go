package consumer

import (
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"
)

// Find returns what each key holds of a login.
func (r Rules) Find(d Data, login Login) Keys {
	return r.Rewrite(d, login, Login{"username", "password"})
}

// Rewrite returns each key with next in place of old. The rest of each value stays as it is.
func (r Rules) Rewrite(d Data, old, next Login) Keys {
	s := newScan(r, d, old)
	keys := Keys{}
	for key := range d {
		keys[key] = s.rewrite(key, next)
	}
	for _, key := range s.splitLogins(keys) {
		keys[key] = s.uncertain(key)
	}
	return keys
}

func (s *scan) uncertain(key string) Key { return Key{Value: s.data[key], Uncertain: true} }

// An edit is the decision about one key.
type edit struct {
	Key
	known, replaced []field
	// lonePassword means that a password has no username that is clearly its own, and untiedUsername the reverse.
	lonePassword, untiedUsername bool
}

func (e *edit) replace(f field) {
	e.replaced = append(e.replaced, f)
	if f.part == usernamePart {
		e.Username = true
	} else {
		e.Password = true
	}
}

// rewrite decides what a key holds, and replaces that.
func (s *scan) rewrite(key string, next Login) Key {
	e := &edit{}
	for _, f := range s.fields {
		if f.key != key || f.value != known {
			continue
		}
		e.known = append(e.known, f)
		if f.part == usernamePart {
			s.decideUsername(e, f)
		} else {
			s.decidePassword(e, f)
		}
	}
	// What remains has no name or position that says what it is.
	for _, f := range s.barePasswords(key, e.known) {
		e.known, e.lonePassword = append(e.known, f), true
		e.replace(f)
	}
	for _, f := range s.bareUsernames(key, e.known) {
		e.known = append(e.known, f)
		e.replace(f)
	}
	value, written := replace(string(s.data[key]), e.replaced, next)
	e.Value = []byte(value)
	e.Word = s.KeepsUsername(key, value, s.old.Username, next.Username)
	if e.Uncertain || !written || s.keepsHalf(key, e) || s.keepsPassword(key, e) {
		return s.uncertain(key)
	}
	e.ChecksLogins = e.Password && s.listsAdmittedLogins(key)
	return e.Key
}

func (s *scan) decideUsername(e *edit, f field) {
	switch s.tieOf(f) {
	case proven:
		e.replace(f)
	case guessed:
		e.Guessed = true
		e.replace(f)
	case otherPassword:
		e.OtherPassword = true
	case unclear:
		e.Uncertain = true
	case untied:
		e.untiedUsername = true
	}
}

func (s *scan) decidePassword(e *edit, f field) {
	if IsStandardKey(f.key) {
		e.replace(f)
		return
	}
	partner := s.partnerOf(f)
	if partner.kind == foreignPartner || partner.kind == unclearPartner {
		e.Uncertain = true
		return
	}
	if partner.kind == noPartner && s.mayBeReused(f) {
		e.Guessed = true
	}
	if partner.kind == noPartner || partner.distant || partner.contested || f.token {
		e.lonePassword = true
	}
	e.replace(f)
}

// mayBeReused reports whether a password without a username can be another service's too, because a person has chosen it.
func (s *scan) mayBeReused(f field) bool {
	return !s.distinctive() && !s.mentionsDatabase(f.key+" "+f.group) && !s.declares(LoginKeys, f.key)
}

// barePasswords returns the occurrences of a distinctive password outside the known fields.
func (s *scan) barePasswords(key string, knownFields []field) []field {
	if !s.distinctive() {
		return nil
	}
	return s.bareFields(key, passwordPart, s.oldSpelling[passwordPart].findAll(s.data.text(key)), knownFields)
}

// startOfName matches the text before a name: a delimiter, an option such as -u, or an escape.
var startOfName = regexp.MustCompile(`(?:^|[^\w-]|:-|(?:^|\W)-[A-Za-z]|%[[:xdigit:]]{2}|\\[nrt])$`)

// bareUsernames returns the occurrences of the username outside the known fields and addresses, if each is the login.
func (s *scan) bareUsernames(key string, knownFields []field) []field {
	if !s.replacesEveryWord(key) {
		return nil
	}
	const longestStart = 4
	text := s.data.text(key)
	words := slices.DeleteFunc(s.oldSpelling[usernamePart].findAll(text), func(found span) bool {
		before := text[max(0, found.start-longestStart):found.start]
		isName := startOfName.MatchString(before) && endOfName.MatchString(text[found.end:])
		return !isName || isAddress(key, text, found.start, found.end)
	})
	return s.bareFields(key, usernamePart, words, knownFields)
}

func (s *scan) bareFields(key string, p part, spans []span, knownFields []field) (fields []field) {
	for _, found := range spans {
		f := field{key: key, start: found.start, end: found.end, part: p, syntax: freeText}
		if f.end-f.start == len(s.data.text(key)) {
			f.syntax = wholeValue
		}
		if !covers(knownFields, f.start) {
			fields = append(fields, f)
		}
	}
	return fields
}

// replacesEveryWord reports whether each word of a key that equals the username is the login. A key with both usernames of
// a pair lists them, and would lose one.
func (s *scan) replacesEveryWord(key string) bool {
	if s.declares(LoginKeys, key) {
		return true
	}
	if s.declares(MixedKeys, key) || !s.hasDistinctiveUsername(s.old) {
		return false
	}
	lacks := func(username string) bool { return len(wholeWords(s.data.text(key), spellingOf(username))) == 0 }
	return slices.ContainsFunc(s.Usernames, lacks)
}

// listsAdmittedLogins reports whether a key has the login as a line of PgBouncer's auth_file.
func (s *scan) listsAdmittedLogins(key string) bool {
	for line := range strings.Lines(s.data.text(key)) {
		if slices.Equal(strings.Fields(line), []string{`"` + s.old.Username + `"`, `"` + s.old.Password + `"`}) {
			return true
		}
	}
	return false
}

// replace writes a login into fields. It fails if their format is unknown, and the login would need escaping.
func replace(value string, fields []field, login Login) (string, bool) {
	slices.SortFunc(fields, func(a, b field) int { return b.start - a.start })
	for _, f := range fields {
		text, written := f.syntax.write(login.part(f.part))
		isBinary := f.syntax != wholeValue && !utf8.ValidString(value) // its format may store the length
		if !written || isBinary {
			return "", false
		}
		value = value[:f.start] + text + value[f.end:]
	}
	return value, true
}
