package cli

import (
	"fmt"
	"strings"
	"time"

	"github.com/mintlog/mintlog/cmd/printable"
	"github.com/mintlog/mintlog/store/attribution"
)

// Actor formats an actor for a terminal.
func Actor(a attribution.Actor) string {
	text := printable.Word(a.User)
	if a.ActingAs != "" {
		text += ", acting as " + printable.Word(a.ActingAs)
	}
	if a.Person != "" {
		text += " (" + a.PersonSource + ": " + printable.Word(a.Person) + ")"
	}
	return text
}

// Program formats the product name of a user agent for a terminal.
func Program(userAgent string) string {
	const longest = 40
	program, _, _ := strings.Cut(userAgent, "/")
	if len(program) > longest {
		return printable.Word(strings.ToValidUTF8(program[:longest], "")) + "…"
	}
	return printable.Word(program)
}

// When is a time of today without its day.
func When(t, now time.Time) string {
	if t.In(now.Location()).Format(time.DateOnly) == now.Format(time.DateOnly) {
		return FormatTime(t, now.Location(), time.TimeOnly)
	}
	return FormatTime(t, now.Location(), time.DateTime)
}

// ShortActor shows an authenticated ServiceAccount as NAMESPACE/NAME, and marks a user whose name looks like that.
func ShortActor(a attribution.Actor) string {
	if account, ok := strings.CutPrefix(a.User, "system:serviceaccount:"); ok && strings.Count(account, ":") == 1 {
		a.User = strings.Replace(account, ":", "/", 1)
	} else if strings.Contains(a.User, "/") && !strings.Contains(a.User, ":") {
		return "user " + Actor(a)
	}
	return Actor(a)
}

// IsUser reports whether name is one of the actor's, in full or as ShortActor prints it.
func IsUser(a attribution.Actor, name string) bool {
	return a.Is(name) || strings.Count(name, "/") == 1 && a.Is("system:serviceaccount:"+strings.Replace(name, "/", ":", 1))
}

// Quantity formats a count with its noun.
func Quantity(n int64, noun string) string {
	switch {
	case n == 1:
		return "1 " + noun
	case n >= 1_000_000:
		return fmt.Sprintf("%.1f million %ss", float64(n)/1e6, noun)
	}
	return fmt.Sprintf("%d %ss", n, noun)
}

// ErrorText formats an error for a terminal: servers and logs choose parts of it. Joined errors keep a line each.
// The tabs that indent cobra's suggestions become spaces.
func ErrorText(err error) string {
	lines := strings.Split(strings.ReplaceAll(strings.TrimRight(err.Error(), "\n"), "\n\t", "\n  "), "\n")
	for i, line := range lines {
		lines[i] = printable.Escape(line)
	}
	return strings.Join(lines, "\n")
}
