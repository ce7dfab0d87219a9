package logfile

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/cmd/internal/audit"
	"github.com/mintlog/mintlog/ingest"
	"github.com/mintlog/mintlog/ingest/envelope"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/test/framework/auditlog"
	"github.com/mintlog/mintlog/test/framework/need"
)

// podReads returns lines that a search for Secrets can skip, one second apart.
func podReads(count int) (lines []string) {
	for n := range count {
		e := auditlog.Write(auditlog.Mint(start, n), time.Duration(n)*time.Second, "jane", "get")
		e.RequestURI, e.ObjectRef.Resource, e.UserAgent = "/api/v1/namespaces/shop/pods/web", "pods", "kubectl"
		lines = append(lines, auditlog.Line(e, ""))
	}
	return lines
}

// A streamedExport has one record on each line after its header.
type streamedExport struct {
	header, trailer string
	record          func(line string) string
}

var streamedExports = map[string]streamedExport{
	"table": {"time,message\n", strings.Repeat(",\n", 20_000), func(line string) string { return csvOf([][]string{{"1", line}}, ',') }},
	"cloudwatch": {"{\"events\":[\n", `{"logStreamName":"authenticator-1","message":"a"}]}` + "\n" + strings.Repeat("{\"events\":[]}\n", 3000), func(line string) string {
		return fmt.Sprintf(`{"logStreamName":"kube-apiserver-audit-1","message":%q},`+"\n", line)
	}},
	"structure": {"{\"hits\":[\n", "{}]}\n", func(line string) string { return `{"_source":` + line + "},\n" }},
}

func (e streamedExport) withoutTrailer(lines []string) string {
	var text strings.Builder
	text.WriteString(e.header)
	for _, line := range lines {
		text.WriteString(e.record(line))
	}
	return text.String()
}

// TestStreamEnd holds that the last event ends the log, although it could be skipped and other records follow it.
func TestStreamEnd(t *testing.T) {
	lines := podReads(3000)
	for format, export := range streamedExports {
		text := export.withoutTrailer(lines) + export.trailer
		for encoding, saved := range map[string]string{"plain": text, "gzip": auditlog.Gzip(text)} {
			t.Run(format+", "+encoding, func(t *testing.T) {
				r, _ := scanText(t, saved)
				require.Equal(t, format, r.Shape.Format.String())
				assert.False(t, r.isDamaged())
				assert.Equal(t, envelope.EventTime([]byte(lines[len(lines)-1])), r.Last)
				assert.Equal(t, []int{len(text), strings.Count(text, "\n"), len(lines)}, []int{int(r.Bytes), int(r.Lines), int(r.Events)})
			})
		}
		t.Run(format+", gzip without its checksum", func(t *testing.T) {
			compressed := auditlog.Gzip(text)
			r, _ := scanText(t, compressed[:len(compressed)-8])
			assert.ErrorContains(t, r.Err, "damaged gzip")
			assert.Zero(t, r.Unreadable)
			assert.EqualValues(t, len(lines), r.Events)
		})
	}
}

// TestStreamDamage holds that check names where the reading stopped, and how much it lost.
func TestStreamDamage(t *testing.T) {
	lines := podReads(200) // the format is decided before the damage
	for format, export := range streamedExports {
		for _, reason := range []string{ingest.Malformed, ingest.Oversized} {
			t.Run(format+", "+reason, func(t *testing.T) {
				intact, rest := export.withoutTrailer(lines), "}\"\"\n"+export.record(forged())+export.trailer
				if reason == ingest.Oversized {
					need.Time(t)
					rest = `"` + strings.Repeat("x", envelope.MaxRecord+1<<20)
				}
				var problems [][]any
				r, events := scanInput(t, Stdin, Options{Stdin: strings.NewReader(intact + rest), Problem: func(line int64, p ingest.Problem) {
					problems = append(problems, []any{int(line), int(p.Offset), p.Lost, p.Reason})
				}})
				assert.Equal(t, [][]any{{len(lines) + 2, len(intact), len(rest), reason}}, problems)
				assert.EqualValues(t, 1, r.Relevant)
				assert.EqualValues(t, len(intact+rest), r.Bytes)
				assert.Empty(t, events)
			})
		}
	}
}

// TestPageTokens holds that only the last page's token leaves an export incomplete, whichever reader takes it.
func TestPageTokens(t *testing.T) {
	lines, path := podReads(20), filepath.Join(t.TempDir(), "export")
	for list, format := range map[string]envelope.Format{"events": envelope.CloudWatch, "hits": Structure} {
		t.Run(format.String(), func(t *testing.T) {
			for seed := range uint64(40) {
				random := rand.New(rand.NewPCG(seed, 1))
				token := []string{"continuationToken", "nextToken"}[random.IntN(2)] // sorted before or after the list
				isPartial, pages := random.IntN(2) == 0, 1+random.IntN(4)
				var text []byte
				for number := range pages {
					records := []any{}
					for _, line := range lines[5*number:][:max(random.IntN(5), 1-number)] {
						records = append(records, map[string]string{"logStreamName": "kube-apiserver-audit-1", "message": line})
					}
					page := map[string]any{list: records}
					if isPartial || number < pages-1 {
						page[token] = fmt.Sprint("page-", number)
					}
					indented, err := json.MarshalIndent(page, "", "  ")
					require.NoError(t, err)
					text = append(append(text, indented...), '\n')
				}
				require.NoError(t, os.WriteFile(path, text, 0o600))
				r, _ := scanInput(t, path, Options{sectionSize: 1 + random.Int64N(8000)})
				require.Equal(t, format, r.Shape.Format, "seed %d", seed)
				cause, _ := r.unread()
				require.Equal(t, isPartial, cause != "", "seed %d: %s", seed, cause)
			}
		})
	}
}

// TestNarrowedSearch holds that a request for the Secret is found or reported, whatever the length of its name.
func TestNarrowedSearch(t *testing.T) {
	request := func(name string) string {
		e := auditlog.Write(auditlog.Mint(start, 0), 0, "jane", "get")
		e.ObjectRef.Name, e.RequestURI = name, "/api/v1/namespaces/shop/secrets/"+name
		return auditlog.Line(e, "")
	}
	search := func(t *testing.T, name, text string) (r *Result, matches int) {
		results, err := Scan(t.Context(), []Input{{Path: Stdin}}, Options{
			Stdin: strings.NewReader(text), Selection: selectionOf(audit.RequestQuery{Secret: name}),
			Event: func(e event.Event, _ string) {
				if e.ObjectRef.Name == name || e.Verb == "list" {
					matches++
				}
			},
		})
		require.NoError(t, err)
		return results[0], matches
	}
	others := append([]string{request("other")}, podReads(2000)...) // nothing is skipped in the head
	for _, name := range []string{"z", "smtp", "redis", "orders"} {
		for _, format := range []string{"table", "cloudwatch"} {
			t.Run(name+", "+format, func(t *testing.T) {
				cut, _, _ := strings.Cut(request(name), `"objectRef"`)
				export := streamedExports[format]
				r, matches := search(t, name, export.withoutTrailer(slices.Concat(others, []string{request(name), cut}, others[:100]))+export.trailer)
				assert.Equal(t, 1, matches)
				assert.EqualValues(t, 1, r.Relevant, "the event that names the Secret only in its URI")
			})
		}
	}
	t.Run("a row of fields among rows of lines", func(t *testing.T) {
		fields := carrierRows(`"verb"`)
		fields[1][2] = "list"
		rows := [][]string{append(fields[0], "message")}
		for _, line := range others {
			rows = append(rows, append(make([]string, len(fields[0])), line))
		}
		_, matches := search(t, "orders", csvOf(slices.Insert(rows, len(rows)-100, append(fields[1], "")), ','))
		assert.Equal(t, 1, matches)
	})
}

// TestTextPageTokens holds that a skipped line continues a token of the AWS CLI's text output.
func TestTextPageTokens(t *testing.T) {
	var page []string
	for _, line := range podReads(2000) {
		page = append(page, "EVENTS\t1\t2\tkube-apiserver-audit-1\t"+line+"\t3\n")
	}
	for name, next := range map[string]string{"continued": page[0], "not continued": ""} {
		t.Run(name, func(t *testing.T) {
			r, _ := scanText(t, strings.Join(page, "")+"NEXTTOKEN\ta\n"+next+"\n")
			require.Equal(t, Text, r.Shape.Format)
			assert.Equal(t, next == "", r.paging.hasToken)
		})
	}
}

func TestPageMarkersInArrays(t *testing.T) {
	record := fmt.Sprintf(`{"logStreamName":"kube-apiserver-audit-1","next":"a","message":%q}`, podReads(1)[0])
	for name, c := range map[string]struct {
		page      string
		isPartial bool
	}{
		"a link":                         {`{"events":[%s],"links":[{"next":"a"}]}`, true},
		"a nested token":                 {`{"meta":{"pages":[{"nextToken":"a"}]},"events":[%s]}`, true},
		"a warning":                      {`{"events":[%s],"warnings":[{"truncated":true}]}`, true},
		"an empty link":                  {`{"events":[%s],"links":[{"next":null}]}`, false},
		"a field of a record is no link": {`{"hits":[%s]}`, false},
	} {
		t.Run(name, func(t *testing.T) {
			r, _ := scanText(t, fmt.Sprintf(c.page, record))
			require.EqualValues(t, 1, r.Events)
			cause, _ := r.unread()
			assert.Equal(t, c.isPartial, cause != "", cause)
		})
	}
}
