//go:build cluster

package managed

import (
	"testing"
	"time"
)

// TestCloudWatchTenMinutesLate has the chart's settings, and takes about 18 minutes.
func TestCloudWatchTenMinutesLate(t *testing.T) {
	readCloudWatch(t, 10*time.Minute, 15*time.Minute, "--attribution-deadline=30m")
}
