package serve

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"

	"github.com/spf13/pflag"

	"github.com/mintlog/mintlog/cmd/internal/cli"
	"github.com/mintlog/mintlog/store/stream"
)

// streamPeerName is the name in the certificate that all stream servers share, and the name of its Secret.
const streamPeerName = streamService + "-peer"

// clusterSize is the only size of a cluster: the streams have a replica on each server.
const clusterSize = 3

// streamPeerFlags describe the other stream servers: those of this server's cluster, and those of a move.
type streamPeerFlags struct {
	tlsDirectory string
	routes       []string
	index        uint
	routeAddress string
	moveFrom     []string
	handOver     bool
}

func (f *streamPeerFlags) Bind(flags *pflag.FlagSet) {
	f.routeAddress = ":6222"
	flags.Var(cli.Text{Value: &f.tlsDirectory, Check: cli.IsFolder}, "peer-tls-dir", "directory with the tls.crt, tls.key and ca.crt by which stream servers authenticate each other")
	flags.StringSliceVar(&f.routes, "routes", nil, "HOST:PORT of the three servers of a cluster, including this one")
	flags.UintVar(&f.index, "route-index", 0, "position of this server in --routes, from 0")
	flags.Var(cli.Text{Value: &f.routeAddress, Check: cli.IsAddress}, "route-address", "address to listen on for the other servers of --routes")
	flags.StringSliceVar(&f.moveFrom, "move-from", nil, "HOST:PORT of each server that runs with --hand-over; its streams are moved here before clients are admitted")
	flags.BoolVar(&f.handOver, "hand-over", false, "admit no client, and let a server with --move-from take the streams")
}

func (f *streamPeerFlags) hasPeers() bool {
	return len(f.routes) > 0 || len(f.moveFrom) > 0 || f.handOver
}

func (f *streamPeerFlags) Validate() error {
	for _, address := range slices.Concat(f.routes, f.moveFrom) {
		if host, _, err := net.SplitHostPort(address); err != nil || host == "" {
			return fmt.Errorf("--routes and --move-from: %q must be HOST:PORT", address)
		}
	}
	distinctRoutes := len(slices.Compact(slices.Sorted(slices.Values(f.routes))))
	isComplete := distinctRoutes == clusterSize && len(f.routes) == clusterSize
	return errors.Join(
		cli.Unless(len(f.routes) == 0 || isComplete, "--routes: must be three different addresses"),
		cli.Unless(f.index < uint(max(len(f.routes), 1)), "--route-index: must be a position in --routes, from 0"),
		cli.Unless(!f.handOver || len(f.moveFrom) == 0, "--hand-over and --move-from are mutually exclusive"),
		cli.Unless(!f.hasPeers() || f.tlsDirectory != "", "--routes, --move-from and --hand-over require --peer-tls-dir"),
	)
}

// peers returns nil for a server that works alone.
func (f *streamPeerFlags) peers() (*stream.Peers, error) {
	if !f.hasPeers() {
		return nil, nil
	}
	_, certificateErr := f.certificate()
	_, rootsErr := f.roots()
	if err := errors.Join(certificateErr, rootsErr); err != nil {
		return nil, fmt.Errorf("--peer-tls-dir: %w", err)
	}
	return &stream.Peers{TLS: f.tlsConfig(), Routes: f.routes, Index: int(f.index), Address: f.routeAddress, MoveFrom: f.moveFrom, HandOver: f.handOver}, nil
}

// tlsConfig serves both ends of a connection. It reads the files at each handshake, so renewals need no restart. Go's
// own verification takes a fixed set of CAs, so verifyPeer replaces it.
func (f *streamPeerFlags) tlsConfig() *tls.Config {
	return &tls.Config{
		MinVersion:             tls.VersionTLS13,
		GetCertificate:         func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return f.certificate() },
		GetClientCertificate:   func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return f.certificate() },
		ClientAuth:             tls.RequireAnyClientCert,
		InsecureSkipVerify:     true,
		VerifyConnection:       f.verifyPeer,
		SessionTicketsDisabled: true,
	}
}

func (f *streamPeerFlags) verifyPeer(state tls.ConnectionState) error {
	roots, err := f.roots()
	if err != nil {
		return err
	}
	if len(state.PeerCertificates) == 0 {
		return errors.New("the peer sent no certificate")
	}
	_, err = state.PeerCertificates[0].Verify(x509.VerifyOptions{Roots: roots, DNSName: streamPeerName})
	return err
}

func (f *streamPeerFlags) certificateFile() string { return filepath.Join(f.tlsDirectory, certKey) }

func (f *streamPeerFlags) certificate() (*tls.Certificate, error) {
	pair, err := tls.LoadX509KeyPair(f.certificateFile(), filepath.Join(f.tlsDirectory, privateKey))
	return &pair, err
}

func (f *streamPeerFlags) roots() (*x509.CertPool, error) {
	bundle, err := os.ReadFile(filepath.Join(f.tlsDirectory, authorityKey))
	if err != nil {
		return nil, err
	}
	roots := x509.NewCertPool()
	if !roots.AppendCertsFromPEM(bundle) {
		return nil, errors.New(authorityKey + " must have a PEM certificate")
	}
	return roots, nil
}
