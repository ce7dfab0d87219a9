package doctor

import (
	"context"
	"maps"
	"slices"
	"time"
)

const clientExpiryMetric = "mintlog_ingest_webhook_client_certificate_expiry_timestamp_seconds"

// checkWebhookClients checks the certificates that senders have presented to the audit webhook. A replica that a sender no
// longer uses still reports the old certificate, so the latest expiry counts.
func (d *Doctor) checkWebhookClients(ctx context.Context, c *cluster) []Finding {
	scrapes, findings := d.scrapeIngest(ctx, c)
	expiries := map[string]int64{}
	for _, s := range scrapes {
		if s.err != nil {
			findings = append(findings, s.unreadable())
		}
		for _, metric := range s.families[clientExpiryMetric].GetMetric() {
			for _, label := range metric.GetLabel() {
				if sender := label.GetValue(); label.GetName() == "source" {
					expiries[sender] = max(expiries[sender], int64(metric.GetGauge().GetValue()))
				}
			}
		}
	}
	for _, sender := range slices.Sorted(maps.Keys(expiries)) {
		findings = append(findings, judgeExpiry("the client certificate of "+sender, time.Unix(expiries[sender], 0), d.now(),
			"renew it (docs/guides/ship-audit-logs.md, Renew a client certificate)"))
	}
	if len(findings) == 0 {
		return []Finding{skipped("the audit webhook is not used, or no sender has presented a certificate since it started")}
	}
	return findings
}
