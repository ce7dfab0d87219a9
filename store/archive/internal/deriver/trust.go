package deriver

import (
	"context"
	"errors"
	"maps"

	"github.com/mintlog/mintlog/store/archive/internal/format"
	"github.com/mintlog/mintlog/store/archive/internal/timing"
	"github.com/mintlog/mintlog/store/archive/internal/vlogs"
	"github.com/mintlog/mintlog/store/archive/internal/writer"
	"github.com/mintlog/mintlog/store/stream"
)

// chainedSeals are the digests of the seals that lead up to the head of a series.
type chainedSeals struct {
	head    format.Head
	digests map[string]bool
}

// trusts reports whether mintlog wrote a seal. The archiver knows only its current key, so it accepts a seal by another
// key if the chain of digests from the stream's newest seal leads to it. Nobody can extend that chain with a leaked key.
func (d *deriver) trusts(ctx context.Context, seal format.Row) (bool, error) {
	series, digest := seal[format.FieldSeries], format.TextDigest([]byte(seal[format.FieldSeal]))
	if d.chained[series].digests[digest] || format.SignerOf(seal).Equal(d.options.Key.Public()) {
		return true, nil
	}
	heads, _, err := writer.NewestSeals(ctx, d.options.Stream)
	if errors.Is(err, stream.ErrNotFound) || err == nil && heads[series] == d.chained[series].head {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	ctx, cancel := context.WithTimeout(ctx, queriesTimeout)
	defer cancel()
	day, previous := format.SeriesStart(series), map[string]string{}
	if err := d.options.Archive.Scan(ctx, day, day.Add(timing.Day), format.SealSource, vlogs.Exactly(format.FieldSeries, series)+" | fields "+format.FieldSeal, func(r format.Row) error {
		if s, err := format.ParseSeal(r); err == nil {
			previous[format.TextDigest([]byte(r[format.FieldSeal]))] = s.Previous
		}
		return nil
	}); err != nil {
		return false, err
	}
	chained := chainedSeals{heads[series], map[string]bool{}}
	for link := chained.head.Digest; link != ""; link = previous[link] {
		chained.digests[link] = true
	}
	maps.DeleteFunc(d.chained, func(other string, _ chainedSeals) bool { return format.SeriesStart(other).Sub(day).Abs() > timing.Day })
	d.chained[series] = chained
	return chained.digests[digest], nil
}
