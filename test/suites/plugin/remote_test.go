package plugin

import (
	"context"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"

	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/suite"
	"github.com/mintlog/mintlog/test/framework/wait"
)

// east is a second cluster, with its own etcd and kube-apiserver. No mintlog runs in it.
var east = suite.Share(func(ctx context.Context) (*sandbox.Sandbox, error) {
	return sandbox.Start(ctx, sandbox.Options{Apiservers: 1, Log: os.Stderr})
})

// A remote application has its Secret and its Deployment in a namespace of their own, in either cluster. Its switches have
// the permissions of the example for another cluster.
type remote struct {
	*application
	site   *sandbox.Sandbox
	cutOff atomic.Pointer[sandbox.Sandbox] // requests to this cluster fail
}

func example(t *testing.T, file, name string) []byte {
	manifest, err := os.ReadFile(filepath.Join(cluster.Root(), "deploy/examples/rotation", file))
	require.NoError(t, err)
	return []byte(strings.NewReplacer("orders.orders-", name+".", "orders", name).Replace(string(manifest)))
}

// newRemote moves an application's clients, with their login.
func newRemote(t *testing.T, site *sandbox.Sandbox) *remote {
	a := newApplication(t)
	r := &remote{application: a, site: site}
	secret, deployment := a.secret("-db"), a.deployment()
	a.stopPods()
	require.NoError(t, a.kube.CoreV1().Secrets(namespace).Delete(a.ctx, secret.Name, metav1.DeleteOptions{}))
	require.NoError(t, cluster.ApplyManifest(a.ctx, namespace, example(t, "other-cluster/cronjob.yaml", a.name)))

	a.clients, a.clientNamespace = site.Kubernetes(sandbox.ClusterAdmin, 0), a.name
	r.addNamespace(a.clientNamespace)
	_, err := a.clients.CoreV1().Secrets(a.clientNamespace).Create(a.ctx, &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Name: secret.Name}, Data: secret.Data}, metav1.CreateOptions{})
	require.NoError(t, err)
	deployment.ObjectMeta = metav1.ObjectMeta{Name: a.name}
	_, err = a.clients.AppsV1().Deployments(a.clientNamespace).Create(a.ctx, deployment, metav1.CreateOptions{})
	require.NoError(t, err)
	a.startPod()
	nextSecond(t)
	return r
}

func (r *remote) addNamespace(name string) {
	require.NoError(r.t, r.site.AddNamespace(r.ctx, name))
	require.NoError(r.t, r.site.ApplyManifest(r.ctx, name, []byte("apiVersion: v1\nkind: ServiceAccount\nmetadata: {name: default}\n")))
	require.NoError(r.t, r.site.ApplyManifest(r.ctx, name, example(r.t, "other-cluster/target.yaml", r.name)))
}

// proxy returns the URL of a cluster as a ServiceAccount sees it. It calls failed for each request that is cut off.
func (r *remote) proxy(site *sandbox.Sandbox, accountNamespace string, afterWrite, failed func()) string {
	config := site.RESTConfig(sandbox.ClusterAdmin, 0)
	config.Impersonate.UserName = "system:serviceaccount:" + accountNamespace + ":" + r.name + "-rotation"
	server, err := url.Parse(config.Host)
	require.NoError(r.t, err)
	upstream := httputil.NewSingleHostReverseProxy(server)
	upstream.Transport, err = rest.TransportFor(config)
	require.NoError(r.t, err)
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, request *http.Request) {
		var response *httptest.ResponseRecorder
		if r.cutOff.Load() != site {
			response = r.serve(upstream, request)
			if isWrite(request) {
				afterWrite()
			}
		}
		if response == nil || r.cutOff.Load() == site { // the response to the last write is lost too
			failed()
			panic(http.ErrAbortHandler)
		}
		maps.Copy(w.Header(), response.Header())
		w.WriteHeader(response.Code)
		_, _ = response.Body.WriteTo(w)
	}))
	r.t.Cleanup(proxy.Close)
	return proxy.URL
}

// switchEast runs the plugin against both clusters. It calls interrupt after each write, and gives up as a timeout would
// after a few requests that were cut off.
func (r *remote) switchEast(interrupt func(writes int64, kill func()), flags ...string) result {
	ctx, kill := context.WithCancel(r.ctx)
	defer kill()
	var writes, failures atomic.Int64
	afterWrite := func() {
		if n := writes.Add(1); interrupt != nil {
			interrupt(n, kill)
		}
	}
	failed := func() {
		if failures.Add(1) > 3 {
			kill()
		}
	}
	// The context has another name and address in each run.
	kubeconfig, contextName := filepath.Join(r.t.TempDir(), "kubeconfig"), fmt.Sprint("east-", applications.Add(1))
	require.NoError(r.t, os.WriteFile(kubeconfig, fmt.Appendf(nil, "{contexts: [{name: %s, context: {cluster: c}}], clusters: [{name: c, cluster: {server: %q}}]}",
		contextName, r.proxy(r.site, r.clientNamespace, afterWrite, failed)), 0o600))
	command := cluster.Command(ctx, sandbox.Jane, "kubectl-credentials", append([]string{
		"switch", r.name + ".blue", r.name + ".green", "--to-secret=" + r.name + "-db", "--timeout=3m", "--strict-pods", "--restart=deploy/" + r.name,
		"--server=" + r.proxy(cluster, namespace, afterWrite, failed),
		"--target-kubeconfig=" + kubeconfig, "--target-context=" + contextName, "--target-namespace=" + r.clientNamespace,
	}, flags...)...)
	output, _ := command.CombinedOutput()
	return result{command.ProcessState.ExitCode(), string(output), writes.Load()}
}

// The writes of a switch are the claim, the mint, the publication, the restart, the commit, the revoke and the end.
const writesOfASwitch = 7

func TestSwitchToAnotherCluster(t *testing.T) {
	t.Parallel()
	inEast := func(name string, test func(*testing.T, *remote)) {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t, newRemote(t, east()))
		})
	}
	for fault, inject := range map[string]func(r *remote, kill func()){
		"killed":                     func(_ *remote, kill func()) { kill() },
		"the logins are unreachable": func(r *remote, _ func()) { r.cutOff.Store(cluster) },
		"the target is unreachable":  func(r *remote, _ func()) { r.cutOff.Store(r.site) },
	} {
		for step := int64(1); step <= writesOfASwitch; step++ {
			inEast(fmt.Sprint(fault, " after write ", step), func(t *testing.T, r *remote) {
				old := r.target()
				first := r.switchEast(func(writes int64, kill func()) {
					if writes == step {
						inject(r, kill)
					}
				})
				require.GreaterOrEqual(t, first.writes, step, first.output)
				assert.Empty(t, r.lockedOut())
				r.cutOff.Store(nil)
				r.switchEast(nil, "--if-older=30d").require(t, 0, "")
				r.assertSwitched(old)
				assert.Equal(t, "green", r.target().username)
			})
		}
	}
	inEast("a dry run, an abort and a leak", func(t *testing.T, r *remote) {
		old := r.target()
		assert.Zero(t, r.switchEast(nil, "--dry-run").require(t, 0, "in namespace "+r.clientNamespace+" of another cluster").writes)
		r.rolloutFails = true
		r.switchEast(nil).require(t, 1, "progress deadline")
		r.rolloutFails = false
		r.switchEast(nil, "--abort").require(t, 0, "Revoked "+r.name+".green")
		require.True(t, old == r.target())
		assert.EqualValues(t, writesOfASwitch, r.switchEast(nil, "--leaked="+r.name+".blue").require(t, 0, "Revoked "+r.name+".blue").writes)
		r.assertSwitched(old)
	})
	inEast("a Secret with the same name in the logins' cluster", func(t *testing.T, r *remote) {
		warning := r.switchEast(nil).require(t, 0, "declare the rotation").output
		_, declared, _ := strings.Cut(warning, `with the secret "`)
		declared, _, _ = strings.Cut(declared, `"`)
		r.declareRotation(declared)
		assert.NotContains(t, r.switchEast(nil, "--dry-run").require(t, 0, "Would mint").output, "declare the rotation")
		require.NoError(t, cluster.AddNamespace(r.ctx, r.clientNamespace))
		for _, flags := range [][]string{nil, {"--target-namespace=" + r.clientNamespace}} {
			r.asAdministrator(flags...).require(t, 2, "of another cluster")
		}
	})
}

// asAdministrator switches a Secret in the logins' own cluster.
func (r *remote) asAdministrator(flags ...string) result {
	return plugin(r.t, append([]string{"switch", r.name + ".blue", r.name + ".green", "--to-secret=" + r.name + "-db", "--dry-run"}, flags...)...)
}

func (r *remote) declareRotation(secret string) {
	declaration := fmt.Sprintf(`mintlog.github.io/rotations=[{"credentials": ["%[1]s.blue", "%[1]s.green"], "secret": %q, "every": "30d"}]`, r.name, secret)
	_, err := cluster.Output(r.ctx, sandbox.ClusterAdmin, "kubectl", "annotate", "-n", namespace, "--overwrite", "helmrelease", r.name, declaration)
	require.NoError(r.t, err)
	wait.True(r.t, func() bool { return strings.Contains(plugin(r.t, "history", r.name+".blue", "-o=json").output, secret) })
}

func TestShowARotation(t *testing.T) {
	t.Parallel()
	r := newRemote(t, cluster)
	target := r.clientNamespace + "/" + r.name + "-db"
	r.declareRotation(target)
	r.asAdministrator("--target-namespace="+r.clientNamespace, "--restart=auto").require(t, 0, "Would restart deployment/"+r.name)
	r.asAdministrator().require(t, 2, "assigns "+r.name+".blue to secret/"+r.name+"-db in namespace "+r.clientNamespace)
	plugin(t, "wait", r.name+".blue", "--for=attributed").require(t, 0, "")

	for _, login := range []string{".blue", ".green"} {
		history := plugin(t, "history", r.name+login).require(t, 0, "take turns every 30d in secret/"+r.name+"-db in namespace "+r.clientNamespace).output
		assert.Regexp(t, "The newer login is "+r.name+`.blue, minted \w+ ago by jane.\nThe next rotation is due in (29|30)d`, history)
		assert.NotContains(t, history, "shown once")
		assert.Regexp(t, r.name+login+" .* "+target+" +"+r.name+`.blue +\w+ +jane +\d{4}-\d\d-\d\d\n`, plugin(t, "list", "-o=wide").output)
	}
	command := fmt.Sprintf("kubectl credentials switch %[1]s.blue %[1]s.green --to-secret %[1]s-db --target-namespace %s --restart auto -n %s\n", r.name, r.clientNamespace, namespace)
	for _, verb := range []string{"mint", "revoke", "rotate"} {
		output := plugin(t, verb, r.name+".blue", "--dry-run=server").require(t, 0, "locks out its clients").require(t, 0, command).output
		assert.Equal(t, verb == "rotate", strings.Contains(output, "alias of mint"))
	}
	plugin(t, "mint", r.name+".blue", "--yes", "--unless-switched").require(t, 5, "--target-namespace "+r.clientNamespace)
}
