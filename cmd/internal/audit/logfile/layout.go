package logfile

import (
	"bytes"
	"cmp"
	"errors"
	"io"
	"os"
	"regexp"
	"slices"
	"strings"

	"github.com/go-json-experiment/json/jsontext"

	"github.com/mintlog/mintlog/ingest/envelope"
	"github.com/mintlog/mintlog/ingest/textfile"
	"github.com/mintlog/mintlog/internal/jsonscan"
)

// Formats that only offline commands read.
const (
	// Structure is JSON of any layout that holds events.
	Structure envelope.Format = "structure"
	// Text is lines with an event between a prefix and a suffix.
	Text envelope.Format = "text"
	// Table is CSV, TSV or a Markdown table.
	Table envelope.Format = "table"
)

var (
	eksStream = regexp.MustCompile(`logStream(Name)?\\*":\s*\\*"(kube-|authenticator|cloud-controller)`)
	// indentedStart matches the first line of an indented document.
	indentedStart = regexp.MustCompile(`\n[{[]\r?\n`)
)

// detect sets the shape and returns the input's whole text, or nil if that must not be searched.
func (r *Result) detect(source io.Reader) (io.Reader, error) {
	text, err := textfile.NewReader(source)
	if err != nil {
		return nil, err
	}
	head, err := io.ReadAll(io.LimitReader(text, headSize))
	r.Layers, r.Err = text.Layers, err
	if r.looksLike, r.suspicion = describeUnsearched(head); r.looksLike != "" {
		r.Bytes, err = io.Copy(io.Discard, io.MultiReader(bytes.NewReader(head), text))
		return nil, err
	}
	shape, recognized := envelope.Detect(head)
	switch {
	case recognized:
		r.looksLike = "the format " + shape.Format.String() + ", but its records are truncated or from another log"
	case bytes.Contains(head, []byte("\nprotoPayload:\n")):
		r.looksLike = "gcloud's YAML; export it with gcloud logging read --format=json"
	case len(bytes.TrimSpace(head)) > 0:
		r.looksLike = envelope.Describe(head)
	}
	if r.table = detectTable(head); r.table != nil {
		r.Shape, r.looksLike = envelope.Shape{Format: Table}, "CSV or another table without audit events"
	} else if r.Shape = refine(shape, recognized, head); r.Shape.Documents && r.Shape.Format != Structure {
		r.frame = frameOf(head)
	}
	r.looksLike = strings.Replace(r.looksLike, "CSV; export the log as JSON", "CSV without a column for the event or its audit ID", 1)
	r.sample = bytes.Clone(head[:min(len(head), sampleSize)])
	r.logsLeases = bytes.Contains(head, []byte("/leases/"))
	if len(head) < headSize {
		return bytes.NewReader(head), nil
	}
	return io.MultiReader(bytes.NewReader(head), text), nil
}

// refine keeps a known format if it reads the first event as the record reader does, because it is faster, joins split
// lines and continues after a crash. Otherwise it chooses an offline format.
func refine(shape envelope.Shape, recognized bool, head []byte) envelope.Shape {
	head = bytes.TrimSpace(head)
	first, _, _ := bytes.Cut(head, []byte{'\n'})
	documents := hasDocuments(head)
	isJSON := documents || startsContainer(head) && jsonscan.IsOneValue(first)
	isTorn := envelope.StartsEvent(head) && !jsonscan.IsOneValue(first) && !shape.Documents
	plainLines := shape.Format == envelope.Plain && !shape.Documents
	switch {
	case hasColoredEvent(head):
		return envelope.Shape{Format: Text}
	case isJSON && !isTorn:
		if found := firstReading(head); !recognized || found != nil && !readsAlike(shape, head, found) {
			return envelope.Shape{Format: Structure, Documents: documents}
		}
		shape.Documents = shape.Documents || documents && jsonscan.IsOneValue(first)
	case (plainLines || hasSuffix(first)) && hasDecoratedEvent(head):
		return envelope.Shape{Format: Text}
	case !recognized && isObject(head) && !isTorn:
		return envelope.Shape{Format: Structure}
	}
	return shape
}

func hasColoredEvent(head []byte) bool {
	isColoredEvent := func(line []byte) bool { return hasColor(line) && eventTrace.Match(undecorated(line)) }
	return hasColor(head) && slices.ContainsFunc(bytes.Split(head, []byte{'\n'}), isColoredEvent)
}

// hasSuffix reports whether a line has text after its JSON.
func hasSuffix(line []byte) bool {
	length, _ := jsonscan.Skip(line)
	return startsContainer(line) && length > 0 && !startsContainer(bytes.TrimSpace(line[length:]))
}

func startsContainer(text []byte) bool { return len(text) > 0 && (text[0] == '{' || text[0] == '[') }

// firstReading returns the reading of the first record that has one, or that is refused.
func firstReading(head []byte) (first *reading) {
	var reader *recordReader
	reader = newRecordReader(func(r *reading) { first, reader.stop = cmp.Or(first, r), io.EOF })
	_ = reader.stream(newWindow(bytes.NewReader(head))) // the scan reports errors
	return first
}

// hasDocuments reports whether head is a sequence of objects and arrays that do not each have one whole line.
func hasDocuments(head []byte) bool {
	sample := head[:min(len(head), sampleSize)] // later damage must not leave documents to a reader of lines
	if at := indentedStart.FindIndex(head); at != nil && at[1] > len(sample) {
		sample = head[:at[1]]
	}
	decoder := jsontext.NewDecoder(bytes.NewBuffer(sample), jsontext.AllowDuplicateNames(true), jsontext.AllowInvalidUTF8(true))
	spansLines := false
	for {
		start := int(decoder.InputOffset())
		rest := bytes.TrimSpace(head[start:])
		if start == len(sample) || len(rest) == 0 {
			return spansLines
		}
		line, _, isFollowed := bytes.Cut(rest, []byte{'\n'})
		err := decoder.SkipValue()
		isCut := errors.Is(err, io.ErrUnexpectedEOF) || err == io.EOF
		if !startsContainer(rest) || err != nil && !isCut {
			return false
		}
		if spansLines = spansLines || !jsonscan.IsOneValue(line) && (isFollowed || start == 0); isCut {
			return spansLines
		}
	}
}

// readsAlike reports whether the first event of a known format is the given one.
func readsAlike(shape envelope.Shape, head []byte, found *reading) bool {
	var first []byte
	unwrapper := envelope.Unwrapper{Format: shape.Format, Event: func(text []byte) {
		if first == nil {
			first = bytes.Clone(text)
		}
	}}
	hasCells := false
	_ = envelope.NewSplitter(bytes.NewReader(head)).Each(func(r envelope.Record) error {
		hasCells = !isObject(r.Text)
		if _ = unwrapper.Record(r.Text); first != nil || hasCells { // the scan reports errors
			return io.EOF
		}
		return nil
	})
	// These formats know which records are of other logs.
	selectsRecords := slices.Contains([]envelope.Format{envelope.AKS, envelope.Journald, envelope.Docker}, shape.Format) ||
		shape.Format == envelope.CloudWatch && eksStream.Match(head)
	switch {
	case selectsRecords && found.form != rebuilt:
		return true
	case found.form == damaged:
		return first != nil || shape.Format != envelope.CloudWatch
	case found.form == incomplete:
		return envelope.StartsEvent(head) || shape.Format == envelope.GKE && first != nil
	}
	return !hasCells && bytes.Equal(first, found.text)
}

// hasDecoratedEvent reports whether the first line with an event is more than a simple prefix and the original event.
func hasDecoratedEvent(head []byte) bool {
	for line := range bytes.Lines(head) {
		if bytes.HasPrefix(line, []byte(insightsField)) || bytes.Contains(line[:envelope.PrefixLength(line)], []byte(finalStage)) {
			return true
		}
		if isIndentedString(line) || !mayHoldEvent(line) {
			continue
		}
		var found *reading
		line = bytes.TrimSpace(line)
		newRecordReader(func(r *reading) { found = r }).line(undecorated(line))
		if found != nil && found.form != damaged {
			return !bytes.Equal(found.text, line[envelope.PrefixLength(line):])
		}
	}
	return false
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

func (r *Result) isReadByRecord() bool {
	return r.Shape.Format == Structure || r.Shape.Format == Text || r.Shape.Format == Table
}

func (r *Result) divisible() bool {
	return len(r.Layers) == 0 && r.table == nil && (!r.Shape.Documents || r.frame.next != nil)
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

// divide returns the offsets at which a file's sections start, and its size.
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
	return append(starts, size)
}
