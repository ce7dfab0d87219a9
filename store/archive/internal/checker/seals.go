package checker

import (
	"cmp"
	"crypto/ed25519"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/store/archive/internal/format"
	"github.com/mintlog/mintlog/store/archive/internal/timing"
)

// installing is how long a new installation may have signed nothing.
const installing = 10 * time.Minute

// A link is a seal without its row digests.
type link struct {
	series, digest, previous string
	number, rows             int
	sealedAt, since          time.Time
	first, last              time.Time // of its rows
	heads                    format.Heads
	retention                time.Duration // of VictoriaLogs when it was sealed; 0 if unknown
	key                      ed25519.PublicKey

	trusted  bool // a trusted key signed it, or a chain of digests leads to it from something trusted
	recorded bool // a chain of digests leads to it from VerifyOptions.Heads
}

func (c *checker) trusts(key ed25519.PublicKey) bool {
	return format.HasKey(c.Keys, key) && !format.HasKey(c.Revoked, key)
}

func (c *checker) addSeal(r format.Fields) error {
	at, err := r.Time(format.FieldTime)
	if err != nil {
		return err
	}
	key := format.SignerOf(r.Row())
	s, err := format.ParseSeal(r.Row())
	if err != nil && c.trusts(key) {
		return err
	}
	if key == nil || err != nil || s.Cluster != c.cluster {
		c.report(Inserted, "", at, 1)
		return nil
	}
	l := &link{
		series: s.Series, digest: format.TextDigest([]byte(r.Get(format.FieldSeal))), previous: s.Previous, number: s.Number,
		sealedAt: s.At, since: s.Since, first: at, last: at, heads: s.Heads, key: key, trusted: c.trusts(key),
		retention: time.Duration(s.RetentionSeconds) * time.Second,
	}
	for _, rows := range s.Rows {
		for _, at := range rows.Times {
			l.first, l.rows = timing.Earliest(l.first, time.UnixMicro(at).UTC()), l.rows+1
		}
	}
	hasOwnPlace := r.Get(format.FieldSeries) == s.Series && r.Get(format.FieldNumber) == strconv.Itoa(s.Number)
	if !hasOwnPlace || !format.HasOwnStream(r) || r.Get(format.FieldBatch) != s.Batch || !at.Truncate(timing.Day).Equal(format.SeriesStart(s.Series)) {
		c.report(Altered, "", at, 1) // queries would not find this seal
	}
	if l.trusted || c.links[l.digest] == nil {
		c.links[l.digest] = l
	}
	return nil
}

// extendTrust follows the digests by which seals name their predecessors. That is how seals from before a key leaked
// stay valid, while nobody can add one with that key.
func (c *checker) extendTrust() {
	for _, head := range c.Heads {
		for l := c.links[head.Digest]; l != nil && !l.recorded; l = c.links[l.previous] {
			l.recorded, l.trusted = true, l.trusted || format.HasKey(c.Revoked, l.key)
			c.lastRecorded, c.verdict.Confirmed = timing.Latest(c.lastRecorded, l.sealedAt), timing.Latest(c.verdict.Confirmed, l.last)
		}
	}
	var queue []*link
	for _, l := range c.links {
		if l.trusted {
			queue = append(queue, l)
		}
	}
	confirm := func(digest string) {
		if l := c.links[digest]; l != nil && !l.trusted {
			l.trusted, queue = true, append(queue, l)
		}
	}
	for ; len(queue) > 0; queue = queue[1:] {
		l := queue[0]
		c.verdict.Batches++
		c.verdict.Since = timing.Earliest(cmp.Or(c.verdict.Since, l.since), l.since)
		confirm(l.previous)
		for series, head := range l.heads {
			if confirm(head.Digest); head.Number > c.expect[series].Number {
				c.expect[series], c.expectedAt[series] = head, l.sealedAt
			} else if head.Number == c.expect[series].Number {
				c.expectedAt[series] = timing.Earliest(c.expectedAt[series], l.sealedAt)
			}
		}
		l.heads = nil
	}
}

// isPending reports whether the archiver may still be delivering a batch that was sealed no later than sealedAt. The
// recorded heads name only batches that it has read back, and do not advance past one that it is still delivering, however
// long VictoriaLogs is down.
func (c *checker) isPending(series string, number int, sealedAt time.Time) bool {
	if number <= c.Heads[series].Number {
		return false
	}
	if c.RecordedSince.IsZero() {
		return c.Now.Sub(sealedAt) < format.ArrivalTime
	}
	return c.Now.Sub(sealedAt) < format.DefaultPatience || sealedAt.After(timing.Latest(c.lastRecorded, c.RecordedSince))
}

// exportStart is the time from which an export must be complete. It is zero if VictoriaLogs is queried directly.
func (c *checker) exportStart() time.Time {
	if !c.export {
		return time.Time{}
	}
	return timing.Earliest(c.verdict.First, cmp.Or(c.Kept, c.verdict.First))
}

// checkChains reports missing and replaced seals.
func (c *checker) checkChains() {
	chains := map[string][]*link{}
	for _, l := range c.links {
		if l.trusted || l.recorded {
			chains[l.series] = append(chains[l.series], l)
		}
	}
	for series, links := range chains {
		c.checkChain(series, links)
	}
	kept := cmp.Or(c.Kept, c.verdict.First).Truncate(timing.Day)
	if kept.IsZero() && !c.export { // there is no row, and VictoriaLogs keeps at least one day
		kept = coverage.KeptFrom(c.Now, timing.Day)
	}
	for series, head := range c.expect {
		switch day := format.SeriesStart(series); {
		case head.Number == 0 || chains[series] != nil || day.Before(c.exportStart()):
		case !day.Before(kept):
			if !c.isExplained(coverage.Batches{Series: series, First: 1, Last: head.Number}, c.expectedAt[series], day) {
				c.report(Removed, "", day, 0)
				c.report(Removed, "", day.Add(timing.Day-time.Microsecond), 0)
			}
		case c.Kept.IsZero() && c.isPending(series, 1, c.expectedAt[series]):
			c.doubt(doubtPending, day, 0)
		case c.Kept.IsZero() && !c.export:
			c.doubt(doubtRetention, day, 0)
		}
	}
}

func (c *checker) checkChain(series string, links []*link) {
	slices.SortFunc(links, func(a, b *link) int { return cmp.Or(cmp.Compare(a.number, b.number), cmp.Compare(a.digest, b.digest)) })
	day, head := format.SeriesStart(series), c.expect[series]
	// Seals are not numbered in the order of their rows' times, so any seal may lie before a cut through their day.
	cut := day.Before(c.exportStart()) && (c.cutSeries[series] || links[0].number > 1 || links[0].since.Before(day))
	before := &link{last: day}
	for _, l := range links {
		missing := l.number > before.number+1
		replaced := l.number == head.Number && l.digest != head.Digest || !missing && l.previous != before.digest
		switch {
		case !missing && !replaced:
		case !replaced && cut:
			c.doubt(doubtPartialDay, c.exportStart(), 0)
		case !replaced && c.isExplained(coverage.Batches{Series: series, First: before.number + 1, Last: l.number - 1}, l.sealedAt, l.first):
		default:
			c.report(Removed, "", before.last, 0)
			c.report(Removed, "", l.first, 0)
		}
		before = l
	}
	switch {
	case head.Number <= before.number:
	case cut:
		c.doubt(doubtPartialDay, c.exportStart(), 0)
	case !c.isExplained(coverage.Batches{Series: series, First: before.number + 1, Last: head.Number}, c.expectedAt[series], before.last):
		c.report(Removed, "", before.last, 0)
	}
}

// keyDoubt explains rows up to the time last that a key which is not trusted signed at signedAt.
func (c *checker) keyDoubt(signer ed25519.PublicKey, signedAt, last time.Time) Doubt {
	key := format.EncodePublicKey(signer)
	switch {
	case format.HasKey(c.Revoked, signer):
		return Doubt{Reason: ReasonRevokedKey, Fatal: true, Message: "rows are signed by the revoked key " + key + ", and nothing confirms that mintlog wrote them"}
	case c.Now.Sub(signedAt).Abs() < format.ArrivalTime:
		return Doubt{Reason: ReasonPending, Message: "the key " + key + " is new and may not be recorded yet"}
	case last.Before(timing.Latest(c.RecordedSince, c.verdict.Since)):
		return Doubt{Reason: ReasonEarlierKey, Message: "rows from before this installation are signed by the unknown key " + key + ": if it was yours, add it with --public-key"}
	}
	return Doubt{Reason: ReasonUnknownKey, Fatal: true, Message: "rows are signed by the unknown key " + key + ": if it is yours, add it with --public-key"}
}

// checkKeys explains the seals that are not trusted. Their rows count as unsigned.
func (c *checker) checkKeys() {
	starting := c.Now.Sub(c.RecordedSince) < installing
	for _, l := range c.links {
		if l.trusted {
			continue
		}
		d := c.keyDoubt(l.key, l.sealedAt, l.last)
		starting = starting || d.Reason == ReasonPending
		c.doubt(d, l.first, l.rows)
		c.doubt(d, l.last, 0)
	}
	switch {
	case c.verdict.Batches > 0:
	case starting && !c.RecordedSince.IsZero() && len(c.Heads) == 0:
		c.doubt(Doubt{Reason: ReasonPending, Message: "this installation has not recorded any seals yet"}, time.Time{}, 0)
	case len(c.links)+len(c.verdict.Losses) == 0 && len(c.Heads) > 0 && !c.Kept.IsZero() && !c.export:
		// Each recorded day has expired, or its loss is accepted.
		if newest := format.SeriesStart(slices.Max(slices.Collect(maps.Keys(c.Heads)))); newest.Before(c.Kept.Truncate(timing.Day)) {
			c.doubt(doubtExpired, time.Time{}, 0)
		}
	default:
		message := fmt.Sprintf("none of the keys signed anything for cluster %q: check --cluster and --public-key", c.cluster)
		c.doubt(Doubt{Reason: ReasonNothingSigned, Fatal: true, Message: message}, time.Time{}, 0)
	}
}
