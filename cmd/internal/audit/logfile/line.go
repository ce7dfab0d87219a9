package logfile

// Lines of text with an event between a prefix and a suffix.

import (
	"bytes"
	"regexp"
	"slices"

	"github.com/mintlog/mintlog/internal/jsonscan"
)

var (
	colorCode  = regexp.MustCompile("\x1b\\[[0-9;]*[mK]")
	lokiLabels = regexp.MustCompile(`^[-+:.\dTZ]+ \{(\w+="([^"\\]|\\.)*"(, )?)*\} +`)
	// eventTrace matches what remains of an event or a Cloud Logging entry in text that is not JSON.
	eventTrace = regexp.MustCompile(`(?i)audit_?id\\*["']|proto_?payload|audit\.k8s\.io/`)
	// unsafeContext is text around a value which shows that a client may have chosen the value: the rest of an event, a
	// piece of a split line, a component's own message, or the other fields of an event.
	unsafeContext = []string{`":`, `"}`, `}}`, "\x00", " stdout P ", " stderr ", ".go:", finalStage}
)

// finalStage shows that unnamed cells are the fields of an event.
const finalStage = "ResponseComplete"

// These start each field, and the original line, in the text output of Logs Insights.
const (
	insightsField   = "RESULTS\t"
	insightsMessage = insightsField + "@message\t"
)

// A lineCell is a JSON value in a line, with the name in label=value if it has one.
type lineCell struct{ label, value []byte }

func hasColor(text []byte) bool { return bytes.IndexByte(text, '\x1b') >= 0 }

// undecorated removes color codes and the labels of logcli.
func undecorated(line []byte) []byte {
	if line = bytes.TrimSpace(line); hasColor(line) {
		line = colorCode.ReplaceAll(line, nil)
	}
	return line[len(lokiLabels.Find(line[:min(len(line), 2<<10)])):]
}

// isIndentedString reports whether a line may be a value inside an indented event.
func isIndentedString(line []byte) bool {
	return isString(bytes.TrimSpace(line)) && !isString(line)
}

// lineCells returns the objects in a line, which may be quoted. It fails if one is cut, or if the text around it is unsafeContext.
func lineCells(line []byte) (cells []lineCell, ok bool) {
	const journalLineMax = 48 << 10 // journald's text output splits longer lines without a mark
	lineLength := len(line)
	for {
		start := bytes.Index(line, []byte(`{"`))
		if quoted := bytes.Index(line, []byte(`"{\"`)); quoted >= 0 && (start < 0 || quoted < start) {
			start = quoted
		}
		context := line
		if start >= 0 {
			context = line[:start]
		}
		if slices.ContainsFunc(unsafeContext, func(part string) bool { return bytes.Contains(context, []byte(part)) }) {
			return nil, false
		}
		if start < 0 {
			return cells, cells != nil
		}
		length, _ := jsonscan.Skip(line[start:])
		mayBePiece := lineLength > journalLineMax && length <= journalLineMax
		if length < 0 || mayBePiece {
			return nil, false
		}
		cells, line = append(cells, lineCell{labelBefore(context), line[start : start+length]}), line[start+length:]
	}
}

func labelBefore(context []byte) []byte {
	context, isLabeled := bytes.CutSuffix(bytes.TrimRight(context, `"' `), []byte("="))
	if !isLabeled {
		return nil
	}
	return context[bytes.LastIndexAny(context, " \t,;[\"")+1:]
}
