package webhook

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net"
	"net/http"
	"strings"
	"sync"
	"time"
	"unicode/utf8"

	"github.com/google/uuid"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"
)

const (
	maxAccountsRequest = 2 << 20 // bytes: more than a HelmRelease can hold
	maxAccountsAnswer  = 1 << 20
	maxFormatRequest   = 16 << 10
	maxFormatAnswer    = 16 << 10
	maxStored          = 4 << 10 // characters
	maxHeader          = 16 << 10

	// maxQuestions are those that may be under way to the webhooks of one kind, of the 200 requests that the mint server
	// serves at a time. So a webhook that hangs holds up its own kind alone.
	maxQuestions = 32
)

// Options of the clients.
type Options struct {
	// Registerer counts what is asked; nil: nobody.
	Registerer prometheus.Registerer
	// Dial opens a connection to a webhook; nil: the system's.
	Dial func(ctx context.Context, network, address string) (net.Conn, error)
}

// Clients asks webhooks, each question on a connection of its own.
type Clients struct {
	dial    func(ctx context.Context, network, address string) (net.Conn, error)
	metrics *metrics
	places  sync.Map // by kind, for maxQuestions: a *semaphore.Weighted
}

// A Config says where a webhook is and whom to believe. It is plain data: two that say the same are equal.
type Config struct {
	URL      string        // https, without user, query and fragment; its host is whom the certificate must be for
	CABundle string        // PEM of the authorities that may have signed the certificate; empty: the system's
	Timeout  time.Duration // 1 to 10 s
}

// New returns clients that have asked nobody yet.
func New(o Options) *Clients {
	dial := o.Dial
	if dial == nil {
		dial = (&net.Dialer{}).DialContext
	}
	return &Clients{dial: dial, metrics: newMetrics(o.Registerer)}
}

// Accounts asks which accounts an application has.
func (c *Clients) Accounts(ctx context.Context, to Config, app Application) ([]Account, error) {
	head := newHead(KindAccountsRequest)
	if app.Values == nil {
		app.Values = map[string]any{}
	}
	var answer AccountsAnswer
	err := c.ask(ctx, question{
		kind: app.Kind, purpose: "accounts", to: to,
		request: AccountsRequest{Head: head, Application: app}, maxRequest: maxAccountsRequest, maxAnswer: maxAccountsAnswer,
		read: func(body []byte) error {
			if err := decode(body, &answer, &answer.Head, head, KindAccountsAnswer); err != nil {
				return err
			}
			if answer.Accounts == nil { // no word is no word that there are none
				return malformed("has no accounts: an empty list means none")
			}
			return nil
		},
	})
	if err != nil {
		return nil, err
	}
	return answer.Accounts, nil
}

// Format asks for the stored form of a password. kind is the kind whose definition names the webhook, format the name it
// has there.
func (c *Clients) Format(ctx context.Context, kind string, to Config, format, username, password string) (string, error) {
	head := newHead(KindFormatRequest)
	if password == "" || !utf8.ValidString(password) { // JSON would make another password of it
		return "", &failure{"malformed", "cannot be called: the password is empty or not UTF-8"}
	}
	var answer FormatAnswer
	err := c.ask(ctx, question{
		kind: kind, purpose: "format", to: to,
		request:    FormatRequest{Head: head, Format: format, Username: username, Password: password},
		maxRequest: maxFormatRequest, maxAnswer: maxFormatAnswer,
		read: func(body []byte) error {
			if err := decode(body, &answer, &answer.Head, head, KindFormatAnswer); err != nil {
				return err
			}
			return checkStored(answer.Stored)
		},
	})
	if err != nil {
		return "", err
	}
	return answer.Stored, nil
}

func newHead(kind string) Head {
	return Head{APIVersion: APIVersion, Kind: kind, UID: uuid.NewString()}
}

func checkStored(stored string) error {
	switch {
	case stored == "":
		return malformed("has no stored form")
	case len(stored) > maxStored:
		return malformed(fmt.Sprintf("has a stored form of %d characters, more than the %d that are allowed", len(stored), maxStored))
	case strings.ContainsFunc(stored, func(r rune) bool { return r < ' ' || r > '~' }), stored != strings.TrimSpace(stored):
		return malformed("has a stored form with characters other than printable ASCII, or surrounding spaces")
	}
	return nil
}

// newClient is a client for one question. Its connection is not kept: should the answer go on after its end, which may be
// the password, net/http would print that to the log. Nor does it send anything twice, as it may on one that was kept.
func newClient(to Config, dial func(context.Context, string, string) (net.Conn, error)) (*http.Client, error) {
	config := &tls.Config{MinVersion: tls.VersionTLS12}
	if to.CABundle != "" {
		config.RootCAs = x509.NewCertPool()
		if !config.RootCAs.AppendCertsFromPEM([]byte(to.CABundle)) {
			return nil, &failure{"untrusted", "has a caBundle without a certificate"}
		}
	}
	return &http.Client{
		Transport: &http.Transport{
			// Proxy is nobody: the environment has no say in where passwords go.
			DialContext: within(to.Timeout, dial), TLSHandshakeTimeout: to.Timeout, TLSClientConfig: config,
			DisableKeepAlives: true, DisableCompression: true, MaxResponseHeaderBytes: maxHeader,
		},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}, nil
}

// within dials for no longer than a time. net/http goes on dialling for a question that was given up, and what hangs there
// takes the place of a connection.
func within(timeout time.Duration, dial func(context.Context, string, string) (net.Conn, error)) func(context.Context, string, string) (net.Conn, error) {
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		ctx, cancel := context.WithTimeout(ctx, timeout)
		defer cancel()
		return dial(ctx, network, address)
	}
}

type metrics struct {
	requests *prometheus.CounterVec
	seconds  *prometheus.HistogramVec
}

func newMetrics(r prometheus.Registerer) *metrics {
	auto := promauto.With(r)
	return &metrics{
		requests: auto.NewCounterVec(prometheus.CounterOpts{
			Name: "mintlog_webhook_requests_total",
			Help: "Requests to definition webhooks, by the definition's kind, purpose (accounts, format) and result: ok, timeout, unreachable, untrusted, broken, status, malformed, oversized, busy (too many pending requests).",
		}, []string{"kind", "purpose", "result"}),
		seconds: auto.NewHistogramVec(prometheus.HistogramOpts{
			Name: "mintlog_webhook_request_duration_seconds", Help: "Duration of requests to definition webhooks.",
			Buckets: prometheus.ExponentialBuckets(0.002, 2, 13),
		}, []string{"kind", "purpose"}),
	}
}

func (m *metrics) observe(q question, began time.Time, err error) {
	result := "ok"
	if f, ok := err.(*failure); ok {
		result = cmp.Or(f.result, "broken")
	}
	m.requests.WithLabelValues(q.kind, q.purpose, result).Inc()
	m.seconds.WithLabelValues(q.kind, q.purpose).Observe(time.Since(began).Seconds())
}
