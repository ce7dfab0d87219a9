package planner

// blocker returns a clause about the pod that most likely delays the rollout of w, or "".
func (s *situation) blocker(w *Workload) string {
	states := []struct {
		text    string
		applies func(*Pod) bool
	}{
		{"is terminating", func(p *Pod) bool { return p.Terminating }},
		{"is not scheduled", func(p *Pod) bool { return p.Unscheduled }},
		{"is not ready", func(p *Pod) bool { return !p.Ready }},
		{"has not been replaced", func(p *Pod) bool { return p.Token != w.Token }},
	}
	for _, state := range states {
		for i := range s.Pods {
			if p := &s.Pods[i]; p.Owner == w.Name && state.applies(p) {
				return "; pod/" + p.Name + p.onNode() + " " + state.text
			}
		}
	}
	return ""
}

func (p *Pod) onNode() string {
	if p.Node == "" {
		return ""
	}
	return " on node/" + p.Node
}
