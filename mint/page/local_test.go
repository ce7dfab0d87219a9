package page

import (
	"bufio"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

const list = "/apis/credentials.cozystack.io/v1alpha1/namespaces/tenant-acme/credentials"

// A house serves the page before an API server that answers everything with the request that it got.
type house struct {
	*Local
	address string
}

func serve(t *testing.T) house {
	t.Helper()
	api := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Set-Cookie", "a=b")
		w.Header().Set("Warning", `299 - "incomplete"`)
		_ = r.Write(w)
	}))
	t.Cleanup(api.Close)
	server, err := url.Parse(api.URL)
	require.NoError(t, err)
	listener, err := net.Listen("tcp4", "127.0.0.1:0")
	require.NoError(t, err)
	t.Cleanup(func() { _ = listener.Close() })
	h := house{NewLocal(server, http.DefaultTransport), listener.Addr().String()}
	go func() { _ = h.Serve(listener) }()
	return h
}

// ask sends a request as it is written: no client cleans its path.
func (h house) ask(t *testing.T, method, uri string, header http.Header) (*http.Response, string) {
	t.Helper()
	connection, err := net.Dial("tcp4", h.address)
	require.NoError(t, err)
	defer connection.Close()
	request := &http.Request{Method: method, URL: &url.URL{Opaque: uri}, Host: h.address, Header: header, Close: true}
	if host := header.Get("Host"); host != "" {
		request.Host = host
	}
	require.NoError(t, request.Write(connection))
	return read(t, connection, request)
}

func (h house) withKey(more ...string) http.Header {
	header := http.Header{KeyHeader: {h.key}}
	for i := 0; i < len(more); i += 2 {
		header.Set(more[i], more[i+1])
	}
	return header
}

func TestOnlyWhoKnowsTheKeyAndTheNameReachesTheCluster(t *testing.T) {
	h := serve(t)
	code := func(want int, method, uri string, header http.Header) {
		t.Helper()
		answer, _ := h.ask(t, method, uri, header)
		assert.Equal(t, want, answer.StatusCode, "%s %s", method, uri)
	}
	code(http.StatusOK, http.MethodGet, list, h.withKey())
	code(http.StatusOK, http.MethodGet, list, h.withKey("Host", "localhost:1"))
	code(http.StatusOK, http.MethodGet, "/", nil)
	code(http.StatusUnauthorized, http.MethodGet, list, nil)
	code(http.StatusUnauthorized, http.MethodGet, list, http.Header{KeyHeader: {"guessed"}})
	code(http.StatusMisdirectedRequest, http.MethodGet, list, h.withKey("Host", "evil.example:80"))
	code(http.StatusMisdirectedRequest, http.MethodGet, "/", http.Header{"Host": {"evil.example"}})
	h.user++
	code(http.StatusForbidden, http.MethodGet, "/", nil)
	code(http.StatusForbidden, http.MethodGet, list, h.withKey())
}

func TestOnlyWhatThePageAsksForIsForwarded(t *testing.T) {
	h := serve(t)
	for _, one := range []struct {
		want        int
		method, uri string
	}{
		{200, "GET", list + "/postgres-orders.app"},
		{200, "POST", list + "/postgres-orders.app/mint?fieldValidation=Strict"},
		{200, "POST", list + "/postgres-orders.app/revoke?fieldValidation=Strict"},
		{403, "POST", list + "/postgres-orders.app/mint"},
		{403, "POST", list + "/postgres-orders.app/mint?fieldValidation=Strict&fieldValidation=Ignore"},
		{200, "GET", "/apis/mintlog.github.io/v1alpha1/accountsets"},
		{200, "GET", "/apis/mintlog.github.io/v1alpha1/namespaces/shop/accountsets"},
		{403, "POST", "/apis/mintlog.github.io/v1alpha1/namespaces/shop/accountsets"},
		{200, "GET", "/api/v1/namespaces"},
		{403, "GET", "/api/v1/namespaces/tenant-acme"},
		{200, "GET", "/apis/rbac.authorization.k8s.io/v1/rolebindings?fieldSelector=metadata.name%3Dmintlog-mint"},
		{200, "GET", "/apis/rbac.authorization.k8s.io/v1/rolebindings?fieldSelector=metadata.name%3Dmintlog-named"},
		{403, "GET", "/apis/rbac.authorization.k8s.io/v1/rolebindings"},
		{403, "DELETE", list + "/postgres-orders.app"},
		{403, "OPTIONS", list},
		{403, "GET", "/api/v1/namespaces/tenant-acme/secrets"},
		{403, "GET", list + "/../../../../../../api/v1/secrets"},
		{403, "GET", list + "/%2e%2e%2fsecrets"},
		{403, "GET", list + "/.."},
		{403, "GET", list + "?watch=true"},
		{403, "GET", "http://" + h.address + "/api/v1/secrets"},
	} {
		answer, _ := h.ask(t, one.method, one.uri, h.withKey())
		assert.Equal(t, one.want, answer.StatusCode, "%s %s", one.method, one.uri)
	}
}

func TestForwardedHeaders(t *testing.T) {
	h := serve(t)
	answer, asked := h.ask(t, http.MethodGet, list, h.withKey("Accept", "application/json", "Impersonate-User", "root", "Cookie", "a=b",
		"Authorization", "Bearer x", "Audit-Id", "chosen", "X-Remote-User", "root", "Connection", "Upgrade", "Upgrade", "websocket"))
	assert.Contains(t, asked, "Accept: application/json\r\n")
	for _, name := range []string{KeyHeader, "Impersonate", "Cookie", "Authorization", "Audit", "Remote", "Upgrade", "Forwarded"} {
		assert.NotContains(t, asked, name)
	}
	assert.Empty(t, answer.Cookies())
	assert.Equal(t, `299 - "incomplete"`, answer.Header.Get("Warning"))
}

func TestEveryAnswerTellsTheBrowserToTrustNothingElseAndToKeepNothing(t *testing.T) {
	h := serve(t)
	for _, uri := range []string{"/", "/main.js", "/nowhere", list} {
		answer, _ := h.ask(t, http.MethodGet, uri, h.withKey())
		assert.True(t, strings.HasPrefix(answer.Header.Get("Content-Security-Policy"), "default-src 'none'; "), uri)
		assert.Contains(t, answer.Header.Get("Content-Security-Policy"), "require-trusted-types-for 'script'", uri)
		assert.Equal(t, []string{"no-store"}, answer.Header["Cache-Control"], uri)
		assert.Equal(t, "nosniff", answer.Header.Get("X-Content-Type-Options"), uri)
		assert.Equal(t, "no-referrer", answer.Header.Get("Referrer-Policy"), uri)
	}
}

func TestOnADashboardThePageIsItsFilesBelowItsPathAndNothingElse(t *testing.T) {
	server := httptest.NewServer(Files("/credentials"))
	defer server.Close()
	for _, one := range []struct {
		want                int
		method, path, holds string
	}{
		{200, "GET", "/credentials", "<!doctype html>"},
		{200, "GET", "/credentials/", "<!doctype html>"},
		{200, "GET", "/credentials/main.js", "import"},
		{404, "GET", "/credentials/nowhere.js", ""},
		{404, "GET", "/credentials/../main.js", ""},
		{404, "GET", "/main.js", ""},
		{404, "GET", list, ""},
		{405, "POST", "/credentials/", ""},
	} {
		request, err := http.NewRequest(one.method, server.URL+one.path, nil)
		require.NoError(t, err)
		answer, err := server.Client().Do(request)
		require.NoError(t, err)
		text, err := io.ReadAll(answer.Body)
		require.NoError(t, err)
		require.NoError(t, answer.Body.Close())
		assert.Equal(t, one.want, answer.StatusCode, "%s %s", one.method, one.path)
		assert.Contains(t, string(text), one.holds, one.path)
		assert.True(t, strings.HasPrefix(answer.Header.Get("Content-Security-Policy"), "default-src 'none'; "), one.path)
	}
}

func TestThePageIsSmallAndEveryFileSaysWhatItIs(t *testing.T) {
	files, err := embedded.ReadDir("static")
	require.NoError(t, err)
	size := 0
	for _, f := range files {
		content, kind := file("/" + f.Name())
		assert.NotEmpty(t, kind, f.Name())
		size += len(content)
	}
	assert.Less(t, size, 100_000)
}

func read(t *testing.T, connection net.Conn, request *http.Request) (*http.Response, string) {
	t.Helper()
	answer, err := http.ReadResponse(bufio.NewReader(connection), request)
	require.NoError(t, err)
	defer answer.Body.Close()
	text, err := io.ReadAll(answer.Body)
	require.NoError(t, err)
	return answer, string(text)
}
