package serve

import (
	"context"
	"crypto/ed25519"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nkeys"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes/fake"

	"github.com/mintlog/mintlog/store/archive"
	"github.com/mintlog/mintlog/store/gap"
	"github.com/mintlog/mintlog/store/stream"
	"github.com/mintlog/mintlog/test/framework/auditlog"
	"github.com/mintlog/mintlog/test/framework/need"
	"github.com/mintlog/mintlog/test/framework/output"
	"github.com/mintlog/mintlog/test/framework/wait"
)

var streamUsers = []string{"mint", "ingest", "projector", "archiver"}

// A streamFixture has the Secrets of the built-in stream, each mounted in a directory of its own.
type streamFixture struct {
	t       *testing.T
	options CertificateOptions
	now     time.Time
	root    string
	flags   streamServerFlags
}

func newStreamFixture(t *testing.T) *streamFixture {
	f := &streamFixture{t: t, root: t.TempDir(), now: time.Now()}
	client := fake.NewClientset()
	for _, name := range append([]string{"ca", "tls", "users", "peer"}, streamUsers...) {
		require.NoError(t, client.Tracker().Add(&corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: "mintlog", Name: "mintlog-stream-" + name}}))
	}
	f.options = CertificateOptions{Client: client, Namespace: "mintlog", Now: func() time.Time { return f.now }}
	free, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	require.NoError(t, free.Close())
	f.flags = streamServerFlags{address: free.Addr().String(), certFile: f.file("tls", "tls.crt"), keyFile: f.file("tls", "tls.key"), usersFile: f.file("users", "users.json")}
	f.flags.storage.State = t.TempDir()
	return f
}

func (f *streamFixture) file(secret, key string) string {
	return filepath.Join(f.root, "mintlog-stream-"+secret, key)
}

// generate runs stream-keys and updates the mounts.
func (f *streamFixture) generate() []string {
	updated, err := ensureStreamKeys(f.t.Context(), f.options, streamUsers)
	require.NoError(f.t, err)
	secrets, err := f.options.Client.CoreV1().Secrets("mintlog").List(f.t.Context(), metav1.ListOptions{})
	require.NoError(f.t, err)
	for _, secret := range secrets.Items {
		require.NoError(f.t, os.MkdirAll(filepath.Join(f.root, secret.Name), 0o700))
		for key, value := range secret.Data {
			require.NoError(f.t, os.WriteFile(filepath.Join(f.root, secret.Name, key), value, 0o600))
		}
	}
	return updated
}

func (f *streamFixture) serve() (stop func()) {
	p := newRuntime(slog.LevelError)
	parts, err := f.flags.parts(f.t.Context(), p)
	require.NoError(f.t, err)
	ctx, cancel := context.WithCancel(f.t.Context())
	done := make(chan error)
	go func() { done <- p.run(ctx, parts) }()
	return func() {
		cancel()
		assert.NoError(f.t, <-done)
		assert.NoError(f.t, p.Close())
	}
}

func (f *streamFixture) url() string {
	_, port, _ := net.SplitHostPort(f.flags.address)
	return "tls://localhost:" + port
}

func (f *streamFixture) open(o stream.Options) *stream.Stream {
	o.Log = output.Logger(f.t)
	s, err := stream.Open(f.t.Context(), o)
	require.NoError(f.t, err)
	f.t.Cleanup(func() { assert.NoError(f.t, s.Close()) })
	return s
}

func (f *streamFixture) as(user string) *stream.Stream {
	return f.open(stream.Options{URL: f.url(), NKeyFile: f.file(user, "nkey"), CAFile: f.file(user, "ca.crt"), Existing: true})
}

// awaitWaiting waits until a consumer has that many messages left. NATS counts a message only after it has acknowledged the publish.
func (f *streamFixture) awaitWaiting(count int, s *stream.Stream, consumer stream.Consumer) {
	wait.Equal(f.t, count, func() int {
		_, waiting, err := s.Progress(f.t.Context(), consumer)
		require.NoError(f.t, err)
		return waiting
	})
}

func TestStreamServer(t *testing.T) {
	need.Time(t)
	events := auditlog.Mints(time.Now(), 0, 3)

	t.Run("shares its directory with mode all", func(t *testing.T) {
		f := newStreamFixture(t)
		f.generate()
		private := f.open(stream.Options{Directory: f.flags.storage.Directory()})
		require.NoError(t, private.Publish(t.Context(), events[:1]))
		require.NoError(t, private.Close())

		ingest := f.as("ingest") // before the server has started
		require.Error(t, ingest.Publish(t.Context(), events[1:]))
		stop := f.serve()
		wait.For(t, func() error { return ingest.Publish(t.Context(), events[1:]) })
		f.awaitWaiting(3, f.as("projector"), stream.ProjectorEvents)
		stop()
		f.awaitWaiting(3, f.open(stream.Options{Directory: f.flags.storage.Directory()}), stream.ArchiverEvents)
	})

	t.Run("admits only its users, with their permissions", func(t *testing.T) {
		f := newStreamFixture(t)
		f.generate()
		defer f.serve()()
		stranger, err := nkeys.CreateUser()
		require.NoError(t, err)
		public, err := stranger.PublicKey()
		require.NoError(t, err)
		trust := nats.RootCAs(f.file("mint", "ca.crt"))
		_, err = nats.Connect(f.url(), trust)
		assert.ErrorIs(t, err, nats.ErrAuthorization)
		_, err = nats.Connect(f.url(), trust, nats.Nkey(public, stranger.Sign))
		assert.ErrorIs(t, err, nats.ErrAuthorization)

		for _, user := range []string{"mint", "projector", "archiver"} {
			key, err := nats.NkeyOptionFromSeed(f.file(user, "nkey"))
			require.NoError(t, err)
			conn, err := nats.Connect(f.url(), trust, key, nats.ErrorHandler(func(*nats.Conn, *nats.Subscription, error) {}))
			require.NoError(t, err)
			assert.True(t, conn.TLSRequired())
			require.NoError(t, conn.Publish("mintlog.v1.events.shop.orders.mint", []byte("{}")))
			require.NoError(t, conn.Flush())
			assert.ErrorIs(t, conn.LastError(), nats.ErrPermissionViolation, user)
			conn.Close()
		}
	})

	t.Run("records the gaps that the archiver requests", func(t *testing.T) {
		t.Parallel() // it waits for the server's next check
		f := newStreamFixture(t)
		f.generate()
		defer f.serve()()
		ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
		defer cancel()
		lost := gap.Gap{Source: gap.Archive + "events", Reason: "too long", From: f.now.Add(-time.Minute), Until: f.now, FoundAt: f.now}
		require.NoError(t, f.as("archiver").RecordArchiveGap(ctx, lost, func(context.Context) ([]byte, uint64, error) { return []byte("{}"), 0, nil }))
	})

	t.Run("keeps nothing for an archiver that does not exist", func(t *testing.T) {
		f := newStreamFixture(t)
		f.generate()
		f.flags.noArchive = true
		defer f.serve()()
		ingest := f.as("ingest")
		require.NoError(t, ingest.Publish(t.Context(), events))
		f.awaitWaiting(0, ingest, stream.ArchiverEvents)
		f.awaitWaiting(3, ingest, stream.ProjectorEvents)
	})

	t.Run("serves a renewed certificate without a restart", func(t *testing.T) {
		f := newStreamFixture(t)
		f.now = time.Now().Add(-servingLife - time.Hour)
		f.generate()
		require.Empty(t, f.generate())
		defer f.serve()()
		ingest := f.as("ingest")
		wait.True(t, func() bool {
			err := ingest.Publish(t.Context(), events)
			require.Error(t, err)
			return strings.Contains(err.Error(), "expired")
		})
		f.now = time.Now()
		require.Equal(t, []string{"secret mintlog-stream-tls"}, f.generate())
		wait.For(t, func() error { return ingest.Publish(t.Context(), events) })
	})

	t.Run("gives a replaced CA to every user", func(t *testing.T) {
		f := newStreamFixture(t)
		f.generate()
		emptied := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Name: "mintlog-stream-ca"}}
		_, err := f.options.Client.CoreV1().Secrets("mintlog").Update(t.Context(), emptied, metav1.UpdateOptions{})
		require.NoError(t, err)
		f.generate()
		defer f.serve()()
		for _, user := range streamUsers {
			key, err := nats.NkeyOptionFromSeed(f.file(user, "nkey"))
			require.NoError(t, err)
			conn, err := nats.Connect(f.url(), key, nats.RootCAs(f.file(user, "ca.crt")))
			require.NoError(t, err, user)
			conn.Close()
		}
	})

	t.Run("rejects a wrong users file", func(t *testing.T) {
		f := newStreamFixture(t)
		f.generate()
		seed, key, err := ensureNKey(nil)
		require.NoError(t, err)
		for text, message := range map[string]string{
			`{}`:                               "must be a JSON object",
			`{"nobody": "` + key + `"}`:        "must be a user of accounts.conf",
			`{"mint": "` + string(seed) + `"}`: "must have a public user nkey",
			`{"mint": "` + key + `", "ingest": "` + key + `"}`: "must have different keys",
		} {
			require.NoError(t, os.WriteFile(f.flags.usersFile, []byte(text), 0o600))
			_, err := f.flags.parts(t.Context(), newRuntime(slog.LevelError))
			require.ErrorContains(t, err, message)
			assert.NotContains(t, err.Error(), string(seed))
		}
	})
}

func TestSigningKeyImport(t *testing.T) {
	file := filepath.Join(t.TempDir(), "archive.key")
	generated, err := importOrGenerateKey(file)
	require.NoError(t, err)
	assert.Len(t, generated, ed25519.PrivateKeySize)
	require.NoFileExists(t, file)

	existing, err := archive.OpenKey(file)
	require.NoError(t, err)
	imported, err := importOrGenerateKey(file)
	require.NoError(t, err)
	assert.True(t, existing.Equal(imported))

	require.NoError(t, os.WriteFile(file, []byte("damaged"), 0o600))
	_, err = importOrGenerateKey(file)
	assert.ErrorContains(t, err, "must be a private key")
}
