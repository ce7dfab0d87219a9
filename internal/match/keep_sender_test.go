package match

import (
	"maps"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/mintlog/mintlog/store/event"
)

func TestKeepSender(t *testing.T) {
	t.Run("leaves the annotations that the copy shares with the original unchanged", func(t *testing.T) {
		original := event.Event{
			Stage: event.ResponseComplete, SourceIPs: []string{"10.0.0.7"},
			User:           event.User{Groups: []string{"system:authenticated"}, Extra: map[string][]string{credentialIDKey: {"JTI=1"}}},
			ResponseStatus: &event.ResponseStatus{Code: 504}, Annotations: map[string]string{event.DecisionAnnotation: "allow"},
		}
		reduced, before := original, maps.Clone(original.Annotations)
		KeepSender(&reduced, &original)
		assert.Contains(t, reduced.Annotations, senderAnnotation)
		assert.Equal(t, before, original.Annotations)
	})
}
