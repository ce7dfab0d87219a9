package attribution

import (
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/cmd/printable"
	"github.com/mintlog/mintlog/projector/seals"
	"github.com/mintlog/mintlog/projector/verify"
	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/victorialogs"
	"github.com/mintlog/mintlog/test/framework/wait"
)

// checkChangeRows compares the change rows with the table, with who and with the histories. It runs once for all
// scenarios, because inconclusive requests and new accounts get their rows late.
func (c *cluster) checkChangeRows(t *testing.T, table []scenario) {
	for _, s := range table {
		want, filter := s.changes, "credential:="+strconv.Quote(s.credential())
		if s.panel != nil && s.name != "forged" { // the rows rest on signatures, but not on the ledger
			want = s.panel
		}
		if s.name == bulkDelete.name {
			filter = "(" + filter + ` or credential:="*")`
		}
		wait.Equal(t, want, func() (lines []string) {
			for _, row := range victorialogs.ChangeRows(t, c.VictoriaLogsURL(), filter) {
				lines = append(lines, row["_msg"])
			}
			return withoutNameAndClient(lines[:min(len(lines), len(want))])
		})
	}

	out, err := c.Output(t.Context(), operator, "mintlog", "who", "-o=json", "--attribution-deadline=1s")
	require.NoError(t, err)
	var listed []string
	for line := range strings.Lines(out) {
		var row struct{ Time, Credential, What, Who, ActingAs, Person, Address, AuditID string }
		require.NoError(t, json.Unmarshal([]byte(line), &row))
		if row.ActingAs == "" {
			row.ActingAs = row.Who
		}
		if row.Credential == "" {
			row.Credential = "*"
		}
		listed = append(listed, fmt.Sprintln(row.Time, row.Credential, strings.ToLower(row.What), row.Who, row.ActingAs, row.Person, row.Address, row.AuditID))
	}
	slices.Sort(listed)
	actors := map[string][]string{} // of successful requests, by credential
	wait.Equal(t, listed, func() (rows []string) {
		clear(actors)
		// Only the account's ledger tells who that the unannotated deletion was a dry run.
		for _, row := range victorialogs.ChangeRows(t, c.VictoriaLogsURL(), `!_msg:"or a dry run"`) {
			rows = append(rows, fmt.Sprintln(row["_time"], row["credential"], row["operation"], row["user"], row["effective_user"], row["person"], row["address"], row["audit_id"]))
			if row["user"] == row["effective_user"] {
				row["user"] = ""
			}
			if row["effect"] == "Done" && (row["operation"] == "mint" || row["operation"] == "revoke") {
				actors[row["credential"]] = append(actors[row["credential"]], printable.Actor(row["effective_user"], row["user"]))
			}
		}
		slices.Sort(rows)
		return rows
	})

	for _, s := range table {
		if s.name == "restored" || s.name == bulkDelete.name { // their histories have lost an operation
			continue
		}
		view, err := c.View(t.Context(), sandbox.Call{Person: operator, Path: s.credential()})
		require.NoError(t, err)
		var history []string
		for _, o := range view.Status.History {
			if o.By != "" {
				history = append(history, printable.Actor(o.By, o.ImpersonatedBy))
			}
		}
		assert.Equal(t, history, actors[s.credential()], s.name)
	}

	wait.True(t, func() bool { return !c.record(t).ChangeRows.Until.IsZero() }, "the projector has not recorded which rows are complete")
	out, _ = c.Output(t.Context(), operator, "mintlog", "verify", "-o=json") // it fails because of the scenario "forged"
	var report verify.Report
	require.NoError(t, json.NewDecoder(strings.NewReader(out)).Decode(&report))
	assert.Greater(t, report.Log.ChangeRows, len(listed))
	for _, d := range report.Log.Differences {
		assert.False(t, d.ChangeRows, "%+v", d)
	}
}

func (c *cluster) record(t *testing.T) *seals.Record {
	record, err := seals.Read(t.Context(), c.Kubernetes(sandbox.ClusterAdmin, 0).CoreV1().ConfigMaps(sandbox.Namespace))
	require.NoError(t, err)
	return record
}
