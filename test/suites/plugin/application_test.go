package plugin

import (
	"context"
	"crypto/sha256"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"

	"github.com/mintlog/mintlog/test/framework/sandbox"
)

type login struct{ username, password string }

// An application is a database with the logins blue and green, a Secret that holds blue, and a Deployment with one pod.
//
// The sandbox has no kubelet and no database operator, so the application simulates both. They are as slow as possible:
// each takes a step only after the plugin has polled it. test/suites/cluster runs the real ones.
type application struct {
	t    *testing.T
	ctx  context.Context
	kube kubernetes.Interface
	name string

	// The Secret and the Deployment are here.
	clients         kubernetes.Interface
	clientNamespace string

	mu                        sync.Mutex
	changed                   bool              // an account has changed since the engine's last step
	engine                    map[string]string // applied hashes by username
	pods                      map[string]login  // the login that each running pod started with
	terminating               bool              // the old pods have been listed once
	engineStuck, rolloutFails bool
	unavailable               func(*http.Request) bool // selects requests that get a 503
}

var applications atomic.Int64

func newApplication(t *testing.T) *application {
	t.Helper()
	short := fmt.Sprint("a", applications.Add(1))
	a := &application{t: t, ctx: t.Context(), kube: cluster.Kubernetes(sandbox.ClusterAdmin, 0), name: "db-" + short, engine: map[string]string{}, pods: map[string]login{}}
	a.clients, a.clientNamespace = a.kube, namespace
	_, err := cluster.InstallRelease(a.ctx, namespace, "DB", short, sandbox.Values("blue", "green"))
	require.NoError(t, err)
	cronJob := example(t, "cronjob.yaml", "orders")
	require.NoError(t, cluster.ApplyManifest(a.ctx, namespace, []byte(strings.ReplaceAll(string(cronJob)+`---
apiVersion: apps/v1
kind: Deployment
metadata: {name: orders}
spec:
  selector: {matchLabels: {app: orders}}
  template:
    metadata: {labels: {app: orders}}
    spec: {containers: [{name: app, image: app, envFrom: [{secretRef: {name: orders-db}}]}]}
`, "orders", a.name))))
	require.NoError(t, cluster.AwaitServed(a.ctx, namespace, []string{a.name + ".blue", a.name + ".green"}))
	_, err = a.kube.CoreV1().Secrets(namespace).Create(a.ctx, &corev1.Secret{
		ObjectMeta: metav1.ObjectMeta{Name: a.name + "-db"},
		StringData: map[string]string{"username": "blue", "password": a.mint("blue").password, "host": "db"},
	}, metav1.CreateOptions{FieldManager: "kubectl-create"})
	require.NoError(t, err)
	a.startPod()
	nextSecond(t) // switch cannot order events within a second, and the Secret and the pod must predate the test
	return a
}

func (a *application) serviceAccount() string {
	return "system:serviceaccount:" + namespace + ":" + a.name + "-rotation"
}

// mint changes a password outside a switch.
func (a *application) mint(username string) login {
	minted, err := cluster.Mint(a.ctx, sandbox.Call{Person: sandbox.Jane, Path: a.name + "." + username + "/mint"})
	assert.NoError(a.t, err)
	a.applyPasswords()
	return login{username, minted.Password}
}

func (a *application) secret(suffix string) *corev1.Secret {
	secret, err := a.kube.CoreV1().Secrets(namespace).Get(a.ctx, a.name+suffix, metav1.GetOptions{})
	assert.NoError(a.t, err)
	return secret
}

func (a *application) editTarget(edit func(*corev1.Secret)) {
	secret := a.secret("-db")
	edit(secret)
	_, err := a.kube.CoreV1().Secrets(namespace).Update(a.ctx, secret, metav1.UpdateOptions{FieldManager: "kubectl-edit"})
	assert.NoError(a.t, err)
}

func (a *application) target() login {
	secret, err := a.clients.CoreV1().Secrets(a.clientNamespace).Get(a.ctx, a.name+"-db", metav1.GetOptions{})
	if apierrors.IsNotFound(err) {
		return login{}
	}
	assert.NoError(a.t, err)
	data := secret.Data
	return login{string(data["username"]), string(data["password"])}
}

func (l login) hash() string { return fmt.Sprintf("%x", sha256.Sum256([]byte(l.password))) }

// works reports whether the engine accepts a login now and after its next step.
func (a *application) works(l login) bool {
	return a.engine[l.username] == l.hash() && string(a.secret("." + l.username + ".account").Data["password"]) == l.hash()
}

// lockedOut returns the clients whose password does not work: the target Secret and the running pods.
func (a *application) lockedOut() []string {
	clients := maps.Clone(a.pods)
	clients["the target Secret"] = a.target()
	var names []string
	for name, l := range clients {
		if !a.works(l) {
			names = append(names, name)
		}
	}
	return names
}

func (a *application) applyPasswords() {
	status, roles := object{}, []any{}
	for _, username := range []string{"blue", "green"} {
		account := a.secret("." + username + ".account")
		a.engine[username] = string(account.Data["password"])
		status[username] = object{"resourceVersion": account.ResourceVersion}
		roles = append(roles, object{"name": username, "passwordSecret": object{"name": account.Name}})
	}
	_, err := cluster.Apply(a.ctx, namespace, object{
		"apiVersion": "postgresql.cnpg.io/v1", "kind": "Cluster", "metadata": object{"name": a.name},
		"spec":   object{"managed": object{"roles": roles}},
		"status": object{"managedRolesStatus": object{"passwordStatus": status}},
	})
	assert.NoError(a.t, err)
	a.changed = false
}

func (a *application) deployment() *appsv1.Deployment {
	d, err := a.clients.AppsV1().Deployments(a.clientNamespace).Get(a.ctx, a.name, metav1.GetOptions{})
	assert.NoError(a.t, err)
	return d
}

// startPod starts a pod for the current template and reports the rollout as complete, while the old pod still runs.
func (a *application) startPod() {
	d := a.deployment()
	name := fmt.Sprint(a.name, "-", d.Generation)
	if _, running := a.pods[name]; running {
		return
	}
	d.Status = appsv1.DeploymentStatus{ObservedGeneration: d.Generation, Replicas: 1, UpdatedReplicas: 1, ReadyReplicas: 1, AvailableReplicas: 1}
	if a.rolloutFails {
		d.Status.Conditions = []appsv1.DeploymentCondition{{Type: appsv1.DeploymentProgressing, Status: corev1.ConditionFalse, Reason: "ProgressDeadlineExceeded"}}
	} else {
		pod := &corev1.Pod{ObjectMeta: d.Spec.Template.ObjectMeta, Spec: d.Spec.Template.Spec}
		pod.Name = name
		pod.OwnerReferences = []metav1.OwnerReference{*metav1.NewControllerRef(d, appsv1.SchemeGroupVersion.WithKind("Deployment"))}
		_, err := a.clients.CoreV1().Pods(a.clientNamespace).Create(a.ctx, pod, metav1.CreateOptions{})
		assert.NoError(a.t, err)
		a.pods[name] = a.target()
	}
	_, err := a.clients.AppsV1().Deployments(a.clientNamespace).UpdateStatus(a.ctx, d, metav1.UpdateOptions{})
	assert.NoError(a.t, err)
}

// stopOldPods takes two steps, so that a switch which lists the pods but does not wait locks one out.
func (a *application) stopOldPods() {
	if a.terminating = !a.terminating; a.terminating {
		return
	}
	newest := fmt.Sprint(a.name, "-", a.deployment().Status.ObservedGeneration)
	for name := range a.pods {
		if name != newest {
			assert.NoError(a.t, a.clients.CoreV1().Pods(a.clientNamespace).Delete(a.ctx, name, metav1.DeleteOptions{}))
			delete(a.pods, name)
		}
	}
}

func isWrite(r *http.Request) bool { return r.Method != http.MethodGet && !r.URL.Query().Has("dryRun") }

// serve forwards one request. A write must not lock anyone out; a read advances the simulation.
func (a *application) serve(upstream http.Handler, r *http.Request) *httptest.ResponseRecorder {
	a.mu.Lock()
	defer a.mu.Unlock()
	response := httptest.NewRecorder()
	if a.unavailable != nil && a.unavailable(r) {
		response.WriteHeader(http.StatusServiceUnavailable)
		return response
	}
	credentials := strings.Contains(r.URL.Path, "/credentials/")
	if isWrite(r) {
		before := a.lockedOut()
		upstream.ServeHTTP(response, r)
		assert.Subset(a.t, before, a.lockedOut(), "locked out by %s %s", r.Method, r.URL.Path)
		a.changed = a.changed || credentials
		return response
	}
	upstream.ServeHTTP(response, r)
	switch {
	case credentials && a.changed && !a.engineStuck:
		a.applyPasswords()
	case strings.Contains(r.URL.Path, "/deployments/"):
		a.startPod()
	case strings.HasSuffix(r.URL.Path, "/pods") && len(a.pods) > 1:
		a.stopOldPods()
	}
	return response
}

type result struct {
	code   int // -1 if killed
	output string
	writes int64
}

// A hook runs after the server has handled the nth request and before the plugin receives the response.
type hook func(n int, r *http.Request, kill func())

// run is the CronJob's switch with further flags.
func (a *application) run(after hook, flags ...string) result {
	return a.runWithoutRestart(after, append(flags, "--restart=deploy/"+a.name)...)
}

// runWithoutRestart runs the plugin binary through a proxy, with the permissions of the CronJob example.
func (a *application) runWithoutRestart(after hook, flags ...string) result {
	config := cluster.RESTConfig(sandbox.ClusterAdmin, 0)
	config.Impersonate.UserName = a.serviceAccount()
	server, err := url.Parse(config.Host)
	assert.NoError(a.t, err)
	upstream := httputil.NewSingleHostReverseProxy(server)
	upstream.Transport, err = rest.TransportFor(config)
	assert.NoError(a.t, err)

	ctx, sigkill := context.WithCancel(a.ctx)
	defer sigkill()
	exited := make(chan struct{})
	var requests, writes atomic.Int64
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		response := a.serve(upstream, r)
		if isWrite(r) {
			writes.Add(1)
		}
		if after != nil {
			after(int(requests.Add(1)), r, func() { sigkill(); <-exited })
		}
		maps.Copy(w.Header(), response.Header())
		w.WriteHeader(response.Code)
		_, _ = response.Body.WriteTo(w)
	}))
	defer proxy.Close()
	command := cluster.Command(ctx, sandbox.Jane, "kubectl-credentials",
		append([]string{"switch", a.name + ".blue", a.name + ".green", "--to-secret=" + a.name + "-db", "--timeout=3m", "--server=" + proxy.URL}, flags...)...)
	output, _ := command.CombinedOutput()
	close(exited)
	return result{command.ProcessState.ExitCode(), string(output), writes.Load()}
}

func (r result) require(t *testing.T, code int, message string) result {
	t.Helper()
	require.Equal(t, code, r.code, r.output)
	require.Contains(t, r.output, message)
	return r
}

// assertSwitched checks the end state of a complete switch.
func (a *application) assertSwitched(old login) {
	a.t.Helper()
	assert.Empty(a.t, a.lockedOut())
	assert.Len(a.t, a.pods, 1)
	assert.False(a.t, a.engine[old.username] == old.hash(), "the old password still works")
}
