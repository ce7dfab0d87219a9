package plugin

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/test/framework/wait"
)

func TestSwitchIsDueIfTheEngineLacksThePassword(t *testing.T) {
	t.Parallel()
	a := newApplication(t)
	plan := func() string { return a.run(nil, "--if-older=30d", "--dry-run").output }
	wait.True(t, func() bool { return strings.Contains(plan(), "Nothing to do") })

	_, err := cluster.Apply(a.ctx, namespace, object{
		"apiVersion": "postgresql.cnpg.io/v1", "kind": "Cluster", "metadata": object{"name": a.name},
		"spec":   object{"managed": object{"roles": []any{object{"name": "blue", "passwordSecret": object{"name": a.name + ".blue.account"}}}}},
		"status": object{"managedRolesStatus": object{"passwordStatus": object{"blue": object{"resourceVersion": "1"}}}},
	})
	require.NoError(t, err)
	assert.Contains(t, plan(), "because the engine has not applied the password of "+a.name+".blue")
	assert.Contains(t, plan(), "uses the Secret "+a.name+".blue.account")
}
