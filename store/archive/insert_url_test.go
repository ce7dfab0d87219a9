package archive

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/test/framework/victorialogs"
	"github.com/mintlog/mintlog/test/framework/wait"
)

func TestSeparateInsertURL(t *testing.T) {
	t.Parallel()
	storage := "-storageNode=" + strings.TrimPrefix(victorialogs.Start(t).URL, "http://")
	vlselect, vlinsert := victorialogs.Start(t, storage, "-insert.disable"), victorialogs.Start(t, storage, "-select.disable")
	a := New(vlselect.URL, DefaultCluster, nil)
	assert.ErrorContains(t, a.CheckInsert(t.Context()), "-insert.disable")

	a = a.WithAccess(Access{InsertURL: vlinsert.URL + "/"})
	require.NoError(t, a.CheckInsert(t.Context()))
	require.NoError(t, a.Import(t.Context(), testKey, mints(0, 3)))
	wait.Equal(t, 3, func() int { return len(query(t, a, Query{})) })
}
