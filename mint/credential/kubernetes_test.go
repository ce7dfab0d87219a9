package credential

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/uuid"
	"k8s.io/apiserver/pkg/audit"
	"k8s.io/apiserver/pkg/authentication/user"
	genericapirequest "k8s.io/apiserver/pkg/endpoints/request"
	"k8s.io/apiserver/pkg/registry/rest"
	"k8s.io/client-go/kubernetes"
	clientrest "k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"

	"github.com/mintlog/mintlog/mint/accountsecret"
	"github.com/mintlog/mintlog/mint/api/v1alpha1"
	"github.com/mintlog/mintlog/mint/informers"
	"github.com/mintlog/mintlog/mint/webhook"
	"github.com/mintlog/mintlog/store/ledger"
	"github.com/mintlog/mintlog/test/framework/need"
	"github.com/mintlog/mintlog/test/framework/postgres"
	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/suite"
	"github.com/mintlog/mintlog/test/framework/wait"
)

func TestMain(m *testing.M) { suite.Main(m, 0) }

// A world is a kube-apiserver, and what the mint server knows of it.
type world struct {
	limits   accountsecret.Limits // of the servers that are made next, as is the witness
	witness  *Witness
	servers  *sandbox.Sandbox
	admin    kubernetes.Interface
	mint     *clientrest.Config
	cluster  *informers.Cluster
	watches  *gate
	webhooks *webhook.Clients
	unwatch  context.CancelFunc
	running  sync.WaitGroup
	count    atomic.Int64
}

func (w *world) Stop() error {
	w.unwatch()
	w.running.Wait()
	return w.servers.Stop()
}

// sharedWorld starts the real servers, and the mint server's caches, when the first test asks for them.
var sharedWorld = suite.Share(func(ctx context.Context) (w *world, err error) {
	w = &world{}
	if w.servers, err = sandbox.Start(ctx, sandbox.Options{Apiservers: 1}); err != nil {
		return nil, err
	}
	w.admin = w.servers.Kubernetes(sandbox.ClusterAdmin, 0)
	if err := w.servers.LayDefinition(ctx); err != nil {
		return nil, err
	}
	file, err := w.servers.ServiceAccountKubeconfig(ctx, "mint", 0)
	if err != nil {
		return nil, err
	}
	if w.mint, err = clientcmd.BuildConfigFromFlags("", file); err != nil {
		return nil, err
	}
	w.mint.QPS = -1
	config := clientrest.CopyConfig(w.mint)
	w.watches = &gate{}
	config.Wrap(func(next http.RoundTripper) http.RoundTripper { return &gated{next: next, gate: w.watches} })
	if w.cluster, err = informers.New(informers.Options{Config: config, Log: slog.New(slog.DiscardHandler)}); err != nil {
		return nil, err
	}
	w.webhooks = webhook.New(webhook.Options{})
	watching, unwatch := context.WithCancel(ctx)
	w.unwatch = unwatch
	w.running.Go(func() { _ = w.cluster.Run(watching) }) // it ends with its context and has no other error
	syncing, cancel := context.WithTimeout(watching, 2*time.Minute)
	defer cancel()
	return w, w.cluster.WaitForSync(syncing)
})

// freeze keeps the mint server's caches as they are until the test ends.
func (w *world) freeze(t *testing.T) {
	w.watches.Lock()
	t.Cleanup(w.watches.Unlock)
}

// A gate holds back, while it is locked, what kube-apiserver sends. It counts what is asked.
type gate struct {
	sync.RWMutex
	asked atomic.Int64 // requests, but for watches that go on
}

type gated struct {
	next http.RoundTripper
	gate *gate
}

func (g *gated) RoundTrip(r *http.Request) (*http.Response, error) {
	answer, err := g.next.RoundTrip(r)
	if r.URL.Query().Get("watch") == "" {
		g.gate.asked.Add(1)
	}
	if err == nil {
		answer.Body = &gatedBody{ReadCloser: answer.Body, gate: g.gate}
	}
	return answer, err
}

type gatedBody struct {
	io.ReadCloser
	gate *gate
}

func (b *gatedBody) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	b.gate.RLock()
	defer b.gate.RUnlock()
	return n, err
}

// A subject is an account that a test mints.
type subject struct {
	*world
	namespace  string
	release    string
	credential string
	secret     string
}

func theWorld(t *testing.T) *world {
	t.Helper()
	need.Sandbox(t)
	return sharedWorld()
}

// declared declares an account of an application of its own. It has no Secret yet.
func declared(t *testing.T, namespace string) *subject {
	t.Helper()
	w := theWorld(t)
	application := fmt.Sprintf("a%d", w.count.Add(1))
	_, err := w.servers.InstallRelease(t.Context(), namespace, "Postgres", application, map[string]any{
		"users": map[string]any{"app": map[string]any{}},
	})
	require.NoError(t, err)
	release := "postgres-" + application
	s := &subject{world: w, namespace: namespace, release: release, credential: release + ".app", secret: release + ".app.account"}
	wait.True(t, func() bool { _, ok := w.cluster.Release(namespace, release); return ok }, "the application is in the cache")
	return s
}

// seeded declares an account whose Secret stands as the accounts role seeds it, changed by change.
func seeded(t *testing.T, namespace string, change func(*corev1.Secret)) *subject {
	t.Helper()
	s := declared(t, namespace)
	s.seed(t, change)
	wait.True(t, func() bool {
		_, err := s.cluster.AccountSecret(t.Context(), s.namespace, s.secret)
		return err == nil
	}, "the account Secret is in the cache")
	return s
}

func (s *subject) seed(t *testing.T, change func(*corev1.Secret)) {
	t.Helper()
	release, ok := s.cluster.Release(s.namespace, s.release)
	require.True(t, ok)
	served, ok := s.cluster.Definition("Postgres")
	require.True(t, ok)
	secret := accountsecret.New(release.Identity(), s.secret, "app", served.Block.Labels())
	random := make([]byte, 32)
	_, err := rand.Read(random)
	require.NoError(t, err)
	secret.Data[corev1.BasicAuthPasswordKey] = random
	book := ledger.Ledger{Account: newID(t)}
	book = book.Append(ledger.Entry{ID: newID(t), Operation: ledger.Create, At: time.Now().Add(-time.Minute), Stored: book.StoredDigest("", random), Format: "scram-sha-256"})
	secret.Annotations = map[string]string{ledger.Annotation: book.Encode(), ledger.OriginAnnotation: ledger.Create.Origin()}
	if change != nil {
		change(secret)
	}
	_, err = s.admin.CoreV1().Secrets(s.namespace).Create(t.Context(), secret, metav1.CreateOptions{})
	require.NoError(t, err)
}

func newID(t *testing.T) string {
	t.Helper()
	id, err := ledger.NewID(rand.Reader)
	require.NoError(t, err)
	return id
}

// live is the account's Secret, nil if there is none.
func (s *subject) live(t *testing.T) *corev1.Secret {
	t.Helper()
	secret, err := s.admin.CoreV1().Secrets(s.namespace).Get(t.Context(), s.secret, metav1.GetOptions{})
	if apierrors.IsNotFound(err) {
		return nil
	}
	require.NoError(t, err)
	return secret
}

func (s *subject) version(t *testing.T) string {
	t.Helper()
	return resourceVersion(s.live(t))
}

// entries are the ids in the account's ledger, newest first.
func (s *subject) entries(t *testing.T) []string {
	t.Helper()
	return ids(t, s.live(t))
}

func ids(t *testing.T, secret *corev1.Secret) []string {
	t.Helper()
	ids := []string{}
	if secret == nil {
		return ids
	}
	book, err := ledger.Parse(secret.Annotations[ledger.Annotation])
	require.NoError(t, err)
	for _, e := range book.Entries {
		ids = append(ids, e.ID)
	}
	return ids
}

func (s *subject) annotate(t *testing.T, key, value string) {
	t.Helper()
	patch, err := json.Marshal(map[string]any{"metadata": map[string]any{"annotations": map[string]any{key: value}}})
	require.NoError(t, err)
	_, err = s.admin.CoreV1().Secrets(s.namespace).Patch(t.Context(), s.secret, types.MergePatchType, patch, metav1.PatchOptions{})
	require.NoError(t, err)
}

func (s *subject) remove(t *testing.T) {
	t.Helper()
	require.NoError(t, s.admin.CoreV1().Secrets(s.namespace).Delete(t.Context(), s.secret, metav1.DeleteOptions{}))
}

// tookEffect checks that the answer is a mint's that stands in the ledger on top of what was there before, and that the
// Secret holds its password.
func (s *subject) tookEffect(t *testing.T, answer *v1alpha1.CredentialMint, err error, before []string) {
	t.Helper()
	require.NoError(t, err)
	live := s.live(t)
	require.NotNil(t, live)
	require.Equal(t, append([]string{answer.Status.ID}, before...), ids(t, live))
	s.holds(t, live, answer)
}

// holds checks that the Secret holds the answer's password, and that the newest entry says so. It prints neither.
func (s *subject) holds(t *testing.T, secret *corev1.Secret, answer *v1alpha1.CredentialMint) {
	t.Helper()
	book, err := ledger.Parse(secret.Annotations[ledger.Annotation])
	require.NoError(t, err)
	newest := book.Newest()
	assert.Equal(t, answer.Status.Revision, newest.Revision)
	assert.Equal(t, ledger.Mint, newest.Operation)
	assert.Equal(t, "Minted", secret.Annotations[ledger.OriginAnnotation])
	assert.True(t, newest.Stored == book.StoredDigest(newest.AuditID, secret.Data["password"]), "the newest entry commits to the stored form")
	assert.True(t, answer.Status.Password != "" && postgres.Opens(answer.Status.Password, string(secret.Data["password"])), "the Secret holds the password that was answered")
}

// A server is a mint server whose way to kube-apiserver has a fault.
type server struct {
	storage map[string]rest.Storage
	faults  *faults
	log     bytes.Buffer
}

// serve makes a mint server; without a fault, nil, its way is clear.
func (w *world) serve(t *testing.T, f fault) *server {
	t.Helper()
	return w.serveAt(t, f, time.Now)
}

// serveAt makes a mint server with a clock of its own.
func (w *world) serveAt(t *testing.T, f fault, now func() time.Time) *server {
	t.Helper()
	s := &server{faults: &faults{fault: f}}
	config := clientrest.CopyConfig(w.mint)
	config.AcceptContentTypes = "application/vnd.kubernetes.protobuf,application/json"
	config.ContentType = "application/vnd.kubernetes.protobuf"
	config.Wrap(func(next http.RoundTripper) http.RoundTripper { s.faults.next = next; return s.faults })
	client, err := kubernetes.NewForConfig(config)
	require.NoError(t, err)
	s.storage = New(Options{
		Cluster: w.cluster, Limits: w.limits, Witness: w.witness, Client: client.CoreV1(), Webhooks: w.webhooks, Random: rand.Reader, Now: now, Retention: time.Hour,
		Log: slog.New(slog.NewTextHandler(&s.log, nil)), Registerer: prometheus.NewRegistry(),
	})
	return s
}

// A call is a request as kube-apiserver hands it on.
type call struct {
	context       context.Context
	auditID       string
	received      time.Time
	dryRun        bool
	preconditions *v1alpha1.Preconditions
}

func newCall(t *testing.T, changes []func(*call)) call {
	// A machine that stands still for a while spends no budget where that is not what is tested.
	c := call{context: t.Context(), auditID: string(uuid.NewUUID()), received: time.Now().Add(40 * time.Second)}
	for _, change := range changes {
		change(&c)
	}
	return c
}

// remaining leaves that much of the budget.
func remaining(d time.Duration) func(*call) {
	return func(c *call) { c.received = time.Now().Add(d - ledger.WriteBudget) }
}

func dry(c *call) { c.dryRun = true }

func (c call) incoming(namespace string) (context.Context, *metav1.CreateOptions) {
	ctx := genericapirequest.WithUser(genericapirequest.WithNamespace(c.context, namespace), &user.DefaultInfo{Name: "jane"})
	options := &metav1.CreateOptions{}
	if c.dryRun {
		options.DryRun = []string{metav1.DryRunAll}
	}
	ctx = audit.WithAuditContext(genericapirequest.WithReceivedTimestamp(ctx, c.received))
	audit.WithAuditID(ctx, types.UID(c.auditID))
	return ctx, options
}

func (s *server) mint(t *testing.T, of *subject, changes ...func(*call)) (*v1alpha1.CredentialMint, error) {
	t.Helper()
	c := newCall(t, changes)
	ctx, options := c.incoming(of.namespace)
	answer, err := s.storage["credentials/mint"].(rest.NamedCreater).Create(ctx, of.credential,
		&v1alpha1.CredentialMint{Spec: v1alpha1.MintSpec{Preconditions: c.preconditions}}, nil, options)
	if err != nil {
		return nil, err
	}
	return answer.(*v1alpha1.CredentialMint), nil
}

// mintWithin mints with so much of the budget left, again if that was over before a write was sent.
func (s *server) mintWithin(t *testing.T, left time.Duration, of *subject, changes ...func(*call)) (answer *v1alpha1.CredentialMint, err error) {
	t.Helper()
	for range 5 {
		if answer, err = s.mint(t, of, append([]func(*call){remaining(left)}, changes...)...); len(s.faults.sent()) > 0 {
			break
		}
	}
	return answer, err
}

func (s *server) revoke(t *testing.T, of *subject, changes ...func(*call)) (*v1alpha1.CredentialRevoke, error) {
	t.Helper()
	c := newCall(t, changes)
	ctx, options := c.incoming(of.namespace)
	answer, err := s.storage["credentials/revoke"].(rest.NamedCreater).Create(ctx, of.credential,
		&v1alpha1.CredentialRevoke{Spec: v1alpha1.RevokeSpec{Preconditions: c.preconditions}}, nil, options)
	if err != nil {
		return nil, err
	}
	return answer.(*v1alpha1.CredentialRevoke), nil
}

// A fault decides what becomes of the n-th write of a Secret; the first is 1.
type fault func(n int, w *write) (*http.Response, error)

// A write is a request of the mint server that writes a Secret.
type write struct {
	request *http.Request
	body    []byte
	next    http.RoundTripper
}

// send sends it on; it may be sent again.
func (w *write) send() (*http.Response, error) {
	return w.sendAs(w.request.Context(), bytes.NewReader(w.body))
}

func (w *write) sendAs(ctx context.Context, body io.Reader) (*http.Response, error) {
	r := w.request.Clone(ctx)
	r.Body, r.GetBody = io.NopCloser(body), nil
	return w.next.RoundTrip(r)
}

// land sends it on and loses the answer. It returns whether it was stored.
func (w *write) land(ctx context.Context) bool {
	answer, err := w.sendAs(ctx, bytes.NewReader(w.body))
	if err != nil {
		return false
	}
	_ = answer.Body.Close()
	return answer.StatusCode == http.StatusOK || answer.StatusCode == http.StatusCreated
}

var errLost = fmt.Errorf("read tcp: %w", syscall.ECONNRESET)

// faults is the way of a mint server to kube-apiserver.
type faults struct {
	next  http.RoundTripper
	fault fault
	blind atomic.Int32 // so many reads fail
	asked atomic.Int64

	mu     sync.Mutex
	writes []*write
}

func (f *faults) RoundTrip(r *http.Request) (*http.Response, error) {
	f.asked.Add(1)
	if r.Method == http.MethodGet {
		if f.blind.Add(-1) >= 0 {
			return nil, errLost
		}
		return f.next.RoundTrip(r)
	}
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return nil, err
	}
	w := &write{request: r, body: body, next: f.next}
	f.mu.Lock()
	f.writes = append(f.writes, w)
	n := len(f.writes)
	f.mu.Unlock()
	if f.fault == nil {
		return w.send()
	}
	return f.fault(n, w)
}

// sent are the writes that the mint server tried.
func (f *faults) sent() []*write {
	f.mu.Lock()
	defer f.mu.Unlock()
	return append([]*write{}, f.writes...)
}

// first has only the first write meet the fault.
func first(f func(*write) (*http.Response, error)) fault {
	return func(n int, w *write) (*http.Response, error) {
		if n == 1 {
			return f(w)
		}
		return w.send()
	}
}

// before does something before the first write goes on its way.
func before(something func()) fault {
	return first(func(w *write) (*http.Response, error) {
		something()
		return w.send()
	})
}

// unsent loses every write before kube-apiserver has it.
func unsent(int, *write) (*http.Response, error) { return nil, errLost }

// answering is a failure as kube-apiserver words it, which a client may be tempted to repeat.
func answering(code int, reason metav1.StatusReason) *http.Response {
	status, err := json.Marshal(metav1.Status{
		TypeMeta: metav1.TypeMeta{Kind: "Status", APIVersion: "v1"},
		Status:   metav1.StatusFailure, Code: int32(code), Reason: reason, Message: "it could not be done",
	})
	if err != nil {
		panic(err) // it has nothing that would not marshal
	}
	return &http.Response{
		StatusCode: code, ProtoMajor: 1, ProtoMinor: 1, ContentLength: int64(len(status)), Body: io.NopCloser(bytes.NewReader(status)),
		Header: http.Header{"Content-Type": {"application/json"}, "Retry-After": {"1"}},
	}
}

// refused checks an error's code and words, and prints its code alone: the words may be what must not be seen.
func refused(t *testing.T, err error, code int32, says string) {
	t.Helper()
	status := statusOf(t, err)
	require.Equal(t, code, status.Code)
	require.True(t, strings.Contains(status.Message, says), "the answer says %q", says)
}

// refusedForNow checks that an error is a 503 that says when to try again.
func refusedForNow(t *testing.T, err error, says string) {
	t.Helper()
	refused(t, err, http.StatusServiceUnavailable, says)
	seconds, ok := apierrors.SuggestsClientDelay(err)
	assert.True(t, ok && seconds > 0, "it has a Retry-After")
}

// leftOpen checks that an error is a 503 that no client repeats by itself, for something may have been written.
func leftOpen(t *testing.T, err error) {
	t.Helper()
	refused(t, err, http.StatusServiceUnavailable, "check the history")
	_, ok := apierrors.SuggestsClientDelay(err)
	assert.False(t, ok, "it has no Retry-After")
}

func statusOf(t *testing.T, err error) metav1.Status {
	t.Helper()
	require.True(t, err != nil, "it is refused")
	status, ok := err.(apierrors.APIStatus)
	require.True(t, ok, "the refusal is one that a client can read")
	return status.Status()
}
