// Package coverage describes which parts of a time range a source of audit events can speak for, and why not the rest.
// A command may say that something did not happen only about covered time.
package coverage

import (
	"slices"
	"strings"
	"time"
)

// A Cause is why a source cannot speak for a span. The values appear in JSON output.
type Cause string

const (
	Retention      Cause = "Retention"      // VictoriaLogs has deleted the span
	BeforeArchive  Cause = "BeforeArchive"  // the installation or the archive begins later
	RemovedRows    Cause = "RemovedRows"    // batches that were sealed and stored are gone
	NotChecked     Cause = "NotChecked"     // the records that would reveal a loss could not be read
	OpenGap        Cause = "OpenGap"        // a recorded loss
	AcceptedGap    Cause = "AcceptedGap"    // a recorded loss that an operator has accepted
	Behind         Cause = "Behind"         // the span has not reached the archive yet
	NoProbe        Cause = "NoProbe"        // no probe got through to the archive
	MissingChange  Cause = "MissingChange"  // a history has a change that the source lacks
	MissingFile    Cause = "MissingFile"    // none of the given files has events of the span
	Unreadable     Cause = "Unreadable"     // a part of the input could not be read
	ShorterLog     Cause = "ShorterLog"     // the log of one kube-apiserver lacks the span
	ReadsNotLogged Cause = "ReadsNotLogged" // the audit policy or log category omits reads
)

// A Span is a period that a source cannot speak for. Both bounds are inclusive, and a zero bound is open.
type Span struct {
	Cause  Cause     `json:"cause"`
	From   time.Time `json:"from,omitzero"`
	Until  time.Time `json:"until,omitzero"`
	Detail string    `json:"detail"`           // what is missing, without a final period; it may hold users' text
	Remedy string    `json:"remedy,omitempty"` // what to do, as a sentence
	// Namespace is set if only events of that namespace are missing.
	Namespace string `json:"namespace,omitempty"`
	// IsSelfReported says that only an account Secret suggests the span. Its writer can cause that, so it excuses nothing.
	IsSelfReported bool `json:"-"`
}

// String renders the span as one line. Scripts parse it up to the second colon and space. The bounds are rounded
// outwards to whole seconds. Escape the result for a terminal.
func (s Span) String() string {
	from, until := "start", "now"
	if !s.From.IsZero() {
		from = s.From.UTC().Format(time.RFC3339)
	}
	if !s.Until.IsZero() {
		until = s.Until.Add(time.Second - 1).UTC().Format(time.RFC3339)
	}
	return strings.TrimSpace("Not covered: " + from + " to " + until + ": " + s.Detail + ". " + s.Remedy)
}

func (s Span) overlaps(from, until time.Time) bool {
	return (s.Until.IsZero() || !s.Until.Before(from)) && (until.IsZero() || !s.From.After(until))
}

// Coverage is a requested range and the parts of it that are not covered. A zero bound is open.
type Coverage struct {
	From    time.Time `json:"from,omitzero"`
	Until   time.Time `json:"until,omitzero"`
	Missing []Span    `json:"missing"` // ordered by start
}

// Exclude records the part of each span that lies in the range, once.
func (c *Coverage) Exclude(spans ...Span) {
	for _, span := range spans {
		coveredFromItsEnd := span.Cause == Retention || span.Cause == BeforeArchive
		if !span.overlaps(c.From, c.Until) || coveredFromItsEnd && !c.From.IsZero() && span.Until.Equal(c.From) ||
			!c.Until.IsZero() && span.From.Equal(c.Until) {
			continue
		}
		if span.From.Before(c.From) {
			span.From = c.From
		}
		if !c.Until.IsZero() && (span.Until.IsZero() || span.Until.After(c.Until)) {
			span.Until = c.Until
		}
		if !slices.Contains(c.Missing, span) {
			c.Missing = append(c.Missing, span)
			slices.SortStableFunc(c.Missing, func(a, b Span) int { return a.From.Compare(b.From) })
		}
	}
}

// Within returns the coverage of a part of the range.
func (c *Coverage) Within(from, until time.Time) Coverage {
	part := Coverage{From: from, Until: until}
	part.Exclude(c.Missing...)
	return part
}

// Complete reports whether the whole range is covered.
func (c *Coverage) Complete() bool { return len(c.Missing) == 0 }

// Explain returns the first missing span that overlaps [from, until].
func (c *Coverage) Explain(from, until time.Time) (Span, bool) {
	for _, span := range c.Missing {
		if span.overlaps(from, until) {
			return span, true
		}
	}
	return Span{}, false
}

// LossAround returns the first independently known span that can hide the request of a password that was stored at a time.
func (c *Coverage) LossAround(stored time.Time) (Span, bool) {
	for _, span := range c.Missing {
		if !span.IsSelfReported && span.MayHideRequest(stored) {
			return span, true
		}
	}
	return Span{}, false
}
