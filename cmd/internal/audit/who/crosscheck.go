package who

// A Checker gives the join the accounts' histories and the coverage of its source. It then adds the changes that only a
// history has, and reports their time as not covered.

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/mintlog/mintlog/cmd/internal/audit"
	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/internal/match"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/ledger"
)

// Margin is how far beyond both ends of the range of interest the listing must reach. It spans the times at which the
// request of an entry, and the requests of entries that compete for it, can have been received.
const Margin = 2 * attribution.CommitAfter

// A Row is a change in the result.
type Row struct {
	*attribution.Change
	// ID is unique among rows: the identity of the event, or "history-" and the ID of the entry.
	ID string
	// Entry is the operation in the history that the change is, if any.
	Entry *audit.Entry
	// HistoryOnly is set if the source has no event for Entry. The Event is then made from Entry.
	HistoryOnly bool
	// ContradictsLedger is set for a replayed or unsigned request that names another user than its entry was made for.
	ContradictsLedger bool
}

// CheckOptions say what the listing is compared with.
type CheckOptions struct {
	// Start and End are the range of interest. A zero time is open.
	Start, End time.Time
	// Coverage is that of the source at all times. Spans for the entries that the source lacks are added to it.
	Coverage *coverage.Coverage
	// Listed are the histories that are known in advance.
	Listed []*audit.Account
	// Lookup returns the history of an account that the listing mentions, or nil. It is nil for log files.
	Lookup func(namespace, credential string) *audit.Account
	// Credential is the name in question, if any. A deletecollection is compared with that account.
	Credential string
	// Newest is the time after which the source has nothing, if that is known.
	Newest time.Time
	// Watermark is where the answer ends, if later events may be in transit.
	Watermark time.Time
	Now       time.Time
	Deadline  time.Duration
}

// An account is a history with what the listing has of its entries.
type account struct {
	*audit.Account
	forJoin            *attribution.Account
	hasRow, hasRequest map[string]bool // by operation ID; a request may fit an entry without being proven to be its own
	// unbounded is the span of a lacking entry that is the oldest of a full history. Operations before it may be lacking too.
	unbounded *coverage.Span
}

type pendingEntry struct {
	account *account
	*audit.Entry
}

// A Checker takes changes newest first, and passes rows on in the same order. It holds back a few minutes of them.
type Checker struct {
	CheckOptions
	handle   func(*Row) error
	accounts map[[2]string]*account // nil value: no history
	entries  []pendingEntry         // not yet looked for, newest first
	rows     []*Row                 // newest first
	latest   time.Time              // of the changes
}

// NewChecker returns a Checker that calls handle with each row in the range.
func NewChecker(o CheckOptions, handle func(*Row) error) *Checker {
	o.Deadline = cmp.Or(o.Deadline, attribution.DefaultDeadline)
	c := &Checker{CheckOptions: o, handle: handle, accounts: map[[2]string]*account{}}
	for _, h := range o.Listed {
		c.addHistory(h)
	}
	c.sortEntries()
	return c
}

// inRange reports whether a time lies in the range, once that is extended at its start and its end.
func (c *Checker) inRange(at time.Time, earlier, later time.Duration) bool {
	return !at.Add(earlier).Before(c.Start) && (c.End.IsZero() || at.Add(-later).Before(c.End))
}

func (c *Checker) addHistory(h *audit.Account) {
	a := &account{Account: h, forJoin: h.ForJoin(), hasRow: map[string]bool{}, hasRequest: map[string]bool{}}
	c.accounts[[2]string{h.Namespace, h.Name}] = a
	for i := range h.Entries {
		entry := &h.Entries[i]
		if !entry.Operation.ByPlatform() && c.inRange(entry.At, ledger.WriteBudget+ledger.ClockSkew, attribution.CommitAfter) {
			c.entries = append(c.entries, pendingEntry{a, entry})
		}
	}
}

func (c *Checker) sortEntries() {
	slices.SortStableFunc(c.entries, func(a, b pendingEntry) int { return b.At.Compare(a.At) })
}

func (c *Checker) account(e *event.Event) *account {
	namespace, credential := e.Account()
	key := [2]string{namespace, cmp.Or(credential, c.Credential)}
	if _, known := c.accounts[key]; !known && c.Lookup != nil {
		c.accounts[key] = nil
		if h := c.Lookup(namespace, key[1]); h != nil {
			c.addHistory(h)
			c.sortEntries()
		}
	}
	return c.accounts[key]
}

// JoinOptions returns the options with which the changes for Add must be joined.
func (c *Checker) JoinOptions() attribution.JoinOptions {
	return attribution.JoinOptions{Now: c.Now, Deadline: c.Deadline, Covers: c.covers, Account: func(e *event.Event) *attribution.Account {
		a := c.account(e)
		if a == nil || a.Deleting && strings.HasPrefix(e.Verb, "delete") { // a finalizer delays the deletion
			return nil
		}
		return a.forJoin
	}}
}

// covers reports whether the source would have a request's commit. Without a join key, nothing shows that it also has every
// other request that fits the same entry.
func (c *Checker) covers(request *event.Event) bool {
	var entries []audit.Entry
	if a := c.known(request); a != nil {
		entries = a.Entries
	}
	mayLackRival := slices.ContainsFunc(entries, func(entry audit.Entry) bool {
		return entry.JoinKey == "" && match.Entry(entry.Entry).Admits(request)
	})
	beyondHistory := len(entries) == 0 || !entries[len(entries)-1].At.Before(request.RequestReceivedTimestamp)
	mayLackCommit := request.Stage == event.RequestReceived && c.Lookup != nil && beyondHistory // as it lacks the final event
	return !mayLackRival && !mayLackCommit && c.Coverage.ShowsAbsence(request, c.Watermark, c.Deadline)
}

// known returns the account of an event if it has been read, or nil.
func (c *Checker) known(e *event.Event) *account {
	namespace, credential := e.Account()
	return c.accounts[[2]string{namespace, credential}]
}

// Add takes the next change. It returns the handler's error.
func (c *Checker) Add(change *attribution.Change) error {
	r := &Row{Change: change, ID: change.Event.Identity()}
	at := r.at()
	if a := c.known(&r.Event); a != nil {
		if r.ContradictsLedger = a.refutes(r); r.ContradictsLedger {
			r.Effect = attribution.EffectUnknown
		} else {
			a.link(r)
		}
	}
	c.latest = cmp.Or(c.latest, at)
	c.insert(r)
	err := c.release(at.Add(Margin))
	if err != nil {
		c.excludeUnbounded()
	}
	return err
}

// refutes reports whether a row that mintlog has not signed claims an entry that the ledger has for another user. The mint
// server shows a name only if it fits the ledger's digest.
func (a *account) refutes(r *Row) bool {
	isUnsigned := r.Signature == attribution.Unsigned || r.Event.Source == coverage.ReplaySource
	if !isUnsigned || !r.Class.IsRequest() || r.Class.Outcome != attribution.Succeeded {
		return false
	}
	return slices.ContainsFunc(a.Entries, func(entry audit.Entry) bool {
		isClaimed := entry.JoinKey == match.JoinKey(entry.ID, r.Event.AuditID) && match.CouldCommitAt(&r.Event, entry.At)
		if entry.By == "" {
			return isClaimed && entry.Mismatch
		}
		return isClaimed && entry.By != r.Event.EffectiveUser()
	})
}

// link notes which entry a row stands for. Without join keys, a row can fit several. It then gets none of their IDs, but
// counts for one of them, so that no change is listed twice and a missing one is noticed.
func (a *account) link(r *Row) {
	counted := a.hasRequest
	isChange := r.OperationID != "" || r.Effect == attribution.EffectDone
	if isChange {
		counted = a.hasRow
	}
	fits := func(entry audit.Entry) bool { return r.MayBe(entry.ID) && !a.hasRow[entry.ID] && !counted[entry.ID] }
	i := slices.IndexFunc(a.Entries, func(entry audit.Entry) bool {
		hasOnlyKey := entry.JoinKey != "" && entry.By == ""
		return fits(entry) && (hasOnlyKey || match.Entry(entry.Entry).Names(&r.Event))
	})
	if i < 0 && isChange {
		i = slices.IndexFunc(a.Entries, fits)
	}
	if i < 0 {
		return
	}
	if counted[a.Entries[i].ID] = true; r.OperationID == "" {
		return
	}
	if r.Entry = &a.Entries[i]; r.Class.Outcome == attribution.Received && r.Event.User.Username == r.Entry.ImpersonatedBy {
		r.nameFromHistory()
	}
}

// Flush passes on the remaining rows.
func (c *Checker) Flush() error {
	defer c.excludeUnbounded()
	return c.release(time.Time{})
}

func (c *Checker) excludeUnbounded() {
	for _, a := range c.accounts {
		if a != nil && a.unbounded != nil {
			a.unbounded.From = a.Created
			c.Coverage.Exclude(*a.unbounded)
		}
	}
}

func (r *Row) at() time.Time { return r.Event.RequestReceivedTimestamp }

func (c *Checker) insert(r *Row) {
	i := len(c.rows)
	for i > 0 && c.rows[i-1].at().Before(r.at()) {
		i--
	}
	c.rows = slices.Insert(c.rows, i, r)
}

// release looks for the entries after a time, and passes on the rows that no older entry can affect. A zero time is all.
func (c *Checker) release(after time.Time) error {
	for ; len(c.entries) > 0 && c.entries[0].At.After(after); c.entries = c.entries[1:] {
		c.addIfMissing(c.entries[0].account, c.entries[0].Entry)
	}
	after = audit.MoveBound(after, attribution.CommitAfter)
	for len(c.rows) > 0 && (after.IsZero() || c.rows[0].at().After(after)) {
		r := c.rows[0]
		c.rows = c.rows[1:]
		c.compareWithSpans(r)
		if !c.inRange(r.at(), 0, 0) {
			continue
		}
		if err := c.handle(r); err != nil {
			return err
		}
	}
	return nil
}

// addIfMissing adds a row for an entry that has none.
func (c *Checker) addIfMissing(a *account, entry *audit.Entry) {
	if a.hasRow[entry.ID] {
		return
	}
	cause, explained := c.Coverage.Explain(entry.At, entry.At)
	if entry.Skewed && !explained { // its row may be at any time, also outside the range
		return
	}
	c.insert(c.rowOf(a.Account, entry))
	hasRequest := a.hasRequest[entry.ID] || c.hasConfirmedRequest(entry)
	mayBeArchived := hasRequest && !explained
	isInTransit := coverage.InTransit(entry.At, c.Watermark) && !coverage.IsPostdated(entry.At, c.Now)
	if mayBeArchived || isInTransit {
		return
	}
	span := entry.Span(a.Namespace+"/"+a.Name, c.Now, c.Deadline)
	if !c.Newest.IsZero() && span.From.After(c.Newest) && span.From.After(c.latest) { // nothing has arrived since
		if span.Until = (time.Time{}); span.Cause == coverage.MissingChange {
			span.From = c.Newest
		}
	}
	switch oldest := entry == &a.Entries[len(a.Entries)-1] && entry.Revision > 1; {
	case oldest && (!explained || cause.Cause == coverage.MissingChange || cause.Cause == coverage.Behind):
		a.unbounded = &span
	case !explained:
		c.Coverage.Exclude(span)
	}
}

// hasConfirmedRequest reports whether a commit confirms the sender of a request that fits an entry. The entry itself names
// no impersonator if several senders have used its audit ID.
func (c *Checker) hasConfirmedRequest(entry *audit.Entry) bool {
	for _, request := range c.rows {
		if !request.MayBe(entry.ID) {
			continue
		}
		confirms := func(owner *Row) bool {
			isSameAccount := c.known(&owner.Event) == c.known(&request.Event)
			return isSameAccount && owner.Commit != nil && match.Confirm(owner.Commit, &request.Event) == match.Confirmed
		}
		if slices.ContainsFunc(c.rows, confirms) {
			return true
		}
	}
	return false
}

func (c *Checker) rowOf(h *audit.Account, entry *audit.Entry) *Row {
	subresource := map[ledger.Operation]string{ledger.Mint: "mint", ledger.Revoke: "revoke"}[entry.Operation]
	change := attribution.NewChange(attribution.Record{
		Class: attribution.Class{Action: attribution.Action(entry.Operation), Origin: attribution.OriginUser, Outcome: attribution.Succeeded},
		Event: event.Event{
			Verb: "create", RequestReceivedTimestamp: entry.At.UTC(), StageTimestamp: entry.At.UTC(),
			ObjectRef: &event.ObjectRef{
				APIGroup: event.Group, Resource: event.Resource, Subresource: subresource, Namespace: h.Namespace, Name: h.Name, UID: h.UID,
			},
		},
	})
	change.Pending = c.Now.Sub(entry.At) < c.Deadline && !entry.NotLogged
	r := &Row{Change: change, ID: "history-" + entry.ID, Entry: entry, HistoryOnly: true}
	r.nameFromHistory()
	return r
}

func (r *Row) nameFromHistory() {
	r.Event.User.Username = cmp.Or(r.Entry.ImpersonatedBy, r.Entry.By)
	if r.Entry.ImpersonatedBy != "" {
		r.Event.ImpersonatedUser = &event.User{Username: r.Entry.By}
	}
}

// compareWithSpans marks a commit whose request may be in a missing span, and bounds a span by the change before it.
func (c *Checker) compareWithSpans(r *Row) {
	if r.Class.Kind() == attribution.KindCommit {
		r.InGap = r.InGap || !c.Coverage.ShowsAbsence(&r.Event, c.Watermark, c.Deadline)
	}
	isArchived := r.Class.IsRequest() && r.Effect == attribution.EffectDone && !r.HistoryOnly
	if a := c.known(&r.Event); isArchived && a != nil && a.unbounded != nil && r.at().Before(a.unbounded.From) {
		a.unbounded.From = r.at()
		c.Coverage.Exclude(*a.unbounded)
		a.unbounded = nil
	}
}
