package verify

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/mintlog/mintlog/cmd/internal/cli"
	"github.com/mintlog/mintlog/cmd/printable"
	"github.com/mintlog/mintlog/internal/coverage"
	historyverify "github.com/mintlog/mintlog/projector/verify"
	"github.com/mintlog/mintlog/store/archive"
	"github.com/mintlog/mintlog/store/gap"
	"github.com/mintlog/mintlog/store/history"
)

var verifyConclusions = map[historyverify.Result]string{
	historyverify.Intact:       "intact",
	historyverify.Inconclusive: "cannot tell",
	historyverify.Tampered:     "tampered",
}

// counted puts a number before the phrase that agrees with it.
func counted[N int | int64](n N, singular, plural string) string {
	if n == 1 {
		return "1 " + singular
	}
	return fmt.Sprintf("%d %s", n, plural)
}

// Print writes a report as text.
func Print(out io.Writer, r *historyverify.Report) error { return printWithCozystack(out, r, nil) }

func printWithCozystack(out io.Writer, r *historyverify.Report, theirs *cozystackReport) error {
	if r.Log.Rows > 0 {
		fmt.Fprintf(out, "Checked %s to %s: %s.\n", cli.UTC(r.Log.First), cli.UTC(r.Log.Last), counted(r.Log.Rows, "row matches its signature", "rows match their signatures"))
		fmt.Fprintf(out, "Signing began at %s.\n", cli.UTC(r.Log.Since))
	}
	if r.Log.Unsigned > 0 {
		fmt.Fprintf(out, "%s no trusted signature.\n", counted(r.Log.Unsigned, "row has", "rows have"))
	}
	if r.Log.Skipped > 0 {
		fmt.Fprintf(out, "%s of another cluster or log source, and not checked.\n", counted(r.Log.Skipped, "row is", "rows are"))
	}
	if r.Log.ChangeRows > 0 {
		fmt.Fprintf(out, "%s.\n", counted(r.Log.ChangeRows, "change row matches its signature", "change rows match their signatures"))
	}
	if r.Log.UnwrittenChangeRows > 0 {
		fmt.Fprintf(out, "%s no change row: it is not due yet, or could not be backfilled.\n", counted(r.Log.UnwrittenChangeRows, "change has", "changes have"))
	}
	if r.Accounts > 0 && r.Log.Rows+r.Log.Unsigned > 0 && len(r.Histories)+len(r.Unverified) == 0 {
		fmt.Fprintf(out, "%s the log.\n", counted(r.Accounts, "account's history matches", "accounts' histories match"))
	}
	if theirs != nil {
		fmt.Fprintf(out, "The log confirms %s in Cozystack's %s.\n", counted(theirs.Confirmed, "mint or revoke", "mints and revokes"), counted(theirs.Accounts, "history", "histories"))
	}
	if r.Result == historyverify.Intact {
		fmt.Fprintln(out, "Nothing was removed, altered or inserted.")
	}
	switch {
	case r.Unproven && r.Export:
		fmt.Fprintln(out, "The end of the export is unproven: its newest rows may have been cut off. --until proves it with a watermark.")
	case r.Unproven:
		fmt.Fprintln(out, coverage.UnprovenNote)
	case r.Export:
		fmt.Fprintf(out, "A signed watermark proves that the export reaches %s.\n", cli.UTC(r.Until))
	case !r.Until.IsZero():
		fmt.Fprintf(out, "Events after %s may still be on their way to the archive.\n", cli.UTC(r.Until))
	}
	if len(r.Unprobed) > 0 {
		fmt.Fprintln(out, coverage.UnreachedNote(r.Unprobed))
	}
	for _, rows := range [][][]string{differenceRows(r), historyRows(r), theirs.rows()} {
		if len(rows) == 1 {
			continue
		}
		fmt.Fprintln(out)
		if err := printable.WriteTable(out, rows); err != nil {
			return err
		}
	}
	if reasons := inconclusiveReasons(r); len(reasons) > 0 {
		fmt.Fprintf(out, "\nCannot tell, because:\n- %s\n", strings.Join(reasons, "\n- "))
	}
	if len(r.Losses) > 0 {
		var losses []gap.Gap
		for _, l := range r.Losses {
			losses = append(losses, l.Gap)
		}
		fmt.Fprintln(out, "\nIf you know why these are missing and cannot recover them, run mintlog gaps accept ID... --reason TEXT:")
		if err := cli.WriteLosses(out, losses); err != nil {
			return err
		}
	}
	_, err := fmt.Fprintf(out, "\nResult: %s\n", verifyConclusions[r.Result])
	return err
}

func differenceRows(r *historyverify.Report) [][]string {
	rows := [][]string{{"IN THE LOG", "NAMESPACE", "FROM", "UNTIL", "ROWS"}}
	for _, d := range r.Log.Differences {
		namespace, count := "any", "unknown"
		if d.Namespace != "" {
			namespace = printable.Word(d.Namespace)
		}
		if d.Rows > 0 {
			count = fmt.Sprint(d.Rows)
		}
		fault := strings.ToLower(string(d.Fault))
		if d.ChangeRows {
			fault += " change row"
		}
		rows = append(rows, []string{fault, namespace, cli.UTC(d.First), cli.UTC(d.Last), count})
	}
	return rows
}

func historyRows(r *historyverify.Report) [][]string {
	rows := [][]string{{"HISTORY", "SHOWS", "THE LOG SAYS"}}
	for _, h := range r.Histories {
		shown, says := contrast(h.Shown, h.Rebuilt)
		rows = append(rows, []string{printable.Word(h.Namespace) + "/" + printable.Word(h.Credential), shown, says})
	}
	return rows
}

func inconclusiveReasons(r *historyverify.Report) (reasons []string) {
	for _, d := range r.Log.Doubts {
		reason := printable.Escape(d.Message)
		switch {
		case d.Rows > 0:
			reason += fmt.Sprintf(" (%d rows, %s to %s)", d.Rows, cli.UTC(d.First), cli.UTC(d.Last))
		case d.Reason == archive.ReasonNoProbe && !d.Last.IsZero():
			reason += fmt.Sprintf(" (%s to %s)", cli.UTC(d.First), cli.UTC(d.Last))
		case !d.First.IsZero():
			reason += fmt.Sprintf(" (from %s)", cli.UTC(d.First))
		}
		reasons = append(reasons, reason)
	}
	for _, g := range r.Gaps {
		state := "open"
		if !g.AcceptedAt.IsZero() {
			state = "accepted"
		}
		reasons = append(reasons, "there is an "+state+" gap in "+cli.DescribeGap(g))
	}
	for _, u := range r.Unverified {
		reasons = append(reasons, printable.Word(u.Namespace)+"/"+printable.Word(u.Credential)+": "+u.Message)
	}
	return reasons
}

// contrast is the newest change of which two histories say something else.
func contrast(shown, made history.History) (string, string) {
	say := func(h history.History, revision int64) string {
		for _, e := range h.Entries {
			if e.Revision == revision {
				return printable.Actor(e.By, e.ImpersonatedBy)
			}
		}
		return "nobody"
	}
	for _, e := range slices.Concat(shown.Entries, made.Entries) {
		if a, b := say(shown, e.Revision), say(made, e.Revision); a != b {
			return fmt.Sprintf("revision %d: %s", e.Revision, a), b
		}
	}
	return "other responses or findings", "see -o json"
}
