//go:build cluster

package cluster

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"k8s.io/apimachinery/pkg/util/wait"

	"github.com/mintlog/mintlog/test/suites/cluster/node"
)

// The goals are reported and not asserted, because they depend on the machine.
const (
	recoveryGoal              = time.Minute
	recoveryGoalWithoutServer = 15 * time.Second
	nameGoal                  = 2 * time.Minute
)

// newInstallationOnNodes boots a cluster. VictoriaLogs runs on its first node, where the commands run too.
func newInstallationOnNodes(t *testing.T, createVolumes func(*node.Node), roles ...node.Role) (*installation, *node.Cluster) {
	t.Helper()
	cluster := node.StartCluster(t, func(n *node.Node) {
		n.ImportMintlog(t)
		createVolumes(n)
	}, roles...)
	i := &installation{Node: cluster.Nodes[0], credential: "orders.app"}
	i.ImportVictoriaLogs(t)
	i.Run(t, "ln -s $PWD/deploy $PWD/test ~; cp "+examples+"values.yaml ~")
	i.do(t, `sed 's/^      containers:/      nodeName: node-1\n&/' `+examples+"victoria-logs.yaml | kubectl apply -f - -f "+examples+"tenant.yaml")
	return i, cluster
}

func (i *installation) awaitPods(t *testing.T) {
	t.Helper()
	i.do(t, "kubectl wait nodes --all --for condition=Ready --timeout 3m")
	i.Eventually(t, `pods=$(kubectl get pods --namespace mintlog -l '!job-name' --no-headers -o wide); echo "$pods"; ! grep -v '1/1 *Running' <<<$pods`)
	i.awaitAPI(t)
}

func (i *installation) runsMintServer(t *testing.T, n *node.Node) bool {
	t.Helper()
	return i.do(t, "kubectl get pods --namespace mintlog -l app.kubernetes.io/component=mint -o name --field-selector spec.nodeName="+n.Name) != ""
}

func (i *installation) awaitNotReady(t *testing.T, n *node.Node) {
	t.Helper()
	i.do(t, "kubectl wait node/"+n.Name+" --for condition=Ready=Unknown --timeout 3m")
}

func eventually(t *testing.T, timeout time.Duration, check func() error) {
	t.Helper()
	var last error
	err := wait.PollUntilContextTimeout(t.Context(), 3*time.Second, timeout, true, func(context.Context) (bool, error) {
		last = check()
		return last == nil, nil
	})
	require.NoError(t, err, "%v", last)
}

// A failureScenario is an installation in strict mode with three stream servers, under load.
type failureScenario struct {
	*installation
	cluster *node.Cluster
	load    *changeLoad
	began   time.Time
	report  []string
}

// TestNodeFailures fails each node that has a replica, and does nothing to help mintlog.
func TestNodeFailures(t *testing.T) {
	i, cluster := newInstallationOnNodes(t, func(n *node.Node) {
		if n.Name != "node-1" {
			n.Volume(t, n.Name)
		}
	}, node.ControlPlane, node.ControlPlane, node.Worker)
	i.do(t, "kubectl taint node node-1 infrastructure:NoSchedule")
	i.addValues(t, "mode: parts\nstream: {servers: 3}\nmint: {attribution: strict}")
	i.follow(t, "guides/install.md", "Install")
	i.declareAccountSet(t)
	i.awaitPods(t)
	i.startPrometheus(t, cluster.Nodes)
	finishDatabaseClient := i.startDatabaseClient(t)
	s := &failureScenario{installation: i, cluster: cluster, began: time.Now(), load: i.startChanges(t, cluster.Nodes)}
	defer func() { t.Log("\n" + strings.Join(s.report, "\n")) }()
	s.load.awaitRecovery(t, time.Now())

	step := func(name string, run func(*testing.T)) {
		finished := false
		t.Run(name, func(t *testing.T) { run(t); finished = true })
		require.True(t, finished, "the remaining steps depend on %q", name)
	}
	for _, n := range cluster.Nodes[1:] {
		step("power off "+n.Name, func(t *testing.T) {
			s.fail(t, n, func() { n.PowerOff(t) }, func() { n.Boot(t) })
		})
	}
	step("cut off node-2", func(t *testing.T) {
		n := cluster.Nodes[1]
		s.fail(t, n, func() { n.CutOff(t) }, func() { n.Reconnect(t) })
	})
	for _, n := range cluster.Nodes[1:] {
		step("drain "+n.Name, func(t *testing.T) { s.drain(t, n) })
	}
	step("nothing is missing", s.checkComplete)
	step("replace node-3", s.replace)
	step("afterwards", func(t *testing.T) {
		s.load.stop()
		finishDatabaseClient(t)
		s.checkAfterReplacement(t)
	})
}

func (s *failureScenario) addToReport(t *testing.T, format string, arguments ...any) {
	line := fmt.Sprintf("%-20s", t.Name()[strings.LastIndex(t.Name(), "/")+1:]) + fmt.Sprintf(format, arguments...)
	t.Log(line)
	s.report = append(s.report, line)
}

func againstGoal(measured, goal time.Duration) string {
	verdict := "met"
	if measured > goal {
		verdict = "MISSED"
	}
	return fmt.Sprintf("%.1f s (goal %.0f s, %s)", measured.Seconds(), goal.Seconds(), verdict)
}

// fail keeps a node down until Kubernetes has noticed and the changes work again.
func (s *failureScenario) fail(t *testing.T, n *node.Node, breakNode, repairNode func()) {
	goal := recoveryGoalWithoutServer
	if s.runsMintServer(t, n) {
		goal = recoveryGoal
	}
	t.Log(s.do(t, "kubectl get pods --namespace mintlog -o name --field-selector spec.nodeName="+n.Name))
	resume := s.load.avoid(n)
	fault := time.Now()
	breakNode()
	s.awaitNotReady(t, n)
	t.Logf("the node was NotReady after %.0f s", time.Since(fault).Seconds())
	outage := s.load.awaitRecovery(t, fault)
	whileDown := s.load.awaitNames(t, fault)

	repaired := time.Now()
	repairNode()
	s.load.noteReadable(n)
	s.awaitPods(t)
	s.awaitAPIServer(t, n)
	resume()
	onReturn := s.load.awaitRecovery(t, repaired)
	names := max(whileDown, s.load.awaitNames(t, fault.Add(-changeTimeout)))
	s.addToReport(t, "changes work after %s; %s; %d failed on the node's return; slowest name %s",
		againstGoal(outage.lasted, goal), outage, onReturn.failed, againstGoal(names, nameGoal))
}

func (s *failureScenario) awaitAPIServer(t *testing.T, n *node.Node) {
	if n.APIServer() != "" {
		s.Eventually(t, "kubectl get credential orders.app --namespace tenant-demo --request-timeout 10s --server https://"+n.APIServer())
	}
}

func (s *failureScenario) drain(t *testing.T, n *node.Node) {
	began := time.Now()
	s.cluster.Drain(t, n)
	s.do(t, "kubectl uncordon "+n.Name)
	s.awaitPods(t)
	outage := s.load.awaitRecovery(t, began)
	assert.Zero(t, outage.failed, "a drain must fail no change")
	s.addToReport(t, "%s; slowest name %s", outage, againstGoal(s.load.awaitNames(t, began), nameGoal))
}

// replace destroys a node with its audit log, its checkpoint and its replica of the stream.
func (s *failureScenario) replace(t *testing.T) {
	old := s.cluster.Nodes[2]
	goal := recoveryGoalWithoutServer
	if s.runsMintServer(t, old) {
		goal = recoveryGoal
	}
	resume := s.load.avoid(old)
	fault := time.Now()
	n := s.cluster.Replace(t, old)
	s.awaitPods(t)
	s.awaitAPIServer(t, n)
	resume()
	outage := s.load.awaitRecovery(t, fault)
	s.addToReport(t, "changes work after %s; %s; slowest name %s",
		againstGoal(outage.lasted, goal), outage, againstGoal(s.load.awaitNames(t, fault), nameGoal))
}

// strictCommands fail unless all time since start is covered and verified.
func strictCommands(start time.Time) string {
	return "mintlog who --namespace tenant-demo --strict --since " + start.UTC().Format(time.RFC3339) + " >/dev/null; mintlog verify --strict"
}

func (s *failureScenario) checkComplete(t *testing.T) {
	s.Eventually(t, "mintlog gaps | tee /dev/stderr | grep -c 'No gaps are known'")
	s.Eventually(t, strictCommands(s.began))
	s.Eventually(t, "mintlog doctor --nats auto")
	s.checkAlerts(t, "MintlogOperationsFail") // the last step waits for it to end
	s.load.checkFindings(t)
}

// checkAfterReplacement allows one kind of loss: the end of the destroyed log.
func (s *failureScenario) checkAfterReplacement(t *testing.T) {
	var expectedAlerts string
	eventually(t, 4*time.Minute, func() error {
		if gaps := s.do(t, "mintlog gaps 2>&1 || true"); !strings.Contains(gaps, "No gaps are known") {
			expectedAlerts = "MintlogLogGap"
			s.addToReport(t, "the destroyed log left a gap:\n%s", gaps)
			return nil
		}
		_, err := s.Try(strictCommands(s.began))
		return err
	})
	eventually(t, 4*time.Minute, func() error { return s.load.checkArchive(s.installation) })
	s.Eventually(t, "mintlog doctor --nats auto")
	s.checkAlerts(t, expectedAlerts)
	s.load.checkFindings(t)
	all := s.load.since(time.Time{})
	s.addToReport(t, "who lists all %d acknowledged changes with their users", len(all)-len(failuresOf(all)))
}

func (s *failureScenario) checkAlerts(t *testing.T, expected string) {
	// Two replicas of four components, three stream servers, and three kube-apiservers with their ingest.
	const targets = 17
	// MintlogOperationsFail rightly fires for ten minutes after three changes have failed.
	eventually(t, 11*time.Minute, func() error {
		if up := s.queryPrometheus(t, "up == 1"); len(up) != targets {
			return fmt.Errorf("%d of %d targets are up", len(up), targets)
		}
		if firing := s.queryPrometheus(t, fmt.Sprintf(`ALERTS{alertstate="firing", alertname!=%q}`, expected)); len(firing) > 0 {
			return fmt.Errorf("firing: %s", firing)
		}
		return nil
	})
	fired := s.queryPrometheus(t, `count by (alertname) (count_over_time(ALERTS{alertstate="firing"}[2h]))`).String()
	pending := s.queryPrometheus(t, `count by (alertname, consumer) (ALERTS{alertstate="pending"})`).String()
	s.addToReport(t, "alerts that have fired: %q; pending now: %q", fired, pending)
	for _, accusation := range []string{"MintlogUnattributedOperation", "MintlogStreamRecreated"} {
		assert.NotContains(t, fired, accusation)
	}
}
