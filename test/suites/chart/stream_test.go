package chart

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	appsv1 "k8s.io/api/apps/v1"
	authorizationv1 "k8s.io/api/authorization/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/mintlog/mintlog/test/framework/sandbox"
)

const withArchive = "mode=parts,victorialogs.url=http://logs:9428"

func mountedSecrets(pod corev1.PodSpec) (secrets []string) {
	for _, volume := range pod.Volumes {
		if volume.Secret != nil {
			secrets = append(secrets, strings.TrimPrefix(volume.Secret.SecretName, "mintlog-"))
		}
	}
	return secrets
}

func TestBuiltInStreamMounts(t *testing.T) {
	for name, c := range map[string]struct {
		set  string
		want map[string]string
	}{
		"no other value": {"mode=parts", map[string]string{
			"mintlog": "stream-tls stream-users", "mintlog-mint": "mint-tls", "mintlog-accounts": "", "mintlog-ingest": "stream-ingest", "mintlog-projector": "stream-projector",
		}},
		"archive and strict mode": {withArchive + ",mint.attribution=strict,mint.readsGaps=true", map[string]string{
			"mintlog": "stream-tls stream-users", "mintlog-mint": "mint-tls stream-mint", "mintlog-accounts": "", "mintlog-ingest": "stream-ingest",
			"mintlog-projector": "stream-projector", "mintlog-archiver": "stream-archiver archive-key",
		}},
		"draining": {withArchive + ",mint.readsGaps=true,stream.url=nats://nats:4222,stream.drain=true,stream.nkeys.ingest=own,stream.nkeys.projector=own", map[string]string{
			"mintlog": "stream-tls stream-users", "mintlog-mint": "mint-tls", "mintlog-accounts": "", "mintlog-ingest": "own", "mintlog-streams": "",
			"mintlog-projector": "stream-projector", "mintlog-archiver": "stream-archiver archive-key",
		}},
	} {
		t.Run(name, func(t *testing.T) {
			got := map[string]string{}
			for _, w := range workloads(t, render(t, "--set", c.set)) {
				got[w.name] = strings.Join(mountedSecrets(w.pod), " ")
				container := w.pod.Containers[0]
				assert.Equal(t, strings.Contains(got[w.name], "stream-"+container.Name), slices.Contains(container.Args, "--nats=tls://mintlog-stream.mintlog.svc:4222"), w.name)
				if w.name == "mintlog" {
					assert.False(t, *w.pod.AutomountServiceAccountToken)
					assert.Equal(t, "stream", container.VolumeMounts[0].SubPath, "the rest of the volume can hold the signing key")
					assert.Equal(t, c.want["mintlog-archiver"] == "", slices.Contains(container.Args, "--no-archive"))
				}
			}
			assert.Equal(t, c.want, got)
		})
	}
}

// renderedObjects returns the objects of a kind whose names have a prefix.
func renderedObjects[T any](t *testing.T, manifest []byte, kind, prefix string) (objects []T) {
	t.Helper()
	require.NoError(t, documents(manifest, func(found metav1.TypeMeta, document []byte) error {
		if found.Kind != kind {
			return nil
		}
		var object T
		err := unmarshal(document, &object)
		if strings.HasPrefix(any(&object).(metav1.Object).GetName(), prefix) {
			objects = append(objects, object)
		}
		return err
	}))
	require.NotEmpty(t, objects, "%s %s", kind, prefix)
	return objects
}

func TestBuiltInStreamKeepsTheVolumeOfModeAll(t *testing.T) {
	manifest := render(t, "--set", withArchive+",all.runAsUser=1234")
	stream := renderedObjects[appsv1.StatefulSet](t, manifest, "StatefulSet", "mintlog")[0].Spec.Template
	job := renderedObjects[batchv1.Job](t, manifest, "Job", "mintlog-signing-key")[0].Spec.Template.Spec

	assert.EqualValues(t, 1234, *stream.Spec.SecurityContext.RunAsUser, "the owner of the files")
	assert.EqualValues(t, 1234, *job.SecurityContext.RunAsUser, "the owner of the files")
	assert.Equal(t, "state-mintlog-0", job.Volumes[0].PersistentVolumeClaim.ClaimName)
	assert.Contains(t, job.Containers[0].Args, "--import="+job.Containers[0].VolumeMounts[0].MountPath+"/archive.key")
}

func TestServiceSelectors(t *testing.T) {
	for name, values := range shapes(t) {
		manifest := render(t, "--values", values)
		all := workloads(t, manifest)
		for _, service := range renderedObjects[corev1.Service](t, manifest, "Service", "mintlog") {
			var selected []string
			for _, w := range all {
				if labels.SelectorFromSet(service.Spec.Selector).Matches(labels.Set(w.labels)) {
					for _, port := range w.pod.Containers[0].Ports {
						selected = append(selected, port.Name)
					}
				}
			}
			assert.Contains(t, selected, service.Spec.Ports[0].TargetPort.String(), "%s: %s", name, service.Name)
		}
	}
}

func TestBuiltInStreamValues(t *testing.T) {
	for set, message := range map[string]string{
		"mode=parts,stream.nkeys.ingest=nats":     "require stream.url",
		"mode=parts,stream.drain=true":            "stream.drain requires stream.url",
		"mode=parts,enrolledNamespaces={mintlog}": "must not include mintlog's own namespace",
	} {
		_, err := tryRender(t, "--set", set)
		assert.ErrorContains(t, err, message)
	}
}

func TestBuiltInStreamNetworkPolicy(t *testing.T) {
	sources := func(set string) (peers []networkingv1.NetworkPolicyPeer) {
		text := render(t, "--set", "mode=parts,networkPolicies.enabled=true,networkPolicies.apiServers={10.0.0.1/32}", "--set", set)
		found := false
		require.NoError(t, documents(text, func(kind metav1.TypeMeta, document []byte) error {
			var policy networkingv1.NetworkPolicy
			if kind.Kind == "NetworkPolicy" && unmarshal(document, &policy) == nil && policy.Name == "mintlog-built-in-stream" {
				assert.Equal(t, "stream", policy.Spec.Ingress[0].Ports[0].Port.String())
				peers, found = policy.Spec.Ingress[0].From, true
			}
			return nil
		}))
		require.True(t, found)
		return peers
	}
	assert.Equal(t, []string{"ingest", "projector", "archiver"}, sources("hostNetwork=true")[0].PodSelector.MatchExpressions[0].Values)
	assert.Contains(t, sources("mint.readsGaps=true")[0].PodSelector.MatchExpressions[0].Values, "mint")
	assert.Empty(t, sources("mint.readsGaps=true,hostNetwork=true"), "no selector matches a pod in the node's network")
}

func TestBuiltInStreamKeys(t *testing.T) {
	useCluster(t)
	i := &installation{installable(), t}
	i.install("--set", withArchive)
	client := i.Kubernetes(admin, 0)
	runJob := func() string {
		job, err := client.BatchV1().CronJobs(sandbox.Namespace).Get(t.Context(), "mintlog-stream-keys", metav1.GetOptions{})
		require.NoError(t, err)
		pod := job.Spec.JobTemplate.Spec.Template.Spec
		kubeconfig, err := i.ServiceAccountKubeconfig(t.Context(), pod.ServiceAccountName, 0)
		require.NoError(t, err)
		out, err := i.Command(t.Context(), admin, "mintlog", append(pod.Containers[0].Args, "--kubeconfig="+kubeconfig)...).CombinedOutput()
		require.NoError(t, err, "%s", out)
		return string(out)
	}
	runJob()

	all := workloads(t, render(t, "--set", withArchive))
	t.Run("every mounted key exists", func(t *testing.T) {
		for _, w := range all {
			for _, volume := range w.pod.Volumes {
				for item := 0; volume.Secret != nil && item < len(volume.Secret.Items); item++ {
					assert.NotEmpty(t, i.secret(volume.Secret.SecretName)[volume.Secret.Items[item].Key], "%s: %s", w.name, volume.Name)
				}
			}
		}
	})
	t.Run("no component can get another's key", func(t *testing.T) {
		secrets, err := client.CoreV1().Secrets(sandbox.Namespace).List(t.Context(), metav1.ListOptions{LabelSelector: "app.kubernetes.io/name=mintlog"})
		require.NoError(t, err)
		require.Greater(t, len(secrets.Items), 9)
		requests := []authorizationv1.ResourceAttributes{
			{Resource: "secrets", Verb: "list"}, {Resource: "secrets", Verb: "watch"}, {Resource: "secrets", Verb: "create"}, {Resource: "pods", Verb: "create"},
			{Resource: "serviceaccounts", Subresource: "token", Verb: "create"}, {Group: "batch", Resource: "jobs", Verb: "create"},
		}
		for _, secret := range secrets.Items {
			for _, verb := range []string{"get", "update", "patch"} {
				requests = append(requests, authorizationv1.ResourceAttributes{Resource: "secrets", Name: secret.Name, Verb: verb})
			}
		}
		may := func(account string, request authorizationv1.ResourceAttributes) bool {
			request.Namespace = sandbox.Namespace
			review, err := client.AuthorizationV1().SubjectAccessReviews().Create(t.Context(), &authorizationv1.SubjectAccessReview{
				Spec: authorizationv1.SubjectAccessReviewSpec{User: "system:serviceaccount:" + sandbox.Namespace + ":" + account, ResourceAttributes: &request},
			}, metav1.CreateOptions{})
			require.NoError(t, err)
			return review.Status.Allowed
		}
		require.True(t, may("certificates", authorizationv1.ResourceAttributes{Resource: "secrets", Name: "mintlog-stream-ingest", Verb: "get"}))
		for _, w := range all {
			for _, request := range requests {
				assert.False(t, may(w.pod.ServiceAccountName, request), "%s: %v", w.name, request)
			}
		}
	})
	t.Run("an upgrade keeps the keys and restores a deleted Secret", func(t *testing.T) {
		require.NoError(t, client.CoreV1().Secrets(sandbox.Namespace).Delete(t.Context(), "mintlog-stream-ingest", metav1.DeleteOptions{}))
		i.install("--set", withArchive)
		assert.Equal(t, "secret mintlog-stream-ingest updated\nsecret mintlog-stream-users updated\n", runJob())
	})
}

func TestRollbackKeepsTheSigningKeyOfAJob(t *testing.T) {
	useCluster(t)
	withEachHelm(t, func(t *testing.T, u helmUser) {
		const key = "kubectl get secret mintlog-archive-key -o jsonpath={.data.key}"
		require.NoError(t, emptyCluster().ApplyManifest(t.Context(), sandbox.Namespace, []byte(`
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: state-mintlog-0}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 30Gi}}}`)))
		u.run("kubectl delete secret/mintlog-archive-key --ignore-not-found")
		u.run("kubectl delete serviceaccounts --all") // the sandbox has created those of mode parts
		u.run("helm install" + currentChart + " --set " + withArchive)
		require.Empty(t, u.run(key), "with a volume, the Job provides the key")
		u.run(`kubectl patch secret mintlog-archive-key --patch {"data":{"key":"a2V5"}}`)
		u.run("helm upgrade" + currentChart + " --reuse-values")
		u.run("helm rollback mintlog")
		assert.Equal(t, "a2V5", u.run(key))
	})
}
