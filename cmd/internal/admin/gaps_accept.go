package admin

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/spf13/cobra"

	"github.com/mintlog/mintlog/cmd/internal/audit/verify"
	"github.com/mintlog/mintlog/cmd/internal/cli"
	"github.com/mintlog/mintlog/cmd/internal/connect"
	"github.com/mintlog/mintlog/cmd/printable"
	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/projector/seals"
	"github.com/mintlog/mintlog/store/gap"
)

// maxAcceptReason is in bytes. Each gap stores the reason, and all of them share one annotation.
const maxAcceptReason = 256

type acceptFlags struct {
	verify.Flags
	reason string
}

func acceptGapsCommand() *cobra.Command {
	var f acceptFlags
	c := &cobra.Command{
		Use:   "accept [ID...]",
		Short: "Accept a loss that cannot be recovered",
		Long: `accept records that the events in some gaps are lost for good. who and verify
keep reporting those gaps as accepted. The MintlogLogGap alert, doctor and the
exit status of verify no longer count them. A gap that grows counts again.

Without an ID, it lists what can be accepted, changes nothing, and exits with
status 1. If VictoriaLogs is reachable, that includes what only verify sees, such
as the batches that a restore of VictoriaLogs removed.

It needs permission to update the mintlog-seals ConfigMap.`,
		Example: `  mintlog gaps accept --victorialogs http://victoria-logs:9428
  mintlog gaps accept 3f9c0a71d2e4 --reason "node cp-2 lost its disk"`,
		Args: cobra.ArbitraryArgs,
		RunE: f.run,
	}
	flags := c.Flags()
	f.Archive.Bind(flags)
	f.Kubernetes.BindPerson(flags)
	f.Keys.Bind(flags)
	flags.Var(&f.Since, "since", "time from which the archive must be complete, as for verify")
	flags.StringVar(&f.reason, "reason", "", "why the loss is permanent; required with an ID")
	return c
}

func (f *acceptFlags) run(c *cobra.Command, ids []string) error {
	f.reason = strings.TrimSpace(f.reason)
	if err := errors.Join(
		cli.Unless(len(ids) == 0 || f.reason != "", "--reason is required"),
		cli.Unless(len(f.reason) <= maxAcceptReason && utf8.ValidString(f.reason), fmt.Sprintf("--reason must be at most %d bytes of UTF-8", maxAcceptReason)),
	); err != nil {
		return err
	}
	mintlog, err := f.Kubernetes.FindInstallation(c.Context(), "gaps")
	if err != nil {
		return err
	}
	open, err := f.openGaps(c, mintlog, ids)
	if err != nil {
		return err
	}
	if len(ids) == 0 {
		return f.list(c.OutOrStdout(), coverage.Outstanding(open))
	}
	selected, unknown := selectGaps(open, ids)
	if len(unknown) > 0 {
		return fmt.Errorf("nothing was accepted: no open gap has the ID %q. It may have grown or closed; run mintlog gaps accept without an ID%s", unknown[0], f.archiveHint())
	}
	if err := seals.Accept(c.Context(), mintlog.Client.CoreV1().ConfigMaps(mintlog.Namespace), selected, f.reason); err != nil {
		return err
	}
	for _, g := range selected {
		verb := "Accepted"
		if !g.AcceptedAt.IsZero() {
			verb = "Already accepted"
		}
		if _, err := fmt.Fprintf(c.OutOrStdout(), "%s %s: %s\n", verb, coverage.LossID(g), cli.DescribeGap(g)); err != nil {
			return err
		}
	}
	return nil
}

// openGaps returns the recorded gaps that are open. Unless those include every ID, it adds the losses that verify finds.
func (f *acceptFlags) openGaps(c *cobra.Command, mintlog *connect.Installation, ids []string) ([]gap.Gap, error) {
	record, err := mintlog.Seals(c.Context())
	if err != nil {
		return nil, err
	}
	open := coverage.Assess(record.Gaps, record.Probing, time.Now()).Acceptable()
	slices.SortStableFunc(open, func(a, b gap.Gap) int { return a.AcceptedAt.Compare(b.AcceptedAt) }) // an ID selects what is not accepted yet
	if _, unknown := selectGaps(open, ids); len(ids) > 0 && len(unknown) == 0 {
		return open, nil
	}
	if err := f.Archive.Discover(c.Context(), mintlog); err != nil {
		fmt.Fprintln(c.ErrOrStderr(), "The archive is not checked:", cli.ErrorText(err))
		return open, nil
	}
	say, stop := printable.Progress(c.ErrOrStderr())
	defer stop()
	report, err := f.Cluster(c.Context(), mintlog, verify.Progress(say))
	if err != nil {
		return nil, err
	}
	for _, l := range report.Losses {
		if _, unknown := selectGaps(open, []string{l.ID}); len(unknown) > 0 {
			open = append(open, l.Gap)
		}
	}
	return open, nil
}

func selectGaps(gaps []gap.Gap, ids []string) (selected []gap.Gap, unknown []string) {
	for _, id := range slices.Compact(slices.Sorted(slices.Values(ids))) {
		if i := slices.IndexFunc(gaps, func(g gap.Gap) bool { return coverage.LossID(g) == id }); i >= 0 {
			selected = append(selected, gaps[i])
		} else {
			unknown = append(unknown, id)
		}
	}
	return selected, unknown
}

// list prints what can be accepted. It always returns an error, because nothing was.
func (f *acceptFlags) list(out io.Writer, outstanding []gap.Gap) error {
	if len(outstanding) == 0 {
		return fmt.Errorf("there is nothing to accept%s", f.archiveHint())
	}
	return errors.Join(cli.WriteLosses(out, outstanding), fmt.Errorf("nothing was accepted: pass the IDs of the losses to accept, and --reason%s", f.archiveHint()))
}

func (f *acceptFlags) archiveHint() string {
	if f.Archive.URL != "" {
		return ""
	}
	return " (pass --victorialogs to include what verify finds missing)"
}
