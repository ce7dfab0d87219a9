// Package logfile reads saved audit logs for the offline commands. It detects each file's compression, encoding and
// shape, and reads files, and sections of large files, in parallel.
//
// An unreadable line fails a search unless it shows that it is about something else. The absence of a word proves nothing
// about a line that was cut.
//
// Large logs are mapped into memory, because copying a file takes longer than searching it. Truncation during the search is
// reported. A search of a plain log takes longer than ripgrep, which only searches for words: it also decodes
// and folds the matches, checks each line for damage and time, and unmaps the file.
package logfile

import (
	"cmp"
	"context"
	"errors"
	"io"
	"os"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"golang.org/x/sync/errgroup"

	"github.com/mintlog/mintlog/cmd/internal/audit"
	"github.com/mintlog/mintlog/cmd/printable"
	"github.com/mintlog/mintlog/ingest"
	"github.com/mintlog/mintlog/ingest/envelope"
	"github.com/mintlog/mintlog/store/event"
)

const (
	headSize           = 1 << 20 // in which a file's shape is detected
	sampleSize         = 64 << 10
	defaultSectionSize = 4 << 20
	maxWorkers         = 12 // each maps a section into memory
	// gcBallast is allocated and never touched. Without it the heap is so small that the collector runs a dozen times in 0.1 s.
	gcBallast = 8 << 20
)

// Options say what Scan looks for. Event and Problem are called one at a time, in no particular order.
type Options struct {
	Stdin     io.Reader
	Selection *Selection
	Event     func(e event.Event, cluster string)
	Cluster   string // if set, events that the export assigns to another cluster are left out
	// Problem is optional. If it is set, each file is read from start to end, so that lines can be numbered.
	Problem  func(line int64, p ingest.Problem)
	Progress io.Writer // optional

	sectionSize int64
}

// Counts describe what was read.
type Counts struct {
	Bytes, Lines, Events int64
	// SecretEvents and SecretReads show whether the audit policy records any request for a Secret, and any get or list.
	SecretEvents, SecretReads bool
	Unreadable                int64  // lines or records
	Relevant                  int64  // the unreadable ones that could have held a selected event
	Cause                     string // of one of those
	NoLineBreak               bool   // at the end
	// Extent is that of the events. In a long log, times are sampled every 256 KiB.
	audit.Extent
}

// Add adds other counts.
func (c *Counts) Add(other Counts) {
	c.Bytes += other.Bytes
	c.Lines += other.Lines
	c.Events += other.Events
	c.SecretEvents, c.SecretReads = c.SecretEvents || other.SecretEvents, c.SecretReads || other.SecretReads
	c.Unreadable += other.Unreadable
	c.Relevant += other.Relevant
	c.Cause = cmp.Or(c.Cause, other.Cause)
	c.NoLineBreak = c.NoLineBreak || other.NoLineBreak
	c.Include(other.First)
	c.Include(other.Last)
}

// A Result is what one input held.
type Result struct {
	Input
	Counts
	Shape  envelope.Shape
	Layers []string // of textfile.Reader
	Err    error    // why it could not be read to its end

	looksLike string // empty for blank input
	frame     frame
	clusters  map[string]bool
	table     *dialect
	paging    paging
	signs
	sample     []byte    // the start of the text, until that has been read
	suspicion  suspicion // of a start in which no event was found
	logsLeases bool
}

// signs are what the records of an input show about it.
type signs struct {
	hasEntries    bool  // of Cloud Logging
	isAKSAudit    bool  // the table of Log Analytics
	isWindows1252 bool  // a table is not valid UTF-8
	hasUnread     bool  // a record without an event has encoded data or a request for Secrets
	lookalikes    int64 // refused records that share only the name of a field with events

	eventPlaces       places // where the record reader found events
	agentPlaces       places // where records without an event have a user agent
	hasUnquotedFields bool   // fields are exported as text in which a line break starts a record
	hasBrokenRow      bool   // a row has the wrong width, or the name of its object has a line break
}

func (s *signs) merge(other signs) {
	s.hasEntries, s.isAKSAudit = s.hasEntries || other.hasEntries, s.isAKSAudit || other.isAKSAudit
	s.isWindows1252, s.hasUnread = s.isWindows1252 || other.isWindows1252, s.hasUnread || other.hasUnread
	s.hasUnquotedFields, s.hasBrokenRow = s.hasUnquotedFields || other.hasUnquotedFields, s.hasBrokenRow || other.hasBrokenRow
	s.lookalikes += other.lookalikes
	s.eventPlaces.add(other.eventPlaces...)
	s.agentPlaces.add(other.agentPlaces...)
}

// unread says why the input may lack events although nothing in it is damaged, and what to do. Otherwise it returns "".
func (r *Result) unread() (cause, remedy string) {
	if shortfall := r.paging.shortfall(r.Events); shortfall != "" {
		return shortfall, "Export the whole result, in one file or in numbered files."
	}
	if r.isStrayLink {
		return "is a link to something that is not in the input", "Add its target, or leave the link out."
	}
	if r.hasUnread || r.suspicion == showsEvents && r.Events == 0 {
		return "may hold audit events in a form that was not read", "Export them as JSON or CSV, or leave the file out."
	}
	return "", ""
}

// Format names the input's shape, compression and encoding.
func (r *Result) Format() string {
	const shownPlaces = 3
	shape := r.Shape.String()
	shown := slices.Sorted(slices.Values(r.eventPlaces[:min(len(r.eventPlaces), shownPlaces)]))
	switch places := printable.Escape(strings.Join(shown, " and ")); r.Shape.Format {
	case Structure:
		shape = "events found by structure at " + places
	case Table:
		shape = "table with events at " + places
	}
	return strings.Join(append([]string{shape}, r.Layers...), ", ")
}

// NotAnAuditLog says what the input looks like, if it has text but no audit event. Otherwise it returns nil.
func (r *Result) NotAnAuditLog() error {
	if r.Events > 0 || r.looksLike == "" || r.Err != nil {
		return nil
	}
	return errors.New("no Kubernetes audit event found: the input looks like " + r.looksLike)
}

type scan struct {
	Options
	ctx         context.Context
	workers     errgroup.Group
	mu          sync.Mutex // serializes callbacks and guards the results
	read        atomic.Int64
	secretReads atomic.Bool // of any section
	total       int64       // 0 if an input has no known size
	filter      *filter
	results     []*Result
	members     int // of the archive that is being read
	report      func(format string, a ...any)
}

// Scan reads the inputs and returns a result for each, followed by those of its files if it is an archive. It fails only if ctx ends.
func Scan(ctx context.Context, inputs []Input, o Options) ([]*Result, error) {
	s := &scan{Options: o, ctx: ctx, total: totalSize(inputs), filter: newFilter(o.Selection)}
	defer runtime.KeepAlive(make([]byte, gcBallast))
	var stop func()
	s.report, stop = printable.Progress(cmp.Or(o.Progress, io.Discard))
	defer stop()
	s.workers.SetLimit(min(runtime.GOMAXPROCS(0), maxWorkers))
	done := make(chan struct{})
	go func() { // a read from a terminal or pipe cannot be interrupted
		defer close(done)
		for i := 0; i < len(inputs) && ctx.Err() == nil; i++ {
			r := s.newResult(inputs[i])
			if err := s.start(r); err != nil {
				r.Err = err
			}
		}
		_ = s.workers.Wait() // errors are in the results
	}()
	select {
	case <-done:
		joinPages(s.results)
		for _, r := range s.results {
			r.Err = cmp.Or(r.forgeable(), r.Err)
			if r.InDirectory && r.Events == 0 {
				r.Relevant -= r.lookalikes
			}
		}
		return s.results, ctx.Err()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

func (s *scan) newResult(input Input) *Result {
	r := &Result{Input: input, clusters: map[string]bool{}, paging: newPaging()}
	s.results = append(s.results, r)
	return r
}

func totalSize(inputs []Input) (total int64) {
	for _, input := range inputs {
		info, err := os.Stat(input.Path)
		if input.Path == Stdin || err != nil || !info.Mode().IsRegular() {
			return 0
		}
		total += info.Size()
	}
	return total
}

// start hands the sections of one input to the workers. The last to finish closes the file.
func (s *scan) start(r *Result) (err error) {
	if r.isStrayLink {
		return nil
	}
	var file *os.File // Close and Stat of a nil file fail harmlessly
	source := s.Stdin
	if r.Path != Stdin {
		if file, err = os.Open(r.Path); err != nil {
			return err
		}
		source = file
	}
	metered := &meter{source: source, scan: s}
	text, err := s.open(r, metered, file, 0)
	if text == nil {
		_ = file.Close()
		return err
	}
	var bounds []int64
	if info, err := file.Stat(); err == nil && info.Mode().IsRegular() && s.Problem == nil && r.divisible() {
		bounds = r.divide(file, info.Size(), cmp.Or(s.sectionSize, defaultSectionSize))
	}
	sections := max(len(bounds)-1, 1)
	if sections > 1 {
		s.read.Add(-metered.read)
	}
	var finished atomic.Int64
	for i := range sections {
		s.workers.Go(func() (err error) {
			part := newSection(s, r, i == 0, i == sections-1)
			if sections == 1 {
				err = part.readWhole(text)
			} else {
				err = part.readRange(file, bounds[i], bounds[i+1])
			}
			part.finish(err)
			if finished.Add(1) == int64(sections) {
				_ = file.Close()
			}
			return nil
		})
	}
	return nil
}

// A meter reports progress, and stops reading when the scan is cancelled.
type meter struct {
	source io.Reader
	scan   *scan
	read   int64
}

func (m *meter) Read(b []byte) (int, error) {
	if err := m.scan.ctx.Err(); err != nil {
		return 0, err
	}
	n, err := m.source.Read(b)
	m.read += int64(n)
	m.scan.advance(int64(n))
	return n, err
}

func (s *scan) advance(n int64) {
	switch read := s.read.Add(n); {
	case read>>20 == (read-n)>>20:
	case s.total >= read:
		s.report("read %d of %d MiB (%d%%)", read>>20, s.total>>20, 100*read/s.total)
	default:
		s.report("read %d MiB", read>>20)
	}
}
