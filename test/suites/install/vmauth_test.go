package install

import (
	"crypto/rand"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/test/framework/need"
	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/sandbox/process"
	"github.com/mintlog/mintlog/test/framework/wait"
)

// A proxiedArchive is an installation that reaches VictoriaLogs only through vmauth.
type proxiedArchive struct {
	*sandbox.Sandbox
	url, credential string
	flags           []string // with which the commands authenticate
	mints           int
}

func TestArchiverBehindVmauth(t *testing.T) {
	program := need.SystemProgram(t, "victoria-metrics", "vmauth")
	s := sandbox.Open(t, sandbox.Options{Apiservers: 1, NoControllerManager: true})
	directory, token, password := t.TempDir(), rand.Text(), rand.Text()
	write := func(name, content string) string {
		require.NoError(t, os.WriteFile(filepath.Join(directory, name), []byte(content+"\n"), 0o600))
		return filepath.Join(directory, name)
	}
	users := fmt.Sprintf("users: [{bearer_token: %q, url_prefix: %q}, {username: archiver, password: %q, url_prefix: %[2]q}]", token, s.VictoriaLogsURL(), password)
	address, err := process.FreeAddress()
	require.NoError(t, err)
	_, err = s.RunWith(t.Context(), process.Options{
		Name: "vmauth", Path: program, Arguments: []string{"-httpListenAddr=" + address, "-auth.config=" + write("users.yaml", users)}, Ready: process.Listens(address),
	})
	require.NoError(t, err)

	withToken := "--victorialogs-bearer-token-file=" + write("token", token)
	a := &proxiedArchive{Sandbox: s, url: "--victorialogs=http://" + address, flags: []string{withToken}}
	mintlog, err := s.Serve(t.Context(), a.url, withToken)
	require.NoError(t, err)
	credentials, err := s.LayApplication(t.Context(), sandbox.TenantAcme, "orders", "app")
	require.NoError(t, err)
	a.credential = credentials[0]

	t.Run("with a token", func(t *testing.T) {
		a.mint(t)
		a.awaitArchived(t)
	})
	t.Run("a refused token loses nothing", func(t *testing.T) {
		expired := rand.Text()
		write("token", expired)
		a.mint(t)
		refusal := regexp.MustCompile(`level=(WARN|ERROR).*VictoriaLogs.* 40[01]`)
		wait.For(t, func() error {
			if log, _ := os.ReadFile(mintlog.LogFile()); !refusal.Match(log) {
				return fmt.Errorf("the log reports no refusal:\n%s", log)
			}
			return nil
		})
		_, err := a.run(t, "who", "--since=1h")
		require.ErrorContains(t, err, "check the bearer token")
		assert.NotContains(t, err.Error(), expired)
		write("token", token)
		a.awaitArchived(t)
		log, err := os.ReadFile(mintlog.LogFile())
		require.NoError(t, err)
		assert.NotContains(t, string(log), expired)
	})
	t.Run("with basic auth", func(t *testing.T) {
		a.flags = []string{"--victorialogs-username=archiver", "--victorialogs-password-file=" + write("password", password)}
		require.NoError(t, mintlog.Stop())
		require.NoError(t, mintlog.ReplaceArgument(withToken, a.flags[0]))
		mintlog.AddArguments(a.flags[1])
		require.NoError(t, s.RestartAll(t.Context(), mintlog))
		a.mint(t)
		a.awaitArchived(t)
	})
}

func (a *proxiedArchive) run(t *testing.T, arguments ...string) (string, error) {
	return a.Output(t.Context(), sandbox.ClusterAdmin, "mintlog", append(append(arguments, a.url), a.flags...)...)
}

func (a *proxiedArchive) mint(t *testing.T) {
	_, err := a.Output(t.Context(), sandbox.Jane, "kubectl-credentials", "mint", a.credential, "--yes")
	require.NoError(t, err)
	a.mints++
}

// awaitArchived waits until the archive has a signed row for each mint, and is intact.
func (a *proxiedArchive) awaitArchived(t *testing.T) {
	signed := regexp.MustCompile(`jane.*AuditLog.*Signed|jane.*Signed.*AuditLog`)
	wait.For(t, func() error {
		table, err := a.run(t, "who", a.credential, "--since=1h", "-o", "csv")
		if err != nil || len(signed.FindAllString(table, -1)) != a.mints {
			return fmt.Errorf("who must list %d mints (error: %v):\n%s", a.mints, err, table)
		}
		_, err = a.run(t, "verify")
		return err
	})
}
