//go:build cluster

package rotation

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/test/framework/postgres"
	"github.com/mintlog/mintlog/test/suites/cluster/node"
)

func runGo(t *testing.T, n *node.Node, arguments ...string) string {
	t.Helper()
	var stderr strings.Builder
	command := exec.CommandContext(t.Context(), "go", arguments...)
	command.Dir, command.Stderr = n.Root, &stderr
	out, err := command.Output()
	require.NoError(t, err, stderr.String())
	return strings.TrimSpace(string(out))
}

// importPostgreSQL assembles an image for CloudNativePG from Debian's PostgreSQL and returns its name.
func importPostgreSQL(t *testing.T, n *node.Node) string {
	t.Helper()
	image := postgresImage(t)
	n.Import(t, image)
	return image.Name
}

func postgresImage(t *testing.T) node.Image {
	t.Helper()
	postgres.Need(t)
	servers, err := filepath.Glob("/usr/lib/postgresql/*/bin/postgres")
	require.NoError(t, err)
	require.NotEmpty(t, servers, "this test requires the Debian package postgresql")
	home := strings.TrimSuffix(servers[len(servers)-1], "/bin/postgres")
	major := filepath.Base(home)
	image := node.Image{
		Name: "localhost/postgresql:" + major + ".0", User: "26:26", Env: []string{"PATH=" + home + "/bin:/usr/bin:/bin"},
		Files: map[string]string{},
		Text:  map[string]string{"/etc/passwd": "postgres:x:26:26::/var/lib/postgresql:/bin/sh\n", "/etc/group": "postgres:x:26:\n"},
	}
	for _, path := range []string{
		home + "/bin", home + "/lib/plpgsql.so", home + "/lib/libpqwalreceiver.so", home + "/lib/dict_snowball.so", "/usr/share/postgresql/" + major,
		"/bin/sh", "/usr/bin/locale", "/etc/os-release", "/usr/share/zoneinfo/UTC",
	} {
		image.Files[path] = path
	}
	return image
}

// installOperator installs CloudNativePG from the release manifest in its Go module, with local images.
func installOperator(t *testing.T, n *node.Node) {
	t.Helper()
	const binary, module = "bin/cloudnative-pg", "github.com/cloudnative-pg/cloudnative-pg"
	require.FileExists(t, filepath.Join(n.Root, binary), "make test-cluster builds it")
	runGo(t, n, "-C", "test/tools/cloudnative-pg", "mod", "download", module)
	version, directory, _ := strings.Cut(runGo(t, n, "-C", "test/tools/cloudnative-pg", "list", "-m", "-f", "{{slice .Version 1}} {{.Dir}}", module), " ")
	n.Import(t, node.Image{
		Name:  "ghcr.io/cloudnative-pg/cloudnative-pg:" + version,
		Files: map[string]string{"/manager": binary, "/operator/manager_" + runtime.GOARCH: binary},
	})
	n.Run(t, "kubectl create namespace cnpg-system")
	n.Run(t, "kubectl -n cnpg-system create configmap cnpg-controller-manager-config --from-literal POSTGRES_IMAGE_NAME="+importPostgreSQL(t, n))
	n.Run(t, fmt.Sprintf("sed 's/imagePullPolicy: Always/imagePullPolicy: Never/; s/cpu: 100m/cpu: 500m/' %q | kubectl apply --server-side -f -",
		filepath.Join(directory, "releases", "cnpg-"+version+".yaml")))
}
