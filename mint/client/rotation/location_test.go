package rotation

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/rest"
)

// A proxiedCluster is one of several behind one address.
type proxiedCluster struct {
	uid        types.UID // of its namespace
	status     int       // of a request for that namespace, unless it succeeds
	serverName string
	record     string // on its Secret
}

func (c proxiedCluster) config() *rest.Config {
	config := configFor(roundTripper(func(r *http.Request) (*http.Response, error) {
		response := httptest.NewRecorder()
		response.Header().Set("Content-Type", "application/json")
		var body any = corev1.Namespace{ObjectMeta: metav1.ObjectMeta{UID: c.uid}}
		if strings.Contains(r.URL.Path, "/secrets/") {
			body = corev1.Secret{ObjectMeta: metav1.ObjectMeta{Annotations: map[string]string{stateAnnotation: c.record}}}
		} else if c.status != 0 {
			response.WriteHeader(c.status)
		}
		err := json.NewEncoder(response).Encode(body)
		return response.Result(), err
	}))
	config.ServerName = c.serverName
	return config
}

func TestClustersBehindOneAddress(t *testing.T) {
	east := proxiedCluster{uid: "east"}
	for name, c := range map[string]struct {
		source, target proxiedCluster
		want           string
	}{
		"one cluster":                     {east, east, "db"},
		"two clusters":                    {proxiedCluster{uid: "west"}, east, "shop/db@east"},
		"only one has the namespace":      {proxiedCluster{status: http.StatusNotFound}, east, "shop/db@east"},
		"the target's cannot be read":     {east, proxiedCluster{status: http.StatusForbidden}, "db"},
		"the source's cannot be read":     {proxiedCluster{status: http.StatusForbidden}, east, "db"},
		"only the TLS names tell":         {proxiedCluster{status: http.StatusForbidden, serverName: "west"}, east, "shop/db@east"},
		"0.7.0 took them for one":         {proxiedCluster{uid: "west"}, proxiedCluster{uid: "east", record: `{"version":1}`}, "db"},
		"a CronJob recorded them as both": {proxiedCluster{uid: "west"}, proxiedCluster{uid: "east", record: `{"location":"shop/db@east"}`}, "shop/db@east"},
	} {
		t.Run(name, func(t *testing.T) {
			ref, err := Options{Namespace: "shop", Secret: "db", TargetConfig: c.target.config()}.locateTarget(t.Context(), c.source.config())
			require.NoError(t, err)
			assert.Equal(t, c.want, ref.String())
		})
	}
}

func TestExpiredToken(t *testing.T) {
	for message, inTarget := range map[string]bool{"the target's cluster at": true, "the cluster of the credentials": false} {
		inNewNamespace(t, message, func(t *testing.T, n *namespace) {
			cluster := func(isTarget bool) *rest.Config {
				return configFor(roundTripper(func(r *http.Request) (*http.Response, error) {
					switch {
					case strings.HasSuffix(r.URL.Path, "/namespaces/shop"):
						return &http.Response{StatusCode: http.StatusForbidden, Body: http.NoBody}, nil
					case isTarget == inTarget:
						return &http.Response{StatusCode: http.StatusUnauthorized, Body: http.NoBody}, nil
					}
					return n.RoundTrip(r)
				}))
			}
			options := scheduled("orders", func(o *Options) { o.TargetConfig = cluster(true) })
			assert.ErrorContains(t, Switch(t.Context(), cluster(false), options), message)
		})
	}
}
