package projector

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/mintlog/mintlog/internal/annotation"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/history"
)

const firstUpgradeRetry, lastUpgradeRetry = 2 * time.Second, 10 * time.Minute

// UpgradeAndRun is Run, and meanwhile recomputes the histories that earlier releases wrote, without waiting for each
// account's next event: 0.1.0 sorted writers by name, 0.2.0 ignored the evidence of 0.1.0, and 0.3.0 did not list direct
// writes.
//
// It does so at every start, because an earlier release may have run since the last one. That costs one read per
// account, and a conditional write if the result differs, so it can be interrupted anywhere and run by several replicas
// at once.
func (l *Loop) UpgradeAndRun(ctx context.Context) error {
	ctx, cancel := context.WithCancel(ctx)
	var upgrade sync.WaitGroup
	defer upgrade.Wait()
	defer cancel()
	upgrade.Go(func() {
		done := map[target]bool{}
		for delay := firstUpgradeRetry; ; delay = min(2*delay, lastUpgradeRetry) {
			err := l.recomputeHistories(ctx, done)
			if err == nil || !sleep(ctx, delay) {
				return
			}
			l.log.Warn("cannot recompute the histories of earlier releases; retrying", "error", err)
		}
	})
	return l.Run(ctx)
}

// recomputeHistories projects every account that has evidence and is not in done. The projector cannot list Secrets,
// so the evidence is its only index of accounts. An account that fails does not hold up the others.
func (l *Loop) recomputeHistories(ctx context.Context, done map[target]bool) error {
	pending := map[target]bool{}
	err := l.stream.Evidence().EachValue(ctx, func(value []byte) {
		events, _ := decode(value) // unreadable evidence is reported when its account is projected
		for _, e := range events {
			if t := targetOf(e); t.possible() && !done[t] {
				pending[t] = true
			}
		}
	})
	if err != nil {
		return err
	}
	var failure error
	for t := range pending {
		err := l.withAccount(ctx, t, func(a Account, secret *corev1.Secret) error {
			a.atStart = true
			return l.foldWithParked(ctx, a, secret, nil)
		})
		// A deleted account loses its grant along with its Secret.
		if done[t] = err == nil || unreadable(err); !done[t] {
			failure = fmt.Errorf("%s/%s: %w", t.namespace, t.credential, err)
		}
	}
	if failure != nil {
		return failure
	}
	l.log.Info("histories are up to date with this release", "accounts", len(done))
	return nil
}

// lacksEvidenceOfAWriter reports whether the history names a writer of the current password whose event was not kept, as
// happens while the evidence bucket is full. A restart must not remove that name.
func (a Account) lacksEvidenceOfAWriter(events []event.Event) bool {
	unkept := func(writer string) bool {
		return !slices.ContainsFunc(events, func(e event.Event) bool { return e.IsWrite() && e.EffectiveUser() == writer })
	}
	return !a.StoredMatches && slices.ContainsFunc(a.Before.Writers, unkept)
}

// withListedWrites adds the direct writes that a Secret lists already. The evidence lacks them if the bucket was full, or
// if a release before 0.4.0 has removed them.
func withListedWrites(writes []annotation.Write, secret *corev1.Secret) []annotation.Write {
	for _, listed := range annotation.ParseWrites(secret.Annotations[annotation.DirectWrites]) {
		if !slices.ContainsFunc(writes, func(w annotation.Write) bool { return w.At.Equal(listed.At) && w.By == listed.By }) {
			writes = append(writes, listed)
		}
	}
	slices.SortStableFunc(writes, func(a, b annotation.Write) int { return b.At.Compare(a.At) })
	return writes[:min(len(writes), history.MaxEntries)]
}
