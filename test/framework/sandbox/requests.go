package sandbox

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/google/uuid"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"

	"github.com/mintlog/mintlog/mint/api/v1alpha1"
	"github.com/mintlog/mintlog/store/ledger"
	"github.com/mintlog/mintlog/test/framework/wait"
)

// A Call is a request to the API of credentials. What is left out is as in most calls.
type Call struct {
	Person string       // who asks
	As     string       // whom she acts for, an admin of tenant-acme
	Server int          // the kube-apiserver that is asked
	Config *rest.Config // another way to the API than Person's through Server

	Namespace string // tenant-acme
	Path      string // a credential, which is read, or what is done to it: postgres-orders.app/mint?dryRun=All
	Body      string // {}
	AuditID   string // a new one
}

// An Answer is what a call came back with.
type Answer struct {
	Code   int
	Header http.Header
	Body   []byte
}

// String has no body of a success: it may hold a password.
func (a Answer) String() string {
	var status metav1.Status
	if json.Unmarshal(a.Body, &status) == nil && status.Kind == "Status" {
		return fmt.Sprintf("%d %s", a.Code, status.Message)
	}
	return fmt.Sprint(a.Code)
}

// Do makes a call.
func (s *Sandbox) Do(ctx context.Context, c Call) (Answer, error) {
	config := c.Config
	if config == nil {
		config = s.RESTConfig(c.Person, c.Server)
	}
	if c.As != "" {
		config.Impersonate = rest.ImpersonationConfig{UserName: c.As, Groups: groups[Jane]}
	}
	client, err := rest.HTTPClientFor(config)
	if err != nil {
		return Answer{}, err
	}
	s.callers.Store(config.Host+" "+c.Person, client)
	method, body := http.MethodGet, ""
	if strings.Contains(c.Path, "/") {
		method, body = http.MethodPost, cmp.Or(c.Body, "{}")
	}
	url := config.Host + "/apis/credentials.cozystack.io/v1alpha1/namespaces/" + cmp.Or(c.Namespace, TenantAcme) + "/credentials/" + c.Path
	request, err := http.NewRequestWithContext(ctx, method, url, strings.NewReader(body))
	if err != nil {
		return Answer{}, err
	}
	request.Header.Set("Content-Type", "application/json")
	request.Header.Set("Audit-ID", cmp.Or(c.AuditID, uuid.NewString()))
	response, err := client.Do(request)
	if err != nil {
		return Answer{}, err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	return Answer{response.StatusCode, response.Header, text}, err
}

// Mint makes a call that has to change a password, or would if it is a dry run. A revoke is answered as a mint, without the
// password.
func (s *Sandbox) Mint(ctx context.Context, c Call) (v1alpha1.MintStatus, error) {
	minted, err := answered[v1alpha1.CredentialMint](ctx, s, c, http.StatusCreated)
	return minted.Status, err
}

// View reads a credential.
func (s *Sandbox) View(ctx context.Context, c Call) (*v1alpha1.Credential, error) {
	credential, err := answered[v1alpha1.Credential](ctx, s, c, http.StatusOK)
	return &credential, err
}

// patiently repeats what is to be repeated, as clients do, under another audit id if none is given.
func (s *Sandbox) patiently(ctx context.Context, c Call) (Answer, error) {
	for repeats := 0; ; repeats++ {
		answer, err := s.Do(ctx, c)
		seconds, _ := strconv.Atoi(answer.Header.Get("Retry-After"))
		if err != nil || seconds == 0 || c.AuditID != "" || repeats == 20 {
			return answer, err
		}
		select {
		case <-time.After(time.Duration(seconds) * time.Second):
		case <-ctx.Done():
			return answer, nil
		}
	}
}

func answered[T any](ctx context.Context, s *Sandbox, c Call, code int) (is T, err error) {
	answer, err := s.patiently(ctx, c)
	if err == nil && answer.Code != code {
		err = fmt.Errorf("%s is answered %s", c.Path, answer)
	}
	if err == nil && json.Unmarshal(answer.Body, &is) != nil {
		err = fmt.Errorf("the answer to %s cannot be read", c.Path) // its error may quote a password
	}
	return is, err
}

// AwaitNamed waits until a credential's history says who asked for an operation.
func (s *Sandbox) AwaitNamed(ctx context.Context, c Call, id, by string) error {
	return wait.Until(ctx, func(ctx context.Context) error {
		credential, err := s.View(ctx, c)
		if err != nil {
			return err
		}
		for _, o := range credential.Status.History {
			if o.ID == id && o.By == by {
				return nil
			}
		}
		return fmt.Errorf("the history of %s does not name %s yet", c.Path, by)
	})
}

// FrontProxy is a way to a mint server in any user's name, as kube-apiserver's own calls are: whoever has the front proxy's
// key has it, and no audit log tells of what comes by it.
func (s *Sandbox) FrontProxy(address, user string, groups ...string) *rest.Config {
	config := &rest.Config{Host: "https://" + address, TLSClientConfig: rest.TLSClientConfig{
		CAData: s.serving.PEM(), CertFile: s.pki("front-proxy.crt"), KeyFile: s.pki("front-proxy.key"), ServerName: ServiceName + "." + Namespace + ".svc",
	}}
	config.Wrap(func(next http.RoundTripper) http.RoundTripper {
		return RoundTripper(func(r *http.Request) (*http.Response, error) {
			r = r.Clone(r.Context())
			r.Header["X-Remote-User"], r.Header["X-Remote-Group"] = []string{user}, groups
			return next.RoundTrip(r)
		})
	})
	return config
}

// A RoundTripper is a function that is one.
type RoundTripper func(*http.Request) (*http.Response, error)

// RoundTrip calls it.
func (f RoundTripper) RoundTrip(r *http.Request) (*http.Response, error) { return f(r) }

// AwaitServed waits until every account Secret of the credentials is there, and the mint servers, which read from caches,
// show it with its ledger's newest entry and would mint. No request of this comes into the audit log.
func (s *Sandbox) AwaitServed(ctx context.Context, namespace string, credentials []string) error {
	if err := s.AwaitShown(ctx, namespace, credentials); err != nil {
		return err
	}
	return s.AwaitMint(ctx, namespace, credentials)
}

// AwaitShown is AwaitServed but for the mint.
func (s *Sandbox) AwaitShown(ctx context.Context, namespace string, credentials []string) error {
	return s.ofEachMintServer(ctx, namespace, credentials, s.showsNewest)
}

// AwaitMint waits until the mint servers would mint the credentials, whose account Secrets need not be there.
func (s *Sandbox) AwaitMint(ctx context.Context, namespace string, credentials []string) error {
	return s.ofEachMintServer(ctx, namespace, credentials, func(ctx context.Context, c Call) error {
		c.Path += "/mint?dryRun=All"
		_, err := s.Mint(ctx, c)
		return err
	})
}

func (s *Sandbox) ofEachMintServer(ctx context.Context, namespace string, credentials []string, wanted func(context.Context, Call) error) error {
	addresses := s.MintServers
	if len(addresses) == 0 {
		addresses = []string{s.mintAddress}
	}
	for _, address := range addresses {
		config := s.FrontProxy(address, ClusterAdmin, "system:masters")
		for _, credential := range credentials {
			c := Call{Config: config, Namespace: namespace, Path: credential}
			if err := wait.Until(ctx, func(ctx context.Context) error { return wanted(ctx, c) }); err != nil {
				return fmt.Errorf("waiting for the mint server at %s to serve %s/%s: %w", address, namespace, credential, err)
			}
		}
	}
	return nil
}

// showsNewest is an error unless the view of a credential is that of its account Secret, and begins with the newest entry of
// its ledger.
func (s *Sandbox) showsNewest(ctx context.Context, c Call) error {
	secret, err := s.Kubernetes(ClusterAdmin, 0).CoreV1().Secrets(c.Namespace).Get(ctx, c.Path+".account", metav1.GetOptions{})
	if err != nil {
		return err
	}
	book, err := ledger.Parse(secret.Annotations[ledger.Annotation])
	if err != nil {
		return err
	}
	view, err := s.View(ctx, c)
	if err == nil && (view.UID != secret.UID || len(view.Status.History) == 0 || view.Status.History[0].ID != book.Newest().ID) {
		err = errors.New("its view is behind its account Secret")
	}
	return err
}
