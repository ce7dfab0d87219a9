package verify_test

import (
	"crypto/ed25519"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/mintlog/mintlog/projector/seals"
	"github.com/mintlog/mintlog/projector/verify"
	"github.com/mintlog/mintlog/store/archive"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/history"
	"github.com/mintlog/mintlog/test/framework/auditlog"
	"github.com/mintlog/mintlog/test/framework/need"
	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/victorialogs"
	"github.com/mintlog/mintlog/test/framework/wait"
)

// operator is bound to cluster-admin here, and is not in the break-glass group.
const operator = sandbox.Olga

type installation struct {
	*sandbox.Sandbox
	t          *testing.T
	credential string
}

func (i *installation) kubectl(person string, arguments ...string) {
	i.t.Helper()
	_, err := i.Output(i.t.Context(), person, "kubectl", arguments...)
	require.NoError(i.t, err)
}

func (i *installation) verify() (report verify.Report, failed error) {
	i.t.Helper()
	out, failed := i.Output(i.t.Context(), operator, "mintlog", "verify", "-o=json")
	require.NoError(i.t, json.Unmarshal([]byte(out), &report), "%v", failed)
	if failed != nil {
		failed = errors.Join(failed, errors.New(out))
	}
	return report, failed
}

// mintAndVerify requires verify to pass at every moment until it has seen the mint and has no doubts left.
func (i *installation) mintAndVerify() {
	i.t.Helper()
	began := time.Now()
	_, err := i.Mint(i.t.Context(), sandbox.Call{Person: sandbox.Jane, Path: i.credential + "/mint"})
	require.NoError(i.t, err)
	wait.For(i.t, func() error {
		report, err := i.verify()
		require.NoError(i.t, err)
		if report.Result != verify.Intact || report.Log.Last.Before(began) {
			return fmt.Errorf("%+v", report)
		}
		return nil
	})
}

func (i *installation) checkRepair() {
	t, name, client := i.t, i.credential+event.AccountSecretSuffix, i.Kubernetes(operator, 0).CoreV1()
	shown := func() string {
		secret, err := client.Secrets(sandbox.TenantAcme).Get(t.Context(), name, metav1.GetOptions{})
		require.NoError(t, err)
		return secret.Annotations[history.Annotation]
	}
	wait.True(t, func() bool { return shown() != "" }, "the projector writes the history")
	want := shown()
	require.Contains(t, want, sandbox.Jane)
	projector, err := i.ServiceAccountKubeconfig(t.Context(), "projector", 0) // anyone else's write is corrected at once
	require.NoError(t, err)
	wait.True(t, func() bool { // a late event may still restore it
		i.kubectl(operator, "--kubeconfig", projector, "annotate", "-n", sandbox.TenantAcme, "secret", name, history.Annotation+"-")
		return shown() == ""
	})
	require.NoError(t, seals.Repair(t.Context(), client.ConfigMaps(sandbox.Namespace), []string{sandbox.TenantAcme + "/" + i.credential, "tenant-gone/x.app"}))
	assert.Equal(t, want, shown())
}

func TestVerifyThroughTheLifeOfAnInstallation(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	need.Sandbox(t)
	box, err := sandbox.Start(ctx, sandbox.Options{Apiservers: 1, NoControllerManager: true})
	require.NoError(t, err)
	t.Cleanup(func() { assert.NoError(t, box.Stop()) })
	i := &installation{Sandbox: box, t: t}
	i.kubectl(sandbox.ClusterAdmin, "create", "clusterrolebinding", "operator", "--clusterrole=cluster-admin", "--user="+operator)
	mintlog, err := box.Serve(ctx)
	require.NoError(t, err)
	_, err = i.verify()
	require.NoError(t, err, "right after the installation")
	credentials, err := box.LayApplication(ctx, sandbox.TenantAcme, "orders", "app")
	require.NoError(t, err)
	i.credential = credentials[0]
	i.mintAndVerify()
	i.checkRepair()

	t.Log("the key leaks, and is replaced and revoked")
	keyFile := filepath.Join(box.StateDirectory(), "archive.key")
	leaked, err := archive.OpenKey(keyFile)
	require.NoError(t, err)
	require.NoError(t, os.Remove(keyFile))
	require.NoError(t, box.RestartAll(ctx, mintlog))
	i.mintAndVerify()
	i.kubectl(operator, "annotate", "-n", sandbox.Namespace, "configmap", seals.ConfigMapName,
		seals.RevokedKeysAnnotation+"="+archive.EncodePublicKey(leaked.Public().(ed25519.PublicKey)))
	i.mintAndVerify()

	t.Log("the volume is lost")
	mintlog.Kill()
	require.NoError(t, os.RemoveAll(box.StateDirectory()))
	require.NoError(t, box.RestartAll(ctx, mintlog))
	i.mintAndVerify()
	assert.Empty(t, victorialogs.Rows(t, box.VictoriaLogsURL(), "user_username:="+operator), "the operator wrote no account Secret")

	t.Log("the leaked key is used")
	logs := archive.New(box.VictoriaLogsURL(), archive.DefaultCluster, nil)
	require.NoError(t, logs.Import(ctx, leaked, auditlog.Mints(time.Now().Add(-time.Hour), 0, 1)))
	victorialogs.Flush(t, box.VictoriaLogsURL())
	_, err = i.verify()
	assert.ErrorContains(t, err, string(archive.ReasonRevokedKey))
}
