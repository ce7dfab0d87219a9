package search

import (
	"context"
	"crypto/ed25519"
	"strings"
	"time"

	"github.com/mintlog/mintlog/store/archive/internal/format"
	"github.com/mintlog/mintlog/store/archive/internal/timing"
	"github.com/mintlog/mintlog/store/archive/internal/vlogs"
)

// WithKeys returns a copy of the archive whose queries check signatures against the public keys, if there are any.
func (a *Archive) WithKeys(keys []ed25519.PublicKey) *Archive {
	copied := *a
	if copied.keys = nil; len(keys) > 0 {
		copied.keys = &keys
	}
	return &copied
}

func (a *Archive) checksSignatures() bool { return a.keys != nil || a.trusts != nil }

func (a *Archive) trustsSeal(r format.Row) (bool, error) {
	if a.trusts != nil {
		return (*a.trusts)(r)
	}
	return format.HasKey(*a.keys, format.SignerOf(r)), nil
}

// records calls handle with each row that the query's filter selects, newest first and with duplicates. signed is true if
// a seal signed by one of the keys covers the row.
func (a *Archive) records(ctx context.Context, q Query, keys []ed25519.PublicKey, handle func(r format.Fields, signed bool) error) error {
	a = a.WithKeys(keys)
	seals := sealCache{archive: a}
	return a.pages(ctx, q, 1, func(page []*filed) error {
		for i, r := range page {
			signed, err := seals.covers(ctx, page[i:])
			if err == nil {
				err = handle(r.row, signed)
			}
			if err != nil {
				return err
			}
		}
		return nil
	})
}

// Seals are fetched for few batches at first, so that the first result comes early. The upper bound keeps a query within
// VictoriaLogs' default of 16 KiB.
const firstSealFetch, maxSealFetch = 16, 256

// A sealCache fetches the seals of a query's rows as they are needed.
type sealCache struct {
	archive *Archive
	size    int
	batches map[batchOnDay]*format.SealedBatch // nil value: the batch has no valid seal
}

// batchOnDay includes the day, so that a forged row on another day cannot make a real batch look unsealed.
type batchOnDay struct {
	batch string
	day   time.Time
}

// batchOf returns false for a row that cannot belong to a batch.
func batchOf(r *filed) (batchOnDay, bool) {
	name := r.row.Get(format.FieldBatch)
	return batchOnDay{name, r.at.Truncate(timing.Day)}, len(name) == format.IDLength && strings.Trim(name, format.IDAlphabet) == ""
}

// covers reports whether a valid seal vouches for the first of the rows. The others will be asked about next.
func (c *sealCache) covers(ctx context.Context, rows []*filed) (bool, error) {
	key, ok := batchOf(rows[0])
	if !ok || !c.archive.checksSignatures() || rows[0].row.IsReplayed() {
		return false, nil
	}
	if _, fetched := c.batches[key]; !fetched {
		if err := c.fetch(ctx, rows); err != nil {
			return false, err
		}
	}
	if c.batches[key] == nil {
		return false, nil
	}
	_, covered, _ := c.batches[key].Find(rows[0].row)
	return covered, nil
}

// fetch replaces the cache with the seals of the next rows, which are sorted newest first.
func (c *sealCache) fetch(ctx context.Context, rows []*filed) error {
	c.size = min(max(4*c.size, firstSealFetch), maxSealFetch)
	c.batches = map[batchOnDay]*format.SealedBatch{}
	var oldest time.Time
	for _, r := range rows {
		if key, ok := batchOf(r); ok && len(c.batches) < c.size {
			c.batches[key], oldest = nil, key.day
		}
	}
	var names []string
	for key := range c.batches {
		names = append(names, vlogs.Quote(key.batch))
	}
	filter := format.FieldBatch + ":in(" + strings.Join(names, ",") + ")"
	return c.archive.Scan(ctx, oldest, rows[0].at.Truncate(timing.Day).Add(timing.Day), format.SealSource, filter, func(r format.Row) error {
		if trusted, err := c.archive.trustsSeal(r); !trusted {
			return err
		}
		s, err := format.ParseSeal(r)
		if err != nil || s.Cluster != c.archive.cluster {
			return err
		}
		c.batches[batchOnDay{s.Batch, format.SeriesStart(s.Series)}] = format.NewSealedBatch(s, r)
		return nil
	})
}
