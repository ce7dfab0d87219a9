package exposure

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/mintlog/mintlog/cmd/internal/cli"
	"github.com/mintlog/mintlog/cmd/printable"
	"github.com/mintlog/mintlog/internal/coverage"
)

// A Report is the command's output.
type Report struct {
	Subject
	Rows     []Row             `json:"rows"`
	Replaced int               `json:"replaced"` // passwords that the subject minted
	Complete bool              `json:"complete"`
	Coverage coverage.Coverage `json:"coverage"`
	Notes    []string          `json:"notes"` // what was searched
	// Doubts are the parts of the question that lack evidence. Complete and --exit-code ignore them.
	Doubts []coverage.Span `json:"doubts,omitempty"`
}

func (r *Report) notCovered() []coverage.Span { return slices.Concat(r.Coverage.Missing, r.Doubts) }

func (r *Report) toRotate() (n int) {
	for _, row := range r.Rows {
		if row.Action == Rotate {
			n++
		}
	}
	return n
}

func (r *Report) footer() string {
	var lines []string
	if r.Replaced > 0 {
		lines = append(lines, fmt.Sprintf("Replaced since: %s that %s minted.", cli.Quantity(int64(r.Replaced), "password"), cmp.Or(r.User, "this token")))
	}
	for _, span := range r.notCovered() {
		lines = append(lines, span.String())
	}
	var text strings.Builder
	for _, line := range slices.Concat(lines, r.Notes) {
		fmt.Fprintln(&text, printable.Escape(line))
	}
	return text.String()
}

// writeCSV includes what is not covered, so that the file cannot be mistaken for a complete list.
func (r *Report) writeCSV(out io.Writer) error {
	stamp := func(t time.Time) string {
		if t.IsZero() {
			return ""
		}
		return t.UTC().Format("2006-01-02T15:04:05.000Z")
	}
	records := [][]string{{
		"ACTION", "KIND", "NAMESPACE", "NAME", "ACCESS", "TIME", "STATE", "CHANGED_AT", "CHANGED_BY", "ID", "DETAIL",
		"REASON", "RELEASE", "SECRETS", "FIRST_TIME", "LAST_TIME", "ADDRESSES", "USER_AGENTS", "TOKENS", "ISSUED_TOKENS", "EXEC_COMMANDS", "SAFE_COMMAND", "CHANGED_FOR",
	}}
	list := func(values []string) string { return strings.Join(values, "; ") }
	for _, row := range r.Rows {
		records = append(records, []string{
			string(row.Action), string(row.Kind), row.Namespace, row.Name, row.Access, stamp(row.Time), string(row.State),
			stamp(row.ChangedAt), row.ChangedBy, row.ID, row.Command, row.Reason, row.Release, list(row.Secrets),
			stamp(row.First), stamp(row.Last), list(row.Addresses), list(row.UserAgents), list(row.Tokens), list(row.IssuedTokens), list(row.ExecCommands),
			row.SafeCommand, row.ChangedFor,
		})
	}
	for _, span := range r.notCovered() {
		record := make([]string, len(records[0]))
		copy(record, []string{"NotCovered", "", "", "", "", stamp(span.From), string(span.Cause), "", "", "", span.String()})
		records = append(records, record)
	}
	return cli.WriteCSV(out, records...)
}
