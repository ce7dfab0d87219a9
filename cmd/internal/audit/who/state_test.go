package who

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/mintlog/mintlog/cmd/internal/audit"
	"github.com/mintlog/mintlog/internal/coverage"
)

func TestStateOfAnUnattributedPassword(t *testing.T) {
	minted := night.Add(-time.Hour)
	missing := func(from, until time.Time) audit.Coverage {
		return audit.Coverage{Coverage: coverage.Coverage{Missing: []coverage.Span{{From: from, Until: until, Detail: "no probe"}}}}
	}
	var ownSpan audit.Coverage
	ownSpan.Exclude((&coverage.Entry{At: minted}).Span("tenant-acme/orders.app", night, 0))
	const notCovered, notArrived = "is not known yet, because that time is not covered: no probe.", "is not known yet, because the audit log of that time"
	for name, c := range map[string]struct {
		covered           audit.Coverage
		inGap, isDisputed bool
		says              string
		isUsable          bool
	}{
		"during an outage":               {covered: missing(minted.Add(-time.Minute), time.Time{}), inGap: true, says: notCovered, isUsable: true},
		"disputed during an outage":      {covered: missing(minted.Add(-time.Minute), time.Time{}), inGap: true, isDisputed: true, says: notCovered, isUsable: true},
		"with the server's finding":      {inGap: true, says: notArrived, isUsable: true},
		"while only the archive is down": {covered: missing(minted.Add(-time.Minute), time.Time{}), says: "has no request"},
		"in the span that it causes":     {covered: ownSpan, says: "has no request"},
		"in that span and in a gap":      {covered: ownSpan, inGap: true, says: notArrived, isUsable: true},
		"in covered time":                {covered: audit.Coverage{End: night}, says: "has no request"},
		"before an outage":               {covered: missing(minted.Add(time.Minute), time.Time{}), says: "has no request"},
		"disputed in a covered time":     {isDisputed: true, says: "disagree"},
	} {
		t.Run(name, func(t *testing.T) {
			entry := audit.Entry{Entry: coverage.Entry{At: minted}, Unattributed: true, InGap: c.inGap, Disputed: c.isDisputed}
			state, isUsable := stateOf(&audit.Account{Entries: []audit.Entry{entry}}, nil, c.covered, night)
			assert.Contains(t, state, c.says)
			assert.Equal(t, c.isUsable, isUsable)
		})
	}
}
