package verify

import (
	"context"
	"slices"
	"time"

	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/projector"
	"github.com/mintlog/mintlog/store/archive"
	"github.com/mintlog/mintlog/store/gap"
	"github.com/mintlog/mintlog/store/history"
	"github.com/mintlog/mintlog/store/ledger"
)

// projectorLag is how long the projector may take to write a history.
const projectorLag = ledger.WriteBudget

// A proof is what the probes say about the checked range.
type proof struct {
	holes []coverage.Span
	// end is where the check ends, because later events may be in transit. It is zero unless probes get through.
	end      time.Time
	unproven bool
}

// readProof must come before the Secrets and the rows are read, so that they have all that the watermark vouches for.
func readProof(ctx context.Context, o *Options, retention time.Duration) (p proof, err error) {
	known, err := o.Record.Coverage(ctx, o.Archive, time.Time{}, o.Now, o.Deadline)
	if err != nil {
		return p, err
	}
	known.Retention = retention
	known.Oldest = known.Watermarks.RequiredFrom // without a known retention, nothing shows that a hole has expired
	p.holes, p.end = known.Unprobed()
	p.holes = slices.DeleteFunc(p.holes, func(hole coverage.Span) bool { return !hole.Until.IsZero() && hole.Until.Before(o.Since) })
	p.unproven = known.Watermarks.RequiredFrom.IsZero()
	if projected := o.Now.Add(-projectorLag); p.end.After(projected) {
		p.end = projected
	}
	return p, nil
}

// addProof reports the holes, and leaves out the doubts about rows from after the end of the check.
func (r *Report) addProof(p proof) {
	r.Until, r.Unproven = p.end.UTC(), p.unproven
	r.Log.Doubts = slices.DeleteFunc(r.Log.Doubts, func(d archive.Doubt) bool { return d.Reason == archive.ReasonPending && p.isLater(d.First) })
	for _, hole := range p.holes {
		r.Log.Doubts = append(r.Log.Doubts, archive.Doubt{Reason: archive.ReasonNoProbe, Message: hole.Detail, First: hole.From, Last: hole.Until})
		if !hole.Until.IsZero() {
			r.addLosses([]gap.Gap{coverage.GapOfHole(hole)})
		}
	}
}

func (p proof) isLater(at time.Time) bool { return !p.end.IsZero() && at.After(p.end) }

// differsOnlyLater reports whether an account has changed since the end of the check, and the archive confirms what its
// history says about the time before.
func (c *comparison) differsOnlyLater() bool {
	p := c.options.proof
	// The API server rounds the time of a write down to a second.
	wasWrittenLater := c.isWritten(func(at time.Time) bool { return p.isLater(at.Add(time.Second)) })
	if !wasWrittenLater && !p.isLater(c.ledger.Newest().At) {
		return false
	}
	different := c.rebuild(c.events, c.options.oldest)
	return different == nil || c.agreesUntilEnd(different)
}

func (c *comparison) agreesUntilEnd(different *projector.Rewritten) bool {
	shown, rebuilt := different.Shown.Entries, different.Rebuilt.Entries
	lacks := func(entries []history.Entry, entry history.Entry) bool {
		inLedger, kept := c.entry(entry.Revision)
		isDisplaced := len(entries) >= history.MaxEntries && entry.Revision < entries[len(entries)-1].Revision
		return kept && !c.options.proof.isLater(inLedger.At) && !isDisplaced && !slices.Contains(entries, entry)
	}
	return !slices.ContainsFunc(shown, func(e history.Entry) bool { return lacks(rebuilt, e) }) &&
		!slices.ContainsFunc(rebuilt, func(e history.Entry) bool { return lacks(shown, e) })
}
