package doctor

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/store/archive"
	"github.com/mintlog/mintlog/test/framework/victorialogs"
)

// The flags are those of the victoria-logs-cluster chart.
func TestArchiveCheckCoversInsertsAndQueries(t *testing.T) {
	storage := "-storageNode=" + strings.TrimPrefix(victorialogs.Start(t).URL, "http://")
	vlselect, vlinsert := victorialogs.Start(t, storage, "-insert.disable").URL, victorialogs.Start(t, storage, "-select.disable").URL
	check := func(queries, inserts string) []Finding {
		a := archive.New(queries, archive.DefaultCluster, nil).WithAccess(archive.Access{InsertURL: inserts})
		return (&Doctor{Options: Options{Archive: a, HasInsertURL: inserts != ""}}).lookAtArchive(t.Context(), nil)
	}
	both := check(vlselect, vlinsert)
	require.Len(t, both, 1)
	expect(t, both, Warn, "does not report its retention")
	expect(t, check(vlselect, ""), Warn, "refuses inserts", "victorialogs.insertUrl")
	expect(t, check(vlselect, vlselect), Fail, "cannot insert")
	expect(t, check(vlinsert, ""), Fail, "cannot query", "vlinsert")
}
