package stream

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/mintlog/mintlog/store/event"
)

// A Message is one delivery of an event to a consumer. It holds the event and no more: what the server sent, which is
// several times as long as what most readers keep of it, goes.
type Message struct {
	Event event.Event
	Delivery
}

// A Delivery is that of a message to a consumer. It comes again unless it is acknowledged in time.
type Delivery struct {
	Delivered uint64    // times this message was handed out, this one included
	Sequence  uint64    // of the message in its stream
	Stored    time.Time // when the stream took it
	conn      *nats.Conn
	reply     string // where the server waits for the acknowledgement
}

// Ack says that the event is dealt with.
func (m *Delivery) Ack() error { return m.answer("+ACK") }

// NakWithDelay asks for the event again, after the delay.
func (m *Delivery) NakWithDelay(delay time.Duration) error {
	if delay <= 0 {
		return m.answer("-NAK")
	}
	return m.answer(fmt.Sprintf(`-NAK {"delay": %d}`, delay.Nanoseconds()))
}

// InProgress asks for as much time again.
func (m *Delivery) InProgress() error { return m.answer("+WPI") }

// Term sets the event aside: this consumer does not get it again. The reason goes to the server's advisories.
func (m *Delivery) Term(reason string) error { return m.answer("+TERM " + reason) }

// answer sends one of JetStream's acknowledgements.
func (m *Delivery) answer(acknowledgement string) error {
	return m.conn.Publish(m.reply, []byte(acknowledgement))
}

const (
	consumeBatch = 500 // messages that Consume has ready at most
	// Fetch asks for fetchStep messages at a time, until it has fetchBytes. Sealing takes five times their size in memory.
	fetchStep  = 16
	fetchBytes = 4 << 20
	// heartbeat is how often a server says that it still knows a request for messages. After two that did not come the
	// request is made again: it was lost, with its connection or in a server that ended.
	heartbeat  = time.Second
	pullExpiry = 10 * time.Second
	maxBackoff = time.Second
)

// Consume calls handle with one message after the other until ctx is done; it then returns nil. Whatever goes wrong on
// the way to the messages is logged and tried again.
func (s *Stream) Consume(ctx context.Context, consumer Consumer, handle func(*Message)) error {
	for attempt := 0; ctx.Err() == nil; attempt++ {
		err := s.consume(ctx, consumer, handle)
		if errors.Is(err, ErrClosed) {
			return err
		}
		if err != nil && ctx.Err() == nil {
			s.log.Warn("consuming from the stream", "consumer", string(consumer), "error", err)
			pause(ctx, attempt)
		}
	}
	return nil
}

// consume hands out what comes until ctx is done, or the consumer is gone. What has come and is not handed out by then
// goes back.
func (s *Stream) consume(ctx context.Context, consumer Consumer, handle func(*Message)) error {
	reader, err := s.reader(ctx, consumer)
	if err != nil {
		return err
	}
	consuming, err := reader.Consume(func(raw jetstream.Msg) {
		if ctx.Err() != nil {
			_ = raw.Nak() // without it the message comes again by itself, later
		} else if m, ok := s.decode(consumer, raw); ok {
			handle(m)
		}
	}, jetstream.PullMaxMessages(consumeBatch), jetstream.PullExpiry(pullExpiry), jetstream.PullHeartbeat(heartbeat),
		jetstream.ConsumeErrHandler(func(_ jetstream.ConsumeContext, err error) {
			s.complain(fmt.Errorf("receive from %s: %w", consumer, err))
		}))
	if err != nil {
		return fmt.Errorf("ask %s for messages: %w", consumer, err)
	}
	ended := consuming.Closed()
	select {
	case <-ctx.Done():
		consuming.Drain()
		<-ended
		return nil
	case <-ended:
		return fmt.Errorf("%s is gone", consumer)
	}
}

// Fetch returns up to limit messages, or fewer that have fetchBytes together. It returns as soon as it has them, and with
// what it has when wait is over.
func (s *Stream) Fetch(ctx context.Context, consumer Consumer, limit int, wait time.Duration) ([]*Message, error) {
	all, err := s.fetch(ctx, consumer, limit, wait)
	var messages []*Message
	for _, raw := range all {
		if m, ok := s.decode(consumer, raw); ok {
			messages = append(messages, m)
		}
	}
	return messages, err
}

func (s *Stream) fetch(ctx context.Context, consumer Consumer, limit int, wait time.Duration) ([]jetstream.Msg, error) {
	reader, err := s.reader(ctx, consumer)
	if err != nil {
		return nil, err
	}
	var all []jetstream.Msg
	end := time.Now().Add(wait)
	// Were it given a bound in bytes, a server of a cluster would say that the request has ended before it sends what it had for it.
	for bytes, asked := 0, 0; len(all) == asked && asked < limit && bytes < fetchBytes && time.Now().Before(end); {
		more := min(limit-asked, fetchStep)
		asked += more
		batch, err := reader.Fetch(more, jetstream.FetchMaxWait(time.Until(end)))
		if err == nil {
			for raw := range batch.Messages() {
				all = append(all, raw)
				bytes += len(raw.Data())
			}
			err = batch.Error()
		}
		if err != nil && len(all) == 0 {
			return nil, fmt.Errorf("receive from %s: %w", consumer, err)
		}
	}
	return all, nil
}

// reader is the consumer. One that is gone is made again by whoever looks after the streams.
func (s *Stream) reader(ctx context.Context, consumer Consumer) (jetstream.Consumer, error) {
	found, err := s.lookUpConsumer(ctx, consumer)
	if err != nil {
		return nil, fmt.Errorf("look up consumer %s: %w", consumer, err)
	}
	return found, nil
}

func (s *Stream) delivery(raw jetstream.Msg) Delivery {
	d := Delivery{Delivered: 1, conn: s.conn, reply: raw.Reply()}
	if meta, err := raw.Metadata(); err == nil {
		d.Delivered, d.Sequence, d.Stored = meta.NumDelivered, meta.Sequence.Stream, meta.Timestamp
	}
	return d
}

// decode sets aside what is no event. Its contents are not logged: whoever can publish could choose them.
func (s *Stream) decode(consumer Consumer, raw jetstream.Msg) (*Message, bool) {
	m := &Message{Delivery: s.delivery(raw)}
	if err := json.Unmarshal(raw.Data(), &m.Event); err == nil && m.Event.Stage != "" {
		return m, true
	}
	s.metrics.undecodable.WithLabelValues(string(consumer)).Inc()
	s.log.Error("skipping a message that is not an event", "consumer", string(consumer), "sequence", m.Sequence, "bytes", len(raw.Data()))
	if err := raw.TermWithReason("not an event"); err != nil {
		s.log.Warn("cannot skip a message", "consumer", string(consumer), "sequence", m.Sequence, "error", err)
	}
	return nil, false
}

// pause waits longer the more attempts failed, each time by another length, or until ctx is done.
func pause(ctx context.Context, attempt int) {
	longest := min(100*time.Millisecond<<min(attempt, 10), maxBackoff)
	select {
	case <-time.After(longest/2 + rand.N(longest/2)):
	case <-ctx.Done():
	}
}
