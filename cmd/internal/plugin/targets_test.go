package plugin

import (
	"errors"
	"strconv"
	"testing"

	"github.com/stretchr/testify/assert"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/mintlog/mintlog/mint/api/v1alpha1"
)

func TestUnlessSwitchedNeedsEvidence(t *testing.T) {
	s := newServer(t)
	s.answers["GET /api/v1/namespaces/tenant-acme/secrets"] = refuses(apierrors.NewForbidden(v1alpha1.Resource("secrets"), "", errors.New("no rule")))
	r := s.command(t, "mint", "postgres-orders.app", "--yes", "--unless-switched")
	assert.Equal(t, exitRefused, r.code, r.err)
	assert.Empty(t, s.changes())
}

func TestUnlessSwitchedRefusesBothLogins(t *testing.T) {
	const record = `{"version":1,"active":{"credential":"orders.blue"},"previous":{"credential":"orders.green"}}`
	for login, other := range map[string]string{"orders.blue": "orders.green", "orders.green": "orders.blue"} {
		t.Run(login, func(t *testing.T) {
			s := newServer(t)
			s.answers["GET /api/v1/namespaces/tenant-acme/secrets"] = sends(200, `{"apiVersion":"meta.k8s.io/v1","kind":"PartialObjectMetadataList",
				"items":[{"metadata":{"name":"orders-db","annotations":{"mintlog.github.io/switch":`+strconv.Quote(record)+`}}}]}`)
			r := s.command(t, "mint", login, "--yes", "--unless-switched")
			assert.Equal(t, exitConflict, r.code, r.err)
			assert.Contains(t, r.err, "switch "+login+" "+other+" --to-secret orders-db")
			assert.Empty(t, s.changes())
		})
	}
}

func TestUnlessSwitchedSuggestsOnlyCredentialNames(t *testing.T) {
	for _, name := range []string{"--server=https://example.org", "-sorders.green", "orders.green --as=root", "green"} {
		t.Run(name, func(t *testing.T) {
			record := `{"active":{"credential":"orders.blue"},"previous":{"credential":"` + name + `"}}`
			s := newServer(t)
			s.answers["GET /api/v1/namespaces/tenant-acme/secrets"] = sends(200, `{"apiVersion":"meta.k8s.io/v1","kind":"PartialObjectMetadataList",
				"items":[{"metadata":{"name":"orders-db","annotations":{"mintlog.github.io/switch":`+strconv.Quote(record)+`}}}]}`)
			r := s.command(t, "mint", "orders.blue", "--yes", "--unless-switched")
			assert.Equal(t, exitConflict, r.code, r.err)
			assert.Contains(t, r.err, "switch orders.blue OTHER_LOGIN --to-secret orders-db")
		})
	}
}
