package attribution

// evidence is what is known about a change beyond its own record. The Joiner, an Account and a reader each add facts to
// it. Only decide turns them into an Effect.
type evidence struct {
	// From the log.
	committed      bool // it has a commit that confirms its user, and that no other request can own
	presumed       bool // no other request can own its commit, which does not confirm its user
	otherSender    bool // the commit that it can own was made for its user, but with another credential or address
	neverCommitted bool // it is complete, and has no commit
	writtenLater   bool // a newer change wrote the same Secret

	// From the account.
	accountLags  bool // it may not show the change yet
	named        bool // an entry names this request, and the log does not speak against it
	unattributed bool // an entry that names nobody may be this request's
	unlisted     bool // the history would list the request if it was done, and does not
	awaitsEvent  bool // the newest entry may be this request's, if the clocks differ
	survived     bool // the account is the one that a deletion was for

	corroborated bool // an entry can fit several requests, so the word of a reader that has seen them all counts instead
	Corroboration
}

// A Corroboration is what a reader learns about a request by comparing its whole listing with the account's history and
// with the coverage of its source.
type Corroboration struct {
	Listed     bool // an entry of the history is this request's
	Attributed bool // that entry names a user
	Uncovered  bool // the source may lack the request's commit
}

// Corroborate decides the Effect again, with what a reader has found out.
func (c *Change) Corroborate(found Corroboration) {
	c.evidence.Corroboration, c.evidence.corroborated = found, true
	c.decide()
}

// Presumed reports whether a request of unknown effect is the only one in a complete log that can own a commit. That
// is not evidence, but releases before 0.5.0 called such a request Done.
func (c *Change) Presumed() bool { return c.Effect == EffectUnknown && c.evidence.presumed && !c.InGap }

// decide sets the Effect from the record and the evidence. It never reads an earlier Effect.
func (c *Change) decide() {
	switch {
	case c.Class.Outcome == Refused:
		c.Effect = EffectRefused
	case c.Class.Outcome == DryRun:
		c.Effect = EffectDryRun
	case c.Class.IsRequest():
		c.Effect = c.requestEffect()
	default:
		c.Effect = c.writeEffect()
	}
}

// requestEffect returns the effect of a mint or a revoke.
func (c *Change) requestEffect() Effect {
	e := &c.evidence
	doneByLog := c.Class.Outcome == Succeeded || e.committed
	lostByRestore := e.unlisted && !e.awaitsEvent && !e.accountLags
	commitInDoubt := c.contested || c.uncertainCommit
	ruledOutByHistory := commitInDoubt && e.unlisted && !c.Pending
	namedAlone := e.named && !e.corroborated
	doneByHistory := (namedAlone || e.Attributed) && !e.otherSender
	switch {
	case doneByLog && lostByRestore:
		return EffectUndone
	case doneByLog, doneByHistory:
		return EffectDone
	case e.named, e.unattributed, e.Listed, e.Uncovered:
		return EffectUnknown
	case e.neverCommitted, ruledOutByHistory:
		return EffectFailed
	}
	return EffectUnknown
}

// writeEffect returns the effect of any other request, such as a write or a deletion of the Secret.
func (c *Change) writeEffect() Effect {
	e := &c.evidence
	done := c.Class.Outcome == Succeeded && c.Class.Action != ActionDeleteUnknown
	outlived := e.writtenLater || e.survived
	switch {
	case e.survived && c.Class.Kind() == KindBulkDelete:
		return EffectMissed
	case !done:
		return EffectUnknown
	case outlived && c.isUnannotatedDeletion():
		return EffectDryRun
	case e.survived && !e.accountLags:
		return EffectUndone
	}
	return EffectDone
}
