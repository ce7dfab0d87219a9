package logfile

import (
	"bytes"
	"cmp"
	"errors"
	"io"
	"maps"
	"math"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/klauspost/readahead"

	"github.com/mintlog/mintlog/cmd/internal/audit"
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
	first, last bool    // of its file
	extractor   ingest.Extractor
	records     *recordReader
	lineNumber  int64  // of the record that is being read, not counting the lines that thin removed
	lastSkipped []byte // of the records of a stream

	text     []byte          // of the event that is being decoded
	cluster  string          // of the record that is being read
	clusters map[string]bool // that its records have named

	hasOriginals bool // among the readings
	holdsLines   bool // a row of a table has had an original line, which a store may cut before it shows what it is about

	requiredCells int // in a row of a table

	undelivered []audit.Request
}

// eventsPerDelivery spares the workers from competing for the scan's lock at every event.
const eventsPerDelivery = 32

func newSection(s *scan, r *Result, first, last bool) *section {
	c := &section{scan: s, filter: s.filter, result: r, first: first, last: last, clusters: map[string]bool{}}
	c.records = newRecordReader(c.found)
	needsAttention := func(e *event.Event) bool { return lostField(e) != "" || c.Match(e) }
	c.extractor = ingest.Extractor{
		Format: r.Shape.Format, Selection: ingest.NewSelection(needsAttention, c.skip, c.isHarmless), Event: c.event, Problem: c.problem,
		Unwrapped: func(text []byte) { c.note(envelope.EventTime(text)) },
	}
	if r.isReadByRecord() {
		c.extractor.Format = envelope.Plain
	}
	return c
}

func (c *section) read(source io.Reader) error {
	switch shape := c.result.Shape; {
	case shape.Format == Table:
		return c.readTable(source)
	case !shape.Documents:
		return c.readLines(source)
	case shape.Format == Structure:
		return c.readStream(source, c.readStructure)
	}
	return c.readStream(source, c.readDocuments)
}

// readWhole reads an input that is not divided. If it is long, another core decompresses it meanwhile.
func (c *section) readWhole(text io.Reader) error {
	if _, isInMemory := text.(*bytes.Reader); isInMemory || len(c.result.Layers) == 0 {
		return c.read(text)
	}
	ahead := readahead.NewReader(text)
	return cmp.Or(c.read(ahead), ahead.Close())
}

// readRange reads a section that Result.divide chose. Copying a file takes longer than searching it, so it is mapped,
// except for its end, which may be incomplete.
func (c *section) readRange(file *os.File, start, end int64) error {
	framed := func(source io.Reader) error {
		opener, closer := c.result.frame.opener, c.result.frame.closer
		if c.first {
			opener = ""
		}
		if c.last {
			closer = ""
		}
		return c.read(io.MultiReader(strings.NewReader(opener), source, strings.NewReader(closer)))
	}
	if c.result.Shape.Documents && !c.last { // the next section's comma
		c.Lines, end = 1, end-int64(len(",\n"))
	}
	if !c.last && end-start <= 2*defaultSectionSize && c.scan.ctx.Err() == nil {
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
	var kept []io.Reader
	copied, start, lines := 0, -1, int64(0)
	for at, end := 0, 0; c.words != nil; at = end + 1 {
		if end = at + bytes.IndexByte(text[at:], '\n'); end < at {
			break
		}
		if lines++; end-at == len(next) && bytes.Equal(text[at:end], next) {
			start, lines = at, 1
		} else if start >= 0 && bytes.Equal(text[at:end], closing) {
			if record := text[start:end]; c.timed(int64(start), int64(end)) {
				c.enter(clusterOf(record))
			} else if c.skipRecord(record) {
				if start > copied {
					kept = append(kept, bytes.NewReader(text[copied:start]))
				}
				copied, c.Lines = end+1, c.Lines+lines
			}
			start = -1
		}
	}
	return io.MultiReader(append(kept, bytes.NewReader(text[copied:]))...)
}

// timed reports whether a range of a section is a sample, whose time is needed. At the start of a file, every range is.
func (c *section) timed(start, end int64) bool {
	return start == 0 || c.first && start <= headSize || start/ingest.DefaultChunk != (end+1)/ingest.DefaultChunk
}

// finish adds the section to its result.
func (c *section) finish(err error) {
	c.extractor.Finish()
	c.deliver()
	c.Lines, c.Events = c.Lines+c.lineNumber, c.extractor.Events
	c.scan.mu.Lock()
	defer c.scan.mu.Unlock()
	r := c.result
	r.Err = cmp.Or(r.Err, err)
	r.Add(c.Counts)
	r.paging.add(c.records.paging, c.last)
	r.merge(c.records.signs)
	maps.Copy(r.clusters, c.clusters)
	if c.first {
		if c.Events == 0 {
			r.suspicion = suspicionOf(r.sample)
		}
		r.sample = nil
	}
}

func (c *section) readLines(source io.Reader) (err error) {
	scanner := ingest.NewScanner(source, 0)
	if c.result.Shape.Format == Structure {
		scanner.MaxLine = envelope.MaxRecord
	}
	scanner.Oversized = func(offset, length int64, _ bool) {
		c.lineNumber++
		c.problem(ingest.Problem{Offset: offset, Lost: int(length - 1), Reason: ingest.Oversized, Detail: envelope.ErrTooLarge.Error(), Relevant: true})
	}
	for err == nil {
		err = scanner.ReadBlock(c.block)
	}
	c.NoLineBreak = scanner.Pending() > 0
	scanner.FinishBlock(c.block)
	c.Bytes = scanner.Offset()
	return unlessEOF(err)
}

func unlessEOF(err error) error {
	if err == io.EOF {
		return nil
	}
	return err
}

// block reads whole lines. It takes the times of samples, and of its last line.
func (c *section) block(block []byte, offset int64) {
	for len(block) > 0 {
		line, rest, _ := bytes.Cut(block, []byte("\n"))
		end := offset + int64(len(line))
		timed := len(rest) == 0 || c.timed(offset, end)
		if c.lineNumber++; timed || !c.skipRecord(bytes.TrimRight(line, "\r")) {
			c.line(line, offset, timed)
		}
		block, offset = rest, end+1
	}
}

// skipRecord counts a line, row or document that shows that its event is not selected, and reports whether it did.
func (c *section) skipRecord(record []byte) bool {
	if c.mayBeSelected(record) || !c.isIntactRecord(record) {
		return false
	}
	if c.result.Shape.Format == Text {
		c.records.textLine(record)
	}
	if c.extractor.Events++; len(c.clusters) > 0 {
		c.enter(clusterOf(record))
	}
	return true
}

func (c *section) mayBeSelected(text []byte) bool { return c.mentions(text) && !c.narrowedOut(text) }

// isIntactRecord is false for the formats that split long lines: their records must be joined first.
func (c *section) isIntactRecord(record []byte) bool {
	switch shape := &c.result.Shape; shape.Format {
	case envelope.Plain:
		return isIntact(record) || shape.Prefixed && isIntact(record[envelope.PrefixLength(record):])
	case envelope.CloudWatch, envelope.AKS, envelope.GKE, Structure:
		return wrapsIntact(shape.Format, record) && (shape.Documents || jsonscan.IsOneValue(record))
	case Text:
		return !hasColor(record) && wrapsIntact(Text, record) // a color code can split a word
	case Table:
		return c.isIntactRow(record)
	}
	return false
}

var timeMember = newSet([]string{"stageTimestamp"}, "")

// narrowedOut applies Selection.Also, once the events of other Secrets have shown what the audit policy records.
func (c *section) narrowedOut(text []byte) bool {
	also := c.also
	if c.result.isReadByRecord() || c.result.Shape.Format == envelope.GKE {
		also = c.bareAlso
	}
	if also == nil || !c.scan.secretReads.Load() || also.Contains(text) {
		return false
	}
	return !c.AlsoAfterVerb || bytes.Count(text, []byte("auditID")) == 1 && timeMember.Contains(text)
}

func (c *section) line(line []byte, offset int64, timed bool) {
	format := c.result.Shape.Format
	if format == Structure && startsContainer(bytes.TrimSpace(line)) && jsonscan.IsOneValue(line) {
		c.records.record(bytes.TrimSpace(line), origin{})
		return
	}
	if format == Text && !isIndentedString(line) {
		line = undecorated(line)
		c.records.textLine(line)
		isOtherField := bytes.HasPrefix(line, []byte(insightsField)) && !bytes.HasPrefix(line, []byte(insightsMessage))
		if isOtherField && !bytes.HasPrefix(line, []byte(insightsField+"@")) { // those with @ are the store's own
			c.records.hasUnquotedFields = true
		}
		if isOtherField || c.records.line(line) {
			return
		}
	}
	if timed || len(c.clusters) > 0 {
		c.enter(clusterOf(line))
	}
	if c.extractor.Block(line, offset); timed && envelope.StartsEvent(line) {
		c.note(envelope.EventTime(line))
	}
}

// found takes a reading of the record reader.
func (c *section) found(r *reading) {
	if r.err != nil {
		c.refused(r.err)
		return
	}
	c.enter(r.cluster)
	c.hasOriginals = c.hasOriginals || r.form == original
	isAKSColumn := func(m member) bool { return strings.HasSuffix(m.name.folded, "stagereceivedtime") }
	c.records.merge(signs{hasEntries: r.isEntry, isAKSAudit: slices.ContainsFunc(r.members, isAKSColumn)})
	before := c.extractor.Events
	switch {
	case r.form != damaged:
		c.extractor.Record(envelope.Record{Text: r.text})
	case envelope.StartsEvent(r.text) && r.place == "": // a line of a log, in which the next event can follow a crash
		c.extractor.Block(r.text, 0)
	case c.isHarmless(r.text[envelope.PrefixLength(r.text):]):
		c.extractor.Events++
	default:
		c.problem(ingest.Problem{Text: r.text, Lost: len(r.text), Reason: ingest.Malformed, Detail: "the event is truncated, or inside other text", Relevant: true})
	}
	if c.extractor.Events > before {
		c.records.eventPlaces.add(r.path())
	}
}

func (c *section) refused(err error) {
	c.problem(ingest.Problem{Reason: ingest.Incomplete, Detail: err.Error(), Relevant: true})
}

// readStream reads records that can span lines. It cannot continue after an error of syntax or quoting, where nothing tells a
// record from a client's text.
func (c *section) readStream(source io.Reader, read func(*jsonscan.Window) error) error {
	in := newWindow(source)
	err := read(in)
	if c.lastSkipped != nil { // its time may end the log
		c.extractor.Events--
		err = cmp.Or(err, c.decode(envelope.Record{Text: c.lastSkipped}))
	}
	if err != nil && err != in.Err {
		p := ingest.Problem{Offset: in.Offset(), Reason: ingest.Malformed, Detail: err.Error() + "; the rest of the input was not read", Relevant: true}
		if errors.Is(err, envelope.ErrTooLarge) {
			p.Reason = ingest.Oversized
		}
		c.lineNumber = in.Lines() + 1
		in.Discard(math.MaxInt)
		p.Lost = int(in.Offset() - p.Offset)
		c.problem(p)
	}
	c.Bytes, c.lineNumber = in.Offset(), max(c.lineNumber, in.Lines(), 1)
	return unlessEOF(in.Err)
}

func (c *section) readStructure(in *jsonscan.Window) error {
	c.records.found = func(r *reading) { // the record reader knows no lines
		c.lineNumber = in.Lines() + 1
		c.found(r)
	}
	return c.records.stream(in)
}

func (c *section) readDocuments(in *jsonscan.Window) error {
	endPage := func(emptied []byte) { c.records.page(emptied, false) }
	splitter := jsonscan.Splitter{In: in, BeginPage: func() { c.records.hasToken = false }, EndPage: endPage, Record: func(int) error {
		c.records.rows++
		return c.readConsumed(in)
	}}
	return splitter.Split()
}

// readConsumed decodes or skips the row or document that a window has consumed.
func (c *section) readConsumed(in *jsonscan.Window) error {
	record, previousEnd := envelope.Record{Text: in.Consumed(), Offset: in.Offset()}, c.Bytes
	c.Bytes = record.Offset + int64(len(record.Text))
	if c.timed(previousEnd, c.Bytes) || !c.skipRecord(record.Text) {
		c.lineNumber = in.Lines() + 1
		return c.decode(record)
	}
	c.lastSkipped = append(c.lastSkipped[:0], record.Text...)
	return nil
}

func (c *section) decode(record envelope.Record) error {
	if c.result.Shape.Format == Table {
		return c.row(record.Text)
	}
	c.enter(clusterOf(record.Text))
	c.extractor.Record(record)
	return nil
}

// enter sets the cluster of the events that follow.
func (c *section) enter(cluster string) {
	if c.cluster = cluster; cluster != "" {
		c.clusters[cluster] = true
	}
}

// wanted applies --cluster. An event without a cluster belongs to any.
func (c *section) wanted() bool {
	return c.scan.Cluster == "" || c.cluster == "" || isCluster(c.cluster, c.scan.Cluster)
}

func (c *section) note(t time.Time) {
	if c.wanted() {
		c.Include(t)
	}
}

func (c *section) skip(text []byte) bool {
	c.text = text
	return !c.mayBeSelected(text) && (isIntact(text) || jsonscan.IsOneValue(text))
}

func (c *section) event(e event.Event) {
	if !c.wanted() {
		return
	}
	if name := lostField(&e); name != "" {
		c.refused(errors.New("an event has no " + name))
		return
	}
	c.Include(e.StageTimestamp)
	c.SecretEvents = c.SecretEvents || audit.IsSecretRequest(&e)
	if !c.SecretReads && audit.IsGetOrListOfSecrets(&e) { // some logs have only watches
		c.SecretReads = true
		c.scan.secretReads.Store(true)
	}
	if strings.HasPrefix(e.Verb, "delete") && hasDryRunOption(jsonscan.Get(c.text, "requestObject")) {
		annotations := map[string]string{event.DryRunAnnotation: "true"}
		maps.Copy(annotations, e.Annotations)
		e.Annotations = annotations
	}
	audit.MarkMetadataPatch(&e, c.text)
	if c.undelivered = append(c.undelivered, audit.Request{Event: e, Cluster: c.cluster}); len(c.undelivered) >= eventsPerDelivery {
		c.deliver()
	}
}

func (c *section) deliver() {
	c.scan.mu.Lock()
	defer c.scan.mu.Unlock()
	for i := range c.undelivered {
		c.scan.Event(c.undelivered[i].Event, c.undelivered[i].Cluster)
	}
	c.undelivered = c.undelivered[:0]
}

func (c *section) problem(p ingest.Problem) {
	if isUserAgent(p.Text) {
		c.records.agentPlaces.add(origin{}.path())
	}
	isRelevant := c.mayHide(p)
	if c.Unreadable++; isRelevant {
		c.Relevant++
		c.Cause = cmp.Or(c.Cause, p.Detail, p.Reason)
	}
	mayBeOtherFile := c.result.InDirectory && c.extractor.Events == 0 && !isRelevant
	if c.scan.Problem == nil || mayBeOtherFile {
		return
	}
	if c.NoLineBreak && p.Reason == ingest.Malformed {
		p.Reason, p.Detail = Partial, "the last line has no line break and is not a whole event"
	}
	c.scan.mu.Lock()
	defer c.scan.mu.Unlock()
	c.scan.Problem(c.lineNumber, p)
}
