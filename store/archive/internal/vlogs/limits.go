package vlogs

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"regexp"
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

var diskLimitFlag = regexp.MustCompile(`flag\{name="retention\.maxDisk\w+", value="[0.]*[1-9]`)

// HasDiskLimit reports whether VictoriaLogs says that it deletes days to stay within a disk limit.
func (a *Client) HasDiskLimit(ctx context.Context) bool {
	response, err := a.ask(ctx, "read the flags of VictoriaLogs", "/metrics", http.Header{}, nil)
	if err != nil {
		return false // a proxy may not expose them
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	return err == nil && diskLimitFlag.Match(text)
}
