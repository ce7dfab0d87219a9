package audit

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/store/event"
)

func TestImitatedProbe(t *testing.T) {
	for code, isHidden := range map[int]bool{404: true, 403: true, 504: true, 200: false, 422: false} {
		e := event.Event{
			AuditID: coverage.Probe{Series: 1, Number: 1}.AuditID(), Stage: event.ResponseComplete, Verb: "patch", RequestURI: "/?dryRun=All",
			ObjectRef:      &event.ObjectRef{Resource: "secrets", Namespace: "shop", Name: coverage.ProbeSecret},
			ResponseStatus: &event.ResponseStatus{Code: code}, Annotations: map[string]string{event.DecisionAnnotation: "allow"},
		}
		assert.Equal(t, isHidden, isIdleProbe(&e), code)
	}
}
