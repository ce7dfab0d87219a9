package credential

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	corev1 "k8s.io/api/core/v1"

	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/store/gap"
	"github.com/mintlog/mintlog/store/history"
)

func TestOperationWithoutAnAuditLog(t *testing.T) {
	unlogged := gap.Gap{Source: "ingest:disabled", From: minted.Add(-time.Minute), Until: minted.Add(time.Minute)}
	later := unlogged
	later.From = unlogged.Until
	mismatch := withHistory(history.History{Findings: []history.Finding{{Type: history.FindingMismatch, Revision: 2}}})
	for name, c := range map[string]struct {
		gap          gap.Gap
		age          time.Duration
		history      func(*corev1.Secret)
		by, findings string
	}{
		"at once":                     {unlogged, time.Second, withoutHistory, "<not logged>", "<none>"},
		"after the deadline":          {unlogged, time.Hour, withoutHistory, "<not logged>", "<none>"},
		"before the log was disabled": {later, time.Hour, withoutHistory, "<unattributed>", "Unattributed"},
		"with another user's request": {unlogged, time.Hour, mismatch, "<not known yet>", "Gap,Mismatch"},
	} {
		t.Run(name, func(t *testing.T) {
			v := viewer{now: func() time.Time { return minted.Add(c.age) }, retention: 24 * time.Hour, gaps: openGaps{c.gap}}
			view, _ := v.view(mintedSecret(c.history))
			assert.Equal(t, c.by, by(view))
			assert.Equal(t, c.findings, findingTypes(view))
		})
	}
}

func TestOperationWithoutAUser(t *testing.T) {
	now := minted.Add(time.Hour)
	hole := func(from, until time.Time) gap.Gap {
		g := coverage.UnknownProbes(now)
		g.From, g.Until = from, until
		return g
	}
	with := func(finding history.FindingType) func(*corev1.Secret) {
		return withHistory(history.History{Findings: []history.Finding{{Type: finding, Revision: 2}}})
	}
	outage, lost := hole(minted.Add(-time.Minute), time.Time{}), hole(minted.Add(-time.Minute), minted.Add(time.Minute))
	accepted, ofTheArchive := lost, lost
	accepted.AcceptedAt, ofTheArchive.Source = now, gap.Archive+"events"
	for name, c := range map[string]struct {
		gap      gap.Gap
		history  func(*corev1.Secret)
		findings string
		says     string
		inGaps   int
	}{
		"during an outage":               {outage, withoutHistory, "Unattributed,Gap", "since 2026-03-01T11:59:00Z has not arrived", 1},
		"in a lost log":                  {lost, withoutHistory, "Unattributed,Gap", "is missing from 2026-03-01T11:59:00Z until 2026-03-01T12:01:00Z", 1},
		"in an accepted loss":            {accepted, withoutHistory, "Unattributed,Gap", "is missing from", 1},
		"before the probes are known":    {coverage.UnknownProbes(now), withoutHistory, "Unattributed,Gap", "has not found out yet", 1},
		"before an outage":               {hole(minted.Add(time.Minute), time.Time{}), withoutHistory, "Unattributed", "bypassed", 0},
		"after a lost log":               {hole(minted.Add(-time.Hour), minted.Add(-time.Minute)), withoutHistory, "Unattributed", "bypassed", 0},
		"in a loss of only the archive":  {ofTheArchive, withoutHistory, "Unattributed", "bypassed", 0},
		"with another user's request":    {outage, with(history.FindingMismatch), "Gap,Mismatch", "has not arrived", 0},
		"with a request at another time": {outage, with(history.FindingSkewed), "Skewed", "", 0},
	} {
		t.Run(name, func(t *testing.T) {
			v := viewer{now: func() time.Time { return now }, retention: 24 * time.Hour, gaps: openGaps{c.gap}}
			view, _ := v.view(mintedSecret(c.history))
			assert.Equal(t, c.findings, findingTypes(view))
			assert.Equal(t, strings.Contains(c.findings, "Gap"), by(view) == "<not known yet>")
			assert.Equal(t, c.inGaps, summarize(view, now, Settling).inGaps)
			var messages string
			for _, f := range view.Status.Findings {
				messages += f.Message + "\n"
			}
			assert.Contains(t, messages, c.says)
			if c.inGaps > 0 {
				assert.NotContains(t, messages, "bypassed")
			}
		})
	}
}
