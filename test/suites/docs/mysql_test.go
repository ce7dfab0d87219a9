package docs

import (
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"

	"github.com/mintlog/mintlog/test/framework/need"
	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/sandbox/process"
)

// startMySQL runs conda-forge's MySQL. It returns the directory of its programs, its port, and a way to run SQL as root.
func startMySQL(t *testing.T) (programs, port string, execute func(ctx context.Context, statements string) error) {
	t.Helper()
	need.Command(t, "install micromamba, which provides MySQL", "micromamba", "--version")
	directory := t.TempDir()
	programs, data := filepath.Join(directory, "mysql", "bin"), filepath.Join(directory, "data")
	server := []string{"--no-defaults", "--datadir=" + data, "--innodb-flush-log-at-trx-commit=0", "--innodb-redo-log-capacity=8M", "--innodb-use-native-aio=0"}
	if os.Getuid() == 0 {
		server = append(server, "--user=root")
	}
	for _, command := range [][]string{
		{"micromamba", "create", "--yes", "--quiet", "--prefix", filepath.Dir(programs), "--override-channels", "--channel", "conda-forge", "mysql-server=9", "mysql-client=9"},
		append(append([]string{filepath.Join(programs, "mysqld")}, server...), "--initialize-insecure"),
	} {
		out, err := exec.CommandContext(t.Context(), command[0], command[1:]...).CombinedOutput()
		require.NoError(t, err, "MySQL comes from conda-forge, through micromamba: %s", out)
	}
	address, err := process.FreeAddress()
	require.NoError(t, err)
	host, port, _ := net.SplitHostPort(address)
	// Without name resolution, root can log in only through the socket. Its path is relative because it must be short.
	execute = func(ctx context.Context, statements string) error {
		client := exec.CommandContext(ctx, filepath.Join(programs, "mysql"), "--no-defaults", "--protocol=socket", "--socket=socket", "--user=root")
		client.Dir, client.Stdin = data, strings.NewReader(statements)
		if out, err := client.CombinedOutput(); err != nil {
			return fmt.Errorf("%w: %s", err, redacted(string(out)))
		}
		return nil
	}
	p, err := process.Start(t.Context(), process.Options{
		Name: "MySQL", Path: filepath.Join(programs, "mysqld"), LogFile: filepath.Join(directory, "log"),
		Arguments: append(server, "--bind-address="+host, "--port="+port, "--socket=socket", "--skip-name-resolve", "--mysqlx=OFF", "--performance-schema=OFF"),
		Ready:     func(ctx context.Context) error { return execute(ctx, "SELECT 1;") },
	})
	require.NoError(t, err)
	t.Cleanup(p.Kill)
	return programs, port, execute
}

func TestAddMySQLGuide(t *testing.T) {
	t.Parallel() // after the other pages, whose output must not show this account
	const page = "docs/guides/add-mysql.md"
	quickstart(t)
	programs, port, execute := startMySQL(t)
	terminal := openShell(t, append(environment(t, sandbox.ClusterAdmin), "MYSQL_HOST=127.0.0.1", "MYSQL_TCP_PORT="+port)...)
	_, _, err := terminal.run(`mysql() { ` + filepath.Join(programs, "mysql") + ` --no-defaults "$@"; }`)
	require.NoError(t, err)

	text, err := os.ReadFile(filepath.Join(root, page))
	require.NoError(t, err)
	var patch struct {
		Spec struct {
			Users []struct {
				Name               string
				Hosts, DBs, Grants []string
				PasswordSecretRef  struct{ Name, Key string }
			}
		}
	}
	_, rest, _ := strings.Cut(string(text), "--patch '")
	rest, _, _ = strings.Cut(rest, "'\n")
	require.NoError(t, yaml.UnmarshalStrict([]byte(rest), &patch))
	operator := func() {
		user := patch.Spec.Users[0]
		secret, err := cluster.Kubernetes(sandbox.ClusterAdmin, 0).CoreV1().Secrets(sandbox.TenantAcme).Get(t.Context(), user.PasswordSecretRef.Name, metav1.GetOptions{})
		require.NoError(t, err)
		require.NoError(t, execute(t.Context(), fmt.Sprintf(
			"CREATE DATABASE IF NOT EXISTS %[1]s; CREATE USER IF NOT EXISTS %[2]s; ALTER USER %[2]s IDENTIFIED BY '%[3]s'; GRANT %[4]s ON %[1]s.* TO %[2]s;",
			user.DBs[0], "'"+user.Name+"'@'"+user.Hosts[0]+"'", secret.Data[user.PasswordSecretRef.Key], strings.Join(user.Grants, ","))))
	}
	follow(t, page, sandbox.TenantAcme, terminal, map[string]func(){"kubectl patch": operator})

	out, err := tool(t, sandbox.ClusterAdmin, "kubectl-credentials", "revoke", "-n", sandbox.TenantAcme, "shop.app", "--yes")
	require.NoError(t, err, out)
	operator()
	out, _, err = terminal.run("MYSQL_PWD=$password mysql --user app --execute 'SELECT 1'")
	require.NoError(t, err)
	require.Contains(t, out, "Access denied")
}
