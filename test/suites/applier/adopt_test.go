package applier

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/mintlog/mintlog/test/framework/wait"
)

func (a *application) requireUnchanged(t *testing.T) {
	t.Helper()
	_, err := a.kube.CoreV1().Secrets(tenant).Get(t.Context(), a.name+"-applier", metav1.GetOptions{})
	require.True(t, apierrors.IsNotFound(err), "the applier's Secret: %v", err)
	a.root(t, "CREATE ROLE <name>_applier; DROP ROLE <name>_applier;")
}

func (a *application) switchLogins(t *testing.T) login {
	t.Helper()
	arguments := []string{"switch", a.credential("blue"), a.credential("green"), "--to-secret=" + a.name + "-db", "--strict", "--quiet-period=1s", "--address=" + a.address, "--database=" + a.name}
	plugin(t.Context(), "", slices.Concat(arguments, a.tlsFlags())...).require(t, 0, "has all privileges of")
	return a.loginIn(t, "-db")
}

func TestAdoptSecret(t *testing.T) {
	onEachServer(t, func(t *testing.T, s *server) {
		a := newApplication(t, s)
		check := a.customize(t)
		t.Run("nothing changes without an administrator, or in a dry run", func(t *testing.T) {
			a.adopt(t, "--every=30d").require(t, 2, "pass --admin-user NAME, or --print-sql")
			a.adopt(t, "--every=30d", "--dry-run", asAdministrator).require(t, 0, "Dry run")
			a.adopt(t, "--every=30d", "--admin-user=nobody").require(t, 1, `logging in as "nobody"`)
			if s.engine == "mariadb" {
				a.adopt(t, "--every=30d", "--engine=mysql").require(t, 1, "--engine must be mariadb")
			}
			manifests := a.adopt(t, "--every=30d", "--dry-run", "-o=yaml").require(t, 0, "").out
			assert.Contains(t, manifests, "--login-secret="+a.name+"-applier")
			assert.Contains(t, manifests, "--strict\n")
			assert.NotContains(t, manifests, "kind: Secret")
			a.requireUnchanged(t)
		})

		script := a.adopt(t, "--every=30d", "--print-sql").require(t, 0, "An administrator must run this SQL").out
		assert.NotContains(t, script, a.loginIn(t, "-applier").password)
		require.NoError(t, a.runScript(t.Context(), a.name, script))
		a.prepare(t)
		t.Run("both logins equal the old one across a migration", func(t *testing.T) {
			blue := a.loginIn(t, "-db")
			a.must(t, blue, check+"; ALTER TABLE t ADD b int; CREATE TABLE u (a int)")
			green := a.switchLogins(t)
			require.Equal(t, a.name+"_green", green.username)
			a.must(t, green, check+"; ALTER TABLE u ADD b int; INSERT INTO t VALUES (1, 2)")
			a.must(t, a.old, "DROP TABLE u")
			target, err := a.kube.CoreV1().Secrets(tenant).Get(t.Context(), a.name+"-db", metav1.GetOptions{})
			require.NoError(t, err)
			assert.Equal(t, green, login{string(target.Data["DB_USER"]), string(target.Data["DB_PASSWORD"])})
			assert.Equal(t, a.name, string(target.Data["DB_NAME"]))
		})
		t.Run("the administrator gains no membership", func(t *testing.T) {
			if s.isPostgres() {
				assert.ErrorContains(t, a.try(t, administrator, "TABLE t"), "denied")
			}
			a.adopt(t, "--every=30d", "--print-sql").require(t, 0, "needs no SQL")
		})
		t.Run("the old login is disabled only without sessions", func(t *testing.T) {
			client, err := a.open(a.old, a.name)
			require.NoError(t, err)
			require.NoError(t, client.PingContext(t.Context()))
			a.adopt(t, "--disable-old-login", asAdministrator).require(t, 2, "has open sessions")
			require.NoError(t, client.Close())
			var disabled run
			wait.True(t, func() bool { // the server ends a session after its client has
				disabled = a.adopt(t, "--disable-old-login", asAdministrator)
				return !strings.Contains(disabled.messages, "has open sessions")
			})
			disabled.require(t, 0, "The old login is disabled")
			assert.Regexp(t, "not permitted to log in|locked", a.try(t, a.old, "SELECT 1"))
			a.must(t, a.loginIn(t, "-db"), check)
		})
		t.Run("a stolen login of the applier is replaced", func(t *testing.T) {
			stolen := a.loginIn(t, "-applier")
			require.NoError(t, a.kube.CoreV1().Secrets(tenant).Delete(t.Context(), a.name+"-applier", metav1.DeleteOptions{}))
			a.adopt(t, "--prepare", asAdministrator).require(t, 0, "holds a login")
			assert.False(t, a.works(t, stolen))
			a.must(t, a.switchLogins(t), check)
		})
		t.Run("the guide's SQL removes the logins", func(t *testing.T) {
			guide, err := os.ReadFile(filepath.Join(cluster().Root(), "docs/guides/rotate-without-an-operator.md"))
			require.NoError(t, err)
			blocks := regexp.MustCompile("(?s)```sql\n(.*?)```").FindAllStringSubmatch(string(guide), -1)
			require.Len(t, blocks, 2)
			removal := blocks[1][1]
			if s.isPostgres() {
				removal = blocks[0][1]
			}
			require.NoError(t, a.runScript(t.Context(), a.name, a.expand(strings.NewReplacer("orders", "<name>", " app ", " <old> ").Replace(removal))))
			assert.False(t, a.works(t, a.loginIn(t, "-applier")))
		})
	})
}

// customize gives the old login what a new one lacks by default, and returns a statement that fails without it.
func (a *application) customize(t *testing.T) (check string) {
	if a.isPostgres() {
		a.must(t, a.old, `CREATE SCHEMA private; CREATE TABLE private.guarded (a int); ALTER TABLE private.guarded ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY;
			CREATE POLICY own ON private.guarded TO <old> USING (current_user NOT LIKE '%\_%'); ALTER ROLE <old> SET search_path = public, private`)
		return "INSERT INTO guarded VALUES (1)"
	}
	a.root(t, `CREATE DATABASE <name>_other; CREATE TABLE <name>_other.t (a int, b int); GRANT SELECT (a) ON <name>_other.t TO <old>;
		ALTER USER <old> WITH MAX_USER_CONNECTIONS 40;`)
	defaultRole := map[string]string{"mysql": "TO", "mariadb": "FOR"}[a.engine]
	a.must(t, administrator, "CREATE ROLE <name>_role; GRANT INSERT ON <name>_other.* TO <name>_role; GRANT <name>_role TO <old>; SET DEFAULT ROLE <name>_role "+defaultRole+" <old>")
	return "INSERT INTO <name>_other.t (a) SELECT a FROM <name>_other.t; DO IF(@@max_user_connections = 40, 1, (SELECT 1 UNION SELECT 2))"
}

func TestAdoptSecretObstacles(t *testing.T) {
	type obstacle struct{ setup, message string }
	onPostgres := map[string]obstacle{
		"a policy on session_user": {`CREATE POLICY p ON t USING (session_user = 'app')`, "the row-level policy p on public.t depends on session_user"},
		"a policy that calls a function": {
			`CREATE FUNCTION me() RETURNS name LANGUAGE sql AS 'SELECT session_user'; CREATE POLICY p ON t USING (me() = 'app')`, "the row-level policy p on public.t"},
		"a view":           {"CREATE VIEW v AS SELECT * FROM t WHERE session_user = 'app'", "the view public.v"},
		"replication":      {"ALTER ROLE <old> REPLICATION", "REPLICATION"},
		"an administrator": {"ALTER ROLE <old> CREATEROLE", "is an administrator"},
		"a taken name":     {"CREATE ROLE <name>_green LOGIN IN ROLE <old>", "choose other names with --logins"},
	}
	onMySQL := map[string]obstacle{
		"a view":           {"CREATE VIEW v AS SELECT * FROM t WHERE USER() LIKE 'app@%'", ".v depends on the username"},
		"a proxy":          {"GRANT PROXY ON dba TO <old>", "cannot be copied"},
		"an administrator": {"GRANT CREATE USER ON *.* TO <old>", "is an administrator"},
	}
	onEachServer(t, func(t *testing.T, s *server) {
		obstacles, use := onMySQL, "USE <name>;"
		if s.isPostgres() {
			obstacles, use = onPostgres, "\\connect <name>\n"
		}
		for name, o := range obstacles {
			if name == "a proxy" && s.engine == "mariadb" { // its root account for TCP may not grant one
				continue
			}
			t.Run(name, func(t *testing.T) {
				a := newApplication(t, s)
				a.root(t, use+o.setup+";")
				a.adopt(t, "--every=30d", asAdministrator).require(t, 2, o.message)
				a.requireUnchanged(t)
			})
		}
		if !s.isPostgres() {
			t.Run("a taken name keeps its password, in a second run too", func(t *testing.T) {
				a := newApplication(t, s)
				a.root(t, "CREATE USER <name>_green IDENTIFIED BY 'Its-own-password-1'; GRANT SELECT ON <name>.* TO <name>_green")
				for range 2 {
					a.adopt(t, "--every=30d", asAdministrator).require(t, 1, "CREATE USER failed")
				}
				assert.True(t, a.works(t, login{a.name + "_green", "Its-own-password-1"}))
			})
		}
	})
}
