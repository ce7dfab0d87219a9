package file

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// backupTime is how kube-apiserver names the files that it rotated: audit-2006-01-02T15-04-05.000.log, in UTC.
const backupTime = "2006-01-02T15-04-05.000"

const compressed = ".gz"

// maxOpen is how many files of a log are held open. What is deleted or compressed meanwhile still takes its room on the
// disk, so they must not be many.
const maxOpen = 10

// A backup is a rotated file beside a log, or the log itself.
type backup struct {
	name string // of the plain file, which may be gone; empty: the log itself
	path string // of what is there
	info fs.FileInfo
}

func (b backup) zipped() bool { return strings.HasSuffix(b.path, compressed) }

// backups are the rotated files of the log at path, oldest first. A compressed one counts only where the plain one is
// gone: while both are there the compressed one may be half written.
func backups(path string) ([]backup, error) {
	entries, err := os.ReadDir(filepath.Dir(path))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	found := map[string]backup{}
	for _, entry := range entries { // the plain file comes before the compressed one
		name := strings.TrimSuffix(entry.Name(), compressed)
		if _, known := found[name]; known || !isBackup(path, name) {
			continue
		}
		for _, there := range []string{entry.Name(), name + compressed} { // it may have been compressed just now
			b := backup{name: name, path: filepath.Join(filepath.Dir(path), there)}
			if info, err := os.Lstat(b.path); err == nil && info.Mode().IsRegular() {
				b.info = info
				found[name] = b
				break
			}
		}
	}
	return slices.SortedFunc(maps.Values(found), func(a, b backup) int { return strings.Compare(a.name, b.name) }), err
}

// isBackup reports whether name is what the log at path was renamed to at a rotation.
func isBackup(path, name string) bool {
	extension := filepath.Ext(path)
	stamp, prefixed := strings.CutPrefix(name, strings.TrimSuffix(filepath.Base(path), extension)+"-")
	stamp, suffixed := strings.CutSuffix(stamp, extension)
	_, err := time.Parse(backupTime, stamp)
	return prefixed && suffixed && err == nil
}

// listing is the rotated files of the log, oldest first, and the log.
func (f *follower) listing() ([]backup, error) {
	info, err := os.Stat(f.path) // before the others: what is older has its rotated name by then
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	f.noteMissing(err != nil)
	list, listErr := backups(f.path)
	if err == nil {
		if !info.Mode().IsRegular() {
			return nil, fmt.Errorf("%s must be a regular file", f.path)
		}
		list = append(list, backup{path: f.path, info: info})
	}
	return list, listErr
}

// look opens the files that have come since the last look, as long as there are not too many.
func (f *follower) look() error {
	f.changed.Store(false)
	f.looked = time.Now()
	list, err := f.listing()
	if err != nil {
		return err
	}
	maps.DeleteFunc(f.read, func(name string, _ bool) bool {
		return name == "" || !slices.ContainsFunc(list, func(b backup) bool { return b.name == name })
	})
	f.unopened = 0
	for _, b := range list {
		if f.read[b.name] || slices.ContainsFunc(f.files, func(s *segment) bool { return s.is(b) }) {
			continue
		}
		if len(f.files) >= maxOpen {
			f.unopened += b.info.Size()
			continue
		}
		s, err := f.open(b)
		if err == nil && !os.SameFile(s.info, b.info) {
			err = errors.Join(fs.ErrNotExist, s.file.Close())
		}
		if errors.Is(err, fs.ErrNotExist) {
			f.changed.Store(true) // it has another name by now, or none
			return nil
		}
		if err != nil {
			return err
		}
		f.append(s)
	}
	return nil
}

// append makes s the last of the files. Rotated ones are deleted oldest first: where the one before it is still there,
// nothing between them is missing.
func (f *follower) append(s *segment) {
	if len(f.files) > 0 {
		before := f.files[len(f.files)-1]
		s.afterGap = s.rotated != "" && before.deleted() && !f.compressedSince(before)
	}
	f.files = append(f.files, s)
}

func (f *follower) compressedSince(s *segment) bool {
	if s.rotated == "" {
		return false
	}
	_, err := os.Lstat(filepath.Join(filepath.Dir(f.path), s.rotated+compressed))
	return err == nil
}

// resume takes up the log where the checkpoint has it.
func (f *follower) resume() error {
	f.tailer.reportDamage()
	s := f.tailer.checkpoints.get(f.path)
	f.seen, f.last = s.Time, s.Place
	f.streamCreated = s.StreamCreated
	if s.Read != nil {
		f.read = maps.Clone(s.Read)
	}
	if s.Unknown {
		f.gone("the checkpoint was damaged, so events before the oldest remaining line may not have been read", 0)
	}
	if err := f.checkUnread(s.Unread); err != nil {
		return err
	}
	if s.Place == nil {
		return nil
	}
	found, err := f.locate(*s.Place)
	if err != nil {
		return err
	}
	if found != nil {
		f.files = []*segment{found}
		return nil
	}
	f.last = nil
	f.gone("the file that was being read is gone", 0, "from", s.Place.Offset)
	return nil
}

// locate opens the file in which the place was taken, the youngest first. It is nil if there is none. One that is rotated
// or compressed just now has another path than it was listed with: what is not found is looked for again until the files
// stay as they are.
func (f *follower) locate(p place) (*segment, error) {
	var before []backup
	for {
		list, err := f.listing()
		if err != nil {
			return nil, err
		}
		for _, b := range slices.Backward(list) {
			s, err := f.open(b)
			if errors.Is(err, fs.ErrNotExist) {
				continue // it has another name by now
			}
			if err != nil {
				return nil, err
			}
			met, err := s.start(&p)
			if met {
				return s, nil
			}
			if err = errors.Join(err, s.file.Close()); err != nil && !isDamaged(err) {
				return nil, err
			}
		}
		if slices.EqualFunc(before, list, func(a, b backup) bool { return a.path == b.path && os.SameFile(a.info, b.info) }) {
			return nil, nil
		}
		before = list
	}
}

// checkIntact reports whether the log still has what was read from it. If not it is read anew.
func (f *follower) checkIntact() (bool, error) {
	s := f.files[0]
	intact, err := s.intact()
	if err != nil || intact {
		return intact, err
	}
	from := s.scanner.Offset()
	if s.seen > from {
		f.count(f.tailer.metrics.droppedBytes, s.seen-from, truncated)
	}
	f.gone("a file was truncated, with what was written to it since the last look", max(0, s.seen-from),
		"file", s.file.Name(), "from", from, "to", s.seen)
	f.files, f.last = f.files[1:], nil
	f.changed.Store(true)
	return false, s.file.Close()
}

// finish ends the file that is being read: there are others behind it, or nothing more of it can be read.
func (f *follower) finish(ctx context.Context) error {
	s := f.files[0]
	if s.scanner != nil {
		before, cutOff := s.scanner.Offset(), s.cutOff()
		s.finish(f.onLine)
		if length := s.scanner.Offset() - before; cutOff && f.behind == 0 {
			f.unusable(before, length, length, "the last line of a file is cut off")
		}
		f.noteRead(s, before)
	}
	if !f.settle(ctx) {
		return ctx.Err()
	}
	if err := f.look(); err != nil { // it may have been compressed, and its name not be known
		return err
	}
	if s.rotated != "" {
		f.read[s.rotated] = true
	}
	f.last = f.place()
	f.files = f.files[1:]
	f.save() // before something is missing, which holds the checkpoint
	if len(f.files) > 0 && f.files[0].afterGap {
		f.gone("a rotated file is gone", 0, "before", f.files[0].file.Name())
	}
	return s.file.Close()
}

// place is the end of what was read.
func (f *follower) place() *place {
	if len(f.files) > 0 && f.files[0].trail.offset > 0 {
		return f.files[0].trail.place()
	}
	return f.last
}
