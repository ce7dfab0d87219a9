package rotation

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"

	"github.com/mintlog/mintlog/internal/annotation"
	"github.com/mintlog/mintlog/internal/consumer"
	"github.com/mintlog/mintlog/mint/api/v1alpha1"
)

// inNewNamespace runs a subtest in which green is in use and blue is revoked.
func inNewNamespace(t *testing.T, name string, test func(*testing.T, *namespace)) {
	t.Run(name, func(t *testing.T) { synctest.Test(t, func(t *testing.T) { test(t, newNamespace(t)) }) })
}

func manual(o *Options) { o.IfOlder = 0 }

func (n *namespace) currentPassword(credential string) string {
	return passwordFor(credential, n.accounts[credential].revision)
}

func (n *namespace) revoked(credential string) bool {
	return n.accounts[credential].origin == v1alpha1.OriginRevoked
}

func (n *namespace) value(key string) string { return string(n.secrets["orders-db"].Data[key]) }

func (n *namespace) setValue(key, value string) {
	n.edit("orders-db", func(s *corev1.Secret) { s.Data[key] = []byte(value) })
}

// replaceSecret gives orders a Secret that no switch has written, and a client of all its keys.
func (n *namespace) replaceSecret(keysAndValues ...string) {
	n.edit("orders-db", func(s *corev1.Secret) { s.Annotations, s.Data = nil, map[string][]byte{} })
	for i := 0; i < len(keysAndValues); i += 2 {
		n.setValue(keysAndValues[i], keysAndValues[i+1])
	}
	time.Sleep(time.Second)
	n.deploy("orders", deployment{secret: "orders-db"})
}

// stopAfterPublishing leaves a switch to blue whose workload is not restarted yet.
func (n *namespace) stopAfterPublishing() {
	require.Error(n.t, n.runChecked(move{options: scheduled("orders"), killAfter: 3}, ""))
}

// requireRefusal requires that a run fails as invalid, and writes nothing.
func (n *namespace) requireRefusal(o Options, message string) {
	n.t.Helper()
	before := n.version
	err := n.run(n.t.Context(), o)
	require.ErrorIs(n.t, err, ErrInvalid, n.output)
	require.ErrorContains(n.t, err, message)
	require.Equal(n.t, before, n.version)
}

func TestSecretWithoutTheStandardKeys(t *testing.T) {
	for name, request := range map[string]func(*Options){"a switch": manual, "without a restart": noRestart, "a leak": leakedGreen} {
		inNewNamespace(t, "one of the logins, "+name, func(t *testing.T, n *namespace) {
			n.replaceSecret("DB_USER", "green", "DB_PASSWORD", n.currentPassword("orders.green"))
			n.requireRefusal(scheduled("orders", request), `the login in the key "DB_PASSWORD" cannot be rewritten`)
		})
	}
	inNewNamespace(t, "the remedy", func(t *testing.T, n *namespace) {
		password := n.currentPassword("orders.green")
		n.replaceSecret("URL", "postgresql://green:"+password+"@db", "username", "green", "password", password)
		require.NoError(t, n.run(t.Context(), scheduled("orders")))
		assert.Equal(t, "postgresql://blue:"+n.currentPassword("orders.blue")+"@db", n.value("URL"))
		assert.Contains(t, n.output, `Updated the keys "URL", "password", "username".`)
	})
	inNewNamespace(t, "only the key password", func(t *testing.T, n *namespace) {
		n.replaceSecret("user", "app", "password", "owner")
		n.requireRefusal(scheduled("orders", noRestart), `the key "user"`)
	})
	inNewNamespace(t, "another login that is read", func(t *testing.T, n *namespace) {
		n.replaceSecret("URL", "postgresql://app:owner@db")
		n.requireRefusal(scheduled("orders"), `the key "URL"`)
		n.edit("orders-db", func(s *corev1.Secret) { s.Annotations = map[string]string{consumer.UnrelatedKeys: "URL"} })
		require.NoError(t, n.run(t.Context(), scheduled("orders")))
		assert.NotContains(t, n.output, "none of its pods has the old login")
	})
	inNewNamespace(t, "another login, before the first mint", func(t *testing.T, n *namespace) {
		for name := range n.accounts {
			n.accounts[name] = account{revision: 1, origin: v1alpha1.OriginNotIssued, at: time.Now()}
		}
		n.replaceSecret("SMTP_PASSWORD", "mail")
		require.NoError(t, n.run(t.Context(), scheduled("orders", manual)))
		assert.Contains(t, n.output, "Warning: secret/orders-db lacks the key username or password")
		assert.Equal(t, "mail", n.value("SMTP_PASSWORD"))
	})
	inNewNamespace(t, "another login that nothing reads", func(t *testing.T, n *namespace) {
		n.replaceSecret("SMTP_PASSWORD", "mail")
		n.deploy("orders", deployment{secret: "orders-db", key: "uri"})
		require.NoError(t, n.run(t.Context(), scheduled("orders")))
		assert.Contains(t, n.output, "Warning: secret/orders-db lacks the key username or password")
	})
}

func TestUsernameFromAConfigMap(t *testing.T) {
	const warning = `the password in the key "DB_PASSWORD", but the username only in the key "username"`
	deploy := func(n *namespace, configMap string, moreKeys ...string) {
		password := n.currentPassword("orders.green")
		n.replaceSecret(append(moreKeys, "username", "green", "password", password, "DB_PASSWORD", password)...)
		n.deploy("orders", deployment{secret: "orders-db", configMap: configMap})
	}
	inNewNamespace(t, "one of the usernames", func(t *testing.T, n *namespace) {
		deploy(n, "green")
		n.requireRefusal(scheduled("orders"), "reads the password but not the username")
	})
	for _, configMap := range []string{"other", "forbidden"} {
		inNewNamespace(t, configMap, func(t *testing.T, n *namespace) {
			deploy(n, configMap)
			require.NoError(t, n.run(t.Context(), scheduled("orders")))
			assert.Contains(t, n.output, warning)
		})
	}
	inNewNamespace(t, "the Secret has that variable too", func(t *testing.T, n *namespace) {
		deploy(n, "green", "DB_USER", "green")
		require.NoError(t, n.run(t.Context(), scheduled("orders")))
		assert.NotContains(t, n.output, warning)
	})
}

func TestKeysThatChangeDuringASwitch(t *testing.T) {
	for key, revert := range map[string]func(n *namespace) string{
		"jdbc-uri": func(n *namespace) string { return n.value("jdbc-uri") },
		"conninfo": func(*namespace) string { return "host=db user=green" },
		"encoded":  func(n *namespace) string { return "green|" + n.currentPassword("orders.green") },
	} {
		inNewNamespace(t, "the old login is kept: "+key, func(t *testing.T, n *namespace) {
			old := revert(n)
			n.stopAfterPublishing()
			n.setValue(key, old)
			n.requireRefusal(scheduled("orders", notDue), "still holds orders.green in the key "+key)
			n.setValue(key, n.value("uri"))
			n.deployments["orders"] = deployment{secret: "orders-db"}
			require.NoError(t, n.run(t.Context(), scheduled("orders", notDue)))
			assert.True(t, n.revoked("orders.green"))
		})
	}
	inNewNamespace(t, "a leak is revoked with a warning", func(t *testing.T, n *namespace) {
		old := n.value("uri")
		n.stopAfterPublishing()
		n.setValue("uri", old)
		require.NoError(t, n.run(t.Context(), scheduled("orders", leakedGreen)))
		assert.Contains(t, n.output, "Warning: secret/orders-db still holds orders.green in the key uri")
		assert.NotContains(t, n.output, "none of its pods")
	})
	inNewNamespace(t, "after a switch without a restart", func(t *testing.T, n *namespace) {
		old := n.value("uri")
		require.NoError(t, n.run(t.Context(), scheduled("orders", noRestart)))
		n.setValue("uri", old)
		require.ErrorContains(t, n.run(t.Context(), scheduled("orders", notDue)), "in the key uri")
		assert.False(t, n.revoked("orders.green"))
	})
	inNewNamespace(t, "the next mint rewrites a key with the idle login", func(t *testing.T, n *namespace) {
		old := n.value("uri")
		n.remove("orders")
		require.NoError(t, n.run(t.Context(), scheduled("orders", noRestart)))
		n.setValue("uri", old)
		require.NoError(t, n.run(t.Context(), scheduled("orders", noRestart)))
		assert.Equal(t, secretData("green", n.currentPassword("orders.green")), n.secrets["orders-db"].Data)
	})
	inNewNamespace(t, "an abort rewrites a new key", func(t *testing.T, n *namespace) {
		n.stopAfterPublishing()
		n.setValue("npgsql", "Username=blue;Password="+n.currentPassword("orders.blue"))
		require.NoError(t, n.run(t.Context(), scheduled("orders", abort)))
		assert.Equal(t, "Username=green;Password="+n.currentPassword("orders.green"), n.value("npgsql"))
	})
	inNewNamespace(t, "an abort refuses an uncertain key", func(t *testing.T, n *namespace) {
		n.stopAfterPublishing()
		n.setValue("legacy", "blue|"+n.currentPassword("orders.blue"))
		n.requireRefusal(scheduled("orders", abort), `key "legacy"`)
	})
}

func TestKeysOfOtherServices(t *testing.T) {
	inNewNamespace(t, "kept with a warning", func(t *testing.T, n *namespace) {
		values := map[string]string{"SMTP_USER": "green", "SMTP_TOKEN": "t0ken", "DEPLOYMENT_COLOR": "green"}
		for key, value := range values {
			n.setValue(key, value)
		}
		require.NoError(t, n.run(t.Context(), scheduled("orders")))
		assert.True(t, n.revoked("orders.green"))
		for key, value := range values {
			assert.Equal(t, value, n.value(key))
			assert.Equal(t, value == "green", strings.Contains(n.output, fmt.Sprintf("Warning: key %q", key)), n.output)
		}
	})
	inNewNamespace(t, "declared unrelated", func(t *testing.T, n *namespace) {
		n.setValue("MAIL_USER", "green")
		n.edit("orders-db", func(s *corev1.Secret) { s.Annotations[consumer.UnrelatedKeys] = "MAIL_USER" })
		require.NoError(t, n.run(t.Context(), scheduled("orders")))
		assert.Equal(t, "green", n.value("MAIL_USER"))
		assert.NotContains(t, n.output, "Warning")
	})
}

func TestContainerThatReadsOnlyThePassword(t *testing.T) {
	const message = "of deployment/orders reads the password but not the username"
	onlyPassword := deployment{secret: "orders-db", key: "password"}
	for name, request := range map[string]func(*Options){"restarted": manual, "not restarted": noRestart, "not due": notDue} {
		inNewNamespace(t, name, func(t *testing.T, n *namespace) {
			n.deploy("orders", onlyPassword)
			n.requireRefusal(scheduled("orders", request), message)
		})
	}
	for name, throughAPI := range map[string]bool{"envFrom": false, "the API": true} {
		inNewNamespace(t, "a fixed username beside "+name, func(t *testing.T, n *namespace) {
			n.deploy("orders", deployment{secret: "orders-db", throughAPI: throughAPI, fixedUser: "green"})
			n.requireRefusal(scheduled("orders"), message)
		})
	}
	inNewNamespace(t, "a fixed username in another database's client", func(t *testing.T, n *namespace) {
		n.deploy("billing", deployment{secret: "billing-db", fixedUser: "green"})
		require.NoError(t, n.run(t.Context(), scheduled("orders")))
	})
	inNewNamespace(t, "deployed during the run", func(t *testing.T, n *namespace) {
		n.afterWrite = func(string) { n.deployments["orders"] = onlyPassword }
		require.ErrorContains(t, n.run(t.Context(), scheduled("orders")), message)
		assert.False(t, n.revoked("orders.green"))
		n.afterWrite = nil
		require.NoError(t, n.run(t.Context(), scheduled("orders", abort)))
	})
	inNewNamespace(t, "a template that was corrected", func(t *testing.T, n *namespace) {
		n.deploy("orders", onlyPassword)
		n.deployments["orders"] = deployment{secret: "orders-db"}
		require.NoError(t, n.run(t.Context(), scheduled("orders")))
	})
	inNewNamespace(t, "a leak warns", func(t *testing.T, n *namespace) {
		n.deploy("orders", onlyPassword)
		require.NoError(t, n.run(t.Context(), scheduled("orders", leakedGreen)))
		assert.Contains(t, n.output, message)
	})
}

func TestClientThatDoesNotReferenceTheSecret(t *testing.T) {
	moveToCopy := func(n *namespace) {
		n.edit("copy", func(s *corev1.Secret) { n.secrets["orders-db"].DeepCopyInto(s) })
		n.repoint("orders", "copy")
	}
	inNewNamespace(t, "it was pointed at a copy", func(t *testing.T, n *namespace) {
		moveToCopy(n)
		require.NoError(t, n.run(t.Context(), scheduled("orders", autoRestart)))
		assert.Contains(t, n.output, "Did not revoke orders.green, because pod/")
		require.ErrorIs(t, n.run(t.Context(), scheduled("orders", autoRestart)), ErrInUse)
		assert.Empty(t, n.lockedOut())
		require.NoError(t, n.run(t.Context(), scheduled("orders", autoRestart, func(o *Options) { o.Idle = "orders.green" })))
	})
	inNewNamespace(t, "it is named, and reads the Secret through the API", func(t *testing.T, n *namespace) {
		n.deploy("orders", deployment{secret: "orders-db", throughAPI: true})
		for _, old := range []string{"orders.green", "orders.blue"} {
			require.NoError(t, n.run(t.Context(), scheduled("orders")))
			assert.True(t, n.revoked(old))
			assert.Contains(t, n.output, "Restarted deployment/orders.\n")
			assert.Empty(t, n.lockedOut())
		}
	})
	inNewNamespace(t, "it is annotated", func(t *testing.T, n *namespace) {
		n.deploy("orders", deployment{secret: "orders-db", throughAPI: true, annotations: map[string]string{annotation.ReadsLogin: "orders-db"}})
		require.NoError(t, n.run(t.Context(), scheduled("orders", autoRestart)))
		assert.Contains(t, n.output, "Restarted deployment/orders; none of its pods has the old login.")
		assert.Empty(t, n.lockedOut())
	})
}

func TestChangesOfTheData(t *testing.T) {
	for want, request := range map[int]func(*Options){1: noRestart, 2: manual} {
		inNewNamespace(t, fmt.Sprint(want), func(t *testing.T, n *namespace) {
			changes, last := 0, fmt.Sprint(n.secrets["orders-db"].Data)
			n.afterWrite = func(string) {
				if data := fmt.Sprint(n.secrets["orders-db"].Data); data != last {
					changes, last = changes+1, data
				}
			}
			engine := &refusalRecorder{namespace: n, during: func() error { return nil }}
			require.NoError(t, n.run(t.Context(), scheduled("orders", engine.checked, request)))
			assert.Equal(t, want, changes)
		})
	}
}
