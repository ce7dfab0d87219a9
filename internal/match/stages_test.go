package match

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/mintlog/mintlog/store/event"
)

func TestProgressOf(t *testing.T) {
	for name, c := range map[string]struct {
		verb, subresource string
		started           Progress
	}{
		"watch":  {"watch", "", Open},
		"exec":   {"create", "exec", Open},
		"attach": {"get", "attach", Open},
		"mint":   {"create", "mint", Finished},
		"get":    {"get", "", Finished},
	} {
		t.Run(name, func(t *testing.T) {
			for stage, want := range map[event.Stage]Progress{
				event.RequestReceived: Received, ResponseStarted: c.started, event.ResponseComplete: Finished, event.Panic: Finished,
			} {
				e := event.Event{Stage: stage, Verb: c.verb, ObjectRef: &event.ObjectRef{Subresource: c.subresource}}
				assert.Equal(t, want, ProgressOf(&e), stage)
			}
		})
	}
}
