// Package e2e holds the tests of the whole: what only all servers together can show.
package e2e

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"regexp"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/mintlog/mintlog/mint/api/v1alpha1"
	"github.com/mintlog/mintlog/store/archive"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/ledger"
	"github.com/mintlog/mintlog/test/framework/metrictest"
	"github.com/mintlog/mintlog/test/framework/need"
	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/suite"
	"github.com/mintlog/mintlog/test/framework/wait"
)

const acme = sandbox.TenantAcme

type call = sandbox.Call

// A house is a sandbox in which mintlog runs.
type house struct{ *sandbox.Sandbox }

// shared runs "mintlog all", and serves the tests that leave its processes alone.
var shared house

// TestMain has more tests run in parallel than there are processors, for most wait for what is on its way.
func TestMain(m *testing.M) {
	need.Sandbox(need.Package)
	shared = suite.Share(func(ctx context.Context) (house, error) {
		return furnished(ctx, sandbox.Options{Log: os.Stderr}, func(s *sandbox.Sandbox) error { _, err := s.Serve(ctx); return err })
	})()
	suite.Main(m, 8)
}

// furnished starts a sandbox and what runs in it.
func furnished(ctx context.Context, o sandbox.Options, run func(*sandbox.Sandbox) error) (house, error) {
	s, err := sandbox.Start(ctx, o)
	if err != nil {
		return house{}, err
	}
	if err := run(s); err != nil {
		return house{}, errors.Join(err, fmt.Errorf("the servers' logs are kept in %s", s.KeepLogs()), s.Stop())
	}
	return house{s}, nil
}

// application lays an application of tenant-acme with the account app, and returns its credential.
func (h house) application(t *testing.T, name string) string {
	t.Helper()
	credentials, err := h.LayApplication(t.Context(), acme, name, "app")
	require.NoError(t, err)
	return credentials[0]
}

// mint mints as a person.
func (h house) mint(t *testing.T, person, credential string) v1alpha1.MintStatus {
	t.Helper()
	return h.minted(t, call{Person: person, Path: credential + "/mint"})
}

func (h house) minted(t *testing.T, c call) v1alpha1.MintStatus {
	t.Helper()
	minted, err := h.Mint(t.Context(), c)
	require.NoError(t, err)
	return minted
}

// refused makes a call that must be answered with the code, and in these words.
func (h house) refused(t *testing.T, code int, says string, c call) {
	t.Helper()
	answer, err := h.Do(t.Context(), c)
	require.NoError(t, err)
	assert.Equal(t, code, answer.Code, "%s %s: %s", c.Path, c.Body, answer)
	assert.Contains(t, answer.String(), says, "%s %s", c.Path, c.Body)
}

// await reads a credential as jane until its view begins with the newest entry of its ledger, and is as wanted.
func (h house) await(t *testing.T, credential string, wanted func(*v1alpha1.Credential) error) (c *v1alpha1.Credential) {
	t.Helper()
	wait.For(t, func() (err error) {
		newest := h.ledger(t, credential).Newest()
		if c, err = h.View(context.Background(), call{Person: sandbox.Jane, Path: credential}); err != nil {
			return err
		}
		if len(c.Status.History) == 0 || c.Status.History[0].ID != newest.ID {
			return errors.New("the view is behind")
		}
		return wanted(c)
	})
	return c
}

// awaitBy waits until the newest operation was asked for by a user, through another if there is one.
func (h house) awaitBy(t *testing.T, credential, user, through string) *v1alpha1.Credential {
	t.Helper()
	return h.await(t, credential, func(c *v1alpha1.Credential) error {
		if o := c.Status.History[0]; o.By != user || o.ImpersonatedBy != through || o.Attribution != v1alpha1.AttributionAuditLog {
			return fmt.Errorf("the newest operation is by %q through %q (%s)", o.By, o.ImpersonatedBy, o.Attribution)
		}
		return nil
	})
}

// finding is a warning of that type, or nil.
func finding(c *v1alpha1.Credential, findingType string) *v1alpha1.Finding {
	for i, f := range c.Status.Findings {
		if f.Type == findingType {
			return &c.Status.Findings[i]
		}
	}
	return nil
}

// awaitFinding waits until a credential has a warning.
func (h house) awaitFinding(t *testing.T, credential, findingType string) *v1alpha1.Credential {
	t.Helper()
	return h.await(t, credential, func(c *v1alpha1.Credential) error {
		if finding(c, findingType) == nil {
			return fmt.Errorf("the findings are %v", c.Status.Findings)
		}
		return nil
	})
}

// secret is the account Secret of a credential.
func (h house) secret(t *testing.T, credential string) *corev1.Secret {
	t.Helper()
	secret, err := h.Kubernetes(sandbox.ClusterAdmin, 0).CoreV1().Secrets(acme).Get(context.Background(), credential+event.AccountSecretSuffix, metav1.GetOptions{})
	require.NoError(t, err)
	return secret
}

func (h house) ledger(t *testing.T, credential string) ledger.Ledger {
	t.Helper()
	book, err := ledger.Parse(h.secret(t, credential).Annotations[ledger.Annotation])
	require.NoError(t, err)
	return book
}

// patch changes an account Secret past mintlog.
func (h house) patch(t *testing.T, credential, patch string) {
	t.Helper()
	_, err := h.Kubernetes(sandbox.ClusterAdmin, 1).CoreV1().Secrets(acme).Patch(t.Context(), credential+event.AccountSecretSuffix, types.MergePatchType, []byte(patch), metav1.PatchOptions{})
	require.NoError(t, err)
}

const aPassword = `{"stringData": {"password": "SCRAM-SHA-256$4096:AAAA$AAAA:AAAA"}}`

// annotate changes an annotation of an account Secret; a value of nil takes it away.
func (h house) annotate(t *testing.T, credential, key string, value any) {
	t.Helper()
	text := "null"
	if value != nil {
		text = fmt.Sprintf("%q", value)
	}
	h.patch(t, credential, fmt.Sprintf(`{"metadata": {"annotations": {%q: %s}}}`, key, text))
}

// awaitArchived waits until the archive has of a credential what is wanted.
func (h house) awaitArchived(t *testing.T, credential string, wanted func([]event.Event) error) {
	t.Helper()
	q := archive.Query{Namespace: acme, Credential: credential, Start: time.Now().Add(-time.Hour), End: time.Now().Add(time.Hour)}
	archived := archive.New(h.VictoriaLogsURL(), archive.DefaultCluster, http.DefaultClient)
	wait.For(t, func() error {
		var events []event.Event
		if err := archived.Query(t.Context(), q, func(e event.Event) error { events = append(events, e); return nil }); err != nil {
			return err
		}
		return wanted(events)
	})
}

// awaitMetric waits until a metric, by its name and labels, is at least 1.
func (h house) awaitMetric(t *testing.T, name string) {
	t.Helper()
	wait.For(t, func() error {
		text, err := metrictest.Scrape(h.MetricsAddress())
		if err == nil && !regexp.MustCompile(`(?m)^`+regexp.QuoteMeta(name)+` [1-9]`).MatchString(text) {
			err = fmt.Errorf("no metric %s is at least 1", name)
		}
		return err
	})
}
