//go:build cluster

package cluster

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestKubeconfigIsEnough(t *testing.T) {
	i := newInstallation(t)
	i.installWithBuiltInStream(t)

	t.Run("administrator", func(t *testing.T) {
		assert.Contains(t, i.do(t, "mintlog who orders.app --namespace tenant-demo"), "acting as jane")
		assert.NotContains(t, i.do(t, "mintlog exposure jane 2>&1"), "reads of Secrets are unknown")
		i.do(t, "mintlog verify")
		checks := i.Eventually(t, "mintlog doctor --nats auto 2>&1")
		t.Log(checks)
		assert.NotContains(t, checks, "was not given")
		assert.Regexp(t, "replayed [1-9]", i.do(t, "mintlog replay --nats auto --since 1h"))
	})

	t.Run("ordinary permissions", func(t *testing.T) {
		const asSRE = "export KUBECONFIG=~/sre.conf; "
		i.do(t, `kubectl create clusterrole reader --verb get,list --resource apiservices,deployments,statefulsets,configmaps,services,pods
			kubectl create clusterrolebinding reader --clusterrole reader --user sre
			cp $KUBECONFIG sre.conf; kubectl --kubeconfig sre.conf config set users.kubernetes-admin.act-as sre`)
		_, err := i.Try(asSRE + "mintlog who")
		assert.ErrorContains(t, err, "pods/portforward")
		assert.ErrorContains(t, err, "--victorialogs or --log is required")

		i.do(t, `kubectl create role forward --namespace logs --verb create --resource pods/portforward
			kubectl create rolebinding forward --namespace logs --role forward --user sre`)
		assert.Contains(t, i.Eventually(t, asSRE+"mintlog who"), "acting as jane")
		_, err = i.Try(asSRE + "mintlog doctor --nats auto")
		assert.ErrorContains(t, err, `"mintlog-stream-doctor" is forbidden`)

		i.do(t, `kubectl create role key --namespace mintlog --verb get --resource secrets --resource-name mintlog-stream-doctor
			kubectl create rolebinding key --namespace mintlog --role key --user sre`)
		_, err = i.Try(asSRE + "mintlog doctor --nats auto")
		assert.ErrorContains(t, err, "the stream was not checked")
		assert.ErrorContains(t, err, "VERDICT", "the other checks have run")
	})

	t.Run("VictoriaLogs is down", func(t *testing.T) {
		i.do(t, `kubectl patch service victoria-logs --namespace logs --patch '{"spec": {"selector": {"paused": "true"}}}'`)
		_, err := i.Try("mintlog who")
		assert.ErrorContains(t, err, "logs/victoria-logs has no ready pod")
	})
}
