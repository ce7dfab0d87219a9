package logfile

// Tar and zip archives, which are read like directories and never extracted.

import (
	"archive/tar"
	"archive/zip"
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"
)

const (
	maxArchiveDepth   = 3
	maxArchiveMembers = 100_000  // including those of nested archives
	memberPathLength  = 256      // a longer path counts as several members, because each is kept
	longestTarget     = 4 << 10  // of a symbolic link
	maxBufferedZip    = 32 << 20 // a zip archive is read from its end, so one that is not a file of its own is held in memory
)

// An archive is the error of textfile.NewReader for tar and zip.
type archive interface {
	error
	Archive() (format string, layers []string, content io.Reader)
}

// A memberFunc takes a file of an archive, or a link and its target.
type memberFunc func(name, target string, content io.Reader) error

func eachTarMember(source io.Reader, read memberFunc) error {
	archive := tar.NewReader(io.MultiReader(source, unexpectedEnd{})) // at io.EOF, it accepts an archive that is cut between two files
	for {
		header, err := archive.Next()
		if err == io.EOF {
			_, err = io.Copy(padding{}, source) // this also verifies a checksum of the compression
			return err
		}
		if err != nil && !errors.Is(err, tar.ErrInsecurePath) {
			return fmt.Errorf("damaged tar archive: %w", err)
		}
		switch {
		case header.Typeflag == tar.TypeLink: // its target is the name of a member
			err = read(header.Name, "/"+header.Linkname, nil)
		case header.Typeflag == tar.TypeSymlink:
			err = read(header.Name, header.Linkname, nil)
		case header.FileInfo().Mode().IsRegular():
			err = read(header.Name, "", archive)
		default:
			err = nil
		}
		if err != nil {
			return err
		}
	}
}

type unexpectedEnd struct{}

func (unexpectedEnd) Read([]byte) (int, error) { return 0, io.ErrUnexpectedEOF }

// padding accepts only zeroes.
type padding struct{}

func (padding) Write(b []byte) (int, error) {
	if slices.ContainsFunc(b, func(c byte) bool { return c != 0 }) {
		return 0, errors.New("data follows the end of the tar archive")
	}
	return len(b), nil
}

func eachZipMember(source io.Reader, file *os.File, read memberFunc) error {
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
	if slices.ContainsFunc(archive.File, func(entry *zip.File) bool { return entry.Name == "xl/workbook.xml" }) {
		return errWorkbook
	}
	for _, entry := range archive.File {
		isLink := entry.Mode()&fs.ModeSymlink != 0
		if !entry.Mode().IsRegular() && !isLink {
			continue
		}
		if isEncrypted := entry.Flags&1 != 0; isEncrypted {
			return errors.New("the zip archive is encrypted: extract it first")
		}
		member, err := entry.Open()
		if err != nil {
			return fmt.Errorf("%q: %w", entry.Name, err)
		}
		if isLink {
			target, readErr := io.ReadAll(io.LimitReader(member, longestTarget))
			err = errors.Join(readErr, read(entry.Name, string(target), nil))
		} else {
			err = read(entry.Name, "", member)
		}
		if err := errors.Join(err, member.Close()); err != nil {
			return err
		}
	}
	return nil
}

// readArchive adds a result for each file of an archive. They are read in turn, because they share one stream.
func (s *scan) readArchive(outer *Result, a archive, file *os.File, depth int) (err error) {
	if depth == 1 {
		s.members = 0
	}
	var names []string
	targets := map[*Result]string{}
	read := func(name, target string, content io.Reader) error {
		r := s.newResult(Input{Path: outer.Path + "/" + name, InDirectory: true})
		if s.members += 1 + (len(r.Path)+len(target))/memberPathLength; s.members > maxArchiveMembers || depth > maxArchiveDepth {
			return fmt.Errorf("an archive must have at most %d files, and be nested at most %d deep: extract it first", maxArchiveMembers, maxArchiveDepth)
		}
		if names = append(names, asDirectory(name)); content == nil {
			if !path.IsAbs(target) {
				target = path.Join(path.Dir(name), target)
			}
			targets[r] = asDirectory(target)
			return nil
		}
		text, err := s.open(r, content, nil, depth)
		if text != nil {
			part := newSection(s, r, true, true)
			part.finish(part.readWhole(text))
		}
		r.Err = cmp.Or(err, r.Err)
		return s.ctx.Err()
	}
	switch format, layers, content := a.Archive(); {
	case format == "tar":
		err = eachTarMember(content, read)
	case len(layers) > 0: // the file is not the zip archive itself
		err = eachZipMember(content, nil, read)
	default:
		err = eachZipMember(content, file, read)
	}
	slices.Sort(names)
	for link, target := range targets {
		i, _ := slices.BinarySearch(names, target)
		link.isStrayLink = i == len(names) || !strings.HasPrefix(names[i], target)
	}
	return err
}

// asDirectory returns a path in an archive in the form that the paths at and below it start with.
func asDirectory(name string) string { return path.Join("/archive", name) + "/" }

// open detects the shape of an input and returns its text. If it is an archive, open reads it and returns nil.
func (s *scan) open(r *Result, source io.Reader, file *os.File, depth int) (io.Reader, error) {
	text, err := r.detect(source)
	if a, ok := errors.AsType[archive](err); ok {
		err = s.readArchive(r, a, file, depth+1)
	}
	if err == errWorkbook {
		r.looksLike, r.suspicion, err = err.Error(), showsEvents, nil
	}
	return text, err
}
