package rotation

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"

	"github.com/mintlog/mintlog/test/framework/need"
)

func notDue(o *Options)      { o.IfOlder = 1000 * time.Hour }
func lenient(o *Options)     { o.StrictPods = false }
func noRestart(o *Options)   { o.Restart = nil }
func autoRestart(o *Options) { o.Restart, o.AutoRestart = nil, true }
func abort(o *Options)       { o.Abort, o.IfOlder = true, 0 }
func leakedGreen(o *Options) { o.Restart, o.IfOlder, o.Leaked = nil, 0, o.Credentials[1] }

func toSecret(name string) func(*Options) { return func(o *Options) { o.Secret = name } }

// A move is an event or a command. A command may be killed after a number of writes.
type move struct {
	name      string
	event     func(*namespace)
	options   Options
	killAfter int
}

func modelMoves() []move {
	moves := []move{
		{name: "a run that is not due", options: scheduled("orders", notDue)},
		{name: "a run without --restart", options: scheduled("orders", noRestart)},
		{name: "--restart auto", options: scheduled("orders", autoRestart, lenient)},
		{name: "--abort", options: scheduled("orders", abort)},
		{name: "--leaked", options: scheduled("orders", leakedGreen)},
		{name: "the other pair's run", options: scheduled("billing")},
		{name: "the other pair's run on this Secret", options: scheduled("billing", autoRestart, toSecret("orders-db"))},
		{name: "--leaked on the other Secret", options: scheduled("orders", leakedGreen, toSecret("billing-db"))},
		{name: "a Job starts", event: func(n *namespace) { n.startPod("Job", "orders-job", deployment{secret: "orders-db"}) }},
		{name: "a tool starts to revert restarts", event: func(n *namespace) { n.reverts = true }},
		{name: "the template loses its annotation", event: func(n *namespace) { n.deploy("orders", deployment{secret: "orders-db", key: "jdbc-uri"}) }},
		{name: "the template returns to the owner's Secret", event: func(n *namespace) { n.repoint("orders", "owner") }},
		{name: "the Deployment is renamed", event: func(n *namespace) {
			n.remove("orders")
			n.deploy("orders-new", deployment{secret: "orders-db"})
		}},
		{name: "the record is edited to name the other workload", event: func(n *namespace) {
			n.edit("orders-db", func(s *corev1.Secret) {
				s.Annotations[stateAnnotation] = strings.Replace(s.Annotations[stateAnnotation], `"restart":[`, `"restart":["deployment/billing",`, 1)
			})
		}},
	}
	for writes := range 7 {
		moves = append(moves, move{name: fmt.Sprint("a due run, with a write limit of ", writes), options: scheduled("orders"), killAfter: writes})
	}
	return moves
}

func (n *namespace) repoint(name, secret string) {
	d := n.deployments[name]
	d.secret = secret
	n.deploy(name, d)
}

// TestSwitchModel runs Switch itself, with its observation, checks and writes, through every short sequence of moves on two
// databases. The planner's model goes deeper and interleaves runs, but simulates those parts. The invariants are:
//
//  1. No write locks a pod out, except a Job after --leaked.
//  2. After each write, every key of each Secret has the same working login of its own database.
//  3. A run writes only to its own database's objects, and a run on the wrong Secret writes nothing.
//  4. Under --strict-pods, exit code 0 means that the listed workload reads the Secret.
//  5. Once Jobs have ended and pods were replaced, a run succeeds, even if restarts are still reverted.
//
// MINTLOG_MODEL_DEPTH adds to the depth.
func TestSwitchModel(t *testing.T) {
	depth, _ := strconv.Atoi(os.Getenv("MINTLOG_MODEL_DEPTH"))
	if depth += 2; !need.Exhaustive(t) {
		depth = 1
	}
	synctest.Test(t, func(t *testing.T) {
		moves, states := modelMoves(), 0
		var explore func(n *namespace, trace string, left int)
		explore = func(n *namespace, trace string, left int) {
			states++
			n.clone().checkRecovery(trace)
			if left == 0 {
				return
			}
			for _, m := range moves {
				next, trace := n.clone(), trace+"\n"+m.name
				if time.Sleep(time.Second); m.event != nil {
					m.event(next)
				} else if _ = next.runChecked(m, trace); next.version == n.version { // a refusal is a valid outcome
					continue
				}
				explore(next, trace, left-1)
			}
		}
		n := newNamespace(t)
		explore(n, "after a switch:", depth)
		require.Error(t, n.runChecked(move{options: scheduled("orders"), killAfter: 3}, ""))
		explore(n, "during a switch:", depth)
		t.Logf("depth %d: %d states", depth, states)
	})
}

func (n *namespace) runChecked(m move, trace string) error {
	t, o := n.t, m.options
	database, _, _ := strings.Cut(o.Credentials[0], ".")
	ctx, kill := context.WithCancel(t.Context())
	defer kill()
	excused, writes := n.lockedOut(), 0
	if o.Leaked != "" {
		excused = append(excused, "orders-job")
	}
	n.afterWrite = func(path string) {
		require.Subset(t, excused, n.lockedOut(), "invariant 1, %s", trace)
		data := n.secrets[database+"-db"].DeepCopy().Data
		delete(data, rollbackKey)
		login := [2]string{string(data["username"]), string(data["password"])}
		require.Equal(t, secretData(login[0], login[1]), data, "invariant 2, %s", trace)
		require.True(t, n.works(database, login), "invariant 2, %s", trace)
		require.Contains(t, path, "/"+database, "invariant 3, %s", trace)
		require.Equal(t, database+"-db", o.Secret, "invariant 3, %s", trace)
		require.Less(t, writes, 30, "the run does not end, %s", trace)
		if writes++; writes == m.killAfter {
			kill()
		}
	}
	defer func() { n.afterWrite = nil }()
	undoing := o.Abort || strings.Contains(n.secrets[database+"-db"].Annotations[stateAnnotation], `"aborted"`)
	err := n.run(ctx, o)
	if d, exists := n.deployments[database]; exists && err == nil && len(o.Restart) > 0 && !undoing {
		require.Equal(t, o.Secret, d.secret, "invariant 4, %s", trace)
	}
	require.NotContains(t, fmt.Sprint(n.output, err), "password-of-")
	return err
}

func (n *namespace) checkRecovery(trace string) {
	n.remove("orders-job")
	var err error
	for range 3 { // a run may write the Secret once more before its restart is reverted
		time.Sleep(time.Second)
		for _, p := range slices.Clone(n.pods) {
			if p.owner != "billing" {
				n.repoint(p.owner, "orders-db")
			}
		}
		if err = n.runChecked(move{options: scheduled("orders", autoRestart, notDue)}, trace+"\nrecovery"); err == nil {
			break
		}
	}
	require.NoError(n.t, err, "invariant 5, %s", trace)
	require.Empty(n.t, n.lockedOut(), "invariant 5, %s", trace)
}
