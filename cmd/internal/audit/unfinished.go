package audit

import (
	"bufio"
	"bytes"
	"fmt"
	"io"
	"os"

	jsonv2 "github.com/go-json-experiment/json"

	"github.com/mintlog/mintlog/internal/match"
	"github.com/mintlog/mintlog/store/event"
)

// maxUnfinished is how many requests wait in memory for their final event.
const maxUnfinished = 2000

// unfinished holds the latest stage of the requests without a final event so far. It may be in any later file, so
// those that do not fit in memory go to a temporary file. Events have no bodies.
type unfinished struct {
	events  map[fingerprint]*Request
	file    *os.File
	failure error // of the file; from then on, everything stays in memory
}

func (u *unfinished) add(request fingerprint, o *Request) {
	if known := u.events[request]; known == nil || match.ProgressOf(&known.Event) < match.Open {
		u.events[request] = o
	}
	if len(u.events) > maxUnfinished && u.failure == nil {
		u.failure = u.spill()
	}
}

func (u *unfinished) spill() (err error) {
	if u.file == nil {
		if u.file, err = os.CreateTemp("", "mintlog-requests-"); err != nil {
			return err
		}
		_ = os.Remove(u.file.Name()) // Windows refuses while it is open
	}
	out := bufio.NewWriter(u.file)
	for _, o := range u.events {
		o.Event.User.Groups = nil // no row needs these
		delete(o.Event.Annotations, event.ReasonAnnotation)
		line, err := jsonv2.Marshal(o)
		if err != nil {
			return err
		}
		fmt.Fprintf(out, "%s %s\n", o.Event.Stage, line) // Flush returns the error
	}
	if err = out.Flush(); err == nil {
		clear(u.events)
	}
	return err
}

// drain calls handle with every event, the later stage first. A request can occur more than once.
func (u *unfinished) drain(handle func(*Request)) error {
	if u.file != nil {
		defer os.Remove(u.file.Name())
		defer u.file.Close()
	}
	for _, stage := range []event.Stage{match.ResponseStarted, event.RequestReceived} {
		for _, o := range u.events {
			if o.Event.Stage == stage {
				handle(o)
			}
		}
		if err := u.read(stage, handle); err != nil {
			return fmt.Errorf("read unfinished requests from a temporary file: %w", err)
		}
	}
	return nil
}

func (u *unfinished) read(stage event.Stage, handle func(*Request)) error {
	if u.file == nil {
		return nil
	}
	for in := bufio.NewReader(io.NewSectionReader(u.file, 0, 1<<62)); ; {
		line, err := in.ReadBytes('\n')
		if err == io.EOF { // the events of a write that failed are still in memory
			return nil
		}
		if text, ok := bytes.CutPrefix(line, []byte(stage)); ok && err == nil {
			var o Request
			if err = jsonv2.Unmarshal(text, &o); err == nil {
				handle(&o)
			}
		}
		if err != nil {
			return err
		}
	}
}
