package logfile

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/ingest"
	"github.com/mintlog/mintlog/ingest/envelope"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/test/framework/auditlog"
)

// Records are skipped only beyond the head, so these logs are longer than that.
func TestPrefilterAndSectionsLoseNothing(t *testing.T) {
	var all []string
	var wanted []event.Event
	for n := range 2400 {
		e := auditlog.Write(auditlog.Mint(start, n), time.Duration(n)*time.Second, "jane", "get")
		e.RequestURI = "/api/v1/namespaces/shop/pods/web"
		switch {
		case n%97 == 0:
			e.ObjectRef.Name = "orders-db"
			wanted = append(wanted, e)
		case n%5 != 0:
			e.ObjectRef.Resource = "pods"
		}
		all = append(all, auditlog.Line(e, ""))
	}
	each := func(before, layout, between, after string) func([]string) string {
		return func(lines []string) string {
			records := make([]string, len(lines))
			for i, line := range lines {
				records[i] = fmt.Sprintf(layout, line)
			}
			return before + strings.Join(records, between) + after
		}
	}
	cli := auditlog.Shape{Name: "indented AWS CLI", Wrap: each("{\n  \"events\": [\n",
		"    {\n      \"logStreamName\": \"kube-apiserver-audit-1\",\n      \"message\": %q\n    }", ",\n", "\n  ],\n  \"searchedLogStreams\": []\n}\n")}
	loki := auditlog.Shape{Name: "Loki", Wrap: each("", `{"line":%q}`, "\n", "\n")}
	path := filepath.Join(t.TempDir(), "log")
	scan := func(text string) (r Result, found []event.Event) {
		require.NoError(t, os.WriteFile(path, []byte(text), 0o600))
		results, err := Scan(t.Context(), []Input{{Path: path}}, Options{
			sectionSize: 200 << 10, Selection: &Selection{Words: []string{"secrets"}, Also: []string{"orders-db"}, Match: ingest.SecretRequests.Matches},
			Event: func(e event.Event, _ string) {
				if e.ObjectRef.Name == "orders-db" {
					found = append(found, e)
				}
			},
		})
		require.NoError(t, err)
		return *results[0], found
	}
	for _, shape := range append(auditlog.Shapes(), cli, loki) {
		r, found := scan(shape.Wrap(all))
		require.ElementsMatch(t, auditlog.Identities(wanted), auditlog.Identities(found), shape.Name)
		require.Zero(t, r.Unreadable, shape.Name)
		if shape.Name != "Firehose object" { // a small batch that is skipped counts once
			require.EqualValues(t, len(all), r.Events, shape.Name)
		}
		require.Equal(t, envelope.EventTime([]byte(all[len(all)-1])), r.Last, shape.Name)
	}
	for _, shape := range []auditlog.Shape{auditlog.Shapes()[0], cli, loki} {
		damaged := slices.Clone(all)
		damaged[2001] = all[2001][:100] + all[2002]
		r, _ := scan(shape.Wrap(damaged))
		require.EqualValues(t, 1, r.Relevant, "%s, torn before the URI", shape.Name)
	}
}
