package page

import (
	"crypto/rand"
	"crypto/subtle"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
	"os"
	"regexp"
	"time"
)

// KeyHeader is the header in which the page sends the key of its address.
const KeyHeader = "Mintlog-Key"

// maxBody is what the API takes, and more than the page sends.
const maxBody = 64 << 10

const (
	name        = `[a-z0-9]([-a-z0-9.]*[a-z0-9])?`
	credentials = `/apis/credentials\.cozystack\.io/v1alpha1/namespaces/` + name + `/credentials`
)

// forwarded are the paths that the page asks for, as they stand in the request line, by method. There are no others.
var forwarded = map[string]*regexp.Regexp{
	http.MethodGet: regexp.MustCompile(`^(` + credentials + `(/` + name + `)?|/api/v1/namespaces|/apis/core\.cozystack\.io/v1alpha1/tenantnamespaces|` +
		`/apis/mintlog\.github\.io/v1alpha1/(namespaces/` + name + `/)?accountsets|` +
		`/apis/credentials\.cozystack\.io/v1alpha1/credentials|/apis/rbac\.authorization\.k8s\.io/v1/rolebindings\?fieldSelector=metadata\.name%3Dmintlog-(mint|named))$`),
	http.MethodPost: regexp.MustCompile(`^(` + credentials + `/` + name + `/(mint|revoke)\?fieldValidation=Strict|` +
		`/apis/authorization\.k8s\.io/v1/selfsubjectaccessreviews|/apis/authentication\.k8s\.io/v1/selfsubjectreviews)$`),
}

// Local serves the page to one person on his own machine, and forwards what it asks for to an API server with his rights.
// So whoever reaches it could use them: it answers only to the person's own processes that know the key.
type Local struct {
	key  string
	user int
	api  http.Handler
}

// NewLocal forwards to the API server through a transport that adds the person's identity.
func NewLocal(server *url.URL, identity http.RoundTripper) *Local {
	return &Local{key: rand.Text(), user: os.Getuid(), api: &httputil.ReverseProxy{
		Transport: identity,
		Rewrite: func(r *httputil.ProxyRequest) {
			r.SetURL(server)
			r.Out.Header = http.Header{"User-Agent": {"kubectl-credentials"}}
			for _, name := range []string{"Accept", "Content-Type"} {
				if value := r.In.Header.Get(name); value != "" {
					r.Out.Header.Set(name, value)
				}
			}
		},
		ModifyResponse: func(r *http.Response) error {
			r.Header = http.Header{"Content-Type": r.Header["Content-Type"], "Warning": r.Header["Warning"]}
			return nil
		},
		ErrorHandler: func(w http.ResponseWriter, _ *http.Request, _ error) {
			http.Error(w, "no response from the cluster", http.StatusBadGateway) // the error may quote the address with what is in it
		},
		ErrorLog: log.New(io.Discard, "", 0),
	}}
}

// Address is what the browser has to open. Browsers send nobody what stands behind the #.
func (l *Local) Address(listener net.Addr, namespace string) string {
	return "http://" + listener.String() + "/#" + l.key + "/" + namespace
}

// Serve serves the page until the listener is closed, which must be one of 127.0.0.1.
func (l *Local) Serve(listener net.Listener) error {
	server := &http.Server{Handler: l, ReadHeaderTimeout: 10 * time.Second, MaxHeaderBytes: 16 << 10, ErrorLog: log.New(io.Discard, "", 0)}
	return server.Serve(listener)
}

func (l *Local) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	secure(w.Header())
	if code, why := l.refuse(r); code != 0 {
		http.Error(w, why, code)
		return
	}
	if serveFile(w, r) {
		return
	}
	r.Body = http.MaxBytesReader(w, r.Body, maxBody)
	l.api.ServeHTTP(w, r)
}

// refuse is the code and the reason with which a request is refused; 0: it is not.
func (l *Local) refuse(r *http.Request) (int, string) {
	host, _, err := net.SplitHostPort(r.Host)
	server, _ := r.Context().Value(http.LocalAddrContextKey).(net.Addr)
	switch {
	case err != nil || host != "127.0.0.1" && host != "localhost": // a name that somebody points here
		return http.StatusMisdirectedRequest, "the Host header must be 127.0.0.1 or localhost"
	case !belongs(r.RemoteAddr, server.String(), l.user):
		return http.StatusForbidden, "this web UI belongs to another user of this machine"
	}
	if content, _ := file(r.URL.Path); content != nil && r.Method == http.MethodGet {
		return 0, ""
	}
	if subtle.ConstantTimeCompare([]byte(r.Header.Get(KeyHeader)), []byte(l.key)) != 1 {
		return http.StatusUnauthorized, "open the URL that the command printed"
	}
	if paths := forwarded[r.Method]; paths == nil || !paths.MatchString(r.RequestURI) {
		return http.StatusForbidden, "the web UI does not forward this request"
	}
	return 0, ""
}
