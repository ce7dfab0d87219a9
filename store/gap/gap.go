// Package gap is a stretch of an audit log that is known to be missing: what ingest records when it finds one, what the
// view explains an operation without an event with, and what a replay closes.
package gap

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/mintlog/mintlog/store/ledger"
)

// A Gap is a stretch of the log of one source that nobody has read. Its bounds are times of the log itself, as events
// have them when they are written (stageTimestamp), and never those of a reader's clock where the log says better.
type Gap struct {
	// Source is where the events are missing, as events name it ("file:/var/log/audit/kube/audit.log").
	Source string `json:"source"`
	// Reason is why nobody has read them, in a few words for people ("rotated file is gone").
	Reason string `json:"reason"`
	// Node is the node whose log is missing, or the address of its kube-apiserver. Several are separated by commas. It is
	// empty if that is not known.
	Node string `json:"node,omitempty"`
	// Namespace is set if only events of that namespace are missing.
	Namespace string `json:"namespace,omitempty"`

	// From and Until bound it: nothing of the log is missing outside. A zero From means that nothing is known of before;
	// a zero Until stands for FoundAt.
	From  time.Time `json:"from,omitzero"`
	Until time.Time `json:"until,omitzero"`

	Bytes   int64     `json:"bytes,omitempty"` // of the log that are lost; 0 if unknown
	FoundAt time.Time `json:"foundAt"`

	ClosedAt time.Time `json:"closedAt,omitzero"` // zero while it is open

	// AcceptedAt is when an operator accepted the loss as permanent. An accepted gap stays open.
	AcceptedAt     time.Time `json:"acceptedAt,omitzero"`
	AcceptedReason string    `json:"acceptedReason,omitempty"`
}

// How far before and after a ledger entry its event can end, by the clock of kube-apiserver.
const (
	eventBefore = ledger.WriteBudget + ledger.ClockSkew
	eventAfter  = ledger.RequestLimit + ledger.ClockSkew
)

// Bounds of the texts of a gap, in bytes.
const (
	maxSource = 1024
	maxReason = 256
)

// Archive begins the source of what VictoriaLogs alone is missing: the stream had it.
const Archive = "archive:"

// Projector is the source of events that reached the stream but not the projector. The archive may still have them.
const Projector = "stream:projector-events"

// OfLog reports whether part of an audit log is missing, and not only of the archive.
func (g Gap) OfLog() bool { return !strings.HasPrefix(g.Source, Archive) }

// Concerns reports whether events of a namespace can be missing. An empty namespace stands for any.
func (g Gap) Concerns(namespace string) bool {
	return g.Namespace == "" || namespace == "" || g.Namespace == namespace
}

// ErrInvalid is what no gap may be recorded as.
var ErrInvalid = errors.New("invalid gap")

// Open reports whether nothing has closed it.
func (g Gap) Open() bool { return g.ClosedAt.IsZero() }

// End is Until, or FoundAt where that is not known.
func (g Gap) End() time.Time {
	if g.Until.IsZero() {
		return g.FoundAt
	}
	return g.Until
}

// Identity is the same for a gap that is found again, after a crash, with the same beginning: it is one record then,
// whose end is the later one.
func (g Gap) Identity() string {
	identity := micro(g.From).Format(time.RFC3339Nano) + " " + g.Source
	if g.Namespace != "" {
		identity += " in " + g.Namespace
	}
	return identity
}

// Explains reports whether the event of a ledger entry of that time can have been in the gap, open or closed.
func (g Gap) Explains(at time.Time) bool {
	return g.OfLog() && (g.From.IsZero() || !at.Before(g.From.Add(-eventAfter))) && !at.After(g.End().Add(eventBefore))
}

// Covers reports whether nothing of the other gap, of the same source, lies outside this one, and it is open if the
// other is.
func (g Gap) Covers(other Gap) bool {
	if isOfAnotherNode := g.OfLog() && g.Node != "" && joinNodes(g.Node, other.Node) != g.Node; isOfAnotherNode {
		return false
	}
	if g.Namespace != "" && g.Namespace != other.Namespace {
		return false
	}
	return g.Source == other.Source && !other.From.Before(g.From) && !other.End().After(g.End()) && (g.Open() || !other.Open())
}

// Window is which times of reception events that are missing can have; the beginning is zero where the gap's is. The
// times of reception of requests lie up to kube-apiserver's deadline before they are written.
func (g Gap) Window() (from, until time.Time) {
	if !g.From.IsZero() {
		from = g.From.Add(-eventAfter)
	}
	return from, g.End()
}

// Join is the gap that covers an open one and another that was found later, of the same source or not.
func (g Gap) Join(other Gap) Gap {
	if other.Source != g.Source {
		g.Source = "several"
	}
	if other.Namespace != g.Namespace {
		g.Namespace = ""
	}
	if other.From.Before(g.From) { // nothing is before an unknown beginning
		g.From = other.From
	}
	if g.Until = g.End(); other.End().After(g.Until) {
		g.Until = other.End()
	}
	g.Bytes += other.Bytes
	g.Node = joinNodes(g.Node, other.Node)
	return g
}

// joinNodes appends the nodes that the first list lacks. The logs of all nodes have the same path, and so the same source.
func joinNodes(nodes, others string) string {
	isComma := func(r rune) bool { return r == ',' }
	all := strings.FieldsFunc(nodes, isComma)
	for _, node := range strings.FieldsFunc(others, isComma) {
		if !slices.Contains(all, node) {
			all = append(all, node)
		}
	}
	return strings.Join(all, ",")
}

// FoundAgain is the record of a gap when it is found once more: as it was, if its end is no later; else with the later
// end, and open, for a replay that closed it knew nothing of that.
func (g Gap) FoundAgain(again Gap) Gap {
	if nodes := joinNodes(g.Node, again.Node); g.Node != "" && nodes != g.Node {
		g.Node, g.ClosedAt = nodes, time.Time{}
	}
	if !again.End().After(g.End()) {
		return g
	}
	g.Until, g.ClosedAt = again.End(), time.Time{}
	g.Bytes = max(g.Bytes, again.Bytes)
	return g
}

// Kept is the gap as it is kept: its texts cut where they are long, its times to the microseconds of the log, and
// without an acceptance. A gap without a source or a time at which it was found, or that ends before it begins, is
// ErrInvalid.
func (g Gap) Kept() (Gap, error) {
	switch {
	case g.Source == "":
		return g, fmt.Errorf("%w: no source", ErrInvalid)
	case g.FoundAt.IsZero():
		return g, fmt.Errorf("%w: no time at which it was found", ErrInvalid)
	case g.End().Before(g.From):
		return g, fmt.Errorf("%w: it ends before it begins", ErrInvalid)
	case g.Bytes < 0:
		return g, fmt.Errorf("%w: %d bytes", ErrInvalid, g.Bytes)
	}
	g.AcceptedAt, g.AcceptedReason = time.Time{}, "" // whoever can record a gap must not be able to accept it
	g.Source, g.Reason, g.Node = cut(g.Source, maxSource), cut(g.Reason, maxReason), cut(g.Node, maxSource)
	if g.OfLog() || len(g.Namespace) > maxReason { // a log is not divided by namespace
		g.Namespace = ""
	}
	for _, t := range []*time.Time{&g.From, &g.Until, &g.FoundAt, &g.ClosedAt} {
		if *t = micro(*t); t.Year() < 0 || t.Year() > 9999 { // JSON has no such time
			return g, fmt.Errorf("%w: the year %d", ErrInvalid, t.Year())
		}
	}
	return g, nil
}

func micro(t time.Time) time.Time {
	if t.IsZero() {
		return t
	}
	return t.UTC().Truncate(time.Microsecond)
}

func cut(s string, limit int) string {
	s = strings.ToValidUTF8(s, "\uFFFD")
	if len(s) <= limit {
		return s
	}
	for !utf8.RuneStart(s[limit]) {
		limit--
	}
	return s[:limit]
}
