package stream

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/ledger"
)

// storedRoot begins the subjects on which the server tells of each reception that it has stored. No part may publish there.
const storedRoot = "mintlog.stored."

// maxReceptions is how many under one audit id are read: clients choose it, and may send any number.
const maxReceptions = 20

// A lookup that reaches a server during a failover gets no response, so it is repeated.
const (
	receptionAttempt = time.Second
	receptionPoll    = 250 * time.Millisecond
)

// Reception is the reception of a request for an operation on a credential under an audit id. It waits until the stream has
// one that is wanted, or ctx is done.
func (s *Stream) Reception(ctx context.Context, namespace, credential string, operation ledger.Operation, auditID string, wanted func(*event.Event) bool) (*event.Event, error) {
	of := about(intents, namespace, credential, strings.ToLower(string(operation))) + "." + escape(auditID)
	stored, err := s.conn.SubscribeSync(storedRoot + strings.TrimPrefix(of, subjectRoot+string(intents)+"."))
	if err != nil {
		return nil, fmt.Errorf("listen for a reception: %w", err)
	}
	defer func() { _ = stored.Unsubscribe() }()
	for {
		// What is told is no more than a reason to look: others could make the server tell it.
		attempt, cancel := context.WithTimeout(ctx, receptionAttempt)
		e, lookupErr := s.last(attempt, intents, of)
		cancel()
		if e != nil && wanted(e) {
			return e, nil
		}
		if errors.Is(lookupErr, ErrClosed) {
			return nil, lookupErr
		}
		interval, cancel := context.WithTimeout(ctx, receptionPoll)
		_, _ = stored.NextMsgWithContext(interval) // a notification is lost with its server, so look again without one too
		cancel()
		if ctx.Err() != nil {
			return nil, fmt.Errorf("wait for a reception: %w", cmp.Or(lookupErr, ctx.Err()))
		}
	}
}

// Receptions are those that the stream has of requests like this one: for the same operation on the same credential, under the
// same audit id.
func (s *Stream) Receptions(ctx context.Context, like event.Event) ([]event.Event, error) {
	is, err := s.js.Stream(ctx, streamNames[intents])
	if err != nil {
		return nil, fmt.Errorf("inspect the stream %s: %w", streamNames[intents], err)
	}
	like.Stage = event.RequestReceived
	of := jetstream.WithGetMsgSubject(subject(&like))
	var found []event.Event
	next := uint64(1)
	for range maxReceptions {
		message, err := is.GetMsg(ctx, next, of)
		if errors.Is(err, jetstream.ErrMsgNotFound) {
			break
		}
		if err != nil {
			return nil, fmt.Errorf("read the stream %s: %w", streamNames[intents], err)
		}
		var e event.Event
		if json.Unmarshal(message.Data, &e) == nil { // else it is no event, which its consumer sets aside
			found = append(found, e)
		}
		next = message.Sequence + 1
	}
	return found, nil
}
