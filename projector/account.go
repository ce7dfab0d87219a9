package projector

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/mintlog/mintlog/internal/annotation"
	"github.com/mintlog/mintlog/internal/refusal"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/history"
	"github.com/mintlog/mintlog/store/ledger"
	"github.com/mintlog/mintlog/store/stream"
)

// fold keeps the evidence, then writes the history, if it is another than stands there. Without messages it
// recomputes the history from the stored evidence.
func (l *Loop) fold(ctx context.Context, a Account, secret *corev1.Secret, messages []*stream.Message) error {
	var fresh []event.Event
	for _, m := range messages {
		if a.bears(m.Event) {
			fresh = append(fresh, m.Event)
		}
	}
	if len(fresh) == 0 && len(messages) > 0 {
		return nil
	}
	begun, err := l.receptions(ctx, fresh)
	if err != nil {
		return fmt.Errorf("%w: %w", errEvidence, err)
	}
	events, err := l.keep(ctx, a, append(fresh, begun...))
	if err != nil {
		return err
	}
	if slices.ContainsFunc(events, func(e event.Event) bool { return e.Stage == event.RequestReceived }) {
		if a.Gaps, err = l.stream.Gaps(ctx); err != nil {
			return fmt.Errorf("%w: %w", errEvidence, err)
		}
	}
	l.metrics.folds.Inc()
	folded, writes := l.nextHistory(a, events, fresh), a.directWrites(events, l.own)
	if a.atStart {
		if a.lacksEvidenceOfAWriter(events) {
			return nil
		}
		writes = withListedWrites(writes, secret)
	}
	if patched, err := l.store(ctx, secret, folded, annotation.EncodeWrites(writes)); !patched {
		return err
	}
	l.metrics.patches.Inc()
	now := l.clock.Now()
	for _, m := range messages {
		if isSuccess(m.Event) { // the others are left to wait
			l.metrics.lag.Observe(now.Sub(m.Event.StageTimestamp).Seconds())
		} else if !m.Event.IsWrite() {
			l.metrics.unansweredLag.Observe(now.Sub(m.Event.StageTimestamp).Seconds())
		}
	}
	return nil
}

// receptions are those of all who asked under the audit ids of requests without an answer. Another may have begun the same, and
// the operation may be his: nobody is named before that is looked at.
func (l *Loop) receptions(ctx context.Context, fresh []event.Event) ([]event.Event, error) {
	var all []event.Event
	looked := make(map[string]bool)
	for _, e := range fresh {
		operation, isRequest := e.Operation()
		if request := string(operation) + e.AuditID; isRequest && !isSuccess(e) && !looked[request] {
			looked[request] = true
			begun, err := l.stream.Receptions(ctx, e)
			if err != nil {
				return nil, err
			}
			all = append(all, begun...)
		}
	}
	return all, nil
}

// bears reports whether a readable event can say anything of the account.
func (a Account) bears(e event.Event) bool {
	return e.IsWrite() || e.Outcome() == event.Succeeded || a.Ledger.HasAuditID(e.AuditID)
}

// keep adds fresh events to the account's evidence, and returns all of it.
func (l *Loop) keep(ctx context.Context, a Account, fresh []event.Event) ([]event.Event, error) {
	for {
		value, revision, err := l.stream.Evidence().Get(ctx, a.key())
		if err != nil && !errors.Is(err, stream.ErrNotFound) {
			return nil, fmt.Errorf("%w: %w", errEvidence, err)
		}
		var known []event.Event
		if revision > 0 {
			if known, err = decode(value); err != nil {
				l.metrics.failures.WithLabelValues("broken_evidence").Inc()
				l.log.Error("evidence is not readable and will be replaced; rebuild the history from the archive",
					"namespace", a.Namespace, "credential", a.Credential)
			}
		}
		all, err := l.withFormat1Evidence(ctx, a, slices.Concat(known, fresh))
		if err != nil {
			return nil, err
		}
		if all, err = l.syncConfirmedWrites(ctx, a, all); err != nil {
			return nil, err
		}
		events := a.evidence(all, l.own)
		encoded := encode(events)
		if len(events) == 0 || bytes.Equal(encoded, value) {
			return events, nil
		}
		if err := l.checkRemovals(ctx, a, known, events); err != nil {
			return nil, err
		}
		_, err = l.stream.Evidence().Put(ctx, a.key(), encoded, revision)
		switch {
		case errors.Is(err, stream.ErrConflict):
			continue
		case errors.Is(err, stream.ErrFull):
			l.notKept(err)
		case err != nil:
			return nil, fmt.Errorf("%w: %w", errEvidence, err)
		}
		return events, nil
	}
}

// checkRemovals returns errChanged if stored events would be removed because the account's ledger is out of date. Another
// worker may have stored, and acknowledged, the events of an operation that this ledger does not have yet.
func (l *Loop) checkRemovals(ctx context.Context, a Account, stored, kept []event.Event) error {
	if !slices.ContainsFunc(stored, func(e event.Event) bool {
		return !a.Ledger.HasAuditID(e.AuditID) && e.StageTimestamp.After(a.Ledger.Oldest().At) &&
			!slices.ContainsFunc(kept, func(k event.Event) bool { return k.Identity() == e.Identity() })
	}) {
		return nil
	}
	secret, err := l.read(ctx, target{a.Namespace, a.Credential})
	if err != nil {
		return safe(errRead, err)
	}
	if book, err := ledger.Parse(secret.Annotations[ledger.Annotation]); err != nil || string(secret.UID) != a.UID || book.Newest().ID != a.Ledger.Newest().ID {
		return errChanged
	}
	return nil
}

// notKept reports that the bucket is full. The history is written all the same, for if nothing were acknowledged the
// stream would fill and nobody's operations be recorded any more.
func (l *Loop) notKept(err error) {
	l.metrics.failures.WithLabelValues("evidence_full").Inc()
	l.mutex.Lock()
	defer l.mutex.Unlock()
	if now := l.clock.Now(); l.fullLogged.IsZero() || now.Sub(l.fullLogged) >= fullInterval {
		l.fullLogged = now
		l.log.Error("the evidence bucket is full: histories are written but not checked against later events; raise --evidence-max-bytes, then run mintlog replay", "error", err)
	}
}

// write sets annotations and removes the empty ones, provided that the Secret is still what was read.
func (l *Loop) write(ctx context.Context, secret *corev1.Secret, annotations map[string]string) error {
	values := map[string]any{}
	for key, value := range annotations {
		if values[key] = value; value == "" {
			values[key] = nil
		}
	}
	patch, err := json.Marshal(map[string]any{"metadata": map[string]any{
		"uid":             secret.UID,
		"resourceVersion": secret.ResourceVersion,
		"annotations":     values,
	}})
	if err != nil {
		return fmt.Errorf("encode a patch: %w", err)
	}
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	_, err = l.secrets.Secrets(secret.Namespace).Patch(ctx, secret.Name, types.MergePatchType, patch, metav1.PatchOptions{})
	switch {
	case err == nil:
		return nil
	case apierrors.IsConflict(err), apierrors.IsNotFound(err):
		return errChanged
	case apierrors.IsInvalid(err), apierrors.IsForbidden(err):
		return errRefused // by another account under this name, mostly
	default:
		return safe(errWrite, err)
	}
}

// Failures by where they lie.
var (
	errRead     = errors.New("read the account Secret")
	errWrite    = errors.New("write the history")
	errChanged  = errors.New("the account Secret was modified concurrently")
	errRefused  = errors.New("the API server rejected the history")
	errEvidence = errors.New("store evidence")
)

func reason(err error) string {
	switch {
	case errors.Is(err, errRead):
		return "read"
	case errors.Is(err, errRefused):
		return "refused"
	case errors.Is(err, errChanged):
		return "changed"
	case errors.Is(err, errEvidence):
		return "evidence"
	default:
		return "write"
	}
}

// safe wraps an error of the API client without what could quote a Secret: an answer's message, or a body that could
// not be read.
func safe(doing, err error) error {
	var status apierrors.APIStatus
	var transport *url.Error
	switch cause := refusal.Cause(err); {
	case cause != "":
		return fmt.Errorf("%w: %s", doing, cause)
	case errors.As(err, &status):
		return fmt.Errorf("%w: the API server returned %d %s", doing, status.Status().Code, status.Status().Reason)
	case errors.As(err, &transport), errors.Is(err, context.Canceled), errors.Is(err, context.DeadlineExceeded):
		return fmt.Errorf("%w: %w", doing, err)
	default:
		return fmt.Errorf("%w: the API server's response is not readable (%T)", doing, err)
	}
}

// A target is the account that an event is about, by the names in the event.
type target struct{ namespace, credential string }

func targetOf(e event.Event) target {
	namespace, credential := e.Account()
	return target{namespace, credential}
}

func (t target) secret() string { return t.credential + event.AccountSecretSuffix }

// possible reports whether a Secret can have this name: the names in an event are the client's to choose.
func (t target) possible() bool {
	return len(validation.IsDNS1123Label(t.namespace)) == 0 && len(validation.IsDNS1123Subdomain(t.secret())) == 0
}

// of is what the fold takes of the Secret.
func (t target) of(secret *corev1.Secret, book ledger.Ledger) Account {
	newest := book.Newest()
	before, _ := history.Parse(secret.Annotations[history.Annotation]) // what cannot be read says nothing
	return Account{
		Namespace:     t.namespace,
		Credential:    strings.TrimSuffix(secret.Name, event.AccountSecretSuffix),
		UID:           string(secret.UID),
		Ledger:        book,
		StoredMatches: book.StoredDigest(newest.AuditID, secret.Data[corev1.BasicAuthPasswordKey]) == newest.Stored,
		Before:        before,
	}
}
