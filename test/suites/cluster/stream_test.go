//go:build cluster

package cluster

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/test/suites/cluster/node"
)

const (
	firstAPIServer = "https://" + node.FirstAPIServer
	publicKeys     = "kubectl get configmap mintlog-seals --namespace mintlog -o jsonpath='{.data.public-keys}' | grep ."
)

func (i *installation) installWithBuiltInStream(t *testing.T) {
	t.Helper()
	i.createTenantAndArchive(t)
	i.addValues(t, "mode: parts")
	i.step(t, "install", func(t *testing.T) {
		i.follow(t, "guides/install.md", "Install")
		i.declareAccountSet(t)
		i.doctorFlags = " --nats auto"
	})
	i.doctorFlags = "" // later steps may remove the built-in stream
}

func TestBuiltInStreamOutages(t *testing.T) {
	const secondLog = "/var/log/audit/kube/second.log"
	i := newInstallation(t)
	second := i.StartSecondAPIServer(t, secondLog)
	i.addValues(t, "ingest: {extraArgs: [--audit-log="+secondLog+"]}")
	i.installWithBuiltInStream(t)

	i.step(t, "under load", func(t *testing.T) {
		load := i.startLoad(t, 100*time.Millisecond, firstAPIServer, second)
		i.do(t, "helm upgrade mintlog deploy/chart/mintlog --namespace mintlog --reuse-values --set podAnnotations.upgraded=once")
		i.awaitAPI(t)
		i.do(t, "kubectl delete pod mintlog-0 --namespace mintlog")
		i.awaitAPI(t)

		i.breakPod(t, "helm")
		i.do(t, "kubectl create namespace doomed; kubectl delete namespace doomed --timeout 2m")
		i.do(t, "kubectl credentials revoke orders.reports --namespace tenant-demo --as jane --yes")
		i.switchTwice(t)
		i.do(t, "kubectl get pod mintlog-0 --namespace mintlog | grep ErrImageNeverPull")
		i.do(t, "helm rollback mintlog --namespace mintlog")
		i.awaitAPI(t)
		load.finish(t, i)
	})
}

// switchTwice fills a Secret in a new namespace, and then moves it to the other login.
func (i *installation) switchTwice(t *testing.T) {
	t.Helper()
	const switchLogins = "kubectl credentials switch db.blue db.green --to-secret db --namespace rotated --settle 1s --timeout 2m"
	const username = "kubectl get secret db --namespace rotated -o jsonpath='{.data.username}' | grep ."
	i.do(t, "kubectl create namespace rotated; mintlog enroll rotated")
	i.Apply(t, "apiVersion: mintlog.github.io/v1alpha1\nkind: AccountSet\nmetadata: {name: db, namespace: rotated}\n"+
		"spec: {kind: Postgres, users: {blue: {}, green: {}}}")
	i.Eventually(t, "kubectl get credential db.blue db.green --namespace rotated")
	i.do(t, switchLogins)
	first := i.do(t, username)
	i.do(t, switchLogins)
	require.NotEqual(t, first, i.do(t, username))
}

func TestBuiltInStreamStartsLate(t *testing.T) {
	i := newInstallation(t)
	i.do(t, "kubectl delete persistentvolume state; kubectl apply -f "+examples+"tenant.yaml")
	i.do(t, "helm install mintlog deploy/chart/mintlog --namespace mintlog --create-namespace --set mode=parts,definitions.postgres=true; mintlog enroll tenant-demo")
	i.do(t, "kubectl rollout status deployment,daemonset --namespace mintlog --timeout 3m; kubectl apply -f "+examples+"accountset.yaml")
	i.Eventually(t, "kubectl get credential orders.app --namespace tenant-demo")
	i.do(t, "kubectl credentials mint orders.app --namespace tenant-demo --as jane --yes | wc -c")
	i.mints++
	i.do(t, "kubectl get pod mintlog-0 --namespace mintlog | grep Pending")

	i.Volume(t, "late")
	i.mint(t)
	i.Eventually(t, "mintlog doctor")
}

func TestBuiltInStreamRecovery(t *testing.T) {
	i := newInstallation(t)
	i.installWithBuiltInStream(t)
	i.step(t, "reinstall", func(t *testing.T) {
		before := i.Eventually(t, publicKeys)
		i.follow(t, "guides/install.md", "Uninstall")
		i.follow(t, "guides/install.md", "Install")
		i.mint(t)
		require.Equal(t, before, i.do(t, publicKeys))
	})
	i.step(t, "deleted Secrets", func(t *testing.T) {
		i.do(t, "kubectl delete secret mintlog-stream-ingest mintlog-stream-ca --namespace mintlog")
		i.follow(t, "guides/recover-from-a-loss.md", "Replace a key of the built-in stream")
	})
	i.step(t, "lost volume", func(t *testing.T) {
		i.Volume(t, "replacement")
		i.do(t, "kubectl delete pvc/state-mintlog-0 pod/mintlog-0 --namespace mintlog --timeout 2m")
		i.awaitAPI(t)
		i.Eventually(t, "mintlog replay --since 1h --nats auto | grep 'replayed [1-9]'")
	})
}

func TestMoveToExternalNATS(t *testing.T) {
	i := newInstallation(t)
	i.installWithBuiltInStream(t)
	i.useNATS(t)
	i.step(t, "move under load", func(t *testing.T) {
		load := i.startLoad(t, time.Second, firstAPIServer)
		// Events pile up in the built-in stream, because VictoriaLogs is unreachable until the move has begun.
		i.do(t, `kubectl patch service victoria-logs --namespace logs --patch '{"spec": {"selector": {"paused": "true"}}}'
			kubectl rollout restart deployment/mintlog-archiver --namespace mintlog
			{ kubectl wait deployment/mintlog-streams --namespace mintlog --for create --timeout 5m && sleep 75 &&
				kubectl patch service victoria-logs --namespace logs --patch '{"spec": {"selector": {"paused": null}}}'; } >/dev/null 2>&1 &`)
		i.follow(t, "../deploy/nats/README.md", "Move to an external NATS")
		i.awaitAPI(t)
		load.finish(t, i)
		require.Empty(t, i.do(t, "kubectl get statefulsets --namespace mintlog -o name"))
	})
}

func TestMoveFromAll(t *testing.T) {
	for helm, values := range map[string]string{"helm": "--values values.yaml", "helm3": "--reuse-values --set mode=parts,image.tag="} {
		t.Run(helm, func(t *testing.T) {
			i := newInstallation(t)
			i.installRelease(t, helm, "0.4.0", " --namespace mintlog --values values.yaml")
			i.declareAccountSet(t)
			i.do(t, `kubectl create namespace whole; kubectl create namespace named
				mintlog enroll whole; mintlog enroll named --accounts orders.app,orders.reports
				for namespace in whole named; do sed s/tenant-demo/$namespace/ `+examples+`accountset.yaml | kubectl apply -f -; done`)
			mintInOtherEnrollments := func(t *testing.T) {
				i.awaitAPI(t)
				for _, namespace := range []string{"whole", "named"} {
					target := " orders.app --namespace " + namespace
					i.Eventually(t, "kubectl get credential"+target+"; kubectl credentials mint"+target+" --yes | wc -c")
					i.do(t, "kubectl credentials wait"+target+" --for attributed")
				}
			}
			mintInOtherEnrollments(t)
			i.mint(t)
			const volume = "kubectl get pvc state-mintlog-0 --namespace mintlog -o jsonpath='{.metadata.uid}'; "
			before := i.Eventually(t, volume+publicKeys)

			i.step(t, "move", func(t *testing.T) {
				i.addValues(t, "mode: parts")
				i.do(t, strings.NewReplacer("helm ", helm+" ", "--values values.yaml", values).Replace(i.commands(t, "guides/upgrade.md", "Move from all to parts")))
				mintInOtherEnrollments(t)
			})
			require.Equal(t, before, i.do(t, volume+publicKeys), "the volume and the signing key must be kept")
			i.step(t, "rollback", func(t *testing.T) {
				i.do(t, helm+" rollback mintlog --namespace mintlog")
				mintInOtherEnrollments(t)
			})
			require.Equal(t, before, i.do(t, volume+publicKeys), "the volume and the signing key must be kept")
		})
	}
}

func TestTooFewNodes(t *testing.T) {
	i := newInstallation(t)
	i.createTenantAndArchive(t)
	i.addValues(t, "mode: parts")
	i.Volume(t, "second")
	i.Volume(t, "third")
	const release = " mintlog deploy/chart/mintlog --namespace mintlog --values values.yaml"
	i.do(t, "kubectl create namespace mintlog; kubectl label namespace mintlog pod-security.kubernetes.io/enforce=privileged")
	i.do(t, "helm install"+release+" --set stream.servers=3; mintlog enroll tenant-demo")
	i.Eventually(t, `report=$(mintlog doctor --wait 1s 2>&1 || true); echo "$report"; grep -q '^  - stream.servers is 3, which needs three schedulable nodes' <<<$report`)

	i.step(t, "correct the value", func(t *testing.T) {
		i.Volume(t, "single")
		i.do(t, "helm upgrade"+release+" --set stream.servers=1")
		i.awaitAPI(t)
		i.declareAccountSet(t)
	})
}
