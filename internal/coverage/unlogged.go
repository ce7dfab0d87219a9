package coverage

// While mintlog runs without an audit log, the projector keeps a gap open. It still sends its probes, so that they show when
// the log is connected, and so that a saved log of that time is recognized as this installation's.

import (
	"slices"
	"time"

	"github.com/mintlog/mintlog/store/gap"
)

// IsUnlogged reports whether a gap is a time in which mintlog was set to read no audit log.
func IsUnlogged(g gap.Gap) bool { return g.Source == unloggedSource }

// UnloggedSince returns the time since which mintlog reads no audit log, if that still lasts.
func UnloggedSince(gaps []gap.Gap) (time.Time, bool) {
	g, isFound := findGap(gaps, isStillUnlogged)
	return g.From, isFound
}

func isStillUnlogged(g gap.Gap) bool { return IsUnlogged(g) && IsOngoing(g) }

// UpToNow returns the recorded gaps as they are at a time. The record of an unlogged time has no end while that lasts.
func UpToNow(recorded []gap.Gap, now time.Time) []gap.Gap {
	gaps := slices.Clone(recorded)
	for i, g := range gaps {
		if isStillUnlogged(g) {
			gaps[i].FoundAt = later(g.FoundAt, now.UTC())
		}
	}
	return gaps
}

// A LogSetting is what one projector was told about the audit log. During a rollout, two projectors disagree.
type LogSetting struct {
	IsDisabled bool

	noticed time.Time // when this projector, with the log enabled, first saw an unlogged time that has no end
}

// Reconcile returns the gaps to record so that they agree with the setting. installed is zero unless no projector has run
// before.
func (s *LogSetting) Reconcile(recorded []gap.Gap, p Probing, installed, now time.Time) []gap.Gap {
	ongoing := selectGaps(recorded, isStillUnlogged)
	switch {
	case s.IsDisabled && len(ongoing) == 0:
		return beginUnlogged(recorded, p, installed, now)
	case s.IsDisabled || len(ongoing) == 0:
		s.noticed = time.Time{}
		return nil
	}
	if s.noticed.IsZero() {
		s.noticed = now
	}
	end, hasEnded := p.endOfUnlogged(s.noticed, now)
	if !hasEnded {
		return nil
	}
	for i, g := range ongoing {
		ongoing[i].Until = later(end, g.FoundAt.Add(time.Microsecond)) // only a later end changes a stored gap
	}
	return ongoing
}

// beginUnlogged starts the gap at the last probe that got through, because the events after it may have been on their way.
// It never reaches back to changes that are overdue already, so it excuses no bypass and silences no earlier outage.
func beginUnlogged(recorded []gap.Gap, p Probing, installed, now time.Time) []gap.Gap {
	patience := p.Patience(p.Deadline)
	from := later(p.watermarks(p.streamedPeriods()).End(), now.Add(-patience))
	if !installed.IsZero() {
		from = installed
	}
	for _, earlier := range selectGaps(recorded, IsUnlogged) {
		if now.Sub(earlier.Until) < patience/2 { // a newer projector may have ended it, and this one is about to stop
			return nil
		}
		from = later(from, earlier.Until)
	}
	return []gap.Gap{{Source: unloggedSource, Reason: "ingest.source was disabled", From: from, FoundAt: from}}
}

// endOfUnlogged waits for a round of probes that was sent with the log enabled. It gives up after the attribution deadline,
// so that a log that does not arrive is reported. Older probes do not shorten the gap: the audit policy of their time may
// have omitted mints.
func (p Probing) endOfUnlogged(enabled, now time.Time) (end time.Time, hasEnded bool) {
	for _, period := range p.streamedPeriods() {
		if period.Until.After(enabled) {
			return later(period.From, enabled), true
		}
	}
	return now, now.Sub(enabled) >= p.Patience(p.Deadline)
}

// withoutUnlogged returns the parts of some holes in which probes were meant to arrive.
func withoutUnlogged(holes []Span, gaps []gap.Gap) []Span {
	for _, g := range selectGaps(gaps, IsUnlogged) {
		var rest []Span
		for _, hole := range holes {
			if !hole.overlaps(g.From, g.Until) {
				rest = append(rest, hole)
				continue
			}
			if hole.From.Before(g.From) {
				rest = append(rest, holeSpan(hole.From, g.From))
			}
			outlasts := hole.Until.IsZero() || hole.Until.After(g.Until)
			if outlasts && !IsOngoing(g) {
				rest = append(rest, holeSpan(g.Until, hole.Until))
			}
		}
		holes = rest
	}
	return holes
}

// isWithinUnlogged reports whether a gap of ingest says only that the log was not read while it was disabled.
func isWithinUnlogged(g gap.Gap, gaps []gap.Gap) bool {
	return isOfLog(g) && slices.ContainsFunc(gaps, func(unlogged gap.Gap) bool {
		startsInside := !g.From.Before(unlogged.From.Add(-replayMargin))
		return IsUnlogged(unlogged) && startsInside && !g.End().After(unlogged.End().Add(replayMargin))
	})
}

func unloggedSpan(g gap.Gap) Span {
	s := Span{Cause: OpenGap, From: g.From, Until: g.Until, Detail: "not logged, because " + g.Reason, Remedy: "Run mintlog gaps."}
	if IsOngoing(g) {
		s.Remedy = "Connect the audit log."
	}
	return s
}
