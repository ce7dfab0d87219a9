// Package attribution runs one table of scenarios against everything that reports who changed a password.
package attribution

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/projector/seals"
	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/sandbox/process"
	"github.com/mintlog/mintlog/test/framework/wait"
)

const (
	acme = sandbox.TenantAcme
	// operator is bound to cluster-admin and may migrate, but is not in the break-glass group. All checks run as operator.
	operator = sandbox.Olga
	// unannotated starts the names of applications for which the policy adds no audit annotations, as before 0.3.0.
	unannotated = "unannotated"
	// shortDeadline is for the change rows of inconclusive requests.
	shortDeadline = "--attribution-deadline=10s"

	operatorBinding = `{"apiVersion": "rbac.authorization.k8s.io/v1", "kind": "ClusterRoleBinding", "metadata": {"name": "operator"},
		"roleRef": {"apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": "cluster-admin"},
		"subjects": [{"apiGroup": "rbac.authorization.k8s.io", "kind": "User", "name": "` + operator + `"}]}`
)

type cluster struct {
	*sandbox.Sandbox
	mintServer *process.Process
}

// install runs mintlog with the ServiceAccounts, RBAC, admission policies and --own-user that the chart renders for a mode.
func install(t *testing.T, mode string) *cluster {
	c := &cluster{Sandbox: sandbox.Open(t, sandbox.Options{Apiservers: 1, NoControllerManager: true})}
	values := "--set=mode=" + mode + ",victorialogs.url=http://logs:9428,policies.migrators={tenant-beta-admin},policies.breakGlassGroup=" + sandbox.BreakGlassGroup
	render := func(arguments ...string) []byte {
		manifest, err := c.RenderChart(t.Context(), append(arguments, values, "--skip-schema-validation")...)
		require.NoError(t, err)
		return manifest
	}
	access := regexp.MustCompile(`(key: (?:password-\w+|dry-run)\s+valueExpression: ')`).ReplaceAll(
		render("--show-only=templates/rbac.yaml", "--show-only=templates/policies.yaml"),
		[]byte(`${1}variables.it.metadata.name.startsWith("postgres-`+unannotated+`") ? "" : `))
	require.Contains(t, string(access), unannotated)
	require.NoError(t, c.ApplyManifest(t.Context(), sandbox.Namespace, access))
	require.NoError(t, c.ApplyManifest(t.Context(), "", []byte(operatorBinding)))
	ownUsers := string(regexp.MustCompile(`--own-user=[^\s"]+`).Find(render()))
	if mode == "all" {
		c.runAll(t, ownUsers)
	} else {
		c.runParts(t, ownUsers)
	}
	return c
}

func (c *cluster) runAll(t *testing.T, ownUsers string) {
	enrollment, err := os.ReadFile(filepath.Join(c.Root(), "deploy/rbac/enrolment.yaml"))
	require.NoError(t, err)
	enrollment = regexp.MustCompile(`ServiceAccount, name: \w+`).ReplaceAll(enrollment, []byte("ServiceAccount, name: mintlog"))
	for _, namespace := range []string{sandbox.TenantRootNamespace, sandbox.TenantBeta, acme} {
		require.NoError(t, c.ApplyManifest(t.Context(), namespace, enrollment))
	}
	kubeconfig, err := c.ServiceAccountKubeconfig(t.Context(), "mintlog", 0)
	require.NoError(t, err)
	c.mintServer, err = c.Serve(t.Context(), ownUsers, shortDeadline, "--projector-service-account=mintlog",
		"--mint-kubeconfig="+kubeconfig, "--accounts-kubeconfig="+kubeconfig, "--projector-kubeconfig="+kubeconfig)
	require.NoError(t, err)
}

func (c *cluster) runParts(t *testing.T, ownUsers string) {
	nats, err := c.RunParts(t.Context(), c.Binary())
	require.NoError(t, err)
	c.mintServer = c.Process("mint")
	require.NoError(t, c.Process("project").Stop())
	kubeconfig, err := c.ServiceAccountKubeconfig(t.Context(), "projector", 0)
	require.NoError(t, err)
	_, err = c.Run(t.Context(), "projector", c.Binary(), "project", shortDeadline, "--nats="+nats, "--metrics-address=", "--kubeconfig="+kubeconfig)
	require.NoError(t, err)
	require.NoError(t, c.Process("archive").Stop())
	_, err = c.Run(t.Context(), "archiver", c.Binary(), "archive", ownUsers, shortDeadline, "--nats="+nats, "--metrics-address=",
		"--victorialogs="+c.VictoriaLogsURL(), "--key-file="+filepath.Join(c.Directory(), "archive.key"))
	require.NoError(t, err)
}

// awaitPublicKey waits until the projector has recorded the archiver's key, up to five seconds after the first seal.
func (c *cluster) awaitPublicKey(t *testing.T) {
	configMaps := c.Kubernetes(sandbox.ClusterAdmin, 0).CoreV1().ConfigMaps(sandbox.Namespace)
	wait.True(t, func() bool {
		record, err := seals.Read(t.Context(), configMaps)
		return err == nil && len(record.Keys) > 0
	}, "no public key is recorded")
}

// run runs a command line, whose arguments contain no spaces, in the tenant's namespace. It returns stdout and stderr.
func (c *cluster) run(t *testing.T, person, line string) (string, error) {
	words := strings.Fields(line + " -n " + acme)
	out, err := c.Command(t.Context(), person, words[0], words[1:]...).CombinedOutput()
	const progress = "querying VictoriaLogs …\n" // appears on a busy machine
	return strings.ReplaceAll(string(out), progress, ""), err
}

// An account is the subject of one scenario.
type account struct {
	*cluster
	t                       *testing.T
	application, credential string
}

// must runs a command line in which SECRET stands for the account Secret.
func (a account) must(person, line string) {
	a.t.Helper()
	out, err := a.run(a.t, person, strings.ReplaceAll(line, "SECRET", "secret/"+a.credential+".account"))
	require.NoError(a.t, err, out)
}

// request posts to a subresource, such as "mint?dryRun=All", and expects it to succeed.
func (a account) request(call sandbox.Call, subresource string) (id string) {
	a.t.Helper()
	call.Path = a.credential + "/" + subresource
	status, err := a.Mint(a.t.Context(), call)
	require.NoError(a.t, err)
	return status.ID
}
