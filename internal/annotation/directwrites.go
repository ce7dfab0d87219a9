package annotation

import (
	"encoding/json"
	"time"
)

// DirectWrites is the key on the account Secret.
const DirectWrites = "credentials.cozystack.io/direct-writes"

const (
	version  = 1
	maxBytes = 8 << 10 // leaves room for the ledger and the history, however long the names are
)

// A Write is a write of an account Secret that bypassed mintlog.
type Write struct {
	At             time.Time `json:"at"`
	By             string    `json:"by"`
	ImpersonatedBy string    `json:"impersonatedBy,omitempty"`
}

type stored struct {
	Version int     `json:"version"`
	Writes  []Write `json:"writes"`
}

// EncodeWrites returns the annotation for as many of the first writes as fit, or "" for none.
func EncodeWrites(writes []Write) string {
	for ; len(writes) > 0; writes = writes[:len(writes)-1] {
		if text, err := json.Marshal(stored{version, writes}); err == nil && len(text) <= maxBytes {
			return string(text)
		}
	}
	return ""
}

// ParseWrites returns no writes for an annotation that is absent, unreadable or of another version. The projector replaces
// such an annotation from its evidence.
func ParseWrites(annotation string) []Write {
	var s stored
	if annotation == "" || json.Unmarshal([]byte(annotation), &s) != nil || s.Version != version {
		return nil
	}
	return s.Writes
}
