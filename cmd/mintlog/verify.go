package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/mintlog/mintlog/cmd/internal/cli"
	"github.com/mintlog/mintlog/cmd/internal/connect"
	"github.com/mintlog/mintlog/cmd/internal/verification"
	"github.com/mintlog/mintlog/cmd/printable"
	"github.com/mintlog/mintlog/projector/seals"
	"github.com/mintlog/mintlog/projector/verify"
	"github.com/mintlog/mintlog/store/archive"
)

// verifyFlags say what is checked, and against what.
type verifyFlags struct {
	archive        connect.ArchiveFlags
	kubernetes     connect.ClusterFlags
	keys           connect.KeyFlags
	export         string
	since          cli.TimeFlag
	repair, strict bool
	output         string
}

func verifyCommand() *cobra.Command {
	var f verifyFlags
	c := &cobra.Command{
		Use:   "verify",
		Short: "Check the archive and the histories for tampering",
		Long: `verify checks the rows in VictoriaLogs against mintlog's signatures. It then
rebuilds each account's history from those rows and compares it with the history
on the Secret. The result is "intact", "tampered" or "cannot tell", with reasons.

It reads the mintlog-seals ConfigMap and all account Secrets with your
permissions. With --export and --public-key it checks a file and needs no
cluster.

The exit status is 1 if something was tampered with or signed rows are lost, if
nothing is signed, or if rows are signed by an unknown or revoked key. With
--strict it is 1 unless the result is "intact". A loss that was accepted with
"mintlog gaps accept" is reported, but never changes the exit status.`,
		Example: `  mintlog verify --victorialogs http://victoria-logs:9428
  mintlog verify --export rows.json --public-key "$(cat public-keys)"`,
		RunE: func(c *cobra.Command, _ []string) error { return f.run(c) },
	}
	flags := c.Flags()
	f.archive.Bind(flags)
	f.kubernetes.BindPerson(flags)
	f.keys.Bind(flags)
	cli.BindOutput(flags, &f.output)
	flags.StringVar(&f.export, "export", "", "check this file of exported rows instead of VictoriaLogs; may be compressed; - reads standard input")
	flags.Var(&f.since, "since", "time from which the archive must be complete; a date means that UTC day; default: the retention of VictoriaLogs, or the oldest row")
	flags.BoolVar(&f.repair, "repair", false, "have the projector rewrite the histories that differ")
	flags.BoolVar(&f.strict, "strict", false, "also exit with status 1 if anything could not be verified")
	return cli.NoArguments(c)
}

func (f *verifyFlags) run(c *cobra.Command) (err error) {
	if f.repair && f.export != "" {
		return errors.New("--repair cannot be combined with --export")
	}
	say, stop := printable.Progress(c.ErrOrStderr())
	defer stop()
	progress := verification.Progress(say)
	var report *verify.Report
	var mintlog *connect.Installation
	if f.export != "" {
		report, err = f.verifyExport(c.InOrStdin(), progress)
	} else if mintlog, err = f.kubernetes.FindInstallation(c.Context(), "verify"); err == nil {
		say("reading the account Secrets")
		report, err = f.verifyCluster(c.Context(), mintlog, progress)
	}
	if err != nil {
		return err
	}
	if f.output == "json" {
		err = printable.WriteJSON(c.OutOrStdout(), report, "    ")
	} else {
		err = verification.Print(c.OutOrStdout(), report)
	}
	if err == nil && f.repair && len(verification.Repairable(report)) > 0 {
		say("waiting for the projector")
		err = repairHistories(c.Context(), mintlog, verification.Repairable(report), c.OutOrStdout(), f.output != "json")
	}
	return errors.Join(err, verification.Failure(report, f.strict))
}

func (f *verifyFlags) verifyCluster(ctx context.Context, mintlog *connect.Installation, progress func(string, int)) (report *verify.Report, err error) {
	now := time.Now()
	o := verify.Options{Secrets: mintlog.AccountSecrets, OwnUsers: connect.OwnUsers(mintlog.Namespace), Since: verification.CompleteFrom(f.since.Time(now), now), Now: now, Progress: progress}
	if told := mintlog.Told["--own-user"]; told != "" {
		o.OwnUsers = strings.Split(told, ",")
	}
	o.Deadline, _ = time.ParseDuration(mintlog.Told["--attribution-deadline"]) // 0 if it is not set
	if o.Archive, err = f.archive.OpenOf(mintlog); err != nil {
		return nil, err
	}
	if o.Record, err = f.keys.Load(ctx, mintlog); err != nil {
		return nil, err
	}
	return verify.Cluster(ctx, o)
}

func repairHistories(ctx context.Context, mintlog *connect.Installation, accounts []string, out io.Writer, confirm bool) error {
	err := seals.Repair(ctx, mintlog.Client.CoreV1().ConfigMaps(mintlog.Namespace), accounts)
	if err == nil && confirm {
		fmt.Fprintf(out, "The projector rebuilt %d histories. Run mintlog verify again to check them.\n", len(accounts))
	}
	return err
}

func (f *verifyFlags) verifyExport(stdin io.Reader, progress func(string, int)) (*verify.Report, error) {
	if len(f.keys.Public) == 0 {
		return nil, errors.New("--public-key is required with --export")
	}
	now := time.Now()
	return verification.Export(f.export, stdin, f.archive.Cluster, archive.VerifyOptions{
		Keys: f.keys.Public, Revoked: f.keys.Revoked, Kept: verification.CompleteFrom(f.since.Time(now), now), Now: now, Tell: progress,
	})
}
