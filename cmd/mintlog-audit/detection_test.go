package main

import (
	"archive/zip"
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/test/framework/auditlog"
)

// otherLines returns about size bytes of reads of another Secret.
func otherLines(size int) string {
	line := lines(request(1, "kubelet", "get", "tls", ""))
	return strings.Repeat(line, size/len(line))
}

func TestFormatDetection(t *testing.T) {
	var indented bytes.Buffer
	require.NoError(t, json.Indent(&indented, []byte(get), "", "  "))
	largePatch := func(size int) string {
		return csvCell(auditlog.Line(request(1, "ann", "patch", "orders-db", ""), quote(strings.Repeat("x", size))))
	}
	rows := csvCell(patch) + ",\n" + csvCell(get) + ",\n"
	widest := func(cell string) string { return "[" + quote(cell) + strings.Repeat(`,"a"`, 1023) + "]" }
	pairs := func(line string) string {
		return `[{"field":"@message","value":` + quote(line) + "}" + strings.Repeat(`,{"field":"a","value":""}`, 1100) + `,{"field":"userAgent","value":` + quote(decoyLine) + "}]"
	}
	for name, export := range map[string]string{
		"lines, then indented JSON":    patch + "\n" + otherLines(900<<10) + indented.String(),
		"a large first row":            "doc\n" + largePatch(900<<10) + "\n" + csvCell(get) + "\n",
		"a first row beyond the head":  "log_s\n" + largePatch(2<<20) + "\n" + csvCell(get) + "\n",
		"a title that names a column":  "Log\ndoc,note\n" + rows,
		"a line break in the header":   "message," + csvCell("requestObject.a\n"+decoyLine+"\n") + "\n" + rows,
		"an event in the header":       "message\trequestObject." + decoyLine + "\n" + patch + "\t\n" + get + "\t\n",
		"lines without quoting":        "logStreamName,message\na," + patch + "\na," + get + "\n",
		"text after a long preamble":   strings.Repeat("1 started\n", 20<<10) + patch + " (end)\n" + get + " (end)\n",
		"a color code in a late word":  strings.ReplaceAll(otherLines(2<<20)+patch+"\n"+get+"\n"+otherLines(2<<10), "cre", "\x1b[31mcre\x1b[m"),
		"audit IDs that are not UUIDs": `{"user":` + edited(patch, func(e object) { e["auditID"] = "user" }) + `,"b":` + edited(get, func(e object) { e["auditID"] = "b" }) + "}",
		"1,024 columns":                "[" + widest("message") + "," + widest(patch) + "," + widest(get) + "]",
		"many pairs":                   "[" + pairs(patch) + "," + pairs(get) + "]",
		"long columns":                 `{"values":[[` + strings.Repeat("1,", 1100) + "2],[" + quote(patch) + "," + quote(get) + "]]}",
	} {
		t.Run(name, func(t *testing.T) {
			out, err := run(t, whoDB+" --strict", export)
			require.NoError(t, err)
			assert.Regexp(t, bothRows, out)
			assert.NotContains(t, out, decoyUser)
		})
	}
}

func TestRefusedTables(t *testing.T) {
	var workbook strings.Builder
	writer := zip.NewWriter(&workbook)
	_, err := writer.Create("xl/workbook.xml")
	require.NoError(t, err)
	require.NoError(t, writer.Close())
	padding := strings.Repeat(`,"a"`, 1023)
	header, row := `["auditID","userAgent"`+padding+"]", `["ResponseComplete",`+quote(decoyLine)+padding+"]"
	for name, c := range map[string]struct{ export, cause string }{
		"too many columns":          {`{"columns":` + header + `,"rows":[` + row + "]}", "at most 1024 columns"},
		"too many in a header row":  {"[" + header + "," + row + "]", "at most 1024 columns"},
		"too many without names":    {"[" + row + "]", "no column names"},
		"too many in TSV":           {"message\tuserAgent" + strings.Repeat("\ta", 1<<14) + "\n\t" + decoyLine + "\n", "at most 16384 cells"},
		"a short first row":         {"time\tnote\tmessage\n1\t" + decoyLine + "\n", "one cell for each column"},
		"a client's text, unquoted": {"message,userAgent\n," + decoyLine + "\n", "the rest of the input"},
		"Parquet":                   {"PAR1\x15\x00\n" + decoyLine + "\n", "Parquet; convert it with duckdb"},
		"xlsx":                      {workbook.String(), "xlsx workbook; save its sheet as CSV"},
		"an ambiguous date":         {portalCSV("UTC", "5/4/2026", "ben"), `"StageReceivedTime [UTC]" has a date whose day and month can be confused; export`},
		"a local time":              {portalCSV("Local Time", "5/14/2026", "ben"), `"StageReceivedTime [Local Time]" has a local time without its zone; export`},
	} {
		t.Run(name, func(t *testing.T) {
			out, err := run(t, whoDB+"/0", c.export)
			assert.ErrorContains(t, err, c.cause)
			assert.NotContains(t, out, decoyUser)
			_, err = run(t, whoDB+" --strict", c.export, get)
			assert.Error(t, err, "beside a log")
		})
	}
}

func TestShortRows(t *testing.T) {
	want, err := run(t, whoDB+" -o=csv", patch+"\n"+get+"\n")
	require.NoError(t, err)
	rows := "1\t" + patch + "\n2\t" + get
	for name, c := range map[string]struct {
		export string
		isRead bool
	}{
		"without their empty last cell":  {"timestamp\tmessage\tlabels\n" + rows + "\n", true},
		"of different widths":            {"timestamp\tmessage\tlabels\tnode\n" + rows + "\ta=b\n", true},
		"without a final line break":     {"timestamp\tmessage\tlabels\n" + rows, true},
		"cut before the event":           {"timestamp\tmessage\tlabels\n" + rows + "\n3", false},
		"with a client's text":           {"timestamp\tmessage\tuserAgent\n" + rows + "\n", false},
		"beside one with a surplus cell": {"timestamp\tmessage\tlabels\n" + rows + "\ta\tb\n", false},
	} {
		t.Run(name, func(t *testing.T) {
			out, err := run(t, whoDB+" -o=csv", c.export)
			if !c.isRead {
				assert.Error(t, err)
				return
			}
			require.NoError(t, err)
			assert.Equal(t, csvRows(want), csvRows(out))
			assert.NotEmpty(t, csvRows(out))
		})
	}
}

// csvRows returns the lines that start with a time.
func csvRows(output string) []string {
	return regexp.MustCompile(`(?m)^\d{4}-.*$`).FindAllString(output, -1)
}

// portalCSV is a read of orders-db, as the Azure portal saves the AKSAudit table.
func portalCSV(zone, date, user string) string {
	return fmt.Sprintf("AuditId,Stage,Verb,User,ObjectRef,ResponseStatus,StageReceivedTime [%s]\r\n1,ResponseComplete,get,%s,%s,%s,\"%s, 1:02:03.400 PM\"\r\n", zone,
		csvCell(`{"username":"`+user+`"}`), csvCell(`{"resource":"secrets","namespace":"shop","name":"orders-db"}`), csvCell(`{"code":200}`), date)
}

func TestPortalCSV(t *testing.T) {
	for user, isWindows1252 := range map[string]bool{"zoë€": false, "zo\xeb\x80": true, "zoë\x80": true} {
		out, err := run(t, whoDB+" --strict --by zoë€ -o json", portalCSV("UTC", "5/14/2026", user))
		require.NoError(t, err)
		assert.Contains(t, out, `"time":"2026-05-14T13:02:03.4Z"`)
		assert.Contains(t, out, "AKSAudit table has no impersonated users")
		assert.Equal(t, isWindows1252, strings.Contains(out, "read as Windows-1252"))
	}
}

// A result that is saved beside the logs must not withhold a later all-clear.
func TestSavedResults(t *testing.T) {
	refused, ofPod := request(3, "eve", "get", "orders-db", ""), request(4, "pat", "get", "web", "")
	refused.ResponseStatus.Code, ofPod.ObjectRef.Resource = 403, "pods"
	log := patch + "\n" + get + "\n" + lines(refused, ofPod, request(5, "velero", "list", "", ""))
	allClear := "exposure pat --strict --log LOGS --until " + ofPod.StageTimestamp.Add(time.Second).Format(time.RFC3339)
	for question, formats := range map[string]string{
		whoDB:                             "table json csv",
		whoDB + " --denied":               "table",
		whoDB + " --by velero":            "table",
		whoDB + " --operation delete":     "table csv",
		whoDB + " --by nobody --since 1h": "table",
		"who --log LOGS":                  "table json csv",
		"exposure ben --log LOGS":         "table wide json csv",
		"exposure velero --log LOGS":      "table",
		"exposure pat --log LOGS":         "table",
		"check LOGS/0":                    "text json",
	} {
		for format := range strings.FieldsSeq(formats) {
			t.Run(question+" -o "+format, func(t *testing.T) {
				result, err := run(t, question+" -o "+format, lines(auditlog.Mint(start, 3))+log)
				require.NoError(t, err)
				out, err := run(t, allClear, log, result)
				assert.NoError(t, err, "%s\n%s", result, out)
				assert.Contains(t, out, "a result of who, exposure or check")
			})
		}
	}
	t.Run("collected by jq --slurp", func(t *testing.T) {
		result, err := run(t, whoDB+" -o json", log)
		require.NoError(t, err)
		row, _, _ := strings.Cut(result, "\n")
		out, err := run(t, allClear, log, "[\n  "+row+"\n]\n")
		assert.NoError(t, err, out)
	})
}

func TestUnrelatedFiles(t *testing.T) {
	log := lines(auditlog.Mint(start, 3)) + patch + "\n" + get + "\n"
	for name, file := range unrelatedFiles {
		t.Run(name, func(t *testing.T) {
			_, err := run(t, whoDB+" --strict", log, file)
			assert.NoError(t, err)
			_, err = run(t, whoDB+"/*", log, file)
			assert.Error(t, err, "if it is named")
		})
	}
	t.Run("a late request for a Secret", func(t *testing.T) {
		_, err := run(t, whoDB, log, strings.Repeat(unrelatedFiles["an access log"], 2000)+`{"request_uri":"/api/v1/secrets"}`)
		assert.ErrorContains(t, err, "incomplete")
	})
}

func TestPagesInFiles(t *testing.T) {
	page := func(members string) string { return `{"events":[` + get + "]" + members + "}\n" }
	next, last, forward := page(`,"nextToken":"a"`), page(""), page(`,"nextForwardToken":"f"`)
	minutes := func(first, last int, members string) string {
		return `{"events":[` + lines(request(first, "jane", "get", "orders-db", "")) + "," + lines(request(last, "jane", "get", "orders-db", "")) + "]" + members + "}\n"
	}
	type files = map[string]string
	tenPages := files{"p10.json": last}
	for number := 1; number < 10; number++ {
		tenPages[fmt.Sprintf("p%d.json", number)] = next
	}
	for name, c := range map[string]struct {
		files     files
		isCovered bool
	}{
		"in numeric order":          {tenPages, true},
		"oldest first":              {files{"p1": minutes(1, 3, `,"nextToken":"a"`), "p2": minutes(3, 5, "")}, true},
		"newest first":              {files{"p1": minutes(3, 5, `,"nextToken":"a"`), "p2": minutes(1, 3, "")}, true},
		"a query for each server":   {files{"cp1": minutes(1, 3, `,"nextToken":"a"`), "cp2": minutes(1, 3, "")}, false},
		"a missing first page":      {files{"p2": next, "p3": last}, false},
		"named by offset":           {files{"from0": page(`,"total":2`), "from500": page(`,"total":2`)}, true},
		"a repeated token":          {files{"p1": forward, "p2": `{"events":[],"nextForwardToken":"f"}`}, true},
		"an empty page, not last":   {files{"p1": forward, "p2": `{"events":[],"nextForwardToken":"g"}`}, false},
		"a page that is kept twice": {files{"p1": forward, "p2": forward}, false},
		"twice in one file":         {files{"p": forward + forward}, false},
		"a missing number":          {files{"p1": next, "p3": last}, false},
		"a missing last page":       {files{"p1": last, "p2": next}, false},
		"another name":              {files{"a1": next, "b2": last}, false},
		"a query for each day":      {files{"2026-05-03.json": next, "2026-05-04.json": last}, false},
		"a log that is no page":     {files{"p1": next, "p2": get + "\n"}, false},
		"another total":             {files{"p1": page(`,"total":2`), "p2": last}, false},
	} {
		t.Run(name, func(t *testing.T) {
			directory := t.TempDir()
			for name, text := range c.files {
				require.NoError(t, os.WriteFile(filepath.Join(directory, name), []byte(text), 0o600))
			}
			out, err := run(t, "who secret/orders-db -n shop --strict --log "+directory)
			assert.Equal(t, c.isCovered, err == nil, out)
		})
	}
}
