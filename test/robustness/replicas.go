package main

import (
	"context"
	"errors"
	"path/filepath"
	"slices"
)

// second ends the name of a component's second replica.
const second = "-2"

// components are in the order of starting.
var components = []string{"nats-server", "streams", "ingest", "archive", "project", "accounts", "mint"}

// addReplicas runs what the chart does: two replicas of a component, and one ingest for each kube-apiserver. The mint server
// stays alone, because the sandbox has no Service that would route to a second one.
func (h *house) addReplicas(ctx context.Context) error {
	for _, name := range []string{"streams", "archive", "project", "accounts"} {
		if _, err := h.RunWith(ctx, h.Process(name).Replica(name+second)); err != nil {
			return err
		}
	}
	first := h.Process("ingest")
	other := first.Replica("ingest"+second, "--state="+filepath.Join(h.StateDirectory(), "ingest"+second))
	other.Arguments = slices.DeleteFunc(other.Arguments, func(argument string) bool { return argument == "--audit-log="+h.AuditLog(0) })
	_, err := h.RunWith(ctx, other)
	return errors.Join(err, h.restart(ctx, "ingest", 0, func() error { return first.ReplaceArgument("--audit-log="+h.AuditLog(1), "--metrics-address=") }))
}

// replicas returns the names of the processes of some components.
func (h *house) replicas(components ...string) (names []string) {
	for _, component := range components {
		for _, p := range h.Processes() {
			if p.Name() == component || p.Name() == component+second {
				names = append(names, p.Name())
			}
		}
	}
	return names
}

// replica returns the name of one process of a component.
func (h *house) replica(component string, index int) string {
	names := h.replicas(component)
	return names[index%len(names)]
}

// whileDown kills all processes of some components, and starts them in their order after do. Callers must list components in
// the same order, because each process stays locked.
func (h *house) whileDown(ctx context.Context, components []string, do func() error) error {
	for _, name := range h.replicas(components...) {
		inner := do
		do = func() error { return h.restart(ctx, name, 0, inner) }
	}
	return do()
}

// whileAllPaused is whilePaused for all processes of a component.
func (h *house) whileAllPaused(component string, do func() error) error {
	for _, name := range h.replicas(component) {
		inner := do
		do = func() error { return h.whilePaused(name, inner) }
	}
	return do()
}
