package engines_test

import (
	"crypto/rand"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/mintlog/mintlog/mint/format"
	"github.com/mintlog/mintlog/test/framework/postgres"
	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/wait"
	"github.com/mintlog/mintlog/test/suites/engines"
)

// startPostgreSQLWithTLS returns a server whose certificate names db.example, and the path of its CA.
func startPostgreSQLWithTLS(t *testing.T) (*engines.PostgreSQL, string) {
	t.Helper()
	return enableTLS(t, fromDebian(engines.StartPostgreSQL)(t).(*engines.PostgreSQL))
}

func enableTLS(t *testing.T, server *engines.PostgreSQL) (*engines.PostgreSQL, string) {
	t.Helper()
	authority, err := sandbox.NewAuthority("database")
	require.NoError(t, err)
	certificate, key, err := authority.Issue(sandbox.Identity{Name: "db.example", Hosts: []string{"db.example"}})
	require.NoError(t, err)
	for name, pem := range map[string][]byte{"server.crt": certificate, "server.key": key} { // the server's user must own them
		_, err = server.Query(t.Context(), fmt.Sprintf(`COPY (SELECT unnest(string_to_array('%s', E'\n'))) TO PROGRAM 'umask 077; cat > %s';`, pem, name))
		require.NoError(t, err)
	}
	_, err = server.Query(t.Context(), "ALTER SYSTEM SET ssl = on;\nSELECT pg_reload_conf();")
	require.NoError(t, err)
	wait.Equal(t, "on", func() string { ssl, _ := server.Query(t.Context(), "SHOW ssl;"); return strings.TrimSpace(ssl) })
	ca := filepath.Join(t.TempDir(), "ca.crt")
	require.NoError(t, os.WriteFile(ca, authority.PEM(), 0o600))
	return server, ca
}

func TestPluginLoginCheck(t *testing.T) {
	t.Run("with the system's PostgreSQL", func(t *testing.T) { checkLogins(t, fromDebian(engines.StartPostgreSQL)(t)) })
	t.Run("with PostgreSQL "+postgres.Latest, func(t *testing.T) { checkLogins(t, startLatestPostgreSQL(t)) })
}

func checkLogins(t *testing.T, server listeningEngine) {
	s := sandbox.Open(t, sandbox.Options{Apiservers: 1})
	_, err := s.Serve(t.Context())
	require.NoError(t, err)
	names, err := s.LayApplication(t.Context(), sandbox.TenantAcme, "checked", "checked", "blue", "green")
	require.NoError(t, err)
	postgresql, ca := enableTLS(t, server.(*engines.PostgreSQL))
	mariadb, password := running.mariadb(), rand.Text()
	for name, engine := range map[string]engines.Engine{"scram-sha-256": postgresql, "mysql-native": mariadb} {
		formatter, _ := format.Built(name)
		hash, err := formatter.Format(rand.Reader, "checked", password)
		require.NoError(t, err)
		require.NoError(t, engine.Apply(t.Context(), "checked", string(hash)))
	}

	f := func(code int, message, stdin, flags string) {
		t.Helper()
		command := s.Command(t.Context(), sandbox.Jane, "kubectl-credentials", strings.Fields("wait --for=login "+names[0]+" "+flags)...)
		command.Stdin = strings.NewReader(stdin)
		out, _ := command.CombinedOutput()
		assert.Equal(t, code, command.ProcessState.ExitCode(), "%s: %s", flags, out)
		assert.Contains(t, string(out), message, flags)
		assert.NotContains(t, string(out), password)
	}
	pg, maria := "--address="+postgresql.Address(), "--engine=mariadb --address="+mariadb.Address()
	for _, engine := range []string{pg, maria} {
		f(0, "logged in", password+"\r\n", engine+" --tls=disable")
		f(0, "logged in", password, engine+" --tls=disable --database=absent")
		f(7, "rejects the password", password+"x", engine+" --tls=disable --database=absent --timeout=5s")
		f(1, "TLS handshake", password, engine)
	}
	f(0, "logged in", password, pg+" --tls=require")
	f(0, "logged in", password, pg+" --tls-name=db.example --tls-ca="+ca)
	f(1, "TLS handshake", password, pg+" --tls-name=other.example --tls-ca="+ca)

	t.Run("Redis with one shared password", func(t *testing.T) {
		shared, err := s.LayApplication(t.Context(), sandbox.TenantAcme, "cache", "default")
		require.NoError(t, err)
		redis := running.redis()
		require.NoError(t, redis.Apply(t.Context(), "default", password))
		check := []string{"wait", shared[0], "--for=login", "--engine=redis", "--tls=disable", "--address=" + redis.Address()}
		startPlugin(t, s, password, check...).requireExit(t, 0)
		startPlugin(t, s, password+"x", check...).awaitMessage(t, "rejects the password")
	})
	t.Run("without CONNECT", func(t *testing.T) {
		query := func(sql string) {
			_, err := postgresql.Query(t.Context(), sql)
			require.NoError(t, err)
		}
		query("CREATE DATABASE private; REVOKE CONNECT ON DATABASE private, postgres FROM PUBLIC;")
		defer query("GRANT CONNECT ON DATABASE postgres TO PUBLIC;")
		f(0, "logged in", password, pg+" --tls=disable")
		f(1, "grant it CONNECT", password, pg+" --tls=disable --database=private")
		query("GRANT CONNECT ON DATABASE private TO checked;")
		f(0, "logged in", password, pg+" --tls=disable --database=private")
	})
	t.Run("behind PgBouncer", func(t *testing.T) {
		pooler := "--tls=disable --timeout=3s --address=" + startPgBouncer(t, postgresql)
		f(0, "logged in", password, pooler+" --database=postgres")
		f(7, "authentication failed (SQLSTATE 08P01); behind a pooler, check the password", password+"x", pooler+" --database=postgres")
		for _, database := range []string{"absent", "closed"} { // 1.20 and later forward the error at once; earlier versions time out
			command := s.Command(t.Context(), sandbox.Jane, "kubectl-credentials", strings.Fields("wait --for=login "+names[0]+" "+pooler+" --database="+database)...)
			command.Stdin = strings.NewReader("wrong")
			out, _ := command.CombinedOutput()
			assert.Contains(t, []int{1, 7}, command.ProcessState.ExitCode(), "%s", out)
			t.Logf("%s: %s", database, out)
		}
	})
	t.Run("gates a switch", func(t *testing.T) { switchWithLoginCheck(t, s, postgresql) })
}

func switchWithLoginCheck(t *testing.T, s *sandbox.Sandbox, server *engines.PostgreSQL) {
	password := func(name string) string {
		secret, err := s.Kubernetes(sandbox.ClusterAdmin, 0).CoreV1().Secrets(sandbox.TenantAcme).Get(t.Context(), name, metav1.GetOptions{})
		require.NoError(t, err)
		return string(secret.Data["password"])
	}
	done := make(chan error, 1)
	go func() {
		_, err := s.Output(t.Context(), sandbox.ClusterAdmin, "kubectl-credentials", "-n", sandbox.TenantAcme, "switch",
			"postgres-checked.blue", "postgres-checked.green", "--to-secret=db", "--tls=require", "--address="+server.Address())
		done <- err
	}()
	wait.True(t, func() bool {
		log, _ := os.ReadFile(server.LogFile())
		return len(done) > 0 || strings.Contains(string(log), `authentication failed for user "blue"`)
	})
	require.Empty(t, password("db"))
	require.NoError(t, server.Apply(t.Context(), "blue", password("postgres-checked.blue.account")))
	require.NoError(t, <-done)
	assert.NoError(t, server.Login(t.Context(), "blue", password("db")))

	notDue := func() (string, error) {
		out, err := s.Command(t.Context(), sandbox.ClusterAdmin, "kubectl-credentials", "-n", sandbox.TenantAcme, "switch", "--if-older=30d",
			"postgres-checked.blue", "postgres-checked.green", "--to-secret=db", "--tls=require", "--address="+server.Address()).CombinedOutput()
		return string(out), err
	}
	out, err := notDue()
	require.NoError(t, err, out)
	assert.Contains(t, out, "Nothing to do")
	_, err = server.Query(t.Context(), "ALTER ROLE blue PASSWORD 'changed with SQL';")
	require.NoError(t, err)
	out, err = notDue()
	assert.EqualError(t, err, "exit status 1")
	assert.Contains(t, out, "cannot log in as postgres-checked.blue")
}

func TestDocumentedRolesLetBothLoginsUseEachOthersTables(t *testing.T) {
	server, _ := startPostgreSQLWithTLS(t)
	as := func(username, sql string) error {
		connection, err := pgconn.Connect(t.Context(), fmt.Sprintf("postgresql://%s:test@%s/postgres", username, server.Address()))
		require.NoError(t, err)
		defer connection.Close(t.Context())
		return connection.Exec(t.Context(), sql).Close()
	}
	const blue, green = "orders_blue", "orders_green"
	_, err := server.Query(t.Context(), `CREATE DATABASE orders; CREATE USER orders_blue PASSWORD 'test'; CREATE USER orders_green PASSWORD 'test';
GRANT ALL ON SCHEMA public TO orders_blue, orders_green; CREATE ROLE readers ROLE orders_blue; CREATE SCHEMA orders_blue;
CREATE TABLE rates (); GRANT SELECT ON rates TO orders_green; CREATE TABLE secured (); CREATE POLICY own ON secured TO orders_blue USING (true);
ALTER DEFAULT PRIVILEGES FOR ROLE orders_blue GRANT SELECT ON TABLES TO readers;`)
	require.NoError(t, err)
	require.NoError(t, as(blue, "CREATE TABLE earlier ()"))
	require.ErrorContains(t, as(green, "TABLE earlier"), "permission denied")

	page, err := os.ReadFile("../../../docs/guides/adopt-manually.md")
	require.NoError(t, err)
	var output string
	for _, recipe := range regexp.MustCompile("(?s)```sql\n(.*?)```").FindAllSubmatch(page, -1) {
		rows, err := server.Query(t.Context(), string(recipe[1]))
		require.NoError(t, err)
		output += rows
	}
	for _, remains := range []string{"table rates", "policy own", "search_path entry orders_blue", "default privileges", "membership in readers"} {
		assert.Contains(t, output, remains)
	}
	assert.NotContains(t, output, "earlier")

	assert.NoError(t, as(green, "TABLE earlier; ALTER TABLE earlier ADD x int; RESET ROLE; CREATE TABLE later ()"))
	assert.NoError(t, as(blue, "TABLE later; ALTER TABLE later ADD x int"))
}
