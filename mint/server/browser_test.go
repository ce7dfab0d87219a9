package server_test

import (
	"bufio"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	authenticationv1 "k8s.io/api/authentication/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"

	"github.com/mintlog/mintlog/test/framework/metrictest"
	"github.com/mintlog/mintlog/test/framework/need"
	"github.com/mintlog/mintlog/test/framework/sandbox"
)

// page mints as soon as it is open, with a POST that a browser sends to another origin without asking it first, and then
// tells the test. Both addresses are in its query. Its reader is logged in where the mint goes.
const page = `<!doctype html><script type=module>
const query = new URLSearchParams(location.search), quietly = {mode: 'no-cors', credentials: 'include'}
await fetch(new URL('/', query.get('mint')), quietly)
await fetch(query.get('mint'), {...quietly, method: 'POST', body: new Blob(['` + body + `'])}).catch(() => {})
await fetch(query.get('done'), quietly)
</script>`

func TestAPageMintsInTheNameOfWhoeverReadsItOnlyWhereItBelongs(t *testing.T) {
	need.Extended(t)
	s := cluster(t)
	b := newBrowser(t)
	files := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(files, "page.html"), []byte(page), 0o600))
	elsewhere := serveHTTP(t, http.FileServer(http.Dir(files)))
	kubectl := s.kubectlProxy(t, files)
	dashboard := serveHTTP(t, s.loginProxy(t, http.FileServer(http.Dir(files))))
	f := func(name, from, to string, mints bool) {
		t.Run(name, func(t *testing.T) {
			before, refused := len(s.storage.made()), s.refused(t, "foreign-page")
			// kube-apiserver may answer for a busy server; no page is told.
			for range 5 {
				if b.open(t, from+"page.html", to+mintPath); len(s.storage.made()) > before || s.refused(t, "foreign-page") > refused {
					break
				}
			}
			if mints {
				assert.Len(t, s.storage.made(), before+1)
				assert.Equal(t, refused, s.refused(t, "foreign-page"))
				return
			}
			assert.Len(t, s.storage.made(), before)
			assert.Equal(t, refused+1, s.refused(t, "foreign-page"))
		})
	}
	f("any site while kubectl proxy runs", "http://localhost:"+elsewhere+"/", "http://127.0.0.1:"+kubectl, false)
	f("another port of the same host", "http://127.0.0.1:"+elsewhere+"/", "http://127.0.0.1:"+kubectl, false)
	f("what kubectl proxy serves itself", "http://127.0.0.1:"+kubectl+"/static/", "http://127.0.0.1:"+kubectl, true)
	f("a sibling of the dashboard", "http://blog.corp.localhost:"+elsewhere+"/", "http://dashboard.corp.localhost:"+dashboard, false)
	f("the dashboard", "http://dashboard.corp.localhost:"+dashboard+"/", "http://dashboard.corp.localhost:"+dashboard, true)
}

// refused is how many requests the guard has refused for a reason.
func (s *served) refused(t *testing.T, reason string) float64 {
	t.Helper()
	return metrictest.Sum(t, s.registry, "mintlog_api_refused_requests_total", reason)
}

// kubectlProxy runs kubectl proxy as jane and returns its port. It serves files under /static/.
func (s *served) kubectlProxy(t *testing.T, files string) string {
	t.Helper()
	command := exec.CommandContext(t.Context(), filepath.Join(s.Root(), "bin", "kubectl"), "proxy", "--port=0", "--www="+files)
	command.Env = append(os.Environ(), "KUBECONFIG="+s.Kubeconfig(sandbox.Jane, 0), "HOME="+t.TempDir())
	output, err := command.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, command.Start())
	t.Cleanup(func() { _ = command.Wait() }) // it is killed when the test's context ends
	line, err := bufio.NewReader(output).ReadString('\n')
	require.NoError(t, err)
	return line[strings.LastIndexByte(line, ':')+1 : len(line)-1]
}

// loginProxy is a dashboard that logs its user in: it serves pages, sets a cookie with them, and adds the user's token to
// the requests for kube-apiserver that bring the cookie.
func (s *served) loginProxy(t *testing.T, pages http.Handler) http.Handler {
	t.Helper()
	const session = "session"
	token, err := s.Kubernetes(sandbox.ClusterAdmin, 0).CoreV1().ServiceAccounts(sandbox.TenantAcme).
		CreateToken(t.Context(), sandbox.TenantAcme, &authenticationv1.TokenRequest{}, metav1.CreateOptions{})
	require.NoError(t, err)
	target, err := url.Parse(s.APIServerURL(0))
	require.NoError(t, err)
	transport, err := rest.TransportFor(&rest.Config{BearerToken: token.Status.Token, TLSClientConfig: rest.TLSClientConfig{CAData: s.ServingAuthority().PEM()}})
	require.NoError(t, err)
	api := &httputil.ReverseProxy{Transport: transport, Rewrite: func(r *httputil.ProxyRequest) { r.SetURL(target) }}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !strings.HasPrefix(r.URL.Path, "/apis/") {
			http.SetCookie(w, &http.Cookie{Name: session, Value: "jane", Path: "/", HttpOnly: true, SameSite: http.SameSiteStrictMode})
			pages.ServeHTTP(w, r)
			return
		}
		if _, err := r.Cookie(session); err != nil {
			http.Error(w, "log in", http.StatusUnauthorized)
			return
		}
		api.ServeHTTP(w, r)
	})
}

// serveHTTP serves on loopback and returns the port.
func serveHTTP(t *testing.T, handler http.Handler) string {
	t.Helper()
	server := httptest.NewServer(handler)
	t.Cleanup(server.Close)
	_, port, err := net.SplitHostPort(server.Listener.Addr().String())
	require.NoError(t, err)
	return port
}

// A browser is Debian's Chromium, with one profile for all that it opens.
type browser struct{ program, profile string }

func newBrowser(t *testing.T) browser {
	t.Helper()
	program := need.SystemProgram(t, "chromium", "chromium")
	return browser{program: program, profile: t.TempDir()}
}

// open opens the page, and returns when its mint has been answered.
func (b browser) open(t *testing.T, address, mint string) {
	t.Helper()
	done := make(chan struct{}, 1)
	reports := serveHTTP(t, http.HandlerFunc(func(http.ResponseWriter, *http.Request) { done <- struct{}{} }))
	address += "?" + url.Values{"mint": {mint}, "done": {"http://127.0.0.1:" + reports}}.Encode()
	command := exec.CommandContext(t.Context(), b.program, "--headless", "--no-sandbox", "--disable-gpu", "--disable-dev-shm-usage",
		"--no-first-run", "--disable-background-networking", "--user-data-dir="+b.profile, "--remote-debugging-port=0", address)
	command.Cancel = func() error { return command.Process.Signal(os.Interrupt) }
	command.WaitDelay = time.Minute
	require.NoError(t, command.Start())
	select {
	case <-done:
	case <-time.After(5 * time.Minute):
		t.Error("the browser did not get to the page's end")
	}
	require.NoError(t, command.Process.Signal(os.Interrupt))
	_ = command.Wait()
}
