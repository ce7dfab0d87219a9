package controller_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/mintlog/mintlog/mint/accountsecret"
	"github.com/mintlog/mintlog/test/framework/wait"
)

func TestOpenSearchAnnotations(t *testing.T) {
	const name, marker, copied = "logs.app.account", "opensearchuser/namespace", "opensearch.org/last-applied"
	ns := tenant(t, "set-opensearch")
	assert.Equal(t, ns, accountsecret.New(accountsecret.Application{Namespace: ns, Kind: "OpenSearch"}, name, "app", nil).Annotations[marker])
	assert.Empty(t, accountsecret.New(accountsecret.Application{Namespace: ns, Kind: "Postgres"}, name, "app", nil).Annotations)

	define(t, "OpenSearch", users)
	run(t)
	applySet(t, ns, "OpenSearch", "logs", "app")
	seeded := awaitSecret(t, ns, name)
	require.Equal(t, ns, seeded.Annotations[marker])
	for _, drift := range []string{`"` + marker + `":null`, `"` + copied + `":"a copy of the password"`} {
		_, err := admin().CoreV1().Secrets(ns).Patch(t.Context(), name, types.MergePatchType, []byte(`{"metadata":{"annotations":{`+drift+`}}}`), metav1.PatchOptions{})
		require.NoError(t, err)
		wait.True(t, func() bool { return assert.ObjectsAreEqual(seeded.Annotations, secret(t, ns, name).Annotations) }, "the annotations are repaired")
	}
	assert.Equal(t, seeded.Data, secret(t, ns, name).Data)
}
