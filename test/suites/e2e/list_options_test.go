package e2e

import (
	"encoding/json"
	"net/http"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/mintlog/mintlog/test/framework/sandbox"
)

func TestListOptionsFollowAPIConventions(t *testing.T) {
	t.Parallel()
	credential, err := shared.View(t.Context(), call{Person: sandbox.Jane, Path: shared.application(t, "list-options")})
	require.NoError(t, err)
	const notOlderThan = "resourceVersionMatch=NotOlderThan&resourceVersion="
	for _, c := range []struct {
		query  string
		code   int
		reason metav1.StatusReason
	}{
		{"limit=1", http.StatusOK, ""},
		{"resourceVersion=1", http.StatusOK, ""},
		{notOlderThan + "0", http.StatusOK, ""},
		{notOlderThan + credential.ResourceVersion, http.StatusOK, ""},
		{notOlderThan + "999999999999", http.StatusGatewayTimeout, metav1.StatusReasonTimeout},
		{notOlderThan + "new", http.StatusBadRequest, metav1.StatusReasonBadRequest},
		{"resourceVersionMatch=Exact&resourceVersion=1", http.StatusGone, metav1.StatusReasonExpired},
		{"continue=garbage", http.StatusBadRequest, metav1.StatusReasonBadRequest},
		{"watch=true", http.StatusMethodNotAllowed, metav1.StatusReasonMethodNotAllowed},
	} {
		answer, err := shared.Do(t.Context(), call{Person: sandbox.Jane, Path: "?" + c.query})
		require.NoError(t, err)
		var status metav1.Status
		require.NoError(t, json.Unmarshal(answer.Body, &status))
		assert.Equal(t, c.code, answer.Code, "%s: %s", c.query, answer)
		assert.Equal(t, c.reason, status.Reason, c.query)
	}
	_, err = shared.Output(t.Context(), sandbox.Jane, "kubectl", "get", "credentials", "--namespace", acme, "--watch")
	require.ErrorContains(t, err, "watch is not supported")
}
