package stream

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/ledger"
)

// A StreamState is how one of the streams or buckets stands.
type StreamState struct {
	Name            string
	Missing         bool
	Messages, Bytes uint64
	MaxBytes        int64 // 0 or less: no bound
	// Discards tells that the oldest go when it is full; else nothing more is taken.
	Discards         bool
	Replicas         int // that are configured
	Current, Offline int // of its replicas; both 0 outside of a cluster
}

// A ConsumerState is how far a reader of a stream has come.
type ConsumerState struct {
	Name      Consumer
	Missing   bool
	Pending   uint64 // not handed out yet
	Unsettled int    // handed out and not acknowledged
	Handled   uint64 // how far everything is acknowledged, as a sequence of the stream
	Delivered uint64 // deliveries until now, repeated ones included
	Readers   int    // requests that wait for messages
}

// Inspect looks at streams, buckets and consumers, and changes nothing.
func (s *Stream) Inspect(ctx context.Context) ([]StreamState, []ConsumerState, error) {
	var streams []StreamState
	stored := map[string]jetstream.StreamState{}
	for _, c := range s.streamConfigs() {
		state, contents, err := s.inspectStream(ctx, c.Name)
		if err != nil {
			return nil, nil, fmt.Errorf("inspect the stream %s: %w", c.Name, err)
		}
		streams, stored[c.Name] = append(streams, state), contents
	}
	var consumers []ConsumerState
	for _, name := range slices.Sorted(maps.Keys(readings)) {
		state := ConsumerState{Name: name}
		c, err := s.lookUpConsumer(ctx, name)
		switch {
		case errors.Is(err, jetstream.ErrConsumerNotFound) || errors.Is(err, jetstream.ErrStreamNotFound):
			state.Missing = true
		case err != nil:
			return nil, nil, fmt.Errorf("inspect the consumer %s: %w", name, err)
		default:
			is := c.CachedInfo()
			state.Pending, state.Unsettled, state.Readers = undelivered(stored[is.Stream], is), is.NumAckPending, is.NumWaiting
			state.Handled, state.Delivered = is.AckFloor.Stream, is.Delivered.Consumer
		}
		consumers = append(consumers, state)
	}
	return streams, consumers, nil
}

func (s *Stream) inspectStream(ctx context.Context, name string) (state StreamState, contents jetstream.StreamState, err error) {
	state = StreamState{Name: name}
	is, err := s.js.Stream(ctx, name)
	if errors.Is(err, jetstream.ErrStreamNotFound) {
		state.Missing = true
		return state, contents, nil
	}
	if err != nil {
		return state, contents, err
	}
	info := is.CachedInfo()
	state.Messages, state.Bytes, state.MaxBytes = info.State.Msgs, info.State.Bytes, info.Config.MaxBytes
	state.Discards, state.Replicas = info.Config.Discard == jetstream.DiscardOld, info.Config.Replicas
	if info.Cluster == nil {
		return state, info.State, nil
	}
	if info.Cluster.Leader != "" {
		state.Current++
	}
	for _, replica := range info.Cluster.Replicas {
		if replica.Offline {
			state.Offline++
		} else if replica.Current {
			state.Current++
		}
	}
	return state, info.State, nil
}

// LastRefused are the newest events about an operation on a credential that changed nothing, at their reception and at
// their end: as long as nobody else asked for the same, those of the newest dry run. Nothing is consumed.
func (s *Stream) LastRefused(ctx context.Context, namespace, credential string, operation ledger.Operation) ([]event.Event, error) {
	var found []event.Event
	for k, auditID := range map[kind]string{intents: ".*", attempts: ""} {
		e, err := s.last(ctx, k, about(k, namespace, credential, strings.ToLower(string(operation)))+auditID)
		if err != nil {
			return nil, err
		}
		if e != nil {
			found = append(found, *e)
		}
	}
	return found, nil
}

// last is the newest event under a subject, nil if there is none.
func (s *Stream) last(ctx context.Context, k kind, subject string) (*event.Event, error) {
	is, err := s.js.Stream(ctx, streamNames[k])
	if errors.Is(err, jetstream.ErrStreamNotFound) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("inspect the stream %s: %w", streamNames[k], err)
	}
	message, err := is.GetLastMsgForSubject(ctx, subject)
	if errors.Is(err, jetstream.ErrMsgNotFound) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("read the stream %s: %w", streamNames[k], err)
	}
	var e event.Event
	if err := json.Unmarshal(message.Data, &e); err != nil {
		return nil, fmt.Errorf("read the stream %s: %w", streamNames[k], err)
	}
	return &e, nil
}
