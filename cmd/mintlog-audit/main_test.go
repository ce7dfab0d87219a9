package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/url"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/test/framework/auditlog"
)

func TestImportsNoKubernetesOrNATS(t *testing.T) {
	out, err := exec.Command("go", "list", "-deps", ".").Output()
	require.NoError(t, err)
	require.Contains(t, string(out), "cmd/internal/audit/who\n")
	assert.NotRegexp(t, `k8s\.io/|nats-io/|prometheus/|grpc|net/http`, string(out))
}

var start = time.Date(2026, 5, 4, 8, 0, 0, 0, time.UTC)

// request is a request for a Secret in the namespace shop.
func request(minute int, user, verb, name, query string) event.Event {
	e := auditlog.Write(auditlog.Mint(start, minute), time.Duration(minute)*time.Minute, user, verb)
	e.ObjectRef.Namespace, e.ObjectRef.Name, e.RequestURI = "shop", name, path.Join("/api/v1/namespaces/shop/secrets", name)+query
	return e
}

func lines(events ...event.Event) string { return strings.Join(auditlog.Lines(events...), "\n") + "\n" }

func quote(text string) string {
	quoted, _ := json.Marshal(text) // a string always marshals
	return string(quoted)
}

// directoryOf returns a directory with the files, named by their indexes.
func directoryOf(t *testing.T, files ...string) string {
	directory := t.TempDir()
	for i, text := range files {
		require.NoError(t, os.WriteFile(filepath.Join(directory, fmt.Sprint(i)), []byte(text), 0o600))
	}
	return directory
}

// run runs the program with arguments that have no spaces. Each file is in the directory that LOGS stands for.
func run(t *testing.T, arguments string, files ...string) (output string, err error) {
	directory := directoryOf(t, files...)
	var out bytes.Buffer
	c := command()
	c.SetOut(&out)
	c.SetErr(&out)
	c.SetArgs(strings.Fields(strings.ReplaceAll(arguments, "LOGS", directory)))
	err = c.ExecuteContext(t.Context())
	return out.String(), err
}

const whoDB = "who secret/orders-db -n shop --log LOGS"

var patch, get = auditlog.Line(request(1, "ann", "patch", "orders-db", ""), ""), auditlog.Line(request(2, "ben", "get", "orders-db", ""), "")

const bothRows = `(?m)^WRITES\n.* patch +ann .*\nREADS\n.* get +ben .*\nCovered `

func TestExports(t *testing.T) {
	forged := auditlog.Line(request(3, "framed", "get", "orders-db", ""), "")
	carrier := auditlog.Line(request(1, "ann", "patch", "orders-db", ""), `{"line":`+quote(forged)+`,"a":`+forged+`}`)
	// In record, LINE is the event, QUOTED the event in a string, and FORGED a string that the client chose.
	for name, c := range map[string]struct{ before, record, between, after, format string }{
		"logcli":        {"", `2026-05-04T08:00:00Z {job="a}b", node="cp1"} LINE`, "\n", "", "text"},
		"AWS CLI text":  {"", "EVENTS\t1\t17\tkube-apiserver-audit-1\tLINE\t17", "\n", "", "text"},
		"colors":        {"", "\x1b[32m7\x1b[m\x1b[K:LINE", "\n", "", "text"},
		"logcli JSON":   {"", `{"labels":{"auditID":"1","userAgent":FORGED},"line":QUOTED}`, "\n", "", "at .line"},
		"Loki API":      {`{"data":{"result":[{"stream":{},"values":[`, `["17",QUOTED]`, ",", `]}]}}`, "at .data.result[].values[][]"},
		"Grafana":       {"[", `{"line":QUOTED,"fields":{"requestObject_line":FORGED}}`, ",", "]", "at .[].line"},
		"Elastic":       {"", `{"kubernetes":{"audit":LINE},"user_agent":{"original":FORGED}}`, "\n", "", "at .kubernetes.audit"},
		"Elastic API":   {"{\"hits\":{\"hits\":[\n", `{"_source":LINE}`, ",\n", "\n]}}", "at .hits.hits[]._source"},
		"OTLP":          {`{"resourceLogs":[{"logRecords":[`, `{"body":{"stringValue":QUOTED}}`, ",", "]}]}", "at .resourceLogs[].logRecords[].body.stringValue"},
		"Splunk":        {"", `{"result":{"_raw":QUOTED,"auditID":"1","requestObject.line":FORGED}}`, "\n", "\n{\"lastrow\":true}", "at .result._raw"},
		"Logs Insights": {"{\n \"results\": [\n", `[{"field":"userAgent","value":FORGED},{"field":"@message","value":QUOTED}]`, ",\n", "]\n}", "at .results[][].@message"},
		"Log Analytics": {"[\n", `  {"TableName":"PrimaryResult","log_s":QUOTED}`, ",\n", "\n]", "at .[].log_s"},
		"OpenShift":     {`{"events":[`, `{"logStreamName":"cp1.kubeapi","message":QUOTED}`, ",", "]}", "at .events[].message"},
		"a list":        {"{\"rows\":[\n", "LINE", ",\n", "\n]}", "at .rows[]"},
		"with a prefix": {"", `{"line":PREFIXED}`, "\n", "", "at .line"},
	} {
		t.Run(name, func(t *testing.T) {
			wrap := func(line string) string {
				return strings.NewReplacer("LINE", line, "QUOTED", quote(line), "FORGED", quote(forged), "PREFIXED", quote("2026-05-04T08:00:00Z stdout F "+line)).Replace(c.record)
			}
			export := c.before + wrap(carrier) + c.between + wrap(get) + c.after + "\n"
			out, err := run(t, whoDB, export)
			require.NoError(t, err)
			assert.Regexp(t, bothRows, out)
			assert.Contains(t, out, c.format+"\n")
			_, err = run(t, "check LOGS/0", export)
			assert.NoError(t, err)

			out, err = run(t, whoDB, export[:strings.LastIndex(export, "ben")])
			assert.ErrorContains(t, err, "incomplete", "cut inside the second event")
			assert.NotContains(t, out, "framed")
		})
	}
}

func TestUnreadableInput(t *testing.T) {
	both := patch + "\n" + get + "\n"
	pod := request(4, "kubelet", "update", "web", "")
	pod.ObjectRef.Resource, pod.RequestURI = "pods", "/api/v1/namespaces/shop/pods/web"
	other, large := auditlog.Line(pod, ""), auditlog.Line(pod, `{"mountPath":"/var/run/secrets/kubernetes.io"}`)
	upTo := func(line, member string) string { return line[:strings.Index(line, member)] }
	aks := func(line string) string {
		return `{"category":"kube-audit","properties":{"log":` + quote(line) + "}}\n"
	}
	const klog = `I0504 08:00:00.000001       1 cacher.go:471] "initialized" resource="secrets" URI="/api/v1/secrets"` + "\n"
	for name, c := range map[string]struct {
		files []string
		err   string
	}{
		"torn after the URI":             {[]string{both + upTo(get, `"sourceIPs"`) + other + "\n"}, "incomplete"},
		"torn before the URI":            {[]string{both + upTo(get, `"stage"`) + other + "\n"}, "incomplete"},
		"torn inside the URI":            {[]string{both + upTo(get, "crets/") + other + "\n"}, "incomplete"},
		"the end of a line":              {[]string{get[strings.Index(get, `"responseStatus"`):] + "\n" + both}, "incomplete"},
		"a torn event of a pod":          {[]string{patch + "\n" + upTo(other, `"sourceIPs"`) + get + "\n"}, ""},
		"truncated by AKS":               {[]string{aks(patch) + aks(get) + aks(upTo(large, "kubernetes.io\"}"))}, ""},
		"a Secret truncated by AKS":      {[]string{aks(patch) + aks(get) + aks(upTo(get, `"stageTimestamp"`))}, "incomplete"},
		"kube-apiserver's messages":      {[]string{klog + both + `{"ts":1,"caller":"cacher/cacher.go:471","resource":"secrets"}` + "\n"}, ""},
		"an event inside a message":      {[]string{both + klog[:60] + get + "\n"}, "incomplete"},
		"a support bundle":               {[]string{both, klog, "kind: Policy\nrules:\n- resources: [\"secrets\"]\n", "{\n \"resources\": [\"secrets\"]\n}\n"}, ""},
		"gcloud's YAML in a directory":   {[]string{both, "---\nprotoPayload:\n  methodName: io.k8s.core.v1.secrets.get\n"}, "--format=json"},
		"CSV in a directory":             {[]string{both, "uri,verb\n/api/v1/namespaces/shop/secrets/orders-db,get\n"}, "CSV"},
		"key-value pairs in a directory": {[]string{both, `{"values":[{"key":"auditID","value":"1"},{"key":"verb","value":"get"}]}`}, "an audit ID but no stage"},
		"flattened rows in a directory":  {[]string{both, `[{"AuditId":"1","ObjectRef":{"resource":"secrets"}}]`}, "an audit ID but no stage"},
	} {
		t.Run(name, func(t *testing.T) {
			out, err := run(t, whoDB, c.files...)
			if c.err == "" {
				require.NoError(t, err)
				assert.Regexp(t, bothRows, out)
			} else {
				assert.ErrorContains(t, err, c.err)
				assert.Regexp(t, `(?s) ann .* ben `, out)
			}
		})
	}
}

func TestATornUserNameIsReported(t *testing.T) {
	torn := auditlog.Line(request(3, "someone", "get", "tls", ""), "")
	_, err := run(t, "who secret/* --by someone --log LOGS", get+"\n"+torn[:strings.Index(torn, "meone")]+patch+"\n")
	assert.ErrorContains(t, err, "incomplete")
}

func TestSecretQuestions(t *testing.T) {
	access := lines(request(1, "ann", "patch", "orders-db", ""), request(2, "system:serviceaccount:shop:api", "get", "orders-db", ""),
		request(3, "ben", "get", "orders-cache", ""), request(4, "ben", "get", "tls", ""), request(5, "cy", "list", "", ""))
	list := func(selector string) event.Event {
		e := request(1, "ann", "list", "", "?fieldSelector="+url.QueryEscape(selector))
		e.ObjectRef.Namespace = ""
		return e
	}
	watch := func(query string) string {
		e := request(0, "ann", "watch", "orders-db", query)
		e.Stage = "ResponseStarted"
		return lines(e, request(90, "ben", "get", "tls", ""))
	}
	const later = whoDB + " --since 2026-05-04T09:00:00Z"
	for name, c := range map[string]struct{ log, arguments, want string }{
		"a ServiceAccount as printed": {access, whoDB + " --by shop/api", `^READS\n.* shop/api .*\nCovered`},
		"a pattern":                   {access, "who secret/orders-* -n shop --log LOGS", `^WRITES\n.* orders-db +patch .*\nREADS\n.* orders-cache +get .*\n.* orders-db +get .*\nPOSSIBLE .*\n.* <any> +list `},
		"all Secrets of a user":       {access, "who secret/* --by ben --log LOGS -o csv", `^TIME.*\n.*,shop,tls,Read,.*\n.*,shop,orders-cache,Read,.*\nCovered`},
		"no Secret named":             {access, "who --by ben --log LOGS", "not access to Secrets"},
		"excluding selectors": {lines(list("metadata.namespace=staging"), list("type=a,metadata.namespace!=shop"), list("metadata.name!=orders-db"), list("metadata.name==tls")),
			whoDB, "^Nothing found"},
		"including selectors": {lines(list("metadata.namespace==shop,metadata.name!=tls")), whoDB, "^POSSIBLE READS"},
		"an escaped selector": {lines(list(`type!=a\,metadata.name\=tls`)), whoDB, "^POSSIBLE READS"},
		"a dry-run delete":    {auditlog.Line(request(1, "ann", "delete", "orders-db", ""), `{"dryRun":["All"]}`), whoDB, `^POSSIBLE READS.*\n.* delete \(dry run\) `},
		"a real delete":       {auditlog.Line(request(1, "ann", "delete", "orders-db", "?dryRun=All"), `{"preconditions":{"dryRun":["All"]}}`), whoDB, "^WRITES"},
		"a watch that ended":  {watch("?timeoutSeconds=400"), later, "^No match"},
		"a long watch":        {watch("?timeoutSeconds=4000"), later, "^READS"},
		"an unbounded watch":  {watch(""), later, "^READS"},
		"check's counts":      {access, "check LOGS/0", ": 5 events, with 0 mint or revoke requests and 0 writes of account Secrets\n$"},
	} {
		t.Run(name, func(t *testing.T) {
			out, err := run(t, c.arguments, c.log)
			require.NoError(t, err)
			assert.Regexp(t, c.want, out)
		})
	}
	for arguments, want := range map[string]string{
		"who configmap/settings --log LOGS": "out of scope", "who secret/orders-[ab] --log LOGS": "only wildcard", "who secret/orders-db": "--log is required",
	} {
		_, err := run(t, arguments, access)
		assert.ErrorContains(t, err, want)
	}
}

func gkeEntry(cluster, verb, authentication string) string {
	return `{"insertId":"` + verb + `","timestamp":"2026-05-04T08:00:00Z","resource":{"labels":{"cluster_name":"` + cluster + `","location":"eu","project_id":"p"}},` +
		`"protoPayload":{"serviceName":"k8s.io","methodName":"io.k8s.core.v1.secrets.` + verb + `","resourceName":"core/v1/namespaces/shop/secrets/orders-db",` +
		`"authenticationInfo":{` + authentication + `}}}` + "\n"
}

func TestClusters(t *testing.T) {
	both := func(layout string) string {
		return fmt.Sprintf(layout+"\n", "staging", quote(patch)) + fmt.Sprintf(layout+"\n", "prod", quote(get))
	}
	const aks = `{"resourceId":"/SUBSCRIPTIONS/0/RESOURCEGROUPS/%s/PROVIDERS/MICROSOFT.CONTAINERSERVICE/MANAGEDCLUSTERS/%s","category":"kube-audit","properties":{"log":%%s}}`
	for name, export := range map[string]string{
		"GKE":  gkeEntry("staging", "patch", `"principalEmail":"ann"`) + gkeEntry("prod", "get", `"principalEmail":"ben"`),
		"AKS":  both(fmt.Sprintf(aks, "RG", "%s")),
		"EKS":  both(`{"logGroup":"/aws/eks/%s/cluster","logStream":"kube-apiserver-audit-1","logEvents":[{"message":%s}]}`),
		"Loki": both(`{"labels":{"cluster":"%s"},"line":%s}`),
		"OTLP": both(`{"resourceLogs":[{"resource":{"attributes":[{"key":"k8s.cluster.name","value":{"stringValue":"%s"}}]},"logRecords":[{"body":%s}]}]}`),
	} {
		t.Run(name, func(t *testing.T) {
			out, err := run(t, whoDB, export)
			require.NoError(t, err)
			assert.Regexp(t, `several clusters: prod, staging.*\nWRITES\n.* staging +patch .*\nREADS\n.* prod +get `, out)
			out, err = run(t, whoDB+" --cluster prod -o json", export)
			require.NoError(t, err)
			assert.Regexp(t, `"who":"ben".*"cluster":"prod"`, out)
			assert.NotContains(t, out, `"ann"`)
			_, err = run(t, whoDB+" --cluster prd", export)
			assert.ErrorContains(t, err, "only prod, staging")
		})
	}
	out, err := run(t, whoDB, both(fmt.Sprintf(aks, "%s", "MAIN")))
	require.NoError(t, err)
	assert.Regexp(t, ` 0/staging/main +patch `, out, "two clusters of one name")
	out, err = run(t, whoDB+" --cluster prod", get)
	require.NoError(t, err)
	assert.Regexp(t, `--cluster has no effect.*\nREADS`, out)
}

func TestAnonymousRequestOnGKE(t *testing.T) {
	out, err := run(t, whoDB, gkeEntry("prod", "get", `"authoritySelector":"system:anonymous"`))
	require.NoError(t, err)
	assert.Regexp(t, "get +system:anonymous", out)
}
