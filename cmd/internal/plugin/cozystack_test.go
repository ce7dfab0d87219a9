package plugin

import (
	"errors"
	"path"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/mintlog/mintlog/mint/api/v1alpha1"
)

func TestNamespaceOfCozystack(t *testing.T) {
	const theirs = "/apis/core.cozystack.io/v1alpha1/namespaces/tenant-acme/credentials"
	notEnrolled := refuses(apierrors.NewForbidden(v1alpha1.Resource("credentials"), "", errors.New("namespace tenant-acme is not enrolled")))
	for command, want := range map[string]string{
		"mint postgres-orders.app":         "| kubectl create --raw " + theirs + "/postgres-orders.app/mint -f -",
		"mint postgres-orders.app --yes":   "| kubectl create --raw " + theirs + "/postgres-orders.app/mint -f -",
		"revoke postgres-orders.app --yes": "| kubectl create --raw " + theirs + "/postgres-orders.app/revoke -f -",
		"history postgres-orders.app":      "kubectl get credentials.core.cozystack.io postgres-orders.app -n tenant-acme",
		"list":                             "kubectl get credentials.core.cozystack.io -n tenant-acme",
	} {
		t.Run(command, func(t *testing.T) {
			s := newServer(t)
			for _, route := range []string{"GET " + app, "GET " + path.Dir(app), "POST " + app + "/mint", "POST " + app + "/revoke"} {
				s.answers[route] = notEnrolled
			}
			s.answers["GET "+theirs] = sends(200, `{"items": []}`)
			assert.Contains(t, s.command(t, strings.Fields(command)...).err, "ask a platform administrator to enroll it")

			s.answers["GET "+theirs] = sends(200, `{"items": [{"metadata": {"name": "postgres-orders.app"}}]}`)
			r := s.command(t, strings.Fields(command)...)
			assert.Equal(t, exitRefused, r.code)
			assert.Contains(t, r.err, want)
			assert.NotContains(t, r.err, "ask a platform administrator")
		})
	}
}
