package rotation

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"

	"github.com/mintlog/mintlog/internal/consumer"
	"github.com/mintlog/mintlog/mint/client/rotation/internal/planner"
)

var plainKeys = func() layout {
	l := Options{}.layoutOf(&corev1.Secret{Data: map[string][]byte{"host": []byte("db")}}, &planner.Record{}, consumer.Rules{})
	l.readSource = func(consumer.Source) (consumer.Data, bool) { return nil, true }
	return l
}()

func TestWhenAPodReadsTheSecret(t *testing.T) {
	const never = -1
	for name, c := range map[string]struct {
		node, status      string
		unscheduled       bool
		started, lastRead int // seconds after its creation
	}{
		"rejected by the scheduler": {"", `{phase: Pending, conditions: [{type: PodScheduled, status: "False"}]}`, true, 0, 0},
		"scheduled later": {"node", `{phase: Running, conditions: [{type: PodScheduled, status: "True", lastTransitionTime: "2026-01-01T00:00:05Z"}]}`,
			false, 5, 5},
		"pulling its image":     {"node", `{phase: Pending}`, false, 0, never},
		"a restarted container": {"node", `{phase: Running, containerStatuses: [{state: {running: {startedAt: "2026-01-01T00:00:09Z"}}}]}`, false, 0, 9},
		"a crash loop":          {"node", `{phase: Running, containerStatuses: [{state: {waiting: {}}}]}`, false, 0, never},
	} {
		t.Run(name, func(t *testing.T) {
			var pod corev1.Pod
			require.NoError(t, yaml.UnmarshalStrict([]byte(`
metadata: {creationTimestamp: "2026-01-01T00:00:00Z", ownerReferences: [{apiVersion: batch/v1, kind: Job, name: export, controller: true}]}
spec: {nodeName: "`+c.node+`", containers: [{envFrom: [{secretRef: {name: db}}]}]}
status: `+c.status), &pod))
			seconds := func(at time.Time) int {
				if at.IsZero() {
					return never
				}
				return int(at.Sub(pod.CreationTimestamp.Time).Seconds())
			}
			got := Options{Secret: "db"}.podOf(&pod, plainKeys)
			assert.Equal(t, planner.Pinned, got.Access)
			assert.Equal(t, []any{c.unscheduled, c.started, c.lastRead}, []any{got.Unscheduled, seconds(got.Started), seconds(got.LastRead)})
		})
	}
}
