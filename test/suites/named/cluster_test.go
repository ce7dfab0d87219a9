// Package named tests access by name, with the RBAC rules and admission policies that the chart renders.
package named

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/wait"
)

const (
	admin = sandbox.ClusterAdmin
	// operator is a cluster administrator outside the break-glass group.
	operator = "operator"
)

type cluster struct {
	*sandbox.Sandbox
	values          string
	serviceAccounts []string // the first is the mint server's
}

func install(t *testing.T, mode string) *cluster {
	c := &cluster{
		Sandbox: sandbox.Open(t, sandbox.Options{Apiservers: 1, NoControllerManager: true}),
		values:  "--set=mode=" + mode + ",victorialogs.url=http://logs:9428,policies.breakGlassGroup=" + sandbox.BreakGlassGroup,
	}
	require.NoError(t, c.ApplyManifest(t.Context(), sandbox.Namespace, c.render(t, "--show-only=templates/rbac.yaml", "--show-only=templates/policies.yaml")))
	for _, namespace := range []string{sandbox.TenantRootNamespace, sandbox.TenantAcme, sandbox.TenantBeta} {
		c.must(t, "mintlog enroll "+namespace) // for this mode's ServiceAccounts
	}
	c.must(t, "kubectl create clusterrolebinding operator --clusterrole=cluster-admin --user="+operator)
	require.NoError(t, c.LayEngine(t.Context(), "Cluster", schema.GroupVersionResource{Group: "postgresql.cnpg.io", Version: "v1", Resource: "clusters"}))
	if mode == "all" {
		c.serviceAccounts = []string{"mintlog"}
		kubeconfig, err := c.ServiceAccountKubeconfig(t.Context(), "mintlog", 0)
		require.NoError(t, err)
		_, err = c.Serve(t.Context(), "--own-user="+username("mintlog"), "--projector-service-account=mintlog",
			"--mint-kubeconfig="+kubeconfig, "--accounts-kubeconfig="+kubeconfig, "--projector-kubeconfig="+kubeconfig)
		require.NoError(t, err)
	} else {
		c.serviceAccounts = []string{"mint", "accounts", "projector", "ingest", "archiver", "streams"}
		_, err := c.RunParts(t.Context(), c.Binary())
		require.NoError(t, err)
	}
	c.must(t, "kubectl apply --server-side --force-conflicts -f deploy/definitions/postgres.yaml")
	require.NoError(t, c.Sync(t.Context()))
	return c
}

func username(serviceAccount string) string { return "system:serviceaccount:mintlog:" + serviceAccount }

func (c *cluster) render(t *testing.T, arguments ...string) []byte {
	t.Helper()
	manifest, err := c.RenderChart(t.Context(), append(arguments, c.values, "--skip-schema-validation")...)
	require.NoError(t, err)
	return manifest
}

// try runs a command line, whose arguments contain no spaces, as the administrator. The error includes stderr.
func (c *cluster) try(t *testing.T, line string) (string, error) {
	words := strings.Fields(line)
	return c.Output(t.Context(), admin, words[0], words[1:]...)
}

func (c *cluster) must(t *testing.T, line string) string {
	t.Helper()
	out, err := c.try(t, line)
	require.NoError(t, err, out)
	return out
}

func (c *cluster) fails(t *testing.T, line, message string) {
	t.Helper()
	_, err := c.try(t, line)
	require.ErrorContains(t, err, message)
}

// await repeats a command until it succeeds and its output matches.
func (c *cluster) await(t *testing.T, line, pattern string) (out string) {
	t.Helper()
	wait.For(t, func() (err error) {
		if out, err = c.try(t, line); err != nil || !regexp.MustCompile(pattern).MatchString(out) {
			return fmt.Errorf("%s printed %q (%v), which does not match %s", line, out, err, pattern)
		}
		return nil
	})
	return out
}

func (c *cluster) declare(t *testing.T, namespace string, users ...string) {
	t.Helper()
	_, err := c.Apply(t.Context(), namespace, sandbox.AccountSet("Postgres", "orders", users...))
	require.NoError(t, err)
}

// awaitReason waits for the AccountSet's Ready condition of the current generation, and returns its message.
func (c *cluster) awaitReason(t *testing.T, namespace, reason string) string {
	t.Helper()
	get := "kubectl get accountset orders -n " + namespace + " -o jsonpath="
	generation := c.must(t, get+"{.metadata.generation}")
	return c.await(t, get+"{.status.observedGeneration},{.status.conditions[0].reason},{.status.conditions[0].message}", "^"+generation+","+reason+",")
}

// follow runs the first command that a message quotes.
func (c *cluster) follow(t *testing.T, message string) {
	t.Helper()
	c.must(t, regexp.MustCompile(`mintlog enroll [^"]+`).FindString(message))
	require.NoError(t, c.Sync(t.Context()))
}

// newShop creates a namespace with the accounts orders.blue and orders.green, enrolled with the given flags.
func (c *cluster) newShop(t *testing.T, namespace, flags string) {
	t.Helper()
	require.NoError(t, c.AddNamespace(t.Context(), namespace))
	c.must(t, "mintlog enroll "+namespace+" "+flags)
	require.NoError(t, c.Sync(t.Context()))
	_, err := c.ApplyAccountSet(t.Context(), namespace, "Postgres", "orders", "blue", "green")
	require.NoError(t, err)
}

// change mints or revokes, and waits until the history names the caller.
func (c *cluster) change(t *testing.T, namespace, credential, operation string) {
	t.Helper()
	status, err := c.Mint(t.Context(), sandbox.Call{Person: admin, Namespace: namespace, Path: credential + "/" + operation})
	require.NoError(t, err)
	require.NoError(t, c.AwaitNamed(t.Context(), sandbox.Call{Person: admin, Namespace: namespace, Path: credential}, status.ID, admin))
}

func (c *cluster) request(t *testing.T, namespace, path string) sandbox.Answer {
	t.Helper()
	answer, err := c.Do(t.Context(), sandbox.Call{Person: admin, Namespace: namespace, Path: path})
	require.NoError(t, err)
	return answer
}
