package usage

import (
	"slices"
	"time"

	"github.com/mintlog/mintlog/internal/switching"
)

// A Memory is what the runs of one switch have seen. It is stored in the record on the target Secret.
type Memory struct {
	OldInUse bool `json:"oldInUse,omitempty"`
	NewInUse bool `json:"newInUse,omitempty"`
	// Stragglers are the clients that used the old login after its last pod had ended.
	Stragglers []Straggler `json:"stragglers,omitempty"`
}

// A Straggler is a client that outlived the rollout.
type Straggler struct {
	switching.Client
	LastSeen time.Time `json:"lastSeen"`
	// Reconnected means that it has opened a connection since the rollout, so it is more than a connection left open.
	Reconnected bool `json:"reconnected,omitempty"`
	// Shared means that it did so while the same address and application were using the new login. They stand for several
	// clients, so a connection of the new login does not show that this one has moved.
	Shared bool `json:"shared,omitempty"`
}

// These bound the record, because a client chooses its application name.
const (
	maxStragglers = 20
	maxNameLength = 64
)

func shortened(client switching.Client) switching.Client {
	if name := []rune(client.Application); len(name) > maxNameLength {
		client.Application = string(name[:maxNameLength])
	}
	return client
}

// straggler returns the entry of a client, and adds it if necessary. Past the limit, all further clients share one entry
// without an address.
func (m *Memory) straggler(client switching.Client) *Straggler {
	i := slices.IndexFunc(m.Stragglers, func(s Straggler) bool { return s.Client == client })
	if i >= 0 {
		return &m.Stragglers[i]
	}
	if len(m.Stragglers) >= maxStragglers && client != (switching.Client{}) {
		return m.straggler(switching.Client{})
	}
	m.Stragglers = append(m.Stragglers, Straggler{Client: client})
	return &m.Stragglers[len(m.Stragglers)-1]
}

// storedPrecision keeps a connected client from causing a write for each sample.
const storedPrecision = time.Minute

// Outdates reports whether a stored memory must be replaced by this one.
func (m Memory) Outdates(stored Memory) bool {
	if m.OldInUse != stored.OldInUse || m.NewInUse != stored.NewInUse {
		return true
	}
	return !slices.EqualFunc(m.Stragglers, stored.Stragglers, func(current, earlier Straggler) bool {
		isRecent := current.LastSeen.Sub(earlier.LastSeen) < storedPrecision
		current.LastSeen, earlier.LastSeen = time.Time{}, time.Time{}
		return isRecent && current == earlier
	})
}
