package who

// A Checker compares a listing of password changes with the accounts' histories and with the coverage of its source. It
// adds the changes that only a history has, and withdraws conclusions that need a complete log.

import (
	"cmp"
	"slices"
	"time"

	"github.com/mintlog/mintlog/cmd/internal/audit"
	"github.com/mintlog/mintlog/internal/coverage"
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

	mayBeListed bool // an entry fits it, but may belong to another request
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
	// Newest is the time after which the source has nothing, if that is known.
	Newest time.Time
	// Watermark is where the answer ends, if later events may be in transit.
	Watermark time.Time
	Now       time.Time
	Deadline  time.Duration
}

// An account is a history with the changes that its entries may be.
type account struct {
	*audit.Account
	unresolved []*audit.Entry
	rows       []*Row // that one of those may be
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
	a := &account{Account: h}
	c.accounts[[2]string{h.Namespace, h.Name}] = a
	for i := range h.Entries {
		entry := &h.Entries[i]
		if entry.Operation.ByPlatform() {
			continue
		}
		if a.unresolved = append(a.unresolved, entry); c.inRange(entry.At, ledger.WriteBudget+ledger.ClockSkew, attribution.CommitAfter) {
			c.entries = append(c.entries, pendingEntry{a, entry})
		}
	}
}

func (c *Checker) sortEntries() {
	slices.SortStableFunc(c.entries, func(a, b pendingEntry) int { return b.At.Compare(a.At) })
}

func (c *Checker) account(e *event.Event) *account {
	namespace, credential := e.Account()
	key := [2]string{namespace, credential}
	if _, known := c.accounts[key]; !known && c.Lookup != nil {
		c.accounts[key] = nil
		if h := c.Lookup(namespace, credential); h != nil {
			c.addHistory(h)
			c.sortEntries()
		}
	}
	return c.accounts[key]
}

// Add takes the next change. It returns the handler's error.
func (c *Checker) Add(change *attribution.Change) error {
	r := &Row{Change: change, ID: change.Event.Identity()}
	at := r.at()
	if _, isRequest := r.Event.Operation(); r.Event.Eligible() && (isRequest || r.Class.Kind() == attribution.KindCommit) {
		near := func(entry *audit.Entry) bool { return entry.Skewed || entry.At.Sub(at).Abs() < Margin }
		if a := c.account(&r.Event); a != nil && slices.ContainsFunc(a.unresolved, near) {
			a.rows = append(a.rows, r)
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
		c.find(c.entries[0].account, c.entries[0].Entry)
	}
	if !after.IsZero() {
		after = after.Add(attribution.CommitAfter)
	}
	for len(c.rows) > 0 && (after.IsZero() || c.rows[0].at().After(after)) {
		r := c.rows[0]
		c.rows = c.rows[1:]
		c.conclude(r)
		if !c.inRange(r.at(), 0, 0) {
			continue
		}
		if err := c.handle(r); err != nil {
			return err
		}
	}
	return nil
}

// find links an entry with its row, or adds a row for it.
func (c *Checker) find(a *account, entry *audit.Entry) {
	cause, explained := c.Coverage.Explain(entry.At, entry.At)
	r, isUnproven := a.resolve(entry, c.Coverage.ShowsRequests(entry.At, c.Watermark))
	if r != nil {
		r.Entry = entry
		return
	}
	if entry.Skewed && !explained { // its row may be at any time, also outside the range
		return
	}
	c.insert(c.rowOf(a.Account, entry))
	mayBeArchived := isUnproven && !explained
	if mayBeArchived || coverage.InTransit(entry.At, c.Watermark) {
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
	change.Pending = c.Now.Sub(entry.At) < c.Deadline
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

// conclude adds what a row's entry and the coverage of its time show.
func (c *Checker) conclude(r *Row) {
	if r.HistoryOnly {
		return
	}
	at := r.at()
	namespace, credential := r.Event.Account()
	a := c.accounts[[2]string{namespace, credential}]
	isCovered := c.Coverage.ShowsAbsence(&r.Event, c.Watermark, c.Deadline)
	if r.Class.Kind() == attribution.KindCommit {
		r.InGap = r.InGap || !isCovered
	}
	if !r.Class.IsRequest() {
		return
	}
	onlyReceived := r.Class.Outcome == attribution.Received // its final event is missing, so its commit may be too
	beyondHistory := onlyReceived && c.Lookup != nil && !a.reaches(at)
	attributed := r.Entry != nil && r.Entry.By != ""
	r.Corroborate(attribution.Corroboration{
		Listed: r.Entry != nil || r.mayBeListed, Attributed: attributed,
		Uncovered: beyondHistory || !isCovered,
	})
	if attributed && onlyReceived && r.Event.User.Username == r.Entry.ImpersonatedBy {
		r.nameFromHistory()
	}
	if a != nil && a.unbounded != nil && r.Effect == attribution.EffectDone && at.Before(a.unbounded.From) {
		a.unbounded.From = at
		c.Coverage.Exclude(*a.unbounded)
		a.unbounded = nil
	}
}

// reaches reports whether the history would list an operation of that time.
func (a *account) reaches(at time.Time) bool {
	return a != nil && len(a.Entries) > 0 && a.Entries[len(a.Entries)-1].At.Before(at)
}
