package format

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"maps"
	"strconv"
	"strings"
	"time"

	"github.com/mintlog/mintlog/store/gap"
)

// GapSource marks the rows that say where an audit log is missing. No query for events asks for it.
const GapSource = "mintlog_gap"

// FieldGapRecord is a digest of what a row says. Earlier releases look for it, so that they write each row once.
const FieldGapRecord = "gapRecord"

// GapKeyFields tell one gap row from another. fieldGapRecord cannot, because 0.1.0 computed it differently.
var GapKeyFields = []string{"source", "from", "until", "state", "closedAt"}

// GapKey is the same for two rows that report the same state of the same gap.
func GapKey(r Row) (key string) {
	for _, name := range GapKeyFields {
		key += strconv.Quote(r[name])
	}
	return key
}

// GapRows say that a gap was found, and, if it is closed, that it was.
func GapRows(g gap.Gap) []Row {
	bounds := "until " + g.End().Format(time.RFC3339)
	if !g.From.IsZero() {
		bounds = "from " + g.From.Format(time.RFC3339) + " " + bounds
	}
	base := Row{
		"log_source": GapSource, "gap": g.Identity(), "source": g.Source, "reason": g.Reason,
		"from": FormatTime(g.From), "until": FormatTime(g.End()), "foundAt": FormatTime(g.FoundAt),
	}
	if g.Bytes > 0 {
		base["bytes"] = strconv.FormatInt(g.Bytes, 10)
	}
	found := maps.Clone(base)
	found["state"], found[FieldTime] = "open", FormatTime(g.FoundAt)
	found[FieldMessage] = fmt.Sprintf("the audit log of %s is missing %s: %s", g.Source, bounds, g.Reason)
	all := []Row{found}
	if !g.Open() {
		closed := maps.Clone(base)
		closed["state"], closed[FieldTime], closed["closedAt"] = "closed", FormatTime(g.ClosedAt), FormatTime(g.ClosedAt)
		closed[FieldMessage] = fmt.Sprintf("what was missing of the audit log of %s %s was replayed", g.Source, bounds)
		all = append(all, closed)
	}
	for _, r := range all {
		maps.DeleteFunc(r, func(_, value string) bool { return value == "" })
		digest := sha256.Sum256([]byte(strings.Join([]string{r["gap"], r["state"], r["until"], r["closedAt"]}, "/")))
		r[FieldGapRecord] = hex.EncodeToString(digest[:16])
	}
	return all
}
