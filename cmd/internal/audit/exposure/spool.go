package exposure

import (
	"bufio"
	"encoding/gob"
	"errors"
	"fmt"
	"io"
	"os"
)

// A spool holds records in a temporary file until it is known which of them matter. Logs come in any order, and a pipe can
// be read only once.
type spool[T any] struct {
	records []T // that are not in the file
	file    *os.File
	encoder *gob.Encoder
	err     error
}

const spoolBatch = 2000 // records

func (s *spool[T]) add(record T) {
	if s.records = append(s.records, record); len(s.records) < spoolBatch {
		return
	}
	if s.file == nil && s.err == nil {
		if s.file, s.err = os.CreateTemp("", "mintlog-exposure-"); s.err == nil {
			_ = os.Remove(s.file.Name()) // Windows refuses while it is open
			s.encoder = gob.NewEncoder(s.file)
		}
	}
	if s.err == nil {
		s.err = s.encoder.Encode(s.records)
	}
	s.records = s.records[:0]
}

// each fails if a record was lost.
func (s *spool[T]) each(handle func(T)) error {
	if s.file != nil {
		decoder := gob.NewDecoder(bufio.NewReader(io.NewSectionReader(s.file, 0, 1<<62)))
		for s.err == nil {
			var batch []T
			err := decoder.Decode(&batch)
			if errors.Is(err, io.EOF) {
				break
			}
			s.err = err
			for _, record := range batch {
				handle(record)
			}
		}
	}
	if s.err != nil {
		return fmt.Errorf("a log of this size needs a temporary file; set TMPDIR to a writable directory: %w", s.err)
	}
	for _, record := range s.records {
		handle(record)
	}
	return nil
}

func (s *spool[T]) close() {
	if s.file != nil {
		_ = s.file.Close()
		_ = os.Remove(s.file.Name())
	}
}
