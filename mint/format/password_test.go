package format_test

import (
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/mint/format"
)

const fourClasses = `^[A-Z][a-z][0-9]-[A-Za-z0-9]{28}$`

func TestFourClasses(t *testing.T) {
	random := rand.NewChaCha8([32]byte{})
	replacing := func(name, stored string) func() ([]byte, error) {
		return func() ([]byte, error) { return format.Replacement(name, random, []byte(stored)) }
	}
	for name, generate := range map[string]func() ([]byte, error){
		"seed":                              func() ([]byte, error) { return format.Unissued("plaintext", format.Parameters{}, random, "app") },
		"revoke":                            replacing("plaintext", "old"),
		"revoke without a ledger":           replacing("", strings.Repeat("Zz9-", 8)),
		"revoke of a hand-written password": replacing("", "old"),
	} {
		t.Run(name, func(t *testing.T) {
			seen := map[string]bool{}
			for range 500 {
				password, err := generate()
				require.NoError(t, err)
				require.Regexp(t, fourClasses, string(password))
				seen[string(password)] = true
			}
			assert.Len(t, seen, 500)
		})
	}
	t.Run("a hash keeps its form", func(t *testing.T) {
		for stored, name := range map[string]string{
			strings.Repeat("0a", 16): "", strings.Repeat("Zz", 20): "", "$x$" + strings.Repeat("Z", 29): "", strings.Repeat("Zz", 16): "webhook",
		} {
			replaced, err := replacing(name, stored)()
			require.NoError(t, err)
			assert.NotContains(t, string(replaced), "-", stored)
		}
	})
	t.Run("a hex digest stays hex", func(t *testing.T) {
		replaced, err := replacing("", "#"+strings.Repeat("0a", 32))()
		require.NoError(t, err)
		assert.Regexp(t, `^#[0-9a-f]{64}$`, string(replaced))
	})
	t.Run("the random source fails", func(t *testing.T) {
		for _, available := range []int{0, format.PasswordLength} {
			_, err := format.NewFourClassPassword(strings.NewReader(strings.Repeat("a", available)))
			assert.Error(t, err)
		}
	})
}
