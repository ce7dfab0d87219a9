package archive

import (
	"context"
	"net/http"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/test/framework/auditlog"
	"github.com/mintlog/mintlog/test/framework/victorialogs"
)

// victoriaLogs is a real VictoriaLogs, which the test can kill and start again.
type victoriaLogs struct {
	*victorialogs.Server
	t testing.TB
}

func startVictoriaLogs(t testing.TB, flags ...string) *victoriaLogs {
	t.Helper()
	return &victoriaLogs{victorialogs.Start(t, flags...), t}
}

func (v *victoriaLogs) archive() *Archive {
	return New(v.URL, DefaultCluster, victorialogs.FlushingClient())
}

// show makes what was inserted visible.
func (v *victoriaLogs) show() {
	v.t.Helper()
	answer, err := http.Get(v.URL + "/internal/force_flush")
	require.NoError(v.t, err)
	require.NoError(v.t, answer.Body.Close())
}

// rows counts the rows of the audit log, duplicates included.
func (v *victoriaLogs) rows() int {
	v.t.Helper()
	v.show()
	total := -1
	err := v.archive().rows(context.Background(), `_stream:{log_source="audit_log"} | stats count() n`, func(r row) error {
		var err error
		total, err = strconv.Atoi(r["n"])
		return err
	})
	require.NoError(v.t, err)
	return total
}

// insertForeign sends events as Cozystack's pipeline does, with its time as a number of seconds.
func (v *victoriaLogs) insertForeign(list ...event.Event) {
	v.t.Helper()
	var records []map[string]any
	for i := range list {
		r := map[string]any{}
		for name, value := range toRow(DefaultCluster, &list[i]) {
			r[name] = value
		}
		for _, ours := range []string{"_time", "_msg", "eventID", "operation", "source", "impersonated", "requestReceivedTimestamp"} {
			delete(r, ours)
		}
		r["date"] = float64(list[i].RequestReceivedTimestamp.UnixMicro()) / 1e6
		r["requestURI"], r["tenant"], r["cluster"] = list[i].RequestURI, "tenant-root", DefaultCluster
		records = append(records, r)
	}
	victorialogs.InsertAsCozystack(v.t, v.URL, records...)
}

// epoch is recent enough for VictoriaLogs to take it.
var epoch = time.Now().UTC().Add(-time.Hour).Truncate(time.Second)

func mintEvent(i int) event.Event { return auditlog.Mint(epoch, i) }

func mints(from, to int) []event.Event { return auditlog.Mints(epoch, from, to) }

func query(t testing.TB, a *Archive, q Query) []event.Event {
	t.Helper()
	var got []event.Event
	require.NoError(t, a.Query(context.Background(), q, func(e event.Event) error {
		got = append(got, e)
		return nil
	}))
	return got
}
