package admin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/nats-io/nats.go/jetstream"
	"github.com/spf13/cobra"

	"github.com/mintlog/mintlog/cmd/internal/cli"
	"github.com/mintlog/mintlog/cmd/internal/connect"
	"github.com/mintlog/mintlog/cmd/printable"
	"github.com/mintlog/mintlog/ingest/replay"
	"github.com/mintlog/mintlog/store/archive"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/stream"
)

// replayFlags say what is replayed, whence and whereto.
type replayFlags struct {
	kubernetes    connect.ClusterFlags
	where         connect.StreamFlags
	from          connect.ArchiveFlags
	keys          connect.KeyFlags
	since, until  cli.TimeFlag
	logs          []string
	nothingBefore bool
	dryRun        bool
	trustLog      bool
	silence       time.Duration
	deprecated    deprecatedReplayFlags

	own attribution.Identities // set by readLog
}

func replayCommand() *cobra.Command {
	f := &replayFlags{since: "30d", silence: time.Minute}
	c := &cobra.Command{
		Use:   "replay",
		Short: "Restore missing events from VictoriaLogs or a saved audit log",
		Long: `replay reads events from VictoriaLogs and publishes them to the stream, so that
the projector rebuilds the histories. Use it after losing the stream, for
changes that predate mintlog, or to fill a gap that "mintlog gaps" lists.
Repeating a replay is safe.

A gap in the audit log is closed only if another log pipeline, such as
Cozystack's, covers it without pausing for longer than --silence. replay reports
the outcome for each open gap.

With --log, it reads audit log files instead, such as those saved from a lost
node. It closes a gap only if the files cover its time, and the probes in them
show that they are the missing log. That takes permission to get the
mintlog-seals ConfigMap. Replayed events never count as signed, and cannot be
removed, so run it with --dry-run first. Files without this installation's probes
are refused, unless you pass --trust-log.

If an external stream is full, replay waits. With --state, stop "mintlog all"
first; if that stream fills up, replay stops and prints how to continue. The
exit status is 1 if any event in the range was not replayed.`,
		Example: `  mintlog replay --nats auto --since 30d
  mintlog replay --nats auto --log saved/cp-2/ --dry-run
  mintlog replay --nats nats://nats:4222 --victorialogs http://victoria-logs:9428 --since 30d
  mintlog replay --state /var/lib/mintlog --since 2026-03-01T10:00:00Z --until 2026-03-01T14:00:00Z`,
		RunE: func(c *cobra.Command, _ []string) error {
			return f.run(c.Context(), c.InOrStdin(), c.OutOrStdout(), c.ErrOrStderr())
		},
	}
	flags := c.Flags()
	f.where.Bind(flags)
	f.where.BindState(flags)
	f.where.AllowAuto(flags, "replay")
	f.kubernetes.BindPerson(flags)
	f.from.Bind(flags)
	cli.BindRange(flags, &f.since, &f.until)
	flags.StringArrayVar(&f.logs, "log", nil, "read this audit log file, glob or directory (- for stdin) instead of VictoriaLogs; repeatable")
	flags.BoolVar(&f.dryRun, "dry-run", false, "with --log: print which gaps the files would close and what they would add, and change nothing")
	flags.BoolVar(&f.trustLog, "trust-log", false, "with --log: replay files that show no sign of this installation, such as those from before it")
	flags.Var(&f.keys.Public, "public-key", "public signing keys; if given, unsigned rows that contradict signed ones are skipped")
	flags.BoolVar(&f.nothingBefore, "nothing-before", false, "treat gaps with an unknown start as starting at --since")
	flags.Var(cli.Duration{Value: &f.silence, Least: time.Second}, "silence", "longest pause in the other pipeline's events that still covers a gap; raise it for quiet clusters")
	f.deprecated.Bind(flags)
	for _, ofTheArchive := range []string{"victorialogs", "cluster", "public-key", "silence", "of-namespace"} {
		c.MarkFlagsMutuallyExclusive("log", ofTheArchive)
	}
	return cli.NoArguments(c)
}

func (f *replayFlags) run(ctx context.Context, stdin io.Reader, out, progress io.Writer) (err error) {
	if len(f.logs) == 0 {
		if err := errors.Join(cli.Unless(!f.dryRun, "--dry-run requires --log"), cli.Unless(!f.trustLog, "--trust-log requires --log")); err != nil {
			return err
		}
	}
	r := &replay.Replay{Embedded: f.where.URL == "", NothingBefore: f.nothingBefore, Silence: f.silence}
	if r.Query.Start, r.Query.End, err = cli.Between(f.since, cmp.Or(f.until, "now"), time.Now()); err != nil {
		return err
	}
	if f.dryRun && r.Embedded && !f.where.EmbeddedExists() { // opening it would create it
		return fmt.Errorf("--state %s: %w", f.where.State, connect.ErrNoEmbeddedStream)
	}
	r.Query.Namespace = f.deprecated.namespace
	named := f.from.Flags.Changed("cluster") && f.from.Cluster != ""
	f.from.Cluster = cmp.Or(f.from.Cluster, archive.DefaultCluster)
	var archived *archive.Archive
	var log replay.Log
	if len(f.logs) > 0 {
		log, err = f.readLog(ctx, r.Query, stdin, progress)
	} else {
		archived, err = f.openArchive(ctx)
	}
	if err := errors.Join(err, f.where.Validate()); err != nil {
		return err
	}
	p := connect.NewSession(f.deprecated.logLevel)
	defer func() { err = errors.Join(err, p.Close()) }()
	if r.Stream, err = f.where.Use(ctx, p); err != nil {
		return err
	}
	if err := awaitStreams(ctx, r.Stream, f.where.Deprecated.MayCreate() && !f.dryRun, progress); err != nil {
		return err
	}
	if archived != nil && !named {
		if err := suggestClusters(ctx, archived, r.Query, progress); err != nil {
			return err
		}
	}
	say, stop := printable.Progress(progress)
	defer stop()
	r.Progress = say
	var result replay.Result
	switch {
	case f.dryRun:
		return withTrustAdvice(previewLog(ctx, out, r, log, f.own))
	case archived == nil:
		result, err = r.RunLog(ctx, log)
	default:
		r.Archive = archived.WithKeys(f.keys.Public)
		result, err = r.Run(ctx)
	}
	if err == nil {
		printReplay(out, r.Query, result)
	}
	return withTrustAdvice(err)
}

// openArchive consults the cluster only for --nats auto. Any other stream may belong to another installation than the
// kubeconfig's, and must not get its events.
func (f *replayFlags) openArchive(ctx context.Context) (*archive.Archive, error) {
	if !f.where.IsAuto() {
		return f.from.Open()
	}
	mintlog, err := f.kubernetes.FindInstallation(ctx, "replay")
	if err != nil {
		return nil, err
	}
	if err := f.where.Discover(ctx, mintlog); err != nil {
		return nil, err
	}
	return f.from.DiscoverAndOpen(ctx, mintlog)
}

// streamsPatience is how long replay waits for missing streams. It creates them itself if no manager has done so after
// ten seconds.
const streamsPatience = time.Minute

// awaitStreams returns an error if NATS has no streams and does not get them.
func awaitStreams(ctx context.Context, s *stream.Stream, mayCreate bool, progress io.Writer) error {
	_, err := s.Gaps(ctx)
	if !errors.Is(err, jetstream.ErrBucketNotFound) {
		return nil // the replay reports any other error
	}
	if mayCreate {
		fmt.Fprintln(progress, "NATS has no streams; waiting until they are created")
	}
	for deadline := time.Now().Add(streamsPatience); mayCreate && err != nil && time.Now().Before(deadline); _, err = s.Gaps(ctx) {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(250 * time.Millisecond):
		}
	}
	if err != nil {
		return fmt.Errorf("--nats has no streams: run mintlog streams first: %w", err)
	}
	return nil
}

// suggestClusters lists the names that another pipeline may use for this cluster. They are never read automatically: the
// rows may be forged or belong to another cluster, and the archiver would sign them.
func suggestClusters(ctx context.Context, archived *archive.Archive, q archive.Query, progress io.Writer) error {
	names, err := archived.Aliases(ctx, q.Start, q.End)
	if len(names) > 0 {
		fmt.Fprintf(progress, "VictoriaLogs also has audit events of the clusters %q. If one of them is this cluster, repeat the replay with --cluster.\n", names)
	}
	return err
}

func printReplay(out io.Writer, q archive.Query, result replay.Result) {
	fmt.Fprintf(out, "replayed %d events from %s until %s\n", result.Published, cli.UTC(q.Start), cli.UTC(q.End))
	if result.Refused > 0 {
		fmt.Fprintf(out, "skipped %d denied requests and dry runs, which change no history\n", result.Refused)
	}
	if result.Contradicted > 0 {
		fmt.Fprintf(out, "skipped %d unsigned rows that contradict signed ones\n", result.Contradicted)
	}
	printGapResults(out, result.Gaps, "closed", "left open")
}

func printGapResults(out io.Writer, gaps []replay.GapResult, closed, leftOpen string) {
	for _, g := range gaps {
		outcome := leftOpen
		if g.Closed {
			outcome = closed
		}
		fmt.Fprintf(out, "%s the gap of %s: %s\n", outcome, cli.GapExtent(g.Gap), printable.Escape(g.Reason))
	}
}
