package vlogs_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/store/archive/internal/vlogs"
)

func TestErrorsRepeatNoCredential(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		http.Error(w, fmt.Sprintf("cannot find the provided auth token %q in config", r.Header.Get("Authorization")), http.StatusBadRequest)
	}))
	defer server.Close()
	file := filepath.Join(t.TempDir(), "credential")
	require.NoError(t, os.WriteFile(file, []byte(strings.Repeat("hunter2", 100)), 0o600))
	client := vlogs.New(server.URL, nil, nil)
	for name, client := range map[string]vlogs.Client{
		"a token":    client.WithAccess(vlogs.Access{BearerTokenFile: file}),
		"basic auth": client.WithAccess(vlogs.Access{Username: "archiver", PasswordFile: file}),
		"in the URL": vlogs.New(strings.Replace(server.URL, "//", "//archiver:hunter2@", 1), nil, nil),
	} {
		t.Run(name, func(t *testing.T) {
			err := client.Rows(t.Context(), "*", nil)
			assert.EqualError(t, err, "query: VictoriaLogs returned 400: check the bearer token, or the username and password")
		})
	}
}
