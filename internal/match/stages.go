package match

import "github.com/mintlog/mintlog/store/event"

// ResponseStarted is the stage at which a watch or a connection is open.
const ResponseStarted event.Stage = "ResponseStarted"

// A Progress says how much of its request an event shows. Among the events of one request, a greater one supersedes a
// lesser one, in whatever order they arrive.
type Progress int

const (
	Received Progress = iota
	Open
	Finished
)

// ProgressOf returns the progress of an event. A failed authentication ends at ResponseStarted.
func ProgressOf(e *event.Event) Progress {
	switch {
	case e.Stage == event.RequestReceived:
		return Received
	case e.Stage == ResponseStarted && isLongRunning(e):
		return Open
	}
	return Finished
}

func isLongRunning(e *event.Event) bool {
	connects := e.ObjectRef != nil && (e.ObjectRef.Subresource == "exec" || e.ObjectRef.Subresource == "attach")
	return connects || e.Verb == "watch"
}
