package consumer

import (
	"regexp"
	"slices"
	"strings"
)

// A tie is the evidence that a field with the old username belongs to this database's password.
type tie int

const (
	untied        tie = iota
	otherPassword     // it is paired with another password
	unclear           // it is near both this password and another
	guessed
	proven
)

func (s *scan) tieOf(f field) tie {
	if IsStandardKey(f.key) || s.declares(LoginKeys, f.key) {
		return proven
	}
	partner := s.partnerOf(f)
	namesDatabase := f.syntax == wholeValue && !f.loose && databaseName.MatchString(f.group)
	if partner.kind == foreignPartner && partner.onlyTokens && s.mentionsOwnService(f) {
		partner.kind = noPartner // DB_API_KEY is not the password of DB_USER
	}
	switch {
	case partner.kind == foreignPartner:
		return otherPassword
	case s.replacesEveryWord(f.key):
		return proven
	case partner.kind == unclearPartner:
		return unclear
	case partner.kind == ownPartner && isCertain(f, partner):
		return proven
	case s.declares(MixedKeys, f.key):
		return untied
	case namesDatabase:
		return proven
	case partner.kind == ownPartner && !partner.contested:
		return guessed
	case s.isLikelyLogin(f, partner):
		return guessed
	}
	return untied
}

// isCertain reports whether a username beside the password can belong to nothing else. A key named role or login is beside
// the key password in every Secret.
func isCertain(f field, p partner) bool {
	isBareLooseKey := f.syntax == wholeValue && f.loose && f.group == ""
	return !p.distant && !p.contested && !isBareLooseKey
}

// mentionsOwnService reports whether a field is named after a database, or after the application that reads it.
func (s *scan) mentionsOwnService(f field) bool {
	return f.group == "app" || s.mentionsDatabase(f.group)
}

// isLikelyLogin guesses whether a username that is not beside the password is used with it.
func (s *scan) isLikelyLogin(f field, p partner) bool {
	if s.hasRivalPassword(f, p) {
		return false
	}
	needsUsername := len(s.lonePasswordKeys()) > 0
	if f.syntax == wholeValue {
		if p.kind == ownPartner {
			return true
		}
		if f.loose {
			return databaseName.MatchString(f.group)
		}
		return needsUsername || !s.hasNamedPairOfKeys()
	}
	isPlainSetting := f.syntax == namedValue && f.group == "" && !f.loose
	if needsUsername && isPlainSetting {
		return true
	}
	return s.mentionsDatabase(s.contextOf(f))
}

// hasRivalPassword reports whether another password has a better claim to a username.
func (s *scan) hasRivalPassword(f field, p partner) bool {
	return slices.ContainsFunc(s.fields, func(other field) bool {
		if other.part != passwordPart {
			return false
		}
		if other.literal { // a file that has this password rarely takes it from a variable too
			return other.key == f.key && p.kind == unresolvedPartner && !s.mentionsDatabase(f.group)
		}
		if other.key == f.key { // its name ends in "password", as in dsn-without-password
			return false
		}
		service := serviceOf(other.key)
		isOtherKey := other.value == foreign && other.syntax == wholeValue && !other.token
		return isOtherKey && service == serviceOf(f.key) && !s.mentionsDatabase(service)
	})
}

// serviceOf returns the first word of a key's name.
func serviceOf(key string) string {
	if end := strings.IndexAny(key, "-_."); end > 0 {
		key = key[:end]
	}
	return strings.ToLower(key)
}

// lonePasswordKeys returns the keys other than password that hold only the password, and have no key for the username.
func (s *scan) lonePasswordKeys() (keys []string) {
	for key := range s.data {
		if IsStandardKey(key) || s.data.text(key) == "" || !s.holds(key, passwordPart) {
			continue
		}
		isPaired := slices.ContainsFunc(s.fields, func(f field) bool { return f.key == key && s.isInNamedPair(f) })
		if !isPaired {
			keys = append(keys, key)
		}
	}
	return keys
}

// hasNamedPairOfKeys reports whether the login is in two keys such as ORDERS_USER and ORDERS_PASSWORD.
func (s *scan) hasNamedPairOfKeys() bool { return slices.ContainsFunc(s.fields, s.isInNamedPair) }

func (s *scan) isInNamedPair(f field) bool {
	isNamedPassword := f.syntax == wholeValue && f.part == passwordPart && f.group != ""
	return isNamedPassword && s.holds(f.key, passwordPart) && s.partnerOf(f).kind == ownPartner
}

var uriScheme = regexp.MustCompile(`[\w+:]*//$`)

// contextOf returns the text that says which service a username within a value is for.
func (s *scan) contextOf(f field) string {
	text := s.data.text(f.key)
	switch {
	case f.syntax == uriUserinfo:
		return uriScheme.FindString(text[:f.start])
	case f.syntax == goMySQLDSN, f.syntax == pgpassLine:
		return "database"
	case f.group != "":
		return f.group
	}
	bounds := slices.Concat([]int{0}, offsetsOf(sectionStart, text), []int{len(text)})
	heading := strings.LastIndex(text[:bounds[f.section]], "\n") + 1
	return f.key + "\n" + text[heading:bounds[f.section+1]]
}
