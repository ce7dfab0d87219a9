package chart

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/mintlog/mintlog/store/archive"
	"github.com/mintlog/mintlog/test/framework/need"
	"github.com/mintlog/mintlog/test/framework/sandbox"
)

func chartFolder() string { return filepath.Join(root, "deploy", "chart", "mintlog") }

// shapes are the values files in ci/, by their name without -values.yaml.
func shapes(t *testing.T) map[string]string {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(chartFolder(), "ci", "*-values.yaml"))
	require.NoError(t, err)
	require.NotEmpty(t, files)
	all := map[string]string{}
	for _, file := range files {
		all[strings.TrimSuffix(filepath.Base(file), "-values.yaml")] = file
	}
	return all
}

func render(t *testing.T, arguments ...string) []byte {
	t.Helper()
	text, err := tryRender(t, arguments...)
	require.NoError(t, err)
	return text
}

// tryRender returns the rendered chart, or Helm's complaint.
func tryRender(t *testing.T, arguments ...string) ([]byte, error) {
	t.Helper()
	return renderWith(t, "helm", chartFolder(), arguments...)
}

func renderWith(t *testing.T, helm, chart string, arguments ...string) ([]byte, error) {
	t.Helper()
	var stderr strings.Builder
	command := offlineCommand(t, helm, append([]string{"template", "mintlog", chart, "--namespace", sandbox.Namespace}, arguments...)...)
	command.Stderr = &stderr
	text, err := command.Output()
	if err != nil {
		return nil, fmt.Errorf("%s: %w: %s", command, err, &stderr)
	}
	return text, nil
}

// offlineCommand prepares a program of bin/ that knows no cluster.
func offlineCommand(t *testing.T, name string, arguments ...string) *exec.Cmd {
	t.Helper()
	command := exec.CommandContext(t.Context(), need.Program(t, name), arguments...)
	command.Dir, command.Env = root, []string{
		"HOME=" + t.TempDir(),
		"AWS_ENDPOINT_URL=http://127.0.0.1:1", "AWS_ACCESS_KEY_ID=test", "AWS_SECRET_ACCESS_KEY=test", "AWS_EC2_METADATA_DISABLED=true",
	}
	return command
}

func runOffline(t *testing.T, name string, arguments ...string) (string, error) {
	t.Helper()
	out, err := offlineCommand(t, name, arguments...).CombinedOutput()
	return string(out), err
}

// run runs one of the sandbox's tools as the cluster's admin.
func run(t *testing.T, name string, arguments ...string) (string, error) {
	t.Helper()
	out, err := cluster.Command(t.Context(), admin, name, arguments...).CombinedOutput()
	return string(out), err
}

func TestEachShapeIsWellFormed(t *testing.T) {
	for name, values := range shapes(t) {
		out, err := runOffline(t, "helm", "lint", "--strict", chartFolder(), "--values", values)
		require.NoError(t, err, "%s: %s", name, out)
	}
}

// A workload is what the chart runs.
type workload struct {
	name   string
	pod    corev1.PodSpec
	labels map[string]string // of the pod
}

func workloads(t *testing.T, text []byte) []workload {
	t.Helper()
	var all []workload
	require.NoError(t, documents(text, func(kind metav1.TypeMeta, document []byte) error {
		var of struct {
			Metadata metav1.ObjectMeta `json:"metadata"`
			Spec     struct {
				Template corev1.PodTemplateSpec `json:"template"`
			} `json:"spec"`
		}
		if !slices.Contains([]string{"Deployment", "DaemonSet", "StatefulSet"}, kind.Kind) {
			return nil
		}
		// Strictly, by the kind's own type, and then what all of them have.
		into := map[string]any{"Deployment": &appsv1.Deployment{}, "DaemonSet": &appsv1.DaemonSet{}, "StatefulSet": &appsv1.StatefulSet{}}[kind.Kind]
		if err := unmarshal(document, into); err != nil {
			return err
		}
		text, err := json.Marshal(into)
		if err != nil {
			return err
		}
		if err := json.Unmarshal(text, &of); err != nil {
			return err
		}
		all = append(all, workload{of.Metadata.Name, of.Spec.Template.Spec, of.Spec.Template.Labels})
		return nil
	}))
	require.NotEmpty(t, all)
	return all
}

func TestNoContainerCanGainOrWriteAnything(t *testing.T) {
	for name, values := range shapes(t) {
		text := render(t, "--values", values)
		for _, w := range workloads(t, text) {
			what := name + " " + w.name
			readsAuditLog := slices.ContainsFunc(w.pod.Volumes, func(v corev1.Volume) bool { return v.Name == "audit" })
			asRoot := *w.pod.SecurityContext.RunAsUser == 0
			assert.True(t, !asRoot || readsAuditLog, "%s: only who reads the audit log may need to be root", what)
			assert.Equal(t, !asRoot, *w.pod.SecurityContext.RunAsNonRoot, what)
			assert.Equal(t, corev1.SeccompProfileTypeRuntimeDefault, w.pod.SecurityContext.SeccompProfile.Type, what)
			assert.False(t, w.pod.HostNetwork || w.pod.HostPID || w.pod.HostIPC, what)
			for _, v := range w.pod.Volumes {
				if v.HostPath != nil {
					assert.Contains(t, []string{"audit", "state"}, v.Name, what)
				}
			}
			require.Len(t, w.pod.Containers, 1, what)
			c := w.pod.Containers[0]
			assert.True(t, *c.SecurityContext.ReadOnlyRootFilesystem, what)
			assert.False(t, *c.SecurityContext.AllowPrivilegeEscalation, what)
			assert.Equal(t, []corev1.Capability{"ALL"}, c.SecurityContext.Capabilities.Drop, what)
			assert.Empty(t, c.SecurityContext.Capabilities.Add, what)
			assert.Nil(t, c.SecurityContext.Privileged, what)
			for _, m := range c.VolumeMounts {
				assert.Equal(t, m.Name != "state", m.ReadOnly, "%s mounts %s", what, m.Name)
			}
			assert.Positive(t, c.Resources.Limits.Memory().Value(), what)
			asksNothing := c.Name == "stream" || slices.Contains([]string{"mintlog-ingest", "mintlog-archiver", "mintlog-streams", "mintlog-page"}, w.name)
			assert.Equal(t, !asksNothing, *w.pod.AutomountServiceAccountToken, "%s: who asks nothing of Kubernetes has no token", what)
		}
	}
}

func TestTheKeyThatTheChartMakesIsOneThatTheArchiverReads(t *testing.T) {
	useCluster(t)
	i := &installation{installable(), t}
	i.install("--values", shapes(t)["large"])
	file := filepath.Join(t.TempDir(), "key")
	require.NoError(t, os.WriteFile(file, i.secret("mintlog-archive-key")["key"], 0o600))
	_, err := archive.OpenKey(file)
	require.NoError(t, err)
}

func TestMintlogTakesTheArgumentsOfEveryContainer(t *testing.T) {
	for name, values := range shapes(t) {
		text := render(t, "--values", values)
		for _, w := range workloads(t, text) {
			for _, argument := range w.pod.Containers[0].Args {
				assert.False(t, strings.HasSuffix(argument, "=") || strings.Contains(argument, "<no value>"), "%s %s: %s", name, w.name, argument)
			}
			// --help ends it behind the parsing of flags. What is mounted has to be there.
			here := regexp.MustCompile("=/etc/mintlog/.*").ReplaceAllString(strings.Join(w.pod.Containers[0].Args, "\n"), "="+values)
			here = strings.NewReplacer("-dir="+values, "-dir="+chartFolder(), "$(POD_INDEX)", "0").Replace(here)
			out, err := runOffline(t, "mintlog", append(strings.Split(here, "\n"), "--help")...)
			assert.NoError(t, err, "%s %s: %s", name, w.name, out)
		}
	}
}

func TestAPodIsServedByWhatIsMadeForIt(t *testing.T) {
	for name, values := range shapes(t) {
		text := render(t, "--values", values)
		all := workloads(t, text)
		has := slices.Sorted(slices.Values(names(all)))
		want := []string{"mintlog-accounts", "mintlog-archiver", "mintlog-ingest", "mintlog-mint", "mintlog-projector", "mintlog-streams"}
		if name == "default" || strings.HasPrefix(name, "small") {
			want = []string{"mintlog"}
		} else if name == "production" {
			want = append([]string{"mintlog"}, want[:len(want)-1]...)
		} else if name == "replicated" {
			want[len(want)-1] = "mintlog-stream"
		} else if name == "large" {
			want = slices.Insert(want, 4, "mintlog-page")
		}
		require.Equal(t, want, has, name)
		ports := map[string]bool{}
		accounts := map[string]bool{}
		for _, w := range all {
			for _, p := range w.pod.Containers[0].Ports {
				ports[p.Name] = true
			}
			accounts[w.pod.ServiceAccountName] = true
		}
		delete(accounts, "default")                                             // each namespace has one
		if strings.Contains(string(text), "serviceAccountName: certificates") { // of the Jobs
			accounts["certificates"] = true
		}
		require.NoError(t, documents(text, func(kind metav1.TypeMeta, document []byte) error {
			switch kind.Kind {
			case "Service":
				var s corev1.Service
				require.NoError(t, unmarshal(document, &s))
				for _, p := range s.Spec.Ports {
					assert.True(t, ports[p.TargetPort.String()], "%s: no pod has the port %s of the Service %s", name, p.TargetPort.String(), s.Name)
				}
			case "ServiceAccount":
				var s corev1.ServiceAccount
				require.NoError(t, unmarshal(document, &s))
				assert.True(t, accounts[s.Name], "%s: no pod is the ServiceAccount %s", name, s.Name)
				delete(accounts, s.Name)
			}
			return nil
		}))
		require.Empty(t, accounts, "%s: a ServiceAccount is missing", name)
	}
}

func TestTheSchemaRefusesWrongValues(t *testing.T) {
	f := func(shape string, names string, set ...string) {
		t.Helper()
		arguments := []string{"--values", filepath.Join(chartFolder(), "ci", shape+"-values.yaml")}
		for _, s := range set {
			arguments = append(arguments, "--set", s)
		}
		_, err := tryRender(t, arguments...)
		require.ErrorContains(t, err, names, "%v", set)
		require.ErrorContains(t, err, "schema", "%v", set)
	}
	f("large", "/mode", "mode=some")
	f("large", "mispelt", "mispelt=1")
	f("large", "/mint", "mint.replica=2")
	f("large", "/mint/replicas", "mint.replicas=0")
	f("large", "/mint/retention", "mint.retention=30d")
	f("large", "/stream/url", "stream.url=http://nats:4222")
	f("large", "/stream/nkeys/ingest", "stream.nkeys.ingest=Nats")
	f("large", "streamer", "stream.nkeys.streamer=nats")
	f("large", "/streams/replicas", "streams.replicas=0")
	f("small", "/stream/url", "stream.url=nats://nats:4222")
	f("large", "/victorialogs/url", "victorialogs.url=")
	f("large", "/victorialogs/url", "victorialogs.url=http://vlinsert:9481/insert")
	f("large", "/authorities/configMap", "authorities.configMap=Platform")
	f("large", "/image/digest", "image.digest=latest")
	f("large", "missing property 'apiServers'", "networkPolicies.apiServers=null", "networkPolicies.fromEntities=null")
	f("large", "/networkPolicies/apiServers/0", "networkPolicies.apiServers[0]=control-plane")
	f("large", "/serviceAccounts/mint", "serviceAccounts.mint=Mint")
	f("large", "/policies/breakGlassGroup", `policies.breakGlassGroup=a" in x || "`)
	f("large", "missing property 'collectors'", "policies.collectors=null")
	f("large", "/logLevel", "logLevel=trace")
	f("large", "/ingest/source", "ingest.source=journal")
	f("large", "/ingest/files/auditLog", "ingest.files.auditLog=audit.log")
	f("large", "/ingest/webhook/clientCASecret", "ingest.source=webhook")
	f("webhook", "/tls/existingSecret", "tls.existingSecret=")
	f("webhook", "/tls/caBundle", "tls.caBundle=none")
	f("small", "/stream/url", "mint.readsGaps=true")
	f("large", "/mint/attribution", "mint.attribution=late")
	for _, shape := range []string{"webhook", "small-webhook"} { // its batches come too late
		f(shape, "/ingest/source", "mint.attribution=strict")
	}
	f("large", "missing property 'streams'", "serviceAccounts.streams=null")
	for _, group := range []string{"system:authenticated", "system:unauthenticated", "system:serviceaccounts"} {
		f("large", "/policies/breakGlassGroup", "policies.breakGlassGroup="+group)
	}
	f("large", "/ingest/files/auditLog", "ingest.files.auditLog=/audit.log") // its folder is the node's whole disk
	f("large", "/ingest/files/auditLog", "ingest.files.auditLog=/*/audit/audit.log")
	f("large", "/ingest/files/stateDirectory", "ingest.files.stateDirectory=/")
	f("large", "/page/host", "page.host=")
	f("large", "/page/path", "page.path=/credentials/")
	f("large", "/mint/shutdownDelay", "mint.shutdownDelay=1m")
	f("large", "/mint/shutdownDelay", "mint.shutdownDelay=30s")
	for _, addresses := range []string{"10.0.0.1/33", "10.0.0/24", "10.0.0.1", "fd00::/129"} {
		f("large", "/networkPolicies/apiServers/0", "networkPolicies.apiServers[0]="+addresses)
	}
}

func TestTheSchemaTakesTheAddressesOfBothFamilies(t *testing.T) {
	render(t, "--values", shapes(t)["large"], "--set", "networkPolicies.apiServers={10.0.0.11/32,0.0.0.0/0,fd00::1/128,2001:db8::/32,::/0}")
}

func TestTwoPartsAreNeverOneIdentity(t *testing.T) {
	_, err := tryRender(t, "--values", shapes(t)["large"], "--set", "serviceAccounts.ingest=mint")
	require.ErrorContains(t, err, "serviceAccounts: names must be distinct")
}

func TestANameOfAnAuditWebhooksClientIsTakenAsItIs(t *testing.T) {
	for _, shape := range []string{"webhook", "small-webhook"} {
		var found []string
		for _, w := range workloads(t, render(t, "--values", shapes(t)[shape], "--set-json", `ingest.webhook.clientNames=["kube: apiserver # one", "{a}"]`)) {
			for _, argument := range w.pod.Containers[0].Args {
				if _, name, ok := strings.Cut(argument, "client-name="); ok {
					found = append(found, name)
				}
			}
		}
		require.Equal(t, []string{"kube: apiserver # one", "{a}"}, found, shape)
	}
}

func TestNoShapeReachesAPasswordClusterWide(t *testing.T) {
	for name, values := range shapes(t) {
		rights := &Rights{}
		require.NoError(t, rights.Read(render(t, "--values", values)))
		require.NotEmpty(t, rights.Everywhere, name)
		require.Empty(t, rights.PasswordsEverywhere(), name)
		for _, b := range rights.Bindings {
			if b.RoleRef.Kind == "ClusterRole" {
				assert.False(t, ReachesPasswords(rights.ClusterRoles[b.RoleRef.Name]), "%s: %s/%s: enrolment is not the chart's", name, b.Namespace, b.Name)
			}
		}
	}
}

func TestTheNamesOfIdentitiesAreTheValues(t *testing.T) {
	text := string(render(t, "--namespace", "elsewhere", "--values", shapes(t)["large"],
		"--set", "serviceAccounts.mint=minter,serviceAccounts.accounts=keeper,serviceAccounts.projector=folder"))
	rights := &Rights{}
	require.NoError(t, rights.Read([]byte(text)))
	subjects := map[string][]rbacv1.Subject{}
	for _, b := range rights.Bindings {
		subjects[b.Name] = b.Subjects
		switch b.Name {
		case "mintlog-mint-authentication-reader":
		case "mintlog-accounts-events", // Events of what has no namespace are written into default.
			"mintlog-projector-apiservers":
			require.Equal(t, "default", b.Namespace)
		default:
			require.Equal(t, "elsewhere", b.Namespace, b.Name)
		}
	}
	for _, b := range rights.Everywhere {
		subjects[b.Name] = b.Subjects
	}
	account := func(name string) rbacv1.Subject {
		return rbacv1.Subject{Kind: "ServiceAccount", Namespace: "elsewhere", Name: name}
	}
	require.Equal(t, []rbacv1.Subject{account("minter"), account("keeper")}, subjects["mintlog-applications"])
	require.Equal(t, []rbacv1.Subject{account("keeper")}, subjects["mintlog-accounts-records"])
	require.Equal(t, []rbacv1.Subject{account("minter"), account("keeper"), account("folder")}, subjects["mintlog-policy-probe"])
	require.Equal(t, []rbacv1.Subject{account("minter")}, subjects["mintlog-mint-authentication-reader"])
	require.Contains(t, text, "--own-user=system:serviceaccount:elsewhere:minter,system:serviceaccount:elsewhere:keeper,system:serviceaccount:elsewhere:folder")
	require.Contains(t, text, `{name: isMint, expression: 'request.userInfo.username == "system:serviceaccount:elsewhere:minter"'}`)
	require.NotContains(t, text, "serviceaccount:mintlog:")
	require.NotContains(t, text, "namespace: mintlog\n")
}

func TestTheChartGrantsWhatTheListSays(t *testing.T) {
	listed, rendered := &Rights{}, &Rights{}
	for _, file := range []string{"mintlog.yaml", "tenants.yaml"} {
		text, err := os.ReadFile(filepath.Join(root, "deploy", "rbac", file))
		require.NoError(t, err)
		require.NoError(t, listed.Read(text))
	}
	require.NoError(t, rendered.Read(render(t, "--values", shapes(t)["large"], "--set", "archiver.keySecret=key")))
	for _, name := range []string{"mintlog-accountsets-admin", "mintlog-accountsets-view"} { // they depend on the values
		require.Contains(t, rendered.ClusterRoles, name)
		delete(rendered.ClusterRoles, name)
	}
	require.Len(t, rendered.ClusterRoles, len(listed.ClusterRoles))
	for name, role := range listed.ClusterRoles {
		require.Equal(t, role.Rules, rendered.ClusterRoles[name].Rules, name)
		for label, value := range role.Labels {
			require.Equal(t, value, rendered.ClusterRoles[name].Labels[label], name)
		}
	}
	require.Len(t, rendered.Everywhere, len(listed.Everywhere))
	for i, b := range listed.Everywhere {
		found := slices.IndexFunc(rendered.Everywhere, func(r rbacv1.ClusterRoleBinding) bool { return r.Name == b.Name })
		require.GreaterOrEqual(t, found, 0, b.Name)
		require.Equal(t, listed.Everywhere[i].Subjects, rendered.Everywhere[found].Subjects, b.Name)
		require.Equal(t, listed.Everywhere[i].RoleRef, rendered.Everywhere[found].RoleRef, b.Name)
	}
	// In namespaces too, but for what the policies are tried with.
	probing := func(name string) bool { return strings.HasPrefix(name, "mintlog-policy-probe") }
	roles, bindings := map[string]any{}, map[string]any{}
	for _, r := range rendered.Roles {
		if !probing(r.Name) {
			roles[r.Namespace+"/"+r.Name] = r.Rules
		}
	}
	for _, b := range rendered.Bindings {
		if !probing(b.Name) {
			bindings[b.Namespace+"/"+b.Name] = []any{b.RoleRef, b.Subjects}
		}
	}
	require.Len(t, roles, len(listed.Roles))
	for _, r := range listed.Roles {
		require.Equal(t, r.Rules, roles[r.Namespace+"/"+r.Name], r.Name)
	}
	require.Len(t, bindings, len(listed.Bindings))
	for _, b := range listed.Bindings {
		require.Equal(t, []any{b.RoleRef, b.Subjects}, bindings[b.Namespace+"/"+b.Name], b.Name)
	}
}
