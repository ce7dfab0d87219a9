package verify

import (
	"slices"

	"github.com/mintlog/mintlog/internal/match"
	"github.com/mintlog/mintlog/store/archive"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/history"
	"github.com/mintlog/mintlog/store/ledger"
)

// explainByLostRequests explains a history with entries of whose requests the archive may have lost only some. The
// ones that are left can produce another entry, so the comparison is repeated without those entries.
func (c *comparison) explainByLostRequests() archive.Reason {
	rest := comparison{account: c.account, options: c.options, ledger: c.ledger, mayBeBehind: c.mayBeBehind}
	for _, entry := range c.ledger.Entries {
		loss, mayBeLost := c.options.archiveCoverage.InNamespace(c.secret.Namespace).Explain(entry.At.Add(-settling), entry.At.Add(settling))
		if mayBeLost && !c.isDecided(entry) {
			rest.undecided = append(rest.undecided, entry)
			rest.doubt(reasons[loss.Cause])
		}
	}
	if len(rest.undecided) == 0 {
		return ""
	}
	rest.shown = rest.withoutUndecided(c.shown)
	if rest.rebuild(c.events, c.options.oldest) != nil {
		cause := rest.explain(c.events)
		if cause == "" {
			return ""
		}
		rest.doubt(cause)
	}
	return rest.outcome.Reason
}

// isDecided reports whether the signed rows suffice to check an entry, whatever else was lost. Beside the caller's
// successful request, another one can only have added a conflict, and then the entry has no impersonator.
func (c *comparison) isDecided(entry ledger.Entry) bool {
	hasSuccess := slices.ContainsFunc(c.events, func(e event.Event) bool {
		return match.Relate(c.ledger, entry, e) == match.Exact && e.Outcome() == event.Succeeded
	})
	findings := slices.DeleteFunc(slices.Clone(c.shown.Findings), func(f history.Finding) bool { return !isAboutRequests(f, entry.Revision) })
	shown := c.attributed(entry)
	hasOnlyConflict := len(findings) == 1 && findings[0].Type == history.FindingConflict
	claimsRival := hasOnlyConflict && shown.By != "" && shown.ImpersonatedBy == ""
	return hasSuccess && !claimsRival
}

// withoutUndecided returns a history without what it says about the requests of the undecided entries.
func (c *comparison) withoutUndecided(h history.History) history.History {
	for _, entry := range c.undecided {
		h.Entries = slices.DeleteFunc(slices.Clone(h.Entries), func(e history.Entry) bool { return e.ID == entry.ID && e.Revision == entry.Revision })
		h.Findings = slices.DeleteFunc(slices.Clone(h.Findings), func(f history.Finding) bool { return isAboutRequests(f, entry.Revision) })
	}
	return h
}

func isAboutRequests(f history.Finding, revision int64) bool {
	return f.Revision == revision && f.Type != history.FindingRestored
}
