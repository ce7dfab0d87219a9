package archive

import (
	"context"
	"crypto/ed25519"
	"fmt"
	"slices"

	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
)

// Import seals batches of events as a new chain and inserts them. A batch that spans midnight UTC is split. Unlike an
// Archiver it needs no stream, does not retry and does not read the rows back.
func (a *Archive) Import(ctx context.Context, key ed25519.PrivateKey, batches ...[]event.Event) error {
	c := &chain{cluster: a.cluster, key: key}
	var lines [][]byte
	for _, batch := range batches {
		entries := make([]entry, len(batch))
		for i := range batch {
			var err error
			if entries[i], err = newEntry(a.cluster, batch[i].Identity(), attribution.Identities{}, &batch[i]); err != nil {
				return fmt.Errorf("import: %w", err)
			}
		}
		for len(entries) > 0 {
			end := 1
			for end < min(len(entries), defaultBatch) && entries[end].day() == entries[0].day() {
				end++
			}
			e, sealed, err := c.seal(entries[:end])
			if err != nil {
				return fmt.Errorf("import: %w", err)
			}
			c.since, c.heads, lines, entries = e.Since, e.Heads, append(lines, sealed...), entries[end:]
		}
	}
	for some := range slices.Chunk(lines, defaultBatch) {
		if err := a.insert(ctx, compress(some)); err != nil {
			return err
		}
	}
	return nil
}
