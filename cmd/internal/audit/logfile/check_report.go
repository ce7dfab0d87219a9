package logfile

import (
	"errors"
	"fmt"
	"strings"

	"github.com/mintlog/mintlog/cmd/internal/cli"
	"github.com/mintlog/mintlog/cmd/printable"
	"github.com/mintlog/mintlog/ingest"
	"github.com/mintlog/mintlog/ingest/envelope"
	"github.com/mintlog/mintlog/ingest/textfile"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/ledger"
)

// A logCheckReport is the output of "ingest check -o json".
type logCheckReport struct {
	Files []*checkedLog `json:"files"`
	Total checkCounts   `json:"total"`
}

type checkedLog struct {
	File     string         `json:"file"`
	Format   string         `json:"format,omitempty"`
	Encoding []string       `json:"encoding,omitempty"`
	Error    string         `json:"error,omitempty"` // why it is not an audit log
	Problems []checkProblem `json:"problems"`
	Counts   checkCounts    `json:"counts"`

	total    *checkCounts
	result   *Result
	warnings []string
}

type checkProblem struct {
	Line   int64  `json:"line"` // 0 for the log as a whole
	Offset int64  `json:"offset"`
	Bytes  int64  `json:"bytes"`
	Reason string `json:"reason"`
	Detail string `json:"detail,omitempty"`
}

type checkCounts struct {
	Bytes           int64       `json:"bytes"` // decompressed
	Lines           int64       `json:"lines"`
	Events          int64       `json:"events"`
	Mint            stageCounts `json:"mint"`
	Revoke          stageCounts `json:"revoke"`
	Writes          int64       `json:"writes"`
	Unreadable      int64       `json:"unreadable"`
	UnreadableBytes int64       `json:"unreadableBytes"`
	NoLineBreak     int64       `json:"noLineBreak"` // logs whose last line has none
	MissingDecision int64       `json:"missingDecision"`
}

type stageCounts struct {
	RequestReceived  int64 `json:"requestReceived"`
	ResponseComplete int64 `json:"responseComplete"`
	Panic            int64 `json:"panic"`
	Other            int64 `json:"other"`
}

func (s *stageCounts) add(stage event.Stage) {
	switch stage {
	case event.RequestReceived:
		s.RequestReceived++
	case event.ResponseComplete:
		s.ResponseComplete++
	case event.Panic:
		s.Panic++
	default:
		s.Other++
	}
}

func (s *stageCounts) sum() int64 { return s.RequestReceived + s.ResponseComplete + s.Panic + s.Other }

// count applies a change to the log's counts and to the total.
func (l *checkedLog) count(change func(*checkCounts)) {
	change(&l.Counts)
	change(l.total)
}

func (l *checkedLog) addEvent(e event.Event, _ string) {
	l.count(func(c *checkCounts) {
		if c.Events++; ingest.LacksDecision(&e) {
			c.MissingDecision++
		}
		switch operation, _ := e.Operation(); {
		case operation == ledger.Mint:
			c.Mint.add(e.Stage)
		case operation == ledger.Revoke:
			c.Revoke.add(e.Stage)
		case ingest.Streamed.Matches(&e):
			c.Writes++
		}
	})
}

func (l *checkedLog) addProblem(p checkProblem, listed bool) {
	l.count(func(c *checkCounts) { c.Unreadable, c.UnreadableBytes = c.Unreadable+1, c.UnreadableBytes+p.Bytes })
	if listed {
		l.Problems = append(l.Problems, p)
	}
}

// finish takes the result of the input, and those of its files if it is an archive. The first with events names the format.
func (l *checkedLog) finish(results []*Result) {
	l.result = results[0]
	for _, r := range results {
		if l.result.Events == 0 && r.Events > 0 {
			l.result = r
		}
		l.addResult(r)
	}
	r := l.result
	if l.Encoding = r.Layers; r.Events > 0 {
		l.Format = r.Shape.Format.String()
	}
	err := r.NotAnAuditLog()
	if len(results) > 1 && r.Events == 0 && r.Err == nil {
		err = errors.New("no Kubernetes audit event found in the archive")
	}
	if err != nil {
		if l.Error = err.Error(); l.Counts.Unreadable == 0 {
			l.addProblem(checkProblem{Bytes: r.Bytes, Reason: ingest.NotAnEvent}, true)
		}
	}
}

func (l *checkedLog) addResult(r *Result) {
	switch cause, remedy := r.unread(); {
	case cause == "":
	case r.Events == 0 && r.InDirectory: // it fails as a file of its own, too
		l.addProblem(checkProblem{Bytes: r.Bytes, Reason: ingest.NotAnEvent, Detail: fmt.Sprintf("%q %s. %s", r.Path, cause, remedy)}, true)
	case r.Events > 0:
		l.warnings = append(l.warnings, fmt.Sprintf("%q %s. %s", r.Path, cause, remedy))
	}
	l.count(func(c *checkCounts) {
		if c.Bytes, c.Lines = c.Bytes+r.Bytes, c.Lines+r.Lines; r.NoLineBreak {
			c.NoLineBreak++
		}
	})
	if r.Err != nil {
		p := checkProblem{Line: r.Lines, Offset: r.Bytes, Reason: "read_error", Detail: r.Err.Error()}
		if r.Bytes > 0 && !r.NoLineBreak {
			p.Line++
		}
		if corrupt, ok := errors.AsType[*textfile.CorruptError](r.Err); ok {
			p.Reason = "damaged_" + corrupt.Compression
		}
		l.addProblem(p, true)
	}
}

// String is the text output, which ends with the counts.
func (l *checkedLog) String() string {
	var b strings.Builder
	line := func(format string, a ...any) {
		fmt.Fprintf(&b, "%s: %s\n", printable.Name(l.File), printable.Escape(fmt.Sprintf(format, a...)))
	}
	if l.Format != "" && (l.result.Shape != envelope.Shape{Format: envelope.Plain} || len(l.Encoding) > 0 && l.Encoding[len(l.Encoding)-1] != "gzip") {
		line("format: %s", l.result.Format())
	}
	for _, p := range l.Problems {
		if l.Error == "" || p.Reason == ingest.Oversized {
			line("%s", p)
		}
	}
	if l.Error != "" {
		line("%s. %s", l.Error, Hint)
	} else if more := l.Counts.Unreadable - int64(len(l.Problems)); more > 0 {
		line("%d more lines are not audit events; --all lists them", more)
	}
	if l.Format != "" && l.result.isReadByRecord() {
		line("warning: live ingest cannot read this format")
	}
	for _, warning := range l.warnings {
		line("warning: %s", warning)
	}
	if n := l.Counts.MissingDecision; n > 0 {
		line("warning: the decision (%s) is missing from %d successful requests; a log shipper may be renaming keys", event.DecisionAnnotation, n)
	}
	line("%s, with %d mint or revoke requests and %d writes of account Secrets", cli.Quantity(l.Counts.Events, "event"), l.Counts.Mint.sum()+l.Counts.Revoke.sum(), l.Counts.Writes)
	return b.String()
}

func (p checkProblem) String() string {
	switch {
	case p.Line == 0:
		return p.Detail
	case p.Bytes == 0:
		return fmt.Sprintf("line %d, offset %d: %s", p.Line, p.Offset, p.Detail)
	}
	reason := strings.TrimSuffix(strings.ReplaceAll(p.Reason, "_", " ")+": "+p.Detail, ": ")
	return fmt.Sprintf("line %d, offset %d, %d bytes: %s", p.Line, p.Offset, p.Bytes, reason)
}
