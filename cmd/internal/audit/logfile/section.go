package logfile

import (
	"bytes"
	"cmp"
	"errors"
	"io"
	"maps"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/mintlog/mintlog/ingest"
	"github.com/mintlog/mintlog/ingest/envelope"
	"github.com/mintlog/mintlog/internal/jsonscan"
	"github.com/mintlog/mintlog/store/event"
)

// Partial is the reason of a last line that has no line break and is not a whole event.
const Partial = "partial"

// A section is a file, or a range of its records, that one worker reads.
type section struct {
	Counts
	*filter
	scan        *scan
	result      *Result // its shape is constant; the rest needs scan.mu
	first       bool    // of its file
	extractor   ingest.Extractor
	walker      Walker
	noLineBreak bool

	text     []byte // of the event that is being decoded
	cluster  string // of the record that is being read
	clusters bool   // a record has named one
	place    string // where the walker last found an event
}

func newSection(s *scan, r *Result, first bool) *section {
	c := &section{scan: s, filter: s.filter, result: r, first: first}
	c.walker.Found = c.found
	c.extractor = ingest.Extractor{
		Format: r.Shape.Format, Selection: ingest.NewSelection(c.match, c.skip, c.isHarmless), Event: c.event, Problem: c.problem,
		Unwrapped: func(text []byte) { c.note(envelope.EventTime(text)) },
	}
	if r.Shape.Format == Structure || r.Shape.Format == Text {
		c.extractor.Format = envelope.Plain
	}
	return c
}

func (c *section) read(source io.Reader) error {
	switch shape := c.result.Shape; {
	case !shape.Documents:
		return c.readLines(source)
	case shape.Format == Structure:
		return c.walkDocuments(source)
	}
	return c.readDocuments(source)
}

// readRange reads a section that Result.divide chose. Copying a file takes longer than searching it, so it is mapped,
// except for its end, which may be incomplete.
func (c *section) readRange(file *os.File, start, end int64, last bool) error {
	framed := func(source io.Reader) error {
		opener, closer := c.result.frame.opener, c.result.frame.closer
		if c.first {
			opener = ""
		}
		if last {
			closer = ""
		}
		return c.read(io.MultiReader(strings.NewReader(opener), source, strings.NewReader(closer)))
	}
	if c.result.Shape.Documents && !last { // the next section's comma
		c.Lines, end = 1, end-int64(len(",\n"))
	}
	if !last && end-start <= 2*defaultSectionSize && c.scan.ctx.Err() == nil {
		mapped, err := withMapped(file, start, end, func(text []byte) error {
			defer c.scan.advance(end - start)
			if c.result.Shape.Documents {
				return framed(c.thin(text))
			}
			c.block(text, 0)
			c.Bytes = end - start
			return nil
		})
		if mapped {
			return err
		}
	}
	return framed(&meter{source: io.NewSectionReader(file, start, end-start), scan: c.scan})
}

// thin removes the records that need not be decoded from a part of an indented list, each with its comma. It finds them by
// their lines, which is several times as fast as the Splitter.
func (c *section) thin(text []byte) io.Reader {
	next := c.result.frame.next
	closing := slices.Concat(next[:len(next)-1], []byte("},"))
	var kept []byte
	copied, start, lines, hit := 0, -1, int64(0), -1
	for at, end := 0, 0; c.words != nil; at = end + 1 {
		if end = at + bytes.IndexByte(text[at:], '\n'); end < at {
			break
		}
		if lines++; end-at == len(next) && bytes.Equal(text[at:end], next) {
			start, lines = at, 1
		} else if start >= 0 && bytes.Equal(text[at:end], closing) {
			if hit < start {
				hit = start + c.words.Index(text[start:])
			}
			record := text[start:end]
			if !c.clusters && c.timed(int64(start), int64(end)) {
				c.enter(clusterOf(record))
			}
			if !c.timed(int64(start), int64(end)) && (hit >= end || c.narrowedOut(record)) && c.isIntactRecord(record) {
				kept, copied, c.Lines = append(kept, text[copied:start]...), end+1, c.Lines+lines
				c.pass(record)
			}
			start = -1
		}
	}
	return io.MultiReader(bytes.NewReader(kept), bytes.NewReader(text[copied:]))
}

// timed reports whether a range of a section is a sample, whose time is needed. At the start of a file, every range is.
func (c *section) timed(start, end int64) bool {
	return start == 0 || c.first && start <= headSize || start/ingest.DefaultChunk != (end+1)/ingest.DefaultChunk
}

func (c *section) finish() {
	c.extractor.Finish()
	c.Lines, c.Events = c.Lines+c.extractor.Lines, c.extractor.Events
	if c.walker.Flattened > c.Events {
		c.problem(ingest.Problem{Reason: ingest.Incomplete, Detail: "events were flattened into fields; export the original lines", Relevant: true})
	}
}

func (c *section) readLines(source io.Reader) (err error) {
	scanner := ingest.NewScanner(source, 0)
	scanner.Oversized = func(offset, length int64, _ bool) {
		c.extractor.Lines++
		c.problem(ingest.Problem{Offset: offset, Lost: int(length - 1), Reason: ingest.Oversized, Detail: envelope.ErrTooLarge.Error(), Relevant: true})
	}
	for err == nil {
		err = scanner.ReadBlock(c.block)
	}
	c.noLineBreak = scanner.Pending() > 0
	scanner.FinishBlock(c.block)
	if c.Bytes = scanner.Offset(); err == io.EOF {
		return nil
	}
	return err
}

// block searches whole lines for the words once, and only counts the intact lines that have none. It takes the times of
// samples, and of its last line.
func (c *section) block(block []byte, offset int64) {
	for start, end, hit := 0, 0, -1; start < len(block); start = end + 1 {
		if end = start + bytes.IndexByte(block[start:], '\n'); end < start { // the file changed
			end = len(block)
		}
		line := block[start:end]
		if end > start && block[end-1] == '\r' {
			line = block[start : end-1]
		}
		timed := end >= len(block)-1 || c.timed(offset+int64(start), offset+int64(end))
		skippable := !timed && c.words != nil
		if skippable && hit < start {
			hit = start + c.words.Index(block[start:])
		}
		if skippable && (hit >= end || c.narrowedOut(line)) && c.isIntactLine(line) {
			c.extractor.Lines++
			c.pass(line)
		} else {
			c.line(block[start:end], offset+int64(start), timed)
		}
	}
}

func (c *section) isIntactLine(line []byte) bool {
	if c.result.Shape.Format != envelope.Plain {
		return c.isIntactRecord(line) && isOneValue(line)
	}
	return isIntact(line) || c.result.Shape.Prefixed && isIntact(line[envelope.PrefixLength(line):])
}

// isIntactRecord is false for the formats that split long lines: their records must be joined first.
func (c *section) isIntactRecord(record []byte) bool {
	switch format := c.result.Shape.Format; format {
	case envelope.CloudWatch, envelope.AKS, envelope.GKE, Structure:
		return wrapsIntact(format, record)
	case envelope.Plain:
		return isIntact(record)
	}
	return false
}

// narrowedOut applies Selection.Also, once the events of other Secrets have shown what the audit policy records.
func (c *section) narrowedOut(text []byte) bool {
	return c.also != nil && c.scan.secretReads.Load() && !c.also.Contains(text) &&
		(!c.alsoAfterVerb || bytes.Count(text, []byte("auditID")) == 1 && bytes.Contains(text, []byte("stageTimestamp")))
}

// pass counts a record that need not be decoded.
func (c *section) pass(record []byte) {
	if c.extractor.Events++; c.clusters {
		c.enter(clusterOf(record))
	}
}

func (c *section) line(line []byte, offset int64, timed bool) {
	format := c.result.Shape.Format
	if format == Structure && len(line) <= envelope.MaxRecord && isOneValue(line) {
		if c.extractor.Lines++; c.walker.Bytes(line) != nil {
			c.problem(ingest.Problem{Text: line, Offset: offset, Lost: len(line), Reason: ingest.Malformed, Mismatch: true})
		}
		return
	}
	if format == Text {
		line = undecorated(line)
	}
	if c.cluster = ""; timed || c.clusters {
		c.enter(clusterOf(line))
	}
	if len(line) == 0 {
		c.extractor.Lines++
	}
	if c.extractor.Block(line, offset); timed && envelope.StartsEvent(line) {
		c.note(envelope.EventTime(line))
	}
}

// found takes what the walker found. Only a line with a prefix goes to the line reader, which would look for events in the
// rest of a truncated one.
func (c *section) found(text []byte, place, cluster string) {
	const mostPlaces = 3
	c.enter(cluster)
	before := c.extractor.Events
	if envelope.PrefixLength(text) > 0 && bytes.IndexByte(text, '\n') < 0 {
		c.extractor.Lines--
		c.extractor.Block(text, 0)
	} else {
		c.extractor.Record(envelope.Record{Text: text})
	}
	if c.extractor.Events > before && place != c.place {
		c.scan.mu.Lock()
		defer c.scan.mu.Unlock()
		if c.place = place; len(c.result.places) < mostPlaces && !slices.Contains(c.result.places, place) {
			c.result.places = append(c.result.places, place)
		}
	}
}

// A lineCounter counts the bytes and lines of a section as they are written to it.
type lineCounter struct{ *section }

func (c lineCounter) Write(b []byte) (int, error) {
	c.Bytes, c.extractor.Lines = c.Bytes+int64(len(b)), c.extractor.Lines+int64(bytes.Count(b, []byte{'\n'}))
	return len(b), nil
}

func (c *section) walkDocuments(source io.Reader) error {
	source = io.TeeReader(source, lineCounter{c})
	err := c.walker.Stream(source)
	if slices.Contains([]error{envelope.ErrSyntax, envelope.ErrTruncated, envelope.ErrTooLarge, ErrTooDeep}, err) {
		c.problem(ingest.Problem{Reason: ingest.Malformed, Detail: err.Error() + "; the rest of the input was not read", Relevant: true})
		_, err = io.Copy(io.Discard, source)
	}
	c.extractor.Lines = max(c.extractor.Lines, 1)
	return err
}

// readDocuments cannot continue after a syntax error, where nothing tells an event from a request body.
func (c *section) readDocuments(source io.Reader) error {
	splitter := envelope.NewSplitter(source)
	var passed []byte // the last record, if it was not decoded: its time may end the log
	var timed int64   // offset of the last record that was
	err := splitter.Each(func(r envelope.Record) error {
		sampled := c.extractor.Events > 0 && (!c.first || r.Offset > headSize) && r.Offset < timed+ingest.DefaultChunk
		if passed = passed[:0]; sampled && (!c.mentions(r.Text) || c.narrowedOut(r.Text)) && c.isIntactRecord(r.Text) {
			passed = append(passed, r.Text...)
			c.pass(r.Text)
			return nil
		}
		timed, c.extractor.Lines = r.Offset, splitter.Lines()+1
		if c.cluster = ""; !sampled || c.clusters {
			c.enter(clusterOf(r.Text))
		}
		c.extractor.Record(r)
		return nil
	})
	if len(passed) > 0 {
		c.extractor.Events--
		c.extractor.Record(envelope.Record{Text: passed})
	}
	c.Bytes, c.extractor.Lines = splitter.Offset(), max(c.extractor.Lines, splitter.Lines())
	p := ingest.Problem{Offset: c.Bytes, Reason: ingest.Malformed, Relevant: true}
	if errors.Is(err, envelope.ErrTooLarge) {
		p.Reason = ingest.Oversized
	} else if !errors.Is(err, envelope.ErrSyntax) {
		return err
	}
	p.Detail = err.Error() + "; the rest of the input was not read"
	rest, err := io.Copy(io.Discard, splitter.Rest())
	p.Lost, c.Bytes, c.extractor.Lines = int(rest), c.Bytes+rest, splitter.Lines()+1
	c.problem(p)
	return err
}

// enter sets the cluster of the events that follow.
func (c *section) enter(cluster string) {
	if cluster != "" && cluster != c.cluster {
		c.scan.mu.Lock()
		defer c.scan.mu.Unlock()
		c.clusters, c.result.clusters[cluster] = true, true
	}
	c.cluster = cluster
}

// wanted applies --cluster. An event without a cluster belongs to any.
func (c *section) wanted() bool {
	return c.scan.Cluster == "" || c.cluster == "" || isCluster(c.cluster, c.scan.Cluster)
}

func (c *section) note(t time.Time) {
	if c.wanted() {
		c.cover(t)
	}
}

func (c *section) skip(text []byte) bool {
	c.text = text
	return (!c.mentions(text) || c.narrowedOut(text)) && (isIntact(text) || isOneValue(text))
}

func (c *section) event(e event.Event) {
	if !c.wanted() {
		return
	}
	c.cover(e.StageTimestamp)
	if o := e.ObjectRef; o != nil && o.Resource == "secrets" && o.APIGroup == "" {
		if c.SecretEvents = true; !c.SecretReads && (e.Verb == "get" || e.Verb == "list") { // some logs have only watches
			c.SecretReads = true
			c.scan.secretReads.Store(true)
		}
	}
	if strings.HasPrefix(e.Verb, "delete") && bytes.Contains(jsonscan.Get(jsonscan.Get(c.text, "requestObject"), "dryRun"), []byte(`"All"`)) {
		annotations := map[string]string{event.DryRunAnnotation: "true"}
		maps.Copy(annotations, e.Annotations)
		e.Annotations = annotations
	}
	c.scan.mu.Lock()
	defer c.scan.mu.Unlock()
	c.scan.Event(e, c.cluster)
}

func (c *section) problem(p ingest.Problem) {
	if c.Unreadable++; c.mayHide(p) {
		c.Relevant++
		c.Cause = cmp.Or(c.Cause, p.Detail, p.Reason)
	}
	if c.scan.Problem == nil {
		return
	}
	if c.noLineBreak && p.Reason == ingest.Malformed {
		p.Reason, p.Detail = Partial, "the last line has no line break and is not a whole event"
	}
	c.scan.mu.Lock()
	defer c.scan.mu.Unlock()
	c.scan.Problem(c.extractor.Lines, p)
}
