package envelope

import (
	"bytes"
	"cmp"
	"errors"
	"regexp"

	"github.com/mintlog/mintlog/internal/jsonscan"
)

// GzipString is how a JSON string starts that holds gzip data in base64.
const GzipString = `"H4sI`

// A Shape is how a log is laid out.
type Shape struct {
	Format Format
	// Documents is true if the log needs a Splitter: its records are in lists, indented, or without line breaks.
	Documents bool
	// Prefixed is true if plain lines have text before the event.
	Prefixed bool
}

func (s Shape) String() string {
	switch {
	case s.Documents:
		return s.Format.String() + " (JSON documents)"
	case s.Prefixed:
		return s.Format.String() + " (with a line prefix)"
	}
	return s.Format.String()
}

// Detect returns the shape of a log that starts with head, from its first recognizable record. The shape then holds for
// the whole log. If there is no such record, ok is false and the shape is plain lines.
func Detect(head []byte) (shape Shape, ok bool) {
	if shape, ok = detectDocuments(head); ok {
		return shape, true
	}
	for line := range bytes.Lines(head) {
		if _, _, _, ok := cutCRI(line); ok {
			return Shape{Format: CRI}, true
		}
		if n := PrefixLength(line); n > 0 && isEvent(line[n:]) {
			return Shape{Format: Plain, Prefixed: true}, true
		}
		if format := formatOf(line); format != "" {
			return Shape{Format: format}, true
		}
	}
	return Shape{Format: Plain}, false
}

// detectDocuments leaves one record per line to the line reader, which can continue after a damaged line.
func detectDocuments(head []byte) (Shape, bool) {
	if head = bytes.TrimSpace(head); StartsEvent(head) && bytes.IndexByte(head, '\n') >= 0 {
		return Shape{}, false
	}
	shape := Shape{Documents: true}
	s := NewSplitter(bytes.NewReader(head))
	_ = s.Each(func(r Record) error {
		if shape.Format = formatOf(r.Text); shape.Format == "" {
			return nil
		}
		if r.Offset == 0 || bytes.HasSuffix(bytes.TrimRight(head[:r.Offset], " \t\r\n"), []byte("}")) { // not in a list
			line, _, _ := bytes.Cut(head[r.Offset:], []byte{'\n'})
			shape.Documents = len(bytes.TrimSpace(line)) != len(r.Text)
		}
		return errors.New("detected")
	})
	if rest := head[s.Offset():]; shape.Format == "" && !StartsEvent(head) { // the first record may be longer than head
		shape.Format = formatOf(rest)
		line, _, _ := bytes.Cut(rest, []byte{'\n'})
		shape.Documents = len(line) == len(rest) || len(bytes.TrimSpace(line)) == 1
	}
	return shape, shape.Format != ""
}

// formatOf looks only at a record's top-level names, which no client of kube-apiserver chooses.
func formatOf(record []byte) Format {
	has := func(names ...string) bool { return jsonscan.Get(record, names...) != nil }
	holdsEvent := func(value []byte) bool {
		text := jsonscan.AppendText(nil, value)
		return isEvent(text[PrefixLength(text):])
	}
	switch {
	case isEvent(record):
		return Plain
	case cloudFormat(record) != "":
		return cloudFormat(record)
	case has("protoPayload"):
		return GKE
	case has("MESSAGE"):
		return Journald
	case has("log") && has("stream") && has("time") && !has("logtag", "_p") && isDockerLine(jsonscan.Text(record, "log")):
		return Docker
	case holdsEvent(jsonscan.Get(record, "log")):
		return Log
	case holdsEvent(jsonscan.Get(record, "message", "@message")):
		return Message
	}
	return carriedFormat(record)
}

// carriedFormat returns the format of the cloud's record that a shipper carries, or "".
func carriedFormat(record []byte) (format Format) {
	_ = split(carried(record), func(inner []byte) error {
		format = cmp.Or(cloudFormat(inner), format)
		return nil
	})
	return format
}

func cloudFormat(record []byte) Format {
	has := func(names ...string) bool { return jsonscan.Get(record, names...) != nil }
	switch {
	case has("logEvents", "logStream", "logStreamName"), bytes.HasPrefix(jsonscan.Get(record, "data"), []byte(GzipString)):
		return CloudWatch
	case has("category", "Category") && has("properties", "log_s"):
		return AKS
	}
	return ""
}

// isDockerLine reports whether text kept its line break or fills Docker's buffer. Shippers remove the line break.
func isDockerLine(text string) bool {
	const buffer, replacedRunes = 16 << 10, 16
	return len(text) > 0 && text[len(text)-1] == '\n' || len(text) >= buffer && len(text) < buffer+replacedRunes
}

var otherFiles = []struct{ pattern, description string }{
	{`^(?s:.{0,3})[^\x00]\x00[^\x00]\x00`, "UTF-16 text"},
	{`[\x00-\x08]`, "binary data"},
	{`(?m)^kind: *Policy`, "an audit policy, not the log that it produces"},
	{`(?m)^\S+ AUDIT: id=`, "kube-apiserver's legacy audit format; set its --audit-log-format=json"},
	{`(?m)^type=\w+ msg=audit\(`, "a Linux auditd log"},
	{`[IWEF]\d{4} \d\d:\d\d:\d\d\.\d+ +\d+ \S+\.go:`, "a Kubernetes component's own log"},
	{`^("?[@\w. \[\]]+"?[,;\t])+"?[@\w. \[\]]+"?\r?\n`, "CSV; export the log as JSON"},
	{`(?i)audit_?ID\\*"`, "audit events inside other text or an unsupported envelope; extract them, one per line"},
	{`"involvedObject"`, "Kubernetes Events, which are not audit events"},
	{`^\s*<`, "HTML or XML"},
	{`^\s*(\[\s*)?(\{|\])`, "JSON without audit events"},
	{`(?m)^(apiVersion|kind): `, "YAML"},
}

// Describe says what input that starts with head looks like, without quoting it. It is slow, and meant for errors.
func Describe(head []byte) string {
	if shape, ok := Detect(bytes.TrimPrefix(head, []byte("\ufeff"))); ok {
		return "the format " + shape.Format.String()
	}
	head = head[:min(len(head), 4<<10)]
	for _, other := range otherFiles {
		if regexp.MustCompile(other.pattern).Match(head) {
			return other.description
		}
	}
	return "plain text"
}
