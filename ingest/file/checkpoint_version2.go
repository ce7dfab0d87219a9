package file

import (
	"encoding/json"
	"slices"
	"time"
)

// version2Checkpoint is the checkpoint of release 0.1.0, without the inodes and head digests that are no longer used.
type version2Checkpoint struct {
	Logs map[string]struct {
		Place  *place                     `json:"place"`
		Time   time.Time                  `json:"time"`
		Read   map[string]json.RawMessage `json:"read"`
		Coming []struct {
			Name string `json:"name"` // empty for the live log
			Lost bool   `json:"lost"`
		} `json:"coming"`
	} `json:"logs"`
}

// parseVersion2 converts in memory. The file is replaced atomically by the next ordinary save.
func parseVersion2(text []byte) (map[string]state, error) {
	var file version2Checkpoint
	if err := json.Unmarshal(text, &file); err != nil || file.Logs == nil {
		return nil, err
	}
	states := map[string]state{}
	for path, old := range file.Logs {
		converted := state{Place: old.Place, Time: old.Time, Read: map[string]bool{}}
		for name := range old.Read {
			converted.Read[name] = true
		}
		for _, unread := range old.Coming {
			if unread.Name != "" || unread.Lost {
				converted.Unread = append(converted.Unread, unread.Name)
			}
		}
		states[path] = converted
	}
	return states, nil
}

// checkUnread notes a gap if a rotated file that 0.1.0 had seen but not read is gone. The file may have held any period
// since the checkpoint, so the gap ends now.
func (f *follower) checkUnread(names []string) error {
	for _, name := range names {
		present, err := backups(f.path)
		if err != nil {
			return err
		}
		if !slices.ContainsFunc(present, func(b backup) bool { return b.name == name }) {
			f.gone("a rotated file is gone", 0, "file", name)
			f.end(f.tailer.options.Now())
			break
		}
	}
	return nil
}
