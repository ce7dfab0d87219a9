package checker

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/mintlog/mintlog/store/archive/internal/format"
	"github.com/mintlog/mintlog/store/archive/internal/timing"
)

// progressRows is the number of rows between two progress reports.
const progressRows = 10_000

// A rowChecker compares the rows of one source with their seals.
type rowChecker struct {
	*checker
	batches map[string]*checkedBatch // with a trusted seal, by name
	others  map[string]sealState     // the other batch names that rows carry

	signedEvents, signedRequests hashSet                   // by copyIdentity and requestKey
	suspects                     map[string][]*unsignedRow // may contradict a signed row; by requestKey
}

type checkedBatch struct {
	*format.SealedBatch
	link   *link
	seen   []bool             // by the index of the digest
	unseen []format.SealedRow // sorted by digest; set once all rows have been read
	strays map[int64][]string // namespaces of the rows that name the batch and are not in its seal, by microsecond
}

// A sealState says why a batch has no trusted seal.
type sealState int

const (
	sealMissing sealState = iota + 1
	sealUntrusted
	sealLate // it arrived during the verification
)

func (c *checker) checkRows(source rowSource) error {
	rc := &rowChecker{checker: c, batches: map[string]*checkedBatch{}, others: map[string]sealState{}, suspects: map[string][]*unsignedRow{}}
	if err := source(sealRows, rc.loadSeal); err != nil {
		return err
	}
	sealed := 0
	for _, b := range rc.batches {
		sealed += len(b.Digests)
	}
	rc.signedEvents, rc.signedRequests = make(hashSet, 0, sealed), make(hashSet, 0, sealed)
	if err := source(batchedRows, rc.checkSealed); err != nil {
		return err
	}
	if err := rc.checkUnsigned(source); err != nil {
		return err
	}
	if err := rc.listUnseen(source); err != nil {
		return err
	}
	for _, b := range rc.batches {
		rc.settle(b)
	}
	return nil
}

func (c *rowChecker) loadSeal(r format.Fields) error {
	l := c.links[format.TextDigest([]byte(r.Get(format.FieldSeal)))]
	if l == nil || !l.trusted {
		return nil
	}
	s, err := format.ParseSeal(r.Row())
	if err != nil {
		return err
	}
	if other := c.batches[s.Batch]; other != nil && other.link != l {
		c.report(Inserted, "", l.last, 1) // the archiver seals a batch once
	}
	sealed := format.NewSealedBatch(s, r.Row())
	c.batches[s.Batch] = &checkedBatch{SealedBatch: sealed, link: l, seen: make([]bool, len(sealed.Digests))}
	return nil
}

func (c *rowChecker) checkSealed(r format.Fields) error {
	at, err := r.Time(format.FieldTime)
	if err != nil {
		return err
	}
	b := c.batches[r.Get(format.FieldBatch)]
	if b == nil {
		c.others[strings.Clone(r.Get(format.FieldBatch))] = sealMissing
		return nil
	}
	index, covered, extended := b.Find(r)
	if !covered {
		if b.strays == nil {
			b.strays = map[int64][]string{}
		}
		b.strays[at.UnixMicro()] = append(b.strays[at.UnixMicro()], strings.Clone(r.Get(format.FieldNamespace)))
		return nil
	}
	if b.seen[index] {
		return nil // it was sent twice
	}
	b.seen[index] = true
	if extended {
		for name := range b.Added {
			c.doubt(Doubt{Reason: ReasonAddedField, Message: fmt.Sprintf("the field %q was added after signing, probably by a proxy; the signed fields are intact", name)}, at, 1)
		}
	}
	if c.verdict.Rows++; c.verdict.Rows%progressRows == 0 {
		c.Tell(at.Format(time.DateOnly), c.verdict.Rows)
	}
	c.verdict.First, c.verdict.Last = timing.Earliest(cmp.Or(c.verdict.First, at), at), timing.Latest(c.verdict.Last, at)
	if e, err := r.Event(); err == nil {
		switch {
		case !r.IsReplayed():
			c.signedEvents.add(copyIdentity(e))
			c.signedRequests.add(requestKey(&e))
			c.changes.addSigned(r, e)
		case isChange(&e): // the seal proves only that a replay copied an unsigned row
			c.doubt(doubtUnsigned, at, 1)
		}
		c.Event(e)
	}
	return nil
}

// listUnseen reads the seals of incomplete batches again, for the times and namespaces of the rows that they lack. If a
// seal has expired or was deleted meanwhile, its rows count as being from the start of its batch.
func (c *rowChecker) listUnseen(source rowSource) error {
	incomplete := map[string]*checkedBatch{} // by the seal's digest
	for _, b := range c.batches {
		for i, digest := range b.Digests {
			if !b.seen[i] {
				b.unseen = append(b.unseen, format.SealedRow{Digest: digest, At: b.link.first.UnixMicro()})
				incomplete[b.link.digest] = b
			}
		}
	}
	if len(incomplete) == 0 {
		return nil
	}
	return source(sealRows, func(r format.Fields) error {
		b := incomplete[format.TextDigest([]byte(r.Get(format.FieldSeal)))]
		if b == nil {
			return nil
		}
		s, err := format.ParseSeal(r.Row())
		if err != nil {
			return err
		}
		for listed := range format.RowsOf(s) {
			if i, isUnseen := slices.BinarySearchFunc(b.unseen, listed, func(a, b format.SealedRow) int { return format.CompareDigests(a.Digest, b.Digest) }); isUnseen {
				b.unseen[i] = listed
			}
		}
		return nil
	})
}

// settle reports the rows of a batch that are missing or surplus. One of each at the same time is an altered row.
func (c *rowChecker) settle(b *checkedBatch) {
	var missing []format.SealedRow
	for _, sealed := range b.unseen {
		switch at := time.UnixMicro(sealed.At).UTC(); {
		case len(b.strays[sealed.At]) > 0:
			b.strays[sealed.At] = b.strays[sealed.At][1:]
			c.report(Altered, sealed.Namespace, at, 1)
		case at.Before(c.exportStart()) && !b.link.last.Before(c.exportStart()):
			c.cutSeries[b.link.series] = true
			c.doubt(doubtPartialDay, c.exportStart(), 0)
		case c.isPending(b.link.series, b.link.number, b.link.sealedAt):
			c.doubt(doubtPending, at, 1)
		default:
			missing = append(missing, sealed)
		}
	}
	if len(missing) > 0 && !c.areRowsExplained(b.link, missing) {
		for _, sealed := range missing {
			c.report(Removed, sealed.Namespace, time.UnixMicro(sealed.At).UTC(), 1)
		}
	}
	for at, namespaces := range b.strays {
		for _, namespace := range namespaces {
			c.report(Inserted, namespace, time.UnixMicro(at).UTC(), 1)
		}
	}
}
