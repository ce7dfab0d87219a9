package who

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/mintlog/mintlog/cmd/internal/cli"
	"github.com/mintlog/mintlog/cmd/printable"
	"github.com/mintlog/mintlog/store/attribution"
)

// A line is one change in the table. Names are quoted so that none can pass for another, or for the table's own words.
type line struct{ when, credential, what, who, from, with, token string }

// unsignedMark follows the description of a change that no signed row confirms.
const unsignedMark = " (unsigned)"

func newLine(c *attribution.Change, now time.Time) line {
	e := &c.Event
	namespace, credential := e.Account()
	l := line{
		when: cli.When(e.RequestReceivedTimestamp, now), credential: printable.Word(namespace) + "/" + printable.Word(cmp.Or(credential, "*")),
		what: c.Describe(), from: "-", with: "-",
	}
	switch unrequested := c.Class.Kind() == attribution.KindCommit; {
	case unrequested && c.Pending:
		l.who = attribution.NotLoggedYet
	case unrequested && c.InGap:
		l.who, l.with = "not known yet", "the request may be missing"
	case unrequested:
		l.who, l.with = attribution.Nobody, attribution.Intrusion
	case c.ByPlatform():
		l.who = attribution.Platform
	default:
		l.who, l.from, l.with = cli.Actor(attribution.ActorOf(e)), printable.Word(attribution.Address(e)), cli.Program(e.UserAgent)
		if id := []rune(attribution.TokenID(e)); len(id) > 0 {
			l.token = printable.Word(string(id[:min(8, len(id))]))
		}
	}
	return l
}

// markHistoryOnly adapts the line of a change that the archive lacks.
func (l *line) markHistoryOnly(r *Row) {
	l.what, l.from, l.with = l.what+" (history only)", "-", "-"
	switch {
	case r.Entry.By != "":
	case r.Entry.NotLogged:
		l.who = "not logged"
	case r.Pending:
		l.who = attribution.NotLoggedYet
	default:
		l.who = "not in the archive"
	}
}

// widestTable is how wide a table may be where no terminal says: one long name would pad all of it.
const widestTable = 200

// table is for people: a line for each change or, where that would be too wide, several.
// It shows the credentials if they differ, or if the search was for any credential.
func table(lines []line, anyCredential bool, width int) string {
	if len(lines) == 0 {
		return ""
	}
	several := anyCredential || slices.ContainsFunc(lines, func(l line) bool { return l.credential != lines[0].credential })
	var rows [][]string
	for _, l := range append([]line{{"WHEN", "CREDENTIAL", "WHAT", "WHO", "FROM", "WITH", "TOKEN"}}, lines...) {
		row := []string{l.when, l.credential, l.what, l.who, l.from, l.with, cmp.Or(l.token, "-")}
		if !several {
			row = slices.Delete(row, 1, 2)
		}
		rows = append(rows, row)
	}
	var b strings.Builder
	_ = printable.WriteTable(&b, rows) // a builder takes everything
	width = cmp.Or(width, widestTable)
	if printable.Widest(b.String()) <= width {
		return b.String()
	}
	b.Reset()
	for _, l := range lines {
		b.WriteString(l.folded(several, width))
	}
	return b.String()
}

// folded is a line as two: below who did what, from where and with what.
func (l line) folded(several bool, width int) string {
	text := l.what + ": " + l.who
	if several {
		text = l.credential + "  " + text
	}
	text = l.when + "  " + text + "\n"
	details := l.with
	if l.from != "-" {
		details = "from " + l.from + " with " + l.with
	}
	if l.token != "" {
		details += ", token " + l.token
	}
	if details == "-" {
		return text
	}
	return text + strings.Join(printable.Fold(details, strings.Repeat(" ", 10), width), "\n") + "\n"
}
