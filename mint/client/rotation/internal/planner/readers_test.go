package planner

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

// verdictOf names the result of a check.
func verdictOf(check func(*Plan) *Problem) string {
	var plan Plan
	switch problem := check(&plan); {
	case problem != nil:
		return "refused"
	case len(plan.Warnings) > 0:
		return "warned"
	}
	return "passed"
}

func TestContainerThatReadsOnlyThePassword(t *testing.T) {
	half := Containers{OnlyPassword: []Half{{Container: "app"}}}
	template := []Workload{{Name: "deployment/a", Reads: true, Containers: half}}
	pods := []Pod{{Name: "a-1", Owner: "deployment/a", Access: Pinned, Containers: half}}
	for name, c := range map[string]struct {
		seen                    Observation
		restarted, leaked, want string
	}{
		"in a template":                {Observation{Workloads: template}, "deployment/a", "", "refused"},
		"in a template that stays":     {Observation{Workloads: template}, "", "", "passed"},
		"in a pod":                     {Observation{Pods: pods}, "", "", "refused"},
		"in a pod of a fixed template": {Observation{Pods: pods, Workloads: []Workload{{Name: "deployment/a", Reads: true}}}, "deployment/a", "", "passed"},
		"during a leak":                {Observation{Pods: pods}, "", "db.blue", "warned"},
	} {
		t.Run(name, func(t *testing.T) {
			s := situation{Run: Run{Request: &Request{Leaked: c.leaked}}, Observation: &c.seen, workloads: strings.Fields(c.restarted)}
			assert.Equal(t, c.want, verdictOf(func(plan *Plan) *Problem { return s.checkContainers(plan, true) }))
		})
	}
}

func TestPodThatHasLeftTheSecret(t *testing.T) {
	blue := &Login{Password: Password{Credential: "db.blue", ID: "b2"}, Issued: true}
	for name, c := range map[string]struct {
		pod     Pod
		request Request
		notDue  bool
		want    string
	}{
		"restarted for the login": {Pod{OtherLogin: true, Token: "b2"}, Request{}, false, "refused"},
		"restarted for another":   {Pod{OtherLogin: true, Token: "g2"}, Request{}, false, "passed"},
		"without another source":  {Pod{Token: "b2"}, Request{}, false, "passed"},
		"declared":                {Pod{OtherLogin: true, Token: "b2", Declared: true}, Request{}, false, "passed"},
		"with --idle":             {Pod{OtherLogin: true, Token: "b2"}, Request{Idle: "db.blue"}, false, "passed"},
		"during a leak":           {Pod{OtherLogin: true, Token: "b2"}, Request{Leaked: "db.green"}, false, "warned"},
		"while nothing is due":    {Pod{OtherLogin: true, Token: "b2"}, Request{}, true, "warned"},
	} {
		t.Run(name, func(t *testing.T) {
			s := situation{Run: Run{Request: &c.request}, Observation: &Observation{Pods: []Pod{c.pod}}}
			assert.Equal(t, c.want, verdictOf(func(plan *Plan) *Problem {
				plan.NotDue = c.notDue
				return s.checkDeparted(plan, blue)
			}))
		})
	}
}
