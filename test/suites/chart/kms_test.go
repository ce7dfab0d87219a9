package chart

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestThePartKMSReachesNoSecretClusterWideAndIsNeverPartOfAnother(t *testing.T) {
	for name, values := range shapes(t) {
		text := render(t, "--values", values, "--set", "kms.enabled=true,kms.host=kms.kms:9999,kms.allowedHosts={a:1,b:2},kms.requireTLS=true,kms.allowedPaths.tenant-acme={/,tasks}", "--show-only", "templates/kms.yaml")
		rights := &Rights{}
		require.NoError(t, rights.Read(text))
		require.Len(t, rights.Everywhere, 1, name)
		require.Empty(t, rights.PasswordsEverywhere(), name)
		all := workloads(t, text)
		require.Len(t, all, 1, name)
		assert.Equal(t, "kms", all[0].pod.ServiceAccountName, name)
		out, err := runOffline(t, "mintlog", append(all[0].pod.Containers[0].Args, "--help")...)
		require.NoError(t, err, out)
	}
	_, err := tryRender(t, "--values", shapes(t)["large"], "--set", "kms.enabled=true")
	require.ErrorContains(t, err, "kms.host must be set")
}
