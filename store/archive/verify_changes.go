package archive

import (
	"context"
	"slices"
	"time"

	"github.com/mintlog/mintlog/internal/change"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/gap"
)

var (
	doubtChangeRows = Doubt{Reason: ReasonChangeRows, Message: "some changes have no row, or an outdated one: restart the archiver to have them written"}
	doubtNewerRows  = Doubt{Reason: ReasonChangeRows, Fatal: true, Message: "change rows have an unknown version: upgrade mintlog, and if they remain, treat them as forged"}
)

// checkChangeRows must run after the raw rows have been checked.
func (c *checker) checkChangeRows(ctx context.Context, a *Archive) error {
	days := map[time.Time]int{}
	if err := a.count(ctx, time.Time{}, time.Time{}, change.Source, "", "1d", days); err != nil || len(days) == 0 && c.ChangeRows.Until.IsZero() {
		return err
	}
	chunks, err := a.chunks(ctx, timeRange{})
	if err != nil {
		return err
	}
	var underived []*link
	for _, l := range c.links {
		if l.trusted && !l.sealedAt.Before(c.ChangeRows.Until) {
			underived = append(underived, l)
		}
	}
	// Lost raw rows leave other changes than the archiver saw. A restore of VictoriaLogs also loses the change rows of the
	// events shortly before.
	losses := slices.DeleteFunc(slices.Concat(c.Gaps, c.verdict.Losses), gap.Gap.OfLog)
	lossy, lead := len(c.differences)+len(losses) > 0, max(c.Deadline, attribution.DefaultDeadline)+arriving
	o := ChangeOptions{Own: c.Own, JoinOptions: attribution.JoinOptions{Now: c.Now, Deadline: c.Deadline, Gaps: c.Gaps}}
	for _, chunk := range chunks {
		c.Tell(chunk.from.Format(time.DateOnly), c.verdict.Rows+c.verdict.ChangeRows)
		comparison, err := a.compareChanges(ctx, chunk, o, func(seal row) (bool, error) {
			l := c.links[digestOf([]byte(seal[fieldSeal]))]
			return l != nil && l.trusted, nil
		})
		if err != nil {
			return err
		}
		for id, rows := range comparison.Stored {
			_, replaced := comparison.Missing[id]
			for _, s := range rows {
				if !s.Time.Before(chunk.from) && s.Time.Before(chunk.to) {
					c.checkChangeRow(s, replaced)
				}
			}
		}
		for _, missing := range comparison.Missing {
			at := missing.Time()
			switch backfilled := at.Before(c.ChangeRows.From); {
			case at.Before(c.Kept):
			case missing.Correction && len(attribution.OpenGaps(c.Gaps, at.Add(-attribution.CommitBefore), at.Add(attribution.CommitAfter))) > 0:
				// The gap is reported, and the archiver may not have seen it yet.
			case len(attribution.OpenGaps(losses, at, at.Add(lead))) > 0:
			case c.ChangeRows.Until.IsZero(), backfilled && at.Before(c.ChangeRows.Skipped.Add(attribution.CommitAfter)), slices.ContainsFunc(underived, func(l *link) bool {
				return !at.Before(l.first.Add(-attribution.CommitAfter)) && !at.After(l.last.Add(attribution.CommitAfter))
			}):
				c.verdict.UnwrittenChangeRows++
			case missing.Correction || lossy || backfilled:
				c.doubt(doubtChangeRows, at, 1)
			default:
				c.reportChangeRow(Removed, missing.Row["namespace"], at)
			}
		}
	}
	return nil
}

// checkChangeRow accepts a signed row that the events do not confirm: it may have been corrected, or outlived them.
// replaced is true if its change lacks the right row.
func (c *checker) checkChangeRow(s *change.Stored, replaced bool) {
	switch key := s.Signer(); {
	case key != nil && (s.Matches || c.trusts(key)):
		c.verdict.ChangeRows++
	case s.Version != change.Version && s.Version != "":
		c.doubt(doubtNewerRows, s.Time, 1)
	case key != nil:
		d := c.keyDoubt(key, s.Time, s.Time)
		d.Fatal = d.Fatal && !(d.Reason == ReasonRevokedKey && s.Derived && !replaced) // a genuine row that was corrected looks the same
		c.doubt(d, s.Time, 1)
	case replaced:
		c.reportChangeRow(Altered, s.Namespace, s.Time)
	default:
		c.reportChangeRow(Inserted, s.Namespace, s.Time)
	}
}
