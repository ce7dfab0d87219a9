package consumer

import (
	"slices"
	"unicode/utf8"
)

// rewrite decides what a key holds, and replaces that.
func (s *scan) rewrite(key string, next Login) Key {
	text := s.data.text(key)
	result := Key{Value: s.data[key]}
	var knownFields, replaced []field
	hasLonePassword := false
	for _, f := range s.fields {
		if f.key != key || f.value != known {
			continue
		}
		knownFields = append(knownFields, f)
		partner := s.partnerOf(f)
		switch {
		case IsStandardKey(key), partner == ownPartner:
			replaced = append(replaced, f)
		case partner == noPartner:
			replaced = append(replaced, f)
			hasLonePassword = hasLonePassword || f.part == passwordPart
		case partner == foreignPartner && f.part == usernamePart:
			result.OtherPassword = true
		default:
			result.Uncertain = true
		}
	}

	// What remains has no name or position that says what it is.
	barePasswords := s.barePasswords(key, text, knownFields)
	knownFields, replaced = append(knownFields, barePasswords...), append(replaced, barePasswords...)
	result.Word = hasWord(key, text, s.oldSpelling[usernamePart], knownFields)
	for _, f := range replaced {
		result.Username = result.Username || f.part == usernamePart
		result.Password = result.Password || f.part == passwordPart
	}
	hasLonePassword = hasLonePassword || len(barePasswords) > 0
	wordMayBeUsername := hasLonePassword && result.Word
	if result.Uncertain || wordMayBeUsername || s.hidesPassword(key, text, result, knownFields) {
		return Key{Value: s.data[key], Uncertain: true}
	}
	value, written := replace(string(s.data[key]), replaced, next)
	if !written {
		return Key{Value: s.data[key], Uncertain: true}
	}
	result.Value = []byte(value)
	return result
}

// barePasswords returns the occurrences of a distinctive password outside the known fields.
func (s *scan) barePasswords(key, text string, knownFields []field) (fields []field) {
	if !s.distinctive() {
		return nil
	}
	for _, found := range s.oldSpelling[passwordPart].findAll(text) {
		f := field{key: key, start: found.start, end: found.end, part: passwordPart, syntax: freeText}
		if f.end-f.start == len(text) {
			f.syntax = wholeValue
		}
		if !covers(knownFields, f.start) {
			fields = append(fields, f)
		}
	}
	return fields
}

// hasWord reports whether a text has a whole word outside the known fields and outside addresses.
func hasWord(key, text string, word spelling, knownFields []field) bool {
	return slices.ContainsFunc(wholeWords(text, word), func(found span) bool {
		return !covers(knownFields, found.start) && !isAddress(key, text, found.start, found.end)
	})
}

// hidesPassword reports whether a key may have the password in a form that a rewrite would miss.
func (s *scan) hidesPassword(key, text string, found Key, knownFields []field) bool {
	switch {
	case s.distinctive():
		return containsBase64(text, s.old.Password)
	case found.Password, s.old.Password == s.old.Username:
		return false
	}
	// A short password is a coincidence, unless it is the whole value or the username is there too.
	plausible := text == s.old.Password || found.Username || found.OtherPassword || found.Word
	return plausible && hasWord(key, text, s.oldSpelling[passwordPart], knownFields)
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
