package adopt

import (
	"encoding/json"
	"errors"
	"net/http"
	"net/http/httptest"
	"path"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	authorizationv1 "k8s.io/api/authorization/v1"
	"k8s.io/client-go/rest"
)

func TestPreflight(t *testing.T) {
	for denied, want := range map[string]string{
		"nothing":                 "",
		"get credentials":         "get on credentials orders.blue",
		"create credentials/mint": "create on credentials/mint orders.blue",
		"update secrets":          "update on secrets orders-db",
		"create secrets":          "create on secrets",
		"create jobs":             "the schedule is unproven",
		"get jobs":                "the schedule is unproven",
		"patch cronjobs":          "the schedule is unproven",
		"patch accountsets":       "may raise no alert",
		"PATCH web":               "Point deployment/web",
		"PATCH orders":            "managed roles",
		"POST cronjobs":           "Create cronjob/orders-rotation",
	} {
		t.Run(denied, func(t *testing.T) {
			server := httptest.NewServer(http.HandlerFunc(func(out http.ResponseWriter, r *http.Request) {
				out.Header().Set("Content-Type", "application/json")
				if strings.HasSuffix(r.URL.Path, "/selfsubjectaccessreviews") {
					var review authorizationv1.SelfSubjectAccessReview
					assert.NoError(t, json.NewDecoder(r.Body).Decode(&review))
					asked := review.Spec.ResourceAttributes
					review.Status.Allowed = asked.Verb+" "+path.Join(asked.Resource, asked.Subresource) != denied
					assert.NoError(t, json.NewEncoder(out).Encode(review))
					return
				}
				assert.Equal(t, "All", r.URL.Query().Get("dryRun"), "%s %s", r.Method, r.URL.Path)
				if r.Method+" "+path.Base(r.URL.Path) == denied {
					out.WriteHeader(http.StatusForbidden)
				}
				assert.NoError(t, json.NewEncoder(out).Encode(map[string]string{"apiVersion": "v1", "kind": "Any"}))
			}))
			defer server.Close()
			w := newWorld(t)
			w.add("{kind: RoleBinding, metadata: {name: any}, roleRef: {kind: ClusterRole, name: mintlog-mint}}")
			w.addClient("Deployment", "web", loginSpec)
			a, err := New(&rest.Config{Host: server.URL, QPS: -1, ContentConfig: rest.ContentConfig{ContentType: "application/json"}}, w.request, nil)
			require.NoError(t, err)
			w.denied, err = a.readDenials(t.Context())
			require.NoError(t, err)
			onlyWarns := strings.Contains(want, "unproven") || strings.Contains(want, "no alert")
			if err := errors.Join(a.Preflight(t.Context(), w.plan())...); want == "" {
				assert.NoError(t, err)
				assert.Empty(t, w.plan().Warnings)
			} else if onlyWarns {
				assert.NoError(t, err)
				w.adopt()
				assert.NoError(t, w.plan().checkFinished())
				require.Len(t, w.plan().Warnings, 1)
				assert.Contains(t, w.plan().Warnings[0], want)
			} else {
				assert.ErrorContains(t, err, want)
			}
		})
	}
}

func TestClientAppearsDuringRun(t *testing.T) {
	for kind, want := range map[string]string{"CronJob": "this remains: Point cronjob/late", "Pod": "cannot move pod/late"} {
		w := newWorld(t)
		w.addClient("Deployment", "web", loginSpec)
		w.adopt()
		require.NoError(t, w.plan().checkFinished())
		w.addClient(kind, "late", loginSpec)
		assert.ErrorContains(t, w.plan().checkFinished(), want)
	}
}
