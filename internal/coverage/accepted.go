package coverage

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/mintlog/mintlog/store/gap"
)

// ConfigMapName is the ConfigMap that has the AcceptedAnnotation.
const ConfigMapName = "mintlog-seals"

// GapsKey is the ConfigMap's key for its copy of the stream's gaps.
const GapsKey = "gaps.json"

// AcceptedAnnotation holds the accepted losses as a JSON array of gaps. It is the only authority on what is accepted: ingest can
// write the stream's gaps, and anyone with insert access can write those in VictoriaLogs.
const AcceptedAnnotation = "credentials.cozystack.io/accepted-gaps"

// Accepted are the losses that an operator has accepted, each with the extent that it had then.
type Accepted []gap.Gap

// ParseAccepted reads the AcceptedAnnotation from the ConfigMap's annotations.
func ParseAccepted(annotations map[string]string) (accepted Accepted, err error) {
	if text := annotations[AcceptedAnnotation]; text != "" {
		err = json.Unmarshal([]byte(text), &accepted)
	}
	for _, g := range accepted {
		if _, invalid := g.Kept(); err == nil && (invalid != nil || g.AcceptedAt.IsZero() || !g.Open()) {
			err = errors.Join(errors.New("each entry must be an open gap with acceptedAt"), invalid)
		}
	}
	if err != nil {
		return nil, fmt.Errorf("annotation %s of the %s ConfigMap: %w", AcceptedAnnotation, ConfigMapName, err)
	}
	return accepted, nil
}

// With adds an acceptance, unless the gap is accepted already. It replaces those of the gap before it grew.
func (a Accepted) With(g gap.Gap, at time.Time, reason string) Accepted {
	if slices.ContainsFunc(a, func(known gap.Gap) bool { return known.Covers(g) }) {
		return a
	}
	g.AcceptedAt, g.AcceptedReason = at.UTC().Truncate(time.Second), reason
	return append(slices.DeleteFunc(slices.Clone(a), func(known gap.Gap) bool { return g.Covers(known) }), g)
}

// Overlay returns the recorded gaps with the accepted ones marked, and the accepted losses that no recorded gap stands
// for, those found last first. It discards any mark that the recorded gaps came with.
func (a Accepted) Overlay(recorded []gap.Gap) []gap.Gap {
	all := slices.Clone(recorded)
	for i := range all {
		all[i].AcceptedAt, all[i].AcceptedReason = time.Time{}, ""
	}
	for _, accepted := range a {
		listed := false
		for i := range recorded {
			switch g := &all[i]; {
			case g.Open() && accepted.Covers(*g):
				g.AcceptedAt, g.AcceptedReason = accepted.AcceptedAt, accepted.AcceptedReason
				listed = listed || g.Covers(accepted)
			case !g.Open() && !KindOf(*g).IsExact && g.Identity() == accepted.Identity() && !g.End().Before(accepted.End()):
				listed = true // a replay has recovered it after all
			}
		}
		if !listed {
			all = append(all, accepted)
		}
	}
	slices.SortStableFunc(all, func(a, b gap.Gap) int { return b.FoundAt.Compare(a.FoundAt) })
	return all
}
