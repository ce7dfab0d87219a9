package rotation

import (
	"context"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"

	"github.com/mintlog/mintlog/mint/api/v1alpha1"
	"github.com/mintlog/mintlog/mint/client"
	"github.com/mintlog/mintlog/mint/client/rotation/internal/planner"
)

func TestFailedLoginCheckIsNotAnOutage(t *testing.T) {
	s := switcher{engine: &callbacks{options: Options{LoginCheck: func(v1alpha1.CredentialSpec) (LoginFunc, error) {
		return func(context.Context, string) error { return context.DeadlineExceeded }, nil
	}}}}
	err := s.checkStoredLogin(t.Context(), &v1alpha1.Credential{}, "stale")
	assert.False(t, client.IsTransient(err), "the run would repeat the check until its context ends")
	assert.ErrorContains(t, err, "cannot log in as")
}

func TestLeakedRevokeWithoutEngineStatus(t *testing.T) {
	credential := &v1alpha1.Credential{TypeMeta: metav1.TypeMeta{Kind: v1alpha1.CredentialKind}, ObjectMeta: metav1.ObjectMeta{Name: "db.blue"}}
	credential.Status.History = []v1alpha1.Operation{{ID: "revoke", Revision: 3}}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var response any = credential
		if r.Method == http.MethodPost {
			response = map[string]any{"kind": v1alpha1.CredentialRevokeKind, "status": credential.Status.History[0]}
		}
		w.Header().Set("Content-Type", "application/json")
		assert.NoError(t, json.NewEncoder(w).Encode(response))
	}))
	defer server.Close()
	revoke := func(leaked string, settle time.Duration) (output string) {
		s, err := newSwitcher(t.Context(), &rest.Config{Host: server.URL}, Options{Namespace: "shop", Credentials: [2]string{"db.blue", "db.green"},
			Secret: "db", Leaked: leaked, Settle: settle, Progress: func(line string) { output += line + "\n" }})
		require.NoError(t, err)
		step := &planner.Step{Action: planner.Revoke, Warnings: []string{"a pod loses its login"}}
		require.NoError(t, s.take(t.Context(), &observation{credentials: [2]*v1alpha1.Credential{credential}}, step))
		output, warned := strings.CutPrefix(output, "Warning: a pod loses its login.\n")
		assert.True(t, warned)
		return output
	}
	assert.Contains(t, revoke("db.blue", time.Millisecond), "Waited 1ms for the engine.")
	assert.Contains(t, revoke("db.blue", 0), "the leaked password works until")
	assert.Empty(t, revoke("", time.Millisecond))
}
