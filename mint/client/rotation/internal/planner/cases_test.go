package planner

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// These cases need what the model lacks: messages, time, overwritten accounts, and workloads that cannot be rolled.

var (
	blueMint  = Password{Credential: "db.blue", Username: "blue", ID: "blue02", Revision: 2, At: second(0)}
	greenMint = Password{Credential: "db.green", Username: "green", ID: "green02", Revision: 2, At: second(10)}
)

// movingToGreen is an unfinished switch from blue to green, written in second 12. It has restarted nothing yet.
func movingToGreen(workloads ...string) *Observation {
	o := &Observation{Now: second(100)}
	o.Target = Target{Username: "green", HasPassword: true, Rollback: &Rollback{MintID: greenMint.ID, Username: "blue", Digest: "blue"},
		Record: Record{Active: greenMint, Previous: blueMint, Digest: "green", WrittenAt: second(12), Restart: workloads, Revoke: true}}
	for i, p := range []Password{blueMint, greenMint} {
		o.Logins[i] = Login{Password: p, Issued: true, MayBeInUse: true, Minted: true}
	}
	for _, name := range workloads {
		o.Workloads = append(o.Workloads, Workload{Name: name, Token: blueMint.ID, Reads: true})
		o.Pods = append(o.Pods, startedPod(name, blueMint.ID, 2))
	}
	return o
}

func switchedToGreen() *Observation {
	o := movingToGreen()
	o.Target.Revoke, o.Target.Rollback = false, nil
	o.Logins[0] = Login{Password: Password{Credential: "db.blue", Username: "blue", ID: "blue03", Revision: 3}, Revoked: true}
	return o
}

func startedPod(owner, token string, at int8) Pod {
	return Pod{Name: podNames[at], Owner: owner, Restartable: owner != "job/export", Access: Pinned, Token: token, Started: second(at), LastRead: second(at)}
}

func firstStep(request Request, o *Observation) Step {
	request.Secret = "db"
	return Run{Request: &request, ID: "run"}.Next(o)
}

func TestLeakedLogin(t *testing.T) {
	leaked := Request{Leaked: "db.blue"}
	t.Run("a stuck workload does not keep the others on it", func(t *testing.T) {
		o := movingToGreen("deployment/stuck", "deployment/orders")
		o.Workloads[0].Token, o.Workloads[0].Rollout = greenMint.ID, "the rollout is incomplete"
		assert.Equal(t, Wait, firstStep(Request{AutoRestart: true}, o).Action, "an ordinary switch stops at the first")
		step := firstStep(leaked, o)
		require.Equal(t, Restart, step.Action)
		assert.Equal(t, "deployment/orders", step.Workload)

		o.Workloads[1].Token, o.Pods[1].Token = greenMint.ID, greenMint.ID
		assert.Equal(t, []string{"deployment/stuck: the rollout is incomplete; pod/p2 is not ready"}, step.Then.Next(o).Report)
	})
	t.Run("a Job that started after the checks is named", func(t *testing.T) {
		o := movingToGreen()
		run := firstStep(leaked, o).Then
		o.Target.Rollback, o.Pods = nil, []Pod{startedPod("job/export", "", 11), startedPod("job/export", "", 13)}
		step := run.Next(o)
		require.Equal(t, Revoke, step.Action)
		assert.Equal(t, []string{"pod/p11 of job/export cannot be restarted, and loses its login if it holds db.blue"}, step.Warnings)
	})
	t.Run("a mistyped Secret is refused", func(t *testing.T) {
		o := switchedToGreen()
		o.Target, o.Pods = Target{}, []Pod{{Name: "client of the real Secret"}}
		step := firstStep(Request{Leaked: "db.green"}, o)
		require.Equal(t, Stop, step.Action)
		assert.Contains(t, step.Problem.Text, "no pod reads it")

		o.Pods = []Pod{startedPod("job/export", "", 13)}
		assert.Equal(t, Mint, firstStep(Request{Leaked: "db.green"}, o).Action, "a deleted Secret is not")
	})
	t.Run("a workload that cannot be rolled is named and skipped", func(t *testing.T) {
		o := movingToGreen("deployment/paused", "statefulset/manual")
		o.Workloads[0].Paused, o.Workloads[1].Manual = true, true
		step := firstStep(leaked, o)
		require.Equal(t, Write, step.Action)
		assert.Empty(t, step.Plan.Restart)
		assert.Contains(t, step.Plan.Warnings, "statefulset/manual is paused or is not replaced by a rolling update: restart its pods yourself")
	})
	t.Run("it is revoked again, because a session may have set a password", func(t *testing.T) {
		assert.Equal(t, Write, firstStep(leaked, switchedToGreen()).Action)
	})
}

func TestAbort(t *testing.T) {
	abort := Request{Abort: true, AutoRestart: true}
	t.Run("the copy belongs to another mint", func(t *testing.T) {
		o := movingToGreen()
		o.Target.Rollback.MintID = "green01"
		assert.Equal(t, Stop, firstStep(abort, o).Action)
	})
	t.Run("the old account Secret was overwritten", func(t *testing.T) {
		o := movingToGreen()
		o.Logins[0].Overwritten = true
		assert.Equal(t, Stop, firstStep(abort, o).Action)
	})
	for name, c := range map[string]struct {
		started             int8
		unscheduled, failed bool
		want                Action
	}{
		"no room for new pods, and the old pod kept its login":       {2, true, false, Revoke},
		"the rollout has failed, and the old pod kept its login":     {2, false, true, Revoke},
		"the rollout is progressing":                                 {2, false, false, Wait},
		"no room for new pods, and the old pod has the failed login": {13, true, false, Wait},
	} {
		t.Run(name, func(t *testing.T) {
			o := movingToGreen("deployment/orders")
			restore := firstStep(abort, o)
			require.Equal(t, Restore, restore.Action)
			o.Target = Target{Record: restore.Record, Username: "blue", HasPassword: true}
			o.Target.WrittenAt = second(20)
			token := o.Target.Token()
			o.Workloads[0] = Workload{Name: "deployment/orders", Token: token, Rollout: "the rollout is incomplete", Failed: c.failed}
			o.Pods = []Pod{startedPod("deployment/orders", blueMint.ID, c.started), startedPod("deployment/orders", token, 21)}
			o.Pods[1].Unscheduled = c.unscheduled
			assert.Equal(t, c.want, restore.Then.Next(o).Action)
		})
	}
}

func TestDueAge(t *testing.T) {
	const age = 90 * time.Second
	assert.Equal(t, Done, firstStep(Request{IfOlder: age + 1}, switchedToGreen()).Action)
	assert.Equal(t, Mint, firstStep(Request{IfOlder: age}, switchedToGreen()).Action)
}

func TestWorkloadOfARevertedSwitch(t *testing.T) {
	o := movingToGreen("deployment/orders")
	o.Target.Username, o.Target.Modified = "blue", true
	step := firstStep(Request{Idle: "db.green"}, o)
	require.Equal(t, Mint, step.Action)
	assert.NotContains(t, step.Plan.Warnings, "deployment/orders is paused or is not replaced by a rolling update: restart its pods yourself")
}
