package plugin

import (
	"testing"

	"github.com/stretchr/testify/assert"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
)

func TestSwitchDuringAnOutage(t *testing.T) {
	s := newServer(t)
	s.answers["GET /api/v1/namespaces/tenant-acme/secrets/orders-db"] = refuses(apierrors.NewServiceUnavailable("restarting"))
	r := s.command(t, "switch", "orders.blue", "orders.green", "--to-secret", "orders-db", "--timeout", "2s")
	assert.Equal(t, exitLater, r.code)
	assert.Contains(t, r.err, "Nothing was changed.")
}

func TestSwitchURIFlags(t *testing.T) {
	for want, flags := range map[string][]string{
		"only the last --uri is used":    {"--uri=postgresql://db/a", "--uri=postgresql://app:hidden@db/b"},
		"without a username or password": {"--uri=postgresql://db/a?user=app&password=hidden"},
	} {
		r := newServer(t).command(t, append([]string{"switch", "orders.blue", "orders.green", "--to-secret=orders-db"}, flags...)...)
		assert.Equal(t, exitUsage, r.code)
		assert.Contains(t, r.err, want)
		assert.NotContains(t, r.err, "hidden")
	}
}
