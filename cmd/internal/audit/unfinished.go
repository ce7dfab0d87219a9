package audit

import (
	"errors"

	"github.com/mintlog/mintlog/internal/match"
	"github.com/mintlog/mintlog/store/event"
)

// maxUnfinished is how many requests wait in memory for their final event.
const maxUnfinished = 2000

// unfinished holds the latest stage of the requests without a final event so far. It may be in any later file, so
// those that do not fit in memory go to a temporary file. Events have no bodies.
type unfinished struct {
	events         map[fingerprint]*Request
	open, received Spool[*Request]
}

func (u *unfinished) add(request fingerprint, o *Request) {
	if known := u.events[request]; known == nil || match.ProgressOf(&known.Event) < match.Open {
		u.events[request] = o
	}
	if len(u.events) > maxUnfinished {
		u.spill()
	}
}

func (u *unfinished) spill() {
	for _, o := range u.events {
		o.Event.User.Groups = nil // no row needs these
		delete(o.Event.Annotations, event.ReasonAnnotation)
		switch o.Event.Stage {
		case match.ResponseStarted:
			u.open.Add(o)
		case event.RequestReceived:
			u.received.Add(o)
		}
	}
	clear(u.events)
}

// drain calls handle with every event, the later stage first. A request can occur more than once.
func (u *unfinished) drain(handle func(*Request)) error {
	defer u.open.Close()
	defer u.received.Close()
	u.spill()
	return errors.Join(u.open.Each(handle), u.received.Each(handle))
}
