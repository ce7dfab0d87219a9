package projector

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/mintlog/mintlog/internal/annotation"
	"github.com/mintlog/mintlog/internal/match"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/history"
	"github.com/mintlog/mintlog/store/stream"
)

// isDirectWrite reports whether someone other than mintlog wrote this Secret, and may have changed the password.
func (a Account) isDirectWrite(e event.Event, own []string) bool {
	return attribution.Classify(&e, attribution.Components(own)).Kind() == attribution.KindForeignWrite &&
		(e.ObjectRef.UID == "" || e.ObjectRef.UID == a.UID)
}

// confirmedWrites returns the newest direct writes that succeeded and that the admission policy annotated. Unlike other
// writes, which may have changed only a label, they stay in the evidence after the next operation.
func (a Account) confirmedWrites(events []event.Event, own []string) []event.Event {
	return newest(history.MaxEntries, events, func(e event.Event) bool {
		return e.Annotations[event.PasswordWrittenAnnotation] != "" && e.Outcome() == event.Succeeded &&
			a.isDirectWrite(e, own) && match.CouldFollow(&e, a.Ledger.Oldest().At)
	})
}

// confirmedWritesKey is the key of a copy of the confirmed writes. After a rollback, a release before 0.4.0 removes them
// from the account's evidence, but leaves this key alone.
func (a Account) confirmedWritesKey() string { return "writes-" + a.key() }

// syncConfirmedWrites updates that copy, and returns the readable events of both the copy and known.
func (l *Loop) syncConfirmedWrites(ctx context.Context, a Account, known []event.Event) (all []event.Event, err error) {
	err = l.update(ctx, a.confirmedWritesKey(), func(value []byte) []byte {
		copied, _ := decode(value) // an unreadable copy is replaced
		all = a.readable(slices.Concat(known, copied))
		if confirmed := a.confirmedWrites(all, l.own); len(confirmed) > 0 {
			return encode(confirmed)
		}
		return value
	})
	if errors.Is(err, stream.ErrFull) {
		l.notKept(err)
		return all, nil
	}
	return all, err
}

// directWrites lists the confirmed writes and, if the password was overwritten, every other write that may have done so.
func (a Account) directWrites(events []event.Event, own []string) (writes []annotation.Write) {
	events = a.readable(events)
	listed := a.confirmedWrites(events, own)
	if !a.StoredMatches {
		listed = a.readable(slices.Concat(listed, a.outOfBand(events, own)))
	}
	for _, e := range newest(history.MaxEntries, listed, func(event.Event) bool { return true }) {
		writes = append(writes, annotation.Write{At: e.StageTimestamp, By: e.EffectiveUser(), ImpersonatedBy: match.Impersonator(&e)})
	}
	return writes
}

// store writes the history and the direct writes in one patch, and reports whether the Secret needed it. The admission
// policy of a release before 0.4.0 rejects the direct writes, which must not hold up the history.
func (l *Loop) store(ctx context.Context, secret *corev1.Secret, folded history.History, writes string) (patched bool, err error) {
	next := maps.Clone(secret.Annotations)
	if next[annotation.DirectWrites] = writes; writes == "" {
		delete(next, annotation.DirectWrites)
	}
	log := l.log.With("namespace", secret.Namespace, "credential", strings.TrimSuffix(secret.Name, event.AccountSecretSuffix))
	encoded, dropped := fit(folded, next)
	if dropped > 0 {
		log.Warn("history truncated to fit the Secret's annotation size limit", "dropped", dropped)
	}
	storedWrites := secret.Annotations[annotation.DirectWrites]
	if encoded == secret.Annotations[history.Annotation] && writes == storedWrites {
		return false, nil
	}
	if _, err := history.Parse(secret.Annotations[history.Annotation]); errors.Is(err, history.ErrNewerFormat) {
		log.Error("replacing a history with one rebuilt from evidence", "error", err)
	}
	err = l.write(ctx, secret, map[string]string{history.Annotation: encoded, annotation.DirectWrites: writes})
	if !errors.Is(err, errRefused) || writes == storedWrites {
		return err == nil, err
	}
	if patched, err = l.store(ctx, secret, folded, storedWrites); err == nil {
		log.Warn("the API server rejected the list of direct writes; upgrade the admission policies")
	}
	return patched, err
}
