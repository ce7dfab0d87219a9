package stream

import (
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go"
)

// ErrLocked is returned by Open when another process, or another Stream of this one, holds the directory.
var ErrLocked = errors.New("stream directory is in use")

// embedded is a NATS server within the process. It opens no port unless it has a Listener.
type embedded struct {
	options server.Options
	login   nats.Option // of this process's connection; nil without a Listener
	log     *slog.Logger
	lock    *os.File
	// refusing keeps the Listener's users out while the streams are being prepared, or the server has no peers.
	refusing atomic.Bool

	mutex  sync.Mutex
	server *server.Server // guarded by mutex
}

// unlimitedStore is the embedded server's storage limit. Each stream has its own limit; one for their sum would only keep
// the server from opening a directory in which another release, or other flags, created more or larger streams.
const unlimitedStore = 1 << 60

// startTimeout is how long an embedded server may take to read its store.
const startTimeout = 2 * time.Minute

// startEmbedded starts a server on directory, which it holds alone until stop. maxStore bounds what its streams may
// reserve and use together, in bytes.
func startEmbedded(directory string, maxStore int64, listener *Listener, peers *Peers, log *slog.Logger) (*embedded, error) {
	if err := os.MkdirAll(directory, 0o700); err != nil {
		return nil, withOwnerAdvice(fmt.Errorf("create the stream directory: %w", err), directory)
	}
	lock, err := lockDirectory(directory)
	if err != nil {
		return nil, withOwnerAdvice(err, directory)
	}
	e := &embedded{log: log, lock: lock, options: server.Options{
		ServerName:         "mintlog",
		DontListen:         true,
		NoSigs:             true,
		JetStream:          true,
		StoreDir:           directory,
		SyncAlways:         true,
		JetStreamMaxStore:  maxStore,
		JetStreamMaxMemory: 16 << 20, // nothing is kept in memory
		MaxPayload:         maxPayload,
	}}
	if err := e.configure(listener, peers); err != nil {
		return nil, errors.Join(err, e.stop())
	}
	if err := e.start(); err != nil {
		return nil, errors.Join(err, e.stop())
	}
	return e, nil
}

func (e *embedded) configure(listener *Listener, peers *Peers) (err error) {
	if err := checkLayout(e.options.StoreDir, peers.isCluster()); err != nil {
		return err
	}
	if listener == nil {
		return nil
	}
	if e.login, err = listener.configure(&e.options); err != nil || peers == nil {
		return err
	}
	if peers.HandOver {
		e.options.TLSConfig, e.options.Nkeys, e.login = peers.TLS, nil, nil
	} else {
		e.refusing.Store(true)
		e.options.TLSConfig = &tls.Config{GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) {
			if e.refusing.Load() {
				return nil, errors.New("the streams are not available yet")
			}
			return listener.TLS, nil
		}}
	}
	if peers.isCluster() {
		return peers.joinCluster(&e.options)
	}
	return nil
}

func (e *embedded) start() error {
	s, err := server.NewServer(e.options.Clone())
	if err != nil {
		return fmt.Errorf("configure the embedded server: %w", err)
	}
	e.mutex.Lock()
	e.server = s
	e.mutex.Unlock()
	s.SetLoggerV2(serverLog{e.log}, false, false, false)
	s.Start()
	if !s.ReadyForConnections(startTimeout) || !s.JetStreamEnabled() {
		return errors.New("the embedded server did not start; see the log")
	}
	return nil
}

func (e *embedded) running() *server.Server {
	e.mutex.Lock()
	defer e.mutex.Unlock()
	return e.server
}

// InProcessConn connects to the server that runs now.
func (e *embedded) InProcessConn() (net.Conn, error) { return e.running().InProcessConn() }

// revive starts the server anew if it has stopped writing, as after its disk was full: by itself it never tries again.
// Before the disk takes something that would help nobody.
func (e *embedded) revive() error {
	problem := e.problem()
	if !e.needsRestart(problem) {
		return nil
	}
	probe := filepath.Join(e.options.StoreDir, "probe")
	err := os.WriteFile(probe, make([]byte, 1<<20), 0o600)
	if err = errors.Join(err, os.Remove(probe)); err != nil {
		return fmt.Errorf("the stream's disk is not writable: %s: %w", problem, err)
	}
	e.log.Warn("the stream's disk is writable again; restarting the embedded server", "before", problem)
	e.shutDown()
	return e.start()
}

// problem is empty if the server is healthy.
func (e *embedded) problem() string {
	health := e.running().Healthz(nil)
	if health.Error != "" { // it has a millisecond to say so, and may have been held up
		health = e.running().Healthz(nil)
	}
	return health.Error
}

func (e *embedded) shutDown() {
	if s := e.running(); s != nil {
		if e.isCluster() {
			s.LameDuckShutdown() // transfers leadership first, so that the other servers need no election
		}
		s.Shutdown()
		s.WaitForShutdown()
	}
}

// withOwnerAdvice explains a permission error, which usually means that the pod's user has changed.
func withOwnerAdvice(err error, directory string) error {
	if !errors.Is(err, os.ErrPermission) {
		return err
	}
	for path := directory; path != filepath.Dir(path); path = filepath.Dir(path) {
		if info, statErr := os.Stat(path); statErr == nil {
			return fmt.Errorf("%w: %s belongs to uid %d and mintlog runs as uid %d; run mintlog as the user that wrote the state (chart value all.runAsUser or ingest.files.runAsUser), or run 'chown -R %d %s' on the volume",
				err, path, info.Sys().(*syscall.Stat_t).Uid, os.Getuid(), os.Getuid(), filepath.Dir(directory))
		}
	}
	return err
}

func lockDirectory(directory string) (*os.File, error) {
	lock, err := os.OpenFile(filepath.Join(directory, "lock"), os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		return nil, fmt.Errorf("open the lock of the stream directory: %w", err)
	}
	if err := syscall.Flock(int(lock.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); err != nil {
		return nil, errors.Join(fmt.Errorf("%w: %s: %w", ErrLocked, directory, err), lock.Close())
	}
	return lock, nil
}

func (e *embedded) stop() error {
	e.shutDown()
	return e.lock.Close()
}

// serverLog passes on what the embedded server warns of. It never traces, so no message's contents are in it.
type serverLog struct{ log *slog.Logger }

func (l serverLog) Noticef(string, ...any) {}
func (l serverLog) Debugf(string, ...any)  {}
func (l serverLog) Tracef(string, ...any)  {}

func (l serverLog) Warnf(format string, v ...any) {
	// NATS does not notice that Peers.TLS verifies certificates in a callback, to follow a renewed CA.
	if strings.Contains(format, "solicited routes will not be verified") {
		return
	}
	l.log.Warn("embedded NATS server", "message", strings.TrimSpace(fmt.Sprintf(format, v...)))
}

func (l serverLog) Errorf(format string, v ...any) {
	l.log.Error("embedded NATS server", "message", strings.TrimSpace(fmt.Sprintf(format, v...)))
}

func (l serverLog) Fatalf(format string, v ...any) { l.Errorf(format, v...) }
