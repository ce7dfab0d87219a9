package admin

import (
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestDefinitionsInitWarnsAboutMySQL(t *testing.T) {
	for format, warns := range map[string]bool{"mysql-native": true, "bcrypt": false} {
		t.Run(format, func(t *testing.T) {
			var warnings strings.Builder
			c := program()
			c.SetOut(io.Discard)
			c.SetErr(&warnings)
			c.SetArgs([]string{"definitions", "init", "MySQL", "--format", format})
			require.NoError(t, c.ExecuteContext(t.Context()))
			assert.Equal(t, warns, strings.Contains(warnings.String(), "MySQL 8.4"), warnings.String())
		})
	}
}
