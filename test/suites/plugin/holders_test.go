package plugin

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/mintlog/mintlog/test/framework/sandbox"
)

// The planner's model explores the decisions. These tests check that real objects reach it as the model assumes.

func (a *application) patchDeployment(patch string) {
	_, err := a.kube.AppsV1().Deployments(namespace).Patch(a.ctx, a.name, types.JSONPatchType, []byte(patch), metav1.PatchOptions{})
	require.NoError(a.t, err)
}

func (a *application) declare(pod *corev1.Pod) {
	patch := fmt.Appendf(nil, `{"metadata":{"annotations":{"mintlog.github.io/keeps-no-login":"other, %s-db"}}}`, a.name)
	_, err := a.kube.CoreV1().Pods(namespace).Patch(a.ctx, pod.Name, types.MergePatchType, patch, metav1.PatchOptions{})
	require.NoError(a.t, err)
}

// interrupt leaves a switch whose rollout has failed.
func (a *application) interrupt() {
	a.rolloutFails = true
	a.run(nil).require(a.t, 1, "progress deadline")
	a.rolloutFails = false
}

func TestSwitchHolders(t *testing.T) {
	t.Parallel()
	inNewApplication(t, "init containers and the annotation", func(t *testing.T, a *application) {
		renders := a.addPod(`{initContainers: [{name: i, image: c, volumeMounts: [{name: v, mountPath: /v}]}], containers: [{name: c, image: c}],
			volumes: [{name: v, secret: {secretName: %s}}]}`, "", nil)
		a.run(nil, "--dry-run").require(t, 0, "Warning: pod/"+renders.Name+" mounts")
		assert.Zero(t, a.run(nil, "--strict-pods").require(t, 2, "pod/"+renders.Name).writes)
		a.declare(renders)
		migrates := a.addPod(`{initContainers: [{name: i, image: c, envFrom: [{secretRef: {name: %s}}]}], containers: [{name: c, image: c}]}`, "", nil)
		a.run(nil).require(t, 2, "keeps-no-login="+a.name+"-db")
		a.declare(migrates)
		a.setPhase(a.addPod(fromEnv, "", nil).Name, corev1.PodPending)
		assert.NotContains(t, a.run(nil, "--strict-pods").require(t, 0, "Revoked").output, "Warning")
	})
	inNewApplication(t, "a --restart workload that mounts the Secret", func(t *testing.T, a *application) {
		a.patchDeployment(fmt.Sprintf(`[{"op":"remove","path":"/spec/template/spec/containers/0/envFrom"},
			{"op":"add","path":"/spec/template/spec/containers/0/volumeMounts","value":[{"name":"v","mountPath":"/v"}]},
			{"op":"add","path":"/spec/template/spec/volumes","value":[{"name":"v","secret":{"secretName":"%s-db"}}]}]`, a.name))
		a.stopPods()
		a.startPod()
		old := a.target()
		a.runWithoutRestart(nil).require(t, 0, "Did not revoke")
		assert.Zero(t, a.run(nil).require(t, 2, "restart it first").writes)
		a.run(func(_ int, r *http.Request, kill func()) {
			if isWrite(r) && r.Method == http.MethodPatch {
				kill()
			}
		}, "--if-older=30d")
		a.stopPods()
		a.startPod()
		a.run(nil, "--if-older=30d").require(t, 0, "only finished earlier work")
		a.assertSwitched(old)
	})
	inNewApplication(t, "a pod that started right after a switch", func(t *testing.T, a *application) {
		a.stopPods()
		a.runWithoutRestart(nil).require(t, 0, "Wrote")
		a.addPod(fromEnv, "", nil)
		a.runWithoutRestart(nil).require(t, 0, "Minted "+a.name+".blue")
	})
	inNewApplication(t, "a pod that Reloader started right after the write", func(t *testing.T, a *application) {
		a.stopPods()
		reloaded := false
		a.runWithoutRestart(func(_ int, r *http.Request, _ func()) {
			switch {
			case isMint(r):
				nextSecond(t)
			case isWrite(r) && !reloaded && a.target().username == "green":
				reloaded = true
				a.addPod(fromEnv, "", nil)
			}
		}).require(t, 0, "Wrote")
		a.runWithoutRestart(nil).require(t, 0, "Minted "+a.name+".blue")
	})
	inNewApplication(t, "a login that the Secret never held", func(t *testing.T, a *application) {
		elsewhere := a.target()
		a.editTarget(func(s *corev1.Secret) { s.Data = map[string][]byte{"host": []byte("db")} })
		for name := range a.pods {
			a.setPhase(name, corev1.PodRunning)
		}
		a.run(nil).require(t, 0, "Nothing to revoke")
		assert.True(t, a.works(elsewhere))
	})
	inNewApplication(t, "a workload that reads only the password", func(t *testing.T, a *application) {
		a.patchDeployment(fmt.Sprintf(`[{"op":"remove","path":"/spec/template/spec/containers/0/envFrom"},
			{"op":"add","path":"/spec/template/spec/containers/0/env","value":[{"name":"P","valueFrom":{"secretKeyRef":{"name":"%s-db","key":"password"}}}]}]`, a.name))
		assert.Zero(t, a.run(nil).require(t, 2, "the container app of deployment/"+a.name+" reads the password but not the username").writes)
	})
}

func TestSwitchLeaked(t *testing.T) {
	t.Parallel()
	inNewApplication(t, "with a running Job", func(t *testing.T, a *application) {
		old, leaked := a.target(), "--leaked="+a.name+".blue"
		for _, bad := range [][]string{{"--leaked="}, {"--leaked=other.blue"}, {leaked, "--abort"}, {leaked, "--if-older=1h"}} {
			assert.Zero(t, a.run(nil, bad...).require(t, 2, "leaked").writes)
		}
		job := a.addPod(fromEnv, "batch/v1 Job leaking", nil)
		assert.Zero(t, a.runWithoutRestart(nil, leaked, "--dry-run").require(t, 0, "Would revoke "+a.name+".blue").writes)
		a.runWithoutRestart(nil, leaked).require(t, 0, "pod/"+job.Name+" of job/leaking cannot be restarted").require(t, 0, "pg_terminate_backend")
		a.assertSwitched(old)
		live := a.target()
		a.runWithoutRestart(nil, leaked).require(t, 0, "Revoked "+a.name+".blue")
		assert.True(t, live == a.target() && a.works(live), "a repeated run only revokes again")
	})
	inNewApplication(t, "the new login of an unfinished switch", func(t *testing.T, a *application) {
		a.run(nil).require(t, 0, "Revoked")
		before := a.target()
		a.interrupt()
		leaked := a.target()
		a.runWithoutRestart(nil, "--leaked="+a.name+"."+leaked.username).require(t, 0, "Restored")
		assert.True(t, before == a.target())
		assert.False(t, a.works(leaked))
		assert.Empty(t, a.lockedOut())
	})
	inNewApplication(t, "a failure says that the password still works", func(t *testing.T, a *application) {
		a.rolloutFails = true
		a.runWithoutRestart(nil, "--leaked="+a.name+".blue").require(t, 1, "kubectl credentials revoke -n "+namespace+" "+a.name+".blue")
	})
}

func TestSwitchAfterAnUnfinishedAbort(t *testing.T) {
	t.Parallel()
	a := newApplication(t)
	old := a.target()
	a.interrupt()
	a.patchDeployment(`[{"op":"add","path":"/spec/paused","value":true}]`)
	a.run(func(_ int, r *http.Request, kill func()) {
		if isWrite(r) {
			kill()
		}
	}, "--abort").require(t, -1, "is paused, and the abort waits")
	require.True(t, old == a.target())
	a.patchDeployment(`[{"op":"remove","path":"/spec/paused"}]`)
	a.run(nil, "--dry-run").require(t, 0, "Would then switch to a new password of "+a.name+".green")
	a.run(nil).require(t, 0, "Minted "+a.name+".green")
	a.assertSwitched(old)
}

func TestSwitchRetriesReads(t *testing.T) {
	t.Parallel()
	a := newApplication(t)
	old, reads := a.target(), 0
	a.unavailable = func(r *http.Request) bool {
		if isWrite(r) || !strings.Contains(r.URL.Path, "/credentials/") {
			return false
		}
		reads++
		return reads%8 == 1
	}
	a.run(nil).require(t, 0, "the server is unavailable")
	a.assertSwitched(old)
}

func TestTargetWarning(t *testing.T) {
	t.Parallel()
	a := newApplication(t)
	a.run(nil).require(t, 0, "Revoked")
	admin := func(arguments ...string) string {
		output, err := cluster.Command(a.ctx, sandbox.ClusterAdmin, "kubectl-credentials", append(arguments, "-n", namespace, "--dry-run=server")...).CombinedOutput()
		require.NoError(t, err, "%s", output)
		return strings.Join(strings.Fields(string(output)), " ")
	}
	for _, command := range []string{"mint", "revoke"} {
		assert.Contains(t, admin(command, a.name+".green"), "from secret/"+a.name+"-db, and a "+command+" locks them out")
		assert.NotContains(t, admin(command, a.name+".blue"), "Warning")
	}
	t.Run("unless switched", func(t *testing.T) {
		arguments := []string{"mint", a.name + ".green", "-n", namespace, "--yes", "--unless-switched"}
		output, err := cluster.Command(a.ctx, sandbox.ClusterAdmin, "kubectl-credentials", arguments...).CombinedOutput()
		assert.EqualError(t, err, "exit status 5")
		assert.Contains(t, string(output), "switch "+a.name+".green "+a.name+".blue --to-secret "+a.name+"-db")
		assert.Contains(t, admin("mint", newApplication(t).name+".blue", "--unless-switched"), "would be generated")
	})
}
