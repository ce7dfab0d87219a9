package checker

import (
	"cmp"
	"hash/maphash"
	"slices"
	"strings"
	"time"

	"github.com/mintlog/mintlog/store/archive/internal/format"
	"github.com/mintlog/mintlog/store/archive/internal/timing"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
)

// copyIdentity is the same for an event and for a log shipper's copy of it, which may have renamed annotations and a
// time of reception in whole seconds.
func copyIdentity(e event.Event) string {
	shown := attribution.ActorOf(&e).Person + "\x00" + e.Annotations[event.DryRunAnnotation] // not part of an event's identity
	e.RequestReceivedTimestamp = e.RequestReceivedTimestamp.Truncate(time.Second)
	if decision := e.Decision(); decision != e.Annotations[event.DecisionAnnotation] {
		e.Annotations = map[string]string{event.DecisionAnnotation: decision}
	}
	return e.Identity() + shown
}

// A hashSet is a set of strings at 8 bytes each. It must be sorted before it is searched.
type hashSet []uint64

// hashSeed is random, so nobody can prepare rows whose hashes collide.
var hashSeed = maphash.MakeSeed()

func (s *hashSet) add(text string) { *s = append(*s, maphash.String(hashSeed, text)) }

func (s hashSet) has(text string) bool {
	_, found := slices.BinarySearch(s, maphash.String(hashSeed, text))
	return found
}

// requestKey is shared by all events that can contradict each other.
func requestKey(e *event.Event) string {
	return e.RequestReceivedTimestamp.Format(time.TimeOnly) + e.AuditID
}

// An unsignedRow is a row that no trusted seal covers.
type unsignedRow struct {
	at        time.Time
	namespace string
	event     *event.Event // nil if the row is unreadable or a copy of a signed event
	seal      sealState    // 0 if the row names no batch

	foreign, hasCluster, contradicted bool

	classified bool // has fields that only the archiver writes
	unreadable bool // is not a valid event, but a LogsQL query may still show it as a change
}

// checkUnsigned must run after all signed rows of the source have been seen.
func (c *rowChecker) checkUnsigned(source rowSource) error {
	slices.Sort(c.signedEvents)
	slices.Sort(c.signedRequests)
	if len(c.others) > 0 {
		if err := source(sealRows, c.explainBatch); err != nil {
			return err
		}
		if err := source(batchedRows, c.addUnsigned); err != nil {
			return err
		}
	}
	if err := source(unbatchedRows, c.addUnsigned); err != nil || len(c.suspects) == 0 {
		return err
	}
	// Signed events are not kept in memory, so they are read again for the few rows that resemble one.
	if err := source(batchedRows, c.confrontSuspects); err != nil {
		return err
	}
	for _, suspects := range c.suspects {
		for _, u := range suspects {
			c.judge(u)
		}
	}
	return nil
}

func (c *rowChecker) addUnsigned(r format.Fields) error {
	at, err := r.Time(format.FieldTime)
	state := c.others[r.Get(format.FieldBatch)]
	if err != nil || r.Get(format.FieldBatch) != "" && state == 0 {
		return err
	}
	u := &unsignedRow{at: at, namespace: r.Get(format.FieldNamespace), seal: state, foreign: r.Get(format.FieldEventID) == "", hasCluster: r.Get(format.FieldCluster) != ""}
	u.classified = slices.ContainsFunc(r, func(f format.Field) bool { return strings.HasPrefix(f.Name, "class.") && f.Value != "" })
	e, err := r.Event()
	u.unreadable = err != nil && (r.Get(format.FieldResource) == event.Resource || r.Get(format.FieldResource) == "secrets")
	// Other pipelines also store the RequestReceived stage of Secret writes, which nothing reads.
	if err == nil && !(e.IsWrite() && e.Stage == event.RequestReceived) && !c.signedEvents.has(copyIdentity(e)) {
		u.event = &e
		if key := requestKey(&e); (attribution.Relevant(&e) || e.IsKMS()) && c.signedRequests.has(key) {
			c.suspects[key] = append(c.suspects[key], u)
			return nil
		}
	}
	c.judge(u)
	return nil
}

func (c *rowChecker) confrontSuspects(r format.Fields) error {
	b := c.batches[r.Get(format.FieldBatch)]
	e, err := r.Event()
	suspects := c.suspects[requestKey(&e)]
	if b == nil || err != nil || len(suspects) == 0 || r.IsReplayed() {
		return nil
	}
	if _, covered, _ := b.Find(r); covered {
		for _, u := range suspects {
			u.contradicted = u.contradicted || attribution.ContradictsSigned(&e, *u.event)
		}
	}
	return nil
}

func (c *rowChecker) judge(u *unsignedRow) {
	signing := !c.verdict.Since.IsZero() && !u.at.Before(c.verdict.Since)
	// Release 0.1.0 wrote an event ID but no cluster, and may have run again after a rollback.
	imitation := u.seal == 0 && signing && (u.classified || !u.foreign && u.hasCluster)
	switch {
	case u.contradicted:
		c.report(Contradicting, u.namespace, u.at, 1)
		return
	case u.seal == sealLate, u.seal == sealMissing && c.Now.Sub(u.at).Abs() < format.ArrivalTime:
		c.doubt(doubtPending, u.at, 1)
	case u.seal == sealMissing && c.export && u.at.After(c.verdict.Last) && u.at.Sub(c.verdict.Last) < format.ArrivalTime:
		c.doubt(doubtPartialDay, u.at, 1) // a seal is stored at the time of its last row
	case u.seal == sealMissing && c.isInAbandonedBatch(u.at):
		c.doubt(doubtUnsigned, u.at, 1)
	case u.seal == sealMissing, imitation:
		c.report(Inserted, u.namespace, u.at, 1)
		return
	case u.seal == 0 && (u.classified || u.unreadable || u.event != nil && isChange(u.event)):
		c.doubt(doubtUnsigned, u.at, 1)
	}
	c.verdict.Unsigned++
	c.verdict.First = timing.Earliest(cmp.Or(c.verdict.First, u.at), u.at)
	switch {
	case u.event == nil:
	case c.UnsignedEvent != nil:
		c.UnsignedEvent(*u.event)
	case u.foreign:
		c.ForeignEvent(*u.event)
	default:
		c.Event(*u.event)
	}
}

// isChange reports whether an event may have changed one of mintlog's accounts.
func isChange(e *event.Event) bool {
	_, isRequest := attribution.Request(e)
	return (isRequest || e.IsWrite()) && e.Stage != event.RequestReceived && e.Eligible()
}

// explainBatch finds the seals of batches that have no trusted one.
func (c *rowChecker) explainBatch(r format.Fields) error {
	batch := strings.Clone(r.Get(format.FieldBatch))
	if c.others[batch] != sealMissing {
		return nil
	}
	if c.links[format.TextDigest([]byte(r.Get(format.FieldSeal)))] != nil {
		c.others[batch] = sealUntrusted
	} else if !c.export && format.SignerOf(r.Row()) != nil {
		c.others[batch] = sealLate
	}
	return nil
}
