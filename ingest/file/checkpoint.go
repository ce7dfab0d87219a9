package file

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"sync"
	"time"
)

// checkpointVersion is that of the checkpoint's form. Version 2 is converted; 1 and 3 were never released.
const checkpointVersion = 4

// A state is how far a log has been read.
type state struct {
	Place *place          `json:"place,omitempty"` // in the file that is being read, or at the end of the one before it
	Time  time.Time       `json:"time,omitzero"`   // when the last line before Place was written
	Read  map[string]bool `json:"read,omitempty"`  // rotated files that were read to their end, by name

	// StreamCreated identifies the stream that has the events before Place. Releases before 0.6.0 drop it.
	StreamCreated time.Time `json:"streamCreated,omitzero"`

	// Current is set by releases that delete the state of a replaced log. Without it, the log may have ended long ago.
	Current bool `json:"current,omitempty"`

	// These last until the log's first save, which follows the gap that they cause.
	Unknown bool     `json:"unknown,omitempty"` // the position was lost with a damaged checkpoint
	Unread  []string `json:"unread,omitempty"`  // rotated files that 0.1.0 had yet to read; "" for a lost one without a name
}

// checkpoints keeps the states of all logs of a Tailer, by path, in one file.
type checkpoints struct {
	path  string
	now   func() time.Time
	dirty chan struct{} // holds one element while there is something to write

	mu      sync.Mutex
	states  map[string]state
	unsaved time.Time // since when the file is older than states; zero if it is not

	damage    error // why the file was unusable at startup, until that is reported
	recovered bool  // states came from the backup copy
}

type checkpointFile struct {
	Version int              `json:"version"`
	Logs    map[string]state `json:"logs"`
}

// errForeign says that a file is no checkpoint: damaged, or somebody else's.
var errForeign = errors.New("not a valid checkpoint")

// loadCheckpoints reads the file at path. With errForeign the checkpoints are empty and can be used: every log is read
// anew.
func loadCheckpoints(path string, now func() time.Time) (*checkpoints, error) {
	c := &checkpoints{path: path, now: now, dirty: make(chan struct{}, 1), states: map[string]state{}}
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return c, nil
	}
	if err == nil {
		c.states, err = parseCheckpoint(text)
	}
	if errors.Is(err, errForeign) {
		if c.damage, c.recovered = err, c.recoverFromBackup(); c.recovered {
			return c, nil
		}
	}
	if errors.Is(err, fs.ErrPermission) {
		err = fmt.Errorf("%w; run mintlog as the user that wrote it, or run 'chown -R %d %s'", err, os.Getuid(), filepath.Dir(path))
	}
	if err != nil {
		return c, fmt.Errorf("reading the checkpoint %s: %w", path, err)
	}
	return c, nil
}

func parseCheckpoint(text []byte) (map[string]state, error) {
	var file checkpointFile
	err := json.Unmarshal(text, &file) // sets Version even if the rest has another shape
	switch {
	case file.Version > checkpointVersion:
		return map[string]state{}, fmt.Errorf("version %d was written by a newer release of mintlog, and this one reads up to %d: "+
			"run that release, or delete the file to read all logs again", file.Version, checkpointVersion)
	case file.Version == 2:
		file.Logs, err = parseVersion2(text)
	case file.Version != checkpointVersion:
		file.Logs = nil
	}
	if err != nil {
		return map[string]state{}, fmt.Errorf("%w: %w", errForeign, err)
	}
	if file.Logs == nil {
		return map[string]state{}, errForeign
	}
	return file.Logs, nil
}

// get is the state of a log, empty if there is none.
func (c *checkpoints) get(log string) state {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.states[log]
}

// set takes over s, which must not be changed afterwards.
func (c *checkpoints) set(log string, s state) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.states[log] = s
	c.noteChange()
}

// forget deletes the state of a log.
func (c *checkpoints) forget(log string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.states, log)
	c.noteChange()
}

// all returns a copy of the states.
func (c *checkpoints) all() map[string]state {
	c.mu.Lock()
	defer c.mu.Unlock()
	return maps.Clone(c.states)
}

// noteChange requires c.mu.
func (c *checkpoints) noteChange() {
	if c.unsaved.IsZero() {
		c.unsaved = c.now()
	}
	mark(c.dirty)
}

// age is for how long something has been published that the file does not know yet.
func (c *checkpoints) age() time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.unsaved.IsZero() {
		return 0
	}
	return c.now().Sub(c.unsaved)
}

// save writes the file if it is not up to date. After a crash there is the old file or the new one, whole.
func (c *checkpoints) save() error {
	c.mu.Lock()
	since := c.unsaved
	c.unsaved = time.Time{}
	text, err := json.Marshal(checkpointFile{checkpointVersion, c.states})
	c.mu.Unlock()
	if since.IsZero() {
		return nil
	}
	if err == nil {
		err = writeAtomically(c.path, text)
	}
	if err != nil {
		c.mu.Lock()
		c.unsaved = since
		c.mu.Unlock()
		return fmt.Errorf("writing the checkpoint: %w", err)
	}
	_ = os.WriteFile(c.path+backupSuffix, text, 0o600) // without the copy, damage is reported as a gap
	return nil
}

func writeAtomically(path string, text []byte) error {
	temporary := path + ".tmp"
	file, err := os.OpenFile(temporary, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	_, err = file.Write(text)
	if err == nil {
		err = file.Sync()
	}
	if err = errors.Join(err, file.Close()); err != nil {
		return err
	}
	if err := os.Rename(temporary, path); err != nil {
		return err
	}
	return syncDirectory(filepath.Dir(path))
}

func syncDirectory(path string) error {
	directory, err := os.Open(path)
	if err != nil {
		return err
	}
	return errors.Join(directory.Sync(), directory.Close())
}
