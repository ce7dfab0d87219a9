package compat_test

import (
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"

	"github.com/mintlog/mintlog/test/compat/surface"
	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/sandbox/process"
)

// The stored CronJob's command runs with its stored Role. The sandbox has no database, so a delay replaces its checks.
// test/suites/cluster/rotation runs such a CronJob against PostgreSQL.
func TestStoredAdoption(t *testing.T) {
	t.Parallel()
	for _, fixture := range surface.Files(t, "adopted.json") {
		t.Run(filepath.Base(filepath.Dir(fixture)), func(t *testing.T) {
			i := newInstallation(t, openForStoredData(t))
			i.serveAdoption(fixture)
			i.rotateAdoption(i.plugin(), "green", blue)
		})
	}
}

// inShop runs kubectl in the namespace of the adopted database.
func (i *installation) inShop(line string) []byte {
	return i.kubectl(sandbox.ClusterAdmin, line+" --namespace="+namedNamespace)
}

// serveAdoption restores an adopted database, and returns the current server.
func (i *installation) serveAdoption(fixture string) *process.Process {
	t := i.t
	objects := parse[struct{ Items json.RawMessage }](t, readFile(t, fixture)).Items
	require.NoError(t, os.WriteFile(i.path(objectsFile), objects, 0o600))
	i.restoreObjects()
	server, err := i.RunAll(t.Context())
	require.NoError(t, err)
	_, err = i.mintlog("enroll", "--existing", "--add") // the sandbox has other ServiceAccounts than the chart
	require.NoError(t, err)
	require.NoError(t, i.AwaitServed(t.Context(), namedNamespace, []string{blue, green}))
	i.inShop(`patch deploy orders --subresource=status --type=merge -p {"status":{"observedGeneration":100}}`)
	return server
}

// rotateAdoption runs the CronJob's command, which must publish a username and revoke the other credential.
func (i *installation) rotateAdoption(plugin, username, revoked string) {
	t := i.t
	stored := strings.Fields(string(i.inShop("get cronjob orders-rotation -o jsonpath={..args[*]}")))
	arguments := append(slices.DeleteFunc(stored, regexp.MustCompile(`^--(address=|database=|tls-ca=|wait-for-sessions$)`).MatchString),
		"--settle=1ms", "--if-older=1s", "--timeout=2m", "--namespace="+namedNamespace, "--as=system:serviceaccount:shop:orders-rotation")
	printed, err := i.releaseCommand(plugin, arguments...).CombinedOutput()
	require.NoError(t, err, "%s", printed)

	data := parse[corev1.Secret](t, i.inShop("get secret orders-db -o json")).Data
	password := string(data["password"])
	assert.Equal(t, username, string(data["username"]))
	assert.Equal(t, "app", string(data["dbname"]))
	assert.Equal(t, "postgresql://"+username+":PASSWORD@orders-rw.shop:5432/app", strings.ReplaceAll(string(data["uri"]), password, "PASSWORD"))
	for _, key := range []string{"jdbc-uri", "pgpass"} {
		if value, isCopied := data[key]; isCopied { // since 0.6.0
			assert.True(t, strings.Contains(string(value), username) && strings.Contains(string(value), password), "%s lacks the new login", key)
		}
	}
	assert.Equal(t, "Revoked", string(i.inShop("get credential "+revoked+" -o jsonpath={.status.password.origin}")))
}
