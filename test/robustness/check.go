package main

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/mintlog/mintlog/mint/api/v1alpha1"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/history"
	"github.com/mintlog/mintlog/store/ledger"
	"github.com/mintlog/mintlog/test/framework/postgres"
)

// A Verdict is what is found when a run is held against what mintlog promises.
type Verdict struct {
	Wrong    []string // and can never become right
	Missing  []string // has to come
	Pending  int      // operations of which the log may have no more to say, or may yet
	Checked  int      // operations
	Who      whoCount
	Bypasses bypassCount
}

func (v *Verdict) wrong(format string, values ...any) {
	v.Wrong = append(v.Wrong, fmt.Sprintf(format, values...))
}

func (v *Verdict) missing(format string, values ...any) {
	v.Missing = append(v.Missing, fmt.Sprintf(format, values...))
}

// Check holds a record against what mintlog promises.
func Check(r Record) Verdict {
	v := Verdict{Wrong: slices.Clone(r.Violations)}
	for _, a := range r.Answers {
		may := slices.Contains(allowed, a.Caller)
		switch {
		case !may && a.Code != 0 && a.Code != http.StatusForbidden && a.Code < 500:
			v.wrong("%s was answered %d", a.Caller, a.Code)
		case may && !r.startingAt(a) && (a.Code == http.StatusForbidden || a.Code == http.StatusInternalServerError || a.Code == http.StatusUnprocessableEntity):
			v.wrong("%s was answered %d, and may do it: %s", a.Caller, a.Code, a.Said)
		}
	}
	for number := range r.Accounts {
		c := r.check(number, &v)
		c.acknowledged()
		for i := range c.Versions {
			c.version(&c.Versions[i])
		}
		c.view()
		c.archiveNames()
		c.archive()
		c.panel()
		c.changeRows()
		c.conclusionsFromAbsence()
	}
	return v
}

// startingAt reports whether a kube-apiserver was down or started while a request was made. It refuses everybody until it
// has read the roles, and without one mintlog cannot ask who may what.
func (r *Record) startingAt(a Answer) bool {
	return slices.ContainsFunc(r.Faults, func(f Suffered) bool {
		return f.Kind == kill && strings.HasPrefix(f.Of, "kube-apiserver") && a.Ended.After(f.Began) && a.Began.Before(f.Ended.Add(starting))
	})
}

// A check is of one account.
type check struct {
	*Verdict
	*Account
	record *Record
	number int
	asked  map[string][]Answer // by audit id
}

func (r *Record) check(account int, v *Verdict) *check {
	c := &check{Verdict: v, record: r, number: account, Account: &r.Accounts[account], asked: map[string][]Answer{}}
	for _, a := range r.Answers {
		if a.Account == account {
			c.asked[a.AuditID] = append(c.asked[a.AuditID], a)
		}
	}
	return c
}

// entries returns each operation that any version of the ledger has had, by ID.
func (c *check) entries() map[string]ledger.Entry {
	entries := map[string]ledger.Entry{}
	for _, v := range c.Versions {
		for _, entry := range v.Ledger.Entries {
			entries[entry.ID] = entry
		}
	}
	return entries
}

func (c *check) of(entry ledger.Entry) string {
	return fmt.Sprintf("%s, revision %d (%s, audit id %s)", c.Credential, entry.Revision, entry.Operation, entry.AuditID)
}

// acknowledged: what was answered with success stands in the ledger.
func (c *check) acknowledged() {
	written := map[string]bool{}
	for _, v := range c.Versions {
		for _, e := range v.Ledger.Entries {
			written[e.ID] = true
		}
	}
	for _, a := range c.record.Answers {
		if a.Account == c.number && a.done() {
			c.Checked++
			if !written[a.ID] {
				c.wrong("%s: a %s by %s was acknowledged, and no ledger has it (audit id %s)", c.Credential, a.Operation, a.Caller, a.AuditID)
			}
		}
	}
}

// version: the stored password is that of the newest operation, each operation was asked for, and no history names anybody else.
func (c *check) version(v *Version) {
	newest := v.Ledger.Newest()
	if v.Ledger.StoredDigest(newest.AuditID, v.Stored) != newest.Stored {
		c.wrong("%s: the stored password is not the one of its ledger", c.of(newest))
	}
	for _, a := range c.asked[newest.AuditID] {
		if a.ID == newest.ID && a.Password != "" && !postgres.Opens(a.Password, string(v.Stored)) {
			c.wrong("%s: the stored password is not the one that was answered", c.of(newest))
		}
	}
	for i, entry := range v.Ledger.Entries {
		if entry.AuditID != "" && slices.ContainsFunc(v.Ledger.Entries[:i], func(e ledger.Entry) bool { return e.AuditID == entry.AuditID }) {
			c.wrong("%s: its audit id was committed twice", c.of(entry))
		}
		askers := c.askers(entry)
		if !entry.Operation.ByPlatform() && !slices.ContainsFunc(askers, func(a Answer) bool { return v.Ledger.Confirms(entry, a.Caller.Effective()) }) {
			c.wrong("%s: nobody asked for it as the ledger has it", c.of(entry))
		}
		// Where a copy was put back, two can have succeeded under one audit id. Until the log has both, the history has one.
		twins := c.restored() && c.doubled(entry)
		for _, h := range v.History.Entries {
			if h.ID == entry.ID && !twins && !named(askers, h.By, h.ImpersonatedBy, conflicting(v.History.Findings, entry.Revision)) {
				c.wrong("%s: the history names %q through %q, and it was %s", c.of(entry), h.By, h.ImpersonatedBy, names(askers))
			}
		}
	}
}

// askers are the requests that an operation can have been: the one that was answered with it, or else those that may have
// been done without an answer.
func (c *check) askers(entry ledger.Entry) (all []Answer) {
	for _, a := range c.asked[entry.AuditID] {
		switch {
		case !c.fits(a, entry, time.Second):
		case a.ID == entry.ID:
			return []Answer{a}
		case !a.done():
			all = append(all, a)
		}
	}
	return all
}

// fits reports whether an operation can have been done by a request, which the mint server gives up after its budget, if
// the clocks lie so far apart.
func (c *check) fits(a Answer, entry ledger.Entry, apart time.Duration) bool {
	return !a.refused() && c.meets(a, entry, apart)
}

// meets is fits but for the answer.
func (c *check) meets(a Answer, entry ledger.Entry, apart time.Duration) bool {
	return a.Account == c.number && a.AuditID == entry.AuditID && a.Operation == entry.Operation &&
		!entry.At.Before(a.Began.Add(-apart)) && !entry.At.After(a.Ended.Add(ledger.WriteBudget+apart))
}

// named reports whether one of the askers is meant. Where the log contradicts itself, who acted for another is left out.
func named(askers []Answer, by, through string, conflict bool) bool {
	return slices.ContainsFunc(askers, func(a Answer) bool {
		return a.Caller.Effective() == by && (a.Caller.Through() == through || through == "" && conflict)
	})
}

func names(askers []Answer) string {
	var all []Caller
	for _, a := range askers {
		all = append(all, a.Caller)
	}
	return fmt.Sprint(all)
}

func conflicting(findings []history.Finding, revision int64) bool {
	return slices.ContainsFunc(findings, func(f history.Finding) bool { return f.Type == history.FindingConflict && f.Revision == revision })
}

// view: it shows the ledger's newest operations, each with who asked, or marked.
func (c *check) view() {
	book := c.Versions[len(c.Versions)-1].Ledger
	shown := c.View.Status.History
	if len(shown) != min(len(book.Entries), history.MaxEntries) || shown[0].ID != book.Newest().ID {
		c.missing("%s: the view is behind the ledger", c.Credential)
		return
	}
	for i, o := range shown {
		entry := book.Entries[i]
		marks := c.marks(o.Revision)
		askers := c.askers(entry)
		switch {
		case o.ID != entry.ID || o.Operation != string(entry.Operation):
			c.wrong("%s: the view shows another operation there", c.of(entry))
		case entry.Operation.ByPlatform():
		case o.By != "" && !named(askers, o.By, o.ImpersonatedBy, slices.Contains(marks, string(history.FindingConflict))):
			c.wrong("%s: the view names %q through %q, and it was %s", c.of(entry), o.By, o.ImpersonatedBy, names(askers))
		case o.By == "" && c.logged(askers):
			c.missing("%s: it is %s and %v, and the log has %s", c.of(entry), o.Attribution, marks, names(askers))
		case o.Attribution == v1alpha1.AttributionPending:
			c.Pending++
		case o.By == "" && len(marks) == 0:
			c.missing("%s: it has no name and no warning", c.of(entry))
		case o.By == "" && !slices.Contains(marks, string(history.FindingGap)) && c.lossIsDetectable(askers):
			c.missing("%s: it is accused with %v, and it was %s", c.of(entry), marks, names(askers))
		}
	}
	for _, f := range c.View.Status.Findings {
		if !c.explained(f, book) {
			say := c.missing // which the log may still explain
			if f.Type == string(history.FindingConflict) {
				say = c.wrong
			}
			say("%s has the warning %s for revision %d, and nothing happened that explains it: %s", c.Credential, f.Type, f.Revision, f.Message)
		}
	}
}

func (c *check) marks(revision int64) (types []string) {
	for _, f := range c.View.Status.Findings {
		if f.Revision == revision {
			types = append(types, f.Type)
		}
	}
	return types
}

// explained reports whether a warning has its reason in what was done.
func (c *check) explained(f v1alpha1.Finding, book ledger.Ledger) bool {
	i := slices.IndexFunc(book.Entries, func(e ledger.Entry) bool { return e.Revision == f.Revision })
	switch history.FindingType(f.Type) {
	case history.FindingConflict:
		return i >= 0 && c.doubled(book.Entries[i])
	case history.FindingUnattributed, history.FindingGap, history.FindingMismatch:
		return i >= 0 && !c.logged(c.askers(book.Entries[i]))
	}
	return c.restored() && (f.Type == string(history.FindingRestored) || f.Type == string(history.FindingUncommitted))
}

// restored reports whether somebody put back an old copy of the account Secret.
func (c *check) restored() bool {
	return slices.ContainsFunc(c.record.Faults, func(f Suffered) bool { return f.Kind == restore && f.Credential == c.Credential })
}

// doubled reports whether several asked on behalf of the same user under the same audit id, so that the log cannot tell
// them apart. Where none of them got an answer, one that was refused counts: its reception looks the same.
func (c *check) doubled(entry ledger.Entry) bool {
	askers := c.askers(entry)
	answered := slices.ContainsFunc(askers, Answer.done)
	return slices.ContainsFunc(c.asked[entry.AuditID], func(a Answer) bool {
		possible := c.fits(a, entry, ledger.ClockSkew) || !answered && !a.DryRun && c.meets(a, entry, ledger.ClockSkew)
		return possible && slices.ContainsFunc(askers, func(asker Answer) bool {
			return a.Caller != asker.Caller && a.Caller.Effective() == asker.Caller.Effective()
		})
	})
}

// endLost is how long before the end of a kube-apiserver it may have answered a request whose end it has not logged.
const endLost = time.Second

// unread is how long the stream may have an event that nobody has dealt with: one that was in the hands of a part that was
// killed comes again after a minute.
const unread = 75 * time.Second

// logged reports whether the ends of all these requests stand in the audit logs for certain.
func (c *check) logged(askers []Answer) bool {
	return len(askers) > 0 && !slices.ContainsFunc(askers, func(a Answer) bool { return c.record.lost(a.Server, a) })
}

// lossIsDetectable reports whether the requests were lost only to an audit policy that has dropped probes too. Probes miss what
// kube-apiserver drops between them, and what is lost with the stream.
func (c *check) lossIsDetectable(askers []Answer) bool {
	others := Record{Faults: slices.DeleteFunc(slices.Clone(c.record.Faults), func(f Suffered) bool { return f.Kind == changePolicy })}
	return len(askers) > 0 && !slices.ContainsFunc(askers, func(a Answer) bool { return others.lost(a.Server, a) })
}

// lost reports whether mintlog may never get what a kube-apiserver did for a request.
func (r *Record) lost(server int, a Answer) bool {
	return r.dropped(server, a) || slices.ContainsFunc(r.Faults, func(f Suffered) bool {
		if a.Began.After(f.Ended.Add(endLost)) {
			return false
		}
		switch f.Kind {
		case changePolicy:
			return f.server() == server && !f.Unlogged.from.IsZero() && f.Unlogged.touches(a)
		case lose, reinstall:
			return a.Ended.After(f.Began.Add(-unread))
		case loseAndReplay: // the replay recovers everything that VictoriaLogs has
			return a.Ended.After(f.Began.Add(-unread)) && r.erased(a)
		}
		return false
	})
}

// dropped reports whether a kube-apiserver may have failed to log a request, for too short a time for a probe to notice.
func (r *Record) dropped(server int, a Answer) bool {
	return slices.ContainsFunc(r.Faults, func(f Suffered) bool {
		drops := f.Kind == kill && f.Of == apiserver(server) || f.Kind == fill && f.Of == "log" && server == 0
		return drops && a.Ended.After(f.Began.Add(-endLost)) && !a.Began.After(f.Ended.Add(endLost))
	})
}

func apiserver(number int) string { return fmt.Sprint("kube-apiserver-", number) }

// archive: it has each operation under the right name, unless a fault has removed that.
func (c *check) archive() {
	book := c.Versions[len(c.Versions)-1].Ledger
	for _, entry := range book.Entries {
		if entry.Operation.ByPlatform() || c.erased(entry) {
			continue
		}
		askers, known := c.askers(entry), false
		for _, change := range c.Changes {
			e, effect := change.Event, change.Effect
			if e.AuditID != entry.AuditID || change.What() != string(entry.Operation) {
				continue
			}
			if change.Signature == attribution.Unsigned { // until VictoriaLogs has the seal, or the row that was copied
				c.missing("%s: an unsigned row names %q", c.of(entry), e.User.Username)
				continue
			}
			// Where mintlog was killed while it wrote, no answer proves anything.
			// If the commit, which goes through kube-apiserver 0, was not logged either, the archive alone takes it for failed.
			if c.knows(askers, e) {
				unproven := effect == attribution.EffectUnknown || effect == attribution.EffectFailed && c.record.lost(0, askers[0])
				known = known || effect == attribution.EffectDone || unproven && !askers[0].done()
			}
		}
		if !known && c.logged(askers) {
			c.missing("%s: the archive does not know who did it", c.of(entry))
		}
	}
}

// knows reports whether an event names one of the askers. At its reception a request names who logged in alone.
func (c *check) knows(askers []Answer, e event.Event) bool {
	return slices.ContainsFunc(askers, func(a Answer) bool {
		return e.User.Username == a.Caller.Person && (e.Stage == event.RequestReceived || e.EffectiveUser() == a.Caller.Effective())
	})
}
