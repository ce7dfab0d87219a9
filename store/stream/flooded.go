package stream

import (
	"context"
	"encoding/json"
	"fmt"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/gap"
)

// byNamespace divides the loss of messages after a sequence among the namespaces that have exceeded their limit. It returns
// the loss as it is if the stream may have discarded the messages of others too.
func byNamespace(ctx context.Context, loss gap.Gap, stream jetstream.Stream, archived uint64) (losses []gap.Gap, err error) {
	limit := stream.CachedInfo().Config.MaxMsgsPerSubject
	if limit <= 0 {
		return []gap.Gap{loss}, nil
	}
	info, err := stream.Info(ctx, jetstream.WithSubjectFilter(">"))
	if err != nil {
		return nil, err
	}
	// The limit in bytes discards the oldest messages, whatever their namespace. The stream may have shrunk a little since.
	isNearlyFull := int64(info.State.Bytes) > info.Config.MaxBytes/10*9
	if isNearlyFull && info.State.FirstSeq > archived+1 {
		return []gap.Gap{loss}, nil
	}
	for subject, count := range info.State.Subjects {
		if int64(count) < limit {
			continue
		}
		oldest, err := stream.GetMsg(ctx, 1, jetstream.WithGetMsgSubject(subject))
		if err != nil {
			return nil, err
		}
		if oldest.Sequence <= archived+1 { // it reached its limit earlier, and has lost only archived messages
			continue
		}
		namespace, user, err := mostFrequentSender(ctx, stream, oldest)
		if err != nil {
			return nil, err
		}
		own := loss
		own.Namespace, own.Reason = namespace, fmt.Sprintf("%s; most were sent by %q", loss.Reason, user)
		losses = append(losses, own)
	}
	if len(losses) == 0 {
		return []gap.Gap{loss}, nil
	}
	return losses, nil
}

// senderSamples is how many messages are read to find the client of a flood.
const senderSamples = 15

// mostFrequentSender samples the messages of a subject, from its oldest one on.
func mostFrequentSender(ctx context.Context, stream jetstream.Stream, oldest *jetstream.RawStreamMsg) (namespace, user string, err error) {
	newest, err := stream.GetLastMsgForSubject(ctx, oldest.Subject)
	if err != nil {
		return "", "", err
	}
	counts := map[string]int{}
	span := newest.Sequence - oldest.Sequence
	for sample := range uint64(senderSamples) {
		message, err := stream.GetMsg(ctx, oldest.Sequence+span*sample/senderSamples, jetstream.WithGetMsgSubject(oldest.Subject))
		if err != nil {
			return "", "", err
		}
		var e event.Event
		if json.Unmarshal(message.Data, &e) != nil || subject(&e) != oldest.Subject {
			continue
		}
		namespace, _ = e.Account()
		if counts[e.User.Username]++; counts[e.User.Username] > counts[user] {
			user = e.User.Username
		}
	}
	return namespace, user, nil
}
