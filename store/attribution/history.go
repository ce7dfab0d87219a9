package attribution

import (
	"slices"

	"github.com/mintlog/mintlog/internal/match"
)

// An entryKey identifies an entry among those of all accounts.
type entryKey struct {
	namespace, credential string
	Operation
}

// A claim is an entry of a history, with the changes that fit it. If the entry has a join key, they share an audit ID.
type claim struct {
	entryKey
	changes []*Change
}

// claimEntries adds a request or a commit to the claims of the entries that it fits.
func (j *Joiner) claimEntries(c *Change) {
	for _, o := range c.account.Operations {
		if o.Operation.ByPlatform() || !o.entry().RestsOn(&c.Event) {
			continue
		}
		namespace, credential := c.Event.Account()
		key := entryKey{namespace, credential, o}
		if j.claims[key] == nil {
			j.claims[key] = &claim{entryKey: key}
		}
		j.claims[key].changes, c.claims = append(j.claims[key].changes, c), append(c.claims, j.claims[key])
	}
}

// MayBe reports whether the change can have made an operation of its account's history.
func (c *Change) MayBe(operationID string) bool {
	return slices.ContainsFunc(c.claims, func(entry *claim) bool { return entry.ID == operationID && entry.isOpenTo(c) })
}

// isOpenTo reports whether no other change has a better claim to this entry and to no other.
func (entry *claim) isOpenTo(c *Change) bool {
	return !slices.ContainsFunc(entry.changes, func(rival *Change) bool { return !rival.claimed && len(rival.claims) == 1 && rival.outranks(c) })
}

// belongsTo reports whether the change fits only this entry, and better than any other change does.
func (entry *claim) belongsTo(c *Change) bool {
	isRival := func(other *Change) bool { return other != c && !other.claimed && !c.outranks(other) }
	return len(c.claims) == 1 && !slices.ContainsFunc(entry.changes, isRival)
}

// outranks reports whether the log prefers c to another change that fits the same entry.
func (c *Change) outranks(other *Change) bool {
	switch {
	case c.Signature == Unsigned && other.Signature == Signed:
		return false
	case c.isStored() != other.isStored():
		return c.isStored()
	case c.Signature != other.Signature:
		return c.isStored() // a replayed request is unsigned, and may be the one that was committed
	}
	return c.confirmation == match.Confirmed && other.confirmation == match.OtherSender
}

func (c *Change) isStored() bool { return c.Class.Outcome == Succeeded || c.ownsCommit() }

// findEntry returns what the history says about a change, and the entry that only this change can have made, if any.
func (c *Change) findEntry() (listing, *Operation) {
	isListed := slices.ContainsFunc(c.claims, func(entry *claim) bool { return entry.isOpenTo(c) })
	switch {
	case !isListed && c.account.wouldList(c):
		return historyOmits, nil
	case !isListed:
		return historySilent, nil
	case !c.claims[0].belongsTo(c):
		return historyMayList, nil
	}
	o := &c.claims[0].Operation
	hasSender := o.entry().Names(&c.Event) || c.confirmation == match.Confirmed
	mayLackRival := o.JoinKey == "" && !c.covered && !c.ownsCommit()
	if o.By == "" || !hasSender || mayLackRival {
		return historyMayList, o
	}
	return historyNames, o
}
