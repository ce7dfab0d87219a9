package verify

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/spf13/cobra"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/mintlog/mintlog/cmd/internal/audit/live"
	"github.com/mintlog/mintlog/cmd/internal/cli"
	"github.com/mintlog/mintlog/cmd/internal/connect"
	"github.com/mintlog/mintlog/cmd/printable"
	"github.com/mintlog/mintlog/projector/seals"
	historyverify "github.com/mintlog/mintlog/projector/verify"
	"github.com/mintlog/mintlog/store/archive"
)

// Flags say what is checked, and against what.
type Flags struct {
	Archive    connect.ArchiveFlags
	Kubernetes connect.ClusterFlags
	Keys       connect.KeyFlags
	Since      cli.TimeFlag

	export         string
	until          cli.TimeFlag
	repair, strict bool
	output         string
}

// Command returns the verify command.
func Command() *cobra.Command {
	var f Flags
	c := &cobra.Command{
		Use:   "verify",
		Short: "Check the archive and the histories for tampering",
		Long: `verify checks the rows in VictoriaLogs against mintlog's signatures. It then
rebuilds each account's history from those rows and compares it with the history
on the Secret. The result is "intact", "tampered" or "cannot tell", with reasons.
For Cozystack's own accounts, it checks the history in each CredentialTemplate.

It reads the mintlog-seals ConfigMap and all account Secrets with your
permissions. With --export and --public-key it checks a file and needs no
cluster. The check ends at the watermark: the newest probe that got through the
audit log to the archive. The end of an export is proven only with --until.

The exit status is 1 if something was tampered with or signed rows are lost, if
nothing is signed, or if rows are signed by an unknown or revoked key, or if
--until is not proven. With --strict it is 1 unless the result is "intact". A
loss that was accepted with "mintlog gaps accept" is reported, but never changes
the exit status.`,
		Example: `  mintlog verify --victorialogs http://victoria-logs:9428
  mintlog verify --export rows.json --public-key "$(cat public-keys)" --since 2026-07-01 --until 2026-10-01`,
		RunE: func(c *cobra.Command, _ []string) error { return f.run(c) },
	}
	flags := c.Flags()
	f.Archive.Bind(flags)
	f.Kubernetes.BindPerson(flags)
	f.Keys.Bind(flags)
	cli.BindOutput(flags, &f.output)
	flags.StringVar(&f.export, "export", "", "check this file of exported rows instead of VictoriaLogs; may be compressed; - reads standard input")
	flags.Var(&f.Since, "since", "time from which the archive must be complete; a date means that UTC day; default: the retention of VictoriaLogs, or the oldest row")
	flags.Var(&f.until, "until", "with --export: time up to which a signed watermark must prove the export complete; a date means the start of that UTC day")
	flags.BoolVar(&f.repair, "repair", false, "have the projector rewrite the histories that differ")
	flags.BoolVar(&f.strict, "strict", false, "also exit with status 1 if anything could not be verified")
	return cli.NoArguments(c)
}

const permissionAdvice = `verify needs the ClusterRole mintlog-auditor, and mintlog-archive-access in the namespace of VictoriaLogs.
If mintlog has accounts of its own, it must also list Secrets in all namespaces. --export needs no permission.`

func (f *Flags) run(c *cobra.Command) (err error) {
	if f.repair && f.export != "" {
		return errors.New("--repair cannot be combined with --export")
	}
	if f.until != "" && f.export == "" {
		return errors.New("--until requires --export")
	}
	say, stop := printable.Progress(c.ErrOrStderr())
	defer stop()
	progress := Progress(say)
	var report *historyverify.Report
	var mintlog *connect.Installation
	var theirs *cozystackReport
	if f.export != "" {
		report, err = f.verifyExport(c.InOrStdin(), progress)
	} else if mintlog, err = f.Kubernetes.FindInstallation(c.Context(), "verify"); err == nil {
		say("reading the account Secrets")
		report, theirs, err = f.clusterAndCozystack(c.Context(), mintlog, progress)
	}
	if apierrors.IsForbidden(err) {
		return fmt.Errorf("%w\n%s", err, permissionAdvice)
	}
	if err != nil {
		return err
	}
	if f.output == "json" {
		err = printable.WriteJSON(c.OutOrStdout(), struct {
			*historyverify.Report
			Cozystack *cozystackReport `json:"cozystack,omitempty"`
		}{report, theirs}, "    ")
	} else {
		err = printWithCozystack(c.OutOrStdout(), report, theirs)
	}
	if err == nil && f.repair && len(Repairable(report)) > 0 {
		say("waiting for the projector")
		err = repairHistories(c.Context(), mintlog, Repairable(report), c.OutOrStdout(), f.output != "json")
	}
	return errors.Join(err, Failure(report, f.strict))
}

// Cluster verifies the archive and mintlog's own histories.
func (f *Flags) Cluster(ctx context.Context, mintlog *connect.Installation, progress func(string, int)) (*historyverify.Report, error) {
	o, err := f.options(ctx, mintlog, progress)
	if err != nil {
		return nil, err
	}
	return historyverify.Cluster(ctx, o)
}

func (f *Flags) clusterAndCozystack(ctx context.Context, mintlog *connect.Installation, progress func(string, int)) (*historyverify.Report, *cozystackReport, error) {
	o, err := f.options(ctx, mintlog, progress)
	if err != nil {
		return nil, nil, err
	}
	report, err := historyverify.Cluster(ctx, o)
	if err != nil {
		return nil, nil, err
	}
	theirs, err := compareCozystack(ctx, mintlog, o, report)
	return report, theirs, err
}

func (f *Flags) options(ctx context.Context, mintlog *connect.Installation, progress func(string, int)) (o historyverify.Options, err error) {
	now := time.Now()
	settings := live.SettingsOf(mintlog)
	o = historyverify.Options{
		Secrets: ownSecrets(mintlog), OwnUsers: settings.OwnUsers, Deadline: settings.Deadline,
		Since: CompleteFrom(f.Since.Time(now), now), Now: now, Progress: progress,
	}
	if len(o.OwnUsers) == 0 {
		o.OwnUsers = connect.OwnUsers(settings.Namespace)
	}
	if o.Archive, err = f.Archive.DiscoverAndOpen(ctx, mintlog); err != nil {
		return o, err
	}
	o.Record, err = f.Keys.Load(ctx, mintlog)
	return o, err
}

func repairHistories(ctx context.Context, mintlog *connect.Installation, accounts []string, out io.Writer, confirm bool) error {
	err := seals.Repair(ctx, mintlog.Client.CoreV1().ConfigMaps(mintlog.Namespace), accounts)
	if err == nil && confirm {
		fmt.Fprintf(out, "The projector rebuilt %d histories. Run mintlog verify again to check them.\n", len(accounts))
	}
	return err
}

func (f *Flags) verifyExport(stdin io.Reader, progress func(string, int)) (*historyverify.Report, error) {
	if len(f.Keys.Public) == 0 {
		return nil, errors.New("--public-key is required with --export")
	}
	now := time.Now()
	if _, _, err := cli.Between(f.Since, f.until, now); err != nil {
		return nil, err
	}
	return Export(f.export, stdin, f.Archive.Cluster, archive.VerifyOptions{
		Until: completeUntil(f.until, now),
		Keys:  f.Keys.Public, Revoked: f.Keys.Revoked, Kept: CompleteFrom(f.Since.Time(now), now), Now: now, Tell: progress,
	})
}
