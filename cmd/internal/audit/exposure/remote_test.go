package exposure

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/store/event"
)

func TestSwitchToARemoteSecret(t *testing.T) {
	operator := sender{user: "ops"}
	// switchTo logs a switch, with the writes of its Secret only if this cluster has that.
	switchTo := func(target string, writes ...event.ObjectRef) (s script) {
		send := func(verb string, refs ...event.ObjectRef) {
			for _, ref := range refs {
				s.send(operator, verb, ref, 200, "").UserAgent = "kubectl-credentials/0.7.0 switch-target/" + target
			}
		}
		send("get", credentialRef("shop", "db.blue", ""), credentialRef("shop", "db.green", ""))
		send("create", writes...)
		send("create", credentialRef("shop", "db.blue", "mint"))
		send("update", writes...)
		return s
	}
	const command = "kubectl credentials switch db.blue db.green --to-secret db --target-namespace apps "

	t.Run("a reader in another namespace holds the password", func(t *testing.T) {
		s := switchTo("apps/db", secretRef("apps", "db"))
		s.send(jane, "get", secretRef("apps", "db"), 200, "")
		out, err := offline(t, s.log(t), "jane")
		require.NoError(t, err)
		assert.Regexp(t, `shop +db.blue .*was in secret/db in namespace apps`, out)
		assert.Contains(t, out, command+"-n shop --leaked db.blue")
	})
	for target, namespace := range map[string]string{"apps/db": "shop", "apps/db@1": "apps"} {
		t.Run("a reader of the same name in "+namespace+" does not hold that of "+target, func(t *testing.T) {
			s := switchTo(target)
			s.send(jane, "get", secretRef(namespace, "db"), 200, "")
			out, err := offline(t, s.log(t), "jane")
			require.NoError(t, err)
			assert.NotContains(t, out, "db.blue  ")
			assert.NotContains(t, out, "kubectl credentials switch")
		})
	}
	t.Run("another cluster", func(t *testing.T) {
		s := switchTo("apps/db@1")
		out, err := offline(t, s.log(t), "ops")
		require.NoError(t, err)
		assert.Contains(t, out, command+"--target-context TARGET_CONTEXT -n shop --leaked db.blue")
		assert.Contains(t, out, "whose namespace has the UID 1")
	})
}
