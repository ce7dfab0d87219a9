package main

import (
	"context"
	"fmt"
	"os"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/wait"
)

// runAll plays some runs at a time, and holds each against what is to be seen when it has settled, while others play.
func (h *house) runAll(ctx context.Context, o options, t *table) error {
	var audits, settling sync.WaitGroup
	auditing, stop := context.WithCancel(ctx)
	defer func() { settling.Wait(); stop(); audits.Wait() }()
	audits.Go(func() { h.auditRepeatedly(auditing, t) })
	playing, failed := errgroup.WithContext(ctx)
	playing.SetLimit(o.together)
	for seed := range o.seeds(failed) {
		playing.Go(func() error {
			schedule, name := draw(seed, o.length), fmt.Sprintf("run%d", t.begin())
			record, err := h.play(failed, name, schedule)
			if err != nil {
				return fmt.Errorf("seed %d: %w", seed, err)
			}
			settling.Go(func() {
				verdict := h.settle(ctx, record, o.patience)
				if len(verdict.Wrong)+len(verdict.Missing) > 0 {
					h.saveEvidence(seed, record)
				}
				t.add(schedule, record, verdict)
				if failed.Err() != nil { // nobody begins any more, who would need the room
					return
				}
				if err := wait.Until(ctx, func(ctx context.Context) error { return h.DeleteRelease(ctx, sandbox.TenantAcme, "postgres-"+name) }); err != nil {
					fmt.Fprintln(os.Stderr, "an application stays:", err)
				}
				h.watched.forget(record)
			})
			return nil
		})
	}
	return playing.Wait()
}

// rest is how long after a run the log may change what is said of it. A request that was not answered is judged 11 s after
// its end, and one of which kube-apiserver could log the reception alone after 71 s.
func (r *Record) rest() time.Duration {
	if slices.ContainsFunc(r.Answers, r.startingAt) {
		return 75 * time.Second
	}
	return 15 * time.Second
}

// settle looks at what is to be seen of a run when it is at rest, until all is there or the time for it is over.
func (h *house) settle(ctx context.Context, r *Record, patience time.Duration) Verdict {
	end := time.Now().Add(patience)
	r.Faults = h.since(r.Began)
	pause(ctx, r.rest())
	look := func() (Verdict, error) {
		if err := h.look(ctx, r); err != nil {
			return Verdict{}, err
		}
		return Check(*r), nil
	}
	verdict := awaitVerdict(ctx, end, look, func(v *Verdict) { h.askWho(ctx, r, v) })
	h.checkBypasses(ctx, r, end.Add(time.Minute), &verdict) // an entry is pending for two minutes, and a gap's finding outlasts it
	return verdict
}

// awaitVerdict repeats look until the verdict is clean, wrong or overdue. Every such verdict includes askWho's.
func awaitVerdict(ctx context.Context, end time.Time, look func() (Verdict, error), askWho func(*Verdict)) Verdict {
	seen := Verdict{Missing: []string{"the run was interrupted before it was checked"}}
	v := seen
	for checked := false; ctx.Err() == nil; pause(ctx, 3*time.Second) {
		switch current, err := look(); {
		case err == nil:
			seen, checked = current, true
		case !checked:
			seen.Missing = []string{"the results could not be read: " + err.Error()}
		}
		v = seen
		over := time.Now().After(end)
		isFinal := func() bool { return over || len(v.Wrong) > 0 || len(v.Missing)+v.Pending == 0 }
		if isFinal() {
			askWho(&v)
		}
		if isFinal() {
			break
		}
	}
	return v
}

func pause(ctx context.Context, d time.Duration) {
	select {
	case <-ctx.Done():
	case <-time.After(d):
	}
}

// last looks at what all runs have left: no password may stand anywhere, mintlog verify has to find the forged
// rows and nothing else, and who may report only the spans that were lost.
func (h *house) last(ctx context.Context, t *table) error {
	if err := h.heal(ctx); err != nil {
		return err
	}
	leaks, err := h.Holding(ctx, t.passwords...)
	if err != nil {
		return err
	}
	for _, file := range leaks {
		t.found("a password stands in " + file)
	}
	if err := h.checkSpans(ctx); err != nil {
		t.found(err.Error())
	}
	return h.audit(ctx, t)
}
