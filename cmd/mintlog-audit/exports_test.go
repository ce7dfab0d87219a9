package main

import (
	"archive/tar"
	"bytes"
	"encoding/base64"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/test/framework/auditlog"
)

var decoyLine = auditlog.Line(request(3, decoyUser, "get", "orders-db", ""), "")

func csvCell(text string) string { return `"` + strings.ReplaceAll(text, `"`, `""`) + `"` }

// edited returns a line with its fields changed.
func edited(line string, change func(object)) string {
	record := parse(line)
	change(record)
	return marshal(record)
}

func TestRecordShapes(t *testing.T) {
	both := func(wrap func(line string) string) string { return wrap(patch) + "\n" + wrap(get) + "\n" }
	azure := func(line string) string {
		e := parse(line)
		return marshal(object{
			"AuditId": e["auditID"], "Stage": e["stage"], "RequestUri": e["requestURI"], "Verb": e["verb"], "User": marshal(e["user"]),
			"UserAgent": decoyLine, "ObjectRef": marshal(e["objectRef"]), "ResponseStatus": marshal(e["responseStatus"]), "RequestObject": "None",
			"RequestReceivedTime": e["requestReceivedTimestamp"], "StageReceivedTime": e["stageTimestamp"],
		})
	}
	datadog := func(line string) string {
		return edited(line, func(e object) {
			e["http"], e["responseStatus"] = object{"method": e["verb"], "status_code": 200}, object{}
			delete(e, "verb")
		})
	}
	large := auditlog.Line(request(2, "ben", "get", "orders-db", ""), quote(strings.Repeat("x", 16<<20)))
	for name, export := range map[string]string{
		"AKSAudit": both(azure),
		"Datadog":  both(datadog),
		"Logs Insights as text": "Complete\n" + both(func(line string) string {
			return "RESULTS\tclient\t" + decoyLine + "\nRESULTS\t@message\t" + line
		}),
		"a copy of the object's name": both(func(line string) string {
			return `{"audit":` + line + `,"orchestrator":{"resource":{"name":` + quote(decoyLine) + `}}}`
		}),
		"highlights": both(func(line string) string {
			return `{"_source":{"message":` + quote(line) + `},"highlight":{"message":[` + quote(strings.ReplaceAll(line, "shop", "<em>shop</em>")) + `]}}`
		}),
		"labels without an audit ID": both(func(line string) string {
			return `{"labels":{"objectRef_resource":"secrets","stage":"production"},"line":` + quote(line) + "}"
		}),
		"a title above a log":   "Filter: objectRef.resource=secrets, last day\n" + patch + "\n" + get + "\n",
		"a padded title":        "By user name;;\nnote;userAgent;doc\n" + both(func(line string) string { return "x;" + csvCell(decoyLine) + ";" + csvCell(line) }),
		"all pages as text":     "EVENTS\t1\t" + patch + "\t17\nNEXTTOKEN\ta\nEVENTS\t2\t" + get + "\t17\n",
		"a whole query as text": "Complete\nRESULTS\t@message\tstarted\nRESULTS\t@message\t" + patch + "\nRESULTS\t@message\t" + get + "\nSTATISTICS\t900.0\t3.0\t70.0\n",
		"logfmt":                both(func(line string) string { return "user_agent=" + quote(decoyLine) + " msg=" + quote(line) }),
		"offsets of a queue":    both(func(line string) string { return `{"offset":70,"batch":[` + line + "]}" }),
		"JSON strings":          both(quote),
		"a header row":          `[["userAgent","message"],[` + quote(decoyLine) + "," + quote(patch) + `],["",` + quote(get) + "]]",
		"Athena":                `{"Rows":[{"Data":[{"VarCharValue":"line"}]},{"Data":[{"VarCharValue":` + quote(patch) + `}]},{"Data":[{"VarCharValue":` + quote(get) + `}]}]}`,
		"columns of lines":      `{"data":{"values":[[1,2],[` + quote(patch) + "," + quote(get) + `]]}}`,
		"indexes as names":      `{"0":{"a":` + patch + `},"1":{"a":` + get + "}}",
		"CSV (Macintosh)":       "time,message\r1," + csvCell(patch) + "\r2," + csvCell(get) + "\r",
		"two joined CSVs":       both(func(line string) string { return "time,message\n17," + csvCell(line) }),
		"a cell with rows":      "note,message\n" + both(func(line string) string { return csvCell("\nx,"+csvCell("y")+"\n") + "," + csvCell(line) }),
		"a 16 MiB line":         `{"a":` + patch + "}\n" + `{"a":` + large + "}\n",
		"a 16 MiB record":       "[\n" + `{"a":` + patch + "},\n" + `{"a":` + large + "}]",
		"archives":              auditlog.Gzip(tarOf(patch, "\x00\x05\x16\x07\x00\x02", zipOf(auditlog.Gzip(get)))),
	} {
		t.Run(name, func(t *testing.T) {
			out, err := run(t, whoDB+" --strict", export)
			require.NoError(t, err)
			assert.Regexp(t, bothRows, out)
			assert.NotContains(t, out, decoyUser)
		})
	}
}

func TestRefusedRecords(t *testing.T) {
	without := func(names ...string) string {
		record := flatten(parse(get), ".", false)
		for _, name := range names {
			delete(record, name)
		}
		return marshal(record)
	}
	encryptedZip := []byte(zipOf(get, patch))
	encryptedZip[bytes.LastIndex(encryptedZip, []byte("PK\x01\x02"))+8] |= 1 // a flag in the central directory
	damagedTar := auditlog.Gzip(tarOf(get))
	for name, c := range map[string]struct{ export, cause string }{
		"two events":                       {`{"a":` + get + `,"b":` + quote(decoyLine) + "}", "two readings are possible"},
		"an event beside other fields":     {strings.Replace(without(), "{", `{"message":`+quote(decoyLine)+",", 1), "two readings are possible"},
		"an event beside a damaged one":    {`{"a":` + quote(get[:300]) + `,"b":` + quote(decoyLine) + "}", "two readings are possible"},
		"a field with two values":          {strings.Replace(without(), "{", `{"VERB":"list",`, 1), "different values"},
		"only a user agent":                {`{"userAgent":` + quote(decoyLine) + "}", "do not include an audit ID"},
		"a row without names":              {`[["1","ResponseComplete","get",` + quote(decoyLine) + "]]", "no column names"},
		"a line without names":             {"1\tResponseComplete\tget\t" + decoyLine, "inside other text"},
		"a short row":                      {`{"columns":["userAgent","message"],"rows":[[` + quote(decoyLine) + "]]}", "one cell for each column"},
		"a short row of CSV":               {"auditID,userAgent,message\n1," + csvCell(decoyLine), "one cell for each column"},
		"a cut cell":                       {"time,message\n1," + csvCell(get) + "\n2," + csvCell(get)[:300], "the rest of the input"},
		"quotes in raw TSV":                {"auditID\tuserAgent\n1\t\"\n2\tx\n3\t\"\n", "look like rows"},
		"no verb":                          {strings.Replace(get, `"verb":"get",`, "", 1), "has no verb"},
		"no verb in a later line":          {patch + "\n" + strings.Replace(get, `"verb":"get",`, "", 1), "has no verb"},
		"an HTTP method":                   {strings.Replace(without("verb"), "{", `{"http.method":"GET",`, 1), "no verb"},
		"no resource":                      {without("objectRef.resource"), "no objectRef"},
		"no name":                          {without("objectRef.name"), "no objectRef.name"},
		"no namespace":                     {without("objectRef.namespace"), "no objectRef.namespace"},
		"an altered name":                  {strings.Replace(without(), `"orders-db"`, `"Orders-db"`, 1), "does not fit its requestURI"},
		"no user":                          {without("user.username"), "no user.username"},
		"no status":                        {without("responseStatus.code"), "no responseStatus.code"},
		"an ambiguous date":                {strings.ReplaceAll(without(), "2026-05-04T", "05/04/2026 "), "year first"},
		"another product":                  {`{"auditID":"1","requestURI":"/v1/secrets/shop/orders-db","user":{"name":"u-1"},"method":"GET"}`, "not from kube-apiserver"},
		"a row that looks like a header":   {"verb,objectRef.name,userAgent\nget,log,kubectl\nget,x," + csvCell(decoyLine), "do not include an audit ID"},
		"a copy without an audit ID":       {`{"objectRef.name":"orders-db","userAgent":` + quote(decoyLine) + `,"client":` + quote(decoyLine) + "}", "do not include an audit ID"},
		"other fields without an audit ID": {`{"objectRef.name":"tls","client":` + quote(decoyLine) + "}", "two readings are possible"},
		"a tab in a user agent":            {"auditID\tuserAgent\timpersonatedUser.username\n1\tx\t" + decoyUser + "\t\n", "one cell for each column"},
		"too many cells":                   {"auditID,message\n" + strings.Repeat(",", 1<<14) + "\n", "at most 16384 cells"},
		"nested copies":                    {`{"a":` + get + "}\n" + strings.Repeat(`{"0":`, 60) + `"` + strings.Repeat("x", 1<<20) + `"` + strings.Repeat("}", 60), "nested too deeply"},
		"an entry after plain lines":       {get + "\n" + `{"protopayload_auditlog":{"methodName":"io.k8s.core.v1.secrets.get"}}` + "\n", "could hold Secret requests"},
		"a tar cut between files":          {strings.TrimSuffix(tarOf(get), strings.Repeat("\x00", 1024)), "unexpected EOF"},
		"the same event at another time":   {`{"a":` + get + `,"b":` + strings.ReplaceAll(get, "2026-05-04T", "2026-05-05T") + "}", "two readings are possible"},
		"no API group":                     {strings.Replace(without(), "/api/v1/", "/apis/example.com/v1/", 1), "no objectRef.apiGroup"},
		"a damaged list":                   {`{"hits":[{"a":` + patch + `};{"a":` + get + "}]}", "invalid JSON"},
		"an encrypted file":                {string(encryptedZip), "encrypted"},
		"an altered decision":              {strings.Replace(without(), `"allow"`, `"Allow"`, 1), "must be allow or forbid"},
		"an entry's altered decision":      {`{"a":` + strings.Replace(loggingEntry(request(2, "ben", "get", "orders-db", ""), ""), `"allow"`, `"Allow"`, 1) + "}", "must be allow or forbid"},
		"a cut archive":                    {damagedTar[:len(damagedTar)-4], "unexpected EOF"},
		"two joined archives":              {tarOf(patch) + tarOf(get), "follows the end"},
		"deep archives":                    {tarOf(tarOf(tarOf(tarOf(get)))), "nested at most 3"},
	} {
		t.Run(name, func(t *testing.T) {
			out, err := run(t, whoDB+"/0", c.export)
			assert.ErrorContains(t, err, c.cause)
			assert.NotContains(t, out, decoyUser)
			assert.NotContains(t, out, "audit policy")
		})
	}
}

func TestDryRunInFlattenedBody(t *testing.T) {
	line := auditlog.Line(request(3, "cy", "delete", "orders-db", ""), `{"dryRun":["All"]}`)
	rows := func(export string) []string {
		out, err := run(t, whoDB+" -o json", get+"\n", export+"\n")
		require.NoError(t, err)
		return jsonRow.FindAllString(out, -1)
	}
	require.NotEqual(t, rows(line), rows(strings.Replace(line, "All", "", 1)))
	assert.Equal(t, rows(line), rows(marshal(flatten(parse(line), ".", false))))
}

func TestEntriesOfOtherServicesAreIgnored(t *testing.T) {
	entry := func(user string) string {
		return `{"result":` + loggingEntry(request(len(user), user, "get", "orders-db", ""), "") + "}\n"
	}
	out, err := run(t, whoDB+" --strict", entry("ben")+strings.Replace(entry(decoyUser), `"k8s.io"`, `"example.com"`, 1))
	require.NoError(t, err)
	assert.Contains(t, out, " ben ")
	assert.NotContains(t, out, decoyUser)
}

func TestUnknownHTTPMethodIsNoDamage(t *testing.T) {
	unknown := strings.Replace(auditlog.Line(auditlog.Refused(request(3, "cy", "x", "tls", "")), ""), `"verb":"x"`, `"verb":""`, 1)
	_, err := run(t, whoDB+" --strict", patch+"\n"+get+"\n"+unknown+"\n")
	assert.NoError(t, err)

	options := request(3, "cy", "", "web", "")
	options.ObjectRef.Resource, options.ObjectRef.Subresource, options.RequestURI = "services", "proxy", "/api/v1/namespaces/shop/services/web/proxy/"
	_, err = run(t, "check LOGS/0", lines(options))
	assert.NoError(t, err)
}

func TestUnreadInputIsNotCovered(t *testing.T) {
	pod := request(1, "kubelet", "get", "web", "")
	pod.ObjectRef.Resource, pod.RequestURI = "pods", "/api/v1/namespaces/shop/pods/web"
	line := auditlog.Line(pod, "")
	cloudWatch := `{"logStreamName":"kube-apiserver-audit-1","message":` + quote(line) + "}"
	for name, c := range map[string]struct {
		files []string
		cause string
	}{
		"a total":          {[]string{`{"hits":{"total":{"value":7},"hits":[{"_source":` + line + "}]}}"}, "has 1 of the 7 records"},
		"a lower bound":    {[]string{`{"hits":{"total":{"value":1,"relation":"gte"},"hits":[{"_source":` + line + "}]}}"}, "partial result"},
		"recordsMatched":   {[]string{`{"results":[[{"field":"@message","value":` + quote(line) + `}]],"statistics":{"recordsMatched":2.0}}`}, "has 1 of the 2"},
		"a running query":  {[]string{`{"results":[[{"field":"@message","value":` + quote(line) + `}]],"status":"Running"}`}, "partial result"},
		"a trailing token": {[]string{"{\n \"events\": [\n  " + cloudWatch + "\n ],\n \"NextToken\": \"a\"\n}\n"}, "next page"},
		"a leading token":  {[]string{`{"nextToken":"a","events":[` + cloudWatch + `],"searchedLogStreams":[{"a":1},{"a":2}]}`}, "next page"},
		"a page in a page": {[]string{`{"pages":[{"data":[` + line + `],"nextToken":"a"}]}`}, "next page"},
		"an empty page":    {[]string{line, `{"events":[],"nextToken":"a"}`}, "next page"},
		"a timeout":        {[]string{`{"timed_out":true,"hits":{"hits":[{"_source":` + line + "}]}}"}, "partial result"},
		"only a token":     {[]string{line, `{"nextPageToken":"a"}`}, "next page"},
		"an EventList":     {[]string{`{"kind":"EventList","metadata":{"continue":"a"},"items":[` + line + "]}"}, "next page"},
		"a nested token":   {[]string{`{"events":[` + line + `],"meta":{"took":{},"page":{"after":"a"}}}`}, "next page"},
		"a histogram":      {[]string{`{"hits":{"total":2,"hits":[` + line + `]},"buckets":[{},{},{}]}`}, "has 1 of the 2"},
		"two queries":      {[]string{`{"total":1,"hits":[` + line + "]}\n" + `{"total":2,"hits":[` + line + "]}"}, "has 2 of the 3"},
		"a token as text":  {[]string{"EVENTS\t1\t" + line + "\t17\nNEXTTOKEN\ta\n"}, "next page"},
		"a total as text":  {[]string{"Complete\nRESULTS\t@message\t" + line + "\nSTATISTICS\t900.0\t5.0\t70.0\n"}, "has 1 of the 5"},
		"a status as text": {[]string{"Running\nRESULTS\t@message\t" + line + "\n"}, "partial result"},
		"gzip in base64":   {[]string{line, base64.StdEncoding.EncodeToString([]byte(auditlog.Gzip(get)))}, "may hold audit events"},
		"Pub/Sub":          {[]string{line, marshal(object{"data": []byte(loggingEntry(pod, ""))})}, "may hold audit events"},
		"Parquet":          {[]string{line, "PAR1\x15\x00\x15"}, "may hold audit events"},
		"a leading zero":   {[]string{line, "\x00\x01\x02\x03"}, "may hold audit events"},
		"XML":              {[]string{line, "<row><auditID>1</auditID></row>"}, "may hold audit events"},
		"base64":           {[]string{line, `{"body":"eyJraW5kIjoiRXZlbnQiLCJhcGlW"}`}, "may hold audit events"},
		"a proxy's log":    {[]string{`{"a":` + line + "}\n" + `{"path":"/api/v1/secrets"}`}, "may hold audit events"},
	} {
		t.Run(name, func(t *testing.T) {
			out, err := run(t, whoDB, c.files...)
			require.NoError(t, err)
			assert.Regexp(t, "Not covered: .*"+c.cause+".*\nSearched ", out)
			assert.NotContains(t, out, "audit policy")
			_, err = run(t, whoDB+" --strict", c.files...)
			assert.ErrorContains(t, err, "not covered")
		})
	}
}

func TestLinksInDirectories(t *testing.T) {
	for target, isCovered := range map[string]bool{"audit.log": true, ".": true, "absent.log": false, t.TempDir(): false} {
		directory := t.TempDir()
		require.NoError(t, os.WriteFile(filepath.Join(directory, "audit.log"), []byte(get+"\n"), 0o600))
		require.NoError(t, os.Symlink(target, filepath.Join(directory, "link")))
		out, err := run(t, "who secret/orders-db -n shop --strict --log "+directory)
		assert.Equal(t, isCovered, err == nil, out)
		assert.Equal(t, !isCovered, strings.Contains(out, "is a link"), out)
	}
}

func TestLinkToADirectoryWithALongerName(t *testing.T) {
	directory := filepath.Join(t.TempDir(), "logs")
	require.NoError(t, os.Mkdir(directory, 0o700))
	require.NoError(t, os.Mkdir(directory+"-old", 0o700))
	require.NoError(t, os.WriteFile(filepath.Join(directory, "audit.log"), []byte(get+"\n"), 0o600))
	require.NoError(t, os.Symlink(directory+"-old", filepath.Join(directory, "old")))
	out, err := run(t, "who secret/orders-db -n shop --strict --log "+directory)
	assert.Error(t, err)
	assert.Contains(t, out, "is a link")
}

func TestLinksInArchives(t *testing.T) {
	for name, c := range map[string]struct {
		kind      byte
		target    string
		isCovered bool
	}{
		"a hard link":         {tar.TypeLink, "logs/audit.log", true},
		"a symbolic link":     {tar.TypeSymlink, "audit.log", true},
		"the start of a name": {tar.TypeSymlink, "audit", false},
	} {
		t.Run(name, func(t *testing.T) {
			var archive strings.Builder
			writer := tar.NewWriter(&archive)
			require.NoError(t, writer.WriteHeader(&tar.Header{Name: "logs/audit.log", Size: int64(len(get) + 1)}))
			fmt.Fprintln(writer, get)
			require.NoError(t, writer.WriteHeader(&tar.Header{Name: "logs/link", Typeflag: c.kind, Linkname: c.target}))
			require.NoError(t, writer.Close())
			out, err := run(t, whoDB+" --strict", archive.String())
			assert.Equal(t, c.isCovered, err == nil, out)
		})
	}
}

// Each list name takes another reader.
func TestMissingPages(t *testing.T) {
	cloudWatch := `{"logStreamName":"kube-apiserver-audit-1","message":` + quote(get) + "}"
	for list, record := range map[string]string{"items": get, "events": cloudWatch, "results": get} {
		for pages, isCovered := range map[string]bool{"0": true, "0 1 2": true, "1 0": true, "1": false, "0 2": false, "0 0 2": false} {
			t.Run(list+" at the offsets "+pages, func(t *testing.T) {
				var export string
				for offset := range strings.FieldsSeq(pages) {
					export += fmt.Sprintf("{\n \"offset\": %s,\n %q: [\n  %s\n ],\n \"limit\": 1\n}\n", offset, list, record)
				}
				out, err := run(t, whoDB+" --strict", export)
				assert.Equal(t, isCovered, err == nil, out)
				assert.Equal(t, !isCovered, strings.Contains(out, "lacks a page"), out)
			})
		}
	}
	t.Run("the first number", func(t *testing.T) {
		out, err := run(t, whoDB+" --strict", `{"page":2,"results":[`+get+"]}\n")
		assert.Error(t, err)
		assert.Contains(t, out, "lacks a page")
	})
}

func TestLineBreaksInTabSeparatedFields(t *testing.T) {
	whole := "message\tobjectRef.name\n" + patch + "\torders-db\n" + get + "\torders-db\n"
	t.Run("a cut last row keeps the others", func(t *testing.T) {
		out, err := run(t, whoDB, whole+get[:200])
		assert.ErrorContains(t, err, "may be incomplete")
		assert.Contains(t, out, " ben ")
	})
	t.Run("a quoted line break adds no row", func(t *testing.T) {
		e := auditlog.Refused(request(4, "mallory", "create", "", ""))
		e.ObjectRef.Name = "a\nb"
		export := "message\tobjectRef.name\n" + csvCell(get) + "\torders-db\n" + csvCell(auditlog.Line(e, "")) + "\t" + csvCell(e.ObjectRef.Name) + "\n"
		out, err := run(t, whoDB, export)
		assert.NoError(t, err)
		assert.Contains(t, out, " ben ")
	})
}

func TestClusterNamesOfStores(t *testing.T) {
	for name, layout := range map[string]string{
		"Logs Insights": `{"@log":"1:/aws/eks/%s/cluster","@message":%s}`,
		"Datadog":       `{"tags":["env:a","kube_cluster_name:%s"],"attributes":%s}`,
	} {
		out, err := run(t, whoDB, fmt.Sprintf(layout+"\n"+layout, "staging", patch, "prod", get))
		require.NoError(t, err, name)
		assert.Contains(t, out, "several clusters: prod, staging", name)
	}
}

func TestCheckReadsArchives(t *testing.T) {
	out, err := run(t, "check LOGS/0", tarOf("Notes.\n", patch+"\n", get+"\n"))
	require.NoError(t, err)
	assert.Contains(t, out, ": 2 events")
	_, err = run(t, "check LOGS/0", zipOf("Notes.\n"))
	assert.Error(t, err)
	out, err = run(t, "check LOGS/0", tarOf(get+"\n", "PAR1\x15\x00\x15"))
	assert.Error(t, err)
	assert.Contains(t, out, "may hold audit events")
}

func TestIdleServer(t *testing.T) {
	log := func(from, to time.Duration, resource string) string {
		var events []event.Event
		for at := from; at <= to; at += 2 * time.Second {
			e := auditlog.At(request(int(at/time.Second), "system:apiserver", "get", "tls", ""), start.Add(at))
			e.RequestURI += resource
			events = append(events, e)
		}
		return lines(events...)
	}
	for name, c := range map[string]struct {
		silence   time.Duration
		resource  string
		isCovered bool
	}{
		"between two watches":   {10 * time.Minute, "", true},
		"for longer":            {13 * time.Minute, "", false},
		"although leases renew": {4 * time.Minute, "/leases/a", false},
	} {
		t.Run(name, func(t *testing.T) {
			out, err := run(t, whoDB+" --strict", log(0, 2*time.Minute+c.silence, ""), log(time.Second, 2*time.Minute, c.resource))
			assert.Equal(t, c.isCovered, err == nil, out)
			assert.Equal(t, !c.isCovered, strings.Contains(out, "before the logs of other kube-apiservers"))
		})
	}
}
