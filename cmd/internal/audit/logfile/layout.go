package logfile

import (
	"bytes"
	"errors"
	"io"
	"os"
	"regexp"

	"github.com/mintlog/mintlog/ingest/envelope"
	"github.com/mintlog/mintlog/ingest/textfile"
	"github.com/mintlog/mintlog/internal/jsonscan"
)

// Formats that only offline commands read.
const (
	// Structure is JSON of any layout that holds events.
	Structure envelope.Format = "structure"
	// Text is lines with an event between color codes, Loki's labels or further columns.
	Text envelope.Format = "text"
)

var (
	eksStream  = regexp.MustCompile(`logStream(Name)?\\*":\s*\\*"(kube-|authenticator|cloud-controller)`)
	colorCode  = regexp.MustCompile("\x1b\\[[0-9;]*[mK]")
	lokiLabels = regexp.MustCompile(`^[-+:.\dTZ]+ \{(\w+="([^"\\]|\\.)*"(, )?)*\} +`)
)

// detect sets the shape and returns the input's whole text.
func (r *Result) detect(source io.Reader) (io.Reader, error) {
	text, err := textfile.NewReader(source)
	if err != nil {
		return nil, err
	}
	head, err := io.ReadAll(io.LimitReader(text, headSize))
	r.Layers, r.Err = text.Layers, err
	shape, recognized := envelope.Detect(head)
	switch {
	case recognized:
		r.looksLike = "the format " + shape.Format.String() + ", but its records are truncated or from another log"
	case bytes.Contains(head, []byte("\nprotoPayload:\n")):
		r.looksLike = "gcloud's YAML; export it with gcloud logging read --format=json"
	case len(bytes.TrimSpace(head)) > 0:
		r.looksLike = envelope.Describe(head)
	}
	if r.Shape = refine(shape, recognized, head); r.Shape.Documents && r.Shape.Format != Structure {
		r.frame = frameOf(head)
	}
	if len(head) < headSize {
		return bytes.NewReader(head), nil
	}
	return io.MultiReader(bytes.NewReader(head), text), nil
}

// refine chooses an offline format if no known one fits.
func refine(shape envelope.Shape, recognized bool, head []byte) envelope.Shape {
	head = bytes.TrimSpace(head)
	first, _, _ := bytes.Cut(head, []byte{'\n'})
	plainLines, multiline := shape.Format == envelope.Plain && !shape.Documents, !isOneValue(first)
	if len(head) > 0 && (head[0] == '{' || head[0] == '[') && !envelope.StartsEvent(head) &&
		(!recognized || plainLines && multiline || shape.Format == envelope.CloudWatch && !eksStream.Match(head)) {
		found := false
		err := (&Walker{Found: func([]byte, string, string) { found = true }}).Bytes(head)
		documents := multiline && !errors.Is(err, envelope.ErrSyntax)
		if !recognized && (documents || !multiline || head[0] == '{') || found && (documents || !plainLines) {
			return envelope.Shape{Format: Structure, Documents: documents}
		}
	}
	for line := range bytes.Lines(head[:min(len(head), 64<<10)]) {
		if bare := undecorated(line); plainLines && len(bare) < len(bytes.TrimSpace(line)) && bytes.Contains(bare, []byte(envelope.EventStart)) {
			return envelope.Shape{Format: Text}
		}
	}
	return shape
}

// undecorated returns a line of the format Text as a plain one.
func undecorated(line []byte) []byte {
	if line = bytes.TrimSpace(line); bytes.IndexByte(line, '\x1b') >= 0 {
		line = colorCode.ReplaceAll(line, nil)
	}
	line = line[len(lokiLabels.Find(line[:min(len(line), 2<<10)])):]
	if end := bytes.LastIndexByte(line, '}') + 1; end > 0 && end < len(line) && line[end] == '\t' && bytes.IndexByte(line[end:], '"') < 0 {
		line = line[:end]
	}
	return line
}

func isOneValue(text []byte) bool {
	text = bytes.TrimSpace(text)
	length, _ := jsonscan.Skip(text)
	return length == len(text)
}

// A frame is the text around the records of an indented list. Between opener and closer, any run of them is a document.
type frame struct {
	opener, closer string
	next           []byte // how a line starts that starts a record; nested objects are indented further
}

var listStart = regexp.MustCompile(`^\s*(\{\s*("\w+"):)?\s*\[\r?\n([ \t]+\{)`)

func frameOf(head []byte) frame {
	switch m := listStart.FindSubmatch(head[:min(len(head), 256)]); {
	case m == nil:
		return frame{}
	case m[1] == nil:
		return frame{"[", "]", m[3]}
	default:
		return frame{"{" + string(m[2]) + ":[", "]}", m[3]}
	}
}

func (r *Result) divisible() bool {
	return len(r.Layers) == 0 && (!r.Shape.Documents || r.frame.next != nil)
}

// separates reports whether a section can start between a line, with its line break, and the text that follows.
func (r *Result) separates(line, following []byte) bool {
	switch r.Shape.Format {
	case envelope.CRI, envelope.Docker, envelope.Journald, envelope.Log, envelope.Message:
		if !r.Shape.Documents { // they split long lines; a short one that ends an event is no piece unless it is marked
			has := func(text string) bool { return bytes.Contains(line, []byte(text)) }
			return len(line) < 4<<10 && has("stageTimestamp") && !has(" P") && !has(`"P"`) && !has("stderr") && !has("line-max")
		}
		return false
	}
	return !r.Shape.Documents || bytes.HasSuffix(line, []byte("},\n")) && bytes.HasPrefix(following, r.frame.next)
}

// divide returns the offsets at which a file's sections start.
func (r *Result) divide(file *os.File, size, step int64) []int64 {
	starts, buffer := []int64{0}, make([]byte, 32<<10)
	for near := step; near < size; near = max(near, starts[len(starts)-1]) + step {
		n, _ := file.ReadAt(buffer, near) // an error recurs in the section
		_, rest, _ := bytes.Cut(buffer[:n], []byte{'\n'})
		for line := range bytes.Lines(rest) {
			if rest = rest[len(line):]; len(rest) > 0 && r.separates(line, rest) {
				starts = append(starts, near+int64(n-len(rest)))
				break
			}
		}
	}
	return starts
}
