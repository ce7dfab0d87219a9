package coverage

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/mintlog/mintlog/store/gap"
)

// Batches is a range of batches in one series of seals. Both bounds are inclusive.
type Batches struct {
	Series      string
	First, Last int
}

// Source is the source of a gap that consists of the batches.
func (b Batches) Source() string {
	if b.First == b.Last {
		return fmt.Sprintf("%s%s/%d", batchPrefix, b.Series, b.First)
	}
	return fmt.Sprintf("%s%s/%d-%d", batchPrefix, b.Series, b.First, b.Last)
}

// ParseBatches reverses Batches.Source.
func ParseBatches(source string) (b Batches, ok bool) {
	name, ok := strings.CutPrefix(source, batchPrefix)
	slash := strings.LastIndexByte(name, '/')
	if !ok || slash < 0 {
		return Batches{}, false
	}
	first, last, isRange := strings.Cut(name[slash+1:], "-")
	if !isRange {
		last = first
	}
	b.Series = name[:slash]
	b.First, _ = strconv.Atoi(first)
	b.Last, _ = strconv.Atoi(last)
	return b, b.Source() == source && 0 < b.First && b.First <= b.Last
}

// RowsSource is the source of a gap that consists of some rows of a batch. digests identifies those rows.
func RowsSource(series string, number int, digests []byte) string {
	sum := sha256.Sum256(digests)
	return fmt.Sprintf("%s%s/%d/%x", rowsPrefix, series, number, sum[:8])
}

// ChangeSource is the source of a gap that consists of the rows of one ledger entry.
func ChangeSource(entryID string) string { return changePrefix + entryID }

// IsChange reports whether a gap consists of the rows of one ledger entry.
func IsChange(g gap.Gap) bool { return KindOf(g).Source == changePrefix }

// LossID is the name by which an operator selects a gap. It changes when the gap grows, so nobody accepts more than they saw.
func LossID(g gap.Gap) string {
	extent := g.Source
	if !KindOf(g).IsExact {
		extent = g.End().UTC().Format(time.RFC3339Nano) + " " + g.Identity()
	}
	sum := sha256.Sum256([]byte(extent))
	return hex.EncodeToString(sum[:6])
}
