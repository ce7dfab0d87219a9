package exposure

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/store/attribution"
)

func TestPasswordMintedByCozystack(t *testing.T) {
	var s script
	mint := credentialRef("tenant-acme", "postgres-orders.app", "mint")
	mint.APIGroup = attribution.CozystackGroup
	s.send(jane, "create", mint, 201, "")
	out, err := offline(t, s.log(t), "jane")
	require.NoError(t, err)
	assert.Contains(t, out, "kubectl create --raw /apis/core.cozystack.io/v1alpha1/namespaces/tenant-acme/credentials/postgres-orders.app/mint -f -")
	assert.NotContains(t, out, "kubectl credentials mint")
}
