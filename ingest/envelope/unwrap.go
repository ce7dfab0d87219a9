package envelope

import (
	"bytes"
	"strconv"

	"github.com/mintlog/mintlog/internal/jsonscan"
)

// journalLineMax is where journald splits a line by default. Its text output does not mark the pieces.
const journalLineMax = 48 << 10

// An Unwrapper passes on the events in the lines or records of one log. Records that fit the format but belong to
// another log, such as a container's standard error, are skipped without an error.
type Unwrapper struct {
	Format Format
	Event  func(text []byte) // text is valid until it returns
	// Ignore, if set, reports whether an event that is truncated or too large can be skipped without an error.
	Ignore func(text []byte) bool

	scratch []byte
	pieces  []byte // of a split line
}

// Pending is the number of bytes of a split line that wait for its last piece.
func (u *Unwrapper) Pending() int { return len(u.pieces) }

// Line unwraps one line, without its line break. It returns the first error, after passing on all that it can.
func (u *Unwrapper) Line(line []byte) error {
	line = bytes.TrimPrefix(line, []byte("\ufeff"))
	switch {
	case len(bytes.TrimSpace(line)) == 0:
		return nil
	case u.Format == CRI:
		return u.cri(line)
	case u.Format.IsPlain() && PrefixLength(line) > 0:
		return u.prefixed(line)
	}
	return split(line, u.Record)
}

// Record unwraps one record of a Splitter.
func (u *Unwrapper) Record(record []byte) error {
	switch u.Format {
	case Plain, "":
		return u.event(record)
	case Docker, Log:
		return u.field(record, jsonscan.Get(record, "log"))
	case Message:
		return u.field(record, jsonscan.Get(record, "message", "@message"))
	case Journald:
		return u.journal(record)
	case CloudWatch:
		return u.cloud(record, u.cloudWatch)
	case AKS:
		return u.cloud(record, u.aks)
	case GKE:
		return u.gke(record)
	}
	return ErrMismatch
}

func (u *Unwrapper) event(text []byte) error {
	switch text = bytes.TrimSpace(text); {
	case len(text) > MaxEvent:
		return u.unlessIgnored(text, ErrTooLarge)
	case !isEvent(text):
		return ErrMismatch
	case text[len(text)-1] != '}':
		return u.unlessIgnored(text, ErrTruncated)
	}
	u.Event(text)
	return nil
}

func (u *Unwrapper) unlessIgnored(text []byte, err error) error {
	if u.Ignore != nil && u.Ignore(text) {
		return nil
	}
	return err
}

func (u *Unwrapper) text(value []byte) []byte {
	u.scratch = jsonscan.AppendText(u.scratch[:0], value)
	return u.scratch
}

// PrefixLength is the length of the text, such as a time or a host name, before a line's JSON object. It is 0 if there
// is none, or if the text could be a piece of JSON or the zeroes that a crash leaves.
func PrefixLength(line []byte) int {
	n := bytes.IndexAny(line, "{}\"\x00")
	if n < 0 || line[n] != '{' || len(bytes.Trim(line[:n], "[ \t")) == 0 {
		return 0
	}
	return n
}

// prefixed refuses the lines in which a client could have placed an event: a piece that was cut out of a request
// body, and a message of kube-apiserver's own log.
func (u *Unwrapper) prefixed(line []byte) error {
	n := PrefixLength(line)
	switch prefix := line[:n]; {
	case bytes.Contains(prefix, []byte(" stdout P ")), n > 0 && len(line) > journalLineMax && len(line)-n <= journalLineMax:
		return ErrSplit
	case bytes.Contains(prefix, []byte(" stderr ")), bytes.Contains(prefix, []byte(".go:")):
		return ErrMismatch
	}
	return u.event(line[n:])
}

// join collects the pieces of a split line, and calls whole after the last.
func (u *Unwrapper) join(piece []byte, partial bool, whole func([]byte) error) error {
	if !partial && len(u.pieces) == 0 {
		return whole(piece)
	}
	if len(u.pieces) <= MaxRecord {
		u.pieces = append(u.pieces, piece...)
	}
	if partial {
		return nil
	}
	line := u.pieces
	if u.pieces = nil; len(line) > MaxEvent {
		return u.unlessIgnored(line, ErrTooLarge)
	}
	return whole(line)
}

// cutCRI parses "TIME STREAM TAG TEXT".
func cutCRI(line []byte) (text []byte, stdout, partial, ok bool) {
	space := []byte{' '}
	stamp, text, _ := bytes.Cut(line, space)
	stream, text, _ := bytes.Cut(text, space)
	tags, text, _ := bytes.Cut(text, space)
	tag, _, _ := bytes.Cut(tags, []byte{':'})
	stdout, partial = string(stream) == "stdout", string(tag) == "P"
	isTime := len(stamp) > 0 && len(bytes.Trim(stamp, "0123456789-+:.TZ")) == 0
	return text, stdout, partial, isTime && (stdout || string(stream) == "stderr") && (partial || string(tag) == "F")
}

func (u *Unwrapper) cri(line []byte) error {
	text, stdout, partial, ok := cutCRI(bytes.TrimSuffix(line, []byte{'\r'}))
	if !ok {
		return ErrMismatch
	}
	if !stdout {
		return nil
	}
	return u.join(text, partial, u.event)
}

// field unwraps a record of Docker or a shipper, whose value is the line or the parsed event.
func (u *Unwrapper) field(record, value []byte) error {
	if value == nil {
		return ErrMismatch
	}
	text := u.text(value)
	partial := u.Format == Docker && !bytes.HasSuffix(text, []byte{'\n'})
	for name, value := range jsonscan.Members(record) {
		switch string(name) {
		case "stream":
			if string(value) == `"stderr"` {
				return nil
			}
		case "logtag": // not _p: Fluent Bit's multiline parser joins the pieces, and leaves the first one's P there
			partial = string(value) == `"P"`
		}
	}
	return u.join(text, partial, u.prefixed)
}

func (u *Unwrapper) journal(record []byte) error {
	value := jsonscan.Get(record, "MESSAGE")
	if value == nil {
		return ErrMismatch
	}
	if string(value) == "null" { // journalctl without --all omits long fields
		return ErrTruncated
	}
	text := u.text(value)
	if value[0] == '[' { // a message with unprintable characters is an array of bytes
		text = text[:0]
		for number := range jsonscan.Elements(value) {
			c, err := strconv.ParseUint(string(number), 10, 8)
			if err != nil {
				return ErrMismatch
			}
			text = append(text, byte(c))
		}
	}
	return u.join(text, jsonscan.Text(record, "_LINE_BREAK") == "line-max", func(line []byte) error {
		if !StartsEvent(line) {
			return nil // the unit's other output
		}
		return u.event(line)
	})
}
