package projector

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"

	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/stream"
)

// format1Slots is the number of keys over which stored format 1 (release 0.1.0) spread an account's ledger entries.
const format1Slots = 32

// withFormat1Evidence adds to known the events that 0.1.0 stored for the account, under one key per ledger entry and one
// for everything else. Those keys are only ever read, so an interrupted upgrade, a rollback or a 0.1.0 replica that is
// still running loses nothing. An account that 0.1.0 never saw normally costs one lookup.
func (l *Loop) withFormat1Evidence(ctx context.Context, a Account, known []event.Event) ([]event.Event, error) {
	surroundings, err := l.readFormat1(ctx, a, "surroundings/"+a.Ledger.Account)
	if err != nil {
		return nil, err
	}
	all := slices.Concat(known, surroundings)
	for _, entry := range a.Ledger.Entries {
		confirmed := slices.ContainsFunc(known, func(e event.Event) bool { return e.AuditID == entry.AuditID && isSuccess(e) })
		if entry.Operation.ByPlatform() || confirmed && len(surroundings) == 0 {
			continue
		}
		requests, err := l.readFormat1(ctx, a, fmt.Sprintf("entry/%s/%d", a.Ledger.Account, entry.Revision%format1Slots))
		if err != nil {
			return nil, err
		}
		all = append(all, requests...)
	}
	return all, nil
}

func (l *Loop) readFormat1(ctx context.Context, a Account, name string) ([]event.Event, error) {
	key := sha256.Sum256([]byte(name))
	value, _, err := l.stream.Evidence().Get(ctx, hex.EncodeToString(key[:]))
	if errors.Is(err, stream.ErrNotFound) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errEvidence, err)
	}
	events, err := decode(value)
	if err != nil {
		l.metrics.failures.WithLabelValues("broken_evidence").Inc()
		l.log.Error("ignoring unreadable evidence from 0.1.0; run mintlog replay to rebuild the history",
			"namespace", a.Namespace, "credential", a.Credential)
	}
	return events, nil
}
