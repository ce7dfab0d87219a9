package admin

import (
	"encoding/json"
	"errors"
	"fmt"

	"github.com/klauspost/compress/zstd"

	"github.com/mintlog/mintlog/store/event"
)

// spoolBlock is how many events are compressed, and later published, together.
const spoolBlock = 500

// An eventSpool keeps the events of saved files compressed until all files have been checked. Standard input cannot be read
// twice, and a pod may have no writable disk.
type eventSpool struct {
	encoder *zstd.Encoder
	blocks  [][]byte
	open    []event.Event
	err     error
}

func newEventSpool() *eventSpool {
	encoder, err := zstd.NewWriter(nil, zstd.WithEncoderLevel(zstd.SpeedFastest), zstd.WithEncoderConcurrency(1))
	return &eventSpool{encoder: encoder, err: err}
}

func (s *eventSpool) add(e event.Event) {
	s.open = append(s.open, e)
	if len(s.open) < spoolBlock {
		return
	}
	text, err := json.Marshal(s.open)
	s.open, s.err = nil, errors.Join(s.err, err)
	if s.err == nil {
		s.blocks = append(s.blocks, append([]byte(nil), s.encoder.EncodeAll(text, nil)...)) // without the encoder's spare capacity
	}
}

// all yields the events in the order in which they were added.
func (s *eventSpool) all(yield func([]event.Event, error) bool) {
	decoder, err := zstd.NewReader(nil, zstd.WithDecoderConcurrency(1))
	if err != nil {
		yield(nil, err)
		return
	}
	defer decoder.Close()
	for _, block := range s.blocks {
		if !yield(decodeBlock(decoder, block)) {
			return
		}
	}
	yield(s.open, nil)
}

func decodeBlock(decoder *zstd.Decoder, block []byte) (events []event.Event, err error) {
	text, err := decoder.DecodeAll(block, nil)
	if err == nil {
		err = json.Unmarshal(text, &events)
	}
	if err != nil {
		return nil, fmt.Errorf("decode the events that were read: %w", err)
	}
	return events, nil
}
