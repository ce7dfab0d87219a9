package writer

import (
	"context"
	"errors"
	"time"

	"github.com/mintlog/mintlog/store/archive/internal/format"
	"github.com/mintlog/mintlog/store/archive/internal/timing"
	"github.com/mintlog/mintlog/store/archive/internal/vlogs"
	"github.com/mintlog/mintlog/store/gap"
)

var errGapsNotStored = errors.New("VictoriaLogs did not store every gap")

// archiveGaps has the archive say of each gap when it was found, and when it was closed, once.
func (a *Archiver) archiveGaps(ctx context.Context) {
	err := a.options.Stream.FollowGaps(ctx, func(list []gap.Gap) {
		for failures := 1; ctx.Err() == nil; failures++ {
			err := a.putGaps(ctx, list)
			// If its retention is unknown, VictoriaLogs may drop an old row every time. That must not hold up newer gaps.
			if err == nil || ctx.Err() != nil || errors.Is(err, errGapsNotStored) && failures > 1 {
				return
			}
			a.metrics.errors.Inc()
			a.options.Log.Warn("archiving gaps", "error", err)
			timing.Sleep(ctx, timing.Backoff(failures))
		}
	})
	if err != nil {
		a.options.Log.Warn("archiving gaps", "error", err)
	}
}

// putGaps returns nil when the archive has all the rows that it takes, for longer than it needs to write them to disk.
func (a *Archiver) putGaps(ctx context.Context, list []gap.Gap) error {
	if len(list) == 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, a.options.Settle+3*callTimeout)
	defer cancel()
	bounds := a.Bounds(ctx)
	rows := map[string]format.Row{}
	for _, g := range list {
		for _, r := range format.GapRows(g) {
			if t, err := format.ReadTime(r, format.FieldTime); err == nil && bounds.Takes(t, time.Now()) {
				rows[format.GapKey(r)] = r
			}
		}
	}
	missing, err := a.options.Archive.MissingGaps(ctx, rows)
	if err != nil || len(missing) == 0 {
		return err
	}
	var lines [][]byte
	for _, r := range missing {
		r[format.FieldCluster] = a.options.Archive.Cluster()
		lines = append(lines, format.MarshalLine(r))
	}
	if err := a.options.Archive.Insert(ctx, vlogs.Compress(lines)); err != nil {
		return err
	}
	timing.Sleep(ctx, a.options.Settle)
	if missing, err = a.options.Archive.MissingGaps(ctx, missing); err == nil && len(missing) > 0 {
		err = errGapsNotStored
	}
	return err
}
