package stream

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/store/gap"
)

const (
	gapsBucket = "mintlog_gaps"
	gapsKey    = "gaps"  // all of them stand under one key, so that each change of the list is one conditional write
	gapsBytes  = 2 << 20 // of the bucket, which holds the list twice while it is replaced

	// Bounds of the list. Beyond them the closed gaps go that were found first, then the first two open ones become one:
	// what is missing is still covered.
	maxGaps      = 512
	maxGapsBytes = 256 << 10

	// gapsInterval is how often FollowGaps looks.
	gapsInterval = 2 * time.Second
)

// ErrNoSuchGap is returned by CloseGap for a gap that is not there as it was seen.
var ErrNoSuchGap = errors.New("no such gap, or it has grown")

// Gaps returns the gaps that are known, open and closed, those found last first.
func (s *Stream) Gaps(ctx context.Context) ([]gap.Gap, error) {
	list, _, err := s.readGaps(ctx)
	if err != nil {
		return nil, err
	}
	slices.Reverse(list)
	return list, nil
}

// RecordGap returns nil when the gap is durably recorded. A gap that was recorded before is recorded once.
func (s *Stream) RecordGap(ctx context.Context, g gap.Gap) error {
	g, err := g.Kept()
	if err != nil {
		return fmt.Errorf("record a gap: %w", err)
	}
	isNew := false // once it was not there, what is there later may be our own write, whose answer was lost
	err = s.changeGaps(ctx, func(list []gap.Gap) ([]gap.Gap, error) {
		for i := range list {
			if list[i].Identity() == g.Identity() {
				list[i] = list[i].FoundAgain(g)
				return list, nil
			}
			if list[i].Covers(g) {
				return list, nil
			}
		}
		isNew = true
		return append(list, g), nil
	})
	if err != nil {
		return fmt.Errorf("record a gap of %s: %w", g.Source, err)
	}
	if isNew && !coverage.KindOf(g).IsIntended {
		s.metrics.gapsFound.Inc()
		bounds := []any{"source", g.Source, "reason", g.Reason, "until", g.End()}
		if g.Namespace != "" {
			bounds = append(bounds, "namespace", g.Namespace)
		}
		if !g.From.IsZero() {
			bounds = append(bounds, "from", g.From)
		}
		s.log.Error("part of an audit log is missing; mintlog replay may recover it", bounds...)
	}
	return nil
}

// RestoreGaps puts the known gaps that the list lacks back into it, as after the stream was recreated. It does not
// reopen a gap that the list has closed, or split gaps that it has joined.
func (s *Stream) RestoreGaps(ctx context.Context, known []gap.Gap) error {
	err := s.changeGaps(ctx, func(list []gap.Gap) ([]gap.Gap, error) {
		var lacking []gap.Gap
		for _, k := range known {
			same := slices.IndexFunc(list, func(g gap.Gap) bool { return g.Identity() == k.Identity() })
			switch {
			case same >= 0 && k.Open():
				list[same] = list[same].FoundAgain(k)
			case same < 0 && !slices.ContainsFunc(list, func(g gap.Gap) bool { return isJoined(k, g) }):
				lacking = append(lacking, k)
			}
		}
		return append(list, lacking...), nil
	})
	if err != nil {
		return fmt.Errorf("restore the gaps: %w", err)
	}
	return nil
}

// isJoined reports whether an open gap stands for another, which it may have absorbed when the list was full.
func isJoined(part, whole gap.Gap) bool {
	joined := whole.Join(part)
	return part.Open() && whole.Open() && joined.Identity() == whole.Identity() && joined.End().Equal(whole.End())
}

// CloseGap marks a gap as closed, provided that it is there and as it was seen; else ErrNoSuchGap. A gap that is closed
// already stays as it is.
func (s *Stream) CloseGap(ctx context.Context, g gap.Gap, at time.Time) error {
	err := s.changeGaps(ctx, func(list []gap.Gap) ([]gap.Gap, error) {
		i := slices.IndexFunc(list, func(known gap.Gap) bool { return known.Identity() == g.Identity() })
		switch {
		case i < 0 || !list[i].End().Equal(g.End()):
			return nil, ErrNoSuchGap
		case list[i].Open():
			list[i].ClosedAt = at.UTC().Truncate(time.Microsecond)
		}
		return list, nil
	})
	if err != nil {
		return fmt.Errorf("close a gap of %s: %w", g.Source, err)
	}
	return nil
}

// FollowGaps calls changed with the gaps that are known, as Gaps has them, first as they are and then within seconds of
// each change, until ctx is done; it then returns nil. While the stream does not answer what was known last holds.
func (s *Stream) FollowGaps(ctx context.Context, changed func([]gap.Gap)) error {
	seen, reported := uint64(0), false
	for first := true; ctx.Err() == nil; {
		list, revision, err := s.readGaps(ctx)
		switch {
		case errors.Is(err, ErrClosed):
			return nil
		case err != nil:
			if ctx.Err() == nil && !reported {
				s.log.Warn("cannot read the gaps; using the last known list", "error", err)
				reported = true
			}
		case first || revision != seen:
			slices.Reverse(list)
			changed(list)
			first, seen, reported = false, revision, false
		default:
			reported = false
		}
		select {
		case <-time.After(gapsInterval):
		case <-ctx.Done():
		}
	}
	return nil
}

// readGaps returns the gaps as they are kept, those found first first, and the list's revision.
func (s *Stream) readGaps(ctx context.Context) ([]gap.Gap, uint64, error) {
	value, revision, err := s.gaps.Get(ctx, gapsKey)
	if err != nil && !errors.Is(err, ErrNotFound) {
		return nil, 0, fmt.Errorf("read the gaps: %w", err)
	}
	return s.parseGaps(value), revision, nil
}

// parseGaps reads a list. One that cannot be read counts as none: the next gap replaces it.
func (s *Stream) parseGaps(value []byte) []gap.Gap {
	var encoded []json.RawMessage
	if len(value) > 0 && json.Unmarshal(value, &encoded) != nil {
		s.log.Error("the list of gaps is not readable and will be replaced", "bytes", len(value))
	}
	var list []gap.Gap
	for _, e := range encoded {
		var g gap.Gap
		err := json.Unmarshal(e, &g)
		if err == nil {
			g, err = g.Kept() // whoever may record gaps wrote it
		}
		if err != nil {
			s.log.Error("dropping an unreadable gap", "error", err)
			continue
		}
		list = append(list, g)
	}
	return list
}

// changeGaps replaces the list by what change makes of it.
func (s *Stream) changeGaps(ctx context.Context, change func([]gap.Gap) ([]gap.Gap, error)) error {
	return s.gaps.change(ctx, gapsKey, func(value []byte) ([]byte, error) {
		list := s.parseGaps(value)
		changed, err := change(slices.Clone(list))
		if err != nil || slices.Equal(changed, list) {
			return nil, err
		}
		return encodeGaps(changed)
	})
}

// encodeGaps is the value of a list of gaps, within its bounds, those found first first.
func encodeGaps(list []gap.Gap) ([]byte, error) {
	slices.SortStableFunc(list, func(a, b gap.Gap) int { return a.FoundAt.Compare(b.FoundAt) })
	for {
		value, err := json.Marshal(list)
		if err != nil || len(list) <= maxGaps && len(value) <= maxGapsBytes {
			return value, err
		}
		if i := slices.IndexFunc(list, func(g gap.Gap) bool { return !g.Open() }); i >= 0 {
			list = slices.Delete(list, i, i+1)
		} else {
			list[1] = list[0].Join(list[1])
			list = list[1:]
		}
	}
}
