package verify

import (
	"context"
	"slices"
	"time"

	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/projector"
	"github.com/mintlog/mintlog/store/archive"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/gap"
	"github.com/mintlog/mintlog/store/history"
	"github.com/mintlog/mintlog/store/ledger"
)

// projectorLag is how long the projector may take to write a history.
const projectorLag = ledger.WriteBudget

// A proof is what the probes say about the checked range.
type proof struct {
	holes []gap.Gap
	// end is where the check ends, because later events may be in transit. It is zero unless probes get through.
	end      time.Time
	unproven bool
}

// readProof must come before the Secrets and the rows are read, so that they have all that the watermark vouches for.
func readProof(ctx context.Context, o *Options, retention time.Duration) (p proof, err error) {
	known, err := o.Record.Coverage(ctx, o.Archive, o.Since, o.Now, o.Deadline)
	if err != nil {
		return p, err
	}
	known.Retention = retention
	known.Oldest = known.Watermarks.RequiredFrom // without a known retention, nothing shows that a hole has expired
	p.holes, p.end = known.Unprobed()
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
		r.Log.Doubts = append(r.Log.Doubts, archive.Doubt{Reason: archive.ReasonNoProbe, Message: coverage.OfGap(hole).Detail, First: hole.From, Last: hole.Until})
		if coverage.KindOf(hole).CanBeAccepted {
			r.addLosses([]gap.Gap{hole})
		}
	}
}

func (p proof) isLater(at time.Time) bool { return !p.end.IsZero() && at.After(p.end) }

// lastChange returns the latest time, by any server's clock, at which the Secret may have been written before it was read.
func (c *comparison) lastChange() time.Time {
	times := []time.Time{c.ledger.Newest().At}
	for _, fields := range c.secret.ManagedFields {
		if fields.Time != nil {
			times = append(times, fields.Time.Add(time.Second)) // the API server rounds it down
		}
	}
	return slices.MaxFunc(times, time.Time.Compare).Add(ledger.ClockSkew)
}

// mayBeInTransit reports whether a write of the Secret can have added findings or writers whose events the archive
// does not have yet. Before the watermark it has all. After it, a later batch proves nothing, because another replica
// may still hold the event.
func (c *comparison) mayBeInTransit(written time.Time, findings []history.Finding) bool {
	isFuture := written.After(c.options.Now.Add(settling)) && time.Until(written) > settling
	concernsEarlierEntry := slices.ContainsFunc(findings, func(f history.Finding) bool {
		entry, kept := c.entry(f.Revision)
		return kept && !c.options.proof.isLater(entry.At.Add(settling))
	})
	switch {
	case isFuture:
		return false
	case written.After(c.options.confirmed):
		return true
	case concernsEarlierEntry:
		return false
	}
	return c.options.proof.isLater(written.Add(time.Second + ledger.ClockSkew)) // the API server rounds it down
}

// dropLaterEvents leaves out the events after the end of the check that cannot be compared: signed ones that the Secret
// may predate, and unsigned ones, whose seal may be on its way.
func (c *comparison) dropLaterEvents() {
	isLater := func(e event.Event) bool { return c.options.proof.isLater(e.RequestReceivedTimestamp) }
	lastChange := c.lastChange()
	c.events = slices.DeleteFunc(c.events, func(e event.Event) bool { return isLater(e) && e.RequestReceivedTimestamp.After(lastChange) })
	c.unsigned = slices.DeleteFunc(c.unsigned, isLater)
}

// differsOnlyLater reports whether an account has changed since the end of the check, and the archive confirms what its
// history says about the time before.
func (c *comparison) differsOnlyLater() bool {
	if !c.options.proof.isLater(c.lastChange()) || coverage.IsPostdated(c.ledger.Newest().At, c.options.Now) {
		return false
	}
	different := c.rebuild(c.events, c.options.oldest)
	return different == nil || c.agreesUntilEnd(different) && !c.lacksEarlierEvidence()
}

// lacksEarlierEvidence reports whether the history lacks a finding or a writer that the events before the end of the
// check produce.
func (c *comparison) lacksEarlierEvidence() bool {
	earlier := slices.DeleteFunc(slices.Clone(c.events), func(e event.Event) bool { return c.options.proof.isLater(e.RequestReceivedTimestamp) })
	different := c.rebuild(earlier, c.options.oldest)
	if different == nil {
		return false
	}
	lacksFinding := func(f history.Finding) bool {
		isShown := slices.ContainsFunc(c.shown.Findings, func(shown history.Finding) bool { return shown.Type == f.Type && shown.Revision == f.Revision })
		return !isShown && f.Type != history.FindingRestored // a later commit ends that one
	}
	lacksWriter := func(name string) bool { return !slices.Contains(c.shown.Writers, name) }
	return slices.ContainsFunc(different.Rebuilt.Findings, lacksFinding) || slices.ContainsFunc(different.Rebuilt.Writers, lacksWriter)
}

func (c *comparison) agreesUntilEnd(different *projector.Rewritten) bool {
	shown, rebuilt := different.Shown.Entries, different.Rebuilt.Entries
	lacks := func(entries []history.Entry, entry history.Entry) bool {
		inLedger, kept := c.entry(entry.Revision)
		if !kept || c.options.proof.isLater(inLedger.At) {
			return false
		}
		if isDisplaced := entry.Revision <= c.ledger.Newest().Revision-history.MaxEntries; isDisplaced {
			return entry.ID != inLedger.ID // no rebuilt history has it, and judge has checked its name
		}
		return !slices.Contains(entries, entry)
	}
	return !slices.ContainsFunc(shown, func(e history.Entry) bool { return lacks(rebuilt, e) }) &&
		!slices.ContainsFunc(rebuilt, func(e history.Entry) bool { return lacks(shown, e) })
}
