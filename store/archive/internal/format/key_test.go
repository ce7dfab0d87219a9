package format

import (
	"crypto/ed25519"
	"os"
	"path/filepath"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestAKeyIsMadeOnceAndForItsOwnerAlone(t *testing.T) {
	path := filepath.Join(t.TempDir(), "key")
	keys := make([]ed25519.PrivateKey, 8)
	var opening sync.WaitGroup
	for i := range keys {
		opening.Go(func() {
			var err error
			keys[i], err = OpenKey(path)
			assert.NoError(t, err)
		})
	}
	opening.Wait()
	for _, key := range keys {
		assert.Equal(t, keys[0], key)
	}
	is, err := os.Stat(path)
	require.NoError(t, err)
	assert.Equal(t, os.FileMode(0o600), is.Mode().Perm())
	left, err := os.ReadDir(filepath.Dir(path))
	require.NoError(t, err)
	assert.Len(t, left, 1)

	public := keys[0].Public().(ed25519.PublicKey)
	parsed, err := ParsePublicKeys(EncodePublicKey(public) + "\n" + EncodePublicKey(public))
	require.NoError(t, err)
	assert.Equal(t, []ed25519.PublicKey{public, public}, parsed)
}

func TestWhatIsNoKeyIsNotQuoted(t *testing.T) {
	path := filepath.Join(t.TempDir(), "key")
	require.NoError(t, os.WriteFile(path, []byte("hunter2"), 0o600))
	_, err := OpenKey(path)
	require.ErrorContains(t, err, "must be a private key in PEM")
	assert.NotContains(t, err.Error(), "hunter2")
	_, err = OpenKey(filepath.Join(t.TempDir(), "no", "key"))
	require.Error(t, err)
}
