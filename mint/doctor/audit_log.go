package doctor

import (
	"context"
	"maps"
	"slices"
)

// checkAuditLog asks each ingest whether it has its files. The other checks notice a wrong path only if they have an account
// for a dry run, or once probes are overdue.
func (d *Doctor) checkAuditLog(ctx context.Context, c *cluster) []Finding {
	scrapes, findings := d.scrapeIngest(ctx, c)
	for _, s := range scrapes {
		findings = append(findings, judgeAuditLogs(s)...)
	}
	return findings
}

func judgeAuditLogs(s scrape) []Finding {
	if s.err != nil {
		return []Finding{s.unreadable()}
	}
	if s.readsCloudWatch() {
		return []Finding{judgeCloudWatch(s)}
	}
	missing := s.valuesBySource("mintlog_ingest_missing")
	bytesRead := s.valuesBySource("mintlog_ingest_read_bytes_total")
	failures := s.valuesBySource("mintlog_ingest_read_failures_total")
	paths := maps.Clone(missing) // a pattern has only this metric
	maps.Copy(paths, bytesRead)
	if len(paths) == 0 {
		return []Finding{skipped(s.target + " follows no audit log file")}
	}
	var findings []Finding
	for _, path := range slices.Sorted(maps.Keys(paths)) {
		_, wasLookedFor := missing[path]
		isMissing, wasRead := missing[path] == 1, bytesRead[path] > 0
		switch {
		case isMissing && wasRead:
			findings = append(findings, warn("unless a container's log was just replaced, see docs/alerts.md#mintlogauditlogmissing",
				"%s no longer finds its audit log %s", s.target, path))
		case isMissing:
			findings = append(findings, fail("set ingest.files.auditLog to kube-apiserver's --audit-log-path (docs/guides/ship-audit-logs.md)",
				"%s finds no audit log at %s", s.target, path))
		case failures[path] > 0 && !wasRead:
			findings = append(findings, fail("read the cause in its log, and check ingest.files.runAsUser and ingest.files.seLinuxOptions",
				"%s has never been able to read its audit log %s", s.target, path))
		case !wasLookedFor:
			findings = append(findings, skipped(s.target+" has not opened "+path+" yet"))
		default:
			findings = append(findings, good("%s follows %s", s.target, path))
		}
	}
	return findings
}

// valuesBySource returns the samples of a counter or gauge by their label "source".
func (s scrape) valuesBySource(name string) map[string]float64 { return s.valuesBy("source", name) }

func (s scrape) valuesBy(labelName, name string) map[string]float64 {
	values := map[string]float64{}
	for _, metric := range s.families[name].GetMetric() {
		for _, label := range metric.GetLabel() {
			if label.GetName() == labelName {
				values[label.GetValue()] = metric.GetGauge().GetValue() + metric.GetCounter().GetValue()
			}
		}
	}
	return values
}
