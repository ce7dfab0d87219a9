package plugin

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/wait"
)

func TestSwitchAlternatesLoginsAndKeepsOtherKeys(t *testing.T) {
	t.Parallel()
	a := newApplication(t)
	assert.Zero(t, a.run(nil, "--dry-run").require(t, 0, "Would revoke "+a.name+".blue").writes)
	const uri = "--uri=postgresql://db:5432/orders?sslmode=require"
	assert.Zero(t, a.run(nil, "--if-older=30d").require(t, 0, "Nothing to do").writes)
	a.run(nil, "--if-older=30d", uri, "--dry-run").require(t, 0, "Would mint") // the URI is missing
	for _, username := range []string{"green", "blue"} {
		old := a.target()
		r := a.run(nil, "--if-older=1ms", uri, "-v=10").require(t, 0, "Revoked "+a.name+"."+old.username)
		assert.Zero(t, a.run(nil, "--if-older=30d", uri).require(t, 0, "Nothing to do").writes)
		a.assertSwitched(old)
		password := a.target().password
		assert.NotContains(t, r.output, password)
		assert.Equal(t, map[string][]byte{
			"username": []byte(username), "password": []byte(password), "host": []byte("db"),
			"uri": fmt.Appendf(nil, "postgresql://%s:%s@db:5432/orders?sslmode=require", username, password),
		}, a.secret("-db").Data)
	}
	plugin(t, "wait", a.name+".green", "--for=attributed").require(t, 0, a.serviceAccount())
}

func TestSwitchWithoutRestartKeepsTheOldLogin(t *testing.T) {
	t.Parallel()
	a := newApplication(t)
	a.stopPods()
	for range 2 {
		old := a.target()
		a.runWithoutRestart(nil).require(t, 0, "Did not revoke")
		assert.NotEqual(t, old.username, a.target().username)
		assert.True(t, a.works(old))
	}
}

func TestSwitchNoticesPodsThatMissedTheLastSwitch(t *testing.T) {
	t.Parallel()
	a := newApplication(t)
	a.runWithoutRestart(nil).require(t, 0, "Did not revoke")
	assert.Zero(t, a.run(nil).require(t, 2, "predates the last switch").writes)
}

func TestSwitchNeverGuessesTheIdleLogin(t *testing.T) {
	t.Parallel()
	a := newApplication(t)
	old := a.target()
	a.mint("green")
	assert.Zero(t, a.run(nil).require(t, 2, "--idle").writes)
	assert.Zero(t, a.run(nil, "--idle="+a.name+".blue").require(t, 2, "is not idle").writes)
	plugin(t, "switch", a.name+".blue", a.name+".green", "--to-secret=absent").require(t, 2, "both")
	a.run(nil, "--idle="+a.name+".green").require(t, 0, "Revoked")
	a.assertSwitched(old)
}

func TestSwitchReplacesAnInvalidPasswordBeforeItIsDue(t *testing.T) {
	t.Parallel()
	a := newApplication(t)
	a.run(nil).require(t, 0, "Revoked")
	stray := a.mint("green")
	a.run(nil, "--if-older=30d").require(t, 0, "Revoked")
	a.assertSwitched(stray)
}

func TestSwitchLeavesTheSecretAloneUntilTheEngineAppliesThePassword(t *testing.T) {
	t.Parallel()
	a := newApplication(t)
	old := a.target()
	a.engineStuck = true
	a.run(nil, "--timeout=3s", "--settle=1ms").require(t, 7, "")
	assert.True(t, old == a.target())
}

func TestSwitchAfterAFailedRollout(t *testing.T) {
	t.Parallel()
	f := func(name string, then func(t *testing.T, a *application, old login)) {
		t.Run(name, func(t *testing.T) {
			a := newApplication(t)
			old := a.target()
			a.rolloutFails = true
			a.run(nil).require(t, 1, "progress deadline")
			require.True(t, a.works(old))
			a.rolloutFails = false
			then(t, a, old)
		})
	}
	f("resumes only with the same workloads", func(t *testing.T, a *application, old login) {
		a.runWithoutRestart(nil).require(t, 2, "must also restart")
		a.run(nil, "--if-older=30d").require(t, 0, "resuming")
		a.assertSwitched(old)
	})
	f("respects a manual rollback of the Secret", func(t *testing.T, a *application, old login) {
		a.editTarget(func(s *corev1.Secret) {
			s.StringData = map[string]string{"username": old.username, "password": old.password}
		})
		assert.Zero(t, a.run(nil).require(t, 2, "--idle").writes)
	})
	f("mints the new login again if it was replaced", func(t *testing.T, a *application, old login) {
		a.mint("green")
		assert.Zero(t, a.run(nil).require(t, 2, "--idle").writes)
		a.run(nil, "--idle="+a.name+".green").require(t, 0, "Minted "+a.name+".green")
		a.assertSwitched(old)
	})
	f("keeps a newer password of the old login", func(t *testing.T, a *application, _ login) {
		newer := a.mint("blue")
		a.run(nil).require(t, 0, "Did not revoke")
		assert.True(t, a.works(newer))
	})
}

func TestSwitchToleratesUnrelatedEditsOfTheSecret(t *testing.T) {
	t.Parallel()
	a := newApplication(t)
	var once sync.Once
	claimed := false
	a.run(func(_ int, r *http.Request, _ func()) {
		if claimed && strings.Contains(r.URL.Path, "/secrets/") {
			once.Do(func() { a.editTarget(func(s *corev1.Secret) { s.Data["port"] = []byte("5432") }) })
		}
		claimed = claimed || isWrite(r)
	}).require(t, 0, "Revoked")
	assert.Equal(t, "5432", string(a.secret("-db").Data["port"]))
}

func TestSwitchRejectsUnsuitableObjectsBeforeAnyChange(t *testing.T) {
	t.Parallel()
	a := newApplication(t)
	_, err := a.kube.AppsV1().Deployments(namespace).Patch(a.ctx, a.name, types.MergePatchType, []byte(`{"spec":{"paused":true}}`), metav1.PatchOptions{})
	require.NoError(t, err)
	assert.Zero(t, a.run(nil).require(t, 2, "is paused").writes)
	a.patchDeployment(`[{"op":"remove","path":"/spec/paused"}]`)
	a.editTarget(func(s *corev1.Secret) { s.Immutable = new(true) })
	assert.Zero(t, a.run(nil).require(t, 1, "immutable").writes)
	for state, want := range map[string]string{`{"version":3,"active":[]}`: "newer release", "{": "is invalid"} {
		a.editTarget(func(s *corev1.Secret) { s.Annotations = map[string]string{"mintlog.github.io/switch": state} })
		assert.Zero(t, a.run(nil).require(t, 1, want).writes)
	}
}

// This also shows that the example's Role grants nothing unnecessary.
func TestSwitchChecksEachPermissionBeforeAnyChange(t *testing.T) {
	t.Parallel()
	a := newApplication(t)
	roles := a.kube.RbacV1().Roles(namespace)
	role, err := roles.Get(a.ctx, a.name+"-rotation", metav1.GetOptions{})
	require.NoError(t, err)
	var permissions []rbacv1.PolicyRule
	for _, rule := range role.Rules {
		for _, resource := range rule.Resources {
			for _, verb := range rule.Verbs {
				permissions = append(permissions, rbacv1.PolicyRule{APIGroups: rule.APIGroups, ResourceNames: rule.ResourceNames, Resources: []string{resource}, Verbs: []string{verb}})
			}
		}
	}
	for i, missing := range permissions {
		if missing.Resources[0] == "configmaps" { // a switch warns of a ConfigMap that it may not read
			continue
		}
		role.Rules = slices.Concat(permissions[:i], permissions[i+1:])
		role, err = roles.Update(a.ctx, role, metav1.UpdateOptions{})
		require.NoError(t, err)
		denial := fmt.Sprintf("cannot %s resource %q", missing.Verbs[0], missing.Resources[0])
		wait.True(t, func() bool { return strings.Contains(a.run(nil, "--dry-run").output, denial) }, "%s", denial)
		assert.Zero(t, a.run(nil).require(t, 3, denial).writes)
	}
}

func TestSwitchCreatesTheSecretForAccountsThatPredateMintlog(t *testing.T) {
	t.Parallel()
	args := []string{"switch", "postgres-legacy.blue", "postgres-legacy.green", "--to-secret=legacy-db"}
	require.NoError(t, cluster.AwaitMint(t.Context(), namespace, args[1:3]))
	plugin(t, args...).require(t, 2, "both")
	args = append(args, "--idle=postgres-legacy.green")
	plugin(t, args...).require(t, 2, "--settle")
	plugin(t, append(args, "--settle=1ms")...).require(t, 0, "Nothing to revoke")
	secret, err := cluster.Kubernetes(sandbox.ClusterAdmin, 0).CoreV1().Secrets(namespace).Get(t.Context(), "legacy-db", metav1.GetOptions{})
	require.NoError(t, err)
	assert.Equal(t, "green", string(secret.Data["username"]))
}

func TestSwitchRewritesDerivedKeys(t *testing.T) {
	t.Parallel()
	a := newApplication(t)
	a.patchDeployment(fmt.Sprintf(`[{"op":"remove","path":"/spec/template/spec/containers/0/envFrom"},
		{"op":"add","path":"/spec/template/spec/containers/0/env","value":[{"name":"URL","valueFrom":{"secretKeyRef":{"name":"%s-db","key":"uri"}}}]}]`, a.name))
	a.run(nil, "--uri=postgresql://db/app").require(t, 0, "Revoked")
	leaked := a.target()
	a.runWithoutRestart(nil, "--leaked="+a.name+".green").require(t, 0, "Restarted deployment/"+a.name)
	a.assertSwitched(leaked)
	assert.Equal(t, "postgresql://blue:"+a.target().password+"@db/app", string(a.secret("-db").Data["uri"]))
}
