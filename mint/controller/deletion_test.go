package controller

import (
	"crypto/rand"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"k8s.io/apimachinery/pkg/types"

	"github.com/mintlog/mintlog/mint/accountsecret"
	"github.com/mintlog/mintlog/store/ledger"
)

func TestDeletedLoginIsForgottenOnlyIfNobodyKnowsItsPassword(t *testing.T) {
	set := accountsecret.Application{Namespace: "shop", Release: "orders", AccountSet: true}
	for _, operation := range []ledger.Operation{ledger.Create, ledger.Revoke, ledger.Mint} {
		for _, overwritten := range []bool{false, true} {
			secret := accountsecret.New(set, "orders.blue.account", "blue", nil)
			require.NoError(t, accountsecret.Begin(secret, ledger.Create, []byte("stored"), "sha256", sight, rand.Reader))
			secret.Annotations[ledger.OriginAnnotation] = operation.Origin()
			if overwritten {
				secret.Data["password"] = []byte("written directly")
			}
			var c Controller
			c.noteDeletion(secret, nil)
			forgotten := len(c.unusedLogins(types.NamespacedName{Namespace: "shop", Name: "orders"})) > 0
			assert.Equal(t, operation != ledger.Mint && !overwritten, forgotten, "%s, overwritten: %t", operation, overwritten)
		}
	}
}
