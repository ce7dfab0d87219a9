package attribution

import "github.com/mintlog/mintlog/internal/match"

// evidence is what is known about a change beyond its own record and its Commit.
type evidence struct {
	contested       bool               // several inconclusive requests could own one commit
	uncertainCommit bool               // mintlog tried to commit it, with an unknown result
	confirmation    match.Confirmation // what the commit that it can own says about its sender
	history         listing
	covered         bool // the source would have its commit

	outlived bool // the Secret was written or seen after the change
	survived bool // the account is the one that a deletion was for
	recent   bool // the account may not show the change yet
}

// A listing is what an account's history says about a request.
type listing int

const (
	historySilent  listing = iota // it was not read, or does not reach that time
	historyOmits                  // it would list the request if that was done
	historyMayList                // an entry fits, but names nobody or also fits another request
	historyNames                  // an entry is this request's, and names its user
)

// decide returns the effect of a change. It is the only function that does, and reads neither a clock nor an earlier Effect.
func (c *Change) decide() Effect {
	switch {
	case c.Class.Outcome == Refused:
		return EffectRefused
	case c.Class.Outcome == DryRun:
		return EffectDryRun
	case c.Class.IsRequest():
		return c.requestEffect()
	}
	return c.writeEffect()
}

// requestEffect returns the effect of a mint or a revoke. ARCHITECTURE.md shows it as a table.
func (c *Change) requestEffect() Effect {
	isConfirmed := c.ownsCommit() && c.confirmation == match.Confirmed && !c.Pending // until then, a rival may arrive
	doneByLog := c.Class.Outcome == Succeeded || isConfirmed
	doneByHistory := c.history == historyNames && c.confirmation != match.OtherSender
	neverCommitted := c.covered && !c.contested && !c.uncertainCommit
	switch {
	case doneByLog && c.history == historyOmits:
		return EffectUndone
	case doneByLog, doneByHistory:
		return EffectDone
	case c.Pending, c.ownsCommit(), c.history >= historyMayList:
		return EffectUnknown
	case c.history == historyOmits, neverCommitted:
		return EffectFailed
	}
	return EffectUnknown
}

// writeEffect returns the effect of any other request, such as a write or a deletion of the Secret.
func (c *Change) writeEffect() Effect {
	done := c.Class.Outcome == Succeeded && c.Class.Action != ActionDeleteUnknown
	switch {
	case c.survived && c.Class.Kind() == KindBulkDelete:
		return EffectMissed
	case !done:
		return EffectUnknown
	case c.outlived && c.isUnannotatedDeletion():
		return EffectDryRun
	case c.survived && !c.recent:
		return EffectUndone
	}
	return EffectDone
}

func (c *Change) ownsCommit() bool { return c.Commit != nil && !c.contested }

// A Corroboration is evidence about a request that its Joiner did not have.
type Corroboration struct {
	Listed     bool // an entry of the history is this request's
	Attributed bool // that entry names a user
	Uncovered  bool // the source may lack the request's commit
}

// Corroborate sets the Effect that the change has with other evidence.
func (c *Change) Corroborate(found Corroboration) {
	other := *c
	switch {
	case found.Attributed:
		other.history = historyNames
	case found.Listed, c.history == historyNames:
		other.history = historyMayList
	}
	other.covered = c.covered && !found.Uncovered
	c.Effect = other.decide()
}

// Presumed reports whether a request of unknown effect is the only one in a complete log that can own a commit. That
// is not evidence, but releases before 0.5.0 called such a request Done.
func (c *Change) Presumed() bool {
	isSettled := !c.Pending && !c.InGap && !c.isCozystackRequest()
	return c.Effect == EffectUnknown && isSettled && c.ownsCommit() && c.confirmation != match.OtherSender
}
