package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/mintlog/mintlog/cmd/internal/cli"
	"github.com/mintlog/mintlog/store/stream"
)

// natsFlags say where an external stream is, and as whom to use it.
type natsFlags struct {
	url, credentials, nkey, domain string

	replicas                uint
	maxBytes, evidenceBytes uint64
	deprecated              deprecatedStreamFlags
}

func (f *natsFlags) Bind(flags *pflag.FlagSet) {
	flags.StringVar(&f.url, "nats", "", "URL of an external NATS with JetStream and sync_interval: always")
	flags.Var(cli.Text{Value: &f.credentials, Check: cli.IsFile}, "nats-credentials", "credentials file for --nats")
	flags.Var(cli.Text{Value: &f.nkey, Check: cli.IsFile}, "nats-nkey-file", "nkey seed file for --nats, instead of --nats-credentials")
	flags.Var(cli.Text{Value: &f.domain, Check: stream.CheckDomain}, "nats-domain", "JetStream domain, if --nats is a leaf node")
}

func (f *natsFlags) bindSizes(flags *pflag.FlagSet) {
	flags.UintVar(&f.replicas, "nats-replicas", 1, "number of stream replicas in an external cluster")
	flags.Uint64Var(&f.maxBytes, "stream-max-bytes", stream.DefaultMaxBytes, "size limit of the events stream; when it is full, ingest waits")
	flags.Uint64Var(&f.evidenceBytes, "evidence-max-bytes", stream.DefaultEvidenceBytes, "size limit of the evidence bucket; when it is full, later events no longer correct histories")
}

// Validate shows nothing of the URL: a password may stand in it.
func (f *natsFlags) Validate() error {
	for one := range strings.SplitSeq(f.url, ",") {
		u, err := url.Parse(strings.TrimSpace(one))
		if f.url != "" && (err != nil || u.Host == "" || !slices.Contains([]string{"nats", "tls", "ws", "wss"}, u.Scheme)) {
			return errors.New("--nats: must be a URL such as nats://nats:4222, or a comma-separated list of URLs")
		}
	}
	return errors.Join(
		cli.Unless(f.nkey == "" || f.credentials == "", "--nats-nkey-file and --nats-credentials are mutually exclusive"),
		cli.Unless(f.url != "" || f.domain == "", "--nats-domain requires --nats"),
		cli.Unless(f.url != "" || !f.deprecated.existing, "--nats-existing requires --nats"),
		cli.Unless(f.replicas <= 5, "--nats-replicas: must be at most 5"),
	)
}

func (f *natsFlags) options() stream.Options {
	return stream.Options{
		URL: f.url, CredentialsFile: f.credentials, NKeyFile: f.nkey, Domain: f.domain, Existing: f.deprecated.existing,
		Replicas: int(f.replicas), MaxBytes: int64(f.maxBytes), EvidenceBytes: int64(f.evidenceBytes),
	}
}

// open is the external stream, as "mintlog streams" makes it. It succeeds while the server is down.
func (f *natsFlags) open(ctx context.Context, p runtime) (*stream.Stream, error) {
	if f.url == "" {
		return nil, errNATSRequired
	}
	o := f.options()
	o.Existing, o.ManageIfUnmanaged = !f.deprecated.mustCreate(), f.deprecated.mayCreate()
	return p.openStream(ctx, "--nats", o)
}

var (
	errNATSRequired     = errors.New("--nats is required: only mintlog all has an embedded stream")
	errNoEmbeddedStream = errors.New("no embedded stream found; use --nats for an external one")
)

// streamFlags say how large a stream is made, and where.
type streamFlags struct {
	natsFlags
	state string // empty: nothing is embedded
}

func (f *streamFlags) Bind(flags *pflag.FlagSet) {
	f.natsFlags.Bind(flags)
	f.bindSizes(flags)
}

const defaultState = "/var/lib/mintlog"

func (f *streamFlags) bindState(flags *pflag.FlagSet) {
	f.state = defaultState
	flags.Var(cli.Text{Value: &f.state, Check: cli.IsFolder}, "state", "directory for the embedded stream and the ingest checkpoint")
	f.deprecated.Bind(flags)
}

func (f *streamFlags) directory() string { return filepath.Join(f.state, "stream") }

func (f *streamFlags) embeddedExists() bool {
	_, err := os.Stat(f.directory())
	return !errors.Is(err, fs.ErrNotExist)
}

// make makes the stream, external or embedded, and looks after it.
func (f *streamFlags) make(ctx context.Context, p runtime) (*stream.Stream, error) {
	o := f.options()
	if f.url != "" {
		return p.openStream(ctx, "--nats", o)
	}
	o.Directory = f.directory()
	s, err := p.openStream(ctx, "--state "+f.state, o)
	if errors.Is(err, stream.ErrLocked) {
		err = fmt.Errorf("%w; is mintlog all running?", err)
	}
	return s, err
}

// use is the stream that is there, external or embedded. Only where somebody names another directory is one made.
func (f *streamFlags) use(ctx context.Context, p runtime) (*stream.Stream, error) {
	if f.url != "" {
		// 0.2.0 ignored the size flags here, so they apply only to streams that have to be created.
		o := f.options()
		o.Existing, o.ManageIfUnmanaged = true, f.deprecated.mayCreate()
		return p.openStream(ctx, "--nats", o)
	}
	if f.state == defaultState && !f.embeddedExists() {
		return nil, fmt.Errorf("--state %s: %w", f.state, errNoEmbeddedStream)
	}
	return f.make(ctx, p)
}

// openStream opens a stream that is closed when the parts have drained.
func (p runtime) openStream(ctx context.Context, flag string, o stream.Options) (*stream.Stream, error) {
	o.Log, o.Registerer = p.log, p.registry
	s, err := stream.Open(ctx, o)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", flag, err)
	}
	*p.closers = append(*p.closers, s.Close)
	return s, nil
}

func streamsCommand() *cobra.Command {
	where := &streamFlags{}
	return running(&cobra.Command{
		Use:   "streams",
		Short: "Create and maintain the streams on an external NATS",
		Long: `streams creates the streams, consumers and buckets on an external NATS. While it
runs, it recreates lost ones, resets stalled consumers and exports consumer lag.
The other components then need no permission to change streams. It requires
--nats and does not use Kubernetes.`,
		Example: `  mintlog streams --nats nats://nats:4222 --nats-nkey-file streams.nk --nats-replicas 3`,
	}, func(ctx context.Context, p runtime) ([]part, error) {
		if where.url == "" {
			return nil, errNATSRequired
		}
		_, err := where.make(ctx, p)
		return []part{func(ctx context.Context) error { <-ctx.Done(); return nil }}, err
	}, where)
}
