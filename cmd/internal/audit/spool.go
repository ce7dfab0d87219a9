package audit

import (
	"encoding/gob"
	"fmt"
	"io"
	"os"
)

// A Spool holds records in a temporary file until it is known which of them matter. Logs come in any order, and a pipe can
// be read only once.
type Spool[T any] struct {
	err     error // of writing the file; from then on, records stay in memory
	records []T   // that are not in the file
	batches int   // in the file
	file    *os.File
	encoder *gob.Encoder
}

const spoolBatch = 2000 // records

func (s *Spool[T]) Add(record T) {
	if s.records = append(s.records, record); len(s.records) < spoolBatch || s.err != nil {
		return
	}
	if s.file == nil {
		if s.file, s.err = os.CreateTemp("", "mintlog-requests-"); s.err != nil {
			return
		}
		_ = os.Remove(s.file.Name()) // Windows refuses while it is open
		s.encoder = gob.NewEncoder(s.file)
	}
	if s.err = s.encoder.Encode(s.records); s.err == nil {
		s.records, s.batches = s.records[:0], s.batches+1
	}
}

// Each can be called more than once.
func (s *Spool[T]) Each(handle func(T)) error {
	decoder := gob.NewDecoder(io.NewSectionReader(s.file, 0, 1<<62))
	for range s.batches {
		var batch []T
		if err := decoder.Decode(&batch); err != nil {
			return fmt.Errorf("read requests from a temporary file: %w", err)
		}
		for _, record := range batch {
			handle(record)
		}
	}
	for _, record := range s.records {
		handle(record)
	}
	return nil
}

func (s *Spool[T]) Close() {
	if s.file != nil {
		_ = s.file.Close()
		_ = os.Remove(s.file.Name())
	}
}
