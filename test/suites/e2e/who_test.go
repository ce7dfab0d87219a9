package e2e

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/tools/clientcmd"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/history"
	"github.com/mintlog/mintlog/test/framework/need"
	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/victorialogs"
	"github.com/mintlog/mintlog/test/framework/wait"
)

// awaitWho waits until mintlog who has this as the newest change: "what effect who, acting as".
func awaitWho(t *testing.T, credential, newest string) {
	t.Helper()
	wait.For(t, func() error {
		out, err := shared.Output(t.Context(), sandbox.ClusterAdmin, "mintlog", "who", credential, "--since=1h", "-o=json")
		var row struct{ What, Effect, Who, ActingAs string }
		if err == nil {
			err = json.NewDecoder(strings.NewReader(out)).Decode(&row)
		}
		if is := strings.TrimSpace(strings.Join([]string{row.What, row.Effect, row.Who, row.ActingAs}, " ")); err == nil && is != newest {
			err = fmt.Errorf("it answers %q", is)
		}
		return err
	})
}

func TestWhateverLockedAClientOutStandsInTheFirstRow(t *testing.T) {
	need.Tools(t)
	t.Parallel()
	f := func(application, first, panel, now string, lockOut func(t *testing.T, credential string)) {
		t.Run(application, func(t *testing.T) {
			t.Parallel()
			credential := shared.application(t, application)
			shared.mint(t, sandbox.Jane, credential)
			awaitWho(t, credential, "Mint Done jane")
			lockOut(t, credential)
			awaitWho(t, credential, first)
			wait.For(t, func() error {
				shown := victorialogs.Joined(t, shared.VictoriaLogsURL(), acme, credential)
				if len(shown) == 0 || !strings.HasPrefix(shown[0], acme+"/"+credential+": "+panel) {
					return fmt.Errorf("the long query shows %q", shown)
				}
				if said := shared.mintlog(t, "who", credential, "--since=1h"); !strings.Contains(said, "\nNow: "+now) {
					return errors.New(said)
				}
				return nil
			})
		})
	}
	f("lockedbyhand", "Write Done cluster-admin", "written, not by mintlog, by cluster-admin from ", "the current password was not set by mintlog. Mint a new one:\n  kubectl credentials mint ", func(t *testing.T, credential string) {
		shared.patch(t, credential, aPassword)
	})
	f("lockedanew", "Create Done system:serviceaccount:mintlog:accounts", "new account, by the platform", "no password has been issued.", func(t *testing.T, credential string) {
		require.NoError(t, shared.DeleteRelease(t.Context(), acme, strings.TrimSuffix(credential, ".app")))
		awaitWho(t, credential, "Delete Done system:serviceaccount:kube-system:generic-garbage-collector")
		shared.application(t, "lockedanew")
	})
	f("lockedforged", "Unasked Done", "new password, by NOBODY IN THE LOG", "", func(t *testing.T, credential string) {
		shared.minted(t, shared.forged(credential))
	})
	f("lockedas", "Mint Done root jane", "new password, by root, acting as jane from ", "the password of ", func(t *testing.T, credential string) {
		shared.minted(t, call{Person: sandbox.TenantRoot, As: "jane", Path: credential + "/mint"})
	})
}

func TestVerifyFindsARowThatWasMadeUpAndHasAForgedHistoryWrittenAnew(t *testing.T) {
	t.Parallel()
	credential := shared.application(t, "verified")
	shared.mint(t, sandbox.Jane, credential)
	shared.awaitBy(t, credential, "jane", "")
	right := shared.secret(t, credential).Annotations[history.Annotation]
	file, err := shared.ServiceAccountKubeconfig(t.Context(), "projector", 0) // of anybody else it would be corrected at once
	require.NoError(t, err)
	config, err := clientcmd.BuildConfigFromFlags("", file)
	require.NoError(t, err)
	patch := fmt.Appendf(nil, `{"metadata":{"annotations":{%q:%q}}}`, history.Annotation, strings.ReplaceAll(right, "jane", "ivan"))
	secrets := kubernetes.NewForConfigOrDie(config).CoreV1().Secrets(acme)
	type fault struct{ Fault, Namespace string }
	type forged struct{ Credential string }
	verify := func(arguments ...string) (faults []fault, histories []forged, err error) {
		out, failed := shared.Output(t.Context(), sandbox.ClusterAdmin, "mintlog", append([]string{"verify", "-o=json"}, arguments...)...)
		var v struct {
			Log       struct{ Differences []fault }
			Histories []forged
		}
		if err := json.Unmarshal([]byte(out), &v); err != nil {
			return nil, nil, errors.Join(err, failed)
		}
		return v.Log.Differences, v.Histories, failed
	}
	forge := func(found func() error) { // again and again: as long as the change is young, more comes of it and corrects the history
		wait.For(t, func() error {
			if _, err := secrets.Patch(t.Context(), credential+event.AccountSecretSuffix, types.MergePatchType, patch, metav1.PatchOptions{}); err != nil {
				return err
			}
			return found()
		})
	}
	forge(func() error {
		_, histories, err := verify()
		if !slices.Contains(histories, forged{credential}) {
			return fmt.Errorf("what differs is %v: %w", histories, err)
		}
		return nil
	})
	victorialogs.InsertAsCozystack(t, shared.VictoriaLogsURL(), map[string]any{
		"date": time.Now().Format(time.RFC3339Nano), "log_source": "audit_log", "cluster": "root-cluster", "stage": "ResponseComplete", "verb": "create",
		"auditID": "made up", "eventID": strings.Repeat("0", 64), "objectRef": map[string]any{"namespace": "tenant-made-up"},
	})
	forge(func() error {
		faults, histories, err := verify("--repair")
		if err == nil || !slices.Contains(histories, forged{credential}) || !slices.Contains(faults, fault{"Inserted", "tenant-made-up"}) {
			return fmt.Errorf("what differs is %v and %v: %w", faults, histories, err)
		}
		assert.ErrorContains(t, err, "verification failed")
		return nil
	})
	wait.Equal(t, right, func() string { return shared.secret(t, credential).Annotations[history.Annotation] })
}
