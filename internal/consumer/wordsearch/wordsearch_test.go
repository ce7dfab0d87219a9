package wordsearch

import (
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"go/build"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func inBase64(text string) string { return base64.StdEncoding.EncodeToString([]byte(text)) }

func compressed(t *testing.T, text string) string {
	var buffer bytes.Buffer
	writer := gzip.NewWriter(&buffer)
	_, err := writer.Write([]byte(strings.Repeat("padding ", 50) + text))
	require.NoError(t, err)
	require.NoError(t, writer.Close())
	return buffer.String()
}

func TestHasUsername(t *testing.T) {
	wrapped := inBase64("user: blue")
	for name, c := range map[string]struct {
		key, value string
		found      bool
	}{
		"the whole value":            {"DB_OWNER", "blue", true},
		"after an option":            {"k", "mysqldump -ublue", true},
		"a shell's default":          {"k", "${DB_USER:-blue}", true},
		"with a suffix":              {"k", "blue@server", true},
		"in a URI":                   {"k", "postgres://blue:12345@db", true},
		"after an escaped newline":   {"k", `a\nblue`, true},
		"percent-encoded":            {"k", "UID%3D%62lue%3B", true},
		"a JSON escape":              {"k", `"\u0062lue"`, true},
		"an XML entity":              {"k", "&#98;lue", true},
		"in UTF-16":                  {"k", "=\x00b\x00l\x00u\x00e\x00", true},
		"in base64":                  {"k", "Basic " + inBase64("blue:x"), true},
		"in wrapped base64":          {"k", wrapped[:10] + "\n  " + wrapped[10:], true},
		"compressed":                 {"k", compressed(t, "user=blue"), true},
		"compressed in base64":       {"k", inBase64(compressed(t, "user=blue")), true},
		"after an address":           {"k", "dbname=blue owner=blue", true},
		"after a key like a setting": {"DB", "x blue", true},

		"part of a word":      {"k", "bluetooth skyblue", false},
		"part of a name":      {"k", "orders_blue blue-rw deep-blue", false},
		"in the key's name":   {"blue", "x", false},
		"a database key":      {"PGDATABASE", "blue", false},
		"a labeled database":  {"k", `{"database": "blue"}`, false},
		"a path":              {"k", "postgres://db/blue", false},
		"a host":              {"k", "postgres://u:p@rw.blue.svc", false},
		"beside a port":       {"k", "blue:5432:blue:u:p", false},
		"in a binary as text": {"k", inBase64("\x30\x82 blue \x01"), false},
	} {
		t.Run(name, func(t *testing.T) { assert.Equal(t, c.found, HasUsername(c.key, c.value, "blue")) })
	}
	t.Run("no username", func(t *testing.T) { assert.False(t, HasUsername("k", "a b", "")) })
}

func TestHasPassword(t *testing.T) {
	const password = "Hw4Zk8Qs2Dn6.p1Gt9Jc"
	for name, value := range map[string]string{
		"within a word":       "x" + password + "x",
		"escaped":             strings.Replace(password, ".", `\.`, 1),
		"in base64":           inBase64("\x01" + password),
		"in unaligned base64": "abc" + inBase64(password),
	} {
		t.Run(name, func(t *testing.T) { assert.True(t, HasPassword(value, password)) })
	}
	t.Run("a part of it", func(t *testing.T) { assert.False(t, HasPassword(password[1:], password)) })
}

func TestSharesNoCode(t *testing.T) {
	pkg, err := build.ImportDir(".", 0)
	require.NoError(t, err)
	for _, path := range pkg.Imports {
		assert.NotContains(t, path, "mintlog")
	}
}
