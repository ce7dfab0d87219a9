package doctor

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/mintlog/mintlog/internal/coverage"
)

func TestJudgeCoverage(t *testing.T) {
	now := time.Now()
	recently, longAgo := now.Add(-time.Minute), now.Add(-time.Hour)
	upgraded := coverage.Probing{Series: longAgo.Unix(), SentAt: now}
	required := coverage.Probing{Series: longAgo.Unix(), SentAt: now, RequiredFrom: longAgo}
	for _, c := range []struct {
		probing   coverage.Probing
		watermark time.Time
		verdict   Verdict
		seen      string
	}{
		{required, recently, OK, "a probe got through"},
		{coverage.Probing{Series: recently.Unix(), SentAt: now}, time.Time{}, OK, "on their way"},
		{coverage.Probing{}, time.Time{}, Warn, "has sent no probes"},
		{upgraded, time.Time{}, Warn, "has reached the archive: coverage is unproven"},
		{required, time.Time{}, Fail, "has reached the archive: time since then is not covered"},
		{required, longAgo, Fail, "is 1h0m0s old"},
		{coverage.Probing{Series: longAgo.Unix(), SentAt: longAgo, RequiredFrom: longAgo}, longAgo, Fail, "sent its last probe 1h0m0s ago"},
	} {
		t.Run(c.seen, func(t *testing.T) {
			finding := judgeCoverage(c.probing, c.watermark, now, 2*time.Minute)
			assert.Equal(t, c.verdict, finding.Verdict)
			assert.Contains(t, finding.Seen, c.seen)
		})
	}
}

func TestJudgeReach(t *testing.T) {
	probing := coverage.Probing{Sent: 9, SentAt: now}
	assert.Empty(t, judgeReach(probing), "0.5.0 does not record it")
	probing.CopiedFrom = now
	expect(t, judgeReach(probing), Warn, "probes only one kube-apiserver")
	probing.Addresses = 3
	expect(t, judgeReach(probing), OK, "3 of 3 kube-apiserver addresses")
	probing.UnansweredSince = map[string]time.Time{"cp-2:6443": now.Add(-time.Hour)}
	expect(t, judgeReach(probing), Warn, "cp-2:6443")
}
