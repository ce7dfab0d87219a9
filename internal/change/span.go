package change

import (
	"encoding/json"
	"time"
)

// A Span says which changes must have rows. The zero value requires none.
type Span struct {
	// From is when the archiver began to write rows. Those of older changes were backfilled.
	From time.Time
	// Until is the time before which all sealed events have been compared with the rows.
	Until time.Time
	// Skipped is the time of the newest event that the backfill left out, because the archiver could not check its seal or
	// VictoriaLogs would not accept its row.
	Skipped time.Time
	// Cozystack is a time that no write by Cozystack follows. A release before 0.7.0 expects other rows for such writes.
	Cozystack time.Time
}

// storedSpan is what all releases read. Those before 0.7.0 would report the row of a paired write as removed, so the outer
// fields tell them that the time up to Span.Cozystack was skipped. They ignore Exact, and drop it when they copy the span.
type storedSpan struct {
	From    time.Time  `json:"from"`
	Until   time.Time  `json:"until"`
	Skipped time.Time  `json:"skipped,omitzero"`
	Exact   *exactSpan `json:"exact,omitempty"`
}

type exactSpan struct {
	From      time.Time `json:"from"`
	Skipped   time.Time `json:"skipped,omitzero"`
	Cozystack time.Time `json:"cozystack"`
}

func (s Span) MarshalJSON() ([]byte, error) {
	stored := storedSpan{From: s.From, Until: s.Until, Skipped: s.Skipped}
	if !s.Cozystack.IsZero() {
		stored.Exact = &exactSpan{From: s.From, Skipped: s.Skipped, Cozystack: s.Cozystack}
		stored.From, stored.Skipped = later(s.From, s.Cozystack.Add(time.Microsecond)), later(s.Skipped, s.Cozystack)
	}
	return json.Marshal(stored)
}

func (s *Span) UnmarshalJSON(text []byte) error {
	var stored storedSpan
	if err := json.Unmarshal(text, &stored); err != nil {
		return err
	}
	*s = Span{From: stored.From, Until: stored.Until, Skipped: stored.Skipped}
	if exact := stored.Exact; exact != nil {
		s.From, s.Skipped, s.Cozystack = exact.From, exact.Skipped, exact.Cozystack
	}
	return nil
}

func later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}
