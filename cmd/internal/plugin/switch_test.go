package plugin

import (
	"testing"

	"github.com/stretchr/testify/assert"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
)

func TestSwitchDuringAnOutage(t *testing.T) {
	s := newServer(t)
	s.answers["GET /api/v1/namespaces/tenant-acme/secrets/orders-db"] = refuses(apierrors.NewServiceUnavailable("restarting"))
	r := s.command(t, "switch", "orders.blue", "orders.green", "--to-secret", "orders-db", "--timeout", "1s")
	assert.Equal(t, exitLater, r.code)
	assert.Contains(t, r.err, "Nothing was changed.")
}
