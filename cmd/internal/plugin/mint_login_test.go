package plugin

import (
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/mintlog/mintlog/mint/api/v1alpha1"
)

func TestMintLoginCheck(t *testing.T) {
	site := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		username, password, _ := r.BasicAuth()
		if admits := map[string]bool{"/": username != "" && password == made, "/public": true}; !admits[r.URL.Path] {
			w.WriteHeader(http.StatusUnauthorized)
		}
	}))
	defer site.Close()
	address := "--address=" + site.Listener.Addr().String()
	check := address + " --engine=http --tls=disable "
	for name, c := range map[string]struct {
		flags   string
		code    int
		message string
		mints   bool
	}{
		"logs in":             {check + "--database=shop", exitOK, "Logged in", true},
		"never applied":       {check + "--http-path=/stalled --timeout=50ms", exitTime, "Keep it", true},
		"admits anyone":       {check + "--http-path=/public", exitOther, "proves nothing", true},
		"dry run":             {check + "--http-path=/public --dry-run=server", exitOK, "would be generated", false},
		"unreadable CA":       {address + " --tls-ca=absent", exitOther, "reading --tls-ca", false},
		"no address":          {"--tls=disable", exitUsage, "requires --address", false},
		"timeout alone":       {"--timeout=1m", exitUsage, "requires --address", false},
		"no time":             {check + "--timeout=0", exitUsage, "must be positive", false},
		"relative path":       {check + "--http-path=x", exitUsage, "must start with /", false},
		"negative backoff":    {check + "--login-backoff=-1s", exitUsage, "must not be negative", false},
		"combined with a KMS": {check + "--to-kms=" + site.Listener.Addr().String() + "/x", exitUsage, "login check cannot", false},
	} {
		t.Run(name, func(t *testing.T) {
			s, file := holding(t, v1alpha1.OriginNotIssued), filepath.Join(t.TempDir(), "password")
			r := s.command(t, append(strings.Fields("mint postgres-orders.app "+c.flags), "--to-file", file)...)
			assert.Equal(t, c.code, r.code, r.err)
			assert.Contains(t, r.err, c.message)
			assert.NotContains(t, r.err, made)
			assert.Equal(t, c.mints, len(s.mints()) > 0)
			delivered, _ := os.ReadFile(file)
			assert.Equal(t, c.mints, string(delivered) == made, "a failed check must not lose the password")
		})
	}
}
