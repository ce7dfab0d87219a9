package logfile

// Tar and zip archives, which are read like directories and never extracted.

import (
	"archive/tar"
	"archive/zip"
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/zstd"
)

const (
	maxArchiveDepth   = 3
	maxArchiveMembers = 100_000  // including those of nested archives
	memberPathLength  = 256      // a longer path counts as several members, because each is kept
	maxBufferedZip    = 32 << 20 // a zip archive is read from its end, so one that is not a file of its own is held in memory
)

var errNotAnArchive = errors.New("not an archive")

// A replay remembers the start of a source, so that it can be read again in another way.
type replay struct {
	source    io.Reader
	start     []byte
	isStopped bool
}

func (r *replay) Read(b []byte) (int, error) {
	n, err := r.source.Read(b)
	if !r.isStopped {
		r.start = append(r.start, b[:n]...)
	}
	return n, err
}

func (r *replay) stop() { r.start, r.isStopped = nil, true }

func (r *replay) again() io.Reader { return io.MultiReader(bytes.NewReader(r.start), r.source) }

// eachMember calls read for each file of an archive, which may be compressed. file is nil unless source is all of it.
func eachMember(source io.Reader, file *os.File, read func(name string, content io.Reader) error) error {
	const mostCompressions, tarMagicOffset, maxZstdWindow = 3, 257, 128 << 20
	for range mostCompressions + 1 {
		buffered := bufio.NewReader(source)
		head, _ := buffered.Peek(512) // a shorter input has no magic number, or fails when it is read
		var err error
		switch {
		case bytes.HasPrefix(head, []byte("PK\x03\x04")):
			return eachZipMember(buffered, file, read)
		case bytes.HasPrefix(head[min(len(head), tarMagicOffset):], []byte("ustar")):
			return eachTarMember(buffered, read)
		case bytes.HasPrefix(head, []byte("\x1f\x8b")):
			source, err = gzip.NewReader(buffered)
		default:
			source, err = zstd.NewReader(buffered, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxWindow(maxZstdWindow))
		}
		if file = nil; err != nil {
			break
		}
	}
	return errNotAnArchive
}

func eachTarMember(source io.Reader, read func(string, io.Reader) error) error {
	watched := &endWatcher{Reader: source}
	archive := tar.NewReader(watched)
	for {
		header, err := archive.Next()
		if err == io.EOF && watched.ranOut { // package tar accepts an archive that is cut between two files
			err = io.ErrUnexpectedEOF
		}
		if err == io.EOF {
			_, err = io.Copy(padding{}, source) // this also verifies a checksum of the compression
			return err
		}
		if err != nil && !errors.Is(err, tar.ErrInsecurePath) {
			return fmt.Errorf("damaged tar archive: %w", err)
		}
		if header.FileInfo().Mode().IsRegular() {
			if err := read(header.Name, archive); err != nil {
				return err
			}
		}
	}
}

// An endWatcher notes whether more was requested than its source has.
type endWatcher struct {
	io.Reader
	ranOut bool
}

func (w *endWatcher) Read(b []byte) (int, error) {
	n, err := w.Reader.Read(b)
	w.ranOut = w.ranOut || err == io.EOF && n < len(b)
	return n, err
}

// padding accepts only zeroes.
type padding struct{}

func (padding) Write(b []byte) (int, error) {
	if slices.ContainsFunc(b, func(c byte) bool { return c != 0 }) {
		return 0, errors.New("data follows the end of the tar archive")
	}
	return len(b), nil
}

func eachZipMember(source io.Reader, file *os.File, read func(string, io.Reader) error) error {
	var content *io.SectionReader
	if info, err := file.Stat(); err == nil && info.Mode().IsRegular() {
		content = io.NewSectionReader(file, 0, info.Size())
	} else {
		whole, err := io.ReadAll(io.LimitReader(source, maxBufferedZip+1))
		if err != nil {
			return err
		}
		if len(whole) > maxBufferedZip {
			return fmt.Errorf("a zip archive of more than %d MiB must be a file of its own", maxBufferedZip>>20)
		}
		content = io.NewSectionReader(bytes.NewReader(whole), 0, int64(len(whole)))
	}
	archive, err := zip.NewReader(content, content.Size())
	if err != nil && !errors.Is(err, zip.ErrInsecurePath) {
		return fmt.Errorf("damaged zip archive: %w", err)
	}
	for _, entry := range archive.File {
		if !entry.Mode().IsRegular() {
			continue
		}
		if isEncrypted := entry.Flags&1 != 0; isEncrypted {
			return errors.New("the zip archive is encrypted: extract it first")
		}
		member, err := entry.Open()
		if err != nil {
			return fmt.Errorf("%q: %w", entry.Name, err)
		}
		if err := errors.Join(read(entry.Name, member), member.Close()); err != nil {
			return err
		}
	}
	return nil
}

// readArchive adds a result for each file of an archive. They are read in turn, because they share one stream.
func (s *scan) readArchive(archive *Result, source io.Reader, file *os.File, depth int) error {
	if depth == 1 {
		s.members = 0
	}
	return eachMember(source, file, func(name string, content io.Reader) error {
		path := archive.Path + "/" + name
		if s.members += 1 + len(path)/memberPathLength; s.members > maxArchiveMembers || depth > maxArchiveDepth {
			return fmt.Errorf("an archive must have at most %d files, and be nested at most %d deep: extract it first", maxArchiveMembers, maxArchiveDepth)
		}
		r := s.newResult(Input{Path: path, InDirectory: true})
		text, err := s.open(r, content, nil, depth)
		if text != nil {
			part := newSection(s, r, true)
			err = part.read(text)
			part.finish(true)
		}
		if err != nil {
			r.Err = err
		}
		return s.ctx.Err()
	})
}

// open detects the shape of an input and returns its text. If it is an archive, open reads it and returns nil.
func (s *scan) open(r *Result, source io.Reader, file *os.File, depth int) (io.Reader, error) {
	start := &replay{source: source}
	text, err := r.detect(start)
	if err == nil {
		return text, nil
	}
	if archiveErr := s.readArchive(r, start.again(), file, depth+1); archiveErr != errNotAnArchive {
		return nil, archiveErr
	}
	return nil, err
}
