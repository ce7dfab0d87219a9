package writer

import (
	"context"
	"crypto/ed25519"
	"fmt"
	"slices"

	"github.com/mintlog/mintlog/store/archive/internal/format"
	"github.com/mintlog/mintlog/store/archive/internal/search"
	"github.com/mintlog/mintlog/store/archive/internal/vlogs"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
)

// Import seals batches of events as a new chain and inserts them. A batch that spans midnight UTC is split. Unlike an
// Archiver it needs no stream, does not retry and does not read the rows back.
func Import(ctx context.Context, a *search.Archive, key ed25519.PrivateKey, batches ...[]event.Event) error {
	c := &format.Sealer{Cluster: a.Cluster(), Key: key}
	var lines [][]byte
	for _, batch := range batches {
		entries := make([]format.Entry, len(batch))
		for i := range batch {
			var err error
			if entries[i], err = format.NewEntry(a.Cluster(), batch[i].Identity(), attribution.Identities{}, &batch[i]); err != nil {
				return fmt.Errorf("import: %w", err)
			}
		}
		for len(entries) > 0 {
			end := 1
			for end < min(len(entries), defaultBatch) && entries[end].Day() == entries[0].Day() {
				end++
			}
			e, sealed, err := c.Seal(entries[:end])
			if err != nil {
				return fmt.Errorf("import: %w", err)
			}
			c.Since, c.Heads, lines, entries = e.Since, e.Heads, append(lines, sealed...), entries[end:]
		}
	}
	for some := range slices.Chunk(lines, defaultBatch) {
		if err := a.Insert(ctx, vlogs.Compress(some)); err != nil {
			return err
		}
	}
	return nil
}
