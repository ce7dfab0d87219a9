package usage

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/util/duration"

	"github.com/mintlog/mintlog/internal/switching"
)

// forgetAfter is how long a straggler holds the old login after it was last seen.
const forgetAfter = 24 * time.Hour

// A Policy says what evidence a revoke needs.
type Policy struct {
	Old, New string // the credentials, for messages
	// Strict requires proof. Otherwise one empty sample is enough, unless a client has been seen.
	Strict bool
	// Confirmed means that a person vouches for all that the samples cannot show.
	Confirmed   bool
	QuietPeriod time.Duration
}

// A Verdict allows the revoke if Open, Failure and Awaited are empty.
type Verdict struct {
	Open    []switching.Client // one for each connection of the old login
	Failure error              // why they are not known
	Awaited string             // the evidence that is still missing
	// Forgotten has the stragglers that do not hold the login, although they were not seen to move.
	Forgotten []switching.Client
}

// Judge applies a policy to the samples so far.
func (l *Log) Judge(now time.Time, p Policy) (v Verdict) {
	if l.failure != nil {
		if !p.Strict || !p.Confirmed {
			v.Failure = l.failure
		}
		return v
	}
	for _, c := range l.open {
		v.Open = append(v.Open, c.Client)
	}
	if len(v.Open) > 0 || p.Confirmed {
		return v
	}
	var holder *Straggler
	for _, straggler := range l.Memory().Stragglers {
		isProven := p.Strict || straggler.Reconnected
		if isProven && now.Sub(straggler.LastSeen) < forgetAfter {
			holder = &straggler
		} else {
			v.Forgotten = append(v.Forgotten, straggler.Client)
		}
	}
	confirmation := "if it has no clients left, run the command once with --idle " + p.Old
	switch {
	case holder != nil:
		v.Awaited = fmt.Sprintf("%s is kept for a client at %s, which used it after the rollout, until that client %s; %s",
			p.Old, holder.Client, holder.release(p.New), confirmation)
	case !p.Strict && !l.memory.OldInUse:
	case l.quietFor(now) < p.QuietPeriod:
		v.Awaited = fmt.Sprintf("%s must have no connection for %s", p.Old, duration.HumanDuration(p.QuietPeriod))
	case p.Strict && l.memory.OldInUse && !l.memory.NewInUse:
		v.Awaited = fmt.Sprintf("%s was in use, and no client has used %s yet; %s", p.Old, p.New, confirmation)
	}
	return v
}

// release says what a straggler must do to release the old login.
func (s Straggler) release(newLogin string) string {
	if s.Address == "" || s.Shared {
		return "stays away for a day, because it cannot be recognized on " + newLogin
	}
	return "uses " + newLogin + " or stays away for a day"
}

// quietFor returns for how long uninterrupted samples have shown no connection of the old login since the rollout.
func (l *Log) quietFor(now time.Time) time.Duration {
	if !l.RolloutEnded() || now.Sub(l.lastSample) > longestPause {
		return 0
	}
	return max(0, min(l.lastSample.Sub(l.quietSince), l.lastSample.Sub(l.rolloutEnd)))
}

// Describe returns sentences about what was observed, and what could not be.
func (l *Log) Describe(now time.Time, p Policy) (sentences []string) {
	if quiet := l.quietFor(now); quiet >= p.QuietPeriod {
		text := fmt.Sprintf("Watched the connections for %s (%d samples): %s had none in the last %s",
			duration.HumanDuration(l.lastSample.Sub(l.firstSample)), l.samples, p.Old, duration.HumanDuration(quiet))
		switch {
		case l.memory.NewInUse:
			text += ", and " + p.New + " is in use"
		case !l.memory.OldInUse:
			text += ", and no client was seen at all"
		}
		sentences = append(sentences, text+".")
	}
	unseen := slices.Concat([]string{"a client that did not connect meanwhile, or only between two samples"}, l.unseen)
	return append(sentences, "Not visible: "+strings.Join(unseen, "; ")+".")
}
