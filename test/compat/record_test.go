//go:build record

package compat_test

import (
	"archive/zip"
	"context"
	"errors"
	"flag"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/nats-io/nats.go/jetstream"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"

	"github.com/mintlog/mintlog/mint/api/v1alpha1"
	"github.com/mintlog/mintlog/store/ledger"
	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/sandbox/process"
	"github.com/mintlog/mintlog/test/framework/victorialogs"
	"github.com/mintlog/mintlog/test/framework/wait"
)

var releases = flag.String("releases", "", "VERSION=BINARY of the release to record; more, separated by commas, then run on its data in turn")

const (
	withoutPolicies = "--admission-policies=warn"
	// A release offers no signal for these, so the recorder outwaits its timers.
	heartbeatAndSealsWritten = 35 * time.Second
	probeOverdue             = 2 * time.Minute
	receivedEventsProjected  = 65 * time.Second
)

// TestRecord writes testdata/<release>/stored.zip with a release's own binary. See README.md.
func TestRecord(t *testing.T) {
	chain := strings.Split(*releases, ",")
	name, binary, ok := strings.Cut(chain[0], "=")
	require.True(t, ok, "-releases is required")
	i := newRecorder(t)
	release := i.start(binary, withoutPolicies)
	i.changePasswords()
	if atLeast(name, "0.3.0") {
		i.interruptSwitch(filepath.Join(filepath.Dir(binary), "kubectl-credentials"))
		i.sendVariedRequests()
	}
	if atLeast(name, "0.4.0") {
		i.enrollByName(binary)
		i.awaitChangeRowsAnnounced()
	}
	i.loseLog(release)
	i.sendWebhookBatch()
	i.change(sandbox.Call{Person: sandbox.Jane, Path: unread + "/mint"})
	time.Sleep(heartbeatAndSealsWritten)
	if atLeast(name, "0.4.0") {
		i.acceptLoss(binary)
	}
	i.write(credentialsFile, i.kubectl(sandbox.Jane, "get credentials -o json"))
	printed, err := i.releaseCommand(binary, "who", "-o", "json").Output()
	require.NoError(t, err)
	i.write(whoFile, printed)
	require.NoError(t, release.Stop())
	i.overwritePassword(sandbox.Ivan, unread)
	wait.True(t, func() bool { return strings.Contains(string(readFile(t, i.path(auditLogFile))), `"ivan"`) })
	i.save(name)

	for _, next := range chain[1:] {
		version, binary, _ := strings.Cut(next, "=")
		release = i.start(binary, withoutPolicies)
		require.NoError(t, i.LayAPI(t.Context()))
		i.kubectl(sandbox.TenantRoot, "label secret "+patched+".account "+restored+".account upgraded-to-"+version+"=true")
		time.Sleep(receivedEventsProjected)
		require.NoError(t, release.Stop())
		name += "-then-" + version
		i.save(name)
	}
}

func newRecorder(t *testing.T) *installation {
	i := newInstallation(t, sandbox.Open(t, sandbox.Options{Apiservers: 1}))
	i.kubectl(sandbox.ClusterAdmin, "delete validatingadmissionpolicybindings --all")
	// Each release needs different RBAC, so its ServiceAccounts get everything too.
	i.kubectl(sandbox.ClusterAdmin, "create clusterrolebinding writers --clusterrole=cluster-admin --user=ivan --user=olga --user=root --group=system:serviceaccounts:mintlog")
	// The release reads a copy of the log, which can be emptied while kube-apiserver runs.
	tail, err := i.Run(t.Context(), "tail", "/bin/sh", "-c", `exec tail -n0 -F "$0" >>"$1"`, i.AuditLog(0), i.path(auditLogFile))
	require.NoError(t, err)
	t.Cleanup(tail.Kill)
	return i
}

const ordersDeployment = `
apiVersion: apps/v1
kind: Deployment
metadata: {name: orders}
spec:
  selector: {matchLabels: {app: orders}}
  template:
    metadata: {labels: {app: orders}}
    spec: {containers: [{name: app, image: app, envFrom: [{secretRef: {name: orders-db}}]}]}
`

// interruptSwitch leaves a switch waiting for a rollout, which never happens in a cluster without nodes.
func (i *installation) interruptSwitch(plugin string) {
	t, ctx := i.t, i.t.Context()
	_, err := i.ApplyAccountSet(ctx, sandbox.TenantAcme, "Postgres", "orders", "blue", "green")
	require.NoError(t, err)
	require.NoError(t, i.ApplyManifest(ctx, sandbox.TenantAcme, []byte(ordersDeployment)))
	arguments := []string{"switch", "-n", sandbox.TenantAcme, blue, green, "--to-secret=orders-db", "--settle=1ms"}
	printed, err := i.releaseCommand(plugin, arguments...).CombinedOutput()
	require.NoError(t, err, "%s", printed)
	require.NoError(t, i.Sync(ctx))
	second := i.releaseCommand(plugin, append(arguments, "--restart=deploy/orders")...)
	require.NoError(t, second.Start())
	wait.True(t, func() bool {
		return strings.Contains(string(i.kubectl(sandbox.ClusterAdmin, "get deploy orders -o json")), "switch.mintlog.github.io")
	})
	require.NoError(t, second.Process.Kill())
	require.Error(t, second.Wait())
}

// enrollByName leaves one login minted and one MintRequired.
func (i *installation) enrollByName(binary string) {
	t, ctx := i.t, i.t.Context()
	i.kubectl(sandbox.ClusterAdmin, "create namespace "+namedNamespace)
	printed, err := i.releaseCommand(binary, "enroll", namedNamespace, "--accounts="+named+","+mintRequired).CombinedOutput()
	require.NoError(t, err, "%s", printed)
	credentials, err := i.ApplyAccountSet(ctx, namedNamespace, "Postgres", "orders", "app", "reports")
	require.NoError(t, err)
	for _, credential := range credentials {
		status, err := i.Mint(ctx, sandbox.Call{Person: sandbox.Olga, Namespace: namedNamespace, Path: credential + "/mint"})
		require.NoError(t, err)
		require.NoError(t, i.AwaitNamed(ctx, sandbox.Call{Person: sandbox.Olga, Namespace: namedNamespace, Path: credential}, status.ID, sandbox.Olga))
	}
	i.kubectl(sandbox.Ivan, "delete secret "+mintRequired+".account --namespace="+namedNamespace)
	i.awaitNamedReason("MintRequired")
}

// awaitChangeRowsAnnounced waits until verify requires a row for every change so far. That takes the attribution deadline.
func (i *installation) awaitChangeRowsAnnounced() {
	now := time.Now()
	i.change(sandbox.Call{Person: sandbox.Jane, Path: minted + "/revoke"}) // the announcement ends at the newest batch
	require.EventuallyWithT(i.t, func(t *assert.CollectT) {
		announced := i.kubectl(sandbox.ClusterAdmin, "get configmap mintlog-seals --namespace="+sandbox.Namespace+` -o jsonpath={.data.change-rows\.json}`)
		assert.True(t, parse[struct{ Until time.Time }](i.t, announced).Until.After(now), "announced: %s", announced)
	}, patience, pollInterval)
}

// loseLog causes a gap.
func (i *installation) loseLog(server *process.Process) {
	require.NoError(i.t, server.Stop())
	require.NoError(i.t, os.Truncate(i.path(auditLogFile), 0))
	require.NoError(i.t, i.RestartAll(i.t.Context(), server))
}

// acceptLoss accepts the gaps of loseLog.
func (i *installation) acceptLoss(binary string) {
	require.EventuallyWithT(i.t, func(t *assert.CollectT) {
		listed, err := i.releaseCommand(binary, "gaps", "-o", "json").Output()
		require.NoError(t, err)
		require.NotEmpty(t, listed)
		for line := range strings.Lines(string(listed)) {
			printed, err := i.releaseCommand(binary, "gaps", "accept", parse[struct{ ID string }](i.t, []byte(line)).ID, "--reason="+acceptedReason).CombinedOutput()
			require.NoError(t, err, "%s", printed)
		}
	}, patience, pollInterval)
}

func (i *installation) changePasswords() {
	t, ctx := i.t, i.t.Context()
	require.NoError(t, i.LayAPI(ctx))
	require.NoError(t, i.LayKind(ctx))
	_, err := i.LayApplication(ctx, sandbox.TenantAcme, "orders", "minted", "patched", "restored", "unread")
	require.NoError(t, err)
	i.change(sandbox.Call{Person: sandbox.Jane, Path: minted + "/mint"})
	i.change(sandbox.Call{Person: sandbox.TenantRoot, As: sandbox.Jane, Path: minted + "/mint"})
	i.change(sandbox.Call{Person: sandbox.Jane, Path: minted + "/revoke"})
	i.overwritePassword(sandbox.Ivan, patched)
	i.overwritePassword(sandbox.Olga, patched)
	i.change(sandbox.Call{Person: sandbox.Jane, Path: restored + "/mint"})
	backup, err := i.Kubernetes(sandbox.ClusterAdmin, 0).CoreV1().Secrets(sandbox.TenantAcme).Get(ctx, restored+".account", metav1.GetOptions{})
	require.NoError(t, err)
	time.Sleep(ledger.ClockSkew) // a mint closer to the account's creation is never reported as Uncommitted
	i.change(sandbox.Call{Person: sandbox.Jane, Path: restored + "/mint"})
	require.NoError(t, i.PutBack(ctx, backup))
	wait.True(t, func() bool {
		shown, err := i.View(ctx, sandbox.Call{Person: sandbox.Jane, Path: restored})
		return err == nil && slices.ContainsFunc(shown.Status.Findings, func(f v1alpha1.Finding) bool { return f.Type == "Restored" })
	})
}

// sendVariedRequests archives a denied request and one by a pod, so that who prints the fields that those have.
func (i *installation) sendVariedRequests() {
	t, ctx := i.t, i.t.Context()
	denied, err := i.Do(ctx, sandbox.Call{Person: sandbox.Jane, Namespace: sandbox.TenantBeta, Path: minted + "/mint"})
	require.NoError(t, err)
	require.Equal(t, http.StatusForbidden, denied.Code)
	i.kubectl(sandbox.ClusterAdmin, `run job --image=job --overrides={"spec":{"nodeName":"worker","serviceAccountName":"tenant-acme"}}`)
	i.kubectl(sandbox.ClusterAdmin, "create rolebinding job --clusterrole=cluster-admin --serviceaccount=tenant-acme:tenant-acme")
	require.NoError(t, i.Sync(ctx))
	pod := rest.AnonymousClientConfig(i.RESTConfig(sandbox.Ivan, 0))
	pod.BearerToken = strings.TrimSpace(string(i.kubectl(sandbox.ClusterAdmin, "create token tenant-acme --bound-object-kind=Pod --bound-object-name=job")))
	status, err := i.Mint(ctx, sandbox.Call{Config: pod, Path: minted + "/revoke"})
	require.NoError(t, err)
	require.NoError(t, i.AwaitNamed(ctx, sandbox.Call{Person: sandbox.Jane, Path: minted}, status.ID, "system:serviceaccount:tenant-acme:tenant-acme"))
}

func (i *installation) change(call sandbox.Call) {
	status, err := i.Mint(i.t.Context(), call)
	require.NoError(i.t, err)
	require.NoError(i.t, i.AwaitNamed(i.t.Context(), sandbox.Call{Person: sandbox.Jane, Path: filepath.Dir(call.Path)}, status.ID, sandbox.Jane))
}

func (i *installation) overwritePassword(person, credential string) {
	i.kubectl(person, "patch secret "+credential+`.account -p {"stringData":{"password":"set-by-`+person+`"}}`)
}

func (i *installation) sendWebhookBatch() {
	config, err := clientcmd.BuildConfigFromFlags("", i.webhook.Kubeconfig)
	require.NoError(i.t, err)
	client, err := rest.HTTPClientFor(config)
	require.NoError(i.t, err)
	post(i.t, client, config.Host, []byte(`{"kind":"EventList","apiVersion":"audit.k8s.io/v1","items":[]}`))
}

func (i *installation) write(name string, content []byte) {
	require.NoError(i.t, os.WriteFile(i.path(name), content, 0o600))
}

// savedObjects matches KIND/NAME.
var savedObjects = regexp.MustCompile(`orders|^ConfigMap/mintlog-|^Role(Binding)?/mintlog-named|^Namespace/` + namedNamespace + `$`)

func (i *installation) saveObjectsAndRows() {
	t := i.t
	var objects []*unstructured.Unstructured
	listed := i.kubectl(sandbox.ClusterAdmin, "get -A -o json --show-managed-fields namespaces,helmreleases,accountsets,deployments,secrets,roles,rolebindings,configmaps")
	for _, object := range parse[struct{ Items []*unstructured.Unstructured }](t, listed).Items {
		if savedObjects.MatchString(object.GetKind() + "/" + object.GetName()) {
			objects = append(objects, object)
		}
	}
	i.write(objectsFile, encode(t, objects))
	i.write(rowsFile, []byte(victorialogs.Ask(t, i.VictoriaLogsURL(), "*")))
}

func (i *installation) save(name string) {
	t := i.t
	i.saveObjectsAndRows()
	withBuckets(t, i.directory, func(ctx context.Context, js jetstream.JetStream, bucket jetstream.Stream) {
		config := bucket.CachedInfo().Config
		config.MaxAge = 0 // or the values would be gone before unpack could refresh them
		_, err := js.UpdateStream(ctx, config)
		require.NoError(t, err)
		if gaps, err := bucket.GetLastMsgForSubject(ctx, "$KV.mintlog_gaps.gaps"); err == nil {
			i.write(gapsFile, gaps.Data)
		}
	})
	i.pack(filepath.Join("testdata", name, "stored.zip"))
}

func (i *installation) pack(fixture string) {
	t := i.t
	require.NoError(t, os.MkdirAll(filepath.Dir(fixture), 0o755))
	file, err := os.Create(fixture)
	require.NoError(t, err)
	archive := zip.NewWriter(file)
	require.NoError(t, errors.Join(archive.AddFS(os.DirFS(i.directory)), archive.Close(), file.Close()))
}
