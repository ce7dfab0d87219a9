package engines_test

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/test/framework/debian"
	"github.com/mintlog/mintlog/test/framework/need"
	"github.com/mintlog/mintlog/test/framework/sandbox/process"
	"github.com/mintlog/mintlog/test/suites/engines"
)

// startPgBouncer returns the address of a pooler that looks up passwords in whichever database a client names. It may not
// connect to the database "closed".
func startPgBouncer(t *testing.T, server *engines.PostgreSQL, settings ...string) string {
	t.Helper()
	program := need.SystemProgram(t, "pgbouncer", "pgbouncer")
	_, err := server.Query(t.Context(), `SELECT NOT EXISTS (SELECT FROM pg_roles WHERE rolname = 'pooler') AS first \gset
\if :first
CREATE USER pooler PASSWORD 'pooler';
GRANT SELECT ON pg_authid TO pooler;
CREATE DATABASE closed;
REVOKE CONNECT ON DATABASE closed FROM PUBLIC;
\endif`)
	require.NoError(t, err)
	directory, err := process.NewDirectory("mintlog-pgbouncer-")
	require.NoError(t, err)
	t.Cleanup(func() { assert.NoError(t, directory.Remove()) })
	require.NoError(t, os.Chmod(directory.Path, 0o755))
	address, err := process.FreeAddress()
	require.NoError(t, err)
	_, port, _ := net.SplitHostPort(address)
	_, serverPort, _ := net.SplitHostPort(server.Address())
	for name, text := range map[string]string{"users": `"pooler" "pooler"` + "\n", "pgbouncer.ini": fmt.Sprintf(`[databases]
* = host=127.0.0.1 port=%s auth_user=pooler
[pgbouncer]
listen_addr = 127.0.0.1
listen_port = %s
unix_socket_dir =
auth_type = scram-sha-256
auth_file = users
auth_query = SELECT rolname, rolpassword FROM pg_authid WHERE rolname = $1
%s
`, serverPort, port, strings.Join(settings, "\n"))} {
		require.NoError(t, os.WriteFile(filepath.Join(directory.Path, name), []byte(text), 0o644))
	}
	user, err := debian.Unprivileged("postgres")
	require.NoError(t, err)
	pooler, err := process.Start(t.Context(), process.Options{
		Name: "PgBouncer", Path: program, Arguments: []string{"pgbouncer.ini"}, Directory: directory.Path,
		LogFile: filepath.Join(directory.Path, "log"), Ready: process.Listens(address), Credential: user,
	})
	require.NoError(t, err)
	t.Cleanup(pooler.Kill) // some versions exit 1 on SIGTERM
	return address
}
