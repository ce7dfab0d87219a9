package file

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"os"
	"slices"
	"syscall"

	"github.com/mintlog/mintlog/ingest"
	"github.com/mintlog/mintlog/ingest/envelope"
)

// A segment is one file of a log, held open: whatever becomes of its name, it can be read to its end.
type segment struct {
	file     *os.File
	info     fs.FileInfo // when it was opened
	rotated  string      // the name it was rotated to, without that of a compression; empty while it is the log itself
	zipped   bool
	afterGap bool // a file that came before it may be gone

	oversized func(offset, length int64, couldBeOurs bool)
	scanner   *ingest.Scanner // nil until its turn comes
	trail     *trail
	seen      int64 // the file's size on disk when it was last looked at
}

// open opens a rotated file, or the log itself.
func (f *follower) open(b backup) (*segment, error) {
	file, err := os.Open(b.path)
	if err != nil {
		return nil, err
	}
	info, err := file.Stat()
	if err != nil {
		return nil, errors.Join(err, file.Close())
	}
	return &segment{file: file, info: info, rotated: b.name, zipped: b.zipped(), trail: &trail{}, oversized: f.tellOversized}, nil
}

// start begins to read at the file's first byte or, if from is given, there, and reports false if the file is not the one
// in which that place was taken.
func (s *segment) start(from *place) (bool, error) {
	var source io.Reader = s.file
	if s.zipped {
		unzipped, err := gzip.NewReader(s.file)
		if err != nil {
			return false, &damagedError{err}
		}
		source = unzipped
	}
	if from != nil {
		trail, met, err := meet(*from, source)
		if err != nil && s.zipped {
			err = &damagedError{err}
		}
		if err != nil || !met {
			return false, err
		}
		s.trail = trail
	}
	s.scanner = ingest.NewScanner(source, s.trail.offset)
	s.scanner.Oversized = s.oversized
	return true, nil
}

// A damagedError is that of a compressed file which does not decompress: half written, or spoilt.
type damagedError struct{ err error }

func (e *damagedError) Error() string { return "decompressing: " + e.err.Error() }
func (e *damagedError) Unwrap() error { return e.err }

func isDamaged(err error) bool {
	var damaged *damagedError
	return errors.As(err, &damaged)
}

// read takes one chunk. At the file's end the error is io.EOF.
func (s *segment) read(found func(block []byte, offset int64)) error {
	if s.scanner == nil {
		if _, err := s.start(nil); err != nil {
			return err
		}
	}
	err := s.scanner.ReadBlock(found)
	s.trail.follow(s.scanner.Consumed(), s.scanner.Offset())
	if err != nil && !errors.Is(err, io.EOF) && s.zipped {
		return &damagedError{err}
	}
	return err
}

// cutOff reports whether what stands behind the last line break is no whole event.
func (s *segment) cutOff() bool {
	rest := bytes.TrimSpace(s.scanner.Partial())
	return !s.zipped && s.scanner.Pending() == int64(len(s.scanner.Partial())) && len(rest) > 0 && !json.Valid(rest[envelope.PrefixLength(rest):])
}

// finish takes what stands behind the last line break.
func (s *segment) finish(found func(block []byte, offset int64)) {
	s.scanner.FinishBlock(found)
	s.trail.follow(s.scanner.Consumed(), s.scanner.Offset())
}

// intact reports whether the file still has all that was read from it: it was not truncated, nor written anew.
func (s *segment) intact() (bool, error) {
	if s.zipped || s.scanner == nil {
		return true, nil
	}
	info, err := s.file.Stat()
	if err != nil || info.Size() < s.scanner.Offset()+s.scanner.Pending() {
		return false, err
	}
	if s.scanner.Pending() > int64(len(s.scanner.Partial())) {
		return s.stands(s.trail.tail, s.trail.offset)
	}
	return s.stands(slices.Concat(s.trail.tail, s.scanner.Partial()), s.scanner.Offset()+s.scanner.Pending())
}

// stands reports whether the file has these bytes before end.
func (s *segment) stands(bytesBefore []byte, end int64) (bool, error) {
	now := make([]byte, len(bytesBefore))
	_, err := s.file.ReadAt(now, end-int64(len(now)))
	if err != nil && !errors.Is(err, io.EOF) {
		return false, err
	}
	return bytes.Equal(now, bytesBefore), nil
}

// left is about how many bytes of the file on disk have not been read.
func (s *segment) left() int64 {
	info, err := s.file.Stat()
	if err != nil {
		return 0
	}
	s.seen = info.Size()
	done := s.trail.offset
	if s.zipped {
		if done, err = s.file.Seek(0, io.SeekCurrent); err != nil {
			return 0
		}
	}
	return max(0, s.seen-done)
}

// is reports whether the rotated file is this one, compressed perhaps since it was opened, and then learns its name.
func (s *segment) is(b backup) bool {
	if os.SameFile(s.info, b.info) || b.zipped() && (s.rotated == b.name || s.rotated == "" && s.deleted() && s.beginsLike(b)) {
		s.rotated = b.name
		return true
	}
	return false
}

// deleted reports whether the file has no name any more.
func (s *segment) deleted() bool {
	info, err := s.file.Stat()
	if err != nil {
		return false
	}
	stat, ok := info.Sys().(*syscall.Stat_t)
	return ok && stat.Nlink == 0
}

// beginsLike reports whether a compressed file begins as this one does.
func (s *segment) beginsLike(b backup) bool {
	start := make([]byte, fingerprintLength)
	n, _ := s.file.ReadAt(start, 0)
	file, err := os.Open(b.path)
	if err != nil {
		return false
	}
	defer file.Close()
	unzipped, err := gzip.NewReader(file)
	if err != nil {
		return false
	}
	if n == 0 { // of several that are empty it may be any
		_, err := unzipped.Read(make([]byte, 1))
		return errors.Is(err, io.EOF)
	}
	_, met, err := meet(place{Offset: int64(n), Tail: digestOf(start[:n])}, unzipped)
	return met && err == nil
}
