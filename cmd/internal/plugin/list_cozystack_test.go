package plugin

import (
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/mintlog/mintlog/internal/cozystack"
	"github.com/mintlog/mintlog/mint/api/v1alpha1"
)

func TestStrictListBesideCozystack(t *testing.T) {
	const (
		templates = "GET " + cozystack.TemplatesAPI + "/credentialtemplates"
		inAcme    = "GET " + cozystack.CredentialsAPI + "/namespaces/tenant-acme/credentials"
		inBeta    = "GET " + cozystack.CredentialsAPI + "/namespaces/tenant-beta/credentials"
	)
	// account serves one credential whose Secret has the label app.
	account := func(app string) http.HandlerFunc {
		return func(w http.ResponseWriter, r *http.Request) {
			selector, err := labels.Parse(r.URL.Query().Get("labelSelector"))
			require.NoError(t, err)
			if selector.Matches(labels.Set{"app": app}) {
				sends(200, `{"items": [{"metadata": {"name": "account"}}]}`)(w, r)
				return
			}
			sends(200, `{"items": []}`)(w, r)
		}
	}
	for name, c := range map[string]struct {
		selector string
		changed  map[string]http.HandlerFunc
		want     int
	}{
		"no selector":                      {"", nil, exitOther},
		"a selector that matches none":     {"app=orders", nil, exitOK},
		"a match in the first namespace":   {"app=cache", nil, exitOther},
		"a match in the second namespace":  {"app=queue", nil, exitOther},
		"a negation that matches":          {"app!=orders", nil, exitOther},
		"a namespace that may not be read": {"app=orders", map[string]http.HandlerFunc{inBeta: sends(403, "{}")}, exitOther},
		"a response that is no list":       {"app=orders", map[string]http.HandlerFunc{inBeta: sends(200, "<html>")}, exitOther},
		"no selector, and no seeded account": {"", map[string]http.HandlerFunc{
			inAcme: sends(200, `{"items": []}`), inBeta: sends(200, `{"items": []}`),
		}, exitOther},
		"templates that may not be listed": {"app=orders", map[string]http.HandlerFunc{
			templates: sends(403, "{}"), "GET " + cozystack.CredentialsAPI + "/credentials": account("cache"),
		}, exitOther},
		"no Cozystack": {"app=orders", map[string]http.HandlerFunc{templates: nil}, exitOK},
	} {
		t.Run(name, func(t *testing.T) {
			s := newServer(t)
			s.answers["GET /apis/"+v1alpha1.SchemeGroupVersion.String()+"/credentials"] = sends(200, `{"kind": "CredentialList", "items": []}`)
			s.answers["GET /apis/mintlog.github.io/v1alpha1/accountsets"] = sends(200, `{"items": []}`)
			s.answers[templates] = sends(200, `{"items": [{"metadata": {"namespace": "tenant-acme"}}, {"metadata": {"namespace": "tenant-beta"}}]}`)
			s.answers[inAcme], s.answers[inBeta] = account("cache"), account("queue")
			for route, answer := range c.changed {
				s.answers[route] = answer
			}
			r := s.command(t, "list", "-A", "--older-than=90d", "--strict", "-o", "name", "--selector="+c.selector)
			assert.Equal(t, c.want, r.code, r.err)
			assert.Equal(t, c.want != exitOK, strings.Contains(r.err, "the accounts that Cozystack mints were not checked"), r.err)
		})
	}
}
