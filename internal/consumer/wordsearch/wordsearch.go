// Package wordsearch finds what is left of a login in a value. It checks the work of package consumer, so it shares no code
// with that package, and knows no configuration format.
package wordsearch

import (
	"regexp"
	"slices"
	"strings"
)

var (
	// A word follows a character that is not part of a name, an option such as -u, or an escape such as \n.
	wordStart = regexp.MustCompile(`(?:(?:^|[^\w-])(?:-+[A-Za-z]*)?|\\[nrt])$`)
	wordEnd   = regexp.MustCompile(`^(?:$|[^\w-])`)
	// Databases and hosts often have the name of their owner. Such a word is in a path, follows "@", is beside a port or
	// is labeled.
	addressStart = regexp.MustCompile(`(?i)(?:[^/]/|@[\w.(-]*|:(?:\d+|\*):|` +
		`(?:db|database|schema|catalog|host|server)(?:[-_]?name)?["']?[ \t]*[=:][ \t]*["']?[\w.-]*)$`)
	port = regexp.MustCompile(`^:\d{2,5}(?:$|[:/,\s])`)
)

// lookBehind is how much of the text before a word decides what it is.
const lookBehind = 80

// HasUsername reports whether a value has a username as a word that is not the name of a host or a database. The name is
// that of the value's key or variable.
func HasUsername(name, value, username string) bool {
	if username == "" {
		return false
	}
	return slices.ContainsFunc(readings(value, isText), func(text string) bool {
		return hasWord(name+"="+text, len(name)+1, username)
	})
}

func hasWord(text string, start int, word string) bool {
	for ; ; start++ {
		offset := strings.Index(text[start:], word)
		if offset < 0 {
			return false
		}
		start += offset
		before, after := text[max(0, start-lookBehind):start], text[start+len(word):]
		isWord := wordStart.MatchString(before) && wordEnd.MatchString(after)
		isAddress := addressStart.MatchString(before) || port.MatchString(after)
		if isWord && !isAddress {
			return true
		}
	}
}

// HasPassword reports whether a value has a password anywhere. It must be too long to occur by coincidence.
func HasPassword(value, password string) bool {
	anything := func([]byte) bool { return true }
	return slices.ContainsFunc(readings(value, anything), func(text string) bool { return strings.Contains(text, password) })
}
