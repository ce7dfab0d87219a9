package prober

import (
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"k8s.io/client-go/rest"

	"github.com/mintlog/mintlog/internal/coverage"
)

func TestUnreadableEndpointSlice(t *testing.T) {
	for name, c := range map[string]struct {
		status, addresses int
		probes            int32
	}{
		"a timeout skips the round":      {status: http.StatusGatewayTimeout, addresses: 3},
		"a server error skips the round": {status: http.StatusInternalServerError, addresses: 3},
		"a cluster without one":          {status: http.StatusNotFound, addresses: 1, probes: 1},
		"the RBAC of an earlier release": {status: http.StatusForbidden, addresses: 0, probes: 1},
	} {
		t.Run(name, func(t *testing.T) {
			var probes atomic.Int32
			server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				if r.Method == http.MethodGet {
					w.WriteHeader(c.status)
					return
				}
				probes.Add(1)
				w.WriteHeader(http.StatusNotFound)
			}))
			defer server.Close()
			state := coverage.Probing{Series: 1, Addresses: 3}
			err := (&Prober{Config: &rest.Config{Host: server.URL}, Namespace: "mintlog"}).Finish(t.Context(), &state)
			assert.Equal(t, c.probes == 0, err != nil, err)
			assert.Equal(t, c.probes, probes.Load())
			assert.Equal(t, c.addresses, state.Addresses)
		})
	}
}
