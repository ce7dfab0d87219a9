package exposure

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/store/event"
)

func TestReadWithoutADecision(t *testing.T) {
	for name, c := range map[string]struct {
		stage     event.Stage
		status    event.ResponseStatus
		isExposed bool
	}{
		"closed early":    {event.ResponseComplete, event.ResponseStatus{Code: 200, Message: event.ClosedEarly}, true},
		"panic":           {event.Panic, event.ResponseStatus{Code: 500}, true},
		"timeout":         {event.ResponseComplete, event.ResponseStatus{Code: 504}, true},
		"forbidden":       {event.ResponseComplete, event.ResponseStatus{Code: 403}, false},
		"unauthenticated": {"ResponseStarted", event.ResponseStatus{Code: 401}, false},
	} {
		for _, verb := range []string{"get", "list", "watch"} {
			t.Run(name+"/"+verb, func(t *testing.T) {
				var s script
				s.send(sender{user: "ops"}, "get", secretRef("shop", "other"), 200, "")
				read := s.send(jane, verb, secretRef("shop", "orders-db"), 200, "")
				read.Stage, read.ResponseStatus, read.Annotations = c.stage, &c.status, nil
				out, err := offline(t, s.log(t), "jane")
				require.NoError(t, err)
				if c.isExposed {
					assert.Contains(t, out, "orders-db")
				} else {
					assert.NotContains(t, out, "orders-db")
				}
			})
		}
	}
}
