package verify

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/cmd/internal/cli"
	historyverify "github.com/mintlog/mintlog/projector/verify"
	"github.com/mintlog/mintlog/store/archive"
	"github.com/mintlog/mintlog/store/gap"
)

func TestVerifySinceDateIsThatUTCDay(t *testing.T) {
	for _, zone := range []string{"Europe/Berlin", "Pacific/Auckland", "America/New_York", "UTC"} {
		location, err := time.LoadLocation(zone)
		require.NoError(t, err)
		now := time.Date(2026, 12, 20, 9, 0, 0, 0, location)
		parse := func(text string) time.Time { at, _ := cli.ParseTime(text, now); return at }
		assert.Equal(t, "2026-12-15", CompleteFrom(parse("2026-12-15"), now).UTC().Format(time.DateOnly), zone)
		for _, exact := range []string{"", "36h", "2026-12-15 00:30", "2026-12-15T00:00:00+01:00"} {
			assert.Equal(t, parse(exact), CompleteFrom(parse(exact), now), "%s in %s", exact, zone)
		}
	}
}

func TestVerifyExitStatus(t *testing.T) {
	open := gap.Gap{Source: "file:audit.log", FoundAt: time.Now()}
	accepted := open
	accepted.AcceptedAt = time.Now()
	for name, c := range map[string]struct {
		report             historyverify.Report
		fails, failsStrict bool
	}{
		"accepted gap":         {historyverify.Report{Gaps: []gap.Gap{accepted}, Unverified: []historyverify.Unverified{{Reason: historyverify.ReasonAcceptedGap}}}, false, false},
		"and an open one":      {historyverify.Report{Gaps: []gap.Gap{accepted, open}}, false, true},
		"expired":              {historyverify.Report{Log: archive.Verdict{Doubts: []archive.Doubt{{Reason: archive.ReasonExpired}}}}, false, true},
		"missing change":       {historyverify.Report{Unverified: []historyverify.Unverified{{Reason: historyverify.ReasonMissingChange}}}, false, true},
		"a name without a row": {historyverify.Report{Unverified: []historyverify.Unverified{{Reason: historyverify.ReasonMissingChange, Fatal: true}}}, true, true},
	} {
		c.report.Result = historyverify.Inconclusive
		assert.Equal(t, c.fails, Failure(&c.report, false) != nil, name)
		assert.Equal(t, c.failsStrict, Failure(&c.report, true) != nil, name)
	}
}
