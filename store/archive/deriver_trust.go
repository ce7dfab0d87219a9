package archive

import (
	"context"
	"errors"
	"maps"

	"github.com/mintlog/mintlog/store/stream"
)

// chainedSeals are the digests of the seals that lead up to the head of a series.
type chainedSeals struct {
	head    Head
	digests map[string]bool
}

// trusts reports whether mintlog wrote a seal. The archiver knows only its current key, so it accepts a seal by another
// key if the chain of digests from the stream's newest seal leads to it. Nobody can extend that chain with a leaked key.
func (d *deriver) trusts(ctx context.Context, seal row) (bool, error) {
	series, digest := seal[fieldSeries], digestOf([]byte(seal[fieldSeal]))
	if d.chained[series].digests[digest] || signerOf(seal).Equal(d.options.Key.Public()) {
		return true, nil
	}
	heads, _, err := NewestSeals(ctx, d.options.Stream)
	if errors.Is(err, stream.ErrNotFound) || err == nil && heads[series] == d.chained[series].head {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	ctx, cancel := context.WithTimeout(ctx, queriesTimeout)
	defer cancel()
	day, previous := startOf(series), map[string]string{}
	if err := d.options.Archive.scan(ctx, day, day.Add(oneDay), sealSource, exactly(fieldSeries, series)+" | fields "+fieldSeal, func(r row) error {
		if s, err := parseSeal(r); err == nil {
			previous[digestOf([]byte(r[fieldSeal]))] = s.Previous
		}
		return nil
	}); err != nil {
		return false, err
	}
	chained := chainedSeals{heads[series], map[string]bool{}}
	for link := chained.head.Digest; link != ""; link = previous[link] {
		chained.digests[link] = true
	}
	maps.DeleteFunc(d.chained, func(other string, _ chainedSeals) bool { return startOf(other).Sub(day).Abs() > oneDay })
	d.chained[series] = chained
	return chained.digests[digest], nil
}
