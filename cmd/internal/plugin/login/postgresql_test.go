package login

import (
	"net"
	"net/netip"
	"testing"

	"github.com/jackc/pgx/v5/pgproto3"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// PgBouncer sends these errors from 1.20 on. test/suites/engines runs the installed PgBouncer, which is 1.18 on Debian 12.
func TestDatabaseErrorBeforeAuthentication(t *testing.T) {
	for _, code := range []string{"3D000", "42501"} {
		listener, err := net.Listen("tcp", "127.0.0.1:0")
		require.NoError(t, err)
		defer listener.Close()
		go func() {
			connection, err := listener.Accept()
			if err != nil {
				return
			}
			defer connection.Close()
			backend := pgproto3.NewBackend(connection, connection)
			_, _ = backend.ReceiveStartupMessage()
			backend.Send(&pgproto3.ErrorResponse{Severity: "FATAL", Code: code})
			_ = backend.Flush()
		}()
		a := Account{Engine: Engines["postgresql"], Host: "127.0.0.1", Port: netip.MustParseAddrPort(listener.Addr().String()).Port(), Username: "app"}
		assert.ErrorContains(t, a.WaitAccepted(t.Context(), "wrong", nil), "set --database")
	}
}
