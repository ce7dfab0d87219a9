// Package distinct draws passwords in which a strength check cannot find the username. OpenSearch rejects such a password,
// and its operator then leaves the previous one in place.
package distinct

import (
	"slices"
	"strings"
)

// maxDraws is far more than a username of one letter needs. It bounds the work if the source is not random.
const maxDraws = 200

// lookalikes maps each digit that zxcvbn reads as a letter, and the letters that share a digit, to one character.
var lookalikes = strings.NewReplacer("4", "a", "8", "b", "3", "e", "6", "g", "9", "g", "1", "i", "l", "i", "7", "i", "t", "i", "0", "o", "5", "s", "2", "z")

// Draw repeats draw while its result contains the username, in any case, reversed or with digits for letters.
func Draw(username string, draw func() (string, error)) (password string, err error) {
	for range maxDraws {
		if password, err = draw(); err != nil || !contains(password, username) {
			break
		}
	}
	return password, err
}

func contains(password, username string) bool {
	if username == "" {
		return false
	}
	text, name := normalize(password), normalize(username)
	reversed := []rune(name)
	slices.Reverse(reversed)
	return strings.Contains(text, name) || strings.Contains(text, string(reversed))
}

func normalize(text string) string { return lookalikes.Replace(strings.ToLower(text)) }
