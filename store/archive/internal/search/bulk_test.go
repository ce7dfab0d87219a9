package search_test

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/store/archive/internal/archivetest"
	"github.com/mintlog/mintlog/store/archive/internal/format"
	"github.com/mintlog/mintlog/store/archive/internal/search"
	"github.com/mintlog/mintlog/store/archive/internal/timing"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/test/framework/auditlog"
)

func TestBulkReads(t *testing.T) {
	t.Parallel()
	v := archivetest.StartVictoriaLogs(t)
	start := archivetest.Epoch.Truncate(time.Minute)
	var events []event.Event
	for i := range 3000 { // 50 in each second
		events = append(events, auditlog.At(archivetest.MintEvent(i), start.Add(time.Duration(i)*20*time.Millisecond)))
	}
	require.NoError(t, archivetest.Insert(t, v.Archive(), events))
	second := func(n int) time.Time { return start.Add(time.Duration(n) * time.Second) }
	all := timing.Range{From: start, To: second(60)}

	t.Run("windows cover exactly the range, newest first", func(t *testing.T) {
		windows, err := v.Archive().Split(t.Context(), timing.Range{From: second(5), To: second(55)}, format.LogSource, "", 750)
		require.NoError(t, err)
		assert.Equal(t, []search.Window{
			{Range: timing.Range{From: second(40), To: second(55)}, Rows: 750},
			{Range: timing.Range{From: second(20), To: second(40)}, Rows: 1000},
			{Range: timing.Range{From: second(5), To: second(20)}, Rows: 750},
		}, windows)
	})
	t.Run("a scan passes each row once", func(t *testing.T) {
		var identities []string
		require.NoError(t, v.Archive().ScanFields(t.Context(), all, format.LogSource, "| sort by (_time)", func(r format.Fields) error {
			identities = append(identities, r.Get(format.FieldEventID))
			return nil
		}))
		assert.Equal(t, auditlog.Identities(events), identities)
	})
	t.Run("a scan ends with its handler's error", func(t *testing.T) {
		enough, calls := errors.New("enough"), 0
		err := v.Archive().ScanFields(t.Context(), all, format.LogSource, "", func(format.Fields) error {
			calls++
			return enough
		})
		assert.Equal(t, enough, err)
		assert.Equal(t, 1, calls)
	})
	t.Run("a scan fails if a later line is not a row", func(t *testing.T) {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			fmt.Fprint(w, strings.Repeat(`{"a":"b"}`+"\n", 50_000), `{"a":1}`)
		}))
		defer server.Close()
		err := search.New(server.URL, search.DefaultCluster, nil).ScanFields(t.Context(), all, format.LogSource, "", func(format.Fields) error { return nil })
		assert.ErrorContains(t, err, "not a VictoriaLogs response")
	})
	for name, page := range map[string]int{"windows fit a page": 2000, "ten seconds fill a page": 500, "ten seconds need several pages": 120} {
		t.Run("counted pages are in order if "+name, func(t *testing.T) {
			found := archivetest.Query(t, v.Archive(), search.Counted(search.Query{Start: all.From, End: all.To}, page))
			slices.Reverse(found)
			assert.Equal(t, auditlog.Identities(events), auditlog.Identities(found))
		})
	}
}
