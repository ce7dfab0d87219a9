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
)

// The stored CronJob's command runs with its stored Role. The sandbox has no database, so a delay replaces the login check.
// test/suites/cluster/rotation runs such a CronJob against PostgreSQL.
func TestStoredAdoption(t *testing.T) {
	t.Parallel()
	for _, fixture := range surface.Files(t, "adopted.json") {
		t.Run(filepath.Base(filepath.Dir(fixture)), func(t *testing.T) {
			i := newInstallation(t, openForStoredData(t))
			kubectl := func(line string) []byte { return i.kubectl(sandbox.ClusterAdmin, line+" --namespace="+namedNamespace) }
			objects := parse[struct{ Items json.RawMessage }](t, readFile(t, fixture)).Items
			require.NoError(t, os.WriteFile(i.path(objectsFile), objects, 0o600))
			i.restoreObjects()
			_, err := i.RunAll(t.Context())
			require.NoError(t, err)
			_, err = i.mintlog("enroll", "--existing", "--add") // the sandbox has other ServiceAccounts than the chart
			require.NoError(t, err)
			require.NoError(t, i.AwaitServed(t.Context(), namedNamespace, []string{blue, green}))
			kubectl(`patch deploy orders --subresource=status --type=merge -p {"status":{"observedGeneration":100}}`)

			stored := strings.Fields(string(kubectl("get cronjob orders-rotation -o jsonpath={..args[*]}")))
			arguments := append(slices.DeleteFunc(stored, regexp.MustCompile(`^--(address|database|tls-ca)=`).MatchString),
				"--settle=1ms", "--if-older=1s", "--timeout=2m", "--namespace="+namedNamespace, "--as=system:serviceaccount:shop:orders-rotation")
			_, err = i.Output(t.Context(), sandbox.ClusterAdmin, "kubectl-credentials", arguments...)
			require.NoError(t, err)

			data := parse[corev1.Secret](t, kubectl("get secret orders-db -o json")).Data
			assert.Equal(t, "green", string(data["username"]))
			assert.Equal(t, "app", string(data["dbname"]))
			assert.Equal(t, "postgresql://green:PASSWORD@orders-rw.shop:5432/app", strings.ReplaceAll(string(data["uri"]), string(data["password"]), "PASSWORD"))
			assert.Equal(t, "Revoked", string(kubectl("get credential "+blue+" -o jsonpath={.status.password.origin}")))
		})
	}
}
