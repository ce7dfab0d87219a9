package rotation

import (
	"fmt"
	"net/url"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/mintlog/mintlog/mint/api/v1alpha1"
)

func TestSwitchOutcomes(t *testing.T) {
	const refused, unfinished, kept, revoked = "no change", "unfinished", "green is kept", "green is revoked"
	editing := func(change func(*corev1.Secret)) func(*namespace) {
		return func(n *namespace) { n.edit("orders-db", change) }
	}
	annotated := func(key string) func(*namespace) {
		return editing(func(s *corev1.Secret) { s.Annotations[key] = "true" })
	}
	copied := annotated("reflector.v1.k8s.emberstack.com/reflection-allowed")
	unknownKey := editing(func(s *corev1.Secret) {
		s.Data["config"] = append([]byte("account: green\nsecret: "), s.Data["password"]...)
	})
	copySecret := func(n *namespace) {
		n.edit("copy", func(s *corev1.Secret) { n.secrets["orders-db"].DeepCopyInto(s) })
	}
	moveToCopy := func(n *namespace) { copySecret(n); n.repoint("orders", "copy") }
	declaredFor := func(secret string) func(*namespace) {
		return func(n *namespace) {
			a := n.accounts["orders.blue"]
			a.targetSecret = secret
			n.accounts["orders.blue"] = a
		}
	}
	duringRun := func(write string, event func(*namespace)) func(*namespace) {
		return func(n *namespace) {
			n.afterWrite = func(path string) {
				if strings.Contains(path, write) {
					event(n)
				}
			}
		}
	}
	interrupt := func(n *namespace) {
		require.Error(n.t, n.runChecked(move{options: scheduled("orders"), killAfter: 3}, ""))
	}
	nothing := func(*namespace) {}
	deleted := func(n *namespace) { n.remove("orders") }
	alsoGone := func(o *Options) { o.Restart = append(o.Restart, Workload{"deployment", "gone"}) }
	with := func(changes ...func(*Options)) Options { return scheduled("orders", changes...) }

	for name, c := range map[string]struct {
		arrange          func(*namespace)
		options          Options
		outcome, message string
	}{
		"another pair's Secret":         {nothing, with(toSecret("billing-db")), refused, "belongs to billing.green"},
		"a second Secret":               {nothing, with(noRestart, toSecret("second")), refused, "has orders.green from secret/orders-db"},
		"declared for this Secret":      {declaredFor("orders-db"), with(), revoked, "Restarted deployment/orders;"},
		"declared for another":          {declaredFor("other"), with(), refused, "assigns orders.blue to secret/other"},
		"declared for another, leaked":  {declaredFor("other"), with(leakedGreen), revoked, "whose clients may lose"},
		"only the run moved to a copy":  {copySecret, with(lenient, toSecret("copy")), refused, "cannot share"},
		"only the client moved":         {moveToCopy, with(notDue), refused, "deployment/orders does not read"},
		"only the client, not strict":   {moveToCopy, with(lenient), kept, "Did not revoke orders.green, because deployment/orders does not read"},
		"both moved":                    {moveToCopy, with(toSecret("copy")), revoked, "Revoked"},
		"a deploy during the run":       {duringRun("/mint", moveToCopy), with(), unfinished, "does not read"},
		"copied elsewhere":              {copied, with(autoRestart), kept, "orders.green is not revoked, because secret/orders-db is copied"},
		"copied elsewhere, leaked":      {copied, with(leakedGreen), revoked, "restart them yourself"},
		"itself a copy":                 {annotated("replicator.v1.mittwald.de/replicate-from"), with(), refused, "the controller that copies it"},
		"an unknown format":             {unknownKey, with(notDue), refused, `key "config"`},
		"an unknown format, added late": {duringRun("/mint", unknownKey), with(), unfinished, `key "config"`},
		"one deleted workload":          {nothing, with(alsoGone, manual), revoked, "deployment/gone does not exist"},
		"only deleted workloads":        {deleted, with(), kept, "no listed workload reads"},
		"a mistyped workload":           {deleted, with(manual), refused, "could not find"},
		"deleted before a resume":       {func(n *namespace) { interrupt(n); deleted(n) }, with(manual), kept, "resuming"},
		"a reverted restart":            {func(n *namespace) { n.reverts = true }, with(), unfinished, "replace its pods yourself"},

		"a reverted restart, and new pods": {func(n *namespace) {
			interrupt(n)
			time.Sleep(time.Second)
			n.repoint("orders", "orders-db")
			n.reverts = true
		}, with(notDue), revoked, "Revoked"},
		"an unknown format that --uri replaces": {unknownKey, with(func(o *Options) {
			o.URI, o.URIKey = &url.URL{Scheme: "postgresql", Host: "db"}, "config"
		}), revoked, "Revoked"},
		"an injected reference": {func(n *namespace) {
			n.deployments["orders"] = deployment{secret: "owner"}
		}, with(notDue), kept, "Nothing to do"},
		"a reverted template whose new pod is not ready": {func(n *namespace) {
			n.deployments["orders"] = deployment{secret: "owner"}
			n.startPod("Deployment", "orders", n.deployments["orders"])
		}, with(notDue), refused, "does not read"},
		"a new workload": {func(n *namespace) {
			n.deploy("orders-new", deployment{secret: "orders-db", key: "pgpass"})
		}, with(notDue), refused, ErrUnlistedClient.Error()},
		"a client of other keys": {func(n *namespace) {
			n.deploy("orders", deployment{secret: "orders-db", key: "dbname"})
		}, with(autoRestart, notDue), kept, "does not write: dbname"},
		"a running Job": {func(n *namespace) {
			n.startPod("Job", "orders-job", deployment{secret: "orders-db"})
		}, with(), unfinished, "of job/orders-job still holds orders.green"},
		"a controller's Secret": {editing(func(s *corev1.Secret) {
			s.OwnerReferences = []metav1.OwnerReference{{Kind: "ExternalSecret", Name: "vault", Controller: new(true)}}
		}), with(), refused, "the ExternalSecret vault"},
		"another database's URI": {editing(func(s *corev1.Secret) {
			s.Data["reports"] = []byte("postgresql://green:other@reports/app")
		}), with(), revoked, `key "reports" of secret/orders-db keeps the word "green"`},
		"only username and password were reverted": {editing(func(s *corev1.Secret) {
			s.Data["username"], s.Data["password"] = []byte("blue"), []byte(passwordFor("orders.blue", 2))
		}), with(notDue), revoked, "was reverted"},
		"a key that was added before an abort": {func(n *namespace) {
			editing(func(s *corev1.Secret) { delete(s.Data, "jdbc-uri") })(n)
			n.reverts = true
			require.Error(n.t, n.run(n.t.Context(), with()))
			n.reverts = false
			editing(func(s *corev1.Secret) {
				s.Data["jdbc-uri"] = secretData("blue", string(s.Data["password"]))["jdbc-uri"]
			})(n)
		}, with(abort), kept, "Revoked orders.blue"},
		"a second round after a leak": {func(n *namespace) {
			require.NoError(n.t, n.run(n.t.Context(), with(leakedGreen)))
		}, with(leakedGreen), revoked, "No pod of deployment/orders"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				n := newNamespace(t)
				c.arrange(n)
				before, outcome := n.version, kept
				err := n.run(t.Context(), c.options)
				switch {
				case err != nil && n.version == before:
					outcome = refused
				case err != nil:
					outcome = unfinished
				case n.accounts["orders.green"].origin == v1alpha1.OriginRevoked:
					outcome = revoked
				}
				assert.Equal(t, c.outcome, outcome)
				assert.Contains(t, fmt.Sprint(n.output, err), c.message)
				assert.Empty(t, n.lockedOut())
			})
		})
	}
}

func TestPodInTheSecondOfTheWrite(t *testing.T) {
	for name, startsAfter := range map[string]int{"before it": 2, "after it, as with Reloader": 3} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				n, writes := newNamespace(t), 0
				n.afterWrite = func(string) {
					if writes++; writes == startsAfter {
						n.repoint("orders", "orders-db")
					}
				}
				require.NoError(t, n.run(t.Context(), scheduled("orders", noRestart)))
				assert.NotContains(t, n.output, "Warning")
				err := n.run(t.Context(), scheduled("orders", noRestart))
				assert.Equal(t, startsAfter == 3, err == nil, err)
			})
		})
	}
}
