package plugin

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/go-logr/logr"
	"github.com/go-logr/logr/funcr"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/mintlog/mintlog/mint/client"
	"github.com/mintlog/mintlog/test/framework/sandbox"
)

// plugin runs the plugin binary as the cluster administrator.
func plugin(t *testing.T, args ...string) result {
	command := cluster.Command(t.Context(), sandbox.ClusterAdmin, "kubectl-credentials", append([]string{"-n", namespace}, args...)...)
	output, _ := command.CombinedOutput()
	return result{code: command.ProcessState.ExitCode(), output: string(output)}
}

func TestMintKeepsThePasswordOfAnAccountThatPredatesMintlog(t *testing.T) {
	t.Parallel()
	const name = "postgres-legacy.app"
	require.NoError(t, cluster.AwaitMint(t.Context(), namespace, []string{name}))
	plugin(t, "mint", name, "--if-origin=NotIssued").require(t, 5, "--if-revision 0")
	plugin(t, "mint", name, "--if-revision=0").require(t, 0, "New password")
}

func TestClientListsMintsRevokesAndWaits(t *testing.T) {
	t.Parallel()
	names, err := cluster.LayApplication(t.Context(), namespace, "typed", "app", "other")
	require.NoError(t, err)
	c, err := client.New(cluster.RESTConfig(sandbox.Jane, 0), namespace)
	require.NoError(t, err)
	var log strings.Builder
	ctx := logr.NewContext(t.Context(), funcr.New(func(_, line string) { log.WriteString(line) }, funcr.Options{Verbosity: 10}))

	list, err := c.List(ctx, metav1.ListOptions{FieldSelector: "metadata.name=" + names[0]})
	require.NoError(t, err)
	require.Len(t, list.Items, 1)
	unchanged := client.ChangeOptions{Preconditions: client.Unchanged(&list.Items[0])}
	minted, err := c.Mint(ctx, names[0], unchanged)
	require.NoError(t, err)
	assert.Contains(t, log.String(), "Response Body")
	assert.NotContains(t, log.String(), minted.Password)

	_, err = c.Revoke(ctx, names[0], unchanged)
	assert.True(t, apierrors.IsConflict(err), err)
	revoked, err := c.Revoke(ctx, names[0], client.ChangeOptions{})
	require.NoError(t, err)
	_, err = c.Wait(ctx, names[0], client.Applied, client.WaitOptions{ID: revoked.ID})
	assert.ErrorIs(t, err, client.ErrEngineUnknown)
	_, err = c.Wait(ctx, names[0], client.Applied, client.WaitOptions{ID: minted.ID})
	assert.ErrorIs(t, err, client.ErrSuperseded)

	assert.Regexp(t, `(?m)^tenant-acme +postgres-typed\.app +app +Revoked`, plugin(t, "list", "-A").output)
}

func TestClientExampleRuns(t *testing.T) {
	t.Parallel()
	names, err := cluster.LayApplication(t.Context(), namespace, "example", "app")
	require.NoError(t, err)
	var stderr strings.Builder
	command := exec.CommandContext(t.Context(), "go", "run", "./deploy/examples/client", names[0])
	command.Dir, command.Stderr = cluster.Root(), &stderr
	command.Env = append(os.Environ(), "KUBECONFIG="+cluster.Kubeconfig(sandbox.Jane, 0))
	password, err := command.Output()
	require.NoError(t, err, stderr.String())
	assert.Len(t, password, 32+len("\n"))
	assert.Contains(t, stderr.String(), `revision 2 was minted by "jane"`)
}
