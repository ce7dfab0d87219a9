//go:build cluster

package cluster

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/test/suites/cluster/node"
)

const (
	replicationGuide = "guides/replicate-the-stream.md"
	nodeRunbook      = "guides/recover-from-a-node-failure.md"
)

// TestStreamServersOnNodes starts with one stream server on the third node, and follows both guides.
func TestStreamServersOnNodes(t *testing.T) {
	i, cluster := newInstallationOnNodes(t, func(*node.Node) {}, node.Worker, node.Worker)
	streamNode := cluster.Nodes[2]
	streamNode.Volume(t, "single")
	i.addValues(t, "mode: parts")
	i.doctorFlags = " --nats auto"
	i.do(t, "kubectl cordon node-2")
	i.step(t, "install", func(t *testing.T) {
		i.follow(t, "guides/install.md", "Install")
		i.declareAccountSet(t)
	})
	installed := time.Now()
	t.Run("rollouts on two nodes keep the replicas apart", i.checkRollouts)
	i.step(t, "the node of a single server fails", func(t *testing.T) { i.followNodeRunbook(t, streamNode) })

	i.do(t, "kubectl uncordon node-2")
	for _, n := range cluster.Nodes {
		n.Volume(t, n.Name)
	}
	load := i.startLoad(t, time.Second, "https://"+i.APIServer())
	i.startPrometheus(t, cluster.Nodes)
	i.step(t, "move to three servers", func(t *testing.T) {
		i.addValues(t, "stream: {servers: 3}")
		i.moveStream(t)
		assert.Equal(t, "3", i.do(t, "kubectl get pods --namespace mintlog -l app.kubernetes.io/component=stream -o jsonpath='{range .items[*]}{.spec.nodeName}{\"\\n\"}{end}' | sort -u | wc -l"))
	})
	i.step(t, "one of three loses its claim", func(t *testing.T) {
		host := i.do(t, "kubectl get pod mintlog-stream-1 --namespace mintlog -o jsonpath='{.spec.nodeName}'")
		cluster.Nodes[slices.IndexFunc(cluster.Nodes, func(n *node.Node) bool { return n.Name == host })].Volume(t, "spare")
		i.do(t, "POD=mintlog-stream-1\n"+i.commands(t, nodeRunbook, "Replace one of three stream servers"))
	})
	i.step(t, "move back to one server", func(t *testing.T) {
		i.do(t, "sed -i 's/servers: 3/servers: 1/' values.yaml")
		i.moveStream(t)
	})
	load.finish(t, i)
	const alerts = `count by (alertname) (count_over_time(ALERTS{alertstate="firing"}[1h]))`
	assert.Empty(t, i.queryPrometheus(t, alerts), "an alert has fired during the moves")
	i.Eventually(t, "mintlog gaps | tee /dev/stderr | grep -c 'No gaps are known'; "+strictCommands(installed))
}

func (i *installation) moveStream(t *testing.T) {
	t.Helper()
	_, err := i.Try("cd; helm upgrade mintlog deploy/chart/mintlog --namespace mintlog --values values.yaml")
	require.ErrorContains(t, err, "set stream.moving=true")
	began := time.Now()
	i.follow(t, replicationGuide, "Move to three servers")
	t.Logf("both upgrades took %s", time.Since(began).Round(time.Second))
	i.awaitPods(t)
	assert.Equal(t, "1", i.do(t, "kubectl get statefulsets --namespace mintlog -o name | wc -l"))
	assert.NotContains(t, i.do(t, "kubectl logs daemonset/mintlog-ingest --namespace mintlog"), "The stream was replaced")
}

func (i *installation) checkRollouts(t *testing.T) {
	const sharedNode = "run on the node"
	doctor := func() string { return i.do(t, "mintlog doctor || true") }
	for range 4 {
		i.do(t, "kubectl rollout restart deployment --namespace mintlog; kubectl rollout status deployment --namespace mintlog --timeout 3m")
		placement := i.do(t, `kubectl get pods --namespace mintlog -l pod-template-hash -o go-template='{{range .items}}{{if not .metadata.deletionTimestamp}}
			{{- index .metadata.labels "app.kubernetes.io/component"}}@{{.spec.nodeName}} {{end}}{{end}}'`)
		pods := strings.Fields(placement)
		slices.Sort(pods)
		assert.Len(t, slices.Compact(pods), 8, placement)
	}
	i.awaitPods(t)
	assert.NotContains(t, doctor(), sharedNode)

	// The next step needs both mint servers on the node that fails.
	i.do(t, `kubectl cordon node-1; kubectl rollout restart deployment/mintlog-mint --namespace mintlog
		kubectl rollout status deployment/mintlog-mint --namespace mintlog --timeout 3m; kubectl uncordon node-1`)
	i.awaitPods(t)
	assert.Contains(t, doctor(), "all 2 replicas of mintlog-mint "+sharedNode+" node-3")
}

func (i *installation) followNodeRunbook(t *testing.T, failed *node.Node) {
	follow := func(heading string) {
		t.Helper()
		i.do(t, "NODE="+failed.Name+"\n"+i.commands(t, nodeRunbook, heading))
	}
	const revoke = "kubectl credentials revoke orders.reports --namespace tenant-demo --yes"
	i.do(t, "kubectl cordon node-1; helm upgrade mintlog deploy/chart/mintlog --namespace mintlog --reuse-values --set mint.attribution=strict --wait; kubectl uncordon node-1")
	i.awaitPods(t)
	failed.PowerOff(t)
	i.awaitNotReady(t, failed)
	i.Eventually(t, "{ mintlog doctor || true; } | tee /dev/stderr | grep 'pod mintlog-0 .* on the node "+failed.Name+"'")

	i.do(t, "kubectl create namespace doomed; kubectl delete namespace doomed --wait=false")
	i.do(t, "kubectl wait namespace/doomed --for condition=NamespaceDeletionDiscoveryFailure --timeout 2m")
	follow("Release stuck namespaces")
	i.do(t, "kubectl wait namespace/doomed --for delete --timeout 3m")

	follow("Restart a single stream server")
	i.Eventually(t, "kubectl get pod mintlog-0 --namespace mintlog | grep Pending") // its volume is local
	follow("Register the API again")
	i.Eventually(t, "{ "+revoke+" 2>&1 || true; } | tee /dev/stderr | grep 'has not recorded this request'")
	follow("Revoke in strict mode")
	i.Eventually(t, revoke)

	failed.Boot(t)
	follow("When the node is back")
	i.awaitPods(t)
	i.do(t, "kubectl credentials wait orders.reports --namespace tenant-demo --for attributed")
}
