package rotation

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/mintlog/mintlog/internal/consumer"
	"github.com/mintlog/mintlog/internal/switching"
	"github.com/mintlog/mintlog/mint/client/rotation/internal/planner"
)

// test/compat/corpus has the doubts about Secrets and workloads, and test/suites/engines asks real servers. These tests cover
// when a run asks, and what it then does.

// A scriptedEngine shows the connections that a test describes.
type scriptedEngine struct {
	// connected has the addresses of each user's clients.
	connected  map[string][]string
	missing    []string
	compareErr error
	sessionErr error
	blind      bool // it has neither sessions nor privileges
}

func (e *scriptedEngine) Abilities() switching.Abilities {
	return switching.Abilities{AwaitLogin: true, Try: true, Sessions: !e.blind, Privileges: !e.blind}
}

func (*scriptedEngine) AwaitLogin(context.Context, consumer.Login, func(string)) error   { return nil }
func (*scriptedEngine) AwaitRefusal(context.Context, consumer.Login, func(string)) error { return nil }
func (*scriptedEngine) Try(context.Context, consumer.Login) (bool, error)                { return true, nil }
func (*scriptedEngine) Disconnect()                                                      {}

func (e *scriptedEngine) MissingPrivileges(context.Context, consumer.Login, consumer.Login) ([]string, error) {
	return e.missing, e.compareErr
}

func (e *scriptedEngine) Sessions(_ context.Context, query switching.SessionQuery) (switching.Sample, error) {
	list := func(username string) (sessions []switching.Session) {
		for _, address := range e.connected[username] {
			sessions = append(sessions, switching.Session{ID: address, Client: switching.Client{Address: address}})
		}
		return sessions
	}
	return switching.Sample{Sessions: list(query.Username), PartnerSessions: list(query.Partner)}, e.sessionErr
}

// runStrictly is a strict switch with a time limit of five minutes.
func (n *namespace) runStrictly(engine *scriptedEngine, changes ...func(*Options)) error {
	o := scheduled("orders", func(o *Options) {
		o.Strict, o.StrictPods, o.IfOlder = true, false, 0
		o.Hooks.OpenEngine = func(string, string) (switching.Engine, error) { return engine, nil }
	})
	for _, change := range changes {
		change(&o)
	}
	time.Sleep(time.Second)
	ctx, cancel := context.WithTimeout(n.t.Context(), 5*time.Minute)
	defer cancel()
	n.output, o.Progress = "", func(line string) { n.output += line + "\n" }
	return Switch(ctx, configFor(n), o)
}

func notStrict(o *Options)    { o.Strict = false }
func greenIsIdle(o *Options)  { o.Idle = "orders.green" }
func addWriter(n *namespace)  { n.edit("orders-db", ownedByShop) }
func addKeyWord(n *namespace) { n.setValue("COLOR", "green") }

func ownedByShop(s *corev1.Secret) {
	s.OwnerReferences = []metav1.OwnerReference{{Kind: "Shop", Name: "s"}}
}

func TestDoubts(t *testing.T) {
	for name, c := range map[string]struct {
		arrange func(*namespace)
		message string
	}{
		"a word":   {addKeyWord, `key "COLOR" of secret/orders-db keeps the word "green"`},
		"an owner": {addWriter, "is owned by the Shop s"},
		"a variable": {func(n *namespace) {
			n.deployments["orders"] = deployment{secret: "orders-db", key: "uri", fixedUser: "green"}
		}, "{name: PGUSER, valueFrom: {secretKeyRef: {name: orders-db, key: username}}}"},
	} {
		inNewNamespace(t, name+" stops --strict before any change, even if it is not due", func(t *testing.T, n *namespace) {
			c.arrange(n)
			before := n.version
			for _, request := range []func(*Options){manual, notDue, noRestart} {
				if name == "a variable" {
					n.repoint("orders", "orders-db")
					before = n.version
				}
				err := n.runStrictly(&scriptedEngine{}, request)
				require.ErrorIs(t, err, ErrInvalid)
				assert.ErrorContains(t, err, c.message)
			}
			assert.Equal(t, before, n.version)
		})
		for policy, request := range map[string]func(*Options){"without --strict": notStrict, "during a leak": leakedGreen} {
			inNewNamespace(t, name+" is a warning "+policy, func(t *testing.T, n *namespace) {
				c.arrange(n)
				start := time.Now()
				require.NoError(t, n.runStrictly(&scriptedEngine{}, request))
				assert.Contains(t, n.output, c.message)
				assert.True(t, n.revoked("orders.green"))
				assert.Less(t, time.Since(start), 5*time.Second)
			})
		}
		inNewNamespace(t, name+" that appears during the rollout keeps the old login", func(t *testing.T, n *namespace) {
			n.afterWrite = func(path string) {
				if path == "deployments/orders" {
					annotations := n.deployments["orders"].annotations
					c.arrange(n)
					d := n.deployments["orders"]
					d.annotations = annotations
					n.deployments["orders"] = d
				}
			}
			require.ErrorContains(t, n.runStrictly(&scriptedEngine{}), c.message)
			assert.False(t, n.revoked("orders.green"))
			n.afterWrite = nil
			require.NoError(t, n.runStrictly(&scriptedEngine{}, abort), "a doubt never stops an abort")
			assert.Equal(t, "green", n.value("username"))
		})
	}
	inNewNamespace(t, "all are listed at once", func(t *testing.T, n *namespace) {
		addWriter(n)
		addKeyWord(n)
		assert.ErrorContains(t, n.runStrictly(&scriptedEngine{}), "--strict has 2 doubts")
	})
	inNewNamespace(t, "a key that cannot be rewritten does not delay a leak", func(t *testing.T, n *namespace) {
		n.setValue("legacy", "green|"+n.currentPassword("orders.green"))
		require.NoError(t, n.runStrictly(&scriptedEngine{}, leakedGreen))
		assert.Contains(t, n.output, `Warning: key "legacy"`)
		assert.True(t, n.revoked("orders.green"))
	})
	inNewNamespace(t, "an object that cannot be read is named", func(t *testing.T, n *namespace) {
		n.deploy("orders", deployment{secret: "orders-db", configMap: "forbidden"})
		require.NoError(t, n.runStrictly(&scriptedEngine{}))
		assert.Contains(t, n.output, "Warning: deployment/orders may get a fixed username from configmap/forbidden, which this run may not read.")
	})
	inNewNamespace(t, "an engine's limits are named", func(t *testing.T, n *namespace) {
		require.NoError(t, n.runStrictly(&scriptedEngine{blind: true}))
		assert.Contains(t, n.output, "Warning: this engine shows no connections")
		assert.Contains(t, n.output, "Warning: --strict cannot check that both logins have the same privileges")
	})
}

func TestUnequalLogins(t *testing.T) {
	for message, engine := range map[string]*scriptedEngine{
		`"blue" lacks what "green" has (a; b; c; d; e; and 1 more)`: {missing: []string{"a", "b", "c", "d", "e", "f"}},
		"cannot compare the privileges":                             {compareErr: errors.New("down")},
	} {
		inNewNamespace(t, message, func(t *testing.T, n *namespace) {
			require.ErrorContains(t, n.runStrictly(engine), message)
			assert.Equal(t, "green", n.value("username"))

			lenient := n.clone()
			require.NoError(t, lenient.runStrictly(engine, notStrict))
			assert.Contains(t, lenient.output, message)

			n.edit("orders-db", func(s *corev1.Secret) { s.Annotations[unneededPrivileges] = "green" })
			require.NoError(t, n.runStrictly(engine))
			assert.True(t, n.revoked("orders.green"))
		})
	}
	inNewNamespace(t, "a login at its limit is compared before the revoke", func(t *testing.T, n *namespace) {
		engine := &scriptedEngine{compareErr: switching.ErrCrowded}
		n.afterWrite = func(path string) {
			if path == "deployments/orders" {
				engine.compareErr, engine.missing = nil, []string{"SELECT"}
			}
		}
		require.ErrorContains(t, n.runStrictly(engine), `"blue" lacks what "green" has (SELECT)`)
		assert.False(t, n.revoked("orders.green"))
	})
}

func TestEvidenceOfUse(t *testing.T) {
	// moving has a pod that follows the Secret, and other clients of the old login.
	moving := func(n *namespace, others ...string) *scriptedEngine {
		engine := &scriptedEngine{connected: map[string][]string{"green": append([]string{"old-pod"}, others...)}}
		n.afterWrite = func(path string) {
			if path == "deployments/orders" {
				engine.connected = map[string][]string{"green": others, "blue": {"new-pod"}}
			}
		}
		return engine
	}
	inNewNamespace(t, "a healthy switch ends a minute after its rollout", func(t *testing.T, n *namespace) {
		start := time.Now()
		require.NoError(t, n.runStrictly(moving(n)))
		assert.InDelta(t, 62, time.Since(start).Seconds(), 2)
		assert.Regexp(t, `Watched the connections for 6\ds \(\d+ samples\): orders.green had none in the last 60s, and orders.blue is in use.\nNot visible: `, n.output)
		assert.NotContains(t, n.output, "Warning")
		assert.NotContains(t, n.secrets["orders-db"].Annotations[stateAnnotation], "usage")
	})
	inNewNamespace(t, "use from before the write is remembered", func(t *testing.T, n *namespace) {
		engine := moving(n)
		n.afterWrite = func(string) {
			if n.value("username") == "blue" {
				engine.connected = nil
			}
		}
		for range 2 {
			require.ErrorContains(t, n.runStrictly(engine), "orders.green was in use, and no client has used orders.blue yet")
		}
		require.NoError(t, n.runStrictly(engine, greenIsIdle))
		assert.Contains(t, n.output, "--idle confirms that orders.green has no clients.")
	})
	for name, release := range map[string]func(*namespace, *scriptedEngine) error{
		"it moves": func(n *namespace, e *scriptedEngine) error {
			e.connected["blue"] = []string{"vm"}
			return n.runStrictly(e)
		},
		"a day passes": func(n *namespace, e *scriptedEngine) error {
			time.Sleep(24 * time.Hour)
			return n.runStrictly(e)
		},
		"a run without --strict warns of it": func(n *namespace, e *scriptedEngine) error {
			err := n.runStrictly(e, notStrict)
			assert.Contains(n.t, n.output, "Warning: a client at vm used orders.green after the rollout")
			return err
		},
		"a person confirms": func(n *namespace, e *scriptedEngine) error { return n.runStrictly(e, greenIsIdle) },
	} {
		inNewNamespace(t, "a straggler holds the login until "+name, func(t *testing.T, n *namespace) {
			engine := moving(n, "vm")
			require.ErrorContains(t, n.runStrictly(engine, greenIsIdleIfResumed(n)), "orders.green has a connection from vm")
			require.ErrorContains(t, n.runStrictly(engine, greenIsIdleIfResumed(n)), "orders.green has a connection from vm")
			engine.connected["green"], n.afterWrite = nil, nil
			require.ErrorContains(t, n.runStrictly(engine), "orders.green is kept for a client at vm")
			require.NoError(t, n.clone().runStrictly(&scriptedEngine{}, abort), "it can still be aborted")
			require.NoError(t, release(n, engine))
			assert.True(t, n.revoked("orders.green"))
		})
	}
	inNewNamespace(t, "a standby is refused before any change", func(t *testing.T, n *namespace) {
		before := n.version
		require.ErrorIs(t, n.runStrictly(&scriptedEngine{sessionErr: fmt.Errorf("a standby: %w", switching.ErrWrongServer)}), ErrInvalid)
		assert.Equal(t, before, n.version)
	})
	inNewNamespace(t, "an idle login that still works is watched before its mint", func(t *testing.T, n *namespace) {
		n.remove("orders")
		engine := &scriptedEngine{connected: map[string][]string{}}
		start := time.Now()
		require.NoError(t, n.runStrictly(engine, noRestart))
		assert.Less(t, time.Since(start), 5*time.Second, "a revoked login needs no watch")

		late := n.clone()
		start = time.Now()
		require.NoError(t, n.runStrictly(engine, noRestart))
		assert.Greater(t, time.Since(start), time.Minute)

		connecting := &lateClient{engine, time.Now().Add(30 * time.Second)}
		err := late.runStrictly(engine, noRestart, func(o *Options) {
			o.Hooks.OpenEngine = func(string, string) (switching.Engine, error) { return connecting, nil }
		})
		assert.ErrorContains(t, err, "orders.green has a connection from vm, and a switch would end its password")
	})
}

func greenIsIdleIfResumed(n *namespace) func(*Options) {
	if n.value("username") == "blue" {
		return greenIsIdle
	}
	return manual
}

// A lateClient connects as green from a time on.
type lateClient struct {
	*scriptedEngine
	from time.Time
}

func (c *lateClient) Sessions(ctx context.Context, query switching.SessionQuery) (switching.Sample, error) {
	if time.Now().After(c.from) {
		c.connected["green"] = []string{"vm"}
	}
	return c.scriptedEngine.Sessions(ctx, query)
}

func TestEvents(t *testing.T) {
	for name, c := range map[string]struct {
		request  func(*Options)
		underway bool
	}{
		"a switch":              {manual, true},
		"a dry run":             {func(o *Options) { o.DryRun = true }, false},
		"a run that is not due": {notDue, false},
	} {
		inNewNamespace(t, name, func(t *testing.T, n *namespace) {
			var events []switching.Event
			require.NoError(t, n.runStrictly(&scriptedEngine{blind: true}, c.request, func(o *Options) {
				o.Hooks.Report = func(event switching.Event) { events = append(events, event) }
			}))
			assert.Equal(t, switching.Warning, events[0].Kind)
			assert.False(t, events[0].Underway)
			assert.Equal(t, c.underway, events[len(events)-1].Underway)
		})
	}
}

func TestContainerThatHasEnded(t *testing.T) {
	for name, c := range map[string]struct {
		policy, list, state string
		access              planner.Access
	}{
		"for good":                  {"Never", "containers", "terminated: {exitCode: 1}", planner.NoAccess},
		"successfully":              {"OnFailure", "containers", "terminated: {exitCode: 0}", planner.NoAccess},
		"and is retried":            {"OnFailure", "containers", "terminated: {exitCode: 1}", planner.Pinned},
		"and is restarted":          {"Always", "containers", "terminated: {exitCode: 0}", planner.Pinned},
		"not yet":                   {"Never", "containers", "running: {}", planner.Pinned},
		"and may have passed it on": {"Never", "initContainers", "terminated: {exitCode: 0}", planner.Pinned},
	} {
		t.Run(name, func(t *testing.T) {
			pod := observedPod(t, fmt.Sprintf(`
spec: {restartPolicy: %s, %s: [{name: report, envFrom: [{secretRef: {name: db}}]}]}
status: {containerStatuses: [{name: report, state: {%s}}]}`, c.policy, c.list, c.state))
			assert.Equal(t, c.access, pod.Access)
		})
	}
}
