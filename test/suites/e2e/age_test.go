package e2e

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	batchv1 "k8s.io/api/batch/v1"
	"sigs.k8s.io/yaml"

	"github.com/mintlog/mintlog/mint/api/v1alpha1"
	"github.com/mintlog/mintlog/test/framework/sandbox"
)

// overwrite writes a password directly and waits until the view has the time of that write.
func (h house) overwrite(t *testing.T, credential string) *v1alpha1.Credential {
	t.Helper()
	h.patch(t, credential, aPassword)
	return h.await(t, credential, func(c *v1alpha1.Credential) error {
		if finding(c, "OutOfBand") == nil || c.Status.Password.ChangedAt == nil {
			return errors.New("the direct write has no time")
		}
		return nil
	})
}

func TestDirectWriteStaysVisible(t *testing.T) {
	t.Parallel()
	credential := shared.application(t, "stays-visible")
	shared.mint(t, sandbox.Jane, credential)
	assert.Equal(t, "jane", shared.awaitBy(t, credential, "jane", "").Status.Password.By)
	shared.annotate(t, credential, "example.org/note", "keeps the password")
	status := shared.overwrite(t, credential).Status
	require.Len(t, status.DirectWrites, 1)
	assert.Equal(t, sandbox.ClusterAdmin, status.DirectWrites[0].By)
	assert.Equal(t, status.DirectWrites[0].At, *status.Password.ChangedAt)
	assert.Equal(t, "jane", status.History[0].By, "scripts rely on the first entry")
	assert.Empty(t, status.Password.By)

	shared.mint(t, sandbox.Jane, credential)
	assert.Equal(t, status.DirectWrites, shared.awaitBy(t, credential, "jane", "").Status.DirectWrites)
	out, err := shared.Output(t.Context(), sandbox.Jane, "kubectl-credentials", "history", credential)
	require.NoError(t, err)
	assert.Regexp(t, `new password +jane .*\n.* written directly +cluster-admin .*\n.* new password +jane `, out)
}

// TestTemporaryAccess runs the example CronJob's command with its permissions.
func TestTemporaryAccess(t *testing.T) {
	t.Parallel()
	credential := shared.application(t, "temporary")
	text, err := os.ReadFile(filepath.Join(shared.Root(), "deploy", "examples", "temporary-access", "cronjob.yaml"))
	require.NoError(t, err)
	manifests := strings.ReplaceAll(string(text), "postgres-orders.oncall", credential)
	apply := shared.Command(t.Context(), sandbox.ClusterAdmin, "kubectl", "apply", "-n", acme, "-f", "-")
	apply.Stdin = strings.NewReader(manifests)
	applied, err := apply.CombinedOutput()
	require.NoError(t, err, "%s", applied)
	require.NoError(t, shared.Sync(t.Context()))
	var cronJob batchv1.CronJob
	require.NoError(t, yaml.UnmarshalStrict([]byte(manifests[strings.LastIndex(manifests, "---"):]), &cronJob))
	pod := cronJob.Spec.JobTemplate.Spec.Template.Spec
	serviceAccount := "system:serviceaccount:" + acme + ":" + pod.ServiceAccountName
	job := func(more ...string) {
		_, err := shared.Output(t.Context(), sandbox.ClusterAdmin, "kubectl-credentials", append(append(pod.Containers[0].Args, "-n", acme, "--as", serviceAccount), more...)...)
		require.NoError(t, err)
	}
	held := func() (string, error) {
		return shared.Output(t.Context(), sandbox.Ivan, "kubectl-credentials", "list", "-l", "apps.cozystack.io/application.name=temporary",
			"--older-than=0", "--by=jane", "-o=csv", "--no-headers", "--exit-code")
	}

	id := shared.mint(t, sandbox.Jane, credential).ID
	shared.awaitBy(t, credential, "jane", "")
	job()
	out, err := held()
	assert.Regexp(t, `^tenant-acme,postgres-temporary.app,app,Minted,[^,]+,0,jane,,AuditLog,,`+id+"\n$", out)
	exit, _ := errors.AsType[*exec.ExitError](err)
	require.NotNil(t, exit)
	assert.Equal(t, 8, exit.ExitCode())

	job("--if-older=1ms")
	assert.Equal(t, v1alpha1.AgeNone, shared.awaitBy(t, credential, serviceAccount, sandbox.ClusterAdmin).Status.Password.Age)
	job("--if-older=1ms")
	assert.Len(t, shared.ledger(t, credential).Entries, 3, "Create, Mint and one Revoke")
	out, err = held()
	assert.NoError(t, err)
	assert.Empty(t, out)
}

func listShowsAges(t *testing.T, b *browser) {
	credentials, err := shared.LayApplication(t.Context(), acme, "ages", "a-unused", "b-newer", "c-older", "d-written")
	require.NoError(t, err)
	const robot = "system:serviceaccount:tenant-acme:nightly-rotation"
	shared.minted(t, call{Person: sandbox.ClusterAdmin, As: robot, Path: credentials[2] + "/mint"})
	shared.mint(t, sandbox.Jane, credentials[1])
	shared.mint(t, sandbox.Jane, credentials[3])
	shared.awaitBy(t, credentials[1], "jane", "")
	shared.awaitBy(t, credentials[2], robot, sandbox.ClusterAdmin)
	shared.awaitBy(t, credentials[3], "jane", "")
	shared.overwrite(t, credentials[3])

	w := b.ui(t, sandbox.Jane)
	w.see(".columns", "Last change")
	set := func(selector, value, event string) {
		evaluate[bool](w, `{ const e = document.querySelector('`+selector+`'); e.value = '`+value+`'; e.dispatchEvent(new Event('`+event+`')) }`)
	}
	rows := func() string {
		return evaluate[string](w, `[...document.querySelectorAll('.list li')].map((li) =>
			li.querySelector('b').innerText.split('.')[1] + (li.innerText.includes('Overdue') ? '!' : li.innerText.includes('age unknown') ? '?' : '')).join(' ')`)
	}
	set("input[type=search]", "postgres-ages.", "input")
	assert.Equal(t, "a-unused b-newer c-older d-written?", rows())
	w.press("Last change")
	assert.Equal(t, "d-written? c-older b-newer a-unused", rows())
	set("input[type=number]", "0", "input")
	assert.Equal(t, "d-written! c-older! b-newer! a-unused", rows())
	w.picture("ages")
	set("select", "jane", "change")
	assert.Equal(t, "b-newer!", rows())
	set("select", sandbox.ClusterAdmin, "change")
	assert.Equal(t, "d-written! c-older!", rows())

	w.credential(credentials[3])
	w.see(".history li:first-child", "Written directly")
	w.press("New password")
	w.see("dialog", "Postgres ages in namespace tenant-acme")
	w.press("Generate password")
	w.press("URI")
	set(".host input", "db.example.org:99999", "input")
	w.see(".host", "Not a valid host")
	set(".host input", "db.example.org:6432", "input")
	assert.True(t, evaluate[bool](w, `new URL(document.querySelector('.secret').innerText).port === '6432'`))
	w.see("dialog", "Postgres ages in namespace tenant-acme")
	w.press("I have saved it")
	w.see(".history li:nth-child(2)", "Written directly")
	w.picture("written")

	b.open(t, evaluate[string](w, `location.href`)).see("h1", "Access key required")
}
