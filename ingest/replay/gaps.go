package replay

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/store/gap"
	"github.com/mintlog/mintlog/store/stream"
)

// A GapResult says whether a replay closed a gap, and why.
type GapResult struct {
	Gap    gap.Gap
	Closed bool
	Reason string
}

// checkGaps returns the result that each open gap will have if the replay completes.
func (r *Replay) checkGaps(ctx context.Context) ([]GapResult, error) {
	gaps, err := r.Stream.Gaps(ctx)
	if err != nil {
		return nil, err
	}
	var results []GapResult
	for _, g := range gaps {
		if !g.Open() {
			continue
		}
		covered, reason, err := r.covers(ctx, g, gaps)
		if err != nil {
			return nil, err
		}
		results = append(results, GapResult{g, covered, reason})
	}
	return results, nil
}

func (r *Replay) covers(ctx context.Context, g gap.Gap, all []gap.Gap) (covered bool, reason string, err error) {
	from, until := g.Window()
	if g.From.IsZero() && r.NothingBefore {
		g.From, from = r.Query.Start, r.Query.Start
	}
	switch {
	case r.Query.Namespace != "":
		return false, "only one namespace was replayed", nil
	case g.From.IsZero():
		return false, "its start is unknown: pass --nothing-before if nothing is missing before --since", nil
	case g.End().Before(r.Query.Start):
		return false, "it ends before --since", nil
	case r.whyOutOfRange(from, until) != "":
		return false, r.whyOutOfRange(from, until), nil
	case coverage.KindOf(g).ClosedBy.OwnRows && !slices.ContainsFunc(all, func(other gap.Gap) bool { return missingFromArchive(other, g) }):
		return r.archiverHasPassed(ctx, g)
	case !coverage.KindOf(g).ClosedBy.OtherPipeline:
		return false, "no replay from VictoriaLogs closes this kind of gap", nil
	}
	// mintlog's own rows came through the ingest that has the gap, so only another pipeline can cover it.
	switch w, err := r.Archive.Witness(ctx, g.From, g.End(), r.Silence); {
	case err != nil:
		return false, "", err
	case w.Rows == 0:
		return false, fmt.Sprintf("no other pipeline has events of cluster %q for that time", r.Archive.Cluster()), nil
	case !w.Complete():
		return false, fmt.Sprintf("other pipelines have nothing from %s until %s, which is longer than --silence %s", utc(w.SilentFrom), utc(w.SilentUntil), r.Silence), nil
	default:
		return true, fmt.Sprintf("the archive has %d events of other pipelines around it", w.Rows), nil
	}
}

func (r *Replay) whyOutOfRange(from, until time.Time) string {
	if r.Query.Start.After(from) || !until.Before(r.Query.End) {
		return fmt.Sprintf("the range does not cover it: use --since %s and an --until after %s", utc(from), utc(until))
	}
	return ""
}

// backlogDelay is how long after an event was stored the stream may take to record that the archiver is behind.
const backlogDelay = 45 * time.Second

// archiverHasPassed decides on a gap that only the projector has: the archive fills it unless its events are still waiting
// for the archiver.
func (r *Replay) archiverHasPassed(ctx context.Context, g gap.Gap) (covered bool, reason string, err error) {
	if delay := min(time.Until(g.End().Add(backlogDelay)), backlogDelay); delay > 0 {
		r.Progress("waiting %s for the archiver to store the gap's newest events", delay.Round(time.Second))
		select {
		case <-time.After(delay):
		case <-ctx.Done():
			return false, "", ctx.Err()
		}
	}
	switch since, err := r.Stream.ArchiveBacklog(ctx); {
	case err != nil:
		return false, "", err
	case !since.IsZero() && !since.After(g.End()):
		return false, "some of its events are still waiting for the archiver: repeat the replay when it has caught up", nil
	}
	switch clusters, err := r.Archive.ClustersOf(ctx, g); {
	case err != nil:
		return false, "", err
	case len(clusters) == 0:
		return false, "VictoriaLogs has nothing that mintlog signed: check --victorialogs", nil
	case !slices.Contains(clusters, r.Archive.Cluster()):
		return false, fmt.Sprintf("the archiver does not write as cluster %q: repeat the replay with --cluster set to one of %q", r.Archive.Cluster(), clusters), nil
	}
	return true, "only the projector had missed these events", nil
}

// missingFromArchive reports whether other is an open gap of the archiver that overlaps g.
func missingFromArchive(other, g gap.Gap) bool {
	return other.Open() && coverage.IsOnlyOfArchive(other) && !other.End().Before(g.From) && !g.End().Before(other.From)
}

func (r *Replay) closeGaps(ctx context.Context, results []GapResult) error {
	for i, result := range results {
		if !result.Closed {
			continue
		}
		if err := r.closeGap(ctx, result.Gap); errors.Is(err, stream.ErrNoSuchGap) {
			results[i] = GapResult{Gap: result.Gap, Reason: "it grew during the replay"}
		} else if err != nil {
			return err
		}
	}
	return nil
}

func (r *Replay) closeGap(ctx context.Context, g gap.Gap) error {
	if !coverage.IsHole(g) {
		return r.Stream.CloseGap(ctx, g, time.Now())
	}
	g.ClosedAt = time.Now().UTC().Truncate(time.Microsecond) // a hole has no record until it is closed
	return r.Stream.RestoreGaps(ctx, []gap.Gap{g})
}
