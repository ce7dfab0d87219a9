package archive

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/internal/change"
	"github.com/mintlog/mintlog/test/framework/auditlog"
)

func TestBatchLines(t *testing.T) {
	const decoy = `\","eventID":"decoy","change_id":"decoy","revision":"9`
	e := auditlog.Mint(time.Now(), 0)
	e.UserAgent, e.RequestURI = decoy, decoy
	e.Annotations = map[string]string{fieldEventID: "decoy", decoy: decoy}
	for name, c := range map[string]struct {
		identity string
		row      row
	}{
		"event":      {e.Identity(), toRow(DefaultCluster, &e)},
		"change row": {change.Identity("c1", "2"), row{fieldMessage: decoy, "change_id": "c1", "revision": "2"}},
		"seal":       {"", row{fieldMessage: decoy, fieldSeal: decoy}},
	} {
		t.Run(name, func(t *testing.T) {
			line := marshal(c.row)
			lines, err := decompress(compress([][]byte{line}))
			require.NoError(t, err)
			require.Equal(t, map[string][]byte{c.identity: line}, lines)
		})
	}
	t.Run("not a row", func(t *testing.T) {
		for _, line := range []string{`{"eventID":"cut`, `["eventID"]`, "text"} {
			_, err := decompress(compress([][]byte{[]byte(line + "\n")}))
			require.Error(t, err, line)
		}
	})
}
