package annotation

import (
	"net/url"
	"regexp"
	"strings"
)

// A Login is a username and its password.
type Login struct{ Username, Password string }

// LoginOf returns the login in the keys username and password.
func LoginOf(data map[string][]byte) Login {
	return Login{trimNewline(string(data["username"])), trimNewline(string(data["password"]))}
}

func trimNewline(value string) string { return strings.TrimRight(value, "\r\n") }

// KeyContent is what a key holds of a login. A key is recognized by its value. Its name only decides what a bare username
// or a short password means, because a database often has the name of its owner.
type KeyContent int

const (
	KeyUnrelated  KeyContent = iota
	KeyUsername              // a copy of it
	KeyPassword              // a copy of it
	KeyConnection            // URIs, JDBC URLs or pgpass lines with both
	KeyUncertain             // possibly a part of the login, in a form that cannot be rewritten
)

// UncertainKeyRemedy says what to do about an uncertain key.
const UncertainKeyRemedy = "remove it, store a URI, JDBC URL or pgpass line with both username and password, " +
	"or end the name of a plain value in user, password or database"

// minDistinctive is the length from which a password does not occur in other values by coincidence.
const minDistinctive = 16

var (
	usernameKey = regexp.MustCompile(`(?i)(user|login|role)([-_.]?name)?$`)
	passwordKey = regexp.MustCompile(`(?i)(pass|password|passwd|pwd)$`)
	addressKey  = regexp.MustCompile(`(?i)(db|database|schema|host|port)([-_.]?name)?$`)
)

// Find returns what a key holds of l.
func (l Login) Find(data map[string][]byte, key string) KeyContent {
	_, content := l.Replace(data, key, l)
	return content
}

// Replace returns the value of a key with next in place of l. An unrelated or uncertain value is returned unchanged.
func (l Login) Replace(data map[string][]byte, key string, next Login) ([]byte, KeyContent) {
	value := trimNewline(string(data[key]))
	newline := string(data[key][len(value):])
	if value == "" || l.Password == "" {
		return data[key], KeyUnrelated
	}
	if value != l.Username && value != l.Password {
		return l.replaceLines(key, data[key], next)
	}
	switch content := l.classifyCopy(data, key, value); content {
	case KeyUsername:
		return []byte(next.Username + newline), content
	case KeyPassword:
		return []byte(next.Password + newline), content
	default:
		return data[key], content
	}
}

func (l Login) distinctive() bool { return len(l.Password) >= minDistinctive }

// classifyCopy judges a value that equals the username or the password.
func (l Login) classifyCopy(data map[string][]byte, key, value string) KeyContent {
	switch {
	case key == "username":
		return KeyUsername
	case key == "password":
		return KeyPassword
	case value == l.Username && usernameKey.MatchString(key):
		if siblingDiffers(data, usernameKey.ReplaceAllString(key, ""), passwordKey, l.Password) {
			return KeyUnrelated
		}
		return KeyUsername
	case value == l.Password && passwordKey.MatchString(key):
		if !l.distinctive() && siblingDiffers(data, passwordKey.ReplaceAllString(key, ""), usernameKey, l.Username) {
			return KeyUncertain
		}
		return KeyPassword
	case value == l.Password && l.distinctive():
		return KeyPassword
	case addressKey.MatchString(key):
		return KeyUnrelated
	}
	return KeyUncertain
}

// siblingDiffers reports whether the keys with a prefix describe another login, as REDIS_PASSWORD shows for REDIS_USER.
func siblingDiffers(data map[string][]byte, prefix string, suffix *regexp.Regexp, ours string) bool {
	for key, value := range data {
		rest, hasPrefix := strings.CutPrefix(key, prefix)
		isSibling := prefix != "" && hasPrefix && rest != "" && suffix.FindString(rest) == rest
		if isSibling && !strings.HasSuffix(trimNewline(string(value)), ours) { // PGPASS may be a whole line
			return true
		}
	}
	return false
}

func (l Login) replaceLines(key string, value []byte, next Login) ([]byte, KeyContent) {
	var rewritten, unparsed strings.Builder
	content := KeyUnrelated
	for line := range strings.Lines(string(value)) {
		fields := parseLine(line)
		login, consistent := loginIn(fields)
		switch {
		case consistent && login == l:
			content = KeyConnection
			if l.distinctive() {
				unparsed.WriteString(fill(line, fields, Login{}))
			}
			line = fill(line, fields, next)
		case login.Password == l.Password, l.Username != "" && login == Login{Username: l.Username}:
			return value, KeyUncertain
		case l.distinctive(), !consistent, len(fields) == 0 && !addressKey.MatchString(key):
			unparsed.WriteString(line)
		}
		rewritten.WriteString(line)
	}
	if l.occursIn(unparsed.String()) {
		return value, KeyUncertain
	}
	return []byte(rewritten.String()), content
}

// occursIn takes a short password for a coincidence, unless the text has the username too.
func (l Login) occursIn(text string) bool {
	for _, spelling := range []string{l.Password, url.QueryEscape(l.Password), url.PathEscape(l.Password)} {
		if before, after, found := strings.Cut(text, spelling); found {
			return l.distinctive() || strings.Contains(before+"\n"+after, l.Username)
		}
	}
	return false
}
