// Package stream keeps audit events durably between ingest and those who read them, in four JetStream streams: what
// succeeded, which is never discarded silently, and apart from it what clients can cause in any number: requests without
// a known answer, requests received, and refused attempts. A fifth has what of them is on its way to VictoriaLogs. Buckets
// beside them keep the projector's evidence and the gaps that are known in audit logs.
//
// The server is embedded in the process, or an external NATS by URL. An embedded server fsyncs every message before it
// acknowledges it. An external one does so only if its own configuration says sync_interval: always.
//
// The streams that clients can flood are bounded. The main stream accepts messages only after its consumers exist, because
// it retains a message only for existing consumers.
package stream

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
	"github.com/prometheus/client_golang/prometheus"
)

// ErrClosed is returned for what is asked of a Stream after Close.
var ErrClosed = nats.ErrConnectionClosed

// How long an answer is waited for. What reaches a server that ends, or a cluster that elects a leader, is never answered:
// whoever asked asks again, so the sooner this is over the better. A message that was stored after all is not stored twice.
const (
	publishTimeout = 2 * time.Second
	requestTimeout = 2 * time.Second
)

// Options say where the streams are.
type Options struct {
	URL             string // external NATS ("nats://…"); empty: embedded
	CredentialsFile string // external only, optional
	NKeyFile        string // external only, optional: a file with an nkey's seed; answers then come to _INBOX.<public key> alone
	Directory       string // of the embedded server's files; needed if URL is empty
	MaxBytes        int64  // of the stream of events; 0: DefaultMaxBytes
	EvidenceBytes   int64  // of the evidence bucket; 0: DefaultEvidenceBytes
	Replicas        int    // of streams on an external cluster; 0: 1
	// Existing is for those who use what another identity creates on an external server: Open succeeds though the server
	// is not there yet, nothing is created, and nothing is looked after. Publish and Fetch fail until others have created
	// streams and consumers.
	Existing bool
	// ManageIfUnmanaged, with Existing, creates and maintains the streams after all if no process without Existing has
	// done so and the server permits it. Streams that exist keep their sizes and replicas.
	ManageIfUnmanaged bool
	// KeepLimits leaves the sizes and replicas of existing streams as they are, whatever these options say.
	KeepLimits bool
	// Domain is the JetStream domain of an external server that is reached through a leaf node.
	Domain string
	// CAFile has the only CAs that are trusted for an external server. It is read at each connection attempt.
	CAFile string
	// Connector replaces CredentialsFile and NKeyFile, for a key that is in no file.
	Connector Connector
	// Dialer opens the connections to an external server; nil: the NATS client's own.
	Dialer nats.CustomDialer
	// Listener lets other processes use the embedded server; nil: it opens no port.
	Listener *Listener
	// Peers makes a server with a Listener part of a cluster, or of a move; nil: it works alone.
	Peers *Peers

	Log        *slog.Logger          // nil: slog.Default()
	Registerer prometheus.Registerer // nil: metrics are not registered
}

// A Connector sets the nkey for an external server, and may change how the client reaches that server.
type Connector interface {
	Configure(*nats.Options) error
}

// A Stream publishes and consumes events. Its methods may be called concurrently.
type Stream struct {
	options  Options
	log      *slog.Logger
	metrics  *metrics
	embedded *embedded // nil with an external server
	conn     *nats.Conn
	js       jetstream.JetStream

	lookup  sync.Mutex        // one ensure at a time; it guards the next two
	created bool              // streams, consumers and buckets have stood once
	seen    map[string]object // streams, consumers and buckets as they were at the last look, by name

	evidence, gaps Bucket
	acknowledged   sync.Map // by Consumer, the time.Time before which it had acknowledged every stored message

	complaints   sync.Mutex
	complaint    error     // guarded by complaints: what went wrong last on the way to the server
	complainedAt time.Time // guarded by complaints: when that was logged

	publishing sync.RWMutex // held for reading by what Close has to wait for
	stop       context.CancelFunc
	done       sync.WaitGroup
	released   func() error // once
}

// Open connects to the server, or starts the embedded one, and creates or updates the streams, the durable consumers
// and the buckets. It may be repeated by any number of processes; a directory takes one Stream at a time (ErrLocked).
func Open(ctx context.Context, o Options) (*Stream, error) {
	if o.Log == nil {
		o.Log = slog.Default()
	}
	o.MaxBytes = cmp.Or(o.MaxBytes, DefaultMaxBytes)
	o.EvidenceBytes = cmp.Or(o.EvidenceBytes, DefaultEvidenceBytes)
	if o.Peers != nil && o.Listener == nil {
		return nil, errors.New("a server with peers must have a listener")
	}
	if o.Peers.isCluster() {
		o.Replicas = len(o.Peers.Routes)
	}
	s := &Stream{options: o, log: o.Log, metrics: newMetrics(o.Registerer), seen: map[string]object{}}
	s.evidence.stream, s.evidence.name = s, evidenceBucket
	s.gaps.stream, s.gaps.name = s, gapsBucket
	s.released = sync.OnceValue(s.release)
	if err := s.open(ctx); err != nil {
		return nil, errors.Join(err, s.released())
	}
	background, stop := context.WithCancel(context.Background())
	s.stop = stop
	if o.Peers.handsOver() {
		return s, nil
	}
	if o.Peers.isCluster() {
		s.done.Go(func() { s.watchIsolation(background) })
	}
	if !o.Existing {
		s.done.Go(func() { s.watch(background) })
	} else if o.ManageIfUnmanaged {
		s.done.Go(func() { s.manageIfUnmanaged(background, fallbackDelay) })
	}
	return s, nil
}

func (s *Stream) open(ctx context.Context) error {
	if err := s.connect(); err != nil {
		return err
	}
	var err error
	timeouts := []jetstream.JetStreamOpt{jetstream.WithPublishAsyncTimeout(publishTimeout), jetstream.WithDefaultTimeout(requestTimeout)}
	if s.options.Domain == "" {
		s.js, err = jetstream.New(s.conn, timeouts...)
	} else {
		s.js, err = jetstream.NewWithDomain(s.conn, s.options.Domain, timeouts...)
	}
	if err != nil {
		return fmt.Errorf("use JetStream: %w", err)
	}
	if s.options.Existing {
		return nil
	}
	if s.options.Peers != nil {
		return s.prepareWithPeers(ctx)
	}
	if is := s.conn.MaxPayload(); is < maxPayload {
		return fmt.Errorf("the NATS server rejects messages over %d bytes: %s", is, wantedPayload)
	}
	if limitation := s.ServerLimitation(); limitation != "" {
		s.log.Warn(limitation)
	}
	if err := s.ensureAtStart(ctx); err != nil {
		return s.withRequirement(err)
	}
	if s.isPrivate() {
		return s.redeliver(ctx)
	}
	return nil
}

// isPrivate reports whether no other process can use the server.
func (s *Stream) isPrivate() bool { return s.embedded != nil && s.options.Listener == nil }

func (s *Stream) connect() error {
	options := []nats.Option{
		nats.Name("mintlog"),
		nats.MaxReconnects(-1),
		nats.ReconnectWait(500 * time.Millisecond),
		nats.ReconnectBufSize(-1), // a publish without a connection fails at once instead of waiting unseen
		nats.SetCustomDialer(s.options.Dialer),
		nats.PingInterval(pingInterval),
		nats.MaxPingsOutstanding(maxPingsOut),
		nats.RetryOnFailedConnect(s.options.Existing),
		nats.IgnoreAuthErrorAbort(), // who is refused today may have been let in again tomorrow
		nats.DisconnectErrHandler(func(_ *nats.Conn, err error) { s.complain(err) }),
		nats.ReconnectErrHandler(func(_ *nats.Conn, err error) { s.complain(err) }),
		nats.ReconnectHandler(func(*nats.Conn) { s.log.Info("reconnected to the stream") }),
		nats.ErrorHandler(func(_ *nats.Conn, _ *nats.Subscription, err error) { s.complain(err) }),
	}
	if s.options.URL == "" {
		e, err := startEmbedded(s.options.Directory, unlimitedStore, s.options.Listener, s.options.Peers, s.log)
		if err != nil {
			return err
		}
		s.embedded = e
		options = append(options, nats.InProcessServer(e), e.login)
	} else if s.options.Connector != nil {
		options = append(options, s.options.Connector.Configure, ownInbox)
	} else if s.options.CredentialsFile != "" {
		options = append(options, nats.UserCredentials(s.options.CredentialsFile))
	} else if s.options.NKeyFile != "" {
		nkey, err := nats.NkeyOptionFromSeed(s.options.NKeyFile)
		if err != nil {
			return fmt.Errorf("read the nkey's seed in %s: %w", s.options.NKeyFile, err)
		}
		options = append(options, nkey, ownInbox)
	}
	if s.options.CAFile != "" {
		options = append(options, nats.RootCAs(s.options.CAFile))
	}
	conn, err := nats.Connect(s.options.URL, options...)
	if err != nil {
		return fmt.Errorf("connect to the stream: %w", err)
	}
	s.conn = conn
	return nil
}

// complaintInterval is how often the same complaint of a connection is logged.
const complaintInterval = time.Minute

// complain logs what goes wrong on the way to the server, and the same again and again only so often.
func (s *Stream) complain(err error) {
	if err == nil {
		return
	}
	s.complaints.Lock()
	defer s.complaints.Unlock()
	if s.complaint == nil || s.complaint.Error() != err.Error() || time.Since(s.complainedAt) >= complaintInterval {
		s.complainedAt = time.Now()
		s.log.Warn("stream connection", "error", err)
	}
	s.complaint = err
}

// explain says why there is no connection, where an error says no more than that there is none.
func (s *Stream) explain(err error) error {
	s.complaints.Lock()
	defer s.complaints.Unlock()
	// Before its first connection, the client reports that the server does not support headers.
	if errors.Is(err, nats.ErrHeadersNotSupported) || s.complaint != nil && errors.Is(err, nats.ErrReconnectBufExceeded) {
		return fmt.Errorf("no connection to the stream: %w", cmp.Or(s.complaint, nats.ErrNoServers))
	}
	return err
}

// ownInbox has answers come below the public key, so that a server can keep who has another from listening.
func ownInbox(o *nats.Options) error { return nats.CustomInboxPrefix("_INBOX." + o.Nkey)(o) }

// Close lets publishes under way finish, flushes acknowledgements, and stops the embedded server.
func (s *Stream) Close() error {
	s.stop() // who looks after the streams may hold what a publish waits for
	s.done.Wait()
	s.publishing.Lock()
	defer s.publishing.Unlock()
	return s.released()
}

func (s *Stream) release() error {
	var err error
	if s.conn != nil {
		if s.conn.IsConnected() { // else there is nobody to wait for
			if flushErr := s.conn.FlushTimeout(requestTimeout); flushErr != nil && s.conn.IsConnected() {
				err = fmt.Errorf("flush the stream's connection: %w", flushErr)
			}
		}
		s.conn.Close()
	}
	if s.embedded != nil {
		err = errors.Join(err, s.embedded.stop())
	}
	return err
}
