// Package transfer moves JetStream streams, with their consumers and sequence numbers, from one NATS to another.
package transfer

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/nats-io/nats.go/jetstream"
)

// ErrUnrelated means that the target has a stream of the same name that is no copy of the source's.
var ErrUnrelated = errors.New("the source and the target each have their own stream")

// A Move takes streams from a source to a target. Neither may have other clients until the source is empty.
//
// The source is emptied only after each server of the target has reported a whole copy through ReportCopies, and a copy never replaces one that is further ahead. So a
// move can be interrupted at any point, and then be repeated or reversed.
type Move struct {
	Source, Target jetstream.JetStream
	Streams        []string
	Replicas       int // on the target
	// IdentityKey is the metadata key under which a stream and its copies have the value of Identity.
	IdentityKey string
	Identity    func(*jetstream.StreamInfo) string
	Log         *slog.Logger
	// Persist is called once the target has the copies, and before they are checked. It may restart the target, or be nil.
	Persist func() error
}

// Run moves the streams that the source has. Only one process may run it.
func (m *Move) Run(ctx context.Context) error {
	originals, err := m.Remaining(ctx)
	if err != nil {
		return err
	}
	for _, original := range originals {
		if err := m.copy(ctx, original); err != nil {
			return fmt.Errorf("copy the stream %s: %w", original.Config.Name, err)
		}
	}
	if m.Persist != nil {
		if err := m.Persist(); err != nil {
			return fmt.Errorf("write the copies to disk: %w", err)
		}
	}
	for _, original := range originals {
		if err := m.awaitReplicas(ctx, original); err != nil {
			return fmt.Errorf("check the copy of the stream %s: %w", original.Config.Name, err)
		}
	}
	for _, original := range originals {
		if err := m.Source.DeleteStream(ctx, original.Config.Name); err != nil {
			return fmt.Errorf("delete the stream %s from the source: %w", original.Config.Name, err)
		}
	}
	return nil
}

// Remaining returns the streams that the source still has.
func (m *Move) Remaining(ctx context.Context) ([]*jetstream.StreamInfo, error) {
	var remaining []*jetstream.StreamInfo
	for _, name := range m.Streams {
		info, err := lookUp(ctx, m.Source, name)
		if err != nil {
			return nil, fmt.Errorf("look up the stream %s on the source: %w", name, err)
		}
		if info != nil {
			remaining = append(remaining, info)
		}
	}
	return remaining, nil
}

// lookUp returns nil if the stream does not exist.
func lookUp(ctx context.Context, js jetstream.JetStream, name string) (*jetstream.StreamInfo, error) {
	stream, err := js.Stream(ctx, name)
	if errors.Is(err, jetstream.ErrStreamNotFound) {
		return nil, confirmMissing(ctx, js, name)
	}
	if err != nil {
		return nil, err
	}
	info := stream.CachedInfo()
	if info.Cluster != nil && info.Cluster.Leader == "" { // the response may be from a replica that is behind
		return nil, errors.New("it has no leader")
	}
	return info, nil
}

// confirmMissing asks the cluster's leader. During an election, a server that lost its volume also reports "not found".
func confirmMissing(ctx context.Context, js jetstream.JetStream, name string) error {
	names := js.StreamNames(ctx)
	var err error
	for listed := range names.Name() {
		if listed == name {
			err = errors.New("it is not available yet")
		}
	}
	return errors.Join(err, names.Err())
}

func (m *Move) copy(ctx context.Context, original *jetstream.StreamInfo) error {
	name := original.Config.Name
	existing, err := lookUp(ctx, m.Target, name)
	if err != nil {
		return err
	}
	if existing != nil {
		if m.Identity(existing) != m.Identity(original) {
			return ErrUnrelated
		}
		if isAhead(existing.State, original.State) { // the source has the partial copy of a reversed move
			return nil
		}
		if err := m.Target.DeleteStream(ctx, name); err != nil {
			return fmt.Errorf("delete an earlier copy: %w", err)
		}
	}
	m.Log.Info("copying a stream", "stream", name, "messages", original.State.Msgs, "bytes", original.State.Bytes)
	return m.pipeSnapshot(ctx, original)
}

func isAhead(a, b jetstream.StreamState) bool {
	if a.LastSeq != b.LastSeq {
		return a.LastSeq > b.LastSeq
	}
	return a.Consumers > b.Consumers
}

const (
	pollInterval = 100 * time.Millisecond
	// replicaTimeout allows for the replication of a full evidence bucket.
	replicaTimeout = 30 * time.Minute
)

func (m *Move) awaitReplicas(ctx context.Context, original *jetstream.StreamInfo) error {
	ctx, cancel := context.WithTimeout(ctx, replicaTimeout)
	defer cancel()
	for {
		err := m.checkReplicas(ctx, original)
		if err == nil {
			return nil
		}
		select {
		case <-ctx.Done():
			return err
		case <-time.After(pollInterval):
		}
	}
}

// checkReplicas returns nil if every replica of the target has the stream's messages and consumers.
func (m *Move) checkReplicas(ctx context.Context, original *jetstream.StreamInfo) error {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	stream, err := m.Target.Stream(ctx, original.Config.Name)
	if err != nil {
		return err
	}
	info := stream.CachedInfo()
	if info.State.LastSeq < original.State.LastSeq || !m.isReplicated(info.Cluster) {
		return errors.New("not every replica has all messages")
	}
	replicated := 0
	consumers := stream.ListConsumers(ctx)
	for consumer := range consumers.Info() {
		if m.isReplicated(consumer.Cluster) {
			replicated++
		}
	}
	if replicated < original.State.Consumers {
		return errors.Join(errors.New("not every replica has all consumers"), consumers.Err())
	}
	return m.checkOwnCopies(ctx, info)
}

func (m *Move) isReplicated(group *jetstream.ClusterInfo) bool {
	if group == nil {
		return m.Replicas == 1
	}
	current := 0
	for _, replica := range group.Replicas {
		if replica.Current && replica.Lag == 0 {
			current++
		}
	}
	return group.Leader != "" && current+1 >= m.Replicas
}
