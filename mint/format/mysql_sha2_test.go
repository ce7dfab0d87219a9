package format

import (
	"crypto/rand"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestMySQLSHA2(t *testing.T) {
	t.Run("the digest of openssl passwd -5", func(t *testing.T) {
		assert.Equal(t, "$A$005$saltstring5B8vYYiY.CVt1RlTTf8KbXBH3hsxY/GNooZaBBGWEc5", string(mysqlSHA2Crypt([]byte("Hello world!"), []byte("saltstring"))))
	})
	t.Run("only its own password matches", func(t *testing.T) {
		stored, err := mysqlSHA2(rand.Reader, "app", "right")
		require.NoError(t, err)
		assert.Regexp(t, `^\$A\$005\$[./0-9A-Za-z]{63}$`, string(stored))
		assert.True(t, Matches("mysql.sha2", stored, "app", "right"))
		assert.False(t, Matches("mysql.sha2", stored, "app", "wrong"))
		assert.False(t, Matches("mysql.sha2", stored[:20], "app", "right"))
	})
}
