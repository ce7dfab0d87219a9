package plugin

import (
	"encoding/base64"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"sigs.k8s.io/yaml"

	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/wait"
)

// variableStores stand in for GitHub and GitLab. They keep each variable in a file under $STORE, and fail writes if $FAIL is
// set. Like GitLab, curl refuses to create a variable that exists or to update one that does not.
const variableStores = `
gh() { [ "$2" = list ] || { [ -z "$FAIL" ] && cat > "$STORE/$3"; }; }
curl() {
  local argument value= key= exists=true
  for argument; do
    case $argument in
      value=*) value=${argument#value=<};;
      key=*) key=${argument#key=} exists=false;;
      */variables/*) key=${argument##*/};;
    esac
  done
  [ -n "$value" ] || return 0
  [ -z "$FAIL" ] && if $exists; then [ -e "$STORE/$key" ]; else [ ! -e "$STORE/$key" ]; fi && cp "$value" "$STORE/$key"
}
ORDERS_PASSWORD_ID=$(cat "$STORE/ORDERS_PASSWORD_ID" 2>/dev/null || true)
`

func readExample(t *testing.T, name string) []byte {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(cluster.Root(), "deploy", "examples", name))
	require.NoError(t, err)
	return text
}

// pipelineScripts extracts the shell commands of each example.
func pipelineScripts(t *testing.T) map[string]string {
	t.Helper()
	var github struct {
		Jobs map[string]struct {
			Steps []struct {
				Run string
				Env map[string]string
			}
		}
	}
	require.NoError(t, yaml.Unmarshal(readExample(t, "ci/github.yaml"), &github))
	step := github.Jobs["mint"].Steps[1]
	require.Equal(t, "${{ vars.ORDERS_PASSWORD_ID }}", step.Env["STORED_ID"])

	var gitlab map[string]struct {
		Rules  []object
		Script []string
	}
	require.NoError(t, yaml.Unmarshal(readExample(t, "ci/gitlab.yaml"), &gitlab))
	job := gitlab["database-password"]
	require.Equal(t, []object{{"when": "manual", "allow_failure": true}}, job.Rules, "the job must not block pipelines")

	provisioner := regexp.MustCompile(`command\s*=\s*"(.*)"`).FindSubmatch(readExample(t, "terraform/main.tf"))
	require.NotNil(t, provisioner)
	return map[string]string{
		"github": "export STORED_ID=$ORDERS_PASSWORD_ID\n" + step.Run,
		"gitlab": strings.Join(job.Script, "\n"),
		// With $FAIL, the machine is lost together with its disk.
		"terraform": "cd deploy/examples/terraform; CREDENTIAL=postgres-ci.app PASSWORD_FILE=$STORE/ORDERS_PASSWORD$FAIL\n" +
			strings.ReplaceAll(string(provisioner[1]), `\"`, `"`) + "\n" + `[ -z "$FAIL" ]`,
	}
}

// A pipeline runs an example with the permissions of ci/rbac.yaml and a bound token.
type pipeline struct{ script, credential, store, token string }

func newPipeline(t *testing.T, name, script string) pipeline {
	t.Helper()
	names, err := cluster.LayApplication(t.Context(), namespace, name, "app")
	require.NoError(t, err)
	require.NoError(t, cluster.ApplyManifest(t.Context(), namespace, regexp.MustCompile(`\bci\b`).ReplaceAll(readExample(t, "ci/rbac.yaml"), []byte(name))))
	token, err := cluster.Output(t.Context(), sandbox.ClusterAdmin, "kubectl", "-n", namespace, "create", "token", name,
		"--bound-object-kind=Secret", "--bound-object-name="+name+"-token")
	require.NoError(t, err)
	return pipeline{strings.ReplaceAll(script, "postgres-ci.app", names[0]), names[0], t.TempDir(), strings.TrimSpace(token)}
}

func (p pipeline) run(t *testing.T, variables ...string) result {
	t.Helper()
	command := exec.CommandContext(t.Context(), "bash", "-eo", "pipefail", "-c", variableStores+p.script)
	command.Dir = cluster.Root()
	command.Env = append(append(cluster.Environment(sandbox.Ivan), variables...), "STORE="+p.store, "KUBE_TOKEN="+p.token, "KUBE_NAMESPACE="+namespace,
		"KUBE_SERVER="+cluster.APIServerURL(0), "KUBE_CA="+base64.StdEncoding.EncodeToString(cluster.ServingAuthority().PEM()))
	output, _ := command.CombinedOutput()
	require.NoError(t, cluster.AwaitShown(t.Context(), namespace, []string{p.credential}))
	return result{code: command.ProcessState.ExitCode(), output: string(output)}
}

func (p pipeline) stored(t *testing.T) string {
	t.Helper()
	password, err := os.ReadFile(filepath.Join(p.store, "ORDERS_PASSWORD"))
	require.NoError(t, err)
	require.Regexp(t, `^[A-Za-z0-9]{32}$`, string(password))
	return string(password)
}

func (p pipeline) replaceNewest(t *testing.T) string {
	t.Helper()
	c, err := cluster.View(t.Context(), sandbox.Call{Person: sandbox.Jane, Path: p.credential})
	require.NoError(t, err)
	return "REPLACE=" + c.Status.History[0].ID
}

func TestPipelinesSucceedOnlyIfTheCurrentPasswordIsStored(t *testing.T) {
	t.Parallel()
	for name, script := range pipelineScripts(t) {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			lost := newPipeline(t, name+"-lost", script)
			lost.run(t, "FAIL=1").require(t, 1, "New password")
			lost.run(t).require(t, 5, lost.replaceNewest(t))

			p := newPipeline(t, name, script)
			output := p.run(t).require(t, 0, "New password").output
			first := p.stored(t)
			assert.NotContains(t, output, first)
			p.run(t).require(t, 0, "already stored")
			assert.Equal(t, first, p.stored(t))

			// After a rotation that was not stored, the old variable must not count.
			p.run(t, p.replaceNewest(t), "FAIL=1").require(t, 1, "New password")
			replace := p.replaceNewest(t)
			p.run(t).require(t, 5, replace)
			p.run(t, replace).require(t, 0, "New password")
			assert.NotEqual(t, first, p.stored(t))
			p.run(t, replace).require(t, 0, "already stored")
		})
	}
}

func TestDeletingTheBoundSecretInvalidatesThePipelineToken(t *testing.T) {
	t.Parallel()
	p := newPipeline(t, "leaked", pipelineScripts(t)["github"])
	_, err := cluster.Output(t.Context(), sandbox.ClusterAdmin, "kubectl", "-n", namespace, "delete", "secret", "leaked-token")
	require.NoError(t, err)
	wait.True(t, func() bool { return strings.Contains(p.run(t).output, "You must be logged in") }, "the token still works")
}
