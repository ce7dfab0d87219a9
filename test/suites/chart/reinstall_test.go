package chart

import (
	"fmt"
	"net/http"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// kube-apiserver enforces a deleted policy for up to a second, so "helm uninstall && helm install" creates these under it.
func TestThePolicyAdmitsTheEmptyConfigMapsOfAReinstall(t *testing.T) {
	useCluster(t)
	require.NoError(t, prepare())
	for _, name := range []string{"mintlog-seals", "mintlog-policy-probe"} {
		create := func(data string) answer {
			body := fmt.Sprintf(`{"metadata": {"name": %q}, "data": %s}`, name, data)
			return attempt{user: eve, how: "post", path: "/api/v1/namespaces/mintlog/configmaps", body: body}.make(t)
		}
		assert.Equal(t, http.StatusConflict, create("null").code, "%s must pass admission, and fail only because it exists", name)
		assert.True(t, create(`{"a": "b"}`).deniedBy("mintlog-records"), name)
	}
}
