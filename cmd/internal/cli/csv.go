package cli

import (
	"encoding/csv"
	"io"
	"regexp"

	"github.com/mintlog/mintlog/cmd/printable"
)

// WriteCSV writes rows whose cells stay text in a spreadsheet.
func WriteCSV(out io.Writer, rows ...[]string) error {
	safe := make([][]string, len(rows))
	for i, row := range rows {
		for _, cell := range row {
			safe[i] = append(safe[i], csvCell(cell))
		}
	}
	return csv.NewWriter(out).WriteAll(safe)
}

var (
	// formulaStart also matches after a semicolon, where spreadsheets in many locales start a new cell.
	formulaStart = regexp.MustCompile(`(^|;)([ "]*[-=+@])`)
	// lossyNumber matches text that a spreadsheet would round or reformat, such as a numeric OIDC subject.
	lossyNumber = regexp.MustCompile(`^(\d{12,}|0\d+|\d+[eE][-+]?\d+)$`)
)

// csvCell keeps a value from being evaluated by a spreadsheet or interpreted by a terminal.
func csvCell(value string) string {
	if lossyNumber.MatchString(value) {
		return "'" + value
	}
	return formulaStart.ReplaceAllString(printable.Escape(value), "$1'$2")
}
