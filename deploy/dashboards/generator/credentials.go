//lint:file-ignore SA1019 the classic form is what Cozystack keeps and its Grafana operator takes

package main

import (
	"github.com/grafana/grafana-foundation-sdk/go/cog"
	"github.com/grafana/grafana-foundation-sdk/go/cog/variants"
	"github.com/grafana/grafana-foundation-sdk/go/common"
	"github.com/grafana/grafana-foundation-sdk/go/dashboard"
	"github.com/grafana/grafana-foundation-sdk/go/logs"
	"github.com/grafana/grafana-foundation-sdk/go/table"

	"github.com/mintlog/mintlog/store/attribution/logsql"
)

// credentials shows a platform's accounts: when their passwords last changed, what disagrees, and who asked.
func credentials() *dashboard.DashboardBuilder {
	const chosen = `{namespace=~"$namespace",credential=~"$credential"}`
	choice := func(name, label, definition string) *dashboard.QueryVariableBuilder {
		return dashboard.NewQueryVariableBuilder(name).Label(label).Datasource(metrics()).
			Query(dashboard.StringOrMap{String: cog.ToPtr(definition)}).Definition(definition).
			Refresh(dashboard.VariableRefreshOnTimeRangeChanged).Sort(dashboard.VariableSortAlphabeticalAsc).
			Multi(true).IncludeAll(true).AllValue(".*")
	}
	return page("mintlog-credentials", "Mintlog / Credentials",
		"Who changed which password, when each password last changed, and current findings.").
		Time("now-7d", "now").
		WithVariable(dashboard.NewDatasourceVariableBuilder(logsVariable).Label("Logs").Type(logsPlugin)).
		WithVariable(dashboard.NewQueryVariableBuilder("cluster").Label("Cluster in the logs").Datasource(source(logsPlugin, logsVariable)).
			Query(dashboard.StringOrMap{Map: map[string]any{"type": "fieldValue", "field": "cluster", "query": `_stream:{log_source="audit_log"}`, "refId": "cluster"}}).
			Definition("cluster").Refresh(dashboard.VariableRefreshOnTimeRangeChanged).Sort(dashboard.VariableSortAlphabeticalAsc)).
		WithVariable(choice("namespace", "Namespace", "label_values(mintlog_credential_last_change_timestamp_seconds, namespace)").
			Description("If only mintlog's own namespace is listed, scrape mintlog with honorLabels: true.")).
		WithVariable(choice("credential", "Credential", `label_values(mintlog_credential_last_change_timestamp_seconds{namespace=~"$namespace"}, credential)`)).
		WithVariable(dashboard.NewTextBoxVariableBuilder("mintlog").Label("Mintlog namespace").Description("Identifies mintlog's own writes in rows that carry no classification.").
			DefaultValue(dashboard.StringOrMap{String: cog.ToPtr("mintlog")})).
		WithVariable(dashboard.NewTextBoxVariableBuilder("deadline").Label("Attribution deadline").Description("How long audit events may take to arrive: the chart's mint.attributionDeadline.").
			DefaultValue(dashboard.StringOrMap{String: cog.ToPtr(logsql.DefaultDeadline())})).
		WithRow(row("Who changed which password")).
		WithPanel(who()).
		WithRow(row("Now")).
		WithPanel(number("Unattributed", "Operations without a matching request in the audit log. Investigate any value above 0.", "short", 4,
			limits(base("green"), from(1, "red")), now(`max(mintlog_findings{type="Unattributed"})`, "Unattributed"))).
		WithPanel(number("Out of band", "Stored passwords that the mint server did not write.", "short", 4,
			limits(base("green"), from(1, "red")), now(`max(mintlog_findings{type="OutOfBand"})`, "Out of band"))).
		WithPanel(number("Other findings", "Other discrepancies between the ledger and the audit log, including gaps.", "short", 4,
			limits(base("green"), from(1, "orange")), now(`sum(max by (type) (mintlog_findings{type!~"Unattributed|OutOfBand"}))`, "Others"))).
		WithPanel(number("Pending attribution", "Operations within the attribution deadline whose audit event has not arrived.", "short", 4,
			limits(base("blue"), from(10, "orange")), now(`max(mintlog_attributions{attribution="Pending"})`, "Pending"))).
		WithPanel(number("Accounts by origin", "The origin of the current password. NotIssued: no password has been handed out.", "short", 8,
			limits(base("text")), now(`max by (origin) (mintlog_accounts)`, "{{origin}}"))).
		WithRow(row("Passwords")).
		WithPanel(lastChanges(`time() - max by (namespace, credential, operation) (mintlog_credential_last_change_timestamp_seconds` + chosen + `)`)).
		WithPanel(limit(curve("Age of the oldest passwords", "The ten oldest passwords, excluding accounts whose password was never issued.", "s", 10,
			query(`topk(10, time() - max by (namespace, credential) (mintlog_credential_last_change_timestamp_seconds{namespace=~"$namespace",credential=~"$credential",operation!="create"}))`, "{{namespace}}/{{credential}}")), 365*86400, "orange").
			Height(14)).
		WithRow(row("Operations")).
		WithPanel(curve("Operations by outcome", "Mint and revoke requests by response code. 409: a concurrent operation or a failed precondition. 503: check the history before retrying.", "short", 12,
			query(`sum by (operation, code) (increase(mintlog_operations_total[$__rate_interval]))`, "{{operation}} {{code}}"))).
		WithPanel(curve("Response time", "The mint server's request latency.", "s", 12,
			query(`histogram_quantile(0.5, sum by (operation, le) (rate(mintlog_operation_duration_seconds_bucket[$__rate_interval])))`, "{{operation}} median"),
			query(`histogram_quantile(0.99, sum by (operation, le) (rate(mintlog_operation_duration_seconds_bucket[$__rate_interval])))`, "{{operation}} 99 %"))).
		WithPanel(curve("Findings", "Findings by type. A finding remains while its operation is among the account's last ten.", "short", 12,
			query(`max by (type) (mintlog_findings) > 0`, "{{type}}"))).
		WithPanel(curve("Operations in the histories by attribution", "AuditLog: attributed to a user. Platform: there was no request. Expired: older than the log's retention period.", "short", 12,
			query(`max by (attribution) (mintlog_attributions)`, "{{attribution}}")))
}

// lastChanges is a table of each account's last operation, oldest first.
func lastChanges(age string) *table.PanelBuilder {
	override := func(properties ...any) []dashboard.DynamicConfigValue {
		var all []dashboard.DynamicConfigValue
		for i := 0; i < len(properties); i += 2 {
			all = append(all, dashboard.DynamicConfigValue{Id: properties[i].(string), Value: properties[i+1]})
		}
		return all
	}
	return table.NewPanelBuilder().Title("Last change of each password").
		Description("Oldest first. create: seeded with a password that nobody has seen. migrate: imported from an existing password.").
		Datasource(metrics()).Span(14).Height(14).
		WithTarget(now(age, "").Format(prometheusTable).RefId("A")).
		WithTransformation(dashboard.DataTransformerConfig{Id: "organize", Options: map[string]any{
			"excludeByName": map[string]bool{"Time": true},
			"indexByName":   map[string]int{"namespace": 0, "credential": 1, "operation": 2, "Value": 3},
			"renameByName":  map[string]string{"namespace": "Namespace", "credential": "Credential", "operation": "Operation", "Value": "Age"},
		}}).
		Thresholds(limits(base("green"), from(90*86400, "yellow"), from(365*86400, "orange"))).
		OverrideByName("Age", override("unit", "s", "decimals", 0, "custom.cellOptions", map[string]any{"type": "color-text"})).
		SortBy([]cog.Builder[common.TableSortByFieldState]{common.NewTableSortByFieldStateBuilder().DisplayName("Age").Desc(true)}).
		Filterable(true)
}

// who lists the same changes as "mintlog who".
func who() *logs.PanelBuilder {
	changes := logsql.Changes(logsql.Scope{
		Cluster: "${cluster:regex}", Namespace: "${namespace:regex}", Credential: "${credential:regex}",
		MintlogNamespace: "${mintlog:regex}", Deadline: "${deadline:raw}",
	})
	ask := func(expr string) *variants.UnknownDataqueryBuilder { // the SDK has no type for LogsQL
		return variants.NewUnknownDataqueryBuilderFromObject(variants.UnknownDataquery{
			"datasource": source(logsPlugin, logsVariable), "expr": expr, "queryType": "instant", "refId": "A",
		})
	}
	return logs.NewPanelBuilder().Title("Who changed which password").
		Description("Mints, revokes, direct writes, and created and deleted accounts, newest first. This panel cannot check signatures or detect gaps and restores; \"mintlog who\" does.").
		Datasource(source(logsPlugin, logsVariable)).Span(24).Height(11).
		WithTarget(ask(changes + "\n| limit 500")).
		ShowTime(true).WrapLogMessage(true).EnableLogDetails(true).
		SortOrder(common.LogsSortOrderDescending).DedupStrategy(common.LogsDedupStrategyNone)
}
