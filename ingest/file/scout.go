package file

import (
	"bytes"
	"context"
	"io"
	"io/fs"
	"math"
	"os"
	"time"

	"github.com/mintlog/mintlog/ingest"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
)

const (
	// unsure is how many events that came to nothing, or not to anything yet, are published while a scout is out: fewer take
	// no time.
	unsure = 16
	// scoutInterval is how far apart a scout's looks at the log's end are.
	scoutInterval = 20 * time.Millisecond
)

// A scout reads the log ahead of a follower that has much to publish, and publishes what succeeded: what clients can cause
// in any number must not delay anybody's name. It keeps no place and counts nothing, for the follower publishes all of it
// once more, and the stream tells the repetition.
type scout struct {
	path, source string
	publisher    ingest.Publisher

	files     []io.Reader // that the follower holds open, from where it is: those that come next
	last      fs.FileInfo // of the file behind which only the log at the path may come
	opened    *os.File    // the log at the path, if the follower did not hold it
	scanner   *ingest.Scanner
	extractor ingest.Extractor
	found     []event.Event // is not published
}

// scoutAhead has a scout out as long as much is to be published of what clients can cause in any number.
func (f *follower) scoutAhead(ctx context.Context) {
	waiting := 0
	for i := range f.batch {
		if !succeeded(&f.batch[i]) {
			waiting++
		} else if _, request := attribution.Request(&f.batch[i]); request {
			waiting-- // its RequestReceived is no sign of a flood: a scout would only publish an ordinary backlog twice
		}
	}
	switch {
	case waiting < unsure:
		f.recallScout()
	case f.recall == nil:
		s := &scout{path: f.path, source: f.source, publisher: f.tailer.options.Publisher}
		s.extractor = ingest.Extractor{Format: f.extractor.Format, Selection: ingest.Streamed, Event: s.take, Problem: func(ingest.Problem) {}}
		for _, of := range f.files {
			if !of.zipped {
				s.files, s.last = append(s.files, io.NewSectionReader(of.file, of.trail.offset, math.MaxInt64-of.trail.offset)), of.info
			}
		}
		if !s.next() {
			return
		}
		ctx, cancel := context.WithCancel(ctx)
		ended := make(chan struct{})
		f.recall = func() { cancel(); <-ended }
		go func() { defer close(ended); s.run(ctx) }()
	}
}

func (f *follower) recallScout() {
	if f.recall != nil {
		f.recall()
		f.recall = nil
	}
}

// run reads on until ctx is done. What cannot be read or published is left to the follower, who says so.
func (s *scout) run(ctx context.Context) {
	defer func() { _ = s.opened.Close() }()
	for ctx.Err() == nil {
		atEnd := s.scanner.ReadBlock(s.extract) != nil && !s.next()
		for len(s.found) > 0 && ctx.Err() == nil {
			if err := s.publisher.Publish(ctx, s.found); err == nil {
				s.found = nil
			} else {
				sleep(ctx, time.Second)
			}
		}
		if atEnd {
			sleep(ctx, scoutInterval)
		}
	}
}

// next turns to the file behind the one that was read, and reports false if there is none yet.
func (s *scout) next() bool {
	if len(s.files) > 0 {
		s.scanner, s.files = ingest.NewScanner(s.files[0], 0), s.files[1:]
		return true
	}
	file, err := os.Open(s.path)
	if err != nil {
		return false
	}
	info, err := file.Stat()
	if err != nil || s.last != nil && os.SameFile(info, s.last) {
		_ = file.Close()
		return false
	}
	_ = s.opened.Close()
	s.opened, s.last, s.scanner = file, info, ingest.NewScanner(file, 0)
	return true
}

// extract decodes only the lines that can be a success. Decoding a flood twice would keep the follower behind it.
func (s *scout) extract(block []byte, offset int64) {
	if !s.extractor.Format.IsPlain() { // an envelope can split an event into several lines
		s.extractor.Block(block, offset)
		return
	}
	for line := range bytes.Lines(block) {
		if bytes.Contains(line, successCode) {
			s.extractor.Block(line, offset)
		}
		offset += int64(len(line))
	}
}

// successCode is how kube-apiserver writes a status of 2xx. The follower finds any other spelling.
var successCode = []byte(`"code":2`)

func (s *scout) take(e event.Event) {
	if succeeded(&e) {
		e.Source = s.source
		s.found = append(s.found, e)
	}
}

func succeeded(e *event.Event) bool { return e.Eligible() && e.Outcome() == event.Succeeded }
