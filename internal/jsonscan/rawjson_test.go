package jsonscan

import (
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestSkipFindsTheEndOfAString(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	parts := []string{`\"`, `\"`, `\\`, "a", "abcdefg", "\xa2", "\xdc", "#", "]"}
	for range 20_000 {
		text := `"`
		for range random.IntN(20) {
			text += parts[random.IntN(len(parts))]
		}
		length, _ := Skip([]byte(text + `","b":"\"cdefghijk"`[:1+random.IntN(19)]))
		require.Equal(t, len(text)+1, length, text)
		length, _ = Skip([]byte(text))
		require.Equal(t, Truncated, length, text)
	}
}
