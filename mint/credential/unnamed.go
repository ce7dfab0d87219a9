package credential

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/mint/api/v1alpha1"
	"github.com/mintlog/mintlog/store/gap"
	"github.com/mintlog/mintlog/store/history"
)

// unnamedFindings returns the findings that the mint server adds for an operation without a user. The Gap finding tells
// every client that the user is not known yet.
func (v viewer) unnamedFindings(o v1alpha1.Operation, written []history.Finding, change coverage.Change) (findings []v1alpha1.Finding) {
	has := func(t history.FindingType) bool {
		return slices.ContainsFunc(written, func(f history.Finding) bool { return f.Type == t && f.Revision == o.Revision })
	}
	if o.Attribution != v1alpha1.AttributionUnattributed || has(history.FindingSkewed) || has(history.FindingConflict) {
		return nil // the log has the caller's request
	}
	missing, isInGap := v.gapAt(change)
	if !has(history.FindingMismatch) {
		cause := "the request bypassed kube-apiserver, or the event was lost"
		if isInGap {
			cause = "its user is not known yet, because the audit log of that time is incomplete"
		}
		findings = append(findings, v1alpha1.Finding{
			Type: string(history.FindingUnattributed), Revision: o.Revision,
			Message: fmt.Sprintf("no audit event for this %s: %s", strings.ToLower(o.Operation), cause),
		})
	}
	if isInGap {
		findings = append(findings, v1alpha1.Finding{Type: string(history.FindingGap), Revision: o.Revision, Message: gapMessage(missing)})
	}
	return findings
}

// isNotLogged reports whether an operation has no user because mintlog ran without an audit log.
func (v viewer) isNotLogged(o v1alpha1.Operation, written []history.Finding, change coverage.Change) bool {
	if o.Attribution == v1alpha1.AttributionAuditLog || o.Attribution == v1alpha1.AttributionPlatform {
		return false
	}
	hasRequest := slices.ContainsFunc(written, func(f history.Finding) bool {
		return f.Revision == o.Revision && slices.Contains(findingsOfARequest, f.Type)
	})
	missing, isInGap := v.gapAt(change)
	return isInGap && coverage.IsUnlogged(missing) && !hasRequest
}

// findingsOfARequest show that the audit log has a request for an operation.
var findingsOfARequest = []history.FindingType{history.FindingSkewed, history.FindingConflict, history.FindingMismatch}

// gapAt returns an open gap that may hide the request of an operation.
func (v viewer) gapAt(c coverage.Change) (gap.Gap, bool) {
	if v.gaps == nil {
		return gap.Gap{}, false
	}
	return coverage.Excuse(v.gaps.OpenGaps(), c)
}

// gapMessage is for tenants, so it names no node.
func gapMessage(g gap.Gap) string {
	from, until := g.From.UTC().Format(time.RFC3339), g.End().UTC().Format(time.RFC3339)
	bounds := "from " + from + " until " + until
	if g.From.IsZero() {
		bounds = "until " + until
	}
	switch {
	case coverage.IsOngoing(g) && g.From.IsZero():
		return "the mint server has not found out yet how far the audit log has arrived"
	case coverage.IsOngoing(g):
		return "the audit log since " + from + " has not arrived in full, and the event may still be on its way"
	case coverage.IsHole(g):
		return "part of the audit log is missing " + bounds + `, and the event may be in that gap; "mintlog gaps" has the details`
	}
	return fmt.Sprintf("the audit log %q is missing %s (%s), and the event may be in that gap; \"mintlog replay\" may recover it",
		g.Source, bounds, g.Reason)
}

// countInGaps returns the number of Unattributed findings whose operation has a Gap finding too.
func countInGaps(findings []v1alpha1.Finding) (count int) {
	for _, f := range findings {
		isItsGap := func(other v1alpha1.Finding) bool {
			return other.Type == string(history.FindingGap) && other.Revision == f.Revision
		}
		if f.Type == string(history.FindingUnattributed) && slices.ContainsFunc(findings, isItsGap) {
			count++
		}
	}
	return count
}
