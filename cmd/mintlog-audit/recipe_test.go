package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/test/framework/need"
)

func TestConversionRecipe(t *testing.T) {
	need.SystemProgram(t, "jq", "jq")
	page, err := os.ReadFile("../../docs/reference/log-formats.md")
	require.NoError(t, err)
	recipe := exec.CommandContext(t.Context(), "sh", "-c", string(regexp.MustCompile(`(?m)^jq .*`).Find(page)))
	recipe.Dir = t.TempDir()
	carrier := originalLine(request(1, "ann", "patch", "orders-db", ""), decoyLine)
	export := marshal(object{"messages": []object{{"data": []byte(carrier)}, {"data": []byte(get)}}})
	_, err = run(t, whoDB, export)
	require.Error(t, err, "the export needs a conversion")

	require.NoError(t, os.WriteFile(filepath.Join(recipe.Dir, "export.json"), []byte(export), 0o600))
	printed, err := recipe.CombinedOutput()
	require.NoError(t, err, "%s", printed)
	out, err := run(t, "who secret/orders-db -n shop --strict --log "+filepath.Join(recipe.Dir, "audit.log"))
	require.NoError(t, err)
	assert.Regexp(t, bothRows, out)
	assert.NotContains(t, out, decoyUser)
}
