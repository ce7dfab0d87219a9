package stream

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/nats-io/nats-server/v2/server"

	"github.com/mintlog/mintlog/store/stream/internal/transfer"
)

// Peers are the other embedded servers that a server with a Listener works with. With Peers, Open waits until the streams
// are available, however long that takes, and the server refuses clients until then.
type Peers struct {
	// TLS is used for both ends of each connection between servers. It must require and verify the peer's certificate,
	// because a peer has every permission.
	TLS *tls.Config

	// Routes has the host:port of each server of a JetStream cluster, including this one. It is empty for a single server.
	Routes []string
	// Index is this server's position in Routes. It must not change, because the server's name is derived from it.
	Index int
	// Address is the host:port on which this server accepts routes.
	Address string

	// MoveFrom has the client address of each server that has the streams so far. The first server of Routes takes them
	// over once all of those run with HandOver.
	MoveFrom []string
	// HandOver admits only peers instead of the Listener's users, and leaves the streams as they are.
	HandOver bool
}

func (p *Peers) isCluster() bool { return p != nil && len(p.Routes) > 0 }

func (p *Peers) handsOver() bool { return p != nil && p.HandOver }

// A dead node closes no connection, so both clients and routes detect it by unanswered pings, within six seconds.
const (
	pingInterval = 2 * time.Second
	maxPingsOut  = 2
)

// joinCluster adds the routes to a server's options.
func (p *Peers) joinCluster(o *server.Options) error {
	host, port, err := checkAddress(p.Address)
	if err != nil {
		return err
	}
	o.ServerName = fmt.Sprint("mintlog-", p.Index)
	o.Cluster = server.ClusterOpts{
		Name: "mintlog", Host: host, Port: port,
		TLSConfig: p.TLS, TLSTimeout: handshakeSeconds, AuthTimeout: handshakeSeconds,
		NoAdvertise:  true, // clients use the Service, which leads only to servers that are ready
		PoolSize:     1,    // there is one account
		PingInterval: pingInterval, MaxPingsOut: maxPingsOut,
	}
	for _, route := range p.Routes {
		o.Routes = append(o.Routes, &url.URL{Scheme: "nats-route", Host: route})
	}
	o.LameDuckGracePeriod, o.LameDuckDuration = 100*time.Millisecond, 200*time.Millisecond
	return nil
}

// checkAddress binds an address once, because the server would only log the error, and Open would wait for it to start.
func checkAddress(address string) (host string, port int, err error) {
	probe, err := net.Listen("tcp", address)
	if err != nil {
		return "", 0, err
	}
	host, _, _ = net.SplitHostPort(address)
	return host, probe.Addr().(*net.TCPAddr).Port, probe.Close()
}

// checkLayout refuses a directory that the other kind of server has written. A cluster would delete a single server's
// streams as orphans, and a single server would use one replica that may be behind.
func checkLayout(directory string, isCluster bool) error {
	store := filepath.Join(directory, server.JetStreamStoreDir)
	_, err := os.Stat(filepath.Join(store, server.DEFAULT_SYSTEM_ACCOUNT, "_js_"))
	wasCluster := err == nil
	streams, _ := os.ReadDir(filepath.Join(store, server.DEFAULT_GLOBAL_ACCOUNT, "streams")) // a new directory has none
	if len(streams) == 0 || wasCluster == isCluster {
		return nil
	}
	owner := "a single server"
	if wasCluster {
		owner = "a server of a cluster"
	}
	return fmt.Errorf("%s has the streams of %s: use an empty directory, and move the streams (docs/guides/replicate-the-stream.md)", directory, owner)
}

// prepareWithPeers returns once the streams are available on this server, and clients are admitted.
func (s *Stream) prepareWithPeers(ctx context.Context) error {
	peers := s.options.Peers
	if peers.HandOver {
		return nil
	}
	if len(peers.MoveFrom) > 0 {
		if err := transfer.ReportCopies(s.conn, peers.Index, s.embedded.running); err != nil {
			return err
		}
		if err := s.retry(ctx, "waiting for the streams to be moved here", s.takeOver); err != nil {
			return err
		}
	}
	if err := s.retry(ctx, "waiting for the other servers", s.ensure); err != nil {
		return err
	}
	s.embedded.refusing.Store(false)
	return nil
}

// retry repeats a step until it succeeds. Exiting instead would put servers that need each other into separate back-offs.
func (s *Stream) retry(ctx context.Context, waiting string, step func(context.Context) error) error {
	var logged time.Time
	for attempt := 0; ; attempt++ {
		err := step(ctx)
		if err == nil || ctx.Err() != nil || errors.Is(err, ErrNewerFormat) {
			return err
		}
		if time.Since(logged) >= checkInterval {
			logged = time.Now()
			s.log.Warn(waiting, "reason", err)
		}
		pause(ctx, attempt)
	}
}

// Ready returns nil if the embedded server can serve clients. In a cluster, it must have caught up with a leader.
func (s *Stream) Ready() error {
	if s.embedded == nil {
		return errors.New("the server is not embedded")
	}
	if problem := s.embedded.problem(); problem != "" {
		return errors.New(problem)
	}
	if s.embedded.refusing.Load() {
		return errors.New("it has lost its peers, and refuses clients")
	}
	return nil
}

// needsRestart reports whether only a restart fixes a problem. A server of a cluster recovers from a lost quorum by itself.
func (e *embedded) needsRestart(problem string) bool {
	if !e.isCluster() {
		return problem != ""
	}
	return !e.running().JetStreamEnabled() || strings.Contains(problem, "write error")
}

func (e *embedded) isCluster() bool { return len(e.options.Routes) > 0 }
