package coverage

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/mintlog/mintlog/store/gap"
)

func TestKinds(t *testing.T) {
	noon := march(20, 12)
	t.Run("each row can be reached, and agrees with the released Gap.OfLog", func(t *testing.T) {
		for i, kind := range Kinds {
			g := gap.Gap{Source: kind.Source + kind.Rest, Until: noon}
			if kind.IsOngoing {
				g.Until = time.Time{}
			}
			assert.Same(t, &Kinds[i], KindOf(g), g.Source)
			assert.Equal(t, g.OfLog(), !IsOfArchive(g), g.Source)
			assert.NotEmpty(t, kind.Cause, g.Source)
			assert.NotEmpty(t, kind.Action, g.Source)
		}
	})
	for source, want := range map[string]struct{ excuses, alerts, isUnsigned bool }{
		"file:/var/log/audit.log": {true, true, true},
		"webhook:cp-1":            {true, true, true},
		"cloudwatch:shop":         {true, true, true},
		"several":                 {true, true, true},
		"stream:projector-events": {true, true, false},
		"ingest:disabled":         {true, false, true},
		"archive:probes":          {true, true, true},
		"archive:disabled":        {false, false, true},
		"archive:receptions":      {false, false, true},
		"archive:batch a/1":       {false, false, true},
		"archive:change 1":        {false, false, true},
		"archive:of a later kind": {false, false, true},
	} {
		t.Run(source, func(t *testing.T) {
			open := gap.Gap{Source: source, From: noon, Until: noon.Add(time.Minute)}
			closed := open
			closed.ClosedAt = noon
			a := Assess([]gap.Gap{open, closed}, Probing{}, noon.Add(time.Hour))
			_, isExcused := Excuse(a.Gaps, Change{Stored: noon})
			assert.Equal(t, want.excuses, isExcused)
			assert.Equal(t, want.excuses, len(a.HidingNames) == 1)
			assert.Equal(t, want.alerts, len(a.Alerting()) == 1)
			assert.Equal(t, []gap.Gap{open}, a.Acceptable())
			assert.Equal(t, want.isUnsigned, len(Outstanding(Unsigned(a.Gaps))) == 2)
			assert.Equal(t, !want.isUnsigned, len(OnlyOfProjector(a.Gaps)) == 1)
			_, hidesEvent := MayHideEvent([]gap.Gap{closed}, noon)
			assert.False(t, hidesEvent, "once it is closed")
		})
	}
}
