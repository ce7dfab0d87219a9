package format

import (
	"bytes"
	"fmt"
	"io"
	"regexp"
)

// drawn is what a stored form holds of salts, digests and passwords: runs of characters with room for 128 bits.
var drawn = regexp.MustCompile(`[0-9a-f]{32,}|[0-9A-F]{32,}|[A-Za-z0-9+/._-]{22,}`)

// Replacement returns what to store in place of a stored form so that no password opens the account any more: a form of
// the built-in format of that name. Of a format that only a webhook knows it is the same form with its salts and digests
// drawn anew, so that nobody has to be asked.
func Replacement(name string, random io.Reader, stored []byte) ([]byte, error) {
	if _, ok := builtIn[name]; ok {
		return Unissued(name, Parameters{}, random, "")
	}
	plaintextWithoutLedger := name == "" && looksGenerated(stored)
	if plaintextWithoutLedger || !drawn.Match(stored) {
		return Unissued("plaintext", Parameters{}, random, "")
	}
	var failure error
	redrawn := drawn.ReplaceAllFunc(stored, func(run []byte) []byte {
		letters := alphabet
		for _, hex := range []string{"0123456789abcdef", "0123456789ABCDEF"} {
			if len(bytes.Trim(run, hex)) == 0 {
				letters = hex
			}
		}
		fresh, err := draw(random, letters, len(run))
		if err != nil {
			failure = err
			return nil
		}
		// The last character of base64 has bits that must be 0.
		return append(fresh[:len(run)-1], run[len(run)-1])
	})
	if failure != nil {
		return nil, fmt.Errorf("generate a stored form: %w", failure)
	}
	return redrawn, nil
}

// looksGenerated tells a password of this package from a hash.
func looksGenerated(stored []byte) bool {
	consistsOf := func(characters string) bool { return len(bytes.Trim(stored, characters)) == 0 }
	return len(stored) == PasswordLength && consistsOf(alphabet+"-") && !consistsOf("0123456789abcdefABCDEF")
}
