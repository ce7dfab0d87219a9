package verify

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/mintlog/mintlog/internal/annotation"
	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/internal/match"
	"github.com/mintlog/mintlog/store/archive"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/gap"
	"github.com/mintlog/mintlog/store/history"
	"github.com/mintlog/mintlog/store/ledger"
)

// An extent is what the archive can speak for, once its rows have been checked.
type extent struct {
	start     time.Time // from which every ledger entry must have a row
	oldest    time.Time // of the rows; an earlier name is checked against the ledger only
	confirmed time.Time // up to which the archiver has delivered

	coverage        coverage.Coverage
	archiveCoverage coverage.Coverage // without the gaps in the audit log, which the projector has too
	hidingNames     []gap.Gap
}

func newExtent(o *Options, log *archive.Verdict, retention time.Duration) extent {
	start := coverage.Archive{Now: o.Now, Retention: retention, Oldest: log.First, Installed: o.Record.Created}.Start().Until
	e := extent{
		start:     slices.MaxFunc([]time.Time{start, o.Since}, time.Time.Compare),
		oldest:    cmp.Or(log.First, o.Since, start),
		confirmed: cmp.Or(log.Confirmed, log.Last),

		hidingNames: coverage.Assess(o.Record.Gaps, o.Record.Probing, o.Now).HidingNames,
	}
	if last := len(o.proof.holes) - 1; last >= 0 && o.proof.holes[last].Until.IsZero() && o.proof.holes[last].From.Before(e.confirmed) {
		e.confirmed = o.proof.holes[last].From
	}
	for _, g := range o.Record.Gaps {
		if g.Open() && !coverage.IsChange(g) { // that excuses its own ledger entry only
			if e.coverage.Exclude(coverage.OfGap(g)); coverage.IsOfArchive(g) {
				e.archiveCoverage.Exclude(coverage.OfGap(g))
			}
		}
	}
	for _, g := range log.Losses {
		removed := coverage.Span{Cause: coverage.RemovedRows, From: g.From, Until: g.End()}
		e.coverage.Exclude(removed)
		e.archiveCoverage.Exclude(removed)
	}
	return e
}

// reasons are for an account whose rows lie in a span that is not covered.
var reasons = map[coverage.Cause]archive.Reason{
	coverage.OpenGap: ReasonGap, coverage.AcceptedGap: ReasonAcceptedGap, coverage.RemovedRows: ReasonGap,
}

func finalRequests(events []event.Event) []event.Event {
	return slices.DeleteFunc(slices.Clone(events), func(e event.Event) bool { return e.Stage == event.RequestReceived || e.IsWrite() })
}

// lacking returns the ledger entries that none of the events records.
func (c *comparison) lacking(events []event.Event) []coverage.Entry {
	var entries []coverage.Entry
	for _, entry := range c.ledger.Entries {
		known := match.FromLedger(c.ledger, entry)
		shown := c.attributed(entry)
		known.By, known.ImpersonatedBy = shown.By, shown.ImpersonatedBy
		entries = append(entries, coverage.Entry(known))
	}
	return coverage.Lacking(entries, c.withoutOtherSenders(events))
}

// withoutReceptions leaves out the RequestReceived events of an entry. It keeps them if another user's request would
// otherwise be taken for the entry's.
func (c *comparison) withoutReceptions(entry coverage.Entry, events []event.Event) []event.Event {
	rest := slices.DeleteFunc(slices.Clone(events), func(e event.Event) bool { return e.AuditID == entry.AuditID && e.Stage == event.RequestReceived })
	inLedger, _ := c.entry(entry.Revision)
	if closest, _, _ := match.Candidates(c.ledger, inLedger, rest); closest == match.OtherUser {
		return events
	}
	return rest
}

// reportLacking records why the archive lacks the entries since a time, and reports whether there are any. needed says
// that the history does not follow from the rows without them.
func (c *comparison) reportLacking(entries []coverage.Entry, since time.Time, needed bool) (found bool) {
	account := c.outcome.Namespace + "/" + c.outcome.Credential
	for _, entry := range entries {
		if entry.At.Before(since) && entry.At.Before(c.options.start) {
			continue
		}
		found = true
		inLedger, _ := c.entry(entry.Revision)
		source, span := coverage.ChangeSource(inLedger.ID), entry.Span(account, c.options.Now, 0)
		uncovered, explained := c.options.coverage.InNamespace(c.secret.Namespace).Explain(span.From, span.Until)
		// A gap in the archive does not explain why the projector has no name. Removed rows fail the verification by themselves.
		if entry.By == "" && !needed && uncovered.Cause != coverage.RemovedRows {
			_, isExcused := coverage.Excuse(c.options.hidingNames, c.changeOf(inLedger))
			explained = explained && isExcused
		}
		undelivered := entry.At.After(c.options.confirmed.Add(-settling))
		switch {
		case coverage.IsAccepted(c.options.Record.Gaps, source):
			c.doubt(ReasonAcceptedGap)
		case explained:
			c.doubt(reasons[uncovered.Cause])
		case entry.At.Before(c.options.Since):
			c.doubt(archive.ReasonExpired)
		case entry.At.Truncate(time.Second).Compare(c.secret.CreationTimestamp.Time) <= 0:
			c.doubt(ReasonRestored)
		case span.Cause == coverage.Behind, undelivered && entry.By != "": // the recorded heads would reveal removed rows
			c.doubt(archive.ReasonPending)
		default:
			c.doubt(ReasonMissingChange)
			// A name without a row is what a forged history looks like.
			c.outcome.Fatal = c.outcome.Fatal || (needed || entry.By != "") && !undelivered && !entry.At.Before(c.options.oldest)
			c.losses = append(c.losses, gap.Gap{
				Source: source, From: span.From, Until: span.Until, FoundAt: c.options.Now.UTC().Truncate(time.Microsecond),
				Reason: fmt.Sprintf("VictoriaLogs lacks the %s of %s (revision %d)", strings.ToLower(string(entry.Operation)), account, entry.Revision),
			})
		}
	}
	return found
}

func (c *comparison) changeOf(entry ledger.Entry) coverage.Change {
	isStored := c.ledger.StoredDigest(entry.AuditID, c.secret.Data[corev1.BasicAuthPasswordKey]) == entry.Stored
	change := coverage.Change{Stored: entry.At, IsCurrent: isStored && entry.Revision == c.ledger.Newest().Revision}
	if writes := annotation.ParseWrites(c.secret.Annotations[annotation.DirectWrites]); len(writes) > 0 {
		change.LastDirectWrite = writes[0].At
	}
	return change
}

// checkStoredPassword doubts an account whose password was replaced by a write that neither its history nor the archive has.
func (c *comparison) checkStoredPassword() {
	newest, own := c.ledger.Newest(), attribution.Components(c.options.OwnUsers)
	isOutOfBand := c.ledger.StoredDigest(newest.AuditID, c.secret.Data[corev1.BasicAuthPasswordKey]) != newest.Stored
	if !isOutOfBand || len(c.shown.Writers) > 0 { // judge has compared the writers with the archive
		return
	}
	entry := coverage.Entry{At: newest.At, Skewed: slices.ContainsFunc(c.shown.Findings, func(f history.Finding) bool { return f.Type == history.FindingSkewed })}
	uncovered, isExplained := c.options.coverage.InNamespace(c.secret.Namespace).Explain(newest.At, c.options.Now)
	switch {
	case slices.ContainsFunc(c.all, func(e event.Event) bool { return entry.MayBeOverwrittenBy(&e, attribution.Classify(&e, own)) }):
	case c.options.proof.isLater(c.lastChange()):
		c.doubt(archive.ReasonPending)
	case isExplained:
		c.doubt(reasons[uncovered.Cause])
	default:
		c.doubt(ReasonMissingChange)
		c.outcome.Message = "its password was not set by mintlog, and VictoriaLogs lacks that write: run mintlog doctor, and mint a new password"
		if slices.ContainsFunc(c.options.proof.holes, func(hole gap.Gap) bool { return hole.End().After(newest.At) }) {
			c.outcome.Message = "its password was not set by mintlog, and VictoriaLogs lacks that write, which may be in a time without probes"
		}
	}
}
