package audit

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/internal/match"
	"github.com/mintlog/mintlog/store/event"
)

// mergedStages is a Collector that notes the stage of each request.
type mergedStages []event.Stage

func (*mergedStages) Observe(*event.Event) bool { return true }
func (s *mergedStages) Add(r *Request)          { *s = append(*s, r.Event.Stage) }

func TestLongRunningRequestsEndAtTheirFinalEvent(t *testing.T) {
	for _, c := range []struct{ verb, subresource string }{{"watch", ""}, {"get", "exec"}, {"create", "exec"}, {"create", "attach"}} {
		t.Run(c.verb+" "+c.subresource, func(t *testing.T) {
			var stages mergedStages
			m := NewMerger(&stages)
			for _, stage := range []event.Stage{event.RequestReceived, match.ResponseStarted, event.ResponseComplete} {
				e := watchAt(0)
				e.Verb, e.ObjectRef.Subresource, e.Stage = c.verb, c.subresource, stage
				m.Add(e, "")
			}
			require.NoError(t, m.Flush())
			assert.Equal(t, mergedStages{event.ResponseComplete}, stages)
		})
	}
}
