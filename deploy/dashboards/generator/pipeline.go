//lint:file-ignore SA1019 the classic form is what Cozystack keeps and its Grafana operator takes

package main

import (
	"github.com/grafana/grafana-foundation-sdk/go/common"
	"github.com/grafana/grafana-foundation-sdk/go/dashboard"
	"github.com/grafana/grafana-foundation-sdk/go/heatmap"
	"github.com/grafana/grafana-foundation-sdk/go/prometheus"
)

const (
	prometheusTable   = prometheus.PromQueryFormatTable
	prometheusHeatmap = prometheus.PromQueryFormatHeatmap
)

// pipeline shows whether events get from the audit logs to histories and archive.
func pipeline() *dashboard.DashboardBuilder {
	return page("mintlog-pipeline", "Mintlog / Pipeline",
		"Lag, capacity and losses between kube-apiserver's audit log, the stream, the histories and the archive.").
		Time("now-6h", "now").
		WithRow(row("Now")).
		WithPanel(number("Open gaps", "Gaps in the audit logs, and past periods with lost probes, that are neither closed nor accepted. \"mintlog gaps\" lists them.", "short", 3,
			healthy(from(1, "red")), now(`max(mintlog_gaps_unaccepted) or max(mintlog_gaps_open)`, "Gaps"))).
		WithPanel(number("Watermark age", "Time since probes last got through every audit log to the archive. Later time is not covered.", "s", 4,
			healthy(from(900, "orange"), from(1800, "red")), now(`time() - max(mintlog_archive_watermark_timestamp_seconds > 0)`, "Age"))).
		WithPanel(number("Event stream", "Stream usage. At 100 % ingest pauses; no events are dropped.", "percentunit", 3,
			healthy(from(0.5, "yellow"), from(0.8, "red")), now(`max(mintlog_stream_events_bytes) / max(mintlog_stream_events_max_bytes)`, "Events")).Decimals(1)).
		WithPanel(number("Evidence", "Usage of the bucket of matched events. At 100 % new evidence is lost.", "percentunit", 3,
			healthy(from(0.5, "yellow"), from(0.8, "red")), now(`max(mintlog_stream_evidence_bytes) / max(mintlog_stream_evidence_max_bytes)`, "Evidence")).Decimals(1)).
		WithPanel(number("Policies not enforced", "Admission policies that allowed a probe request that they must deny.", "short", 4,
			healthy(from(1, "red")), now(`sum(min by (part, policy) (mintlog_admission_policy_in_force) == bool 0)`, "Policies"))).
		WithPanel(number("Certificates expire in", "Less than 14 days means that renewal is failing.", "s", 7,
			limits(base("red"), from(7*86400, "orange"), from(14*86400, "green")),
			now(`min by (certificate) (mintlog_certificate_expiry_timestamp_seconds) - time()`, "{{certificate}}"))).
		WithRow(row("Ingest")).
		WithPanel(curve("Unread bytes of audit logs", "By log and node. Unread bytes are lost if kube-apiserver deletes a rotated file first.", "bytes", 8,
			query(`mintlog_ingest_lag_bytes`, "{{source}} {{instance}}"))).
		WithPanel(limit(curve("Ingest lag", "Age of the last line read, while unread bytes remain.", "s", 8,
			query(`(time() - mintlog_ingest_position_timestamp_seconds) and mintlog_ingest_lag_bytes > 0`, "{{source}} {{instance}}")), 300, "red")).
		WithPanel(limit(curve("Time since the last webhook batch", "By kube-apiserver. Only accepted batches count.", "s", 8,
			query(`time() - max by (source) (mintlog_ingest_webhook_last_batch_timestamp_seconds)`, "{{source}}")), 600, "red")).
		WithPanel(curve("Read", "Audit log bytes read from files and the webhook.", "Bps", 8,
			query(`sum by (source) (rate(mintlog_ingest_read_bytes_total[$__rate_interval]))`, "file {{source}}"),
			query(`sum(rate(mintlog_ingest_webhook_body_bytes_total[$__rate_interval]))`, "webhook"))).
		WithPanel(curve("Published events", "Requests for mints and revokes, writes of account Secrets, and probes, which keep the rate above zero.", "cps", 8,
			query(`sum(rate(mintlog_ingest_published_events_total[$__rate_interval]))`, "files"),
			query(`sum(rate(mintlog_ingest_webhook_published_events_total[$__rate_interval]))`, "webhook"),
			query(`sum(rate(mintlog_ingest_fluentbit_published_events_total[$__rate_interval]))`, "Fluent Bit"))).
		WithPanel(curve("Dropped, by reason", "File bytes, webhook items, Fluent Bit records and events that VictoriaLogs rejected. Any of them may have been a relevant event.", "short", 8,
			query(`sum by (reason) (increase(mintlog_ingest_dropped_bytes_total[$__rate_interval])) > 0`, "file bytes {{reason}}"),
			query(`sum by (reason) (increase(mintlog_ingest_webhook_set_aside_total[$__rate_interval])) > 0`, "webhook items {{reason}}"),
			query(`sum by (reason) (increase(mintlog_ingest_fluentbit_unused_total[$__rate_interval])) > 0`, "Fluent Bit {{reason}}"),
			query(`sum by (reason) (increase(mintlog_archive_set_aside_total[$__rate_interval])) > 0`, "archive {{reason}}"))).
		WithPanel(curve("Rejected webhook batches", "kube-apiserver retries them, and drops them after about 90 seconds.", "short", 12,
			query(`sum by (reason) (increase(mintlog_ingest_webhook_rejected_total[$__rate_interval])) > 0`, "{{reason}}"))).
		WithPanel(curve("Rejected or failed publishes", "Ingest holds its position and tries again.", "short", 12,
			query(`sum(increase(mintlog_stream_full_total[$__rate_interval]))`, "stream full"),
			query(`sum(increase(mintlog_stream_publish_failed_total[$__rate_interval]))`, "failed"))).
		WithRow(row("Stream")).
		WithPanel(curve("Pending messages by consumer", "Messages not acknowledged.", "short", 8,
			query(`max by (consumer) (mintlog_stream_pending)`, "{{consumer}}"))).
		WithPanel(limit(curve("Age of the oldest pending message", "RequestReceived events wait up to 76 s by design.", "s", 8,
			query(`max by (consumer) (mintlog_stream_lag_seconds)`, "{{consumer}}")), 120, "orange")).
		WithPanel(curve("Size", "Current size and limit.", "bytes", 8,
			query(`max(mintlog_stream_events_bytes)`, "events"), query(`max(mintlog_stream_events_max_bytes)`, "events, limit"),
			query(`max(mintlog_stream_evidence_bytes)`, "evidence"), query(`max(mintlog_stream_evidence_max_bytes)`, "evidence, limit"))).
		WithRow(row("Histories")).
		WithPanel(heatmap.NewPanelBuilder().Title("Attribution lag").
			Description("Time from the end of a request, by kube-apiserver's clock, to its history entry.").Datasource(metrics()).Span(12).Height(8).
			Unit("short").
			YAxis(heatmap.NewYAxisConfigBuilder().Unit("s")).
			WithTarget(query(`sum by (le) (increase(mintlog_projector_lag_seconds_bucket[$__rate_interval]))`, "{{le}}").Format(prometheusHeatmap).RefId("A")).
			Tooltip(heatmap.NewHeatmapTooltipBuilder().Mode(common.TooltipDisplayModeSingle))).
		WithPanel(limit(curve("Attribution lag percentiles", "An operation becomes Unattributed after the attribution deadline, two minutes by default.", "s", 12,
			query(`histogram_quantile(0.5, sum by (le) (rate(mintlog_projector_lag_seconds_bucket[$__rate_interval])))`, "median"),
			query(`histogram_quantile(0.99, sum by (le) (rate(mintlog_projector_lag_seconds_bucket[$__rate_interval])))`, "99 %")), 60, "orange")).
		WithPanel(curve("Projector", "Histories computed, written, and recomputed after a conflict.", "cps", 12,
			query(`sum(rate(mintlog_projector_folds_total[$__rate_interval]))`, "computed"),
			query(`sum(rate(mintlog_projector_patches_total[$__rate_interval]))`, "written"),
			query(`sum(rate(mintlog_projector_conflicts_total[$__rate_interval]))`, "recomputed"))).
		WithPanel(curve("Projector failures, by reason", "not_granted: the accounts controller has not granted access to the Secret.", "short", 12,
			query(`sum by (reason) (increase(mintlog_projector_failures_total[$__rate_interval])) > 0`, "{{reason}}"))).
		WithRow(row("Archive")).
		WithPanel(curve("Archived", "Sent to VictoriaLogs, and acknowledged after they were read back.", "cps", 12,
			query(`sum(rate(mintlog_archive_inserted_total[$__rate_interval]))`, "sent"),
			query(`sum(rate(mintlog_archive_acknowledged_total[$__rate_interval]))`, "read back"))).
		WithPanel(curve("Archiver errors", "Failed calls, and events that were sent but not found on read-back. Both are retried.", "short", 12,
			query(`sum(increase(mintlog_archive_errors_total[$__rate_interval]))`, "failed calls"),
			query(`sum(increase(mintlog_archive_unconfirmed_total[$__rate_interval]))`, "not found")))
}
