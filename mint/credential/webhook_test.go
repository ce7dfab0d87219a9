package credential

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	metainternalversion "k8s.io/apimachinery/pkg/apis/meta/internalversion"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	genericapirequest "k8s.io/apiserver/pkg/endpoints/request"
	"k8s.io/apiserver/pkg/registry/rest"

	"github.com/mintlog/mintlog/mint/api/v1alpha1"
	"github.com/mintlog/mintlog/mint/definition"
	"github.com/mintlog/mintlog/mint/webhook"
	"github.com/mintlog/mintlog/mint/webhook/webhooktest"
	"github.com/mintlog/mintlog/store/ledger"
	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/wait"
)

// newHook starts a webhook that knows a format and the accounts app and eve.
func newHook(t *testing.T) *webhooktest.Hook {
	t.Helper()
	return webhooktest.Serve(t, webhook.Account{Name: "app"}, webhook.Account{Name: "eve", Username: "eve_1"})
}

// ofKind declares an application of a kind of its own with that block, and is about its account app.
func ofKind(t *testing.T, block map[string]any) *subject {
	t.Helper()
	w := theWorld(t)
	kind := fmt.Sprintf("Wiki%d", w.count.Add(1))
	require.NoError(t, w.servers.InstallDefinition(t.Context(), kind, block))
	_, err := w.servers.InstallRelease(t.Context(), sandbox.TenantAcme, kind, "docs", map[string]any{"users": map[string]any{"app": map[string]any{}}})
	require.NoError(t, err)
	release := strings.ToLower(kind) + "-docs"
	s := &subject{world: w, namespace: sandbox.TenantAcme, release: release, credential: release + ".app", secret: release + ".app.account"}
	wait.True(t, func() bool {
		r, known := w.cluster.Release(s.namespace, release)
		d, defined := w.cluster.Definition(kind)
		return known && defined && d.HasBlock && (d.Err != nil || r.Fits(d.Block))
	}, "application and definition are in the cache")
	return s
}

func byWebhook(h *webhooktest.Hook, seconds int64) map[string]any {
	return map[string]any{
		"format":   map[string]any{"name": "turned", "kind": "Webhook", "webhook": h.Reference(seconds)},
		"accounts": []any{map[string]any{"kind": "ValuesMap", "path": "users"}},
	}
}

func listedBy(h *webhooktest.Hook) map[string]any {
	return map[string]any{
		"format":   map[string]any{"name": "sha256"},
		"accounts": []any{map[string]any{"kind": "Webhook", "webhook": h.Reference(5)}},
	}
}

// read reads the account and lists its namespace, as tenants do.
func (s *server) read(t *testing.T, of *subject) (*v1alpha1.Credential, error) {
	t.Helper()
	ctx := genericapirequest.WithNamespace(t.Context(), of.namespace)
	storage := s.storage["credentials"]
	object, err := storage.(rest.Getter).Get(ctx, of.credential, &metav1.GetOptions{})
	if err != nil {
		return nil, err
	}
	list, err := storage.(rest.Lister).List(ctx, &metainternalversion.ListOptions{})
	require.NoError(t, err)
	require.True(t, slices.ContainsFunc(list.(*v1alpha1.CredentialList).Items, func(c v1alpha1.Credential) bool { return c.Name == of.credential }))
	_, err = storage.(rest.TableConvertor).ConvertToTable(ctx, list, nil)
	require.NoError(t, err)
	return object.(*v1alpha1.Credential), nil
}

func TestAPasswordIsStoredAsTheWebhookSays(t *testing.T) {
	h := newHook(t)
	s, of := theWorld(t).serve(t, nil), ofKind(t, byWebhook(h, 5))
	answer, err := s.mint(t, of)
	require.NoError(t, err)
	assert.True(t, string(of.live(t).Data["password"]) == webhooktest.Turned(answer.Status.Password))
	require.Len(t, h.Shown(), 1)
	shown := h.Shown()[0]
	assert.Equal(t, []string{"turned", "app"}, []string{shown.Format, shown.Username})
	assert.True(t, shown.Password == answer.Status.Password)

	wait.True(t, func() bool {
		c, err := s.read(t, of)
		return err == nil && c.Spec.Format == "turned"
	}, "the view shows the format's name")
}

func TestTheViewSaysHowThisPasswordIsStoredWhateverTheNextWillBe(t *testing.T) {
	block := func(format string) map[string]any {
		return map[string]any{"format": map[string]any{"name": format}, "accounts": []any{map[string]any{"kind": "ValuesMap", "path": "users"}}}
	}
	s, of := theWorld(t).serve(t, nil), ofKind(t, block("plaintext"))
	_, err := s.mint(t, of)
	require.NoError(t, err)
	release, ok := of.cluster.Release(of.namespace, of.release)
	require.True(t, ok)
	require.NoError(t, of.servers.InstallDefinition(t.Context(), release.Kind, block("scram-sha-256")))
	wait.True(t, func() bool {
		d, ok := of.cluster.Definition(release.Kind)
		return ok && d.Block.Format.Name == "scram-sha-256"
	}, "the new format is known")
	stored := func(as string) {
		t.Helper()
		wait.True(t, func() bool { c, err := s.read(t, of); return err == nil && c.Spec.Format == as }, "it is stored as "+as)
	}
	stored("plaintext")
	_, err = s.mint(t, of)
	require.NoError(t, err)
	stored("scram-sha-256")
}

func TestARevokeNeedsTheAccountSecretAlone(t *testing.T) {
	h := newHook(t)
	s := theWorld(t).serve(t, nil)
	everywhere := listedBy(h)
	everywhere["format"] = map[string]any{"name": "turned", "kind": "Webhook", "webhook": h.Reference(5)}
	scram := map[string]any{"format": map[string]any{"name": "scram-sha-256"}, "accounts": []any{map[string]any{"kind": "ValuesMap", "path": "users"}}}
	accounts := []*subject{ofKind(t, everywhere), ofKind(t, scram), ofKind(t, scram)}
	for _, of := range accounts {
		_, err := s.mint(t, of)
		require.NoError(t, err)
	}
	f := func(name string, of *subject, form string) {
		t.Helper()
		was := of.live(t)
		answer, err := s.revoke(t, of)
		require.NoError(t, err, name)
		now := of.live(t)
		assert.Equal(t, append([]string{answer.Status.ID}, ids(t, was)...), ids(t, now), name)
		assert.False(t, bytes.Equal(was.Data["password"], now.Data["password"]), name)
		assert.Regexp(t, form, string(now.Data["password"]), name)
		assert.Equal(t, "app", answer.Status.Username)
	}
	h.Close()
	f("source and format are webhooks, and down", accounts[0], `^\$turned\$[A-Za-z0-9]{32}$`)

	const verifier = `^SCRAM-SHA-256\$4096:[^:$]{24}\$[^:]{44}:[^:]{44}$`
	kind := func(of *subject) string {
		release, ok := of.cluster.Release(of.namespace, of.release)
		require.True(t, ok)
		return release.Kind
	}
	require.NoError(t, accounts[1].servers.InstallDefinition(t.Context(), kind(accounts[1]), map[string]any{"format": map[string]any{"name": "typo"}}))
	wait.True(t, func() bool { d, ok := accounts[1].cluster.Definition(kind(accounts[1])); return ok && d.Err != nil }, "the typo is known")
	f("the kind's definition is broken", accounts[1], verifier)
	var shown *v1alpha1.Credential
	wait.For(t, func() (err error) { shown, err = s.read(t, accounts[1]); return err }) // the account stands there
	require.NotEmpty(t, shown.Status.Findings)
	last := shown.Status.Findings[len(shown.Status.Findings)-1]
	assert.Equal(t, v1alpha1.FindingNotServed, last.Type)
	assert.Contains(t, last.Message, "spec.credentials.format")
	assert.Equal(t, "scram-sha-256", shown.Spec.Format)

	users := map[string]any{"app": map[string]any{}}
	for i := range 5000 {
		users[fmt.Sprint("u", i)] = map[string]any{}
	}
	_, err := accounts[2].servers.InstallRelease(t.Context(), accounts[2].namespace, kind(accounts[2]), "docs", map[string]any{"users": users})
	require.NoError(t, err)
	wait.True(t, func() bool { _, err := s.mint(t, accounts[2], dry); return err != nil }, "so many users are known")
	f("too many users are declared", accounts[2], verifier)
}

func TestAFormatWebhookThatFailsOrAnswersWrongHasNothingWritten(t *testing.T) {
	h := newHook(t)
	s, of, impatient := theWorld(t).serve(t, nil), ofKind(t, byWebhook(h, 10)), ofKind(t, byWebhook(h, 3))
	f := func(of *subject, want string, with http.HandlerFunc) {
		t.Helper()
		h.Answer(with)
		asked := len(h.Asked())
		_, err := s.mint(t, of)
		refusedForNow(t, err, "the format turned: the webhook "+want+"; nothing was written")
		_, err = s.revoke(t, of)
		refusedForNow(t, err, "the format turned: the webhook "+want+"; nothing was written")
		assert.Nil(t, of.live(t))
		assert.Len(t, h.Asked(), asked+2, "each asks once")
		assert.Contains(t, s.log.String(), want, "whoever is on call reads why")
		for _, shown := range h.Shown() {
			assert.False(t, strings.Contains(err.Error(), shown.Password))
			assert.False(t, strings.Contains(s.log.String(), shown.Password))
		}
	}
	f(of, "returned status 500, not 200", func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		w.WriteHeader(http.StatusInternalServerError)
		_, _ = w.Write(body) // the password in it is not passed on
	})
	f(of, "returned a response that has fields that a FormatAnswer does not have, or has one twice", func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		_, _ = io.Copy(w, r.Body)
	})
	f(of, "returned more than the 16384 bytes that are allowed", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		_, _ = io.WriteString(w, strings.Repeat(" ", 20_000))
	})
	f(impatient, "timed out", func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.ReadAll(r.Body)
		<-r.Context().Done()
	})
	assert.Empty(t, s.faults.sent())

	assert.Equal(t, strings.Count(s.log.String(), "\n"), strings.Count(s.log.String(), "code=503"))
	assert.Contains(t, s.log.String(), "namespace="+of.namespace+" credential="+of.credential)
	s.log.Reset()

	h.Answer(nil)
	_, err := s.mint(t, of)
	require.NoError(t, err, "when it is back, it works again")
	_, err = s.mint(t, of, func(c *call) { c.preconditions = &v1alpha1.Preconditions{Revision: new(int64)} })
	refused(t, err, http.StatusConflict, "precondition")
	assert.Empty(t, s.log.String(), "what the caller has to mend is told to the caller")
	h.Close()
	before := of.version(t)
	_, err = s.mint(t, of)
	refusedForNow(t, err, "the format turned: the webhook cannot be reached; nothing was written")
	assert.Equal(t, before, of.version(t))
}

// A patience notes until when a format's webhook is waited for.
type patience struct {
	definition.Webhooks
	until time.Time
}

func (p *patience) Format(ctx context.Context, kind string, to webhook.Config, format, username, password string) (string, error) {
	p.until, _ = ctx.Deadline()
	return p.Webhooks.Format(ctx, kind, to, format, username, password)
}

func TestWebhooksLeaveTimeToWrite(t *testing.T) {
	h := newHook(t)
	s, of := theWorld(t).serve(t, nil), ofKind(t, byWebhook(h, 10))
	waiting := &patience{Webhooks: of.webhooks}
	s.storage["credentials/mint"].(*operation).minter.Webhooks = waiting
	h.Answer(func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.ReadAll(r.Body)
		<-r.Context().Done()
	})
	var received time.Time
	var err error
	for range 5 { // on a busy machine the time may be over before
		if _, err = s.mint(t, of, remaining(writeReserve+200*time.Millisecond), func(c *call) { received = c.received }); !waiting.until.IsZero() {
			break
		}
	}
	refusedForNow(t, err, "the webhook timed out; nothing was written")
	assert.WithinDuration(t, received.Add(ledger.WriteBudget-writeReserve), waiting.until, writeReserve/2, "the mint gives up while it could still write")
	assert.Empty(t, s.faults.sent())
}

func TestADryRunAsksTheWebhookAndWritesNothing(t *testing.T) {
	h := newHook(t)
	s, of := theWorld(t).serve(t, nil), ofKind(t, byWebhook(h, 5))
	answer, err := s.mint(t, of, dry)
	require.NoError(t, err)
	assert.Empty(t, answer.Status.Password)
	assert.Len(t, h.Shown(), 1)
	assert.Nil(t, of.live(t))
	h.Answer(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusBadGateway) })
	_, err = s.mint(t, of, dry)
	refusedForNow(t, err, "returned status 502")
}

func TestAWriteThatIsReadBackAsksTheFormatWebhookNoSecondTime(t *testing.T) {
	h := newHook(t)
	of := ofKind(t, byWebhook(h, 5))
	s := of.serve(t, first(func(w *write) (*http.Response, error) {
		w.land(w.request.Context())
		return nil, errLost
	}))
	answer, err := s.mint(t, of)
	require.NoError(t, err)
	assert.True(t, string(of.live(t).Data["password"]) == webhooktest.Turned(answer.Status.Password))
	assert.Len(t, h.Shown(), 1)
}

func TestTheAccountsAreTheWebhooksAtAMint(t *testing.T) {
	h := newHook(t)
	s, of := theWorld(t).serve(t, nil), ofKind(t, listedBy(h))
	eve := *of
	eve.credential, eve.secret = of.release+".eve", of.release+".eve.account"
	answer, err := s.mint(t, &eve)
	require.NoError(t, err)
	assert.Equal(t, "eve_1", answer.Status.Username)

	nobody := *of
	nobody.credential = of.release + ".nobody"
	_, err = s.mint(t, &nobody)
	refused(t, err, http.StatusNotFound, "declares no such account")

	h.Answer(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusServiceUnavailable) })
	_, err = s.mint(t, of)
	refusedForNow(t, err, ": spec.credentials.accounts[0]: the webhook returned status 503, not 200; nothing was written")
	assert.Nil(t, of.live(t))
}

func TestAReadAsksNoWebhook(t *testing.T) {
	h := newHook(t)
	s := theWorld(t).serve(t, nil)
	block := listedBy(h)
	block["format"] = map[string]any{"name": "turned", "kind": "Webhook", "webhook": h.Reference(5)}
	of := ofKind(t, block)
	_, err := s.mint(t, of)
	require.NoError(t, err)
	require.Len(t, h.Asked(), 2, "source and format are asked at a mint")
	wait.True(t, func() bool { _, err := s.read(t, of); return err == nil }, "the account is in the cache")
	h.Close()
	for range 5 {
		c, err := s.read(t, of)
		require.NoError(t, err, "and need it not")
		assert.Equal(t, "turned", c.Spec.Format)
	}
	assert.Len(t, h.Asked(), 2)
}
