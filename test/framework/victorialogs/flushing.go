package victorialogs

import (
	"errors"
	"net/http"
	"strings"
)

// FlushingClient returns a client whose inserts are visible when they return, instead of about a second later.
func FlushingClient() *http.Client { return &http.Client{Transport: flushing{}} }

type flushing struct{}

func (flushing) RoundTrip(r *http.Request) (*http.Response, error) {
	response, err := http.DefaultTransport.RoundTrip(r)
	if err != nil || !strings.HasPrefix(r.URL.Path, "/insert/") {
		return response, err
	}
	flushed, err := http.Get("http://" + r.URL.Host + "/internal/force_flush")
	if err != nil {
		return nil, errors.Join(err, response.Body.Close())
	}
	return response, flushed.Body.Close()
}
