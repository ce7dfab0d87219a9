package doctor

import (
	"testing"

	"github.com/mintlog/mintlog/store/archive"
	"github.com/mintlog/mintlog/test/framework/victorialogs"
)

func TestArchiveLimits(t *testing.T) {
	for flag, c := range map[string]struct {
		verdict Verdict
		text    string
	}{
		"-storage.minFreeDiskSpaceBytes=100TB":  {Fail, "free disk space"},
		"-retention.maxDiskSpaceUsageBytes=1MB": {Warn, "disk limit"},
		"-retention.maxDiskUsagePercent=99":     {Warn, "disk limit"},
	} {
		t.Run(flag, func(t *testing.T) {
			limited := archive.New(victorialogs.Start(t, flag).URL, archive.DefaultCluster, nil)
			findings := (&Doctor{Options: Options{Archive: limited}}).lookAtArchive(t.Context(), nil)
			expect(t, findings[1:], c.verdict, c.text)
		})
	}
}
