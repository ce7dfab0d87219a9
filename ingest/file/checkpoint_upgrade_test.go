package file

import (
	"encoding/json"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// readOnce runs a new Tailer to the end of the log and saves its checkpoint.
func (b *bench) readOnce() {
	b.t.Helper()
	f := b.step()
	f.close()
	require.NoError(b.t, f.tailer.checkpoints.save())
}

func TestDamagedCheckpointRecordsAGapUnlessNothingCanBeMissing(t *testing.T) {
	for name, test := range map[string]struct {
		copyDamaged, logLost bool
		published            []string
		gap                  bool
	}{
		"log intact":               {false, false, []string{"read", "unread", "later"}, false},
		"log lost":                 {false, true, []string{"read", "later"}, true},
		"copy damaged, log intact": {true, false, []string{"read", "read", "unread", "later"}, true},
		"copy damaged, log lost":   {true, true, []string{"read", "later"}, true},
	} {
		for _, damaged := range []string{"", `{"version":4,"lo`, `{"offset":1000000}`, "\x00\x00\x00", `{"version":2}`} {
			t.Run(name, func(t *testing.T) {
				b := newBench(t)
				b.append(at(minute(0), mintLine("read")))
				b.readOnce()
				b.append(at(minute(10), mintLine("unread")))
				if test.logLost {
					require.NoError(t, os.Remove(b.path))
				}
				b.append(at(minute(20), mintLine("later")))
				require.NoError(t, os.WriteFile(b.options.Checkpoint, []byte(damaged), 0o600))
				if test.copyDamaged {
					require.NoError(t, os.WriteFile(b.options.Checkpoint+backupSuffix, []byte(damaged), 0o600))
				}
				b.readOnce()
				b.readOnce()
				assert.Equal(t, test.published, b.recorder.ids())
				assert.Contains(t, b.log.String(), errForeign.Error())
				gaps := b.recorder.recorded()
				if !test.gap {
					assert.Empty(t, gaps)
					return
				}
				require.Len(t, gaps, 1)
				assert.Equal(t, test.logLost, gaps[0].Explains(minute(10)))
				assert.Equal(t, test.copyDamaged, gaps[0].From.IsZero())
			})
		}
	}
}

func TestUnknownPositionSurvivesACrashAfterAnotherLogWasSaved(t *testing.T) {
	b := newBench(t)
	other := filepath.Join(t.TempDir(), "audit.log")
	require.NoError(t, os.WriteFile(b.options.Checkpoint, nil, 0o600))
	for _, paths := range [][]string{{b.path, other}, {other, b.path}} {
		appendTo(t, paths[0], mintLine("a"))
		b.options.Paths = paths
		b.readOnce() // reads only the first
	}
	assert.Len(t, b.recorder.recorded(), 2)
}

func TestNewerCheckpointIsAnErrorAndIsLeftAlone(t *testing.T) {
	b := newBench(t)
	const newer = `{"version":5,"logs":["another shape"]}`
	require.NoError(t, os.WriteFile(b.options.Checkpoint, []byte(newer), 0o600))
	_, err := New(b.options)
	require.ErrorContains(t, err, "newer release")
	kept, err := os.ReadFile(b.options.Checkpoint)
	require.NoError(t, err)
	assert.Equal(t, newer, string(kept))
}

// test/compat resumes from a checkpoint that 0.1.0 itself wrote. This test adds rotated files.
func TestVersion2CheckpointResumesAndReportsWhatWasLost(t *testing.T) {
	for lost, published := range map[string][]string{"nothing": {"rest", "waiting", "live"}, "current": {"waiting", "live"}, "waiting": {"rest", "live"}} {
		t.Run(lost, func(t *testing.T) {
			type object = map[string]any
			b, files, read := newBench(t), map[string]string{}, at(minute(0), mintLine("read"))
			b.append(mintLine("finished"))
			files["finished"] = b.rotate()
			b.append(read, at(minute(10), mintLine("rest")))
			files["current"] = b.rotate()
			b.append(at(minute(20), mintLine("waiting")))
			files["waiting"] = b.rotate()
			b.append(at(minute(30), mintLine("live")))
			text, err := json.Marshal(object{"version": 2, "logs": object{b.path: object{
				"place": object{"id": object{"inode": 7}, "offset": len(read), "head": digestOf([]byte(read)), "tail": digestOf([]byte(read))},
				"time":  minute(0), "read": object{filepath.Base(files["finished"]): object{"inode": 6}},
				"coming": []object{{"name": filepath.Base(files["waiting"])}, {}},
			}}})
			require.NoError(t, err)
			require.NoError(t, os.WriteFile(b.options.Checkpoint, text, 0o600))
			require.NoError(t, os.RemoveAll(files[lost]))
			b.readOnce()
			b.readOnce()
			assert.Equal(t, published, b.recorder.ids())
			if gaps := b.recorder.recorded(); lost == "nothing" {
				assert.Empty(t, gaps)
			} else if assert.Len(t, gaps, 1) {
				assert.True(t, gaps[0].Explains(minute(10)) && gaps[0].Explains(minute(20)))
			}
		})
	}
}
