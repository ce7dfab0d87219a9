package format_test

import (
	"crypto/rand"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/mint/format"
)

func TestEveryFormatMatchesOnlyItsOwnPassword(t *testing.T) {
	const password = "pä$$:word"
	parameters := map[string]format.Parameters{"scram-sha-256": {Iterations: 5000}, "bcrypt": {Cost: 4}}
	for _, name := range format.Names() {
		formatter, err := format.New(name, parameters[name])
		require.NoError(t, err)
		stored, err := formatter.Format(rand.Reader, "app", password)
		require.NoError(t, err)
		assert.True(t, format.Matches(name, stored, "app", password), name)
		assert.False(t, format.Matches(name, stored, "app", password+"x"), name)
		assert.False(t, format.Matches(name, stored[:len(stored)/2], "app", password), name)
		assert.False(t, format.Matches(name, nil, "app", ""), name)
		assert.False(t, format.Matches("unknown", stored, "app", password), name)
	}
}
