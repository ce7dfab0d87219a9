package archivetest

import (
	"bytes"
	"context"
	"io"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/store/archive/internal/format"
	"github.com/mintlog/mintlog/store/archive/internal/search"
	"github.com/mintlog/mintlog/store/archive/internal/vlogs"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/test/framework/victorialogs"
)

// Insert sends events in the archiver's form, in no batch.
func Insert(t testing.TB, a *search.Archive, list []event.Event) error {
	t.Helper()
	for part := range slices.Chunk(list, 10) {
		lines := make([][]byte, len(part))
		for i := range part {
			_, line, err := Encode(a.Cluster(), &part[i])
			require.NoError(t, err)
			lines[i] = line
		}
		if err := a.Insert(t.Context(), vlogs.Compress(lines)); err != nil {
			return err
		}
	}
	return nil
}

func Discard(event.Event) error { return nil }

// Backup returns another VictoriaLogs with the rows that a filter selects.
func (v *VictoriaLogs) Backup(t *testing.T, filter string) *VictoriaLogs {
	var lines [][]byte
	for _, r := range victorialogs.Rows(t, v.URL, filter+" | delete _stream, _stream_id") {
		lines = append(lines, format.MarshalLine(r))
	}
	other := StartVictoriaLogs(t)
	require.NoError(t, other.Archive().Insert(t.Context(), vlogs.Compress(lines)))
	return other
}

// A Spy is a transport that lets a test refuse queries, and counts the event and change rows that the others return.
type Spy struct {
	Refuses func(query string) bool // may be nil
	Rows    atomic.Int64
}

func (s *Spy) Archive(v *VictoriaLogs) *search.Archive {
	return search.New(v.URL, search.DefaultCluster, &http.Client{Transport: s})
}

func (s *Spy) RoundTrip(r *http.Request) (*http.Response, error) {
	if s.Refuses != nil && r.Body != nil {
		body, _ := io.ReadAll(r.Body)
		r.Body = io.NopCloser(bytes.NewReader(body))
		if form, _ := url.ParseQuery(string(body)); s.Refuses(form.Get("query")) {
			return nil, context.DeadlineExceeded
		}
	}
	response, err := victorialogs.FlushingClient().Transport.RoundTrip(r)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	s.Rows.Add(int64(bytes.Count(body, []byte(`"auditID":`)) + bytes.Count(body, []byte(`"audit_id":`))))
	copied := *response
	copied.Body = io.NopCloser(bytes.NewReader(body))
	return &copied, err
}

func Quietly(search.Replayed) {}

// Encode makes the row of an event of a cluster, and its line, shrunk where it would be too long.
func Encode(cluster string, e *event.Event) (format.Row, []byte, error) {
	return format.Encode(cluster, attribution.Identities{}, e)
}

// Export is what a query of VictoriaLogs answers.
func Export(t *testing.T, v *VictoriaLogs) []format.Row {
	t.Helper()
	v.Show()
	answer, err := http.PostForm(v.URL+"/select/logsql/query", url.Values{"query": {`_stream:{log_source=~"audit_log|mintlog_seal"}`}})
	require.NoError(t, err)
	defer answer.Body.Close()
	var rows []format.Row
	require.NoError(t, vlogs.ReadRows(answer.Body, func(r format.Row) error {
		rows = append(rows, maps.Clone(r))
		return nil
	}))
	return rows
}

// VictoriaLogs is a real VictoriaLogs, which the test can kill and start again.
type VictoriaLogs struct {
	*victorialogs.Server
	T testing.TB
}

func StartVictoriaLogs(t testing.TB, flags ...string) *VictoriaLogs {
	t.Helper()
	return &VictoriaLogs{victorialogs.Start(t, flags...), t}
}

func (v *VictoriaLogs) Archive() *search.Archive {
	return search.New(v.URL, search.DefaultCluster, victorialogs.FlushingClient())
}

// Show makes what was inserted visible.
func (v *VictoriaLogs) Show() {
	v.T.Helper()
	answer, err := http.Get(v.URL + "/internal/force_flush")
	require.NoError(v.T, err)
	require.NoError(v.T, answer.Body.Close())
}

// CountRows counts the rows of the audit log, duplicates included.
func (v *VictoriaLogs) CountRows() int {
	v.T.Helper()
	v.Show()
	total := -1
	err := v.Archive().Rows(context.Background(), `_stream:{log_source="audit_log"} | stats count() n`, func(r format.Row) error {
		var err error
		total, err = strconv.Atoi(r["n"])
		return err
	})
	require.NoError(v.T, err)
	return total
}

// InsertForeign sends events as Cozystack's pipeline does, with its time as a number of seconds.
func (v *VictoriaLogs) InsertForeign(list ...event.Event) {
	v.T.Helper()
	var records []map[string]any
	for i := range list {
		r := map[string]any{}
		for name, value := range format.ToRow(search.DefaultCluster, &list[i]) {
			r[name] = value
		}
		for _, ours := range []string{"_time", "_msg", "eventID", "operation", "source", "impersonated", "requestReceivedTimestamp"} {
			delete(r, ours)
		}
		r["date"] = float64(list[i].RequestReceivedTimestamp.UnixMicro()) / 1e6
		r["requestURI"], r["tenant"], r["cluster"] = list[i].RequestURI, "tenant-root", search.DefaultCluster
		records = append(records, r)
	}
	victorialogs.InsertAsCozystack(v.T, v.URL, records...)
}

func Query(t testing.TB, a *search.Archive, q search.Query) []event.Event {
	t.Helper()
	var got []event.Event
	require.NoError(t, a.Query(context.Background(), q, func(e event.Event) error {
		got = append(got, e)
		return nil
	}))
	return got
}
