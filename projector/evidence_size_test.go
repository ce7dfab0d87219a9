package projector

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/store/event"
)

func TestEventSizeLimit(t *testing.T) {
	for name, lengthen := range map[string]func(e *event.Event, text string){
		"audit ID":     func(e *event.Event, text string) { e.AuditID = text },
		"user":         func(e *event.Event, text string) { e.User.Username = text },
		"impersonated": func(e *event.Event, text string) { e.ImpersonatedUser = &event.User{Username: text} },
		"namespace":    func(e *event.Event, text string) { e.ObjectRef.Namespace = text },
		"name":         func(e *event.Event, text string) { e.ObjectRef.Name = text },
		"UID":          func(e *event.Event, text string) { e.ObjectRef.UID = text },
		"annotation": func(e *event.Event, text string) {
			e.Annotations = map[string]string{event.PasswordWrittenAnnotation: text}
		},
		"no response": func(e *event.Event, text string) { e.User.Username, e.ResponseStatus = text, nil },
		"response": func(e *event.Event, text string) {
			e.Annotations = map[string]string{event.DecisionAnnotation: "allow"}
			e.User.Username, e.ResponseStatus = text, &event.ResponseStatus{Code: 200, Message: event.ClosedEarly}
		},
	} {
		t.Run(name, func(t *testing.T) {
			results := map[bool]bool{}
			for _, character := range []string{"a", "<", "\x01", "\xff"} {
				for length := 1; length < 2*maxEventBytes; length += 1 + length/20 {
					e := request(1, "jane")
					lengthen(&e, strings.Repeat(character, length))
					reduced, isRead := readable(e)
					require.Equal(t, len(marshal(reduced)) <= maxEventBytes, isRead, "%d times %q", length, character)
					results[isRead] = true
				}
			}
			assert.Len(t, results, 2, "both sides of the limit")
		})
	}
}

func TestKeptAnnotations(t *testing.T) {
	type annotations = map[string]string
	const decision, written = event.DecisionAnnotation, event.PasswordWrittenAnnotation
	for name, c := range map[string]struct{ all, want annotations }{
		"none that matter":     {annotations{event.ReasonAnnotation: "RBAC", "example.com/a": "b", written: ""}, nil},
		"allowed":              {annotations{decision: "allow", event.ReasonAnnotation: "RBAC"}, annotations{decision: "allow"}},
		"forbidden":            {annotations{decision: "forbid"}, annotations{decision: "forbid"}},
		"another one":          {annotations{written: "true"}, annotations{written: "true"}},
		"allowed, and another": {annotations{decision: "allow", written: "true"}, annotations{decision: "allow", written: "true"}},
	} {
		t.Run(name, func(t *testing.T) { assert.Equal(t, c.want, keptAnnotations(c.all)) })
	}
}
