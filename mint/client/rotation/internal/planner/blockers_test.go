package planner

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestBlocker(t *testing.T) {
	w := &Workload{Name: "statefulset/web", Token: "new"}
	pods := []Pod{
		{Name: "other", Owner: "deployment/other", Terminating: true},
		{Name: "web-0", Owner: w.Name, Ready: true, Token: "new", Node: "a"},
	}
	assert.Empty(t, (&situation{Observation: &Observation{Pods: pods}}).blocker(w))
	for _, c := range []struct {
		pod  Pod
		want string
	}{
		{Pod{Name: "web-1", Ready: true, Node: "b"}, "; pod/web-1 on node/b has not been replaced"},
		{Pod{Name: "web-2", Node: "c"}, "; pod/web-2 on node/c is not ready"},
		{Pod{Name: "web-3", Unscheduled: true}, "; pod/web-3 is not scheduled"},
		{Pod{Name: "web-4", Terminating: true, Node: "d"}, "; pod/web-4 on node/d is terminating"},
	} {
		c.pod.Owner = w.Name
		pods = append(pods, c.pod)
		assert.Equal(t, c.want, (&situation{Observation: &Observation{Pods: pods}}).blocker(w))
	}
}
