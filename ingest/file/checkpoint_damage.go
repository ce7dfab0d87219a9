package file

import "os"

// backupSuffix names the second copy of the checkpoint. It is not synced: an older copy only causes events to be read
// again, and it still tells whether the log was lost.
const backupSuffix = ".bak"

// recoverFromBackup replaces a damaged checkpoint's states with those of its copy, if that is readable.
func (c *checkpoints) recoverFromBackup() bool {
	text, err := os.ReadFile(c.path + backupSuffix)
	if err != nil {
		return false
	}
	c.states, err = parseCheckpoint(text)
	return err == nil
}

// reportDamage acts, once, on a checkpoint that was damaged at startup. If no copy was usable, it marks all logs together,
// so that saving the progress of one cannot erase the fact that another's position is unknown.
func (t *Tailer) reportDamage() {
	followers, c := t.all(), t.checkpoints
	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case c.damage == nil:
	case c.recovered:
		t.options.Log.Warn("The checkpoint is damaged; resuming from its backup copy", "error", c.damage)
	default:
		for _, f := range followers {
			c.states[f.path] = state{Unknown: true}
		}
	}
	c.damage = nil
}
