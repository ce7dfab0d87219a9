package admin

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestDefinitionsCheckValidatesNames(t *testing.T) {
	text, err := os.ReadFile("../../../deploy/definitions/plaintext.yaml")
	require.NoError(t, err)
	for name, problem := range map[string]string{
		`""`: "no metadata.name", "null": "no metadata.name", "7": "no metadata.name",
		"Plain_Text": "metadata.name must be", strings.Repeat("a", 254): "metadata.name must be",
	} {
		out, err := runDefinitions(t, strings.Replace(string(text), "  name: plaintext\n", "  name: "+name+"\n", 1), "-")
		assert.Error(t, err, name)
		assert.Contains(t, out, problem, name)
	}
	_, err = runDefinitions(t, string(text), "-", "--release", "My Shop")
	assert.ErrorContains(t, err, "--release must be")

	out, err := runDefinitions(t, strings.Replace(string(text), "kind: Plaintext", "kind: Plaintext.", 1), "-", "--strict")
	assert.Error(t, err)
	assert.Contains(t, out, "no application can have the kind")
}

func TestEngineDefinitionsHaveTheDocumentedFormatAndRefuseSystemUsers(t *testing.T) {
	page, err := os.ReadFile("../../../docs/reference/definitions.md")
	require.NoError(t, err)
	for _, c := range []struct{ name, format, reserved string }{
		{"mysql", "plaintext", "root"},
		{"mysql", "plaintext", "mysql.sys"},
		{"mongodb", "plaintext", "mms-automation"},
		{"opensearch", "plaintext", "admin"},
		{"rabbitmq", "plaintext", "default_user_x"},
		{"valkey", "plaintext", "_operator"},
		{"valkeyhashed", "valkey.sha256", "_operator"},
		{"mysql", "plaintext", strings.Repeat("a", 33)},
		{"nats", "bcrypt", ""},
	} {
		file, values := "deploy/definitions/"+c.name+".yaml", "users: {app: {}}"
		if c.reserved != "" {
			values = fmt.Sprintf("users: {app: {}, %s: {}}", c.reserved)
		}
		out, _ := runDefinitions(t, values, "../../../"+file, "--strict", "--values", "-", "--release", "shop")
		assert.Contains(t, out, " "+c.format+": ", c.name)
		assert.Contains(t, out, "shop.app.account", c.name)
		assert.Equal(t, 1, strings.Count(out, ".account "), out)
		assert.Contains(t, string(page), fmt.Sprintf("(../../%s) | `%s` |", file, c.format))
	}
}
