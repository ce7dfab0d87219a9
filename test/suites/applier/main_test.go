// Package applier tests the applier and "adopt secret/NAME" against real databases, with an administrator who is no superuser.
// The tests start the applier's Deployment as a process, with the token of its ServiceAccount.
package applier

import (
	"context"
	"os"
	"path/filepath"
	"testing"

	"github.com/mintlog/mintlog/cmd/version"
	"github.com/mintlog/mintlog/test/framework/need"
	"github.com/mintlog/mintlog/test/framework/postgres"
	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/suite"
)

const tenant = sandbox.TenantAcme

func TestMain(m *testing.M) {
	need.Extended(need.Package)
	need.Sandbox(need.Package)
	postgres.Need(need.Package)
	postgres.NeedLatest(need.Package) // micromamba also provides MySQL
	need.SystemProgram(need.Package, "mariadb-server-core", "mariadbd")
	need.SystemProgram(need.Package, "mariadb-client-core", "mariadb")
	suite.Main(m, 4)
}

var cluster = suite.Share(func(ctx context.Context) (*sandbox.Sandbox, error) {
	s, err := sandbox.Start(ctx, sandbox.Options{Apiservers: 1, NoControllerManager: true})
	if err != nil {
		return nil, err
	}
	if _, err := s.RunAll(ctx); err != nil {
		return nil, err
	}
	for _, name := range []string{"externalpostgres", "externalmysql", "externalmariadb"} {
		definition, err := os.ReadFile(filepath.Join(s.Root(), "deploy", "definitions", name+".yaml"))
		if err != nil {
			return nil, err
		}
		if err := s.ApplyManifest(ctx, "", definition); err != nil {
			return nil, err
		}
	}
	// adopt takes its image from the mint server's workload.
	return s, s.ApplyManifest(ctx, sandbox.Namespace, []byte(`
apiVersion: apps/v1
kind: Deployment
metadata: {name: mint}
spec:
  selector: {matchLabels: {app: mint}}
  template:
    metadata: {labels: {app: mint}}
    spec: {serviceAccountName: mint, containers: [{name: mint, image: "mintlog:`+version.Number()+`"}]}`))
})

// onEachServer runs a test on all engines in parallel.
func onEachServer(t *testing.T, test func(*testing.T, *server)) {
	for name, start := range servers {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t, start())
		})
	}
}
