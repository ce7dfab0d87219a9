package serve

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"k8s.io/apimachinery/pkg/util/wait"

	"github.com/mintlog/mintlog/cmd/internal/cli"
	"github.com/mintlog/mintlog/cmd/internal/connect"
	"github.com/mintlog/mintlog/store/stream"
)

type streamServerFlags struct {
	storage                      connect.StreamFlags
	peers                        streamPeerFlags
	address                      string
	certFile, keyFile, usersFile string
	noArchive                    bool
}

func streamServerCommand() *cobra.Command {
	f := &streamServerFlags{address: ":4222"}
	return running(&cobra.Command{
		Use:   "stream-server",
		Short: "Serve the embedded stream to the other components",
		Long: `stream-server serves the stream of "mintlog all" over TLS, with the permissions
of deploy/nats/accounts.conf. With --routes, it is one of three servers of a
JetStream cluster. /readyz on --metrics-address reports whether it can serve.`,
		Example: `  mintlog stream-server --tls-cert-file tls.crt --tls-private-key-file tls.key --users-file users.json`,
	}, f.parts, f)
}

func (f *streamServerFlags) Bind(flags *pflag.FlagSet) {
	f.storage.BindEmbedded(flags)
	f.peers.Bind(flags)
	flags.Var(cli.Text{Value: &f.address, Check: cli.IsAddress}, "address", "address to listen on")
	flags.Var(cli.Text{Value: &f.certFile, Check: cli.IsFile}, "tls-cert-file", "serving certificate, PEM; reloaded when the file changes")
	flags.Var(cli.Text{Value: &f.keyFile, Check: cli.IsFile}, "tls-private-key-file", "key of the serving certificate, PEM")
	flags.Var(cli.Text{Value: &f.usersFile, Check: cli.IsFile}, "users-file", `public nkey of each user, as JSON such as {"ingest": "U…"}; read at startup`)
	flags.BoolVar(&f.noArchive, "no-archive", false, "keep no events for an archiver")
}

func (f *streamServerFlags) Validate() error {
	return errors.Join(
		cli.Unless(f.address != "", "--address is required"),
		cli.Unless(f.certFile != "" && f.keyFile != "", "--tls-cert-file and --tls-private-key-file are required"),
		cli.Unless(f.usersFile != "", "--users-file is required"),
		f.peers.Validate(),
	)
}

func (f *streamServerFlags) parts(ctx context.Context, p runtime) ([]part, error) {
	if _, err := f.certificate(nil); err != nil {
		return nil, fmt.Errorf("--tls-cert-file and --tls-private-key-file: %w", err)
	}
	users, err := os.ReadFile(f.usersFile)
	if err != nil {
		return nil, fmt.Errorf("--users-file: %w", err)
	}
	listener := &stream.Listener{Address: f.address, TLS: &tls.Config{MinVersion: tls.VersionTLS13, GetCertificate: f.certificate}}
	if json.Unmarshal(users, &listener.Users) != nil || len(listener.Users) == 0 {
		return nil, errors.New("--users-file: must be a JSON object that maps users to public nkeys")
	}
	f.storage.Listener = listener
	if f.storage.Peers, err = f.peers.peers(); err != nil {
		return nil, err
	}
	p.watchExpiry("stream", f.certFile, first)
	if f.storage.Peers == nil {
		return f.open(ctx, p)
	}
	p.watchExpiry("stream-peer", f.peers.certificateFile(), first)
	// Waiting for peers can take any time, and /healthz must respond meanwhile.
	p.setReadiness(func() error { return errors.New("waiting for other servers; see the log") })
	return []part{func(ctx context.Context) error {
		parts, err := f.open(ctx, p)
		if ctx.Err() != nil {
			return nil
		}
		if err != nil {
			return err
		}
		return runParts(ctx, parts)
	}}, nil
}

func (f *streamServerFlags) open(ctx context.Context, p runtime) ([]part, error) {
	s, err := f.storage.Make(ctx, p.Session)
	if err != nil {
		return nil, err
	}
	p.setReadiness(s.Ready)
	idle := []part{func(ctx context.Context) error { <-ctx.Done(); return nil }}
	if f.peers.handOver {
		p.Log.Info("handing over the stream", "address", f.address)
		return idle, nil
	}
	p.Log.Info("serving the stream", "address", f.address)
	if f.noArchive {
		return disableArchive(p, s), nil
	}
	// In a cluster, this fails while the servers elect a leader. Exiting then would take away one of their votes.
	err = wait.PollUntilContextCancel(ctx, 2*time.Second, true, func(ctx context.Context) (bool, error) {
		err := openUnarchivedGaps(ctx, s)
		if err != nil {
			p.Log.Warn("cannot read the stream's gaps; retrying", "error", err)
		}
		return err == nil, nil
	})
	return idle, err
}

// certificate reads the files at each handshake. Connections are few and long-lived.
func (f *streamServerFlags) certificate(*tls.ClientHelloInfo) (*tls.Certificate, error) {
	pair, err := tls.LoadX509KeyPair(f.certFile, f.keyFile)
	return &pair, err
}
