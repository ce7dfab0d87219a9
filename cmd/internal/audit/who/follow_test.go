package who

import (
	"io"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/cmd/internal/audit"
	"github.com/mintlog/mintlog/internal/change"
	"github.com/mintlog/mintlog/store/event"
)

func TestFollowAcrossARestore(t *testing.T) {
	history := func(entries ...audit.Entry) *audit.Account {
		return &audit.Account{Namespace: "tenant-acme", Name: "postgres-orders.app", Created: start, Entries: entries}
	}
	current, restored := history(entry(2, 1000, "jane"), entry(1, 100, "jane")), history(entry(1, 100, "jane"))
	for name, c := range map[string]struct {
		polls   []*audit.Account // nil: the history cannot be read
		effects []string
	}{
		"a restore":                    {[]*audit.Account{current, restored, restored}, []string{"Done", "Undone"}},
		"an outage of the API":         {[]*audit.Account{restored, nil, restored}, []string{"Undone"}},
		"the newer Secret is put back": {[]*audit.Account{restored, nil, current}, []string{"Undone", "Done"}},
	} {
		t.Run(name, func(t *testing.T) {
			var out strings.Builder
			s := &Search{Options: &Options{Output: "json"}, Out: &out, Progress: io.Discard, Now: second(1500)}
			s.Source = loggedEvents{events: []event.Event{mint(1000, 201), commit(1000)}, end: s.Now}
			printed := map[string]time.Time{}
			for _, account := range c.polls {
				s.accounts.lookup = func(string, string) *audit.Account { return account }
				require.NoError(t, s.eachChange(t.Context(), change.Query{Start: second(900)}, func(r *Row) error {
					return s.printNew([]*Row{r}, printed)
				}))
			}
			assert.Equal(t, c.effects, fieldValues(t, "json", out.String(), "effect", ""))
		})
	}
}
