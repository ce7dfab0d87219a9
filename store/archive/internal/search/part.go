package search

// A client chooses how many events a chunk has, and how long they are. A comparison therefore has a budget in bytes. If the
// chunk exceeds it, its requests are divided into parts that do not affect each other, and each part is compared separately.

import (
	"fmt"
	"hash/maphash"
	"slices"
	"time"

	"github.com/mintlog/mintlog/internal/cozystack"
	"github.com/mintlog/mintlog/store/archive/internal/format"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
)

const (
	// ComparisonBytes is the default budget of one comparison.
	ComparisonBytes = 24 << 20
	// changeOverhead is what a change and its missing row take besides the event's text.
	changeOverhead = 2500
)

// A Part selects some of a chunk's requests. Its zero value selects all, with the default budget.
type Part struct {
	MaxBytes int

	mask, bits uint64   // of the groups that it contains
	omitted    []uint64 // groups
}

// groupSeed is random, so that no client can choose the part of its requests.
var groupSeed = maphash.MakeSeed()

// groupOf is the same for all records that can affect each other's rows. Cozystack's are paired without an audit ID.
func groupOf(r *attribution.Record) uint64 {
	var key struct{ namespace, credential, auditID string }
	key.namespace, key.credential = r.Event.Account()
	isCozystackRequest := r.Event.ObjectRef != nil && r.Event.ObjectRef.APIGroup == attribution.CozystackGroup
	if !isCozystackRequest && !cozystack.IsOrigin(r.Class.Origin) {
		key.auditID = r.Event.AuditID
	}
	return maphash.Comparable(groupSeed, key)
}

func (p Part) contains(group uint64) bool {
	return group&p.mask == p.bits && !slices.Contains(p.omitted, group)
}

func (p Part) halves() []Part {
	low, high := p, p
	low.mask = p.mask<<1 | 1
	high.mask, high.bits = low.mask, p.bits|(p.mask+1)
	return []Part{low, high}
}

// A TooLargeError says that a part exceeds its budget, and what to compare instead.
type TooLargeError struct {
	Instead []Part
	// Omitted is set if no division would help, because most of the requests belong together. Instead then lacks those.
	Omitted *Flood
}

// A Flood is a client's requests for one account.
type Flood struct{ Namespace, User string }

func (e *TooLargeError) Error() string {
	return fmt.Sprintf("the requests must be compared in %d smaller parts", len(e.Instead))
}

// A budget counts what the records of a part take in memory.
type budget struct {
	part    Part
	total   int
	byGroup map[uint64]int
	last    chargedRequest
}

// A chargedRequest is the request whose stages are being read. They are consecutive, because they have the same time.
type chargedRequest struct {
	group     uint64
	at        time.Time
	bytes     int
	isRefused bool
}

// charge adds a record. The join keeps one stage of each request, and none of a refused one.
func (b *budget) charge(group uint64, e *event.Event, row format.Fields) error {
	if group != b.last.group || !e.RequestReceivedTimestamp.Equal(b.last.at) {
		b.last = chargedRequest{group: group, at: e.RequestReceivedTimestamp}
	}
	before := b.last.bytes
	b.last.bytes = max(before, changeOverhead+heldBytes(row))
	if !e.Eligible() || b.last.isRefused {
		b.last.bytes, b.last.isRefused = 0, true
	}
	b.total += b.last.bytes - before
	b.byGroup[group] += b.last.bytes - before
	if b.byGroup[group] == 0 {
		delete(b.byGroup, group)
	}

	switch {
	case b.byGroup[group] > b.part.MaxBytes/2:
		rest := b.part
		rest.omitted = append(slices.Clone(rest.omitted), group)
		namespace, _ := e.Account()
		return &TooLargeError{Instead: []Part{rest}, Omitted: &Flood{Namespace: namespace, User: e.User.Username}}
	case b.total > b.part.MaxBytes:
		return &TooLargeError{Instead: b.part.halves()}
	}
	return nil
}

// heldBytes is the length of a row's values. The join keeps few of a user's groups, so they count only up to a limit.
func heldBytes(row format.Fields) (bytes int) {
	const groupsBytes = 1 << 10
	for _, field := range row {
		if field.Name == "user_groups" {
			bytes += min(len(field.Value), groupsBytes)
		} else {
			bytes += len(field.Value)
		}
	}
	return bytes
}
