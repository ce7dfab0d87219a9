package stream

import (
	"os"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestEmbeddedAccounts(t *testing.T) {
	shipped, err := os.ReadFile("../../deploy/nats/accounts.conf")
	require.NoError(t, err)
	require.Equal(t, string(shipped), accountsConfig, "run make generate")
}
