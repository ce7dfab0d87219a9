package main

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/test/framework/reference"
)

// cobra and pflag lay out every help page, and the generated reference does not show a change in them.
func TestGeneratedHelpPage(t *testing.T) {
	var page strings.Builder
	c := command()
	c.SetOut(&page)
	c.SetArgs([]string{"exposure", "--help"})
	require.NoError(t, c.Execute())
	assert.Regexp(t, `-h, --help +help for exposure`, page.String())
	reference.Check(t, "cmd/mintlog-audit/testdata/exposure-help.txt", page.String())
}
