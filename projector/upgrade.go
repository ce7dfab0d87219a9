package projector

import (
	"context"
	"fmt"
	"sync"
	"time"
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
		err := l.project(ctx, t, nil)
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
