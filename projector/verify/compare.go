package verify

import (
	"cmp"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/internal/match"
	"github.com/mintlog/mintlog/projector"
	"github.com/mintlog/mintlog/store/archive"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/gap"
	"github.com/mintlog/mintlog/store/history"
	"github.com/mintlog/mintlog/store/ledger"
)

// An Unverified is an account whose history the archive neither confirms nor refutes.
type Unverified struct {
	Namespace  string         `json:"namespace"`
	Credential string         `json:"credential"`
	Reason     archive.Reason `json:"reason"`
	Message    string         `json:"message"`
	// Fatal is true if normal operation does not explain it, so that the verification must not pass.
	Fatal bool `json:"fatal,omitempty"`
}

// Reasons for which a history is unverified, besides archive.ReasonPending, ReasonUnsigned and ReasonExpired.
const (
	ReasonRestored        archive.Reason = "Restored"
	ReasonGap             archive.Reason = "Gap"
	ReasonBrokenLedger    archive.Reason = "BrokenLedger"
	ReasonAcceptedGap     archive.Reason = "AcceptedGap"
	ReasonMissingChange   archive.Reason = "MissingChange"
	ReasonProjectorBehind archive.Reason = "ProjectorBehind"
	ReasonHistoryBehind   archive.Reason = "HistoryBehind"
)

var messages = map[archive.Reason]string{
	archive.ReasonPending:  "its latest changes may not have reached both the history and VictoriaLogs yet",
	archive.ReasonUnsigned: "unsigned rows disagree with its history or with the signed rows: find out who wrote them",
	archive.ReasonExpired:  "VictoriaLogs lacks its changes from before the checked range",
	ReasonRestored:         "its Secret was restored or copied, and VictoriaLogs does not have its earlier changes under this name",
	ReasonGap:              "its changes fall into an open gap",
	ReasonBrokenLedger:     "its ledger is unreadable",
	ReasonAcceptedGap:      "its changes fall into an accepted gap",
	ReasonMissingChange:    "its ledger has a change that VictoriaLogs lacks",
	ReasonProjectorBehind:  "the projector has not written its latest changes to the history: run mintlog doctor",
	ReasonHistoryBehind:    "its history says less than VictoriaLogs: run mintlog replay for the time of its changes, then mintlog verify --repair",
}

// precedence orders the reasons that can apply to one account. The report gives the last one that does.
var precedence = []archive.Reason{
	"", ReasonAcceptedGap, archive.ReasonExpired, ReasonRestored, archive.ReasonPending, ReasonGap, ReasonProjectorBehind, archive.ReasonUnsigned,
	ReasonHistoryBehind, ReasonMissingChange,
}

// compare adds the outcome for one account to the report.
func (r *Report) compare(a *account, o *Options) {
	c := comparison{account: a, options: o}
	c.outcome = Unverified{Namespace: a.secret.Namespace, Credential: credentialOf(&a.secret)}
	var err error
	if c.ledger, err = ledger.Parse(a.secret.Annotations[ledger.Annotation]); err != nil {
		c.outcome.Reason = ReasonBrokenLedger
	} else {
		r.Accounts++
		c.dropLaterEvents()
		c.all = append(slices.Clip(c.events), c.unsigned...)
		c.shown, _ = history.Parse(a.secret.Annotations[history.Annotation]) // an unreadable one differs from any other
		if different := c.judge(); different != nil {
			r.Histories = append(r.Histories, *different)
		}
	}
	if c.outcome.Reason == archive.ReasonPending && c.differsOnlyLater() {
		c.outcome.Reason = ""
	}
	if err == nil && c.outcome.Reason == "" {
		c.checkStoredPassword()
	}
	if c.outcome.Reason != "" {
		c.outcome.Message = cmp.Or(c.outcome.Message, messages[c.outcome.Reason])
		r.Unverified = append(r.Unverified, c.outcome)
	}
	r.addLosses(c.losses)
}

// A comparison holds one account's history against the archive.
type comparison struct {
	*account
	options *Options
	ledger  ledger.Ledger
	shown   history.History
	all     []event.Event // signed or not
	// undecided are the entries that are left out of the comparison.
	undecided []ledger.Entry
	// mayBeBehind accepts each part of the history that follows from some of the events.
	mayBeBehind bool

	outcome Unverified
	losses  []gap.Gap
}

func (c *comparison) doubt(reason archive.Reason) {
	if slices.Index(precedence, reason) > slices.Index(precedence, c.outcome.Reason) {
		c.outcome.Reason = reason
	}
}

// judge returns the difference if the history was tampered with. Otherwise it records what could not be verified.
// Unsigned rows alone neither accuse a history nor clear one that signed rows refute.
func (c *comparison) judge() *projector.Rewritten {
	different := c.rebuild(c.all, c.options.oldest)
	if different == nil {
		if len(c.unsigned) > 0 && c.explain(c.events) == "" {
			c.doubt(archive.ReasonUnsigned)
		}
		c.reportLacking(c.lacking(c.all), c.options.start, false)
		return nil
	}
	if slices.ContainsFunc(c.shown.Entries, c.ledgerRefutes) {
		return different
	}
	cause := c.findCause()
	if cause == "" && c.isBehind(different) {
		cause = ReasonHistoryBehind
		c.outcome.Fatal = c.withheld(different.Rebuilt)
	}
	switch cause {
	case "":
		return different
	case ReasonMissingChange:
		if !c.reportLacking(c.lacking(finalRequests(c.all)), c.options.oldest, true) {
			c.doubt(archive.ReasonUnsigned)
		}
	default:
		c.doubt(cause)
		c.reportLacking(c.lacking(c.all), c.options.start, false)
	}
	return nil
}

// findCause returns the honest cause for which the history differs from the archive, or "" if none is recorded.
func (c *comparison) findCause() archive.Reason {
	if cause := c.explain(c.events); cause != "" {
		return cause
	}
	if len(c.unsigned) > 0 && c.explain(c.all) != "" {
		return archive.ReasonUnsigned
	}
	return c.explainByLostRequests()
}

// ledgerRefutes reports whether a history entry names another user than the ledger's digest. No delay or gap explains
// that, because the projector writes only names that the ledger confirms.
func (c *comparison) ledgerRefutes(shown history.Entry) bool {
	entry, kept := c.entry(shown.Revision)
	return kept && entry.ID == shown.ID && !c.ledger.Confirms(entry, shown.By)
}

// rebuild returns nil if the events produce the history on the Secret. For ledger entries before since that have no
// event, it accepts a name that the ledger confirms.
func (c *comparison) rebuild(events []event.Event, since time.Time) *projector.Rewritten {
	rebuild := projector.NewRebuild(c.options.OwnUsers)
	rebuild.Add(&c.secret)
	for _, e := range c.withoutRefuted(events) {
		rebuild.Take(e)
	}
	// Differences would silently skip an account that changed recently. explain reports that instead.
	differences := rebuild.Differences(since, c.ledger.Newest().At.Add(time.Hour), c.options.Record.Gaps)
	if len(differences) == 0 {
		return nil
	}
	different := differences[0]
	if c.mayBeBehind {
		different.Rebuilt = c.rolledBack(different.Shown, different.Rebuilt, events)
	}
	different.Shown, different.Rebuilt = c.withoutUndecided(different.Shown), c.withoutUndecided(different.Rebuilt)
	isAdjusted := len(c.undecided) > 0 || c.mayBeBehind
	agreesOnceAdjusted := isAdjusted && different.Shown.Encode() == different.Rebuilt.Encode()
	if agreesOnceAdjusted || reworded(different) {
		return nil
	}
	return &different
}

// reworded reports whether two histories differ only in the messages of their findings, which a release may change.
func reworded(different projector.Rewritten) bool {
	withoutMessages := func(h history.History) string {
		h.Findings = slices.Clone(h.Findings)
		for i := range h.Findings {
			h.Findings[i].Message = ""
		}
		return h.Encode()
	}
	return len(different.Shown.Findings) > 0 && withoutMessages(different.Shown) == withoutMessages(different.Rebuilt)
}

// settling is how long after a request the projector may still change the history because of it.
const settling = ledger.RequestLimit + 2*ledger.WriteBudget + time.Second

// explain returns the honest cause for which the history differs from what some of the events produce, or "" if there is
// none. If it does not differ, the cause lies in the other events, which are unsigned.
func (c *comparison) explain(events []event.Event) archive.Reason {
	different := c.rebuild(events, c.options.oldest)
	if different == nil {
		return archive.ReasonUnsigned
	}
	recent := func(at time.Time) bool { return c.options.Now.Sub(at).Abs() < settling }
	newest := c.ledger.Newest().At
	followsCheck := newest.After(c.options.Now) || c.options.proof.isLater(newest.Add(ledger.ClockSkew))
	changedMeanwhile := followsCheck && time.Until(newest) < settling // a date in the future must excuse nothing
	if recent(newest) || changedMeanwhile {
		return archive.ReasonPending
	}
	// A direct write changes the list of writers without adding a ledger entry.
	if c.isWritten(recent) && slices.Equal(c.shown.Entries, different.Rebuilt.Entries) && slices.Equal(c.shown.Findings, different.Rebuilt.Findings) {
		return archive.ReasonPending
	}
	// A projector that was restarted, or gets the log a second time, can write before it has a rival's final event.
	if c.isWritten(recent) && c.rebuild(c.withoutRivals(events), c.options.oldest) == nil {
		return archive.ReasonPending
	}
	if reason := c.explainSurplus(different.Rebuilt); reason != "" {
		return reason
	}

	// Without its final event, the other rows of a request produce another entry than the projector wrote.
	since, lacking := c.options.oldest, c.lacking(finalRequests(events))
	for _, entry := range lacking {
		since = slices.MaxFunc([]time.Time{since, entry.At.Add(time.Microsecond)}, time.Time.Compare)
		events = c.withoutReceptions(entry, events)
	}
	different = c.rebuild(events, since)
	lastWrite := c.lastHistoryWrite()
	switch {
	case c.predatesLedger(different, lastWrite):
		if reason := c.explainByProjectorGap(events, since); reason != "" {
			return reason
		}
		return ReasonProjectorBehind
	case different == nil:
		return ReasonMissingChange
	}
	if reason := c.explainByProjectorGap(events, since); reason != "" {
		return reason
	}
	if c.rebuild(slices.DeleteFunc(slices.Clone(events), func(e event.Event) bool { return e.StageTimestamp.After(lastWrite) }), since) == nil {
		return ReasonProjectorBehind
	}
	if rest := c.withoutContested(events, lastWrite); len(rest) < len(events) && c.explain(rest) != "" {
		return ReasonProjectorBehind
	}
	return ""
}

// withoutContested leaves out the requests of the unnamed entries that were contested when the projector last wrote.
// It did not have the final events from after that write or from its open gaps.
func (c *comparison) withoutContested(events []event.Event, lastWrite time.Time) []event.Event {
	projected := slices.DeleteFunc(slices.Clone(events), func(e event.Event) bool {
		return !e.Eligible() || e.Stage != event.RequestReceived && (e.StageTimestamp.After(lastWrite) || c.projectorGapOf(e) != nil)
	})
	for _, entry := range c.ledger.Entries {
		if c.caller(entry) == "" && len(match.Rivals(c.ledger, entry, projected)) > 0 {
			events = match.WithoutRequests(c.ledger, entry, events)
		}
	}
	return events
}

// withoutRivals leaves out the requests that fit a named entry, and were sent by another user than the history says.
func (c *comparison) withoutRivals(events []event.Event) []event.Event {
	return slices.DeleteFunc(slices.Clone(events), func(e event.Event) bool {
		return slices.ContainsFunc(c.ledger.Entries, func(entry ledger.Entry) bool {
			shown := c.attributed(entry)
			isOtherSender := shown.By != "" && e.User.Username != cmp.Or(shown.ImpersonatedBy, shown.By)
			return isOtherSender && match.Relate(c.ledger, entry, e) != match.Unrelated
		})
	})
}

// projectorGapOf returns the open gap in which the projector may have lost an event, or nil.
func (c *comparison) projectorGapOf(e event.Event) *gap.Gap {
	if g, isInGap := coverage.MayHideEvent(coverage.OnlyOfProjector(c.options.Record.Gaps), e.StageTimestamp); isInGap {
		return &g
	}
	return nil
}

func (c *comparison) isWritten(when func(time.Time) bool) bool {
	return slices.ContainsFunc(c.secret.ManagedFields, func(f metav1.ManagedFieldsEntry) bool { return f.Time != nil && when(f.Time.Time) })
}

// explainSurplus explains a history that has all of the rebuilt one, and more findings or writers. Those rest on events
// that have no ledger entry, such as direct writes, so only time can tell whether the archive may lack them.
func (c *comparison) explainSurplus(rebuilt history.History) archive.Reason {
	findings := slices.Clone(c.shown.Findings)
	for _, f := range rebuilt.Findings {
		i := slices.IndexFunc(findings, func(shown history.Finding) bool { return shown.Type == f.Type && shown.Revision == f.Revision })
		if i < 0 {
			return ""
		}
		findings = slices.Delete(findings, i, i+1)
	}
	if !slices.Equal(c.shown.Entries, rebuilt.Entries) || len(findings) == 0 && len(c.shown.Writers) <= len(rebuilt.Writers) ||
		slices.ContainsFunc(rebuilt.Writers, func(name string) bool { return !slices.Contains(c.shown.Writers, name) }) {
		return ""
	}
	if c.isWritten(func(at time.Time) bool { return c.mayBeInTransit(at, findings) }) {
		return archive.ReasonPending
	}
	from := c.ledger.Newest().At
	if len(findings) > 0 {
		from = c.ledger.Oldest().At
	}
	span, _ := c.options.archiveCoverage.InNamespace(c.secret.Namespace).Explain(from, time.Time{})
	return reasons[span.Cause]
}

// lastHistoryWrite returns when the projector last wrote the Secret, according to the signed rows. That tells a history
// that it has not updated from one that it has cut. The mint server patches only to create a Secret.
func (c *comparison) lastHistoryWrite() (last time.Time) {
	own := attribution.Components(c.options.OwnUsers)
	for _, e := range c.events {
		user := e.EffectiveUser()
		if e.IsWrite() && e.Verb == "patch" && attribution.ActionOf(&e) != attribution.ActionCreate &&
			own.Has(user) && !strings.HasSuffix(user, ":accounts") && e.RequestReceivedTimestamp.After(last) {
			last = e.RequestReceivedTimestamp
		}
	}
	return last
}

// predatesLedger reports whether the history was written before the ledger's newest entries, and is right about the
// others. Its findings cannot be checked, because the ledger that it was written for is gone. different may be nil.
func (c *comparison) predatesLedger(different *projector.Rewritten, lastWrite time.Time) bool {
	// The projector may have written for an earlier entry while the events of a later one were still on their way.
	unwritten := func(entry ledger.Entry) bool { return entry.At.After(lastWrite.Add(-settling)) }
	newest := c.ledger.Newest()
	if newest.Operation.ByPlatform() || !unwritten(newest) ||
		slices.ContainsFunc(c.shown.Entries, func(e history.Entry) bool { return e.Revision >= newest.Revision }) ||
		slices.ContainsFunc(c.shown.Findings, func(f history.Finding) bool { return f.Revision >= newest.Revision }) {
		return false
	}
	if different == nil {
		return true
	}
	for _, shown := range c.shown.Entries {
		entry, kept := c.entry(shown.Revision)
		if kept && entry.ID != shown.ID {
			return false
		}
	}
	for _, rebuilt := range different.Rebuilt.Entries {
		entry, _ := c.entry(rebuilt.Revision)
		i := slices.IndexFunc(c.shown.Entries, func(e history.Entry) bool { return e.Revision == rebuilt.Revision })
		if i < 0 && !unwritten(entry) || i >= 0 && c.shown.Entries[i] != rebuilt {
			return false
		}
	}
	return true
}

func (c *comparison) entry(revision int64) (ledger.Entry, bool) {
	if i := slices.IndexFunc(c.ledger.Entries, func(entry ledger.Entry) bool { return entry.Revision == revision }); i >= 0 {
		return c.ledger.Entries[i], true
	}
	return ledger.Entry{}, false
}

// caller returns the user that the history names for a ledger entry, or "".
func (c *comparison) caller(entry ledger.Entry) string { return c.attributed(entry).By }

// attributed returns what the history says about a ledger entry, which may be nothing.
func (c *comparison) attributed(entry ledger.Entry) history.Entry {
	if i := slices.IndexFunc(c.shown.Entries, func(h history.Entry) bool { return h.ID == entry.ID }); i >= 0 {
		return c.shown.Entries[i]
	}
	return history.Entry{}
}

// explainByProjectorGap explains a history that lacks only events in an open gap of the projector.
func (c *comparison) explainByProjectorGap(events []event.Event, since time.Time) archive.Reason {
	reason := ReasonAcceptedGap
	projected := slices.DeleteFunc(slices.Clone(events), func(e event.Event) bool {
		attributed := slices.ContainsFunc(c.ledger.Entries, func(entry ledger.Entry) bool { return entry.AuditID == e.AuditID && c.caller(entry) != "" })
		lostIn := c.projectorGapOf(e)
		if attributed || lostIn == nil {
			return false
		}
		if lostIn.AcceptedAt.IsZero() {
			reason = ReasonGap
		}
		return true
	})
	if len(projected) == len(events) || c.rebuild(projected, since) != nil {
		return ""
	}
	return reason
}
