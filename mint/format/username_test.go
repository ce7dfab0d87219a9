package format

import (
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestUnissuedPasswordOmitsTheUsername(t *testing.T) {
	random := rand.NewChaCha8([32]byte{1})
	for range 500 {
		stored, err := Unissued("plaintext", Parameters{}, random, "db")
		require.NoError(t, err)
		require.NotRegexp(t, "d[b8]|[b8]d", strings.ToLower(string(stored)))
	}
}
