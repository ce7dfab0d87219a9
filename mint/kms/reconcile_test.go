package kms_test

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"

	"github.com/mintlog/mintlog/mint/kms"
	"github.com/mintlog/mintlog/mint/kms/wire/wiretest"
	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/wait"
)

func TestASecretFollowsTheKMS(t *testing.T) {
	n := newTenant(t)
	n.put("A", "one")
	n.put("B", "two")
	n.lay("orders")
	made := n.holds("orders", map[string]string{"A": "one", "B": "two"})
	assert.Equal(t, corev1.SecretTypeOpaque, made.Type)
	n.await("orders", "Synced")
	status := n.get("orders").Status
	assert.Equal(t, 2, status.Keys)
	assert.NotNil(t, status.LastSyncTime)
	log, err := os.ReadFile(cluster.AuditLog(0))
	require.NoError(t, err)
	assert.Regexp(t, `"auditID":"`+status.AuditID+`".*"verb":"create".*"system:serviceaccount:mintlog:kms"`, string(log))

	n.put("A", "rotated")
	n.holds("orders", map[string]string{"A": "rotated", "B": "two"}) // at its next interval
	store.Set("/"+n.name, "default", "B", nil)
	n.looked("orders")
	n.holds("orders", map[string]string{"A": "rotated"})
	require.NoError(t, n.secrets().Delete(t.Context(), "orders", metav1.DeleteOptions{}))
	n.holds("orders", map[string]string{"A": "rotated"})
}

func TestRoundsInWhichNothingChangedWriteNothing(t *testing.T) {
	n := newTenant(t)
	n.put("A", "one")
	n.lay("orders")
	n.await("orders", "Synced")
	before, about := n.secret("orders").ResourceVersion, n.get("orders").ResourceVersion
	asked := make(chan bool, 100)
	n.meddle(func(r wiretest.Request) *wiretest.Answer {
		if r.Op == wiretest.List {
			asked <- true
		}
		return nil
	})
	<-asked // at its own interval
	<-asked
	require.Equal(t, about, n.get("orders").ResourceVersion, "nor is the KMSSecret written")
	for range 10 {
		n.looked("orders")
	}
	require.Equal(t, before, n.secret("orders").ResourceVersion)
}

func TestAnIncompleteReadChangesNothing(t *testing.T) {
	n := newTenant(t)
	n.put("A", "one")
	n.put("B", "two")
	n.lay("orders")
	n.await("orders", "Synced")
	version := n.secret("orders").ResourceVersion
	type failing struct {
		op     byte
		name   string
		answer *wiretest.Answer
	}
	var next, now atomic.Pointer[failing]
	next.Store(&failing{wiretest.Get, "A", wiretest.Failure})
	n.meddle(func(r wiretest.Request) *wiretest.Answer {
		if r.Op == wiretest.List { // one look has one of them
			now.Store(next.Load())
		}
		if is := now.Load(); is != nil && r.Op == is.op && r.Name == is.name {
			return is.answer
		}
		return nil
	})
	n.looked("orders")
	store.Set("/"+n.name, "default", "A", nil)
	n.put("C", "three")
	f := func(reason string, op byte, name string, answer *wiretest.Answer) {
		t.Helper()
		next.Store(&failing{op, name, answer})
		n.looked("orders")
		n.await("orders", reason)
		assert.Equal(t, version, n.secret("orders").ResourceVersion, reason)
	}
	f("ReadIncomplete", wiretest.Get, "A", wiretest.Failure) // of which only a Get could say that it is gone
	f("ReadIncomplete", wiretest.Get, "B", wiretest.Cut)
	f("ReadIncomplete", wiretest.Get, "C", &wiretest.Answer{Body: `{"value":"canary`})
	f("ReadIncomplete", wiretest.Get, "C", wiretest.Mute)
	f("ReadIncomplete", wiretest.List, "", &wiretest.Answer{Body: `{}`})
	f("ScopeEmpty", wiretest.List, "", &wiretest.Answer{Body: `{"names":[]}`})
	f("InvalidKey", wiretest.List, "", &wiretest.Answer{Body: `{"names":["B","a b"]}`})
	f("NewerProtocol", wiretest.List, "", &wiretest.Answer{Body: `{"secrets":[]}`})
	f("NewerProtocol", wiretest.Get, "B", wiretest.Envelope)
	assert.Contains(t, n.await("orders", "NewerProtocol"), "requires signed envelopes")
	f("Forbidden", wiretest.Get, "B", wiretest.Forbidden)
	large, err := json.Marshal(map[string][]byte{"value": make([]byte, 2<<20)})
	require.NoError(t, err)
	f("TooLarge", wiretest.Get, "B", &wiretest.Answer{Body: string(large)})

	n.meddle(func(wiretest.Request) *wiretest.Answer { return nil })
	n.holds("orders", map[string]string{"B": "two", "C": "three"})
}

func TestAKMSThatIsNotAllowedOrNotThereIsToldOf(t *testing.T) {
	n := newTenant(t)
	f := func(reason, host, message string) {
		t.Helper()
		name := strings.ToLower(reason) + "-" + fmt.Sprint(len(host))
		n.lay(name, edit{"hostAPI", host})
		assert.Contains(t, n.await(name, reason), message)
		_, err := n.secrets().Get(t.Context(), name, metav1.GetOptions{})
		assert.True(t, apierrors.IsNotFound(err), "%v", err)
	}
	f("Unreachable", nobody, "connection refused")
	f("Unreachable", "zap://"+mute.Address, "timed out")
	f("HostNotAllowed", "127.0.0.1:2", "Correct hostAPI")
	f("HostNotAllowed", "http://"+store.Address, "Correct hostAPI") // its port is another one's
}

func TestANamespaceReadsItsOwnPathAndNothingElse(t *testing.T) {
	n := newTenant(t)
	store.Set("/"+n.name+"-too", "default", "A", []byte("canary of a neighbour"))
	for i, edits := range [][]edit{
		{{path, "/" + n.name + "-too"}},
		{{path, "/"}},
		{{path, "/" + n.name + "/../" + n.name + "-too"}},
		{{environment, ".."}},
	} {
		name := fmt.Sprintf("wrong-%d", i)
		if _, err := cluster.Apply(t.Context(), n.name, kmsSecret(name, edits...)); err != nil {
			require.True(t, apierrors.IsInvalid(err), "%v", err) // by the CRD
			continue
		}
		n.await(name, "ScopeNotAllowed")
	}

	n.put("A", "own")
	store.Set("/"+n.name+"/below", "prod", "B", []byte("canary below"))
	n.lay("orders")
	n.holds("orders", map[string]string{"A": "own"})
	n.lay("orders", edit{path, "/" + n.name + "/below"}, edit{environment, "prod"})
	n.holds("orders", map[string]string{"B": "below"})
}

func TestOnlyTheKeysThatAreNamedAreThere(t *testing.T) {
	n := newTenant(t)
	n.put("A", "one")
	n.put("B", "two")
	n.lay("orders", edit{keys, []any{"A", "C"}})
	assert.Contains(t, n.await("orders", "KeyMissing"), "does not find C")
	n.lay("orders", edit{keys, []any{"A", "B"}})
	n.holds("orders", map[string]string{"A": "one", "B": "two"})
	n.lay("orders", edit{keys, []any{"B"}})
	n.holds("orders", map[string]string{"B": "two"})
}

func TestASecretOfSomebodyElseIsLeftAloneUntilItIsHandedOver(t *testing.T) {
	n := newTenant(t)
	n.put("A", "one")
	foreign := func(name string, more object) *corev1.Secret {
		content := object{"apiVersion": "v1", "kind": "Secret", "metadata": object{"name": name, "labels": object{"its": "own"}}, "stringData": object{"A": "theirs"}}
		for key, value := range more {
			content[key] = value
		}
		n.apply(content)
		return n.secret(name)
	}
	version := foreign("orders", nil).ResourceVersion
	n.lay("orders")
	_, command, found := strings.Cut(n.await("orders", "TargetNotOurs"), "\n")
	require.True(t, found)
	require.Equal(t, version, n.secret("orders").ResourceVersion)
	n.runs(command)
	n.looked("orders")
	s := n.holds("orders", map[string]string{"A": "one"})
	assert.Equal(t, "own", s.Labels["its"])

	ours := object{"name": "fixed", "labels": object{kms.ManagedByLabel: kms.ManagedBy, kms.SourceLabel: "fixed"}}
	foreign("fixed", object{"metadata": ours, "immutable": true})
	n.lay("fixed")
	n.await("fixed", "TargetImmutable")
	ours = object{"name": "typed", "labels": object{kms.ManagedByLabel: kms.ManagedBy, kms.SourceLabel: "typed"}}
	foreign("typed", object{"metadata": ours, "type": "example.com/other"})
	n.lay("typed")
	n.await("typed", "TypeDiffers")
	n.lay("pair", edit{"managedSecretReference.secretType", "kubernetes.io/tls"})
	n.await("pair", "TypeDiffers")
}

// runs has a shell do what a message says, as the cluster's admin.
func (n tenant) runs(command string) {
	n.Helper()
	c := exec.CommandContext(n.Context(), "sh", "-c", command)
	c.Env = []string{"PATH=" + filepath.Join(cluster.Root(), "bin"), "KUBECONFIG=" + cluster.Kubeconfig(sandbox.ClusterAdmin, 0), "HOME=" + n.TempDir()}
	c.Path = "/bin/sh"
	c.Err = nil
	out, err := c.CombinedOutput()
	require.NoError(n, err, "%s: %s", command, out)
}

func TestWhatIsNotGrantedIsMendedByTheMessagesOwnCommand(t *testing.T) {
	n := newTenant(t)
	n.put("A", "one")
	n.apply(object{"apiVersion": "v1", "kind": "Secret", "metadata": object{"name": "who"}, "stringData": object{"clientId": n.name}})
	n.apply(kmsSecret("orders", edit{credentials, "who"}))
	_, command, found := strings.Cut(n.await("orders", "NotGranted"), "\n")
	require.True(t, found)
	n.runs(command)
	n.holds("orders", map[string]string{"A": "one"})

	objects := cluster.Kubernetes(sandbox.ClusterAdmin, 0).RbacV1()
	role, err := objects.Roles(n.name).Get(t.Context(), "mintlog-kms-orders", metav1.GetOptions{})
	require.NoError(t, err)
	require.Equal(t, n.get("orders").UID, role.OwnerReferences[0].UID, "it goes with its KMSSecret")
}

func TestAWatchedSecretGoesWithItsKMSSecretOrStays(t *testing.T) {
	n := newTenant(t)
	n.put("A", "one")
	n.lay("goes", edit{policy, "Owner"})
	n.lay("stays")
	n.await("goes", "Synced")
	n.await("stays", "Synced")
	n.lay("stays", edit{policy, "Owner"})
	wait.True(n, func() bool { return len(n.secret("stays").OwnerReferences) == 1 }, "an owner")
	n.lay("stays")
	wait.True(n, func() bool { return len(n.secret("stays").OwnerReferences) == 0 }, "no owner")
	for _, name := range []string{"goes", "stays"} {
		n.runs("kubectl delete kmssecret " + name + " -n " + n.name)
	}
	wait.True(n, func() bool {
		_, err := n.secrets().Get(t.Context(), "goes", metav1.GetOptions{})
		return apierrors.IsNotFound(err)
	}, "the garbage collector")
	n.secret("stays")
}

func TestAKMSThatWantsCertificatesGetsTheNamespacesOwn(t *testing.T) {
	n := newTenant(t)
	secure.Set("/"+n.name, "default", "A", []byte("canary one"))
	certificate, key, err := authority.Issue(sandbox.Identity{Name: n.name})
	require.NoError(t, err)
	who := object{"tls.crt": string(certificate), "tls.key": string(key), "ca.crt": string(authority.PEM()), "clientId": "one", "clientSecret": "never sent"}
	n.apply(object{"apiVersion": "v1", "kind": "Secret", "metadata": object{"name": "who"}, "stringData": who})
	for _, name := range []string{"one", "two", "three"} { // of one clientId, which a KMS lets in once at a time
		n.lay(name, edit{"hostAPI", secure.Address}, edit{credentials, "who"})
	}
	for _, name := range []string{"one", "two", "three"} {
		n.holds(name, map[string]string{"A": "one"})
	}
	n.lay("without", edit{"hostAPI", secure.Address})
	n.await("without", "Unreachable")
	n.lay("missing", edit{"hostAPI", secure.Address}, edit{credentials, "nobody"})
	assert.Contains(t, n.await("missing", "Unreachable"), "does not exist")
}

func TestOneMuteKMSHoldsUpNobodyElse(t *testing.T) {
	n := newTenant(t)
	n.put("A", "one")
	n.lay("orders")
	n.holds("orders", map[string]string{"A": "one"})
	stalling.Meddle(func(wiretest.Request) *wiretest.Answer { return wiretest.Mute })
	blocked := []string{"mute-0", "mute-1"} // one for each worker of a KMS
	for _, name := range blocked {
		n.lay(name, edit{"hostAPI", stalling.Address})
	}
	wait.True(n, func() bool { return stalling.Calls() >= len(blocked) }, "both calls are blocked")

	n.put("A", "two")
	n.looked("orders")
	n.holds("orders", map[string]string{"A": "two"})
	for _, name := range blocked { // a call that had ended would have been reported
		assert.NotContains(t, fmt.Sprint(n.get(name).Status.Conditions), "ReadIncomplete", name)
	}
}

func TestAMissingKeyDoesNotFreezeTheOthers(t *testing.T) {
	n := newTenant(t)
	n.put("A", "one")
	n.put("B", "two")
	n.lay("named", edit{keys, []any{"A", "B"}})
	n.lay("listed")
	n.await("named", "Synced")
	n.await("listed", "Synced")
	store.Set("/"+n.name+"/default", "nested", "B", []byte("listed, but not found"))
	store.Set("/"+n.name, "default", "B", nil)
	n.put("A", "rotated")
	for _, name := range []string{"named", "listed"} {
		n.looked(name)
		assert.Contains(t, n.await(name, "KeyMissing"), "does not find B at")
		n.holds(name, map[string]string{"A": "rotated", "B": "two"})
	}
}

func TestTheCRDAndItsPolicyRefuseWhatHasNoMeaning(t *testing.T) {
	n := newTenant(t)
	f := func(says, field string, value any) {
		t.Helper()
		_, err := cluster.Apply(t.Context(), n.name, kmsSecret("orders", edit{field, value}))
		require.ErrorContains(t, err, says, field)
	}
	f("template is not supported", "managedSecretReference.template", object{"data": object{}})
	f("recursive is not supported", "authentication.universalAuth.secretsScope.recursive", true)
	f("must be / or a path without a trailing slash", path, "/tasks/")
	f("must be a name without slashes", environment, "other/prod")
	f("must be HOST, HOST:PORT", "hostAPI", "ftp://kms")
	f("must consist of letters", keys, []any{"a b"})
	f("must be a Secret name", "managedSecretReference.secretName", "Orders")
	f("one target", "managedKubeSecretReferences", []any{object{}})
	f("not supported", "tls", object{})
	f("gives access to the cluster", "managedSecretReference.secretType", "kubernetes.io/service-account-token")
	f("account Secret", "managedSecretReference.secretName", "postgres-orders.app.account")
	f("greater than or equal to 10", "resyncInterval", int64(9))
	f("own namespace only", "managedSecretReference.secretNamespace", "default")
	f("own namespace only", "authentication.universalAuth.credentialsRef", object{"secretName": "a", "secretNamespace": "default"})
	_, err := cluster.Apply(t.Context(), n.name, kmsSecret(strings.Repeat("a", 64)))
	require.ErrorContains(t, err, "at most 63 characters")

	n.apply(kmsSecret("orders", edit{"managedSecretReference.secretNamespace", n.name}))
	f("create another KMSSecret", "managedSecretReference.secretName", "other")
	f("secretType is immutable", "managedSecretReference.secretType", "example.com/other")
}

func TestTheManifestOnThePageIsTaken(t *testing.T) {
	acme := tenant{t, sandbox.TenantAcme}
	page, err := os.ReadFile(filepath.Join(cluster.Root(), "docs", "guides", "sync-from-a-kms.md"))
	require.NoError(t, err)
	_, rest, found := strings.Cut(string(page), "```yaml\n")
	require.True(t, found)
	manifest, _, _ := strings.Cut(rest, "```")
	require.NoError(t, cluster.ApplyManifest(t.Context(), acme.name, []byte(manifest)))
	acme.put("postgres-orders.app", "one")
	acme.runs("mintlog kms grant --namespace tenant-acme orders") // as the page goes on
	acme.holds("orders-db", map[string]string{"postgres-orders.app": "one"})
}

// RBAC alone would let the operator do this: with a grant it may create Secrets and read one of them by name.
func TestTheOperatorGetsNoTokenOfAServiceAccount(t *testing.T) {
	n := newTenant(t)
	n.lay("orders")
	n.await("orders", "ScopeEmpty")
	c, err := operatorConfig(t.Context())
	require.NoError(t, err)
	secrets := kubernetes.NewForConfigOrDie(c).CoreV1().Secrets(n.name)
	labels := map[string]string{kms.ManagedByLabel: kms.ManagedBy, kms.SourceLabel: "orders"}
	create := func(kind corev1.SecretType, labels map[string]string) error {
		_, err := secrets.Create(t.Context(), &corev1.Secret{
			ObjectMeta: metav1.ObjectMeta{Name: "orders", Labels: labels, Annotations: map[string]string{corev1.ServiceAccountNameKey: "default"}}, Type: kind,
		}, metav1.CreateOptions{})
		return err
	}
	require.ErrorContains(t, create(corev1.SecretTypeServiceAccountToken, labels), "must not create a Secret that gives access to the cluster")
	require.ErrorContains(t, create(corev1.SecretTypeOpaque, nil), "marked as those of a KMSSecret")
	require.NoError(t, create(corev1.SecretTypeOpaque, labels))
	s := n.secret("orders")
	s.Labels = nil
	_, err = secrets.Update(t.Context(), s, metav1.UpdateOptions{})
	require.ErrorContains(t, err, "marked as those of a KMSSecret")
	_, err = secrets.List(t.Context(), metav1.ListOptions{})
	require.True(t, apierrors.IsForbidden(err), "%v", err)
}

func TestAValueIsNowhereButInTheSecret(t *testing.T) {
	n := newTenant(t)
	n.put("A", "one")
	n.lay("orders")
	n.await("orders", "Synced")
	n.meddle(func(wiretest.Request) *wiretest.Answer {
		return &wiretest.Answer{Status: 2, Body: `{"error":"cannot read canary one"}`}
	})
	n.looked("orders")
	n.await("orders", "ReadIncomplete")
	var seen strings.Builder
	wait.True(n, func() bool {
		events, err := cluster.Kubernetes(sandbox.ClusterAdmin, 0).CoreV1().Events(n.name).List(t.Context(), metav1.ListOptions{})
		require.NoError(t, err)
		seen.Reset()
		for _, e := range events.Items {
			fmt.Fprintln(&seen, e.Reason, e.Message)
		}
		return strings.Contains(seen.String(), "Written") && strings.Contains(seen.String(), "ReadIncomplete")
	}, "Events of both")
	metrics, err := registry.Gather()
	require.NoError(t, err)
	require.Contains(t, fmt.Sprint(metrics), "mintlog_kms_overdue_secrets")
	audit, err := os.ReadFile(cluster.AuditLog(0))
	require.NoError(t, err)
	for where, text := range map[string]string{
		"Events": seen.String(), "log": said.String(), "status": fmt.Sprintf("%+v", n.get("orders").Status), "metrics": fmt.Sprint(metrics), "audit log": string(audit),
	} {
		for _, value := range []string{"canary", "Y2FuYXJ5"} {
			assert.NotContains(t, text, value, where)
		}
	}
}
