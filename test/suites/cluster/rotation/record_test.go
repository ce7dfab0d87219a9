//go:build cluster && record

package rotation

import (
	"flag"
	"os"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/test/suites/cluster/node"
)

var adoptedFixture = flag.String("fixture", "", "file to write")

// TestRecordAdoption saves the objects of a database that the programs in bin/ have adopted. See test/compat/README.md.
func TestRecordAdoption(t *testing.T) {
	require.NotEmpty(t, *adoptedFixture, "-fixture is required")
	n := node.Start(t)
	install(t, n)
	n.Apply(t, `
apiVersion: postgresql.cnpg.io/v1
kind: Cluster
metadata: {name: orders, namespace: shop}
spec: {instances: 1, storage: {size: 1Gi}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: orders, namespace: shop}
spec:
  selector: {matchLabels: {app: orders}}
  template:
    metadata: {labels: {app: orders}}
    spec:
      terminationGracePeriodSeconds: 0
      containers: [{name: app, image: "localhost/pause:1", env: [{name: URI, valueFrom: {secretKeyRef: {name: orders-app, key: uri}}}]}]`)
	n.Run(t, "kubectl -n shop wait --for=condition=Ready --timeout=9m clusters.postgresql.cnpg.io/orders")
	n.Run(t, "kubectl credentials adopt cluster/orders -n shop --every 30d --yes")
	objects := n.Run(t, `kubectl -n shop get -o json --show-managed-fields namespace/shop serviceaccount/orders-rotation \
		secret/orders-db secret/orders.blue.account secret/orders.green.account \
		$(kubectl -n shop get -o name clusters.postgresql.cnpg.io,accountsets,deployments,cronjobs,roles,rolebindings)`)
	require.NoError(t, os.WriteFile(*adoptedFixture, []byte(objects+"\n"), 0o644))
}
