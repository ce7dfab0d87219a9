package connect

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

	"github.com/spf13/pflag"

	"github.com/mintlog/mintlog/cmd/internal/cli"
	"github.com/mintlog/mintlog/store/stream"
)

// NATSFlags say where an external stream is, and as whom to use it.
type NATSFlags struct {
	URL, credentials, nkey, domain, caFile string
	autoSecret                             string           // empty unless --nats may be "auto"
	connector                              stream.Connector // nil unless Discover has found the URL

	replicas                uint
	maxBytes, evidenceBytes uint64
	Deprecated              deprecatedStreamFlags
}

func (f *NATSFlags) Bind(flags *pflag.FlagSet) {
	flags.StringVar(&f.URL, "nats", "", "URL of mintlog stream-server, or of a NATS with JetStream and sync_interval: always")
	flags.Var(cli.Text{Value: &f.credentials, Check: cli.IsFile}, "nats-credentials", "credentials file for --nats")
	flags.Var(cli.Text{Value: &f.nkey, Check: cli.IsFile}, "nats-nkey-file", "nkey seed file for --nats, instead of --nats-credentials")
	flags.Var(cli.Text{Value: &f.caFile, Check: cli.IsFile}, "nats-ca-file", "PEM file with the only CAs to trust for --nats")
	flags.Var(cli.Text{Value: &f.domain, Check: stream.CheckDomain}, "nats-domain", "JetStream domain, if --nats is a leaf node")
}

func (f *NATSFlags) bindSizes(flags *pflag.FlagSet) {
	flags.UintVar(&f.replicas, "nats-replicas", 1, "number of stream replicas in an external cluster")
	f.bindLimits(flags)
}

func (f *NATSFlags) bindLimits(flags *pflag.FlagSet) {
	flags.Uint64Var(&f.maxBytes, "stream-max-bytes", stream.DefaultMaxBytes, "size limit of the events stream; when it is full, ingest waits")
	flags.Uint64Var(&f.evidenceBytes, "evidence-max-bytes", stream.DefaultEvidenceBytes, "size limit of the evidence bucket; when it is full, later events no longer correct histories")
}

// Validate shows nothing of the URL: a password may stand in it.
func (f *NATSFlags) Validate() error {
	for one := range strings.SplitSeq(f.URL, ",") {
		u, err := url.Parse(strings.TrimSpace(one))
		isURL := err == nil && u.Host != "" && slices.Contains([]string{"nats", "tls", "ws", "wss"}, u.Scheme)
		if f.URL != "" && !f.IsAuto() && !isURL {
			return errors.New("--nats: must be a URL such as nats://nats:4222, or a comma-separated list of URLs")
		}
	}
	return errors.Join(
		cli.Unless(f.nkey == "" || f.credentials == "", "--nats-nkey-file and --nats-credentials are mutually exclusive"),
		cli.Unless(f.URL != "" || f.domain == "", "--nats-domain requires --nats"),
		cli.Unless(f.URL != "" || f.caFile == "", "--nats-ca-file requires --nats"),
		cli.Unless(f.URL != "" || !f.Deprecated.existing, "--nats-existing requires --nats"),
		cli.Unless(f.replicas <= 5, "--nats-replicas: must be at most 5"),
	)
}

func (f *NATSFlags) Options() stream.Options {
	return stream.Options{
		URL: f.URL, CredentialsFile: f.credentials, NKeyFile: f.nkey, CAFile: f.caFile, Domain: f.domain, Existing: f.Deprecated.existing,
		Replicas: int(f.replicas), MaxBytes: int64(f.maxBytes), EvidenceBytes: int64(f.evidenceBytes), Connector: f.connector,
	}
}

// Open is the external stream, as "mintlog streams" makes it. It succeeds while the server is down.
func (f *NATSFlags) Open(ctx context.Context, p Session) (*stream.Stream, error) {
	if f.URL == "" {
		return nil, ErrNATSRequired
	}
	o := f.Options()
	o.Existing, o.ManageIfUnmanaged = !f.Deprecated.mustCreate(), f.Deprecated.MayCreate()
	return p.openStream(ctx, "--nats", o)
}

var (
	ErrNATSRequired     = errors.New("--nats is required: only mintlog all has an embedded stream")
	ErrNoEmbeddedStream = errors.New("no embedded stream found; use --nats for an external one")
)

// StreamFlags say how large a stream is made, and where.
type StreamFlags struct {
	NATSFlags
	State    string           // empty: nothing is embedded
	Listener *stream.Listener // of the embedded server; nil: it opens no port
	Peers    *stream.Peers    // of the embedded server; nil: it works alone
}

func (f *StreamFlags) Bind(flags *pflag.FlagSet) {
	f.NATSFlags.Bind(flags)
	f.bindSizes(flags)
}

const DefaultState = "/var/lib/mintlog"

func (f *StreamFlags) BindState(flags *pflag.FlagSet) {
	f.State = DefaultState
	flags.Var(cli.Text{Value: &f.State, Check: cli.IsFolder}, "state", "directory for the embedded stream and the ingest checkpoint")
	f.Deprecated.Bind(flags)
}

// BindEmbedded adds the flags of a command that uses no external stream.
func (f *StreamFlags) BindEmbedded(flags *pflag.FlagSet) {
	f.State = DefaultState
	flags.Var(cli.Text{Value: &f.State, Check: cli.IsFolder}, "state", "directory for the embedded stream")
	f.bindLimits(flags)
}

func (f *StreamFlags) Directory() string { return filepath.Join(f.State, "stream") }

func (f *StreamFlags) EmbeddedExists() bool {
	_, err := os.Stat(f.Directory())
	return !errors.Is(err, fs.ErrNotExist)
}

// Make makes the stream, external or embedded, and looks after it.
func (f *StreamFlags) Make(ctx context.Context, p Session) (*stream.Stream, error) {
	o := f.Options()
	if f.URL != "" {
		return p.openStream(ctx, "--nats", o)
	}
	o.Directory, o.Listener, o.Peers = f.Directory(), f.Listener, f.Peers
	s, err := p.openStream(ctx, "--state "+f.State, o)
	if errors.Is(err, stream.ErrLocked) {
		err = fmt.Errorf("%w; is mintlog all running?", err)
	}
	return s, err
}

// Use is the stream that is there, external or embedded. Only where somebody names another directory is one made.
func (f *StreamFlags) Use(ctx context.Context, p Session) (*stream.Stream, error) {
	if f.URL != "" {
		// 0.2.0 ignored the size flags here, so they apply only to streams that have to be created.
		o := f.Options()
		o.Existing, o.ManageIfUnmanaged = true, f.Deprecated.MayCreate()
		return p.openStream(ctx, "--nats", o)
	}
	if f.State == DefaultState && !f.EmbeddedExists() {
		return nil, fmt.Errorf("--state %s: %w", f.State, ErrNoEmbeddedStream)
	}
	return f.Make(ctx, p)
}
