package compat_test

import (
	"archive/zip"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
	"github.com/stretchr/testify/require"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/version"
	"k8s.io/client-go/rest"

	"github.com/mintlog/mintlog/test/framework/natsserver"
	"github.com/mintlog/mintlog/test/framework/need"
	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/sandbox/process"
)

// The contents of a fixture, testdata/<release>/stored.zip.
const (
	stateDirectory  = "state"            // streams, evidence, heartbeat, checkpoint and a throwaway signing key
	auditLogFile    = "audit.log"        // the log that the checkpoint points into; earlier events have rotated away
	objectsFile     = "objects.json"     // Secrets, grants, applications, a Deployment, a Namespace and mintlog's ConfigMaps
	rowsFile        = "rows.jsonl"       // everything in VictoriaLogs
	credentialsFile = "credentials.json" // what the release's API showed
	whoFile         = "who.jsonl"        // what its "who -o json" printed
	gapsFile        = "gaps.json"        // the gaps that it had recorded
)

// The accounts in a fixture.
const (
	minted   = "postgres-orders.minted"   // minted by jane and by root as jane, then revoked
	patched  = "postgres-orders.patched"  // password overwritten by ivan, then by olga
	restored = "postgres-orders.restored" // restored from a backup that lacks its last mint
	unread   = "postgres-orders.unread"   // overwritten by ivan after the release had stopped

	// Since 0.3.0: an AccountSet whose switch from blue to green has written the target Secret and awaits the rollout.
	blue, green = "orders.blue", "orders.green"

	// Since 0.4.0: an AccountSet in a namespace that is enrolled by name. olga minted both logins.
	namedNamespace = "shop"
	named          = "orders.app"
	mintRequired   = "orders.reports" // its Secret was deleted after the mint
)

// acceptedReason is why the fixture's gap was accepted, since 0.4.0.
const acceptedReason = "the node lost its disk"

// atLeast reports whether the release that first wrote a fixture is the given one or later.
func atLeast(fixture, release string) bool {
	return version.MustParseGeneric(fixture).AtLeast(version.MustParseGeneric(release))
}

// An installation is "mintlog all" with its files in one directory.
type installation struct {
	*sandbox.Sandbox
	t         *testing.T
	directory string
	webhook   *sandbox.AuditWebhook
}

func newInstallation(t *testing.T, s *sandbox.Sandbox) *installation {
	webhook, err := sandbox.NewAuditWebhook(t.TempDir())
	require.NoError(t, err)
	return &installation{Sandbox: s, t: t, directory: t.TempDir(), webhook: webhook}
}

func (i *installation) path(name string) string { return filepath.Join(i.directory, name) }

// start runs a binary with flags that every release has, and returns when its mint server is ready.
func (i *installation) start(binary string, more ...string) *process.Process {
	arguments := slices.DeleteFunc(i.AllArguments(), func(argument string) bool {
		return strings.HasPrefix(argument, "--audit-log=") || strings.HasPrefix(argument, "--accounts-removal-delay=")
	})
	arguments = append(arguments, "--state="+i.path(stateDirectory), "--audit-log="+i.path(auditLogFile))
	if i.webhook != nil {
		for _, flag := range i.webhook.Flags() {
			arguments = append(arguments, "--webhook-"+strings.TrimPrefix(flag, "--"))
		}
	}
	client, err := rest.HTTPClientFor(rest.AnonymousClientConfig(i.RESTConfig(sandbox.ClusterAdmin, 0)))
	require.NoError(i.t, err)
	started, err := i.RunWith(i.t.Context(), process.Options{
		Name: "mintlog", Path: binary, Arguments: append(arguments, more...), Ready: process.Answers(client, "https://"+i.MintAddress()+"/readyz"),
	})
	require.NoError(i.t, err)
	i.t.Cleanup(started.Kill)
	return started
}

// kubectl runs in tenant-acme, unless the line names another namespace.
func (i *installation) kubectl(person, line string) []byte {
	out, err := i.Output(i.t.Context(), person, "kubectl", strings.Fields("--namespace="+sandbox.TenantAcme+" "+line)...)
	require.NoError(i.t, err)
	return []byte(out)
}

func (i *installation) releaseCommand(binary string, arguments ...string) *exec.Cmd {
	command := exec.CommandContext(i.t.Context(), binary, arguments...)
	command.Env = i.Environment(sandbox.ClusterAdmin)
	return command
}

// plugin is the path of the current kubectl-credentials.
func (i *installation) plugin() string { return need.Program(i.t, "kubectl-credentials") }

func post(t *testing.T, client *http.Client, url string, body []byte) {
	t.Helper()
	response, err := client.Post(url, "application/json", bytes.NewReader(body))
	require.NoError(t, err)
	require.NoError(t, response.Body.Close())
	require.Equal(t, http.StatusOK, response.StatusCode, url)
}

func encode(t *testing.T, value any) []byte {
	text, err := json.Marshal(value)
	require.NoError(t, err)
	return text
}

// withBuckets serves a stopped installation's stream directory and calls use with each key-value bucket.
func withBuckets(t *testing.T, directory string, use func(context.Context, jetstream.JetStream, jetstream.Stream)) {
	need.Program(t, "nats-server")
	store := filepath.Join(directory, stateDirectory, "stream")
	server, err := natsserver.Run(t.Context(), "nats-server", store)
	require.NoError(t, err)
	defer server.Kill()
	connection, err := nats.Connect(server.URL())
	require.NoError(t, err)
	defer connection.Close()
	js, err := jetstream.New(connection)
	require.NoError(t, err)
	for _, name := range []string{"KV_mintlog_evidence", "KV_mintlog_gaps"} {
		bucket, err := js.Stream(t.Context(), name)
		require.NoError(t, err)
		use(t.Context(), js, bucket)
	}
	require.NoError(t, errors.Join(server.Stop(), os.Remove(filepath.Join(store, "log")), os.Remove(filepath.Join(store, "server.conf"))))
}

func (i *installation) extract(fixture string) {
	archive, err := zip.OpenReader(fixture)
	require.NoError(i.t, err)
	require.NoError(i.t, errors.Join(os.CopyFS(i.directory, archive), archive.Close()))
}

// unpack extracts a fixture. Two things are adjusted: the log's path in the checkpoint, and the age of the buckets' values,
// which are stored again byte for byte so that the fixture does not expire after 400 days.
func (i *installation) unpack(fixture string) {
	t := i.t
	i.extract(fixture)

	checkpoint := i.path(stateDirectory + "/ingest.json")
	text := readFile(t, checkpoint)
	for recorded := range parse[struct{ Logs map[string]any }](t, text).Logs {
		text = bytes.ReplaceAll(text, []byte(recorded), []byte(i.path(auditLogFile)))
	}
	require.NoError(t, os.WriteFile(checkpoint, text, 0o600))

	withBuckets(t, i.directory, func(ctx context.Context, js jetstream.JetStream, bucket jetstream.Stream) {
		info, err := bucket.Info(ctx, jetstream.WithSubjectFilter(">"))
		require.NoError(t, err)
		for subject := range info.State.Subjects {
			message, err := bucket.GetLastMsgForSubject(ctx, subject)
			require.NoError(t, err)
			_, err = js.Publish(ctx, subject, message.Data)
			require.NoError(t, err)
		}
	})
}

// restoreObjects writes the fixture's objects to etcd directly, because the API would give them new UIDs.
func (i *installation) restoreObjects() {
	for _, object := range parse[[]*unstructured.Unstructured](i.t, readFile(i.t, i.path(objectsFile))) {
		resource := strings.ToLower(object.GetKind()) + "s"
		if resource == sandbox.HelmReleases.Resource || resource == sandbox.AccountSets.Resource {
			resource = object.GroupVersionKind().Group + "/" + resource
		}
		object.SetResourceVersion("")
		key := path.Join("/registry", resource, object.GetNamespace(), object.GetName())
		post(i.t, http.DefaultClient, i.EtcdURL()+"/v3/kv/put", encode(i.t, map[string][]byte{"key": []byte(key), "value": encode(i.t, object)}))
	}
}
