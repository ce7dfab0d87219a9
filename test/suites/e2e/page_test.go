package e2e

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	authenticationv1 "k8s.io/api/authentication/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"

	"github.com/mintlog/mintlog/test/framework/need"
	"github.com/mintlog/mintlog/test/framework/postgres"
	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/sandbox/process"
	"github.com/mintlog/mintlog/test/framework/wait"
)

func TestThePage(t *testing.T) {
	need.Extended(t)
	t.Parallel()
	b := startBrowser(t)
	var password string
	t.Run("ShowsAPasswordOnceByKeyboardAloneAndThenWhoMadeIt", func(t *testing.T) { password = janeMints(t, b) })
	t.Run("TellsWhoMayOnlyLookSo", func(t *testing.T) { othersLook(t, b) })
	t.Run("ReplacesNothingThatSomebodyElseChangedMeanwhile", func(t *testing.T) { somebodyIsFaster(t, b) })
	t.Run("DoesNotAskAgainWhenAnAnswerIsLost", func(t *testing.T) { anAnswerIsLost(t, b) })
	t.Run("ShowsHostileNamesAsText", func(t *testing.T) { namesAreHostile(t, b) })
	t.Run("WritesAPasswordDownAsTheCommandLineDoes", func(t *testing.T) { formsAreTheSame(t, b) })
	t.Run("ShowsWhoChangedWhatAmongManyTenants", func(t *testing.T) { somebodyLooksEverywhere(t, b) })
	t.Run("ListsAgesAndDirectWrites", func(t *testing.T) { listShowsAges(t, b) })
	t.Run("WorksOnADashboardThatAddsTheCallersTokenAlone", func(t *testing.T) { aDashboardHasIt(t, b) })
	t.Run("Overview", func(t *testing.T) { overviewRanksNamespaces(t, b) })
	t.Run("OverviewOrder", func(t *testing.T) { overviewOrdersByState(t, b) })
	t.Run("OverviewPermissions", func(t *testing.T) { overviewFollowsPermissions(t, b) })
	t.Run("OverviewUnreadableNamespace", func(t *testing.T) { overviewShowsUnreadableNamespace(t, b) })
	t.Run("Rotation", func(t *testing.T) { pageShowsARotation(t, b) })
	t.Run("RevokeColor", func(t *testing.T) { revokeIsNotAnAlarm(t, b) })

	assert.NoError(t, chromedp.Cancel(b), "the browser ends in peace, and writes what it keeps")
	require.NotEmpty(t, password)
	for word, want := range map[string]bool{"postgres-browser.app": true, password: false} { // the first was shown, too
		found, err := sandbox.Holding(t.Context(), b.profile, word)
		require.NoError(t, err)
		assert.Equal(t, want, len(found) > 0, "%v: it is in the browser's profile", found)
	}
}

func janeMints(t *testing.T, b *browser) string {
	credential := shared.application(t, "browser")
	w := b.ui(t, sandbox.Jane)
	w.see("h1", "Credentials in tenant-acme")
	assert.Equal(t, w.origin+"#/tenant-acme", evaluate[string](w, `location.href`), "the key is taken out of the address")
	w.picture("list")
	w.choose(credential)
	w.choose("New password")
	w.picture("ask")
	evaluate[bool](w, untilNamed)
	w.choose("Generate password")
	w.see("dialog h2", "The new password of app")
	t.Logf("%d ms after she asked, the history has jane's name", evaluate[int](w, `named`))
	password := evaluate[string](w, `document.querySelector('.secret').innerText`)
	assert.Regexp(t, `^[A-Za-z0-9]{32,}$`, password)
	assert.False(t, evaluate[bool](w, `document.querySelector('.secret').translate`), "a browser that translates sends it away")
	for range 4 {
		w.do(chromedp.KeyEvent(kb.Escape))
	}
	assert.True(t, evaluate[bool](w, fmt.Sprintf(`document.querySelector('dialog[open] .secret')?.innerText === %q`, password)), "Escape closes it")
	logIn(t, credential, password)
	evaluate[string](w, `document.querySelector('.secret').textContent = 'Ex4mp1eEx4mp1eEx4mp1eEx4mp1eEx4m'`) // for the picture
	w.picture("password")
	w.choose("I have saved it")
	w.see(".history li:first-child bdi", "jane")
	w.picture("credential")
	assert.False(t, evaluate[bool](w, fmt.Sprintf(`(document.documentElement.outerHTML + JSON.stringify([localStorage, sessionStorage])).includes(%q)`, password)),
		"the password is still in the page")
	return password
}

// untilNamed has the page promise, as named, how many milliseconds it takes from the next change that is asked for until its
// history shows jane's name behind the dialog.
const untilNamed = `{
	let began = 0;
	document.getElementById('dialog').addEventListener('click', () => { began = performance.now(); }, { once: true });
	window.named = new Promise((resolve) => {
		const eye = new MutationObserver(() => {
			if (document.querySelector('.history li:first-child bdi')?.textContent !== 'jane') return;
			eye.disconnect();
			resolve(Math.round(performance.now() - began));
		});
		eye.observe(document.getElementById('page'), { childList: true, characterData: true, subtree: true });
	});
} true`

// logIn wants the database to let in whoever has the password.
func logIn(t *testing.T, credential, password string) {
	t.Helper()
	assert.True(t, postgres.Opens(password, string(shared.secret(t, credential).Data["password"])))
}

func othersLook(t *testing.T, b *browser) {
	credential := shared.application(t, "looking")
	w := b.ui(t, sandbox.Ivan)
	w.credential(credential)
	w.see("#why", "You do not have permission to change the password. Ask an administrator of tenant-acme.")
	w.see(".history", "the platform")
	assert.Equal(t, 2, evaluate[int](w, `document.querySelectorAll('.actions button:disabled').length`))
	w.picture("looking")

	w = b.ui(t, sandbox.Olga, "-n", acme)
	w.see("h1", "Access denied")
	w.picture("refused")
}

func somebodyIsFaster(t *testing.T, b *browser) {
	credential := shared.application(t, "meanwhile")
	w := b.ui(t, sandbox.TenantRoot, "-n", acme, "--as=jane", "--as-group=tenant-acme-admin")
	w.credential(credential)
	w.press("New password")
	shared.minted(t, call{Person: sandbox.Jane, Path: credential + "/revoke"})
	w.press("Generate password")
	w.see("dialog h2", "Conflicting change")
	w.picture("faster")
	assert.Len(t, shared.ledger(t, credential).Entries, 2, "Create and the revoke")
	w.press("Close")
	w.see(".history li:first-child", "Revoked")
	w.press("Revoke")
	w.do(chromedp.Click(chromedp.CSS("dialog button.danger")))
	w.see(".history li:first-child bdi", "root, acting as jane")
}

func anAnswerIsLost(t *testing.T, b *browser) {
	credential := shared.application(t, "cut")
	w := b.ui(t, sandbox.Jane)
	w.credential(credential)
	w.press("New password")
	w.cut("*/mint?*", func() { w.press("Generate password") })
	w.see("dialog", "The password may have changed. If the history has a new entry, nobody received that password: generate another.")
	w.picture("lost")
	w.press("Close")
	w.see(".history li:first-child", "New password")
	assert.Len(t, shared.ledger(t, credential).Entries, 2, "Create and one Mint")

	w.end()
	w.do(chromedp.Click(chromedp.CSS("nav a")))
	w.see("h1", "The command has ended")
	assert.Zero(t, evaluate[float64](w, `scrollY`), "it is in sight")
	w.picture("ended")
}

func namesAreHostile(t *testing.T, b *browser) {
	credential := shared.application(t, "hostile")
	names := map[string]string{
		`<img src=x onerror="document.title='owned'">`: `"<img src=x onerror=\"document.title='owned'\">"`,
		"jane\u202eenaj":          `"jane\u202eenaj"`,
		strings.Repeat("w", 1024): strings.Repeat("w", 1024),
	}
	for hostile := range names {
		shared.minted(t, call{Person: sandbox.ClusterAdmin, As: hostile, Path: credential + "/revoke"})
		shared.awaitBy(t, credential, hostile, sandbox.ClusterAdmin)
	}
	w := b.ui(t, sandbox.Jane)
	w.credential(credential)
	for _, shown := range names {
		if len(shown) < 200 {
			w.see(".history bdi", shown)
			continue
		}
		w.do(chromedp.Click(chromedp.CSS(".history summary")))
		w.see(".history details[open] > bdi", shown)
		w.do(chromedp.Click(chromedp.CSS(".history summary")))
	}
	assert.False(t, evaluate[bool](w, `document.title === 'owned' || document.querySelector('main img') !== null`))
	w.picture("hostile")
}

func formsAreTheSame(t *testing.T, b *browser) {
	text, err := os.ReadFile(filepath.Join(shared.Root(), "mint", "page", "testdata", "forms.json"))
	require.NoError(t, err)
	wrong := evaluate[[]string](b.ui(t, sandbox.Jane), `import('/forms.js').then(({ forms }) => `+string(text)+`.flatMap((c) => ['uri', 'env', 'pgpass'].filter(
		(f) => forms[f].write(c, c.host) !== c[f]).map((f) => f + ' of ' + c.username + ': ' + forms[f].write(c, c.host))))`)
	assert.Empty(t, wrong)
}

// somebodyLooksEverywhere goes through tenants that are not enrolled, or have nothing, to the view of all.
func somebodyLooksEverywhere(t *testing.T, b *browser) {
	credential := shared.application(t, "byhand-too")
	shared.mint(t, sandbox.Jane, credential)
	shared.awaitBy(t, credential, "jane", "")
	shared.patch(t, credential, aPassword)
	shared.awaitFinding(t, credential, "OutOfBand")
	for i := range 300 {
		_, err := shared.Apply(t.Context(), "", map[string]any{"apiVersion": "v1", "kind": "Namespace", "metadata": map[string]any{"name": fmt.Sprint("many-", i)}})
		require.NoError(t, err)
	}

	w := b.ui(t, sandbox.ClusterAdmin, "-n", "many-7")
	w.see("h1", "many-7 is not enrolled")
	w.picture("stranger")
	evaluate[bool](w, `document.querySelector('.tenant input').select() ?? true`)
	w.do(chromedp.KeyEvent(sandbox.TenantRootNamespace + kb.Enter))
	w.see("h1", "No credentials yet")
	w.picture("nothing")

	t.Logf("an administrator sees the first changes among 300 tenants after %d ms", firstChanges(w))
	w.see(".changes li", credential)
	w.picture("everywhere")

	assert.False(t, evaluate[bool](w, `performance.getEntriesByType('resource').some((r) => r.name.includes('/namespaces/tenant-acme/'))`),
		"an administrator needs only the cluster-wide list")

	evaluate[string](w, `location.hash = '#/tenant-root'`)
	w.cut("*/rolebindings?*mintlog-mint", func() { w.do(chromedp.Reload()) })
	w.see("h1", "No credentials yet")
	w.cut("*/v1alpha1/credentials", func() { evaluate[string](w, `location.hash = '#/*'`) })
	w.see("main [role=status]", "tenants (not enrolled, or access denied)")
	w.do(chromedp.Click(chromedp.CSS("input[type=checkbox]")), chromedp.SendKeys(chromedp.CSS("input[type=search]"), credential))
	w.see("main [role=status]", "One change.")
	assert.Equal(t, credential, evaluate[string](w, `document.activeElement.value`), "the filter keeps the focus while the list changes")
	w.see(".changes li", "Written directly")
	w.do(chromedp.Click(chromedp.CSS(".changes a")))
	w.see(".warning", "bypassing mintlog")
	w.picture("warning")
}

// firstChanges goes to the view of all tenants and returns how many milliseconds it takes until changes stand there.
func firstChanges(w *window) int {
	w.t.Helper()
	return evaluate[int](w, `new Promise((resolve, reject) => {
		const began = performance.now();
		let progress = false;
		const eye = new MutationObserver(() => {
			progress ||= document.querySelector('progress') !== null;
			if (!document.querySelector('.changes li')) return;
			eye.disconnect();
			if (!progress) reject(new Error('nothing said how far it was'));
			resolve(Math.round(performance.now() - began));
		});
		eye.observe(document.body, { childList: true, subtree: true });
		location.hash = '#/*';
	})`)
}

// aDashboardHasIt logs in with the token of the tenant's ServiceAccount, as people do where there is no other login.
func aDashboardHasIt(t *testing.T, b *browser) {
	credential := shared.application(t, "dashboard")
	token, err := shared.Kubernetes(sandbox.ClusterAdmin, 0).CoreV1().ServiceAccounts(acme).CreateToken(t.Context(), acme, &authenticationv1.TokenRequest{}, metav1.CreateOptions{})
	require.NoError(t, err)
	address, logOut := dashboard(t, token.Status.Token)
	w := b.open(t, address+"/credentials#/"+acme)
	w.do(chromedp.WaitReady(chromedp.CSS("#tenants option[value=tenant-of-cozystack]")))
	w.credential(credential)
	w.press("New password")
	w.press("Generate password")
	w.see("dialog h2", "The new password of app")
	logIn(t, credential, evaluate[string](w, `document.querySelector('.secret').innerText`))
	w.press("I have saved it")
	w.see(".history li:first-child bdi", "system:serviceaccount:tenant-acme:tenant-acme")
	logOut()
	evaluate[string](w, `location.hash = '#/tenant-acme'`) // not by its link: a background refresh may already have removed it
	w.see("h1", "You are logged out")
	w.picture("logged-out")
}

// dashboard is a host with the files of `mintlog page`, and with /apis behind a login that adds the caller's token and
// nothing else.
func dashboard(t *testing.T, token string) (address string, logOut func()) {
	t.Helper()
	files, err := process.FreeAddress()
	require.NoError(t, err)
	served, err := shared.Run(t.Context(), "page", shared.Binary(), "page", "--address="+files, "--metrics-address=")
	require.NoError(t, err)
	t.Cleanup(func() { assert.NoError(t, served.Stop()) })
	wait.For(t, func() error { return process.Listens(files)(t.Context()) })

	transport, err := rest.TransportFor(&rest.Config{BearerToken: token, TLSClientConfig: rest.TLSClientConfig{CAData: shared.ServingAuthority().PEM()}})
	require.NoError(t, err)
	to := func(server string, transport http.RoundTripper) http.Handler {
		target, err := url.Parse(server)
		require.NoError(t, err)
		return &httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) { r.SetURL(target) }, Transport: transport}
	}
	api := to(shared.APIServerURL(0), transport)
	var out atomic.Bool
	mux := http.NewServeMux()
	mux.Handle("/credentials/", to("http://"+files, nil))
	mux.Handle("/credentials", to("http://"+files, nil))
	mux.HandleFunc("/apis/core.cozystack.io/v1alpha1/tenantnamespaces", func(w http.ResponseWriter, _ *http.Request) { // Cozystack's own API
		_, _ = w.Write([]byte(`{"items": [{"metadata": {"name": "tenant-of-cozystack"}}]}`))
	})
	mux.HandleFunc("/apis/", func(w http.ResponseWriter, r *http.Request) {
		if out.Load() {
			http.Redirect(w, r, "/login", http.StatusFound)
			return
		}
		api.ServeHTTP(w, r)
	})
	server := httptest.NewServer(mux)
	t.Cleanup(server.Close)
	return server.URL, func() { out.Store(true) }
}
