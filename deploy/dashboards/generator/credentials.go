//lint:file-ignore SA1019 the classic form is what Cozystack keeps and its Grafana operator takes

package main

import (
	"github.com/grafana/grafana-foundation-sdk/go/cog"
	"github.com/grafana/grafana-foundation-sdk/go/cog/variants"
	"github.com/grafana/grafana-foundation-sdk/go/common"
	"github.com/grafana/grafana-foundation-sdk/go/dashboard"
	"github.com/grafana/grafana-foundation-sdk/go/logs"
	"github.com/grafana/grafana-foundation-sdk/go/prometheus"
	"github.com/grafana/grafana-foundation-sdk/go/table"
)

const (
	passwordMetric = "mintlog_credential_password_timestamp_seconds"
	overdue        = " > $overdue_days * 86400"
)

// passwords selects the series of the chosen credentials. The mint server decides which passwords have an age.
func passwords(matchers string) string {
	return passwordMetric + `{namespace=~"$namespace",credential=~"$credential"` + matchers + `}`
}

// count counts the credentials that have a series. It is zero only if mintlog reports others, and absent otherwise.
func count(series string) string {
	return `count(group by (namespace, credential) (` + series + `)) or 0 * group(` + passwords("") + `)`
}

// credentials shows a platform's accounts: when their passwords last changed, what disagrees, and who asked.
func credentials() *dashboard.DashboardBuilder {
	choice := func(name, label, definition string) *dashboard.QueryVariableBuilder {
		return dashboard.NewQueryVariableBuilder(name).Label(label).Datasource(metrics()).
			Query(dashboard.StringOrMap{String: cog.ToPtr(definition)}).Definition(definition).
			Refresh(dashboard.VariableRefreshOnTimeRangeChanged).Sort(dashboard.VariableSortAlphabeticalAsc).
			Multi(true).IncludeAll(true).AllValue(".*")
	}
	return page("mintlog-credentials", "Mintlog / Credentials",
		"When each password last changed, who changed it, and which passwords are overdue.").
		Time("now-7d", "now").
		WithVariable(dashboard.NewDatasourceVariableBuilder(logsVariable).Label("Logs").Type(logsPlugin)).
		WithVariable(dashboard.NewQueryVariableBuilder("cluster").Label("Cluster in the logs").Datasource(source(logsPlugin, logsVariable)).
			Query(dashboard.StringOrMap{Map: map[string]any{"type": "fieldValue", "field": "cluster", "query": `{log_source="mintlog_change"}`, "refId": "cluster"}}).
			Definition("cluster").Refresh(dashboard.VariableRefreshOnTimeRangeChanged).Sort(dashboard.VariableSortAlphabeticalAsc)).
		WithVariable(choice("namespace", "Namespace", "label_values("+passwordMetric+", namespace)").
			Description("If only mintlog's own namespace is listed, scrape mintlog with honorLabels: true.")).
		WithVariable(choice("credential", "Credential", "label_values("+passwordMetric+`{namespace=~"$namespace"}, credential)`)).
		WithVariable(dashboard.NewTextBoxVariableBuilder("overdue_days").Label("Overdue after (days)").Description("The age at which a password must be rotated.").
			DefaultValue(dashboard.StringOrMap{String: cog.ToPtr("90")})).
		WithRow(row("Passwords")).
		WithPanel(number("Overdue", "Passwords older than the threshold. Revoked and never-issued passwords do not count.", "short", 4,
			healthy(from(1, "red")), now(count(`time() - `+passwords(`,age!="None"`)+overdue), "Overdue"))).
		WithPanel(number("Age unknown", "Passwords that were migrated or written directly, or whose ledger is unreadable. They may be overdue.", "short", 4,
			healthy(from(1, "orange")), now(count(passwords(`,age="Unknown"`)), "Age unknown"))).
		WithPanel(number("Unattributed", "Credentials with an operation that has no request in the audit log. The table names them. With the finding Gap, that log is incomplete and the user is not known yet.", "short", 4,
			healthy(from(1, "red")), now(count(passwords(`,findings=~".*Unattributed.*"`)), "Unattributed"))).
		WithPanel(number("Out of band", "Stored passwords that the mint server did not write. The table names them.", "short", 4,
			healthy(from(1, "red")), now(count(passwords(`,findings=~".*OutOfBand.*"`)), "Out of band"))).
		WithPanel(number("Other findings", "Credentials with other discrepancies between the ledger and the audit log, including gaps.", "short", 4,
			healthy(from(1, "orange")), now(count(passwords(`,findings!~"(Unattributed|OutOfBand|,)*"`)), "Others"))).
		WithPanel(number("Pending attribution", "Operations in all namespaces whose audit event has not arrived yet.", "short", 4,
			limits(base("text"), from(10, "orange")), now(`max(mintlog_attributions{attribution="Pending"})`, "Pending"))).
		WithPanel(lastChanges()).
		WithPanel(nextRotations()).
		WithPanel(curve("Overdue rotations", "Logins whose declared rotation is later than its schedule explains, and by how much.", "s", 24,
			query(`max by (namespace, credential) (mintlog_credential_rotation_overdue_seconds{namespace=~"$namespace",credential=~"$credential"}) > 0`, "{{namespace}}/{{credential}}")).
			NoValue("None reported")).
		WithRow(row("Who changed which password")).
		WithPanel(who()).
		WithPanel(lastMints()).
		WithRow(row("Operations in all namespaces")).
		WithPanel(curve("Operations by outcome", "Mint and revoke requests by response code. 409: a concurrent operation or a failed precondition. 503: check the history before retrying.", "short", 12,
			query(`round(sum by (operation, code) (increase(mintlog_operations_total[$__rate_interval]))) > 0`, "{{operation}} {{code}}"))).
		WithPanel(curve("Response time", "The mint server's request latency.", "s", 12,
			query(`histogram_quantile(0.5, sum by (operation, le) (rate(mintlog_operation_duration_seconds_bucket[$__rate_interval])))`, "{{operation}} median"),
			query(`histogram_quantile(0.99, sum by (operation, le) (rate(mintlog_operation_duration_seconds_bucket[$__rate_interval])))`, "{{operation}} 99 %"))).
		WithPanel(curve("Findings", "Findings by type. A finding remains while its operation is among the account's last ten.", "short", 12,
			query(`max by (type) (mintlog_findings) > 0`, "{{type}}"))).
		WithPanel(curve("Operations in the histories by attribution", "AuditLog: attributed to a user. Platform: there was no request. Expired: older than the log's retention period.", "short", 12,
			query(`max by (attribution) (mintlog_attributions)`, "{{attribution}}")))
}

// nextRotations is a table with one row for each declared pair, the soonest first.
func nextRotations() *table.PanelBuilder {
	const due = `max by (namespace, target) (mintlog_credential_rotation_due_timestamp_seconds{namespace=~"$namespace",credential=~"$credential"} > 0) * 1000`
	return table.NewPanelBuilder().Title("Next rotations").
		Description("When the newer password of each declared rotation becomes older than its period.").
		Datasource(metrics()).Span(24).Height(6).NoValue("None declared").
		WithTarget(now(due, "").Format(prometheusTable).RefId("A")).
		WithTransformation(dashboard.DataTransformerConfig{Id: "organize", Options: map[string]any{
			"excludeByName": map[string]bool{"Time": true},
			"renameByName":  map[string]string{"namespace": "Namespace", "target": "Target Secret", "Value": "Next due"},
		}}).
		Thresholds(limits(base("text"))).
		OverrideByName("Next due", []dashboard.DynamicConfigValue{{Id: "unit", Value: "dateTimeAsIso"}}).
		SortBy([]cog.Builder[common.TableSortByFieldState]{common.NewTableSortByFieldStateBuilder().DisplayName("Next due")})
}

// lastChanges is a table of the current passwords, the overdue ones first. In Age and Overdue, -1 means unknown.
func lastChanges() *table.PanelBuilder {
	const by = " by (namespace, credential, origin, findings, user) "
	changed := func(matchers string) string { return "max" + by + "(" + passwords(matchers) + ")" }
	unknown := " or -group" + by + "(" + passwords(`,age="Unknown"`) + ")"
	column := func(id, expr string) *prometheus.DataqueryBuilder {
		return now(expr, "").Format(prometheusTable).RefId(id)
	}
	texts := func(options map[string]any) []any { return []any{map[string]any{"type": "value", "options": options}} }
	text := func(text, color string) map[string]string { return map[string]string{"text": text, "color": color} }
	override := func(properties ...any) []dashboard.DynamicConfigValue {
		var all []dashboard.DynamicConfigValue
		for i := 0; i < len(properties); i += 2 {
			all = append(all, dashboard.DynamicConfigValue{Id: properties[i].(string), Value: properties[i+1]})
		}
		return all
	}
	return table.NewPanelBuilder().Title("Last change of each password").
		Description("User requires the chart value mint.metricsUserNames. A migrated or directly written password has an unknown age, and is overdue once that change is.").
		Datasource(metrics()).Span(24).Height(12).NoValue("-").
		WithTarget(column("A", changed("")+" * 1000")).
		WithTarget(column("B", "floor(clamp_min(time() - "+changed(`,age="Known"`)+", 0) / 86400)"+unknown)).
		WithTarget(column("C", "group"+by+"(time() - "+passwords(`,age!="None"`)+overdue+")"+unknown+" or 0 * "+changed(`,age="Known"`))).
		WithTransformation(dashboard.DataTransformerConfig{Id: "merge", Options: map[string]any{}}).
		WithTransformation(dashboard.DataTransformerConfig{Id: "organize", Options: map[string]any{
			"excludeByName": map[string]bool{"Time": true},
			"indexByName":   map[string]int{"namespace": 0, "credential": 1, "Value #A": 2, "Value #B": 3, "Value #C": 4, "origin": 5, "user": 6, "findings": 7},
			"renameByName": map[string]string{
				"namespace": "Namespace", "credential": "Credential", "Value #A": "Last change", "Value #B": "Age", "Value #C": "Overdue",
				"origin": "Origin", "user": "User", "findings": "Findings",
			},
		}}).
		Thresholds(limits(base("text"))).
		OverrideByName("Last change", override("custom.width", 170, "unit", "dateTimeAsIso", "mappings", []any{
			map[string]any{"type": "special", "options": map[string]any{"match": "nan", "result": text("unknown", "text")}},
		})).
		OverrideByName("Age", override("custom.width", 100, "unit", "suffix: days", "decimals", 0, "mappings", texts(map[string]any{"-1": text("unknown", "text")}))).
		OverrideByName("Origin", override("custom.width", 110)).
		OverrideByName("Overdue", override("custom.width", 120, "custom.cellOptions", map[string]any{"type": "color-text"},
			"mappings", texts(map[string]any{"-1": text("unknown", "orange"), "0": text("no", "text"), "1": text("yes", "red")}))).
		SortBy([]cog.Builder[common.TableSortByFieldState]{
			common.NewTableSortByFieldStateBuilder().DisplayName("Overdue").Desc(true), common.NewTableSortByFieldStateBuilder().DisplayName("Age").Desc(true),
		}).
		Filterable(true)
}

// changeRows selects the change rows of the chosen credentials. A deletecollection has the credential "*".
const changeRows = "{log_source=\"mintlog_change\"} cluster:~`^(${cluster:regex})$` namespace:~`^(${namespace:regex})$` " +
	"(credential:~`^(${credential:regex})$` or credential:=\"*\")"

// who lists every revision of each change row: anyone with insert access could hide a signed row behind a forged correction.
func who() *logs.PanelBuilder {
	return changePanel("Who changed which password", changeRows+" | sort by (_time desc, revision desc) limit 500").
		Description("The last 500 mints, revokes, direct writes, and created and deleted accounts, with their corrections. Unverified: this panel cannot check signatures or detect gaps and restores; \"mintlog who\" does.")
}

// lastMints needs no metrics, so it also has Cozystack's own accounts.
func lastMints() *logs.PanelBuilder {
	const newest = ` kind:in(Mint,Revoke) effect:=Done | sort by (_time desc) partition by (namespace, credential) limit 1 | sort by (_time desc) limit 500`
	return changePanel("Last mint or revoke of each credential", changeRows+newest).TimeFrom("1y").
		Description("From the archive, for up to 500 credentials, including those that Cozystack mints. A later direct write or deletion does not appear here. Unverified, like the panel above.")
}

func changePanel(title, query string) *logs.PanelBuilder {
	target := variants.NewUnknownDataqueryBuilderFromObject(variants.UnknownDataquery{ // the SDK has no type for LogsQL
		"datasource": source(logsPlugin, logsVariable), "expr": query, "queryType": "instant", "refId": "A",
		"maxLines": 500, // some versions of the plugin default to 50
	})
	return logs.NewPanelBuilder().Title(title).
		Datasource(source(logsPlugin, logsVariable)).Span(24).Height(11).
		WithTarget(target).
		ShowTime(true).WrapLogMessage(true).EnableLogDetails(true).
		SortOrder(common.LogsSortOrderDescending).DedupStrategy(common.LogsDedupStrategyNone)
}
