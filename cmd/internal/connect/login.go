package connect

import (
	"context"
	"fmt"
	"net/http"

	"k8s.io/client-go/rest"
)

// logIn runs the kubeconfig's credential plugin, which may wait for a browser. client-go would otherwise run it within the
// deadline of the first request. It keeps the credential for all clients of the process.
func (c *Cluster) logIn(ctx context.Context) error {
	if c.Config.ExecProvider == nil {
		return nil
	}
	transport, err := rest.HTTPWrappersForConfig(c.Config, offlineTransport{})
	if err != nil {
		return err
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "/", nil)
	if err != nil {
		return err
	}
	response, err := transport.RoundTrip(request)
	if err != nil {
		return fmt.Errorf("log in to the cluster: %w", err)
	}
	return response.Body.Close()
}

// An offlineTransport accepts every request without sending it.
type offlineTransport struct{}

func (offlineTransport) RoundTrip(*http.Request) (*http.Response, error) {
	return &http.Response{StatusCode: http.StatusOK, Body: http.NoBody}, nil
}
