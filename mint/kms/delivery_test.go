package kms_test

import (
	"bytes"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	appsv1 "k8s.io/api/apps/v1"
	authenticationv1 "k8s.io/api/authentication/v1"
	batchv1 "k8s.io/api/batch/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/tools/clientcmd"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"
	"sigs.k8s.io/yaml"

	"github.com/mintlog/mintlog/test/framework/postgres"
	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/wait"
)

// An example's Job runs here as a process, for there is no kubelet, and this test stands in for the database's operator.
func TestAnApplicationGetsItsPasswordAndNobodySeesIt(t *testing.T) {
	t.Parallel()
	ctx, beta := t.Context(), tenant{t, sandbox.TenantBeta}
	_, err := cluster.RunAll(ctx)
	require.NoError(t, err)
	require.NoError(t, cluster.LayDefinition(ctx))
	require.NoError(t, cluster.AwaitFirstSight(ctx, "Postgres"))
	_, err = cluster.InstallRelease(ctx, beta.name, "Postgres", "orders", object{"users": object{"app": object{}}})
	require.NoError(t, err)
	require.NoError(t, cluster.AwaitServed(ctx, beta.name, []string{"postgres-orders.app"}))
	postgres.Need(t)
	database, err := postgres.Start(ctx, "", t.Output())
	require.NoError(t, err)
	defer database.Stop()

	manifest, err := os.ReadFile(filepath.Join(cluster.Root(), "deploy", "examples", "gitops", "to-kms.yaml"))
	require.NoError(t, err)
	manifest = bytes.ReplaceAll(manifest, []byte("kms.kms:9999"), []byte(store.Address))
	require.NoError(t, cluster.ApplyManifest(ctx, beta.name, manifest))
	var job batchv1.Job
	var deployment appsv1.Deployment
	for _, document := range bytes.Split(manifest, []byte("\n---\n")) {
		if bytes.Contains(document, []byte("kind: Job")) {
			require.NoError(t, yaml.UnmarshalStrict(document, &job))
		}
		if bytes.Contains(document, []byte("kind: Deployment")) {
			require.NoError(t, yaml.UnmarshalStrict(document, &deployment))
		}
	}
	pod := job.Spec.Template.Spec
	kubeconfig := beta.podKubeconfig(pod.ServiceAccountName)
	run := func() string {
		command := pod.Containers[0].Command
		c := exec.CommandContext(ctx, filepath.Join(cluster.Root(), "bin", command[0]), command[1:]...)
		c.Env = []string{"KUBECONFIG=" + kubeconfig}
		out, err := c.CombinedOutput()
		require.NoError(t, err, "%s", out)
		return string(out)
	}
	require.Contains(t, run(), "Nobody has seen it")
	require.Contains(t, run(), "Nothing was changed")

	stored, err := beta.secrets().Get(ctx, "postgres-orders.app.account", metav1.GetOptions{})
	require.NoError(t, err)
	require.NoError(t, database.SetPassword(ctx, "app", string(stored.Data["password"])))
	from := deployment.Spec.Template.Spec.Containers[0].Env[2].ValueFrom.SecretKeyRef
	wait.True(beta, func() bool {
		secret, err := beta.secrets().Get(ctx, from.Name, metav1.GetOptions{})
		return err == nil && database.Login(ctx, "app", string(secret.Data[from.Key])) == nil
	}, "the Secret of the Deployment")
	wait.True(beta, func() bool {
		text, err := cluster.Kubernetes(sandbox.ClusterAdmin, 0).CoreV1().RESTClient().Get().
			AbsPath("/apis/credentials.cozystack.io/v1alpha1/namespaces", beta.name, "credentials/postgres-orders.app").DoRaw(ctx)
		return err == nil && strings.Contains(string(text), `"by":"system:serviceaccount:tenant-beta:orders-to-kms"`)
	}, "the name of the Job's ServiceAccount in the history")

	var answer []byte
	wait.True(beta, func() bool {
		c := exec.CommandContext(ctx, filepath.Join(cluster.Root(), "bin", "mintlog"), "who", "--kms", "--namespace", beta.name, "--victorialogs", cluster.VictoriaLogsURL())
		c.Env = []string{"KUBECONFIG=" + cluster.Kubeconfig(sandbox.ClusterAdmin, 0)}
		out, err := c.Output()
		answer = out
		return err == nil && strings.HasSuffix(string(out), "\nThis log does not show who changed a value inside the KMS. Check the KMS's own audit log.\n") &&
			regexp.MustCompile(`Secret tenant-beta/orders-db created, from zap://`+store.Address+`/tenant-beta\?env=default +mintlog`).Match(out) &&
			regexp.MustCompile(`KMSSecret tenant-beta/orders (created|changed) +cluster-admin`).Match(out)
	}, "who pointed the Secret there, and when it was written")
	t.Logf("%s", answer)

	printed := exec.CommandContext(ctx, filepath.Join(cluster.Root(), "bin", "mintlog"), "kms", "grant", "--namespace", beta.name, "orders", "--print")
	printed.Env = []string{"KUBECONFIG=" + cluster.Kubeconfig(sandbox.ClusterAdmin, 0)}
	out, err := printed.Output()
	require.NoError(t, err)
	for _, document := range strings.Split(string(out), "---\n")[1:] {
		var o object
		require.NoError(t, yaml.Unmarshal([]byte(document), &o))
		metadata := o["metadata"].(object)
		delete(metadata, "namespace") // which the example leaves open
		want, err := json.Marshal(o)
		require.NoError(t, err)
		found := false
		for _, example := range bytes.Split(manifest, []byte("\n---\n")) {
			text, err := yaml.YAMLToJSON(example)
			require.NoError(t, err)
			found = found || string(text) == string(want)
		}
		require.True(t, found, "the example has no %s", want)
	}
}

// podKubeconfig is what a pod of a ServiceAccount finds, as a file.
func (n tenant) podKubeconfig(account string) string {
	n.Helper()
	token, err := cluster.Kubernetes(sandbox.ClusterAdmin, 0).CoreV1().ServiceAccounts(n.name).
		CreateToken(n.Context(), account, &authenticationv1.TokenRequest{}, metav1.CreateOptions{})
	require.NoError(n, err)
	c := clientcmdapi.NewConfig()
	c.Clusters["it"] = &clientcmdapi.Cluster{Server: cluster.APIServerURL(0), CertificateAuthorityData: cluster.ServingAuthority().PEM()}
	c.AuthInfos["it"] = &clientcmdapi.AuthInfo{Token: token.Status.Token}
	c.Contexts["it"] = &clientcmdapi.Context{Cluster: "it", AuthInfo: "it", Namespace: n.name}
	c.CurrentContext = "it"
	file := filepath.Join(n.TempDir(), "kubeconfig")
	require.NoError(n, clientcmd.WriteToFile(*c, file))
	return file
}
