package transfer

// A stream's leader calls its replicas current before they have fetched a restored stream, so each server is asked directly.

import (
	"context"
	"encoding/json"
	"fmt"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
)

// An ownCopy is what one server has of a stream. The zero value is none.
type ownCopy struct {
	Messages     uint64 `json:"messages"`
	LastSequence uint64 `json:"lastSequence"`
	Consumers    int    `json:"consumers"`
}

func copySubject(index int) string { return fmt.Sprint("mintlog.v1.move.copy.", index) }

// ReportCopies tells a Move what the target's server with an index has of each stream, until the connection is closed.
// running returns that server.
func ReportCopies(conn *nats.Conn, index int, running func() *server.Server) error {
	_, err := conn.Subscribe(copySubject(index), func(request *nats.Msg) {
		report, _ := json.Marshal(copyOn(running(), string(request.Data))) // numbers always marshal
		_ = request.Respond(report)                                        // the Move asks again
	})
	return err
}

func copyOn(s *server.Server, name string) ownCopy {
	state, err := s.Jsz(&server.JSzOptions{Accounts: true, Streams: true})
	if err != nil {
		return ownCopy{}
	}
	for _, account := range state.AccountDetails {
		for _, stream := range account.Streams {
			if stream.Name == name {
				return ownCopy{Messages: stream.State.Msgs, LastSequence: stream.State.LastSeq, Consumers: stream.State.Consumers}
			}
		}
	}
	return ownCopy{}
}

// checkOwnCopies returns nil if every server of a cluster reports all that the stream's leader has.
func (m *Move) checkOwnCopies(ctx context.Context, leader *jetstream.StreamInfo) error {
	if m.Replicas == 1 {
		return nil
	}
	whole := ownCopy{Messages: leader.State.Msgs, LastSequence: leader.State.LastSeq, Consumers: leader.State.Consumers}
	for index := range m.Replicas {
		response, err := m.Target.Conn().RequestWithContext(ctx, copySubject(index), []byte(leader.Config.Name))
		if err != nil {
			return fmt.Errorf("ask server %d for its copy: %w", index, err)
		}
		var reported ownCopy
		if err := json.Unmarshal(response.Data, &reported); err != nil {
			return fmt.Errorf("read the report of server %d: %w", index, err)
		}
		if reported != whole {
			return fmt.Errorf("server %d has %d of %d messages and %d of %d consumers", index, reported.Messages, whole.Messages, reported.Consumers, whole.Consumers)
		}
	}
	return nil
}
