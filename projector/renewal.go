package projector

import (
	"context"
	"time"

	"github.com/mintlog/mintlog/store/ledger"
)

// The evidence bucket drops a value 400 days after its last write, which leaves five weeks of daily attempts.
const renewalAge, renewalInterval = 365 * 24 * time.Hour, 24 * time.Hour

// renewEvidence keeps the evidence of existing accounts from expiring, until ctx is done. Without it, the next fold would
// lose their findings and direct writers.
func (l *Loop) renewEvidence(ctx context.Context) {
	for sleep(ctx, firstLook) { // the streams may still be starting
		err := l.stream.Evidence().Renew(ctx, l.clock.Now().Add(-renewalAge), func(key string, value []byte) bool {
			return l.isCurrentEvidence(ctx, key, value)
		})
		interval := renewalInterval
		if err != nil && ctx.Err() == nil {
			interval = lastLook
			l.log.Warn("cannot renew old evidence; retrying", "error", err)
		}
		sleep(ctx, interval)
	}
}

// isCurrentEvidence reports whether a value of the bucket is the evidence of an account that exists.
func (l *Loop) isCurrentEvidence(ctx context.Context, key string, value []byte) bool {
	events, _ := decode(value)
	if len(events) == 0 || !targetOf(events[0]).possible() {
		return false
	}
	t := targetOf(events[0])
	secret, err := l.read(ctx, t)
	if err != nil {
		return false
	}
	book, err := ledger.Parse(secret.Annotations[ledger.Annotation])
	if err != nil {
		return false
	}
	a := t.of(secret, book)
	return key == a.key() || key == a.confirmedWritesKey()
}
