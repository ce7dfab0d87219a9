package logfile

// The check command reports the format and the unreadable lines of audit logs.

import (
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"github.com/mintlog/mintlog/cmd/internal/cli"
	"github.com/mintlog/mintlog/cmd/printable"
	"github.com/mintlog/mintlog/ingest"
)

// shownProblems is how many problems of each log are listed without --all.
const shownProblems = 20

type logCheckFlags struct {
	output string
	all    bool
}

// CheckCommand returns the check command. parent is the command line before it, for the examples.
func CheckCommand(parent string) *cobra.Command {
	f := &logCheckFlags{output: "text"}
	c := &cobra.Command{
		Use:   "check [FILE…]",
		Short: "Detect the format of audit logs and report unreadable lines",
		Long: `check reads audit logs as ingest does, but publishes nothing. For each log it
detects the format, counts mint and revoke requests and writes of account
Secrets, and reports where and why a line is unreadable. It never prints a
line's content.

Logs can be compressed with gzip or zstd. Without arguments, or for "-", it
reads standard input. The exit status is 1 if anything is unreadable, or if a
log that is not empty has no audit event.`,
		Example: "  " + parent + " check /var/log/audit/kube/audit*.log*\n  journalctl -u k3s --all -o json | " + parent + " check -o json",
		Args:    cobra.ArbitraryArgs,
		RunE:    f.run,
	}
	c.Flags().VarP(cli.Text{Value: &f.output, Check: cli.OneOf("text", "json")}, "output", "o", "output format: text or json")
	c.Flags().BoolVar(&f.all, "all", false, fmt.Sprintf("list every problem; by default the list is shortened after %d for each log", shownProblems))
	return c
}

func (f *logCheckFlags) run(c *cobra.Command, paths []string) error {
	if len(paths) == 0 {
		paths = []string{Stdin}
	}
	if first := slices.Index(paths, Stdin); first >= 0 && slices.Contains(paths[first+1:], Stdin) {
		return fmt.Errorf("%s must be given only once", Stdin)
	}
	var report logCheckReport
	for _, path := range paths {
		log, err := f.check(c, path, &report.Total)
		if err == nil && f.output == "text" {
			_, err = fmt.Fprint(c.OutOrStdout(), log)
		}
		if err != nil {
			return err
		}
		report.Files = append(report.Files, log)
	}
	if f.output == "json" {
		if err := printable.WriteJSON(c.OutOrStdout(), report, ""); err != nil {
			return err
		}
	}
	return cli.Unless(report.Total.Unreadable == 0, fmt.Sprintf("unreadable lines or files: %d", report.Total.Unreadable))
}

func (f *logCheckFlags) check(c *cobra.Command, path string, total *checkCounts) (*checkedLog, error) {
	log := &checkedLog{File: path, Problems: []checkProblem{}, total: total}
	results, err := Scan(c.Context(), []Input{{Path: path}}, Options{
		Stdin: c.InOrStdin(), Progress: c.ErrOrStderr(), Event: log.addEvent,
		Problem: func(line int64, p ingest.Problem) {
			listed := f.all || len(log.Problems) < shownProblems || f.output == "text" && !p.Mismatch
			log.addProblem(checkProblem{line, p.Offset, int64(p.Lost), p.Reason, p.Detail}, listed)
		},
	})
	if err == nil {
		log.finish(results)
	}
	return log, err
}
