package serve

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/mintlog/mintlog/cmd/internal/audit/logfile"
	"github.com/mintlog/mintlog/cmd/internal/cli"
	"github.com/mintlog/mintlog/cmd/internal/connect"
	"github.com/mintlog/mintlog/ingest/envelope"
	"github.com/mintlog/mintlog/ingest/file"
	"github.com/mintlog/mintlog/store/stream"
)

// ingestFlags say which audit logs are followed.
type ingestFlags struct {
	auditLogs []string
	format    string
	source    string
}

func (f *ingestFlags) Bind(flags *pflag.FlagSet) {
	flags.StringArrayVar(&f.auditLogs, "audit-log", nil, "audit log file of a kube-apiserver, or a pattern such as '/var/log/*/audit.log', which also matches files created later; repeatable")
	bindLogFormat(flags, &f.format, "audit-log-format", "envelope of the lines in the audit log files", envelope.FileFormats())
	f.source = "path"
	flags.Var(cli.Text{Value: &f.source, Check: cli.OneOf("path", "name")}, "audit-log-source", "what identifies an --audit-log file in metrics and gaps: path, or name for its file name; matches of a pattern always use the path")
}

func bindLogFormat(flags *pflag.FlagSet, format *string, name, usage string, formats []string) {
	*format = string(envelope.Plain)
	flags.Var(cli.Text{Value: format, Check: cli.OneOf(formats...)}, name, usage+": "+strings.Join(formats, ", "))
}

func (f *ingestFlags) Validate() error {
	return cli.Unless(len(f.auditLogs) > 0 && !slices.Contains(f.auditLogs, ""), "--audit-log is required: changes are attributed from the audit log")
}

func ingestCommand() *cobra.Command {
	where, ingest, state := &connect.NATSFlags{}, &ingestFlags{}, "/var/lib/mintlog"
	c := running(&cobra.Command{
		Use:   "ingest",
		Short: "Follow the audit log files of kube-apiservers and publish to the stream",
		Long: `ingest follows audit log files through rotation and restarts, and publishes mint
and revoke requests and writes of account Secrets. Its checkpoint advances only
after the stream acknowledges them. --audit-log and --nats are required.
A gap names the node in $MINTLOG_NODE_NAME.`,
		Example: `  mintlog ingest --audit-log /var/log/audit/kube/audit.log --nats nats://nats:4222`,
	}, func(ctx context.Context, p runtime) ([]part, error) {
		s, err := where.Open(ctx, p.Session)
		if err != nil {
			return nil, err
		}
		return ingest.parts(p, s, state)
	}, where, ingest)
	c.Flags().Var(cli.Text{Value: &state, Check: cli.IsFolder}, "state", "directory for the checkpoint")
	c.AddCommand(checkCommand(), cloudWatchCommand(), webhookCommand(), webhookKubeconfigCommand())
	return c
}

// parts are one follower of all the files. It ends by itself after the batch in hand.
func (f *ingestFlags) parts(p runtime, s *stream.Stream, state string) ([]part, error) {
	if err := os.MkdirAll(state, 0o700); err != nil {
		return nil, fmt.Errorf("--state: %w", err)
	}
	tailer, err := file.New(file.Options{
		Paths: f.auditLogs, Format: envelope.Format(f.format), Checkpoint: filepath.Join(state, "ingest.json"), Publisher: s, Gaps: s,
		StreamCreated: func(ctx context.Context) (time.Time, error) { return s.Created(ctx, stream.ArchiverEvents) },
		Node:          os.Getenv("MINTLOG_NODE_NAME"),
		BaseNames:     f.source == "name",
		Log:           p.Log.With("part", "ingest"), Registerer: p.Registry,
	})
	if err != nil {
		return nil, err
	}
	return []part{tailer.Run}, nil
}

func checkCommand() *cobra.Command { return logfile.CheckCommand("mintlog ingest") }
