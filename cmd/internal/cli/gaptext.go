package cli

import (
	"io"

	"github.com/mintlog/mintlog/cmd/printable"
	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/store/gap"
)

// DescribeGap is "SOURCE from TIME until TIME (REASON)", safe for a terminal.
func DescribeGap(g gap.Gap) string { return GapExtent(g) + " (" + GapReason(g) + ")" }

// GapReason is why the gap exists, and why it was accepted.
func GapReason(g gap.Gap) string {
	if g.AcceptedAt.IsZero() {
		return printable.Escape(coverage.Reason(g))
	}
	return printable.Escape(coverage.Reason(g) + "; accepted at " + UTC(g.AcceptedAt) + ": " + g.AcceptedReason)
}

// GapStart is the time at which the gap starts, if that is known.
func GapStart(g gap.Gap) string {
	if g.From.IsZero() {
		return "<unknown>"
	}
	return UTC(g.From)
}

// GapExtent is "SOURCE from TIME until TIME".
func GapExtent(g gap.Gap) string {
	if g.From.IsZero() {
		return printable.Name(g.Source) + " until " + UTC(g.End())
	}
	return printable.Name(g.Source) + " from " + UTC(g.From) + " until " + UTC(g.End())
}

// WriteLosses prints a table of losses with the IDs that accept them.
func WriteLosses(out io.Writer, losses []gap.Gap) error {
	rows := [][]string{{"ID", "SOURCE", "FROM", "UNTIL", "REASON"}}
	for _, g := range losses {
		rows = append(rows, []string{coverage.LossID(g), printable.Name(g.Source), GapStart(g), UTC(g.End()), printable.Escape(coverage.Reason(g))})
	}
	return printable.WriteTable(out, rows)
}
