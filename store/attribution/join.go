package attribution

import (
	"cmp"
	"slices"
	"time"

	"github.com/mintlog/mintlog/internal/cozystack"
	"github.com/mintlog/mintlog/internal/match"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/gap"
)

// JoinOptions say how complete the log is, and what else is known about the accounts.
type JoinOptions struct {
	// Now is the time up to which the log has been read.
	Now time.Time
	// Deadline is how long events may take to arrive. Zero means DefaultDeadline.
	Deadline time.Duration
	Gaps     []gap.Gap
	// Wanted selects the changes to report. Nil selects all.
	Wanted func(*event.Event) bool
	// Account returns the current state of an event's account, or nil if it is unknown or gone. It may be nil.
	Account func(*event.Event) *Account
	// Covers reports whether the source has all events that concern a request, apart from those in Gaps. Nil assumes so.
	Covers func(request *event.Event) bool
}

// A Joiner turns records into changes: it merges the events of each request and pairs requests with their commits.
// Records must be added newest first, and cover CommitAfter beyond both ends of the range of interest.
type Joiner struct {
	options JoinOptions
	handle  func(*Change) error
	waiting []*Change // newest first
	merging []*Change // of the second that is being added, which follow waiting
	second  int64
	related map[requestKey][]*Change
	claims  map[entryKey]*claim // of the waiting changes
	alive   map[string]bool     // UIDs of Secrets that newer changes wrote

	cozystack map[requestKey]cozystackActivity // by account
}

// NewJoiner returns a Joiner that calls handle with each change, newest first.
func NewJoiner(o JoinOptions, handle func(*Change) error) *Joiner {
	o.Deadline = cmp.Or(o.Deadline, DefaultDeadline)
	return &Joiner{
		options: o, handle: handle, related: map[requestKey][]*Change{}, claims: map[entryKey]*claim{}, alive: map[string]bool{},
		cozystack: map[requestKey]cozystackActivity{},
	}
}

// Add takes the next record. Duplicates are harmless. It returns the handler's error.
func (j *Joiner) Add(r Record) error {
	position := cmp.Or(r.FiledAt, r.Event.RequestReceivedTimestamp)
	if position.Unix() != j.second {
		j.endSecond()
		j.second = position.Unix()
	}
	for len(j.waiting) > 0 && position.Before(j.waiting[0].Event.RequestReceivedTimestamp.Add(-CommitAfter)) {
		if err := j.emit(); err != nil {
			return err
		}
	}
	if !r.Class.IsRequest() && r.Event.Stage == event.RequestReceived {
		return nil
	}
	key := keyOf(&r.Event)
	c := &Change{Record: r}
	j.merging, j.related[key] = append(j.merging, c), append(j.related[key], c)
	c.merge(j.related[key])
	return nil
}

// endSecond forgets the records that can no longer matter: those of one request all have the same second, and a refused
// request owns no commit. Anyone can send refused requests, so they must not be held for as long as a commit can take.
func (j *Joiner) endSecond() {
	for _, c := range j.merging {
		unwantedAttempt := !c.Event.Eligible() && !j.wants(c)
		if !c.claimed && !unwantedAttempt {
			j.waiting = append(j.waiting, c)
			j.trackCozystack(c)
			if j.options.Account != nil && c.Event.Eligible() && j.wants(c) {
				j.readAccount(c)
			}
			continue
		}
		key := keyOf(&c.Event)
		j.related[key] = slices.DeleteFunc(j.related[key], func(other *Change) bool { return other == c })
		if len(j.related[key]) == 0 {
			delete(j.related, key)
		}
	}
	j.merging = nil
}

func (j *Joiner) wants(c *Change) bool { return j.options.Wanted == nil || j.options.Wanted(&c.Event) }

// Flush reports the remaining changes.
func (j *Joiner) Flush() error {
	j.endSecond()
	for len(j.waiting) > 0 {
		if err := j.emit(); err != nil {
			return err
		}
	}
	return nil
}

// merge compares c, the last of related, with the other records of its request, and marks those that add nothing.
func (c *Change) merge(related []*Change) {
	second := c.Event.RequestReceivedTimestamp.Unix()
	for _, known := range related[:len(related)-1] {
		if known.claimed || known.Event.RequestReceivedTimestamp.Unix() != second || !sameRequest(&known.Event, &c.Event) {
			continue
		}
		if known.absorb(c) {
			return
		}
		c.absorb(known)
	}
}

// absorb reports whether c makes another record of the same request redundant, and marks it if so. Records that
// contradict each other both stay, unless only one is signed.
func (c *Change) absorb(other *Change) bool {
	trusted := c.Signature == Signed && other.Signature != Signed
	doubted := c.Signature != Signed && other.Signature == Signed
	progress, otherProgress := match.ProgressOf(&c.Event), match.ProgressOf(&other.Event)
	switch {
	case trusted && ContradictsSigned(&c.Event, other.Event):
		other.claimed, c.Contradicted = true, true
	case !trusted && Contradicts(&c.Event, &other.Event):
	case c.Event.User.Username != other.Event.User.Username:
	case progress != otherProgress:
		hidesSigned := doubted && !c.Event.Eligible() // an unsigned refusal must not hide a signed request
		other.claimed = progress > otherProgress && !hidesSigned
	default:
		other.claimed = !doubted
	}
	c.Contradicted = c.Contradicted || other.claimed && other.Contradicted
	return other.claimed
}

// emit reports the newest waiting change.
func (j *Joiner) emit() error {
	c := j.waiting[0]
	key := keyOf(&c.Event)
	c.pair(j.related[key])
	j.pairCozystack(c)
	j.waiting = j.waiting[1:]
	if j.related[key] = j.related[key][1:]; len(j.related[key]) == 0 {
		delete(j.related, key)
	}
	for _, entry := range c.claims {
		if entry.changes[len(entry.changes)-1] == c {
			delete(j.claims, entry.entryKey)
		}
	}
	if c.claimed {
		return nil
	}
	c.outlived = c.survived || j.alive[c.AccountUID()]
	if uid := c.AccountUID(); uid != "" && c.Class.Outcome == Succeeded && c.Signature != Unsigned {
		j.alive[uid] = true
	}
	if c.isNoise() || !j.wants(c) {
		return nil
	}
	j.conclude(c)
	return j.handle(c)
}

// isNoise reports whether the change is routine work of the platform that affected no password.
func (c *Change) isNoise() bool {
	if cozystack.IsOrigin(c.Class.Origin) { // no ledger shows whether one without a response was stored
		return !c.Event.Eligible()
	}
	kind := c.Class.Kind()
	return kind == KindHousekeeping || (c.ByPlatform() || kind == KindCommit) && c.Class.Outcome != Succeeded
}

// conclude completes the evidence, and sets the effect and the entry of a change.
func (j *Joiner) conclude(c *Change) {
	at := c.Event.RequestReceivedTimestamp
	c.Pending = j.options.Now.Sub(at) < j.options.Deadline
	c.InGap = j.hasGap(&c.Event, at.Add(-CommitBefore), at.Add(CommitAfter))
	if c.isCozystackCommit() {
		j.concludeUnpaired(c)
	}
	_, ours := c.Event.Operation()
	c.covered = ours && !c.InGap && (j.options.Covers == nil || j.options.Covers(&c.Event))
	c.recent = j.options.Now.Sub(c.Event.StageTimestamp) < accountLag
	var entry *Operation
	c.history, entry = c.findEntry()
	if c.Effect = c.decide(); entry == nil {
		return
	}
	if awaitsName := c.ownsCommit() && entry.By == ""; awaitsName || c.Effect == EffectDone {
		c.OperationID = entry.ID
	}
}

// hasGap reports whether events of an event's namespace may be missing between two times.
func (j *Joiner) hasGap(e *event.Event, start, end time.Time) bool {
	namespace, _ := e.Account()
	return slices.ContainsFunc(OpenGaps(j.options.Gaps, start, end), func(g gap.Gap) bool { return g.Concerns(namespace) })
}

// pair joins c with its commit or its request, among the changes that share its key.
func (c *Change) pair(related []*Change) {
	for _, commit := range related {
		if c.claimed || !commit.isCommit() {
			continue
		}
		request := commit.requester(related)
		if request == nil || commit != c && !c.couldOwn(commit) {
			continue
		}
		isUncertain := commit.Class.Outcome != Succeeded
		for _, rival := range related {
			if rival.rank() != request.rank() || !rival.couldOwn(commit) {
				continue
			}
			if !isUncertain || rival.confirmation != match.Confirmed { // any of several attempts may have been stored
				rival.confirmation = match.Confirm(&commit.Event, &rival.Event)
			}
			if isUncertain {
				rival.uncertainCommit = true
			} else if rival != request {
				request.contested, rival.contested = true, true
			}
		}
		commit.claimed = true
		if isUncertain {
			continue
		}
		request.Commit = &commit.Event
		request.Contradicted = request.Contradicted || commit.Contradicted
		if commit.Signature == Unsigned && request.Class.Outcome != Succeeded {
			request.Signature = Unsigned // its effect rests on the commit
		}
	}
}

// isCommit reports whether c is an unclaimed write by mintlog that stored a password or may have.
func (c *Change) isCommit() bool {
	if c.claimed || c.Class.Origin != OriginMintlog || c.Class.Outcome != Succeeded && c.Class.Outcome != Indeterminate {
		return false
	}
	kind := c.Class.Kind()
	return kind == KindCommit || kind == KindCreate
}

// requester returns the request that a commit belongs to, or nil. An audit ID is committed only once, so among several
// it prefers a signed request, then a successful one, then the nearest before the commit, then the nearest after it.
func (c *Change) requester(related []*Change) (best *Change) {
	at := c.Event.RequestReceivedTimestamp
	for _, r := range related {
		if !r.couldOwn(c) || c.Signature == Unsigned && r.Signature == Signed && hasSignedCommit(related) {
			continue
		}
		if best == nil || r.rank() > best.rank() || r.rank() == best.rank() && best.Event.RequestReceivedTimestamp.After(at) {
			best = r
		}
	}
	return best
}

// couldOwn reports whether c is a request that still lacks its commit, is close enough in time to this one, and is not
// ruled out by it.
func (c *Change) couldOwn(commit *Change) bool {
	_, ours := c.Event.Operation()
	delay := commit.Event.RequestReceivedTimestamp.Sub(c.Event.RequestReceivedTimestamp)
	available := ours && !c.claimed && c.Commit == nil && c.Event.Eligible()
	if !available || delay > CommitAfter || delay < -CommitBefore {
		return false
	}
	return c.Class.Outcome == Succeeded || match.Confirm(&commit.Event, &c.Event) != match.SomebodyElses
}

func hasSignedCommit(related []*Change) bool {
	for _, c := range related {
		if c.Signature == Signed && c.isCommit() {
			return true
		}
	}
	return false
}

func (c *Change) rank() (rank int) {
	if c.Signature == Signed {
		rank += 2
	}
	if c.Class.Outcome == Succeeded {
		rank++
	}
	return rank
}
