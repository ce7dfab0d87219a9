package transfer

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
)

const (
	requestTimeout = 30 * time.Second
	// restoreTimeout allows the target to finish writing a large stream.
	restoreTimeout = 30 * time.Minute
	// subscriptionDelay is how long a subscription may take to reach the other servers.
	subscriptionDelay = 3 * time.Second
	// The source ends a snapshot whose chunks are not acknowledged within seconds, so few are in flight.
	chunkBytes  = 128 << 10
	windowBytes = 8 * chunkBytes
)

// pipeSnapshot feeds JetStream's snapshot of a stream into its restore API, chunk by chunk.
func (m *Move) pipeSnapshot(ctx context.Context, original *jetstream.StreamInfo) error {
	source, target, name := m.Source.Conn(), m.Target.Conn(), original.Config.Name
	chunks, err := source.SubscribeSync(source.NewInbox())
	if err != nil {
		return err
	}
	defer func() { _ = chunks.Unsubscribe() }() // it fails only if the connection is closed

	var snapshot server.JSApiStreamSnapshotResponse
	snapshotRequest := server.JSApiStreamSnapshotRequest{DeliverSubject: chunks.Subject, ChunkSize: chunkBytes, WindowSize: windowBytes}
	if err := call(ctx, source, fmt.Sprintf(server.JSApiStreamSnapshotT, name), snapshotRequest, &snapshot); err != nil {
		return fmt.Errorf("start the snapshot: %w", err)
	}
	restoreRequest := server.JSApiStreamRestoreRequest{Config: *snapshot.Config, State: *snapshot.State}
	restoreRequest.Config.Replicas = m.Replicas
	if restoreRequest.Config.Metadata == nil {
		restoreRequest.Config.Metadata = map[string]string{}
	}
	restoreRequest.Config.Metadata[m.IdentityKey] = m.Identity(original)
	var restore server.JSApiStreamRestoreResponse
	if err := call(ctx, target, fmt.Sprintf(server.JSApiStreamRestoreT, name), restoreRequest, &restore); err != nil {
		return fmt.Errorf("start the restore: %w", err)
	}

	for {
		chunk, err := nextChunk(ctx, chunks)
		if err != nil {
			return fmt.Errorf("read the snapshot: %w", err)
		}
		// An empty chunk ends both the snapshot and the restore.
		if _, err := send(ctx, target, restore.DeliverSubject, chunk.Data, restoreTimeout); err != nil {
			return fmt.Errorf("restore the snapshot: %w", err)
		}
		if len(chunk.Data) == 0 {
			return nil
		}
		if chunk.Reply == "" {
			continue
		}
		if err := chunk.Respond(nil); err != nil {
			return fmt.Errorf("acknowledge the snapshot: %w", err)
		}
	}
}

func nextChunk(ctx context.Context, chunks *nats.Subscription) (*nats.Msg, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	chunk, err := chunks.NextMsgWithContext(ctx)
	if err != nil {
		return nil, err
	}
	if status := chunk.Header.Get("Status"); status != "" && status != "204" {
		return nil, fmt.Errorf("status %s %s", status, chunk.Header.Get("Description"))
	}
	return chunk, nil
}

func call(ctx context.Context, conn *nats.Conn, subject string, parameters, response any) error {
	body, err := json.Marshal(parameters)
	if err != nil {
		return err
	}
	if body, err = send(ctx, conn, subject, body, requestTimeout); err != nil {
		return err
	}
	return json.Unmarshal(body, response)
}

// send returns the body of the response, or the error that it reports.
func send(ctx context.Context, conn *nats.Conn, subject string, body []byte, timeout time.Duration) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	response, err := request(ctx, conn, subject, body)
	if err != nil || len(response.Data) == 0 {
		return nil, err
	}
	var result server.ApiResponse
	if json.Unmarshal(response.Data, &result) != nil { // a rejected chunk gets a plain-text error
		return nil, fmt.Errorf("%s", response.Data)
	}
	return response.Data, result.ToError()
}

// request repeats a message that nobody has received. In a cluster, the subject of a restore can be announced before its
// subscription has crossed the route.
func request(ctx context.Context, conn *nats.Conn, subject string, body []byte) (*nats.Msg, error) {
	deadline := time.Now().Add(subscriptionDelay)
	for {
		response, err := conn.RequestWithContext(ctx, subject, body)
		if !errors.Is(err, nats.ErrNoResponders) || time.Now().After(deadline) {
			return response, err
		}
		time.Sleep(pollInterval)
	}
}
