package credential

import (
	"context"
	"errors"
	"strings"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/mintlog/mintlog/mint/api/v1alpha1"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/ledger"
)

// A Witness is kube-apiserver's audit log, where it has to say who asked before a password changes. kube-apiserver records
// the reception of a request before it passes it on.
type Witness struct {
	Log Receptions
	// Patience is how long a request waits for its reception.
	Patience time.Duration
	// Impersonated requests are done all the same: their reception names the impersonator alone.
	Impersonated bool
}

// Receptions are those in the audit log, as soon as they are stored durably.
type Receptions interface {
	// Reception waits until there is one that is wanted.
	Reception(ctx context.Context, namespace, credential string, operation ledger.Operation, auditID string, wanted func(*event.Event) bool) (*event.Event, error)
}

// A testimony is what the witness says of a request; "" if there is none to ask. Those that refuse it are reasons of a metric.
type testimony string

const (
	seen    testimony = "seen"   // the log has it, by the caller
	late    testimony = "late"   // the log did not have it in time
	mute    testimony = "stream" // the log cannot be asked
	another testimony = "user"   // the log has it, by somebody else
)

// ask looks for the request in the log, beside all else that there is to do before the write.
func (m *minter) ask(ctx context.Context, r request) <-chan testimony {
	said := make(chan testimony, 1)
	if m.Witness == nil {
		close(said)
		return said
	}
	go func() { said <- m.Witness.testify(ctx, r) }()
	return said
}

func (w *Witness) testify(ctx context.Context, r request) testimony {
	ctx, cancel := context.WithTimeout(ctx, w.Patience)
	defer cancel()
	e, err := w.Log.Reception(ctx, r.namespace, r.credential, r.operation, r.auditID, r.isIn)
	switch {
	case errors.Is(err, context.DeadlineExceeded):
		return late
	case err != nil:
		return mute
	case strings.Trim(e.User.Username, " \t") != strings.Trim(r.caller, " \t"): // HTTP takes outer white space off
		return another
	}
	return seen
}

// isIn reports whether an event is the reception of this very request. An audit id is the client's to choose: under the same
// one a dry run may stand there, or what was asked long ago. No reception stands for two changes, for the ledger remembers an
// audit id for longer than one is taken here.
func (r request) isIn(e *event.Event) bool {
	operation, _ := e.Operation()
	namespace, credential := e.Account()
	age := r.received.Sub(e.RequestReceivedTimestamp)
	return e.Stage == event.RequestReceived && e.AuditID == r.auditID && operation == r.operation &&
		namespace == r.namespace && credential == r.credential && e.DryRun() == r.dryRun &&
		-ledger.ClockSkew <= age && age <= ledger.RequestLimit+ledger.ClockSkew
}

// logged reports whether the log named the caller, or why the request is refused for what it said.
func (m *minter) logged(r request, said testimony) (bool, error) {
	if said == seen || said == "" || said == another && m.Witness.Impersonated {
		return said == seen, nil
	}
	m.unlogged.WithLabelValues(string(said)).Inc()
	if said == another {
		return false, apierrors.NewForbidden(v1alpha1.Resource(event.Resource), r.credential, errors.New(
			"the audit log has another user for this request: strict attribution requires a request without --as; nothing was written"))
	}
	return false, tryAgain(r.credential, "the audit log has not recorded this request yet; nothing was written")
}
