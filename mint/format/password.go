package format

import (
	"fmt"
	"io"
)

// PasswordLength is the number of characters of a new password: 190 bits.
const PasswordLength = 32

// alphabet is safe in shells, URLs and every engine's configuration.
const alphabet = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789"

// NewPassword draws a password of PasswordLength characters of [A-Za-z0-9], each as likely as any other. random must be
// a cryptographically secure source.
func NewPassword(random io.Reader) (string, error) {
	password, err := draw(random, alphabet, PasswordLength)
	if err != nil {
		return "", fmt.Errorf("generate a password: %w", err)
	}
	return string(password), nil
}

// NewFourClassPassword generates a password for engines that demand four character classes. It has PasswordLength characters
// and 179 bits: an upper-case letter, a lower-case letter, a digit and "-", which needs no escaping, then letters and digits.
func NewFourClassPassword(random io.Reader) (string, error) {
	text, err := NewPassword(random)
	if err != nil {
		return "", err
	}
	password := []byte(text)
	for i, class := range []string{alphabet[:26], alphabet[26:52], alphabet[52:], "-"} {
		character, err := draw(random, class, 1)
		if err != nil {
			return "", fmt.Errorf("generate a password: %w", err)
		}
		password[i] = character[0]
	}
	return string(password), nil
}

// draw draws so many of the letters, each as likely as any other.
func draw(random io.Reader, letters string, count int) ([]byte, error) {
	fair := 256 / len(letters) * len(letters) // bytes from here on would favour the first letters
	drawn := make([]byte, 0, count)
	buffer := make([]byte, count)
	for {
		if _, err := io.ReadFull(random, buffer); err != nil {
			return nil, err
		}
		for _, b := range buffer {
			if int(b) >= fair {
				continue
			}
			drawn = append(drawn, letters[int(b)%len(letters)])
			if len(drawn) == count {
				return drawn, nil
			}
		}
	}
}
