package attribution

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/util/retry"

	"github.com/mintlog/mintlog/internal/cozystack"
	"github.com/mintlog/mintlog/store/ledger"
	"github.com/mintlog/mintlog/test/framework/sandbox"
)

// edit changes the account Secret as a member of the break-glass group.
func (a account) edit(change func(*corev1.Secret)) {
	secrets := a.Kubernetes(sandbox.ClusterAdmin, 0).CoreV1().Secrets(acme)
	require.NoError(a.t, retry.RetryOnConflict(retry.DefaultRetry, func() error {
		secret, err := secrets.Get(a.t.Context(), a.credential+".account", metav1.GetOptions{})
		require.NoError(a.t, err)
		change(secret)
		_, err = secrets.Update(a.t.Context(), secret, metav1.UpdateOptions{})
		return err
	}))
}

// forgeEntry sets a password, and adds a ledger entry in jane's name that matches it.
func (a account) forgeEntry(at time.Time) {
	a.edit(func(secret *corev1.Secret) {
		book, err := ledger.Parse(secret.Annotations[ledger.Annotation])
		require.NoError(a.t, err)
		entry := book.Newest()
		entry.ID, entry.AuditID, entry.At = strings.Repeat("c", 32), "forged", at.UTC()
		secret.Data["password"] = []byte("chosen")
		entry.Caller, entry.Stored = book.CallerDigest(entry.AuditID, "jane"), book.StoredDigest(entry.AuditID, secret.Data["password"])
		secret.Annotations[ledger.Annotation] = book.Append(entry).Encode()
	})
}

func TestBypass(t *testing.T) {
	c := &cluster{Sandbox: sandbox.Open(t, sandbox.Options{Apiservers: 1, NoControllerManager: true})}
	require.NoError(t, c.ApplyManifest(t.Context(), "", []byte(operatorBinding)))
	var err error
	c.mintServer, err = c.Serve(t.Context(), shortDeadline)
	require.NoError(t, err)
	forged, postdated, hidden, unlogged := c.minted(t, "forged"), c.minted(t, "postdated"), c.minted(t, "hidden"), c.minted(t, "unlogged")
	c.awaitOutput(t, "mintlog who --strict "+shortDeadline+" "+forged.credential, "Events after")
	awaitAccusation := func(t *testing.T, a account) {
		c.awaitOutput(t, "mintlog who "+shortDeadline+" "+a.credential, "Now: the audit log has no request for the current password. Mint a new one")
		assert.NotContains(t, c.awaitOutput(t, "kubectl credentials history "+a.credential, "<NOBODY IN THE LOG>"), "! Gap")
	}
	verify := func(t *testing.T) string {
		out, err := c.Command(t.Context(), operator, "mintlog", "verify", "--strict").CombinedOutput()
		assert.Error(t, err, string(out))
		return string(out)
	}

	t.Run("by a forged ledger entry does not excuse itself", func(t *testing.T) {
		forged.forgeEntry(time.Now())
		awaitAccusation(t, forged)
	})

	t.Run("by an entry that is dated next year does not stay pending", func(t *testing.T) {
		postdated.forgeEntry(time.Now().AddDate(1, 0, 0))
		awaitAccusation(t, postdated)
		assert.Contains(t, verify(t), postdated.credential)
	})

	t.Run("is not hidden from verify by Cozystack's annotation", func(t *testing.T) {
		hidden.edit(func(secret *corev1.Secret) {
			secret.Data["password"], secret.Annotations[cozystack.ByAnnotation] = []byte("chosen"), ""
			delete(secret.Annotations, ledger.Annotation)
		})
		assert.Contains(t, verify(t), hidden.credential+": its ledger is unreadable")
	})

	t.Run("of kube-apiserver is not excused by a removed archive", func(t *testing.T) {
		require.NoError(t, c.mintServer.Stop())
		arguments := slices.DeleteFunc(c.AllArguments(), func(argument string) bool { return strings.HasPrefix(argument, "--victorialogs=") })
		_, err := c.Run(t.Context(), "without-archive", c.Binary(), append(arguments, shortDeadline, "--victorialogs=")...)
		require.NoError(t, err)
		require.NoError(t, c.LayAPI(t.Context()))
		unlogged.mintAs(root, "root")
		unlogged.request(sandbox.Call{Config: c.FrontProxy(c.MintAddress(), "jane", "tenant-acme-admin")}, "mint")
		awaitAccusation(t, unlogged)
	})
}
