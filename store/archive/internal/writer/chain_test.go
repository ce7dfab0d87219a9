package writer

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/internal/change"
	"github.com/mintlog/mintlog/store/archive/internal/format"
	"github.com/mintlog/mintlog/store/archive/internal/search"
	"github.com/mintlog/mintlog/store/archive/internal/vlogs"
	"github.com/mintlog/mintlog/test/framework/auditlog"
)

func TestBatchLines(t *testing.T) {
	const decoy = `\","eventID":"decoy","change_id":"decoy","revision":"9`
	e := auditlog.Mint(time.Now(), 0)
	e.UserAgent, e.RequestURI = decoy, decoy
	e.Annotations = map[string]string{format.FieldEventID: "decoy", decoy: decoy}
	for name, c := range map[string]struct {
		identity string
		row      format.Row
	}{
		"event":      {e.Identity(), format.ToRow(search.DefaultCluster, &e)},
		"change row": {change.Identity("c1", "2"), format.Row{format.FieldMessage: decoy, "change_id": "c1", "revision": "2"}},
		"seal":       {"", format.Row{format.FieldMessage: decoy, format.FieldSeal: decoy}},
	} {
		t.Run(name, func(t *testing.T) {
			line := format.MarshalLine(c.row)
			lines, err := decompress(vlogs.Compress([][]byte{line}))
			require.NoError(t, err)
			require.Equal(t, map[string][]byte{c.identity: line}, lines)
		})
	}
	t.Run("not a row", func(t *testing.T) {
		for _, line := range []string{`{"eventID":"cut`, `["eventID"]`, "text"} {
			_, err := decompress(vlogs.Compress([][]byte{[]byte(line + "\n")}))
			require.Error(t, err, line)
		}
	})
}
