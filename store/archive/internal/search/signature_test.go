package search_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/store/archive/internal/archivetest"
	"github.com/mintlog/mintlog/store/archive/internal/checker"
	"github.com/mintlog/mintlog/store/archive/internal/format"
	"github.com/mintlog/mintlog/store/archive/internal/search"
	"github.com/mintlog/mintlog/store/archive/internal/vlogs"
	"github.com/mintlog/mintlog/store/archive/internal/writer"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/test/framework/auditlog"
	"github.com/mintlog/mintlog/test/framework/victorialogs"
)

func TestQueriesTellSignedRowsFromForgedOnes(t *testing.T) {
	t.Parallel()
	v := archivetest.StartVictoriaLogs(t)
	a, keys, list := v.Archive(), archivetest.PublicKeys(archivetest.Key), archivetest.Mints(0, search.PageSize+50)
	require.NoError(t, writer.Import(t.Context(), a, archivetest.Key, slices.Collect(slices.Chunk(list, 2))...))
	forged := list[7]
	forged.User.Username = "olga"
	require.NoError(t, writer.Import(t.Context(), a, archivetest.OtherKey, []event.Event{forged}))
	original := victorialogs.Rows(t, v.URL, vlogs.Exactly(format.FieldAuditID, list[50].AuditID))[0] // at the end of the first page
	for _, batch := range []string{"", original[format.FieldBatch], strings.Repeat(`"`, 20_000)} {
		victorialogs.InsertUnsignedCopy(t, v.URL, original, format.Row{format.FieldUser: "ivan", format.FieldBatch: batch})
	}
	counts := map[string]int{}
	require.NoError(t, search.Records(a, t.Context(), search.Query{}, keys, func(r format.Fields, signed bool) error {
		counts[fmt.Sprint(r.Get(format.FieldUser), " ", signed)]++
		return nil
	}))
	assert.Equal(t, map[string]int{"jane true": len(list), "ivan false": 3, "olga false": 1}, counts)
	assert.ElementsMatch(t, auditlog.Identities(list), auditlog.Identities(archivetest.Query(t, a.WithKeys(keys), search.Query{})))
	verdict, err := checker.Verify(t.Context(), a, archivetest.Later(checker.VerifyOptions{Keys: keys}))
	require.NoError(t, err)
	assert.Equal(t, "Contradicting EarlierKey Inserted", archivetest.Findings(verdict))
}
