package who

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/internal/change"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/test/framework/auditlog"
)

// If all changes concern one credential, the table omits its name only if the question had it.
func TestTableNamesTheCredential(t *testing.T) {
	for name, c := range map[string]struct {
		options Options
		width   int
		named   bool
	}{
		"a user's changes":      {options: Options{By: "jane"}, named: true},
		"a namespace's changes": {options: Options{Namespace: "tenant-acme"}, named: true},
		"a narrow terminal":     {options: Options{By: "jane"}, width: 40, named: true},
		"a named credential":    {options: Options{Credential: "postgres-orders.app"}},
	} {
		t.Run(name, func(t *testing.T) {
			var out strings.Builder
			c.options.Output = "table"
			s := &Search{Options: &c.options, Out: &out, Progress: t.Output(), Width: c.width, Now: night}
			s.Source = loggedEvents{events: []event.Event{auditlog.Mint(night.Add(-time.Hour), 1)}, end: night}
			require.NoError(t, s.Answer(t.Context(), change.Query{}))
			require.Contains(t, out.String(), "new password")
			assert.Equal(t, c.named, strings.Contains(out.String(), "tenant-acme/postgres-orders.app"), out.String())
		})
	}
}
