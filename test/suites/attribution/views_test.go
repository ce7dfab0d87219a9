package attribution

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/mintlog/mintlog/cmd/printable"
	"github.com/mintlog/mintlog/store/attribution/logsql"
	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/victorialogs"
	"github.com/mintlog/mintlog/test/framework/wait"
)

// check compares every view of a scenario's account with the table.
func (c *cluster) check(t *testing.T, s scenario) {
	credential := s.credential()
	rows := `(?m)^WHEN .*\n`
	for _, change := range s.changes {
		at := strings.LastIndex(change, ", by ")
		rows += `.*  ` + regexp.QuoteMeta(change[:at]) + `  +` + regexp.QuoteMeta(change[at+len(", by "):]) + `  .*\n`
	}
	who := "mintlog who --attribution-deadline=1s " + credential
	out := c.awaitOutput(t, who, rows+`(.*\n)*Now: .*`+regexp.QuoteMeta(s.now))
	assert.NotContains(t, out, "not checked")
	assert.Equal(t, s.name == "forged", strings.Contains(out, "contradict"), out)
	if s.panel == nil {
		c.awaitOutput(t, who+" --log "+c.AuditLog(0), rows)
		s.panel = s.changes
	}

	wait.Equal(t, s.by, func() string { return c.namedByAPI(t, credential) })
	if by := regexp.QuoteMeta(s.by); by != "" {
		c.awaitOutput(t, "kubectl get credentials.credentials.cozystack.io "+credential, `  `+by+`  `)
		c.awaitOutput(t, "kubectl credentials list", credential+` .*  `+by+`  `)
		c.awaitOutput(t, "kubectl credentials history "+credential, by)
	}

	joined := withoutNameAndClient(victorialogs.Joined(t, c.VictoriaLogsURL(), acme, regexp.QuoteMeta(credential)))
	assert.ElementsMatch(t, s.panel, joined[:min(len(joined), len(s.panel))], "forged copies have the same time, and so no order")
}

func withoutNameAndClient(lines []string) []string {
	for i := range lines {
		lines[i] = regexp.MustCompile(`^(Correction: )?\S+: | from \S+ with \S+$`).ReplaceAllString(lines[i], "")
	}
	return lines
}

// namedByAPI returns who the Credential, which is the web UI's data, names for the current password.
func (c *cluster) namedByAPI(t *testing.T, credential string) string {
	view, err := c.View(t.Context(), sandbox.Call{Person: operator, Path: credential})
	if err != nil {
		return err.Error()
	}
	assert.Equal(t, "scram-sha-256", view.Spec.NextFormat)
	var names []string
	for _, w := range view.Status.Writers {
		names = append(names, printable.Actor(w.By, w.ImpersonatedBy))
	}
	if o := view.Status.History[0]; len(names) == 0 && o.By != "" {
		return printable.Actor(o.By, o.ImpersonatedBy)
	}
	return strings.Join(names, " or ")
}

func (c *cluster) awaitOutput(t *testing.T, command, pattern string) (out string) {
	t.Helper()
	wait.For(t, func() (err error) {
		if out, err = c.run(t, operator, command); err != nil || !regexp.MustCompile(pattern).MatchString(out) {
			time.Sleep(time.Second) // each attempt starts a process
			return fmt.Errorf("the output of %q (error: %v) does not match %q:\n%s", command, err, pattern, out)
		}
		return nil
	})
	return out
}

func documentedQuery(title string) string {
	examples := logsql.Examples()
	return examples[slices.IndexFunc(examples, func(e logsql.Example) bool { return e.Title == title })].Query
}

func (c *cluster) column(t *testing.T, query, field string) (values []string) {
	for _, row := range victorialogs.Rows(t, c.VictoriaLogsURL(), query) {
		values = append(values, row[field])
	}
	return values
}

// checkDocumentedQueries runs the queries that depend on mintlog's ServiceAccounts or on recognizing dry runs.
func (c *cluster) checkDocumentedQueries(t *testing.T) {
	of := func(title, name, field string) []string {
		return c.column(t, documentedQuery(title)+fmt.Sprintf(" | filter objectRef.name:=%q*", "postgres-"+name+"."), field)
	}
	assert.Equal(t, []string{"Commit", "Commit", "Create"}, of("Passwords stored by mintlog", "impersonated", "class.kind"))
	assert.Len(t, of("Last change of each password", "label", "last_change"), 1)
	assert.Equal(t, []string{"Metadata", "ForeignWrite"}, of("Direct writes of account Secrets", "write-then-annotate", "class.kind"))
	assert.Equal(t, []string{"root", "jane"}, of("Mint and revoke requests", "looks-like-dry-run", "user_username"))
	assert.Equal(t, []string{"jane"}, of("Mint and revoke requests", "encoded-dry-run", "user_username"))
}
