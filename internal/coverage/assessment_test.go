package coverage

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/mintlog/mintlog/store/gap"
)

func TestAlertingGaps(t *testing.T) {
	hour := func(n int) time.Time { return time.Date(2026, time.March, 20, n, 0, 0, 0, time.UTC) }
	gaps := []gap.Gap{
		{Source: "file:audit.log", From: hour(3), Until: hour(4)},
		{Source: "archive:probes", From: hour(1), Until: hour(2)},
		{Source: "archive:probes", From: hour(6), Until: hour(7)},
		{Source: DisabledSource, From: hour(3), Until: hour(4)},
		{Source: "archive:probes", From: hour(3), Until: hour(5)},
		{Source: "archive:probes", From: hour(8)},
	}
	assert.Equal(t, gaps[:3], Assess(gaps, Probing{}, hour(9)).Alerting())
}
