package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/mintlog/mintlog/projector/seals"
	"github.com/mintlog/mintlog/test/framework/sandbox"
)

// This file has the faults that keep the events of one kube-apiserver from mintlog while every component looks healthy.
// Only probes can reveal them.

const silentPolicy = "apiVersion: audit.k8s.io/v1\nkind: Policy\nrules:\n  - level: None\n"

// silenceIngest has ingest read an empty file instead of a log, until who reports that. Nothing is lost, so this fault
// excuses nothing once it is over.
func (h *house) silenceIngest(ctx context.Context, f *Suffered) error {
	h.auditChange.Lock()
	defer h.auditChange.Unlock()
	wrong := filepath.Join(h.Directory(), "wrong-audit.log")
	if err := os.WriteFile(wrong, nil, 0o600); err != nil {
		return err
	}
	return h.whileMisconfigured(ctx, h.replica("ingest", f.server()), "--audit-log=", h.AuditLog(f.server()), wrong, func() error {
		unread, err := h.mintBetweenProbes(ctx, f)
		if err != nil {
			return err
		}
		return h.awaitNotCovered(ctx, f, unread)
	})
}

// changePolicy has a kube-apiserver log nothing. The hole must still be reported when later probes have got through.
func (h *house) changePolicy(ctx context.Context, f *Suffered) error {
	h.auditChange.Lock()
	defer h.auditChange.Unlock()
	shipped, silent := filepath.Join(h.Directory(), "audit-policy.yaml"), filepath.Join(h.Directory(), "silent-policy.yaml")
	if err := os.WriteFile(silent, []byte(silentPolicy), 0o600); err != nil {
		return err
	}
	var unlogged Answer
	h.record(func() { f.Unlogged.from = time.Now() })
	err := h.whileMisconfigured(ctx, f.Of, "--audit-policy-file=", shipped, silent, func() (err error) {
		unlogged, err = h.mintBetweenProbes(ctx, f)
		return err
	})
	h.record(func() { f.Unlogged.until = time.Now() })
	if err == nil {
		err = h.awaitProbes(ctx)
	}
	if err != nil {
		return err
	}
	return h.awaitNotCovered(ctx, f, unlogged)
}

// whileMisconfigured runs a process with a wrong value of a flag for the duration of do. Other faults can still hit it.
func (h *house) whileMisconfigured(ctx context.Context, name, flag, right, wrong string, do func() error) error {
	p := h.Process(name)
	restartWith := func(old, new string) error {
		if err := h.alone(p, func() error { return p.ReplaceArgument(flag+old, flag+new) }); err != nil {
			return err
		}
		return h.suffer(ctx, &Suffered{Fault: Fault{Kind: kill, Of: name}, Began: time.Now()})
	}
	if err := restartWith(right, wrong); err != nil {
		return err
	}
	return errors.Join(do(), restartWith(wrong, right))
}

// mintBetweenProbes returns an acknowledged mint through the fault's kube-apiserver. A round of probes precedes and follows
// it, because probes cannot reveal a shorter silence.
func (h *house) mintBetweenProbes(ctx context.Context, f *Suffered) (mint Answer, err error) {
	if err := h.awaitProbes(ctx); err != nil {
		return mint, err
	}
	if err := retry(ctx, func(ctx context.Context) error {
		mint = h.ask(ctx, f.Credential, from(byJane, 0, func(r *Request) { r.Server = f.server() }))
		h.record(func() { f.Answers = append(f.Answers, mint) })
		if !mint.done() {
			return fmt.Errorf("the mint was answered %d: %s", mint.Code, mint.Said)
		}
		return nil
	}); err != nil {
		return mint, err
	}
	return mint, h.awaitProbes(ctx)
}

// awaitProbes waits until the projector has sent another round of probes.
func (h *house) awaitProbes(ctx context.Context) error {
	began := time.Now()
	return retry(ctx, func(ctx context.Context) error {
		record, err := seals.Read(ctx, h.Kubernetes(sandbox.ClusterAdmin, 1).CoreV1().ConfigMaps(sandbox.Namespace))
		if err == nil && !record.Probing.SentAt.After(began) {
			err = errors.New("the projector has sent no probe")
		}
		return err
	})
}

// awaitNotCovered waits until who reports the time of a request that cannot have reached the archive. Until then, each
// answer must end before that time. It asks about another tenant, so that no history reveals the request.
func (h *house) awaitNotCovered(ctx context.Context, f *Suffered, missing Answer) error {
	return retry(ctx, func(ctx context.Context) error {
		out, err := h.who(ctx, missing.Began, "--namespace="+sandbox.TenantBeta, deadlineFlag, "--until="+missing.Ended.UTC().Format(time.RFC3339Nano))
		switch {
		case err != nil:
			return err
		case slices.ContainsFunc(out.spans, func(s span) bool { return s.touches(missing) }):
		case out.endsEarly:
			return errors.New("who still takes the missing probes for late ones")
		default:
			h.violated(f, "who calls %s covered, although the archive cannot have the mint of that time", missing.Began.UTC().Format(time.RFC3339Nano))
		}
		return nil
	})
}
