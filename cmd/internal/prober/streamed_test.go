package prober

import (
	"log/slog"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/stream"
	"github.com/mintlog/mintlog/test/framework/streamtest"
)

func TestProbesInTheStream(t *testing.T) {
	const projector = "system:serviceaccount:mintlog:projector"
	for name, c := range map[string]struct {
		change func(*event.Event)
		counts bool
	}{
		"count if mintlog sent them": {func(*event.Event) {}, true},
		"not if a client did":        {func(e *event.Event) { e.User.Username = "ivan" }, false},
		"not if they were replayed":  {func(e *event.Event) { e.Source = coverage.ReplaySource }, false},
	} {
		t.Run(name, func(t *testing.T) {
			s, began := streamtest.Open(t, stream.Options{}), time.Now().UTC().Add(-time.Hour).Truncate(time.Second)
			p := &Prober{Namespace: "mintlog", Stream: s, Own: attribution.Components([]string{projector}), Log: slog.New(slog.DiscardHandler)}
			state := coverage.Probing{Series: began.Unix(), RequiredFrom: began, CopiedFrom: began}
			state.Periods = []coverage.Run{{Series: state.Series, First: 1, Last: 1, From: began, Until: began}}
			for number := int64(2); number < 6; number++ {
				at := began.Add(time.Duration(number) * time.Minute)
				probe := event.Event{
					AuditID: coverage.Probe{Series: state.Series, Number: number, Opens: true, Closes: true}.AuditID(),
					Stage:   event.ResponseComplete, Verb: "patch", RequestURI: "?dryRun=All", User: event.User{Username: projector},
					ObjectRef:      &event.ObjectRef{Resource: "secrets", Namespace: "mintlog", Name: coverage.ProbeSecret},
					ResponseStatus: &event.ResponseStatus{Code: 404}, RequestReceivedTimestamp: at, StageTimestamp: at,
				}
				c.change(&probe)
				require.NoError(t, s.Publish(t.Context(), []event.Event{probe}))
				p.noteStreamed(t.Context(), &state, time.Now())
				_, isExcused := coverage.Excuse(coverage.Assess(nil, state, time.Now()).HidingNames, coverage.Change{Stored: at.Add(-30 * time.Second)})
				assert.Equal(t, !c.counts, isExcused, "before probe %d", number)
			}
		})
	}
}
