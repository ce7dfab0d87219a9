package definition_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/mint/definition"
)

const accounts = "format: {name: sha256}\naccounts: [{kind: ValuesMap, path: users}]\n"

// minted is a password whose write replaced the Secret's version 999: the mint's is 1000, and the history came with 1007.
var minted = definition.Password{Username: "shop.app", Stored: "hash", Present: "1007", Replaced: "999"}

// says is what a status makes of an object, of which it sees no more than it keeps.
func says(t *testing.T, status, object string, p definition.Password) string {
	t.Helper()
	s := block(t, accounts+"status: "+status).Status
	return s.State(s.Kept(decoded(t, object)), p)
}

func TestCloudNativePGHasAppliedAPasswordWhenItReportsAVersionSinceTheMint(t *testing.T) {
	f := func(want, status string, p definition.Password) {
		t.Helper()
		assert.Equal(t, want, says(t, "{name: cloudnative-pg}", "{status: {"+status+"}}", p), status)
	}
	reports := func(version string) string {
		return `managedRolesStatus: {passwordStatus: {shop.app: {resourceVersion: "` + version + `"}}}`
	}
	f("Applied", reports("1000"), minted)
	f("Applied", reports("1007"), minted)
	f("Applied", reports("1010"), minted) // we are behind
	f("Pending", reports("999"), minted)  // as text it is newer than 1000
	f("Pending", reports("99"), minted)
	f("Pending", reports(""), minted)
	f("Pending", `managedRolesStatus: {passwordStatus: {other: {resourceVersion: "1007"}}}`, minted)
	f("Pending", `phase: Setting up`, minted)
	f("Pending", `secretsResourceVersion: {managedRoleSecretVersion: {shop.app: "1007"}}`, minted) // seen, not applied
	f("Failed", `managedRolesStatus: {cannotReconcile: {shop.app: ["it quotes what it likes"]}}`, minted)

	remade := minted // the Secret: what is below its present version may be of the one before
	remade.Replaced = ""
	f("Pending", reports("1006"), remade)
	f("Applied", reports("1007"), remade)
}

func TestClickHouseHasAppliedAPasswordWhenTheRunThatBroughtItsHashIsCompleted(t *testing.T) {
	f := func(want, object string) {
		t.Helper()
		assert.Equal(t, want, says(t, "{name: clickhouse}", object, minted), object)
	}
	installation := func(hash, task, status string) string {
		return `{spec: {taskID: "` + task + `", configuration: {users: {shop.app/password_sha256_hex: ` + hash + `}}}, status: {status: ` + status + `, taskIDsCompleted: ["7", "6"]}}`
	}
	f("Applied", installation("hash", "7", "Completed"))
	f("Pending", installation("old", "7", "Completed"))
	f("Pending", installation("hash", "8", "Completed")) // of the run before
	f("Pending", installation("hash", "8", "Aborted"))   // of the run before, too
	f("Pending", installation("hash", "8", "InProgress"))
	f("Failed", installation("hash", "7", "Aborted")) // which is listed as completed
	f("Pending", `{spec: {}}`)
	f("Unknown", `{spec: {configuration: {users: {shop.app/password_sha256_hex: hash}}}, status: {status: Completed}}`)
}

func TestMariaDBTellsOfFailuresAlone(t *testing.T) {
	f := func(want, conditions string) {
		t.Helper()
		assert.Equal(t, want, says(t, "{name: mariadb}", "{status: {conditions: ["+conditions+"]}}", minted))
	}
	f("Unknown", "{type: Ready, status: 'True'}")
	f("Failed", "{type: Ready, status: 'False'}")
	f("Unknown", "")
}

func TestAnEngineOfOnesOwnIsAskedByAnExpression(t *testing.T) {
	const status = `{kind: Expression, object: {group: example.org, version: v1beta1, resource: caches, name: "{release}-{account}"}, keep: [spec.acl], expression: `
	assert.Equal(t, "Applied", says(t, status+`'isStored(it.spec.acl[username]) ? "Applied" : "Pending"'}`, "{spec: {acl: {shop.app: hash}}}", minted))
	assert.Equal(t, "Unknown", says(t, status+`'isStored(it.spec.acl[username]) ? "Applied" : "Pending"'}`, "{spec: {}}", minted), "what fails")
	assert.Equal(t, "Unknown", says(t, status+`'string(it.spec.acl)'}`, "{spec: {acl: done}}", minted), "another word")
	assert.Equal(t, "Unknown", says(t, status+`'has(it.spec.other) ? "Applied" : "Unknown"'}`, "{spec: {acl: {}, other: 1}}", minted), "what is not kept")
	s := block(t, accounts+"status: "+status+`'"Pending"'}`).Status
	assert.Equal(t, "cache-shop-app", s.ObjectName("cache-shop", "app"))
	assert.Equal(t, "example.org/v1beta1, Resource=caches", s.Resource().String())
}

func TestAStatusThatCannotBeAskedKeepsTheKindUnserved(t *testing.T) {
	f := func(status string, says ...string) {
		t.Helper()
		_, err := definition.Parse(decoded(t, accounts+"status: "+status))
		require.Error(t, err, status)
		for _, text := range says {
			assert.ErrorContains(t, err, text)
		}
	}
	f("{}", "spec.credentials.status.name: Required value")
	f("{name: redis}", `status.name: Unsupported value: "redis": supported values: "applier", "clickhouse", "cloudnative-pg", "cloudnative-pg-role", "mariadb"`)
	f("{kind: Webhook}", "spec.credentials.status.kind")
	f("{kind: Expression}", "status.object", "status.keep", "status.expression: Required value")
	f("{name: mariadb, keep: [status]}", "spec.credentials.status: Forbidden")
	expression := func(object, keep, text string) string {
		return "{kind: Expression, object: {" + object + "}, keep: " + keep + ", expression: '" + text + "'}"
	}
	const caches = "group: example.org, version: v1, resource: caches, name: x"
	f(expression("group: example.org, version: v1, resource: secrets, name: x", "[data]", `"Applied"`), "status.object.resource", "none of Secrets")
	f(expression("group: example.org, version: v1, resource: '*', name: x", "[data]", `"Applied"`), "status.object.resource")
	f(expression("group: apps, version: v1, resource: deployments, name: x", "[status]", `"Applied"`), "status.object.group")
	f(expression("group: rbac.authorization.k8s.io, version: v1, resource: roles, name: x", "[rules]", `"Applied"`), "status.object.group")
	f(expression("group: example.org, version: v1, resource: caches, name: '{username}'", "[status]", `"Applied"`), "status.object.name")
	f(expression(caches, "[a..b]", `"Applied"`), "status.keep[0]")
	f(expression(caches, "[status]", `1`), "status.expression", "yields a value of type int")
	f(expression(caches, "[status]", `spec.users`), "status.expression", "does not compile")
}

func TestADatabaseRoleHasAppliedAPasswordWhenItReportsAVersionSinceTheMint(t *testing.T) {
	for object, want := range map[string]string{
		`{spec: {name: shop.app}, status: {applied: true, secretResourceVersion: "1000"}}`: "Applied",
		`{spec: {name: shop.app}, status: {applied: true, secretResourceVersion: "999"}}`:  "Pending",
		`{spec: {name: shop.app}}`: "Pending",
		`{spec: {name: shop.app}, status: {applied: false, secretResourceVersion: "999"}}`: "Failed",
		`{spec: {name: other}, status: {applied: true, secretResourceVersion: "1000"}}`:    "Unknown",
	} {
		assert.Equal(t, want, says(t, "{name: cloudnative-pg-role}", object, minted), object)
	}
}
