package search

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"github.com/mintlog/mintlog/store/archive/internal/format"
	"github.com/mintlog/mintlog/store/archive/internal/timing"
)

// A Window is a time range, and the number of rows that it had when they were counted.
type Window struct {
	timing.Range
	Rows int
}

// Split divides a range into windows of about so many matching rows, newest first. There are none if it has no such rows.
// A window has more if ten seconds have more.
func (a *Archive) Split(ctx context.Context, r timing.Range, source, filter string, together int) ([]Window, error) {
	counts := map[time.Time]int{}
	if err := a.Count(ctx, r.From, r.To, source, filter, "10s", counts); err != nil {
		return nil, err
	}
	return windowsOf(r, counts, together), nil
}

// windowsOf joins the counted steps of a range, newest first.
func windowsOf(r timing.Range, counts map[time.Time]int, together int) (windows []Window) {
	rows, to := 0, r.To
	for i, from := range slices.Backward(slices.SortedFunc(maps.Keys(counts), time.Time.Compare)) {
		if rows += counts[from]; i == 0 {
			windows = append(windows, Window{timing.Range{From: r.From, To: to}, rows})
		} else if rows >= together {
			windows, to, rows = append(windows, Window{timing.Range{From: from, To: to}, rows}), from, 0
		}
	}
	return windows
}

// ScanFields decodes rows in blocks of blockBytes, and at most blocksAhead of them wait for its handler.
const blockBytes, blocksAhead = 128 << 10, 8

// ScanFields is Scan for many rows. Another goroutine receives and decodes the next ones while handle runs in the caller's.
func (a *Archive) ScanFields(ctx context.Context, r timing.Range, source, rest string, handle func(format.Fields) error) error {
	read := func(ctx context.Context, send func([]format.Fields)) error {
		return a.readBlocks(ctx, r, source, rest, send)
	}
	return readAhead(ctx, blocksAhead, read, func(block []format.Fields) error {
		for _, fields := range block {
			if err := handle(fields); err != nil {
				return err
			}
		}
		return nil
	})
}

func (a *Archive) readBlocks(ctx context.Context, r timing.Range, source, rest string, send func([]format.Fields)) error {
	var decoder format.Decoder
	var block []format.Fields
	size := 0
	err := a.EachWindow(ctx, r.From, r.To, func(from, to time.Time) error {
		return a.Lines(ctx, a.within(from, to, source)+rest, func(line []byte) error {
			fields, err := decoder.Decode(line)
			if err != nil {
				return err
			}
			block, size = append(block, fields), size+len(line)
			if size >= blockBytes {
				send(block)
				block, size = nil, 0
			}
			return nil
		})
	})
	send(block)
	return err
}

// readAhead runs read in another goroutine, and calls handle with what it sends, of which up to ahead items can wait. An
// error of handle cancels read. It returns once both have ended.
func readAhead[T any](ctx context.Context, ahead int, read func(ctx context.Context, send func(T)) error, handle func(T) error) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	items := make(chan T, ahead)
	var readErr, handleErr error
	go func() {
		defer close(items)
		readErr = read(ctx, func(item T) { items <- item })
	}()
	for item := range items {
		if handleErr = handle(item); handleErr != nil {
			break
		}
	}
	cancel()
	for range items { // so that send does not block
	}
	return cmp.Or(handleErr, readErr)
}
