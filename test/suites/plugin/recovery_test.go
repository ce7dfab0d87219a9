package plugin

import (
	"encoding/json"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/wait"
)

const stateAnnotation, rollbackKey = "mintlog.github.io/switch", ".mintlog-rollback"

// downgrade leaves the target Secret as 0.3.0 writes it.
func (a *application) downgrade() {
	a.editTarget(func(s *corev1.Secret) {
		var state map[string]json.RawMessage
		require.NoError(a.t, json.Unmarshal([]byte(s.Annotations[stateAnnotation]), &state))
		for _, field := range []string{"digest", "writtenAt", "revoke", "previousSince", "tiesListed", "ties"} {
			delete(state, field)
		}
		text, err := json.Marshal(state)
		require.NoError(a.t, err)
		s.Annotations[stateAnnotation] = string(text)
		delete(s.Data, rollbackKey)
	})
}

func TestSwitchRepairsTheTarget(t *testing.T) {
	t.Parallel()
	f := func(name string, switches int, damage func(a *application, saved *corev1.Secret)) {
		inNewApplication(t, name, func(t *testing.T, a *application) {
			saved := a.secret("-db")
			for range switches {
				a.run(nil).require(t, 0, "Revoked")
			}
			live := a.target()
			damage(a, saved)
			a.run(nil, "--if-older=30d").require(t, 0, "Revoked "+a.name+"."+live.username)
			a.assertSwitched(live)
			assert.Zero(t, a.run(nil, "--if-older=30d").require(t, 0, "Nothing to do").writes)
		})
	}
	revertData := func(a *application, saved *corev1.Secret) {
		a.editTarget(func(s *corev1.Secret) { s.Data = saved.Data })
	}
	replace := func(a *application, saved *corev1.Secret) {
		a.editTarget(func(s *corev1.Secret) { s.Data, s.Annotations = saved.Data, nil })
	}
	f("reverted to the other login", 1, revertData)
	f("reverted to the same login", 2, revertData)
	f("replaced with the other login", 1, replace)
	f("replaced with the same login", 2, replace)
	f("reverted after a switch by 0.3.0", 2, func(a *application, saved *corev1.Secret) {
		a.downgrade()
		a.run(nil, "--if-older=30d").require(a.t, 0, "Nothing to do")
		revertData(a, saved)
	})
	inNewApplication(t, "deleted", func(t *testing.T, a *application) {
		a.run(nil).require(t, 0, "Revoked") // the pods now show which login the Secret held
		old := a.target()
		require.NoError(t, a.kube.CoreV1().Secrets(namespace).Delete(a.ctx, a.name+"-db", metav1.DeleteOptions{}))
		a.run(nil, "--if-older=30d").require(t, 3, `cannot create resource "secrets"`)
		_, err := a.kube.RbacV1().Roles(namespace).Patch(a.ctx, a.name+"-rotation", types.JSONPatchType,
			[]byte(`[{"op":"add","path":"/rules/-","value":{"apiGroups":[""],"resources":["secrets"],"verbs":["create"]}}]`), metav1.PatchOptions{})
		require.NoError(t, err)
		wait.True(t, func() bool { return a.run(nil, "--dry-run").code == 0 })
		a.run(nil, "--if-older=30d").require(t, 0, "reverted or deleted")
		a.assertSwitched(old)
	})
	inNewApplication(t, "reverted during the rollout", func(t *testing.T, a *application) {
		old, saved := a.target(), a.secret("-db")
		a.run(func(_ int, r *http.Request, _ func()) {
			if isWrite(r) && r.Method == http.MethodPatch {
				revertData(a, saved)
			}
		}).require(t, 5, "concurrently")
		assert.True(t, a.works(old))
		assert.Zero(t, a.run(nil).require(t, 2, "was reverted or edited").writes)
	})
}

func TestSwitchExplainsWhyItIsDue(t *testing.T) {
	t.Parallel()
	a := newApplication(t)
	a.run(nil).require(t, 0, "Revoked")
	requireReason := func(t *testing.T, reason string, flags ...string) {
		out := a.run(nil, append(flags, "--if-older=30d", "--dry-run")...).require(t, 0, "Would mint")
		assert.Contains(t, out.output, "is due regardless of its age, because "+reason)
		assert.NotContains(t, out.output, a.target().password)
	}
	t.Run("the password is old", func(t *testing.T) {
		assert.NotContains(t, a.run(nil, "--if-older=1ms", "--dry-run").require(t, 0, "Would mint").output, "regardless")
	})
	t.Run("the URI is missing", func(t *testing.T) {
		requireReason(t, `its key "uri" does not hold a URI`, "--uri=postgresql://db/orders")
	})
	t.Run("recreated after a switch by 0.3.0", func(t *testing.T) {
		a.downgrade()
		saved, secrets := a.secret("-db"), a.kube.CoreV1().Secrets(namespace)
		require.NoError(t, secrets.Delete(a.ctx, saved.Name, metav1.DeleteOptions{}))
		saved.ObjectMeta = metav1.ObjectMeta{Name: saved.Name, Annotations: saved.Annotations}
		_, err := secrets.Create(a.ctx, saved, metav1.CreateOptions{FieldManager: "kubectl-replace"})
		require.NoError(t, err)
		requireReason(t, `its password was last written by "kubectl-replace"`)
	})
}

func TestSwitchRemovesLeftoverRollback(t *testing.T) {
	t.Parallel()
	a := newApplication(t)
	a.rolloutFails = true
	a.run(nil).require(t, 1, "progress deadline")
	a.rolloutFails = false
	leftover := a.secret("-db").Data[rollbackKey]
	require.NotEmpty(t, leftover)
	a.run(nil).require(t, 0, "Revoked")
	finished := a.secret("-db").Data
	a.downgrade()
	a.editTarget(func(s *corev1.Secret) { s.Data[rollbackKey] = leftover }) // 0.3.0 finishes a switch without removing it

	dryRun := a.run(nil, "--if-older=30d", "--dry-run").require(t, 0, "Nothing to do")
	assert.Contains(t, dryRun.output, "Would remove the leftover key")
	assert.Zero(t, dryRun.writes)
	assert.EqualValues(t, 1, a.run(nil, "--if-older=30d").require(t, 0, "Nothing to do").writes)
	assert.Equal(t, finished, a.secret("-db").Data)
	assert.Zero(t, a.run(nil, "--if-older=30d").require(t, 0, "Nothing to do").writes)
}

func TestSwitchAbort(t *testing.T) {
	t.Parallel()
	failRollout := func(a *application, flags ...string) {
		a.rolloutFails = true
		a.run(nil, flags...).require(a.t, 1, "progress deadline")
		a.rolloutFails = false
	}
	inNewApplication(t, "returns to the old login", func(t *testing.T, a *application) {
		a.run(nil, "--abort").require(t, 2, "no unfinished switch")
		before := a.secret("-db").Data
		const uri = "--uri=postgresql://db/orders"
		failRollout(a, uri)
		failed := a.target()
		assert.Zero(t, a.run(nil, "--abort", uri, "--dry-run").require(t, 0, "Would restore").writes)
		a.run(func(_ int, r *http.Request, kill func()) {
			if isWrite(r) {
				kill()
			}
		}, "--abort", uri)
		assert.Equal(t, before, a.secret("-db").Data)
		a.run(nil, "--abort").require(t, 0, "Revoked "+a.name+".green")
		a.assertSwitched(failed)
		assert.Equal(t, before, a.secret("-db").Data)
		a.run(nil).require(t, 0, "Revoked "+a.name+".blue")
	})
	inNewApplication(t, "restores a third login", func(t *testing.T, a *application) {
		a.editTarget(func(s *corev1.Secret) { s.StringData = map[string]string{"username": "app", "password": "chosen"} })
		failRollout(a)
		assert.NotContains(t, a.secret("-db").Annotations[stateAnnotation], "chosen")
		plugin(t, "switch", a.name+".blue", a.name+".green", "--to-secret="+a.name+"-db", "--restart=auto", "--abort").require(t, 0, "Restart the workloads yourself")
		assert.Equal(t, login{"app", "chosen"}, a.target())
	})
	inNewApplication(t, "refuses a password that was replaced", func(t *testing.T, a *application) {
		failRollout(a)
		a.mint("blue")
		assert.Zero(t, a.run(nil, "--abort").require(t, 2, "no longer valid").writes)
	})
	inNewApplication(t, "a switch begun by 0.3.0 can only be resumed", func(t *testing.T, a *application) {
		old := a.target()
		failRollout(a)
		a.downgrade()
		a.run(nil, "--abort").require(t, 2, "no copy")
		a.run(nil, "--if-older=30d").require(t, 0, "resuming")
		a.assertSwitched(old)
	})
}

func TestSwitchAfterARestore(t *testing.T) {
	t.Parallel()
	a := newApplication(t)
	a.run(nil).require(t, 0, "Revoked")
	for _, name := range []string{a.name + ".blue", a.name + ".green"} {
		plugin(t, "wait", name, "--for=attributed").require(t, 0, "by")
		require.NoError(t, cluster.PutBack(a.ctx, a.secret(strings.TrimPrefix(name, a.name)+".account")))
		wait.True(t, func() bool { return strings.Contains(plugin(t, "history", name, "-o", "json").output, `"Restored"`) }, name)
	}
	a.applyPasswords()
	old := a.target()
	a.run(nil).require(t, 0, "Revoked")
	a.assertSwitched(old)
}

func TestSwitchAbortToALoginThatPredatesMintlog(t *testing.T) {
	t.Parallel()
	logins := []string{"postgres-older.blue", "postgres-older.green"}
	require.NoError(t, cluster.AwaitMint(t.Context(), namespace, logins))
	require.NoError(t, cluster.ApplyManifest(t.Context(), namespace, []byte(`
apiVersion: v1
kind: Secret
metadata: {name: older-db}
stringData: {username: blue, password: from-before-mintlog}`)))
	args := append([]string{"switch", "--to-secret=older-db", "--restart=deploy/older", "--settle=1ms"}, logins...)
	require.NoError(t, cluster.ApplyManifest(t.Context(), namespace, []byte(`
apiVersion: apps/v1
kind: Deployment
metadata: {name: older}
spec:
  selector: {matchLabels: {app: older}}
  template:
    metadata: {labels: {app: older}}
    spec: {containers: [{name: app, image: app, envFrom: [{secretRef: {name: older-db}}]}]}`)))
	deployments := cluster.Kubernetes(sandbox.ClusterAdmin, 0).AppsV1().Deployments(namespace)
	setStatus := func(status string) {
		_, err := deployments.Patch(t.Context(), "older", types.MergePatchType, []byte(`{"status":`+status+`}`), metav1.PatchOptions{}, "status")
		require.NoError(t, err)
	}
	setStatus(`{"observedGeneration":100,"conditions":[{"type":"Progressing","status":"False","reason":"ProgressDeadlineExceeded"}]}`)
	plugin(t, append(args, "--idle="+logins[1])...).require(t, 1, "progress deadline")
	setStatus(`{"replicas":1,"updatedReplicas":1,"readyReplicas":1,"availableReplicas":1,"conditions":null}`)
	plugin(t, append(args, "--abort")...).require(t, 0, "Restarted deployment/older").require(t, 0, "Revoked "+logins[1])
}
