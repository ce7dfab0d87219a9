package admin

import (
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/mintlog/mintlog/cmd/internal/cli"
	"github.com/mintlog/mintlog/cmd/internal/connect"
	"github.com/mintlog/mintlog/cmd/printable"
	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/store/gap"
)

func gapsCommand() *cobra.Command {
	kubernetes, direct, output, onlyOpen := &connect.ClusterFlags{}, &streamGapsFlags{}, "", false
	c := &cobra.Command{
		Use:   "gaps",
		Short: "List the known gaps in the audit log",
		Long: `gaps lists the periods for which audit events are known to be missing, newest
first, and prints the replay command that may recover them. An unattributed
change inside an open gap has the finding Gap. If the events cannot be
recovered, accept the loss with "mintlog gaps accept".

A period whose probes are overdue has the source archive:probes. While it lasts,
it cannot be accepted, and -o json reports it only on standard error.

It reads the mintlog-seals ConfigMap with your own permissions. A new gap appears
there within 30 seconds. With -o json it prints one object per line.`,
		Example: `  mintlog gaps
  mintlog gaps --open -o json`,
		RunE: func(c *cobra.Command, _ []string) error {
			read := kubernetes.ReadGaps
			if direct.selected(c.Flags()) {
				read = direct.read
			}
			list, err := read(c.Context())
			if err != nil && direct.isDefault(c.Flags()) {
				fmt.Fprintf(c.ErrOrStderr(), "%s; reading the stream in %s instead\n", cli.ErrorText(err), connect.DefaultState)
				list, err = direct.read(c.Context())
			}
			if err != nil {
				return err
			}
			list = slices.DeleteFunc(list, func(g gap.Gap) bool { return onlyOpen && !g.Open() })
			if output == "json" {
				if i := slices.IndexFunc(list, coverage.IsOngoing); i >= 0 { // scripts pass every ID to gaps accept
					fmt.Fprintln(c.ErrOrStderr(), coverage.OfGap(list[i]))
				}
				return printGapsJSON(c.OutOrStdout(), slices.DeleteFunc(list, coverage.IsOngoing))
			}
			acceptable := slices.DeleteFunc(coverage.Outstanding(list), coverage.IsOngoing)
			if err = printGaps(c.OutOrStdout(), list); err == nil && len(acceptable) > 0 {
				_, err = fmt.Fprintln(c.OutOrStdout(), "If the events are lost for good, run mintlog gaps accept.")
			}
			return err
		},
	}
	kubernetes.BindPerson(c.Flags())
	direct.Bind(c.Flags())
	cli.BindOutput(c.Flags(), &output)
	c.Flags().BoolVar(&onlyOpen, "open", false, "list only open gaps, accepted or not")
	c.AddCommand(acceptGapsCommand())
	return cli.NoArguments(c)
}

func printGapsJSON(out io.Writer, list []gap.Gap) error {
	for _, g := range list {
		text, err := json.Marshal(struct {
			gap.Gap
			ID string `json:"id"`
		}{g, coverage.LossID(g)})
		if err != nil {
			return fmt.Errorf("encode a gap: %w", err)
		}
		if _, err := fmt.Fprintf(out, "%s\n", printable.JSON(text)); err != nil {
			return err
		}
	}
	return nil
}

func printGaps(out io.Writer, list []gap.Gap) error {
	if len(list) == 0 {
		_, err := fmt.Fprintln(out, "No gaps are known.")
		return err
	}
	rows := [][]string{{"STATE", "SOURCE", "FROM", "UNTIL", "BYTES", "FOUND", "REASON"}}
	for _, g := range list {
		state, bytes := "Closed", "<unknown>"
		if !g.AcceptedAt.IsZero() {
			state = "Accepted"
		} else if g.Open() {
			state = "Open"
		}
		if g.Bytes > 0 {
			bytes = fmt.Sprint(g.Bytes)
		}
		rows = append(rows, []string{state, printable.Name(g.Source), cli.GapStart(g), cli.UTC(g.End()), bytes, cli.UTC(g.FoundAt), cli.GapReason(g)})
	}
	if err := printable.WriteTable(out, rows); err != nil {
		return err
	}
	advice := remedy(slices.DeleteFunc(slices.Clone(list), func(g gap.Gap) bool { return !coverage.KindOf(g).ClosedBy.OtherPipeline }))
	if slices.ContainsFunc(coverage.Outstanding(list), coverage.IsHole) {
		advice += "\nA gap in archive:probes disappears if its probes still arrive. Run mintlog doctor. If you have saved that audit log, run mintlog replay --log FILE.\n"
	}
	if _, isUnlogged := coverage.UnloggedSince(list); isUnlogged {
		advice += "\nThe newest gap in ingest:disabled ends when the audit log is connected. It cannot be accepted before.\n"
	} else if slices.ContainsFunc(coverage.Outstanding(list), coverage.IsUnlogged) {
		advice += "\nNo replay closes a gap in ingest:disabled, so accept it. If kube-apiserver logged that time, mintlog replay --log FILE first supplies the names.\n"
	}
	_, err := io.WriteString(out, advice)
	return err
}

// remedy says what can be done about those that are open and not accepted; nothing if none is.
func remedy(list []gap.Gap) string {
	var since, until time.Time
	open, beginless := 0, 0
	for _, g := range coverage.Outstanding(list) {
		from, end := g.Window()
		if open++; from.IsZero() {
			beginless++
		} else if since.IsZero() || from.Before(since) {
			since = from
		}
		if end.After(until) {
			until = end
		}
	}
	if open == 0 {
		return ""
	}
	text := fmt.Sprintf("\nIf VictoriaLogs has the missing events, this command closes %d of the open gaps:\n  mintlog replay", open)
	if beginless < open {
		text += " --since " + cli.UTC(since)
	} else {
		text += " --since TIME"
	}
	text += " --until " + cli.UTC(until.Truncate(time.Second).Add(time.Second))
	if beginless > 0 {
		text += " --nothing-before\nSome gaps have no known start. Set --since to the earliest time from which you need events."
	}
	return text + "\n"
}
