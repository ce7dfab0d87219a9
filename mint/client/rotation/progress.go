package rotation

import (
	"fmt"

	"github.com/mintlog/mintlog/internal/switching"
)

func (s *switcher) emit(kind switching.EventKind, text string) {
	event := switching.Event{Kind: kind, Text: text, Underway: s.underway}
	if s.Hooks.Report != nil {
		s.Hooks.Report(event)
	}
	if s.Progress != nil {
		s.Progress(event.String())
	}
}

func (s *switcher) emitOnce(kind switching.EventKind, text string) {
	if !s.reported[text] {
		s.reported[text] = true
		s.emit(kind, text)
	}
}

func (s *switcher) report(format string, args ...any) {
	s.emit(switching.Step, fmt.Sprintf(format, args...))
}

func (s *switcher) reportOnce(format string, args ...any) {
	s.emitOnce(switching.Step, fmt.Sprintf(format, args...))
}

func (s *switcher) warn(warnings ...string) {
	for _, warning := range warnings {
		s.emitOnce(switching.Warning, warning)
	}
}

// waiting reports a new reason for the delay of a login check.
func (s *switcher) waiting(reason string) { s.emit(switching.Waiting, reason) }
