package doctor

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"path"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"k8s.io/client-go/rest"
)

func TestRotationsCheck(t *testing.T) {
	const declared = `[{"credentials": ["orders.blue", "orders.green"], "secret": "orders-db", "every": "30d"}]`
	credential := func(name, finding string) string {
		return fmt.Sprintf(`{"metadata": {"namespace": "shop", "name": %q}, "spec": {"targetSecret": "orders-db"},
			"status": {"password": {"changedAt": "2026-01-01T00:00:00.000000Z"}, "findings": [{"type": %q}]}}`, name, finding)
	}
	blue := credential("orders.blue", "Gap")
	for name, c := range map[string]struct {
		annotation, credentials string
		verdict                 Verdict
		want                    string
	}{
		"on schedule":           {declared, blue + "," + credential("orders.green", "Gap"), OK, "2 logins are on schedule"},
		"overdue":               {declared, blue + "," + credential("orders.green", "RotationOverdue"), Warn, "two days late: shop/orders.green |"},
		"suspended":             {declared, blue + "," + credential("orders.green", "Gap"), Warn, "suspended: shop/orders-rotation"},
		"a stopped applier":     {declared, blue + "," + credential("orders.green", "Gap"), Warn, "appliers do not run: shop/orders-applier |"},
		"a failed engine":       {declared, blue + "," + strings.Replace(credential("orders.green", "Gap"), `"status": {`, `"status": {"engine": {"state": "Failed"}, `, 1), Warn, "newest password of: shop/orders.green |"},
		"a missing login":       {declared, blue, Warn, "whether these rotate: shop/orders.green |"},
		"adopted by 0.5.0":      {"", blue, Warn, "no alert: shop/orders-rotation"},
		"a huge annotation":     {declared + strings.Repeat(" ", 8192), blue, Warn, "at most 8192 bytes"},
		"an invalid annotation": {`[{"secret": "orders-db"}]`, blue, Warn, "must be a JSON list"},
	} {
		t.Run(name, func(t *testing.T) {
			server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				const list = `{"apiVersion": "meta.k8s.io/v1", "kind": "PartialObjectMetadataList", "items": [{"metadata": {"namespace": "shop", "name": %q, %q: {%q: %q}}}]}`
				w.Header().Set("Content-Type", "application/json")
				switch path.Base(r.URL.Path) {
				case "accountsets":
					fmt.Fprintf(w, list, "orders", "annotations", "mintlog.github.io/rotations", c.annotation)
				case "cronjobs":
					fmt.Fprintf(w, `{"apiVersion": "batch/v1", "kind": "CronJobList", "items": [{
						"metadata": {"namespace": "shop", "name": "orders-rotation", "labels": {"mintlog.github.io/rotates": "orders"}},
						"spec": {"suspend": %t, "jobTemplate": {"spec": {"template": {"spec": {"containers": [{"args": ["switch", "orders.blue", "orders.green"]}]}}}}}}]}`,
						name == "suspended")
				case "deployments":
					available := map[bool]int{false: 1, true: 0}[name == "a stopped applier"]
					fmt.Fprintf(w, `{"apiVersion": "apps/v1", "kind": "DeploymentList", "items": [{
						"metadata": {"namespace": "shop", "name": "orders-applier"}, "status": {"availableReplicas": %d}}]}`, available)
				case "credentials":
					fmt.Fprintf(w, `{"kind": "CredentialList", "items": [%s]}`, c.credentials)
				default:
					http.NotFound(w, r)
				}
			}))
			defer server.Close()
			d, err := New(Options{Config: &rest.Config{Host: server.URL}})
			require.NoError(t, err)
			expect(t, d.checkRotations(t.Context(), nil), c.verdict, c.want)
		})
	}
}
