package consumer

import (
	"slices"
	"strings"

	"github.com/mintlog/mintlog/internal/consumer/wordsearch"
)

// This file judges what a plain search finds of the old login after a rewrite.

// KeepsUsername reports whether a value that should have the next username still has the old one.
func (r Rules) KeepsUsername(key, value, old, next string) bool {
	if r.declares(MixedKeys, key) {
		return false
	}
	if strings.Contains(next, old) {
		value = strings.ReplaceAll(value, next, "_")
	}
	return wordsearch.HasUsername(key, value, old)
}

// keepsHalf reports whether a key would have the new password, and probably use it with the old username.
func (s *scan) keepsHalf(key string, e *edit) bool {
	if !e.Password || !e.Word {
		return false
	}
	if !e.Username {
		return e.lonePassword || e.untiedUsername
	}
	withoutFields, _ := replace(string(s.data[key]), e.known, Login{"_", "_"})
	return e.lonePassword && s.KeepsUsername(key, withoutFields, s.old.Username, "_")
}

// keepsPassword reports whether a key may have the password in a form that the rewrite has missed.
func (s *scan) keepsPassword(key string, e *edit) bool {
	switch {
	case s.distinctive():
		rest, _ := replace(string(s.data[key]), e.replaced, Login{"_", "_"}) // the next password can equal the old one
		return wordsearch.HasPassword(rest, s.old.Password)
	case e.Password, s.old.Password == s.old.Username:
		return false
	}
	// A short password is a coincidence, unless it is the whole value or the username is there too.
	text := s.data.text(key)
	if text != s.old.Password && !e.Username && !e.Word {
		return false
	}
	return slices.ContainsFunc(wholeWords(text, s.oldSpelling[passwordPart]), func(found span) bool {
		return !covers(e.known, found.start) && !isAddress(key, text, found.start, found.end)
	})
}

// splitLogins returns the keys that keep the old username, and probably use it with the password in another key.
func (s *scan) splitLogins(keys Keys) []string {
	if current := s.data.Login().Username; current != "" && current != s.old.Username { // the rewrite has already happened
		return nil
	}
	hasUsernameKey := slices.ContainsFunc(keys.Names(Key.isOnlyUsername), isCustomKey)
	return slices.DeleteFunc(keys.Names(Key.onlyKeepsWord), func(key string) bool {
		if s.refersToKeyWith(passwordPart, key) {
			return s.refersToKeyWith(usernamePart, key)
		}
		return hasUsernameKey || keys[key].OtherPassword || !s.complementsLonePassword(key)
	})
}

func (k Key) isOnlyUsername() bool { return k.Username && !k.Password }

func (k Key) onlyKeepsWord() bool { return k.Word && !k.HoldsLogin() }

func isCustomKey(key string) bool { return !IsStandardKey(key) }

// refersToKeyWith reports whether a key has the name of another one that holds a part of the login.
func (s *scan) refersToKeyWith(p part, key string) bool {
	return slices.ContainsFunc(name.FindAllString(s.data.text(key), -1), func(word string) bool {
		return isCustomKey(word) && s.data.text(word) != "" && s.holds(word, p)
	})
}

// complementsLonePassword reports whether a key looks like the missing half of a key that holds only the password.
func (s *scan) complementsLonePassword(key string) bool {
	mentionsUser := strings.Contains(strings.ToLower(key+" "+s.data.text(key)), "user")
	return slices.ContainsFunc(s.lonePasswordKeys(), func(passwordKey string) bool {
		return mentionsUser || serviceOf(passwordKey) == serviceOf(key)
	})
}
