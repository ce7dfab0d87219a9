package doctor

import (
	"github.com/mintlog/mintlog/internal/cloudwatchfault"
)

func (s scrape) readsCloudWatch() bool { return s.families[cloudwatchfault.Metric] != nil }

// judgeCloudWatch reports what ingest has found with its own credentials.
func judgeCloudWatch(s scrape) Finding {
	current := s.valuesBy("fault", cloudwatchfault.Metric)
	for _, fault := range cloudwatchfault.All {
		if current[fault.Name] == 1 {
			return fail(fault.Remedy, "%s cannot read the audit log from CloudWatch: %s", s.target, fault.Message)
		}
	}
	for _, metric := range s.families[cloudwatchfault.LastReadMetric].GetMetric() {
		if metric.GetGauge().GetValue() > 0 {
			return good("%s reads the audit log from CloudWatch", s.target)
		}
	}
	return skipped(s.target + " has not finished its first read from CloudWatch")
}
