package login

import (
	"net/http"
	"net/http/httptest"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// securityPlugin stands in for that of OpenSearch, with the rate limit of its manual's example. A blocked user gets 401
// even for the right password. Its operator applies the password only after two failed logins.
type securityPlugin struct {
	mutex    sync.Mutex
	failures map[string]int
}

func (s *securityPlugin) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	const allowedTries = 3
	s.mutex.Lock()
	defer s.mutex.Unlock()
	username, password, _ := r.BasicAuth()
	isApplied, isBlocked := s.failures["app"] >= allowedTries-1, s.failures[username] >= allowedTries
	if username != "app" || password != "minted" || !isApplied || isBlocked {
		s.failures[username]++
		w.WriteHeader(http.StatusUnauthorized)
	}
}

func TestOpenSearchAccountIsNotBlocked(t *testing.T) {
	server := httptest.NewServer(&securityPlugin{failures: map[string]int{}})
	defer server.Close()
	a := accountAt(server.Listener)
	a.Engine, a.Backoff = Engines["opensearch"], time.Millisecond
	require.NoError(t, a.WaitAccepted(t.Context(), "minted", nil))
	works, err := a.Try(t.Context(), "minted")
	require.NoError(t, err)
	assert.True(t, works)
}
