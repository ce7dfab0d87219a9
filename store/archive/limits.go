package archive

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
)

// isReadOnly reports whether VictoriaLogs has refused an insert for lack of disk space. It consumes the body.
func isReadOnly(response *http.Response) bool {
	text, _ := io.ReadAll(io.LimitReader(response.Body, 1024))
	return bytes.Contains(text, []byte("read-only mode"))
}

// A queryResponse explains a body that breaks off. Once VictoriaLogs has sent rows, it has no other way to report an error.
type queryResponse struct {
	ctx  context.Context
	body io.Reader
}

func (r queryResponse) Read(buffer []byte) (int, error) {
	n, err := r.body.Read(buffer)
	if err == nil || errors.Is(err, io.EOF) || r.ctx.Err() != nil {
		return n, err
	}
	return n, fmt.Errorf("VictoriaLogs aborted the query or the connection was lost (%w); if that repeats, raise its -search.maxQueryDuration, or search a shorter period with --since", err)
}
