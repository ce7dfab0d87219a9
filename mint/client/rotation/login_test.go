package rotation

import (
	"context"
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/mint/api/v1alpha1"
)

// A login has no account Secret after its AccountSet was deleted and applied again, or restored from a backup.
func TestChecksKnowTheEngineOfALoginWithoutAnAccountSecret(t *testing.T) {
	for _, missing := range []string{"orders.blue", "orders.green"} {
		for _, reversed := range []bool{false, true} {
			inNewNamespace(t, fmt.Sprintf("%s, reversed: %t", missing, reversed), func(t *testing.T, n *namespace) {
				delete(n.accounts, missing)
				options := scheduled("orders", func(o *Options) { o.Idle, o.WaitForSessions = "orders.blue", true })
				if reversed {
					slices.Reverse(options.Credentials[:])
				}
				engines := map[string]bool{}
				observeChecks(&options, func(spec v1alpha1.CredentialSpec) {
					engines[spec.Application.Kind+" "+spec.Format] = true
				})
				require.NoError(t, n.run(t.Context(), options), n.output)
				assert.Equal(t, map[string]bool{"Postgres scram-sha-256": true}, engines)
				assert.True(t, n.revoked("orders.green"))
				assert.Empty(t, n.lockedOut())
			})
		}
	}
}

// observeChecks sets every check of the engine to one that passes.
func observeChecks(o *Options, observe func(v1alpha1.CredentialSpec)) {
	o.LoginCheck = func(spec v1alpha1.CredentialSpec) (LoginFunc, error) {
		observe(spec)
		return func(context.Context, string) error { return nil }, nil
	}
	o.RefusalCheck = o.LoginCheck
	o.TryLogin = func(_ context.Context, spec v1alpha1.CredentialSpec, _ string) (bool, error) {
		observe(spec)
		return true, nil
	}
	o.SessionCheck = func(spec v1alpha1.CredentialSpec) (SessionFunc, error) {
		observe(spec)
		return func(context.Context, string, map[string]string) ([]string, error) { return nil, nil }, nil
	}
}
