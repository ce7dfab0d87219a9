package vlogs

import (
	"context"
	"net/http"
	"time"
)

// Clock returns the time of VictoriaLogs, or of the proxy in front of it, in whole seconds.
func (a *Client) Clock(ctx context.Context) (time.Time, error) {
	response, err := a.ask(ctx, "read the clock of VictoriaLogs", "/health", http.Header{}, nil)
	if err != nil {
		return time.Time{}, err
	}
	defer response.Body.Close()
	return http.ParseTime(response.Header.Get("Date"))
}
