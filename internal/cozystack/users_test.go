package cozystack

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestUsersFlag(t *testing.T) {
	t.Run("it reads what it prints", func(t *testing.T) {
		for _, want := range []Users{DefaultUsers, {Controller: "CN=controller"}, {}} {
			got := Users{API: "earlier"}
			require.NoError(t, got.Set(want.String()))
			assert.Equal(t, want, got)
		}
	})
	for text, problem := range map[string]string{
		"jane": "must be api=USERNAME", "api=": "must be api=USERNAME", "hook=jane": "must be api=USERNAME",
		"api=a,api=b": "only once", "api=a,controller=a": "only once",
		"api=system:serviceaccount:tenant-acme:cozystack-api": "tenant's namespace",
	} {
		t.Run(text, func(t *testing.T) {
			users := DefaultUsers
			require.ErrorContains(t, users.Set(text), problem)
			assert.Equal(t, DefaultUsers, users)
		})
	}
}
