package writer

import (
	"context"
	"maps"
	"time"

	"github.com/mintlog/mintlog/internal/change"
	"github.com/mintlog/mintlog/store/archive/internal/format"
	"github.com/mintlog/mintlog/store/stream"
)

// A ChainState is the chain of batches as this archiver saw it last. Its maps must not be changed.
type ChainState struct {
	Sequence uint64 // of the last batch; 0 if there is none
	Heads    format.Heads
	// Derived and Checked are the last announcement of change rows.
	Derived change.Span
	Checked format.CheckedDays
	// RequiredFrom is the time from which a change row needs probes.
	RequiredFrom time.Time
}

// State returns the chain's state without reading the stream.
func (a *Archiver) State() ChainState {
	c := a.chain
	c.mu.Lock()
	defer c.mu.Unlock()
	return ChainState{Sequence: c.sequence, Heads: c.heads, Derived: c.derived, Checked: c.checked, RequiredFrom: c.requiredFrom}
}

// A SealedPeriod describes a batch of events.
type SealedPeriod struct {
	First, Last time.Time // of its rows
	Sequence    uint64
	SealedAt    time.Time
}

// NewBatches are the batches that any replica has sealed since the previous call of Follow.
type NewBatches struct {
	Sealed   []SealedPeriod
	Sequence uint64 // of the last batch
	// Continuous is false at the first call, and if batches may have been missed since the previous one.
	Continuous bool
}

// Follow reads the stream to its end. It returns each batch once, so it must have only one caller.
func (a *Archiver) Follow(ctx context.Context) (NewBatches, error) {
	c := a.chain
	c.mu.Lock()
	defer c.mu.Unlock()
	if err := c.follow(ctx); err != nil {
		return NewBatches{}, err
	}
	batches := NewBatches{Sealed: c.sealedPeriods, Sequence: c.sequence, Continuous: c.continuous}
	c.continuous, c.sealedPeriods = true, nil
	return batches, nil
}

// AppendChanges signs change rows in place and appends them to the chain, except those that are in a batch after the sequence stored.
func (a *Archiver) AppendChanges(ctx context.Context, rows []change.Row, stored uint64) error {
	return a.chain.appendChanges(ctx, rows, stored)
}

// Announce replaces the announcement previous with span, and the checked days with checked if span is complete. It returns
// stream.ErrConflict if the chain has moved on.
func (a *Archiver) Announce(ctx context.Context, previous, span change.Span, checked format.CheckedDays) error {
	c := a.chain
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.sequence == 0 || c.derived != previous {
		return stream.ErrConflict
	}
	if !span.Until.IsZero() {
		c.checked = maps.Clone(checked)
	}
	return c.appendUnsealed(ctx, nil, span)
}
