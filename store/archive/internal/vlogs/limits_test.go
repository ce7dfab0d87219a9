package vlogs_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/mintlog/mintlog/store/archive/internal/search"
	"github.com/mintlog/mintlog/store/archive/internal/vlogs"
	"github.com/mintlog/mintlog/test/framework/victorialogs"
)

func TestVictoriaLogsLimits(t *testing.T) {
	t.Parallel()
	t.Run("a full disk", func(t *testing.T) {
		full := search.New(victorialogs.Start(t, "-storage.minFreeDiskSpaceBytes=100TB").URL, search.DefaultCluster, nil)
		assert.ErrorContains(t, full.Insert(t.Context(), []byte{}), "its disk is full")
	})
	// A real server does this only if its deadline falls between two rows.
	t.Run("a query that is aborted after its first row", func(t *testing.T) {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			connection, _, err := http.NewResponseController(w).Hijack()
			if assert.NoError(t, err) {
				fmt.Fprint(connection, "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n3\r\n{}\n\r\n\nthe query timed out\n")
				assert.NoError(t, connection.Close())
			}
		}))
		defer server.Close()
		err := search.New(server.URL, search.DefaultCluster, nil).Rows(t.Context(), "*", func(vlogs.Row) error { return nil })
		assert.ErrorContains(t, err, "-search.maxQueryDuration")
	})
}
