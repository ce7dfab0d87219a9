package plugin

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/yaml"

	"github.com/mintlog/mintlog/test/framework/wait"
)

// Pod specs that read the target Secret, whose name is the argument.
const (
	fromEnv    = `containers: [{name: c, image: c, envFrom: [{secretRef: {name: %s}}]}]`
	fromVolume = `{containers: [{name: c, image: c, volumeMounts: [{name: v, mountPath: /v}]}], volumes: [{name: v, secret: {secretName: %s}}]}`
)

// addPod creates a running pod that the simulation does not manage. The owner is GROUP/VERSION KIND NAME, or empty.
func (a *application) addPod(spec, owner string, labels map[string]string) *corev1.Pod {
	pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{GenerateName: a.name + "-extra-", Labels: labels}}
	assert.NoError(a.t, yaml.Unmarshal(fmt.Appendf(nil, spec, a.name+"-db"), &pod.Spec))
	if o := strings.Fields(owner); len(o) > 0 { // the garbage collector deletes a pod whose owner does not exist
		selector := object{"owner": o[2]}
		podSpec := object{"containers": []any{object{"name": "c", "image": "c"}}}
		spec := object{"template": object{"metadata": object{"labels": selector}, "spec": podSpec}}
		if o[1] == "Job" {
			podSpec["restartPolicy"] = "Never"
		} else {
			spec["selector"] = object{"matchLabels": selector}
		}
		created, err := cluster.Apply(a.ctx, namespace, object{"apiVersion": o[0], "kind": o[1], "metadata": object{"name": o[2]}, "spec": spec})
		assert.NoError(a.t, err)
		pod.OwnerReferences = []metav1.OwnerReference{*metav1.NewControllerRef(created, created.GroupVersionKind())}
	}
	pod, err := a.kube.CoreV1().Pods(namespace).Create(a.ctx, pod, metav1.CreateOptions{})
	assert.NoError(a.t, err)
	a.setPhase(pod.Name, corev1.PodRunning)
	return pod
}

func (a *application) setPhase(pod string, phase corev1.PodPhase) {
	_, err := a.kube.CoreV1().Pods(namespace).Patch(a.ctx, pod, types.MergePatchType, fmt.Appendf(nil, `{"status":{"phase":%q}}`, phase), metav1.PatchOptions{}, "status")
	assert.NoError(a.t, err)
}

// stopPods deletes the Deployment's pods. The simulation starts one again when the Deployment is read.
func (a *application) stopPods() {
	for name := range a.pods {
		assert.NoError(a.t, a.kube.CoreV1().Pods(namespace).Delete(a.ctx, name, metav1.DeleteOptions{}))
	}
	clear(a.pods)
}

// rolledOut reports whether the Deployment was restarted and has only its new pod.
func (a *application) rolledOut() bool {
	_, running := a.pods[fmt.Sprint(a.name, "-", a.deployment().Generation)]
	return running && len(a.pods) == 1 && a.deployment().Generation > 1
}

func isMint(r *http.Request) bool { return isWrite(r) && strings.HasSuffix(r.URL.Path, "/mint") }

// nextSecond returns once creation timestamps are later than all earlier events.
func nextSecond(t *testing.T) {
	now := time.Now().Unix()
	wait.True(t, func() bool { return time.Now().Unix() > now })
}

// inNewApplication runs a parallel subtest.
func inNewApplication(t *testing.T, name string, test func(t *testing.T, a *application)) {
	t.Run(name, func(t *testing.T) {
		t.Parallel()
		test(t, newApplication(t))
	})
}

func TestSwitchChecksConsumers(t *testing.T) {
	t.Parallel()
	inNewApplication(t, "pods that would not be restarted", func(t *testing.T, a *application) {
		for _, c := range []struct {
			owner, named string
			labels       map[string]string
		}{
			{"apps/v1 ReplicaSet reports-5d9", " of deployment/reports", map[string]string{"pod-template-hash": "5d9"}},
			{"", " reads", nil},
			// An Argo Rollout whose workloadRef is the restarted Deployment.
			{"apps/v1 ReplicaSet " + a.name + "-5d9", " of replicaset/" + a.name + "-5d9", map[string]string{"app": a.name, "rollouts-pod-template-hash": "5d9"}},
		} {
			pod := a.addPod(fromEnv, c.owner, c.labels)
			a.run(nil, "--dry-run").require(t, 2, "pod/"+pod.Name+c.named)
			assert.Zero(t, a.run(nil).require(t, 2, "pod/"+pod.Name+c.named).writes)
			a.setPhase(pod.Name, corev1.PodSucceeded)
		}
		pod := a.addPod(fromVolume, "", nil)
		a.run(nil).require(t, 0, "Warning: pod/"+pod.Name+" mounts")
	})
	inNewApplication(t, "a workload that does not read the Secret", func(t *testing.T, a *application) {
		_, err := a.kube.AppsV1().Deployments(namespace).Patch(a.ctx, a.name, types.JSONPatchType,
			[]byte(`[{"op":"remove","path":"/spec/template/spec/containers/0/envFrom"}]`), metav1.PatchOptions{})
		require.NoError(t, err)
		a.run(nil, "--dry-run").require(t, 0, "Warning: deployment/"+a.name+" does not read")
	})
	inNewApplication(t, "a pod that started between the mint and the write", func(t *testing.T, a *application) {
		a.stopPods()
		var pod *corev1.Pod
		a.runWithoutRestart(func(_ int, r *http.Request, _ func()) {
			if isMint(r) {
				nextSecond(t)
				pod = a.addPod(fromEnv, "apps/v1 ReplicaSet "+a.name+"-5d9", map[string]string{"app": a.name, "pod-template-hash": "5d9"})
				nextSecond(t) // --idle decides for a pod that started in the second of the write
			}
		}).require(t, 0, "Did not revoke")
		assert.Zero(t, a.run(nil, "--dry-run").require(t, 2, "pod/"+pod.Name).writes)
		assert.Zero(t, a.runWithoutRestart(nil, "--idle="+a.name+".blue").require(t, 2, "predates the last switch").writes)

		a.setPhase(pod.Name, corev1.PodSucceeded)
		a.stopPods()
		nextSecond(t)
		a.addPod(fromEnv, "", nil)
		a.runWithoutRestart(nil).require(t, 0, "Minted "+a.name+".blue")
	})
	inNewApplication(t, "a Job that started after the checks delays the revoke", func(t *testing.T, a *application) {
		old := a.target()
		var job *corev1.Pod
		lists := 0
		r := a.run(func(_ int, r *http.Request, _ func()) {
			switch {
			case isMint(r):
				job = a.addPod(fromEnv, "batch/v1 Job export", nil)
			case job != nil && strings.HasSuffix(r.URL.Path, "/pods") && a.rolledOut():
				if lists++; lists == 3 {
					assert.True(t, a.works(old))
					a.setPhase(job.Name, corev1.PodSucceeded)
				}
			}
		})
		r.require(t, 0, "of job/export still holds "+a.name+".blue")
		a.assertSwitched(old)
	})
	inNewApplication(t, "restart auto", func(t *testing.T, a *application) {
		old := a.target()
		a.runWithoutRestart(nil, "--restart=auto").require(t, 0, "Restarted deployment/"+a.name).require(t, 0, "open sessions")
		a.assertSwitched(old)

		a.stopPods()
		a.runWithoutRestart(nil, "--restart=auto").require(t, 0, "no running pod").require(t, 0, "Revoked "+a.name+".green")
	})
	inNewApplication(t, "no permission to list pods", func(t *testing.T, a *application) {
		_, err := a.kube.RbacV1().Roles(namespace).Patch(a.ctx, a.name+"-rotation", types.JSONPatchType,
			[]byte(`[{"op":"test","path":"/rules/4/resources/0","value":"pods"},{"op":"remove","path":"/rules/4"}]`), metav1.PatchOptions{})
		require.NoError(t, err)
		wait.True(t, func() bool { return a.run(nil, "--dry-run").code == 3 })
		a.runWithoutRestart(nil).require(t, 0, "Warning: cannot check which pods")
	})
}

func TestSwitchThatIsNotDue(t *testing.T) {
	t.Parallel()
	const notDue = "--if-older=30d"
	inNewApplication(t, "runs the checks", func(t *testing.T, a *application) {
		a.run(nil, notDue, "--restart=deploy/typo").require(t, 3, "typo")
		job := a.addPod(fromEnv, "batch/v1 Job export", nil)
		a.run(nil, notDue).require(t, 0, "Warning: pod/"+job.Name)
		pod := a.addPod(fromEnv, "apps/v1 StatefulSet reports", nil)
		a.run(nil, notDue).require(t, 2, "pod/"+pod.Name).require(t, 2, "kubectl credentials adopt cluster/"+a.name+" --every 30d")
		a.mint("green")
		a.run(nil, notDue).require(t, 2, "--idle")
	})
	inNewApplication(t, "restarts a workload that the last switch left out", func(t *testing.T, a *application) {
		old := a.target()
		a.runWithoutRestart(nil).require(t, 0, "Did not revoke")
		a.runWithoutRestart(nil, notDue).require(t, 0, "predates the last switch")
		plugin(t, "revoke", "--yes", a.name+".blue").require(t, 0, "Revoked")
		a.applyPasswords()
		wait.True(t, func() bool { return strings.Contains(a.runWithoutRestart(nil, notDue).output, "no longer works") })
		a.runWithoutRestart(nil, notDue).require(t, 2, "no longer works")
		assert.NotContains(t, a.run(nil, notDue).require(t, 0, "Restarted").output, "Minted")
		a.assertSwitched(old)
	})
}
