package search_test

import (
	"fmt"
	"runtime"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/store/archive/internal/archivetest"
	"github.com/mintlog/mintlog/store/archive/internal/search"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/test/framework/victorialogs"
)

// The join holds each request for as long as its commit can take, and a tenant chooses how many there are.
func TestChangesDoNotKeepTheirRows(t *testing.T) {
	const copies, padding = 40, 200 << 10
	v := archivetest.StartVictoriaLogs(t)
	require.NoError(t, archivetest.Insert(t, v.Archive(), []event.Event{archivetest.MintEvent(0)}))
	row := victorialogs.Rows(t, v.URL, `{log_source="audit_log"}`)[0]
	for i := range copies {
		victorialogs.InsertUnsignedCopy(t, v.URL, row, map[string]string{
			"auditID": fmt.Sprint("copy-", i), "annotations.reason": "allowed", "padding": strings.Repeat("x", padding),
		})
	}

	before := liveHeap()
	var changes []*attribution.Change
	require.NoError(t, v.Archive().ListChanges(t.Context(), search.Query{}, search.ChangeOptions{}, func(c *attribution.Change) error {
		changes = append(changes, c)
		return nil
	}))
	assert.Less(t, liveHeap()-before, copies*padding/4)
	assert.Len(t, changes, copies+1)
}

func liveHeap() int {
	runtime.GC()
	runtime.GC() // the second one empties the pools
	var stats runtime.MemStats
	runtime.ReadMemStats(&stats)
	return int(stats.HeapAlloc)
}
