package reference

import (
	"cmp"
	"strings"
	"testing"

	"github.com/mintlog/mintlog/internal/coverage"
)

func TestGeneratedGapKinds(t *testing.T) {
	yesOrNo := map[bool]string{true: "Yes", false: "No"}
	table := Header("Source", "Cause", "Can hide a name", "Alerts", "Can be accepted", "Closed by a replay of", "Action")
	for _, kind := range coverage.Kinds {
		source := Code(kind.Source + kind.Rest)
		if kind.IsOngoing {
			source += ", up to the present"
		}
		table += Row(source, kind.Cause, yesOrNo[kind.HidesName], yesOrNo[kind.Alerts], yesOrNo[kind.CanBeAccepted], describeReplays(kind.ClosedBy), kind.Action)
	}
	CheckSection(t, "docs/reference/coverage.md", "kinds", table)
}

func describeReplays(r coverage.Replays) string {
	var inputs []string
	if r.OwnRows {
		inputs = append(inputs, "mintlog's rows")
	} else if r.OtherPipeline {
		inputs = append(inputs, "another pipeline's rows")
	}
	if r.SavedLog {
		inputs = append(inputs, "a saved log")
	}
	return cmp.Or(strings.Join(inputs, ", or "), "nothing")
}
