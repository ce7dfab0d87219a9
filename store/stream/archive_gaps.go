package stream

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/store/gap"
)

// gapHeader marks a batch that asks the manager of the streams to record a gap. Its value is the gap as JSON.
const gapHeader = "Mintlog-Gap"

// RecordArchiveGap returns nil once a loss of the archiver is durably recorded.
//
// The archiver's NATS user may write only batches. So unless this process manages the streams, it appends a batch without
// rows that carries the gap, and waits for the manager to record it. emptyBatch returns such a batch and the sequence
// that it must follow.
func (s *Stream) RecordArchiveGap(ctx context.Context, g gap.Gap, emptyBatch func(context.Context) ([]byte, uint64, error)) error {
	g, err := g.Kept()
	if err != nil {
		return err
	}
	if !s.options.Existing {
		return s.recordLoss(ctx, g)
	}
	var due time.Time
	for patience := 2 * checkInterval; ctx.Err() == nil; pause(ctx, 10) {
		known, err := s.Gaps(ctx)
		if err != nil || slices.ContainsFunc(known, func(k gap.Gap) bool {
			return k.Covers(g) || k.Identity() == g.Identity() && !g.End().After(k.End())
		}) {
			return err
		}
		if time.Now().Before(due) {
			continue
		}
		if !due.IsZero() {
			s.log.Warn("a gap is not recorded yet; mintlog streams must be running", "source", g.Source)
		}
		switch err := s.requestGap(ctx, g, emptyBatch); {
		case err == nil:
			due, patience = time.Now().Add(patience), min(2*patience, time.Hour)
		case !errors.Is(err, ErrConflict):
			return fmt.Errorf("request a gap of %s: %w", g.Source, err)
		}
	}
	return ctx.Err()
}

func (s *Stream) requestGap(ctx context.Context, g gap.Gap, emptyBatch func(context.Context) ([]byte, uint64, error)) error {
	encoded, err := json.Marshal(g)
	if err != nil {
		return err
	}
	batch, last, err := emptyBatch(ctx)
	if err != nil {
		return err
	}
	request := &nats.Msg{Subject: subjectRoot + string(batches), Data: batch, Header: nats.Header{gapHeader: {string(encoded)}}}
	_, err = s.js.PublishMsg(ctx, request, jetstream.WithExpectLastSequence(last))
	return typed(err)
}

// recordRequestedGaps records the gaps in the batches from the sequence next on, and returns where to continue. With 0
// it starts at the end, because the archiver repeats a request that has no effect.
func (s *Stream) recordRequestedGaps(ctx context.Context, next uint64) (uint64, error) {
	stream, err := s.js.Stream(ctx, streamNames[batches])
	if err != nil {
		return next, err
	}
	state := stream.CachedInfo().State
	if next == 0 {
		next = state.LastSeq
	}
	for next = max(next, state.FirstSeq, 1); next <= state.LastSeq; next++ {
		batch, err := stream.GetMsg(ctx, next)
		if err != nil {
			return next, err
		}
		var g gap.Gap
		if json.Unmarshal([]byte(batch.Header.Get(gapHeader)), &g) != nil || !coverage.IsOnlyOfArchive(g) {
			continue
		}
		if err := s.recordLoss(ctx, g); err != nil && !errors.Is(err, gap.ErrInvalid) {
			return next, err
		}
	}
	return state.LastSeq + 1, nil
}

// recordLoss records a gap, or extends an open one of the same source that it continues.
func (s *Stream) recordLoss(ctx context.Context, g gap.Gap) error {
	known, err := s.Gaps(ctx)
	if err != nil {
		return err
	}
	for _, k := range known {
		if k.Source == g.Source && k.Namespace == g.Namespace && k.Open() && !g.From.Before(k.From) && !g.From.After(k.End().Add(ingestDelay)) {
			g.From = k.From
		}
	}
	return s.RecordGap(ctx, g)
}
