package compat_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"

	"github.com/mintlog/mintlog/test/compat/surface"
	"github.com/mintlog/mintlog/test/framework/postgres"
	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/sandbox/process"
)

// rolesFile is in refusal.zip, beside objectsFile. It has the verifier of each role in PostgreSQL.
const rolesFile = "roles.json"

// A database is an installation with a real PostgreSQL, whose operator is the test.
type database struct {
	*installation
	server *postgres.Postgres
	roles  map[string]string
}

func newDatabase(t *testing.T) *database {
	postgres.Need(t)
	s := sandbox.Open(t, sandbox.Options{Apiservers: 1, NoControllerManager: true})
	require.NoError(t, s.InstallDefinition(t.Context(), "Postgres", map[string]any{ // without an engine status
		"format": map[string]any{"name": "scram-sha-256"}, "accounts": []any{map[string]any{"kind": "ValuesMap", "path": "users"}},
	}))
	server, err := postgres.Start(t.Context(), "", os.Stderr)
	require.NoError(t, err)
	t.Cleanup(func() { assert.NoError(t, server.Stop()) })
	return &database{installation: newInstallation(t, s), server: server, roles: map[string]string{}}
}

func (d *database) serve(binary string) *process.Process {
	require.NoError(d.t, os.WriteFile(d.path(auditLogFile), nil, 0o600))
	server := d.start(binary)
	require.NoError(d.t, d.LayAPI(d.t.Context()))
	return server
}

func (d *database) secretData(name string) map[string][]byte {
	return parse[corev1.Secret](d.t, d.kubectl(sandbox.ClusterAdmin, "get secret "+name+" -o json")).Data
}

func (d *database) storedVerifier(role string) string {
	return string(d.secretData("orders." + role + ".account")["password"])
}

func (d *database) setVerifier(role, verifier string) {
	require.NoError(d.t, d.server.SetPassword(d.t.Context(), role, verifier))
	d.roles[role] = verifier
}

// checkedSwitch is a switch with a login check.
func (d *database) checkedSwitch(plugin string, flags ...string) *exec.Cmd {
	command := d.releaseCommand(plugin, "switch", "--namespace="+sandbox.TenantAcme, blue, green, "--to-secret=orders-db",
		"--restart=deploy/orders", "--address="+d.server.Address(), "--database=postgres", "--tls=disable")
	command.Args = append(command.Args, flags...)
	return command
}

// finishAwaitingRefusal wants the plugin to wait for as long as blue's old password works, and then to finish that same switch.
func (d *database) finishAwaitingRefusal(plugin string) {
	t := d.t
	before := d.secretData("orders-db")
	require.Equal(t, "green", string(before["username"]))

	waiting := d.checkedSwitch(plugin, "--timeout=10s")
	printed, _ := waiting.CombinedOutput()
	require.Equal(t, 7, waiting.ProcessState.ExitCode(), "%s", printed)
	require.NotContains(t, string(printed), "refuses the old password.")

	d.setVerifier("blue", d.storedVerifier("blue"))
	printed, err := d.checkedSwitch(plugin, "--timeout=2m").CombinedOutput()
	require.NoError(t, err, "%s", printed)
	assert.Equal(t, map[string][]byte{"username": before["username"], "password": before["password"]}, d.secretData("orders-db"))
	assert.NoError(t, d.server.Login(t.Context(), "green", string(before["password"])))
}

// The release's switch has revoked blue, but the database still accepts the old password.
func TestStoredSwitchAwaitsRefusal(t *testing.T) {
	t.Parallel()
	for _, fixture := range surface.Files(t, "refusal.zip") {
		t.Run(filepath.Base(filepath.Dir(fixture)), func(t *testing.T) {
			d := newDatabase(t)
			d.extract(fixture)
			d.restoreObjects()
			for role, verifier := range parse[map[string]string](t, readFile(t, d.path(rolesFile))) {
				d.setVerifier(role, verifier)
			}
			d.serve(d.Binary())
			require.NoError(t, d.AwaitServed(t.Context(), sandbox.TenantAcme, []string{blue, green}))
			d.finishAwaitingRefusal(d.plugin())
		})
	}
}
