package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/test/framework/sandbox"
)

// One seed in losslessShare has only faults that lose nothing. Those runs come first, because all runs share one archive.
const losslessShare = 4

func isLossless(seed uint64) bool { return seed%losslessShare == 0 }

// canLose reports whether a fault can destroy or falsify a record.
func (f Fault) canLose() bool {
	switch f.Kind {
	case hang, rotate, rekey, silence, crash:
		return false
	case kill:
		return strings.HasPrefix(f.Of, "kube-apiserver")
	case fill:
		return f.Of == "log"
	}
	return true
}

// runSeries plays the lossless runs and a long pause, requires an all-clear, and then plays the other runs.
func (h *house) runSeries(ctx context.Context, o options, t *table) error {
	if err := errors.Join(h.addReplicas(ctx), h.archivePast(ctx)); err != nil {
		return err
	}
	isSelection := o.fault != nil || o.runs == 1 || o.seed != 0 && !isLossless(o.seed)
	if isSelection {
		return h.runAll(ctx, o, t)
	}
	first, began := o, time.Now()
	first.wants, first.total, first.runs = isLossless, o.total/losslessShare, (o.runs+losslessShare-1)/losslessShare
	if err := h.runAll(ctx, first, t); err != nil {
		return err
	}
	written, err := h.pauseAll(ctx, o.pause)
	if err != nil {
		return fmt.Errorf("the long pause: %w", err)
	}
	if err := h.awaitAllClear(ctx, began, written); err != nil {
		t.found("after faults that lose nothing: " + err.Error())
	} else {
		fmt.Printf("after the lossless runs and a pause of %s, who --strict and verify --strict pass, and there are no gaps\n", o.pause)
	}
	if o.seed != 0 {
		return nil
	}
	o.wants, o.total, o.runs = func(seed uint64) bool { return !isLossless(seed) }, o.total-first.total, o.runs-first.runs
	return h.runAll(ctx, o, t)
}

// pauseAll kills mintlog, NATS and VictoriaLogs, as a reboot of their node does. It returns the credential whose password it
// has written directly meanwhile.
func (h *house) pauseAll(ctx context.Context, length time.Duration) (string, error) {
	credentials, err := h.LayApplication(ctx, sandbox.TenantAcme, "paused", sandbox.Users(1)...)
	if err != nil {
		return "", err
	}
	fmt.Fprintf(os.Stderr, "pausing mintlog for %s …\n", length)
	err = h.whileDown(ctx, append([]string{victoriaLogs}, components...), func() error {
		pause(ctx, length/2)
		defer pause(ctx, length/2)
		_, err := h.Kubernetes(sandbox.ClusterAdmin, 0).CoreV1().Secrets(sandbox.TenantAcme).Patch(ctx, credentials[0]+event.AccountSecretSuffix,
			types.MergePatchType, []byte(`{"stringData":{"password":"written during the pause"}}`), metav1.PatchOptions{})
		return err
	})
	return credentials[0], errors.Join(err, h.heal(ctx))
}

// awaitAllClear waits until the strict commands pass for all time up to now, and no gap is listed.
func (h *house) awaitAllClear(ctx context.Context, since time.Time, written string) error {
	until := "--until=" + time.Now().UTC().Format(time.RFC3339)
	return retry(ctx, func(ctx context.Context) error {
		if out, err := h.Output(ctx, sandbox.ClusterAdmin, "mintlog", "gaps", "-o=json"); err != nil || out != "" {
			return errors.Join(fmt.Errorf("mintlog gaps lists %s", out), err)
		}
		switch out, err := h.who(ctx, since, "--strict", "--operation=write", until); {
		case err != nil:
			return err
		case out.endsEarly || !strings.Contains(out.text, written):
			return fmt.Errorf("who ends early, or lacks the write during the pause: %s", out.text)
		}
		if out, err := h.Output(ctx, sandbox.ClusterAdmin, "mintlog", "verify", "--strict"); err != nil {
			return fmt.Errorf("%w: %s", err, out)
		}
		return nil
	})
}
