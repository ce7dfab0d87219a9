// Package usage decides from samples of a database's connections whether a login can be revoked. It makes no requests and
// reads no clock.
//
// An open connection proves that there is a client, but one sample without any proves nothing. A Log therefore requires a
// quiet period, and remembers each client that outlives the rollout.
package usage

import (
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/mintlog/mintlog/internal/switching"
)

const (
	// closingTime is how long the connection of a pod can outlast it. A client seen that early is not remembered.
	closingTime = 2 * time.Second
	// longestPause is the most time between two samples of one quiet period.
	longestPause = 5 * time.Second
	// namingTime is how long a connection's address may remain unknown before its client is remembered without it.
	namingTime = 2 * time.Second
	// maxMovedClients bounds the memory for the clients of the new login.
	maxMovedClients = 10000
)

// A Log accumulates the samples of one run. Their Sessions are those of the old login, and their PartnerSessions those of
// the new one.
type Log struct {
	memory Memory
	// onNewLogin has the clients with a known address that have used the new login.
	onNewLogin sets.Set[switching.Client]
	open       map[string]*connection // of the old login, by ID
	unseen     []string
	failure    error // of the last attempt

	samples                 int
	firstSample, lastSample time.Time
	quietSince              time.Time
	rolloutEnd              time.Time        // zero while a pod may hold the old login
	endedPods               sets.Set[string] // their addresses
}

// A connection is a session of the old login.
type connection struct {
	switching.Session
	firstSeen  time.Time
	isNew      bool // it was opened after the rollout
	remembered bool
}

// NewLog continues from what earlier runs have seen.
func NewLog(earlier Memory) *Log {
	earlier.Stragglers = slices.Clone(earlier.Stragglers)
	return &Log{memory: earlier, onNewLogin: sets.New[switching.Client]()}
}

// Memory returns what a later run must know.
func (l *Log) Memory() Memory {
	memory := l.memory
	memory.Stragglers = slices.DeleteFunc(slices.Clone(memory.Stragglers), l.hasMoved)
	return memory
}

// EndRollout notes that no pod holds the old login any more. The pods that did had these addresses.
func (l *Log) EndRollout(now time.Time, addresses sets.Set[string]) {
	if l.rolloutEnd.IsZero() {
		l.rolloutEnd, l.endedPods = now, addresses
	}
}

// ResumeRollout notes that a pod may hold the old login.
func (l *Log) ResumeRollout() { l.rolloutEnd = time.Time{} }

// RolloutEnded reports whether a connection of the old login can be a straggler's.
func (l *Log) RolloutEnded() bool { return !l.rolloutEnd.IsZero() }

// HasLastingConnection reports whether the old login has a connection that is older than the last sample.
func (l *Log) HasLastingConnection() bool {
	for _, c := range l.open {
		if c.firstSeen.Before(l.lastSample) {
			return true
		}
	}
	return false
}

// Fail notes an attempt that gave no sample.
func (l *Log) Fail(err error) { l.failure = err }

// Add notes a sample.
func (l *Log) Add(now time.Time, sample switching.Sample) {
	wasInterrupted := l.failure != nil || now.Sub(l.lastSample) > longestPause
	if wasInterrupted || len(sample.Sessions) > 0 {
		l.quietSince = now
	}
	l.addOldSessions(now, sample.Sessions)
	l.addNewSessions(sample.PartnerSessions)
	if l.samples == 0 {
		l.firstSample = now
	}
	l.samples += max(1, sample.Looks)
	l.lastSample, l.unseen, l.failure = now, sample.Unseen, nil
}

func (l *Log) addNewSessions(sessions []switching.Session) {
	for _, session := range sessions {
		if session.OfCheck {
			continue
		}
		l.memory.NewInUse = true
		if session.Address != "" && l.onNewLogin.Len() < maxMovedClients {
			l.onNewLogin.Insert(shortened(session.Client))
		}
	}
}

func (l *Log) addOldSessions(now time.Time, sessions []switching.Session) {
	previous := l.open
	l.open = map[string]*connection{}
	for _, session := range sessions {
		c := previous[session.ID]
		if c == nil {
			c = &connection{firstSeen: now, isNew: l.isAfterRollout(l.lastSample)}
		}
		delete(previous, session.ID)
		c.Session, l.open[session.ID] = session, c
		if !c.OfCheck {
			l.memory.OldInUse = true
		}
		if c.Address != "" || now.Sub(c.firstSeen) >= namingTime {
			l.remember(c, now)
		}
	}
	for _, closed := range previous {
		l.remember(closed, l.lastSample)
	}
}

func (l *Log) isAfterRollout(t time.Time) bool {
	return l.RolloutEnded() && t.Sub(l.rolloutEnd) >= closingTime
}

// remember notes the client of a connection that was open at a time, if that makes it a straggler.
func (l *Log) remember(c *connection, at time.Time) {
	isLeftByPod := !c.isNew && l.endedPods.Has(c.Address)
	if c.OfCheck || isLeftByPod || !l.isAfterRollout(at) {
		return
	}
	straggler := l.memory.straggler(shortened(c.Client))
	if at.After(straggler.LastSeen) {
		straggler.LastSeen = at.UTC()
	}
	if !c.isNew {
		return
	}
	straggler.Reconnected = true
	if !c.remembered && l.onNewLogin.Has(straggler.Client) {
		straggler.Shared = true
	}
	c.remembered = true
}

func (l *Log) hasMoved(s Straggler) bool { return !s.Shared && l.onNewLogin.Has(s.Client) }
