package attribution

// Cozystack's requests share no ID with the Secret writes that they cause, so they are paired by account and time. Pairing
// only decides whether a write is listed. A name always comes from the request's own event, and a pair never makes a
// request Done: that takes its response.

import (
	"slices"

	"github.com/mintlog/mintlog/internal/cozystack"
	"github.com/mintlog/mintlog/internal/match"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/ledger"
)

// longestCozystackDelay bounds the time from a request to its write. It is shorter than CommitAfter, so a Joiner has all
// requests for a write before it reports any of them.
const longestCozystackDelay = ledger.RequestLimit + ledger.ClockSkew

// cozystackActivity is what waits in a Joiner for one account, newest first.
type cozystackActivity struct {
	requests []*Change // not yet reported
	writes   []*Change // by Cozystack's API, not yet paired or found to have no pair
}

func accountKey(e *event.Event) requestKey {
	namespace, credential := e.Account()
	return requestKey{namespace: namespace, credential: credential}
}

func (c *Change) isCozystackRequest() bool {
	return c.Class.IsRequest() && c.Event.ObjectRef != nil && c.Event.ObjectRef.APIGroup == CozystackGroup
}

func (c *Change) isCozystackCommit() bool {
	return c.Class.Origin == cozystack.OriginAPI && c.Class.Kind() == KindCommit
}

// needsCozystackPair reports whether c is a request to Cozystack's API, or a write by it, that may have taken effect.
func (c *Change) needsCozystackPair() bool {
	if !c.isCozystackRequest() && !c.isCozystackCommit() {
		return false
	}
	return c.Event.Eligible()
}

// trackCozystack takes each change that begins to wait.
func (j *Joiner) trackCozystack(c *Change) {
	if !c.needsCozystackPair() {
		return
	}
	key := accountKey(&c.Event)
	activity := j.cozystack[key]
	if c.Class.IsRequest() {
		activity.requests = append(activity.requests, c)
	} else {
		activity.writes = append(activity.writes, c)
	}
	j.cozystack[key] = activity
}

// pairCozystack takes each change before it is reported, and pairs every write that can be that change or belong to it.
func (j *Joiner) pairCozystack(c *Change) {
	if !c.needsCozystackPair() {
		return
	}
	key, earliest := accountKey(&c.Event), c.Event.RequestReceivedTimestamp.Add(-CommitBefore)
	activity := j.cozystack[key]
	isDue := func(write *Change) bool { return !write.Event.RequestReceivedTimestamp.Before(earliest) }
	for i := slices.IndexFunc(activity.writes, isDue); i >= 0; i = slices.IndexFunc(activity.writes, isDue) {
		write := activity.writes[i]
		activity.writes = slices.Delete(activity.writes, i, i+1)
		activity.pair(write, j.hasAllEventsAround(&write.Event))
	}
	if c.Class.IsRequest() {
		activity.requests = activity.requests[1:]
	}
	if j.cozystack[key] = activity; len(activity.requests)+len(activity.writes) == 0 {
		delete(j.cozystack, key)
	}
}

// pair gives a write to its request. If some request may have caused it but none is certain to, the write is contested.
func (a cozystackActivity) pair(write *Change, isCovered bool) {
	var succeeded, unanswered []*Change
	for _, request := range a.requests {
		if !request.mayHaveCaused(write) {
			continue
		}
		write.contested = true
		switch {
		case request.Signature != write.Signature: // a forged row must neither hide a signed write nor take its request
		case request.Class.Outcome != Succeeded:
			unanswered = append(unanswered, request)
		case request.Commit == nil:
			succeeded = append(succeeded, request)
		}
	}
	if write.Class.Outcome != Succeeded { // the request's row already says "perhaps"
		write.claimed = len(unanswered) > 0
		return
	}
	owner := a.successfulOwner(write, succeeded)
	if owner == nil && isCovered {
		owner = a.soleOwner(write, unanswered)
	}
	if owner != nil {
		owner.Commit, write.claimed = &write.Event, true
		owner.Contradicted = owner.Contradicted || write.Contradicted
		return
	}
	for _, request := range unanswered {
		request.contested = true
	}
}

// successfulOwner chooses among successful requests. Each of them has made exactly one write, so a wrong choice between
// overlapping ones changes no name and no effect. Only if none spans the write does it allow for different clocks.
func (a cozystackActivity) successfulOwner(write *Change, candidates []*Change) *Change {
	for _, request := range candidates {
		if request.spans(write) {
			return request
		}
	}
	for _, other := range a.writes { // each keeps a request that spans it
		if i := slices.IndexFunc(candidates, func(request *Change) bool { return request.spans(other) }); i >= 0 {
			candidates = slices.Delete(candidates, i, i+1)
		}
	}
	if len(candidates) == 0 {
		return nil
	}
	return candidates[0]
}

// soleOwner returns the request without a known result if no other such request fits the write, and no other write fits it.
func (a cozystackActivity) soleOwner(write *Change, candidates []*Change) *Change {
	if len(candidates) != 1 || candidates[0].contested || candidates[0].Commit != nil {
		return nil
	}
	for _, other := range a.writes {
		hasOwner := slices.ContainsFunc(a.requests, func(request *Change) bool { return request.spans(other) })
		if candidates[0].mayHaveCaused(other) && !hasOwner {
			return nil
		}
	}
	return candidates[0]
}

func (c *Change) mayHaveCaused(write *Change) bool {
	at := write.Event.RequestReceivedTimestamp
	return match.CouldCommitAt(&c.Event, at) && at.Sub(c.Event.RequestReceivedTimestamp) <= longestCozystackDelay
}

// spans reports whether a request succeeded, and was in progress when a successful write began.
func (c *Change) spans(write *Change) bool {
	at := write.Event.RequestReceivedTimestamp
	bothSucceeded := c.Class.Outcome == Succeeded && write.Class.Outcome == Succeeded
	inProgress := !at.Before(c.Event.RequestReceivedTimestamp) && !at.After(c.Event.StageTimestamp)
	return bothSucceeded && inProgress && c.Signature == write.Signature
}

func (j *Joiner) hasAllEventsAround(write *event.Event) bool {
	at := write.RequestReceivedTimestamp
	if j.hasGap(write, at.Add(-longestCozystackDelay), at.Add(CommitBefore)) {
		return false
	}
	return j.options.Covers == nil || j.options.Covers(write)
}

// concludeUnpaired makes a write by Cozystack's API a direct write if the log rules out a request. Otherwise its user is
// not known, as in a gap.
func (j *Joiner) concludeUnpaired(write *Change) {
	write.InGap = write.InGap || write.contested || !j.hasAllEventsAround(&write.Event)
	if !write.InGap && !write.Pending {
		write.Class.Origin = cozystack.OriginUnrequested
	}
}
