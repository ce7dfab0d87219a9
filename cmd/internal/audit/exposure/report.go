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
}

func (r *Report) toRotate() (n int) {
	for _, row := range r.Rows {
		if row.Action == Rotate {
			n++
		}
	}
	return n
}

var stateTexts = map[State]string{
	Current: "still current", NotReplaced: "not replaced in the log", NotApplied: "replaced, but not applied yet",
	Concurrent: "maybe replaced", HolderUnknown: "holder unknown", FormatUnknown: "exposed unless it is a hash",
	NotWritten: "not written since", Written: "written", Deleted: "deleted",
}

func (r *Row) cells(zone *time.Location) []string {
	stamp := func(t time.Time) string {
		if t.IsZero() {
			return ""
		}
		return " " + cli.FormatTime(t, zone, "2006-01-02 15:04")
	}
	namespace, name, state := printable.Word(r.Namespace), printable.Word(r.Name), stateTexts[r.State]+stamp(r.ChangedAt)
	if r.Namespace == "" {
		namespace = "<all>"
	}
	switch {
	case r.Kind == Secret && r.Name == "":
		name = "all Secrets"
	case r.Kind == GeneratedSecret:
		name = "secret/<generated>"
	case r.Name == "":
		name = strings.ToLower(string(r.Kind)) + "/<generated>"
	case r.Kind != Password:
		name = strings.ToLower(string(r.Kind)) + "/" + name
	}
	if r.ChangedBy != "" {
		state += " by " + printable.Word(r.ChangedBy)
	}
	return []string{namespace, name, r.Access + stamp(r.Time), state}
}

func (r *Report) writeTable(out io.Writer, zone *time.Location) error {
	var cells [][]string
	var aligned, text, commands strings.Builder
	for _, row := range r.Rows {
		if cells = append(cells, row.cells(zone)); row.Action == Rotate && row.Command != "" {
			fmt.Fprintln(&commands, " ", row.Command)
		}
	}
	_ = printable.WriteTable(&aligned, cells) // a Builder does not fail
	for i, line := range strings.Split(aligned.String(), "\n")[:len(cells)] {
		if i == 0 || r.Rows[i].Action != r.Rows[i-1].Action {
			fmt.Fprintln(&text, strings.ToUpper(string(r.Rows[i].Action)))
		}
		fmt.Fprintln(&text, strings.TrimRight(line, " "))
	}
	switch {
	case commands.Len() > 0:
		fmt.Fprint(&text, "To rotate the passwords:\n", &commands)
	case r.toRotate() > 0:
	case !r.Complete:
		fmt.Fprintln(&text, "Found nothing to rotate, but the search is incomplete.")
	case len(r.Rows) > 0:
		fmt.Fprintln(&text, "Found nothing to rotate, but the CHECK rows need a decision.")
	default:
		fmt.Fprintln(&text, "Nothing to rotate.")
	}
	_, err := io.WriteString(out, text.String()+r.footer())
	return err
}

func (r *Report) footer() string {
	var lines []string
	if r.Replaced > 0 {
		lines = append(lines, fmt.Sprintf("Replaced since: %s that %s minted.", cli.Quantity(int64(r.Replaced), "password"), cmp.Or(r.User, "this token")))
	}
	for _, span := range r.Coverage.Missing {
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
	records := [][]string{{"ACTION", "KIND", "NAMESPACE", "NAME", "ACCESS", "TIME", "STATE", "CHANGED_AT", "CHANGED_BY", "ID", "DETAIL"}}
	for _, row := range r.Rows {
		records = append(records, []string{
			string(row.Action), string(row.Kind), row.Namespace, row.Name, row.Access, stamp(row.Time), string(row.State),
			stamp(row.ChangedAt), row.ChangedBy, row.ID, row.Command,
		})
	}
	for _, span := range r.Coverage.Missing {
		records = append(records, []string{"NotCovered", "", "", "", "", stamp(span.From), string(span.Cause), "", "", "", span.String()})
	}
	for _, record := range records {
		if err := cli.WriteCSVRow(out, record); err != nil {
			return err
		}
	}
	return nil
}
