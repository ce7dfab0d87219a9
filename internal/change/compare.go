package change

import (
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/base64"
	"slices"
	"strconv"
	"time"

	"github.com/mintlog/mintlog/internal/cozystack"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
)

// maxRevision keeps a forged row from making the next revision overflow.
const maxRevision = 1 << 30

// A Stored is a row that VictoriaLogs has, whoever wrote it.
type Stored struct {
	Time               time.Time
	Namespace, Version string
	// Derived is set if the row has the ID of a change, and Matches if it also says what the events say.
	Derived, Matches bool

	revision       int
	digest         [sha256.Size]byte
	key, signature string
}

// Signer returns the key that signed the row, or nil.
func (s *Stored) Signer() ed25519.PublicKey {
	key, keyErr := base64.StdEncoding.DecodeString(s.key)
	signature, err := base64.StdEncoding.DecodeString(s.signature)
	if keyErr != nil || err != nil || len(key) != ed25519.PublicKeySize || !ed25519.Verify(key, signedText(s.digest), signature) {
		return nil
	}
	return key
}

// A Missing is a row that VictoriaLogs should have and has not.
type Missing struct {
	Row
	Correction bool // the change has a row, which says something else
	// Doubted is the event of the change if the row would say "failed" or "intrusion" in covered time.
	Doubted *event.Event
}

// A Comparison takes the stored rows of a period, and then its changes.
type Comparison struct {
	Stored  map[string][]*Stored // by change ID
	Missing map[string]Missing   // by change ID
	// ShowsAbsence says whether a new row may conclude from the absence of an event's request or commit. Nil always allows it.
	// A stored row is not judged by it: that was written in covered time, or by a release that sent no probes.
	ShowsAbsence func(*event.Event) bool
	// Cozystack is Span.Cozystack for the changes so far.
	Cozystack time.Time

	cluster string
}

// NewComparison returns an empty comparison.
func NewComparison(cluster string) *Comparison {
	return &Comparison{Stored: map[string][]*Stored{}, Missing: map[string]Missing{}, cluster: cluster}
}

// AddStored adds a row of VictoriaLogs. It keeps no reference to it.
func (c *Comparison) AddStored(r Row) {
	revision, _ := strconv.Atoi(r["revision"])
	c.Stored[r["change_id"]] = append(c.Stored[r["change_id"]], &Stored{
		Time: r.Time(), Namespace: r["namespace"], Version: r["version"],
		revision: min(max(revision, 1), maxRevision), digest: r.digest(), key: r["key"], signature: r["signature"],
	})
}

// MostCopies returns how often the most frequent of some rows occurs.
func MostCopies(rows []*Stored) (most int) {
	if len(rows) < 2 {
		return len(rows)
	}
	copies := map[string]int{}
	for _, r := range rows {
		copies[r.signature]++
		most = max(most, copies[r.signature])
	}
	return most
}

// Wants reports whether the change of an event can have a row. A refusal or dry run only corrects an earlier row.
func (c *Comparison) Wants(e *event.Event) bool {
	return e.Eligible() || len(c.Stored[changeID(c.cluster, e)]) > 0
}

// AddChange compares a change with its stored rows. A commit that had a row before its request arrived keeps its ID.
func (c *Comparison) AddChange(change *attribution.Change) {
	ids := []string{changeID(c.cluster, &change.Event)}
	if change.Commit != nil {
		ids = append(ids, changeID(c.cluster, change.Commit))
	}
	c.Cozystack = later(c.Cozystack, lastCozystackWrite(change))
	hasRows := false
	for _, id := range ids {
		if len(c.Stored[id]) > 0 {
			hasRows = true
			c.compare(id, change)
		}
	}
	// If signed events contradict each other, the row reports the one that took effect.
	_, contradicted := c.Missing[ids[0]]
	if !hasRows && isFinal(change) && change.Effect != attribution.EffectRefused && change.Class.Outcome != attribution.DryRun &&
		(!contradicted || change.Effect == attribution.EffectDone) {
		c.Missing[ids[0]] = c.missing(change, ids[0], 1)
	}
}

// lastCozystackWrite returns the latest time at which Cozystack can have written the Secret for a change, or zero.
func lastCozystackWrite(c *attribution.Change) time.Time {
	at := c.Event.RequestReceivedTimestamp.UTC()
	switch {
	case cozystack.IsOrigin(c.Class.Origin):
		return at
	case c.Class.IsRequest() && c.Event.ObjectRef.APIGroup == attribution.CozystackGroup:
		return at.Add(attribution.CommitAfter)
	}
	return time.Time{}
}

func (c *Comparison) missing(change *attribution.Change, id string, revision int) Missing {
	m := Missing{Correction: revision > 1}
	restsOnAbsence := change.Effect == attribution.EffectFailed || change.Class.Kind() == attribution.KindCommit && !change.InGap
	restsOnAbsence = restsOnAbsence || change.Class.Origin == cozystack.OriginUnrequested
	if restsOnAbsence && c.ShowsAbsence != nil && !c.ShowsAbsence(&change.Event) {
		change, m.Doubted = doubted(*change), &change.Event
	}
	m.Row = render(c.cluster, change, id, revision)
	return m
}

// doubted returns a change as it reads in uncovered time.
func doubted(change attribution.Change) *attribution.Change {
	change.InGap = true
	if change.Class.Origin == cozystack.OriginUnrequested {
		change.Class.Origin = cozystack.OriginAPI
	}
	change.Corroborate(attribution.Corroboration{Uncovered: true})
	return &change
}

func isFinal(c *attribution.Change) bool { return !c.Pending || Conclusive(c.Class) }

func (c *Comparison) compare(id string, change *attribution.Change) {
	rows, newest := c.Stored[id], 0
	for _, s := range rows {
		s.Derived, s.Matches = true, s.Matches || c.describes(s, id, change)
		newest = max(newest, s.revision)
	}
	if slices.ContainsFunc(rows, func(s *Stored) bool { return s.Matches && s.revision == newest }) {
		delete(c.Missing, id)
	} else if isFinal(change) {
		c.Missing[id] = c.missing(change, id, min(newest+1, maxRevision))
	}
}

// describes reports whether a stored row needs no correction.
func (c *Comparison) describes(s *Stored, id string, change *attribution.Change) bool {
	says := func(change *attribution.Change) bool {
		return s.digest == render(c.cluster, change, id, s.revision).digest()
	}
	if says(change) || says(doubted(*change)) { // the archiver knew of a loss, which may be forgotten by now
		return true
	}
	by040 := *change
	by040.Corroborate(attribution.Corroboration{Attributed: true}) // it took any commit for proof of the user
	return change.Presumed() && says(&by040)
}
