// Package webhook receives audit events as kube-apiserver sends them with --audit-webhook-config-file, or a log shipper does, and publishes
// those of ours.
//
// What it promises: 200 is answered only when every event of ours in the batch is durably published. No item fails the
// batch that it came in: one that cannot be used is set aside, counted, and kept for people to look at. If it can hold
// a relevant event, a gap is recorded before the response.
//
// What it cannot promise is more than kube-apiserver does. A batch that gets another answer than 200 is repeated there:
// five times within a minute and a half, or for about four minutes if the answer is 429 or 503 with a Retry-After, and
// then dropped. Longer outages than that are survived by the audit log's files only. Each is recorded as a gap, whether
// nothing could be published or no receiver was there. What kube-apiserver itself drops, because its buffer is full or
// it is killed, nobody tells the receiver.
//
// An expired client certificate is refused after the handshake. Only a completed handshake proves that the sender has the
// key, so a copy of the certificate is not enough to record a gap.
package webhook

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log"
	"log/slog"
	"net"
	"net/http"
	"regexp"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/mintlog/mintlog/ingest"
	"github.com/mintlog/mintlog/ingest/envelope"
)

const (
	// DefaultSetAsideBytes is how much is kept of the items that could not be used.
	DefaultSetAsideBytes = 64 << 20
	// DefaultRetryAfter is how long callers are told to wait. It has kube-apiserver try six times within the 30 s that it gives
	// a request with all its repetitions. From three on they are used up by waiting, which is what makes it hold on longest.
	DefaultRetryAfter = 5 * time.Second
)

// limits bound what callers can cause.
type limits struct {
	body     int64         // bytes of one, both as sent and decompressed
	inFlight int           // bodies read at a time
	wait     time.Duration // for which a request waits for one of these
	publish  time.Duration // that a publication may take
	beat     time.Duration // between two heartbeats; 0: none is started
}

var defaultLimits = limits{body: envelope.MaxRecord, inFlight: 8, wait: 2 * time.Second, publish: 5 * time.Second, beat: beatInterval}

const (
	headerTimeout = 10 * time.Second // for the handshake as well
	bodyTimeout   = 30 * time.Second // after which kube-apiserver gives up
	idleTimeout   = 3 * time.Minute  // longer than a batch may wait
	stopTimeout   = 15 * time.Second // longer than a request that has begun to be published
	maxHeader     = 64 << 10

	// Over HTTP/2 a kube-apiserver sends all its batches over one connection. Its buffer holds that of all its streams:
	// otherwise batches that wait for a slot would leave no room for those that have one to be read.
	maxStreams   = 64
	streamBuffer = 128 << 10
)

// Options say how to listen, whom to believe, and where events go. All are needed but ClientNames, Heart and those with a default.
type Options struct {
	Address string // to listen on: "host:port"

	// CertFile and KeyFile are what the receiver shows, ClientCAFile who signs the callers' certificates; PEM. A changed
	// file is taken over without a restart.
	CertFile, KeyFile, ClientCAFile string
	// ClientNames are the common names of the certificates that are let in. None: each that the client CA has signed,
	// so that CA must sign for kube-apiservers alone. Whoever is let in can make up events.
	ClientNames []string

	Publisher ingest.Publisher
	// Heart keeps when events were received and published: where they were not for longer than kube-apiserver holds on to
	// them, that is a gap. It also records the gaps of skipped items and expired certificates. nil: nobody tells.
	Heart Heart

	SetAside      string        // directory for what could not be used; made if it is missing
	SetAsideBytes int64         // DefaultSetAsideBytes if 0
	RetryAfter    time.Duration // rounded up to seconds; DefaultRetryAfter if 0

	// Format is the envelope of every record; plain by default. It is never detected, because clients influence the content.
	Format envelope.Format

	Log        *slog.Logger
	Registerer prometheus.Registerer
	Now        func() time.Time // time.Now if nil
}

// A Receiver takes audit events over HTTPS.
type Receiver struct {
	options  Options
	limits   limits
	metrics  *metrics
	aside    *aside
	identity *identity
	listener net.Listener
	server   *http.Server

	slots   chan struct{}             // holds one element for each body that is being read
	waiting atomic.Int32              // requests that wait for a slot
	refused atomic.Pointer[time.Time] // when a batch was last told to come again, until something is published
	used    atomic.Bool               // a batch was taken
	beaten  bool                      // it was noted that this receiver is there

	expired expiredSenders
}

// New reads the certificates and begins to listen. Run serves.
func New(o Options) (*Receiver, error) { return newReceiver(o, defaultLimits) }

func newReceiver(o Options, l limits) (*Receiver, error) {
	if o.ClientCAFile == "" {
		return nil, errors.New("audit webhook: no client CA: anyone could forge audit events")
	}
	if o.Now == nil {
		o.Now = time.Now
	}
	o.RetryAfter = cmp.Or(o.RetryAfter, DefaultRetryAfter)
	loaded, err := o.loadTLS()
	if err != nil {
		return nil, err
	}
	aside, err := openAside(o.SetAside, cmp.Or(o.SetAsideBytes, DefaultSetAsideBytes))
	if err != nil {
		return nil, err
	}
	m := newMetrics(o.Registerer)
	identity := &identity{options: &o, metrics: m, loaded: loaded}
	listener, err := net.Listen("tcp", o.Address)
	if err != nil {
		return nil, fmt.Errorf("listening for audit events on %s: %w", o.Address, err)
	}
	r := &Receiver{
		options: o, limits: l, metrics: m, aside: aside, identity: identity, listener: listener, slots: make(chan struct{}, l.inFlight),
	}
	r.server = &http.Server{
		Handler: r, MaxHeaderBytes: maxHeader,
		// The files are asked at every handshake. A session is never resumed: that would pass by a changed client CA.
		TLSConfig:         &tls.Config{MinVersion: tls.VersionTLS13, GetConfigForClient: identity.handshakeConfig},
		ReadHeaderTimeout: headerTimeout, IdleTimeout: idleTimeout,
		HTTP2: &http.HTTP2Config{MaxConcurrentStreams: maxStreams,
			MaxReceiveBufferPerStream: streamBuffer, MaxReceiveBufferPerConnection: maxStreams * streamBuffer},
		ErrorLog: log.New(&serverLog{receiver: r}, "", 0),
	}
	return r, nil
}

// Address is where the Receiver listens.
func (r *Receiver) Address() net.Addr { return r.listener.Addr() }

// Run serves until ctx is done, answers the requests that have begun, and returns nil.
func (r *Receiver) Run(ctx context.Context) error {
	beating, stop := context.WithCancel(ctx)
	var heart sync.WaitGroup
	heart.Go(func() { r.keepBeating(beating) })
	defer heart.Wait()
	defer stop()
	served := make(chan error, 1)
	go func() { served <- r.server.ServeTLS(r.listener, "", "") }()
	select {
	case err := <-served:
		return fmt.Errorf("serving the audit webhook: %w", err)
	case <-ctx.Done():
	}
	patient, cancel := context.WithTimeout(context.WithoutCancel(ctx), stopTimeout)
	defer cancel()
	if err := r.server.Shutdown(patient); err != nil {
		return errors.Join(fmt.Errorf("finishing requests of the audit webhook: %w", err), r.server.Close())
	}
	return nil
}

const pathPrefix = "/audit/"

// Path is where a kube-apiserver of that name sends its events.
func Path(name string) string { return pathPrefix + name }

var validName = regexp.MustCompile(`^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$`)

// CheckName tells what is wrong with the name of a kube-apiserver.
func CheckName(name string) error {
	if !validName.MatchString(name) {
		return fmt.Errorf("kube-apiserver name %q must be 1 to 63 lower-case letters, digits and dashes", name)
	}
	return nil
}
