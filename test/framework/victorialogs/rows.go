package victorialogs

import (
	"bytes"
	"encoding/json"
	"maps"
	"net/http"
	"strings"

	"github.com/stretchr/testify/require"
)

// InsertUnsignedCopy inserts a copy of a row that Rows returned, without mintlog's own fields and with other fields changed.
func InsertUnsignedCopy(t require.TestingT, server string, row, changes map[string]string) {
	copied := maps.Clone(row)
	maps.DeleteFunc(copied, func(name, _ string) bool {
		return name == "batch" || name == "eventID" || strings.HasPrefix(name, "_stream") || strings.HasPrefix(name, "class.")
	})
	maps.Copy(copied, changes)
	body, err := json.Marshal(copied)
	require.NoError(t, err)
	answered(t)(http.Post(server+"/insert/jsonline?_stream_fields=log_source,stage,verb", "application/stream+json", bytes.NewReader(body)))
	Flush(t, server)
}
