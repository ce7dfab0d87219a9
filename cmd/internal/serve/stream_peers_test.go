package serve

import (
	"bufio"
	"bytes"
	"context"
	"crypto/sha256"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net"
	"os"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/gap"
	"github.com/mintlog/mintlog/store/ledger"
	"github.com/mintlog/mintlog/store/stream"
	"github.com/mintlog/mintlog/test/framework/auditlog"
	"github.com/mintlog/mintlog/test/framework/metrictest"
	"github.com/mintlog/mintlog/test/framework/need"
	"github.com/mintlog/mintlog/test/framework/output"
	"github.com/mintlog/mintlog/test/framework/sandbox/process"
	"github.com/mintlog/mintlog/test/framework/streamserver"
	"github.com/mintlog/mintlog/test/framework/streamtest"
	"github.com/mintlog/mintlog/test/framework/wait"
)

// A peerServer is a stream-server in this process.
type peerServer struct {
	t       *testing.T
	flags   streamServerFlags
	runtime runtime
	stop    func()
}

// A serverSet is one server, or the three of a cluster.
type serverSet []*peerServer

func freeAddress(t *testing.T) string {
	address, err := process.FreeAddress()
	require.NoError(t, err)
	return address
}

func newPeerFixture(t *testing.T) *streamFixture {
	f := newStreamFixture(t)
	f.options.Serving = []Serving{peerCertificate}
	f.generate()
	f.flags.peers.tlsDirectory = f.file("peer", "")
	return f
}

func (f *streamFixture) newServers(count int) (servers serverSet) {
	var routes []string
	for range count {
		routes = append(routes, freeAddress(f.t))
	}
	for index := range count {
		s := &peerServer{t: f.t, flags: f.flags, stop: func() {}}
		s.flags.address, s.flags.storage.State = freeAddress(f.t), f.t.TempDir()
		if count > 1 {
			s.flags.peers.routes, s.flags.peers.index, s.flags.peers.routeAddress = routes, uint(index), routes[index]
		}
		f.t.Cleanup(func() { s.stop() })
		servers = append(servers, s)
	}
	return servers
}

func (s *peerServer) restart() {
	s.stop()
	require.NoError(s.t, s.flags.Validate())
	p := newRuntime(slog.LevelInfo)
	p.Log = output.Logger(s.t).With("server", s.flags.address)
	flags := s.flags
	ctx, cancel := context.WithCancel(context.Background())
	parts, err := flags.parts(ctx, p)
	require.NoError(s.t, err)
	done := make(chan error)
	go func() { done <- p.run(ctx, parts) }()
	s.runtime, s.stop = p, sync.OnceFunc(func() {
		cancel()
		assert.NoError(s.t, <-done)
		assert.NoError(s.t, p.Close())
	})
}

func (s *peerServer) ready() error { return (*s.runtime.readiness.Load())() }

func (set serverSet) restart(handOver bool, moveFrom serverSet) {
	for _, s := range set {
		s.flags.peers.handOver, s.flags.peers.moveFrom = handOver, moveFrom.addresses()
		s.restart()
	}
}

func (set serverSet) awaitReady() {
	for _, s := range set {
		wait.For(s.t, s.ready)
	}
}

func (set serverSet) addresses() (addresses []string) {
	for _, s := range set {
		addresses = append(addresses, strings.Replace(s.flags.address, "127.0.0.1", "localhost", 1))
	}
	return addresses
}

func (f *streamFixture) connect(servers serverSet, user string) *stream.Stream {
	url := "tls://" + strings.Join(servers.addresses(), ",tls://")
	return f.open(stream.Options{URL: url, NKeyFile: f.file(user, "nkey"), CAFile: f.file(user, "ca.crt"), Existing: true})
}

// streamContents is what a test has stored, and expects to find after any move or failure.
type streamContents struct {
	events   []event.Event // that the archiver has not read
	evidence map[string]uint64
	batches  uint64
	created  time.Time
}

// evidenceValue is large and does not compress, so that a snapshot has many chunks.
func evidenceValue(key string) []byte {
	value := make([]byte, 300<<10)
	_, _ = rand.NewChaCha8(sha256.Sum256([]byte(key))).Read(value) // it never fails
	return value
}

// add stores something of each kind. The projector acknowledges the events, and the archiver does not.
func (c *streamContents) add(f *streamFixture, servers serverSet) {
	t := f.t
	ingest, projector, archiver := f.connect(servers, "ingest"), f.connect(servers, "projector"), f.connect(servers, "archiver")
	events := auditlog.Mints(f.now, len(c.events), len(c.events)+20)
	wait.For(t, func() error { return ingest.Publish(t.Context(), events) })
	c.events = append(c.events, events...)
	wait.For(t, func() error {
		messages, _ := projector.Fetch(t.Context(), stream.ProjectorEvents, len(events), time.Second)
		for _, m := range messages {
			require.NoError(t, m.Ack())
		}
		return expectWaiting(t, projector, stream.ProjectorEvents, 0)
	})
	var err error
	for range 5 {
		key := fmt.Sprint("account", len(c.evidence))
		c.evidence[key], err = projector.Evidence().Put(t.Context(), key, evidenceValue(key), 0)
		require.NoError(t, err)
	}
	c.batches, err = archiver.AppendBatch(t.Context(), []byte("{}"), c.batches)
	require.NoError(t, err)
	if c.created.IsZero() {
		require.NoError(t, ingest.RecordGap(t.Context(), gap.Gap{Source: "audit.log", Reason: "rotated", From: f.now.Add(-time.Hour), Until: f.now, FoundAt: f.now}))
		c.created, err = ingest.Created(t.Context(), stream.ArchiverEvents)
		require.NoError(t, err)
	}
}

func expectWaiting(t *testing.T, s *stream.Stream, consumer stream.Consumer, want int) error {
	_, waiting, err := s.Progress(t.Context(), consumer)
	if err == nil && waiting != want {
		err = fmt.Errorf("%d events wait for %s, not %d", waiting, consumer, want)
	}
	return err
}

func (c *streamContents) check(f *streamFixture, servers serverSet) {
	t := f.t
	ingest, projector := f.connect(servers, "ingest"), f.connect(servers, "projector")
	wait.For(t, func() error {
		gaps, gapsErr := ingest.Gaps(t.Context())
		created, createdErr := ingest.Created(t.Context(), stream.ArchiverEvents)
		_, batches, batchErr := projector.LastBatch(t.Context())
		if err := errors.Join(gapsErr, createdErr, batchErr); err != nil {
			return err
		}
		assert.Len(t, gaps, 1)
		assert.Equal(t, c.created, created, "ingest would read its logs again")
		assert.Equal(t, c.batches, batches)
		for key, want := range c.evidence {
			value, revision, err := projector.Evidence().Get(t.Context(), key)
			require.NotErrorIs(t, err, stream.ErrNotFound)
			if err != nil {
				return err
			}
			assert.True(t, bytes.Equal(evidenceValue(key), value), key)
			assert.Equal(t, want, revision)
		}
		return errors.Join(expectWaiting(t, ingest, stream.ProjectorEvents, 0), expectWaiting(t, ingest, stream.ArchiverEvents, len(c.events)))
	})
}

func (c *streamContents) checkEvents(f *streamFixture, servers serverSet) {
	archiver := f.connect(servers, "archiver")
	var read []event.Event
	wait.True(f.t, func() bool {
		messages, _ := archiver.Fetch(f.t.Context(), stream.ArchiverEvents, len(c.events)-len(read), time.Second)
		for _, m := range messages {
			read = append(read, m.Event)
		}
		return len(read) >= len(c.events)
	})
	assert.Equal(f.t, auditlog.Identities(c.events), auditlog.Identities(read))
}

func TestStreamMove(t *testing.T) {
	need.Time(t)
	t.Parallel()

	t.Run("to three servers and back", func(t *testing.T) {
		t.Parallel()
		f := newPeerFixture(t)
		single, cluster := f.newServers(1), f.newServers(3)
		contents := &streamContents{evidence: map[string]uint64{}}
		single.restart(false, nil)
		contents.add(f, single)

		cluster.restart(false, single)
		contents.add(f, single) // the single server still has its clients
		for _, s := range cluster {
			require.Error(t, s.ready())
		}
		require.Error(t, f.connect(cluster, "ingest").Publish(t.Context(), contents.events))
		single.restart(true, nil)
		cluster.awaitReady()
		require.Error(t, f.connect(single, "ingest").Publish(t.Context(), contents.events))
		contents.check(f, cluster)
		contents.add(f, cluster)

		cluster[0].stop()
		contents.check(f, cluster[1:])
		cluster[0].restart() // still with --move-from
		cluster.awaitReady()
		contents.check(f, cluster)

		single.restart(false, cluster)
		cluster[:2].restart(true, nil)
		cluster.awaitReady()
		contents.add(f, cluster[2:])
		require.Error(t, single[0].ready(), "one server of the cluster still has clients")
		cluster[2:].restart(true, nil)
		single.awaitReady()
		single.restart(false, nil)
		contents.check(f, single)
		contents.checkEvents(f, single)
	})

	t.Run("a directory of a single server is not used for a cluster", func(t *testing.T) {
		t.Parallel()
		f := newPeerFixture(t)
		single, cluster := f.newServers(1), f.newServers(3)
		single.restart(false, nil)
		single[0].stop()
		flags := cluster[0].flags
		flags.storage.State = single[0].flags.storage.State
		p := newRuntime(slog.LevelError)
		parts, err := flags.parts(t.Context(), p)
		require.NoError(t, err)
		assert.ErrorContains(t, p.run(t.Context(), parts), "has the streams of a single server")
	})
}

func TestStreamCluster(t *testing.T) {
	need.Time(t)
	t.Parallel()
	f := newPeerFixture(t)
	cluster := f.newServers(3)
	cluster.restart(false, nil)
	cluster.awaitReady()
	contents := &streamContents{evidence: map[string]uint64{}}
	contents.add(f, cluster)

	t.Run("only peers can use the route port", func(t *testing.T) {
		stranger := newPeerFixture(t)
		serving, err := tls.LoadX509KeyPair(f.flags.certFile, f.flags.keyFile)
		require.NoError(t, err)
		address := cluster[0].flags.peers.routeAddress
		withCertificate := func(get func(*tls.CertificateRequestInfo) (*tls.Certificate, error)) *tls.Config {
			return &tls.Config{InsecureSkipVerify: true, GetClientCertificate: get}
		}
		assert.NoError(t, readRouteGreeting(address, f.flags.peers.tlsConfig()))
		for name, config := range map[string]*tls.Config{
			"no TLS":         nil,
			"no certificate": withCertificate(nil),
			"another CA":     withCertificate(stranger.flags.peers.tlsConfig().GetClientCertificate),
			"another name":   withCertificate(func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return &serving, nil }),
		} {
			assert.Error(t, readRouteGreeting(address, config), name)
		}
		assert.ErrorContains(t, readRouteGreeting(address, stranger.flags.peers.tlsConfig()), "unknown authority", "a server verifies the peer that it dials")
		_, err = nats.Connect("tls://"+cluster.addresses()[0], nats.Secure(f.flags.peers.tlsConfig()))
		assert.Error(t, err, "a peer is no client")
	})

	t.Run("each server in turn loses its volume", func(t *testing.T) {
		// NATS compacts its metadata after a minute, or at a restart. Before that, an empty server learns of the events
		// stream earlier than of its consumers, and drops the waiting events as unwanted.
		for _, s := range cluster {
			s.restart()
			cluster.awaitReady()
		}
		for _, s := range cluster {
			s.stop()
			require.NoError(t, os.RemoveAll(s.flags.storage.Directory()))
			s.restart()
			cluster.awaitReady()
		}
		contents.check(f, cluster)
		contents.checkEvents(f, cluster)
		for _, s := range cluster {
			assert.Zero(t, metrictest.Sum(t, s.runtime.Registry, "mintlog_stream_recreated_total"))
		}
	})

	t.Run("a replica is not used alone", func(t *testing.T) {
		cluster[0].stop()
		_, err := stream.Open(t.Context(), stream.Options{Directory: cluster[0].flags.storage.Directory()})
		assert.ErrorContains(t, err, "has the streams of a server of a cluster")
	})
}

// readRouteGreeting returns nil if the route port treats the connection as a route.
func readRouteGreeting(address string, config *tls.Config) error {
	conn, err := net.Dial("tcp", address)
	if err != nil {
		return err
	}
	defer conn.Close()
	if config != nil {
		conn = tls.Client(conn, config)
	}
	if _, err := conn.Write([]byte("CONNECT {\"name\": \"stranger\", \"cluster\": \"mintlog\"}\r\nPING\r\n")); err != nil {
		return err
	}
	lines := bufio.NewScanner(conn)
	for lines.Scan() {
		if strings.HasPrefix(lines.Text(), "PONG") {
			return nil
		}
	}
	return errors.Join(errors.New("no PONG"), lines.Err())
}

// A suspended process closes no connection, like a node without power.
func TestStreamFailover(t *testing.T) {
	binary := need.Program(t, "mintlog")
	need.Extended(t)
	t.Parallel()
	cluster, err := streamserver.RunBuiltIn(t.Context(), binary, t.TempDir(), 3)
	require.NoError(t, err)
	t.Cleanup(cluster.Kill)
	connect := func(user string) *stream.Stream {
		return streamtest.Open(t, stream.Options{URL: cluster.URL(), NKeyFile: cluster.NKeyFile(user), CAFile: cluster.CAFile(), Existing: true})
	}
	ingest, mint := connect("ingest"), connect("mint")
	start := time.Now()
	for n, server := range cluster.Servers {
		require.NoError(t, syscall.Kill(server.PID(), syscall.SIGSTOP))
		stopped := time.Now()
		request := auditlog.Mint(start, n)
		found := make(chan error)
		go func() {
			ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
			defer cancel()
			namespace, credential := request.Account()
			_, err := mint.Reception(ctx, namespace, credential, ledger.Mint, request.AuditID, func(*event.Event) bool { return true })
			found <- err
		}()
		wait.For(t, func() error { return ingest.Publish(t.Context(), []event.Event{auditlog.Received(request), request}) })
		require.NoError(t, <-found)
		t.Logf("a strict mint got its event %s after %s was suspended", time.Since(stopped).Round(100*time.Millisecond), server.Name())
		require.NoError(t, syscall.Kill(server.PID(), syscall.SIGCONT))
		require.NoError(t, cluster.AwaitReady(t.Context()))
	}
	wait.For(t, func() error { return expectWaiting(t, ingest, stream.ProjectorEvents, len(cluster.Servers)) })
	gaps, err := ingest.Gaps(t.Context())
	require.NoError(t, err)
	assert.Empty(t, gaps)
	for _, address := range cluster.Metrics {
		metrics, err := metrictest.Scrape(address)
		require.NoError(t, err)
		assert.NotContains(t, metrics, "mintlog_stream_recreated_total{")
	}
}

func TestStreamPeerFlags(t *testing.T) {
	three := []string{"a:6222", "b:6222", "c:6222"}
	for message, flags := range map[string]streamPeerFlags{
		"must be three different addresses": {routes: slices.Concat(three[:2], three[:1])},
		"--routes: must be three":           {routes: slices.Concat(three, three[:1])},
		`"b" must be HOST:PORT`:             {moveFrom: []string{"b"}},
		`":4222" must be HOST:PORT`:         {moveFrom: []string{":4222"}},
		"must be a position in --routes":    {routes: three, index: 3},
		"--route-index":                     {moveFrom: three, index: 1},
		"mutually exclusive":                {moveFrom: three, handOver: true},
		"require --peer-tls-dir":            {handOver: true},
	} {
		assert.ErrorContains(t, flags.Validate(), message)
	}
	_, err := (&streamPeerFlags{handOver: true, tlsDirectory: t.TempDir()}).peers()
	assert.ErrorContains(t, err, "--peer-tls-dir: open")
}
