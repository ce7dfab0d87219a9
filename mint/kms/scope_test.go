package kms_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/mintlog/mintlog/mint/kms"
)

// mappedNamespace has allowed paths besides its own.
const mappedNamespace = "kms-mapped"

func TestAllowedPathsApplyToTheirNamespaceOnly(t *testing.T) {
	other, mapped := newTenant(t), tenant{t, mappedNamespace}
	mapped.apply(object{"apiVersion": "v1", "kind": "Namespace", "metadata": object{"name": mapped.name}})
	for i, allowed := range []string{"/", "/tasks", "/tasks/nightly", "ci/shared", "teams/" + mapped.name} {
		name := fmt.Sprint("allowed-", i)
		store.Set(allowed, "default", "A", []byte("canary "+name))
		mapped.lay(name, edit{path, allowed})
		mapped.holds(name, map[string]string{"A": name})
		other.apply(kmsSecret(name, edit{path, allowed}))
		assert.Contains(t, other.await(name, "ScopeNotAllowed"), "kms.allowedPaths")
	}
	for i, refused := range []string{"/" + other.name, "/tasks-2", "tasks", "/ci/shared", "ci/shared/../x"} {
		name := fmt.Sprint("refused-", i)
		mapped.apply(kmsSecret(name, edit{path, refused}))
		mapped.await(name, "ScopeNotAllowed")
	}
}

func TestInvalidAllowedPathsAreRejected(t *testing.T) {
	for namespace, path := range map[string]string{"": "/a", "tenant-*": "/a", "a": "", "b": "/a/", "c": "a/../b", "d": "//"} {
		_, err := kms.New(kms.Options{Scope: "/{namespace}", AllowedPaths: map[string][]string{namespace: {path}}})
		assert.ErrorContains(t, err, "must be", "%s=%s", namespace, path)
	}
}
