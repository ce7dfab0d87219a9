package logfile

import (
	"archive/zip"
	"bytes"
	"encoding/csv"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"strings"
	"testing"
	"testing/iotest"
	"time"
	"unicode/utf8"

	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/ingest"
	"github.com/mintlog/mintlog/ingest/envelope"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/test/framework/auditlog"
	"github.com/mintlog/mintlog/test/framework/need"
)

func TestStreamCrossesItsWindow(t *testing.T) {
	line := auditlog.Line(auditlog.Mint(start, 0), `"`+strings.Repeat("x", 1<<20)+`"`)
	const events = envelope.MaxRecord>>20 + 3
	text := `{"hits":{"total":99,"hits":[` + strings.Repeat(`{"_source":`+line+`},`, events) + `{}]},"nextToken":"a"}`
	found := 0
	reader := newRecordReader(func(r *reading) {
		found++
		require.NoError(t, r.err)
		require.True(t, string(r.text) == line && r.path() == ".hits.hits[]._source", r.path())
	})
	require.NoError(t, reader.stream(newWindow(iotest.HalfReader(strings.NewReader(text)))))
	require.Equal(t, events, found)
	require.Equal(t, paging{rows: events + 1, totals: map[int64]int64{99: 1}, numbers: map[int64]bool{}, offsets: map[int64]bool{}, hasToken: true, isPaged: true}, reader.paging)
	require.ErrorIs(t, reader.stream(newWindow(io.MultiReader(strings.NewReader("{}"), iotest.ErrReader(os.ErrClosed)))), os.ErrClosed)
	require.ErrorIs(t, reader.stream(newWindow(strings.NewReader(strings.Repeat(`{"a":`, 1000)))), errTooDeep)
}

// carrierRows are the header and two rows of an event, of which the first has text from a client in two columns.
func carrierRows(text string) [][]string {
	row := func(id, agent string) []string {
		return []string{id, "ResponseComplete", "get", "jane", agent, "secrets", "shop", "db", "200", "2026-05-04 08:00:00", agent}
	}
	header := "auditID stage verb user.username userAgent objectRef.resource objectRef.namespace objectRef.name responseStatus.code stageTimestamp client"
	return [][]string{strings.Fields(header), row("1", text), row("2", "kubectl")}
}

func csvOf(rows [][]string, delimiter rune) string {
	var text bytes.Buffer
	writer := csv.NewWriter(&text)
	writer.Comma = delimiter
	_ = writer.WriteAll(rows) // a Buffer does not fail
	return text.String()
}

func tableOf(rows [][]string) string {
	text, _ := json.Marshal(map[string]any{"columns": rows[0], "rows": rows[1:]}) // strings always marshal
	return string(text)
}

// requireCarriers holds that an export of carrierRows gives their two events, or is reported.
func requireCarriers(t *testing.T, export string) {
	r, events := scanText(t, export)
	for _, e := range events {
		require.Equal(t, "jane", e.User.Username)
	}
	require.True(t, len(events) == 2 || r.isDamaged(), "%d events", len(events))
}

// FuzzCSV holds that no text ends the reader with a panic, and that no cell adds or hides a row.
func FuzzCSV(f *testing.F) {
	for _, seed := range []string{"kubectl", forged(), "\"\n" + forged(), csvOf(carrierRows(forged()), ','), "a;b\r\n\"1\";2", "| auditID |\n| - |\n| 1 |"} {
		f.Add(seed, uint8(0))
	}
	f.Fuzz(func(t *testing.T, text string, choice uint8) {
		scanText(t, "auditID,message\n"+text)
		scanText(t, text)
		requireCarriers(t, csvOf(carrierRows(text), rune(",;\t"[choice%3])))
	})
}

// FuzzTable is FuzzCSV for columns and rows in JSON.
func FuzzTable(f *testing.F) {
	for _, seed := range []string{`["1",null]`, forged(), "[" + forged() + "]", tableOf(carrierRows(forged())), `[{"field":"auditID","value":"1"}]`} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		scanText(t, `{"columns":["auditID","message"],"rows":[`+text+"]}")
		if utf8.ValidString(text) {
			requireCarriers(t, tableOf(carrierRows(text)))
		}
	})
}

// Rows are skipped only beyond the head, so these exports are longer than that.
func TestPrefilterOfTablesAndEntries(t *testing.T) {
	const count, listEvery = 9000, 97
	flat, held := carrierRows("")[:1], [][]string{{"time", "message"}}
	var entries strings.Builder
	var last time.Time
	for n := range count {
		verb, name := "get", "other"
		if n%listEvery == 0 {
			verb, name = "list", ""
		}
		e := auditlog.Write(auditlog.Mint(start, n), time.Duration(n)*time.Second, "jane", verb)
		e.ObjectRef.Name, e.RequestURI, last = name, "/api/v1/secrets", e.StageTimestamp
		stamp := last.Format(time.RFC3339Nano)
		flat = append(flat, []string{e.AuditID, "ResponseComplete", verb, "jane", strings.Repeat("x", 80), "secrets", "shop", name, "200", stamp, ""})
		held = append(held, []string{stamp, auditlog.Line(e, "")})
		fmt.Fprintf(&entries, `{"insertId":"%d","timestamp":%q,"protoPayload":{"serviceName":"k8s.io","methodName":"io.k8s.core.v1.secrets.%s",`+
			`"resourceName":"core/v1/namespaces/shop/secrets/%s","authenticationInfo":{"principalEmail":"jane"}}}`+"\n", n, stamp, verb, name)
	}
	scan := func(export string) (r Result, lists int) {
		results, err := Scan(t.Context(), []Input{{Path: Stdin}}, Options{
			Stdin: strings.NewReader(export), Selection: &Selection{Words: []string{"secrets"}, Also: secretWords("orders-db"), Match: ingest.SecretRequests.Matches},
			Event: func(e event.Event, _ string) {
				if e.Verb == "list" {
					lists++
				}
			},
		})
		require.NoError(t, err)
		return *results[0], lists
	}
	for name, export := range map[string]string{"fields": csvOf(flat, ','), "lines": csvOf(held, ';'), "entries": entries.String()} {
		r, lists := scan(export)
		require.Equal(t, count/listEvery+1, lists, name)
		require.EqualValues(t, count, r.Events, name)
		require.EqualValues(t, len(export), r.Bytes, name)
		require.Equal(t, last, r.Last, name)
		require.Zero(t, r.Unreadable, name)
	}
	held[count-500][1] = held[count-500][1][:120]
	r, _ := scan(csvOf(held, ','))
	require.EqualValues(t, 1, r.Relevant, "a line that was cut before its URI")
	flat[count-500] = flat[count-500][:5]
	r, _ = scan(csvOf(flat, ','))
	require.EqualValues(t, 1, r.Relevant, "a row that was cut before its resource")
}

func TestNestedArchivesShareOneLimit(t *testing.T) {
	need.Time(t)
	archive := func(name, content string, files int) string {
		var text strings.Builder
		writer := zip.NewWriter(&text)
		for range files { // a Builder does not fail
			file, _ := writer.CreateHeader(&zip.FileHeader{Name: name})
			_, _ = io.WriteString(file, content)
		}
		_ = writer.Close()
		return text.String()
	}
	const pathLength, inner = 200 * memberPathLength, 20
	r, _ := scanText(t, archive(strings.Repeat("a", pathLength), archive("b", "", inner), maxArchiveMembers/200/inner))
	require.ErrorContains(t, r.Err, "at most 100000 files")
}

func TestReadingsOfOneRecordAreBounded(t *testing.T) {
	record := "{"
	for i := range 4 * mostReadings {
		record += fmt.Sprintf(`"a%dauditID":"1",`, i)
	}
	s := search{names: nameCache{}}
	s.value(closed([]byte(record)), origin{})
	require.Equal(t, mostReadings+1, len(s.readings))
}

func TestValuesWithoutNamesAreRecords(t *testing.T) {
	lines := auditlog.Lines(auditlog.Mints(start, 0, 2)...)
	_, events := scanText(t, `[{"value":`+lines[0]+`},{"value":`+lines[1]+"}]")
	require.Len(t, events, 2)
}

func TestParseTime(t *testing.T) {
	want := time.Date(2026, 5, 14, 20, 0, 0, 0, time.UTC)
	for column, texts := range map[string][]string{
		"time": {
			"2026-05-14T20:00:00Z", "2026-05-14 20:00:00.000", "2026/05/14 20:00:00 UTC", "2026-05-14 22:00:00+02", "2026-05-15 01:00:00 +0500",
			"1778788800", "1778788800.0", "1778788800000", "1778788800000.0", "1778788800000000000",
			"5/14/2026 8:00:00 PM", "14/05/2026 20:00:00", "14.05.2026 20:00:00,000", "14-May-2026 20:00:00", "5/14/2026, 8:00:00 PM UTC",
		},
		"time [UTC]":        {"5/14/2026, 8:00:00.000 PM", "14/5/2026, 8:00:00\u202fpm", "May 14, 2026 @ 20:00:00.000", "2026-05-14 20:00:00"},
		" time [UTC] ":      {"14.5.2026, 20:00:00"},
		"time [Local Time]": {"2026-05-14 22:00:00+02:00"},
	} {
		for _, text := range texts {
			t.Run(text, func(t *testing.T) {
				got, err := parseTime(text, column)
				require.NoError(t, err)
				require.Equal(t, want, got)
			})
		}
	}
	for text, want := range map[string]error{
		"04/05/2026 08:00:00": errUnknownOrder, "05/05/2026 08:00:00": nil, "May 14, 2026 @ 20:00:00.000": errUnknownZone, "5/14/2026, 8:00:00 PM": errUnknownZone,
		"2026-05-04": errNoTime, "46146.33": errNoTime, "2026-05-04 08:00:00 CEST": errNoTime, "00:00.0": errNoTime, "5/14/2026 20:00": errNoTime,
		"14/14/2026 08:00:00": errNoTime, "-778788800": errNoTime, "17787888000": errNoTime, "9999999999": errNoTime, "1778788": errNoTime,
	} {
		t.Run(text, func(t *testing.T) {
			_, err := parseTime(text, "time")
			require.Equal(t, want, err)
		})
	}
}

func TestRotatedNames(t *testing.T) {
	for name, mayBeIdle := range map[string]bool{"audit.log": true, "audit-2026-05-04T08-00-00.000.log.gz": false, "audit.log.1": false} {
		require.Equal(t, mayBeIdle, periodOf(&Result{Input: Input{Path: "logs/" + name}}).mayBeIdle, name)
	}
}
