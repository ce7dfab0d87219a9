package definition_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestStatusChecksWhatTheObjectManages(t *testing.T) {
	password := minted
	password.SecretName = "ours"
	f := func(want, operator, object string) {
		t.Helper()
		assert.Equal(t, want, says(t, "{name: "+operator+"}", object, password), "%.200s", object)
	}
	cluster := func(roles string) string {
		return `{spec: {managed: {roles: [` + roles + `]}}, status: {managedRolesStatus: {passwordStatus: {shop.app: {resourceVersion: "1010"}}}}}`
	}
	f("Applied", "cloudnative-pg", cluster(strings.Repeat("{name: other}, ", 400)+"{name: shop.app, passwordSecret: {name: ours}}"))
	f("Pending", "cloudnative-pg", cluster("{name: shop.app, passwordSecret: {name: theirs}}, {name: other, passwordSecret: {name: ours}}"))
	f("Pending", "cloudnative-pg", cluster("{name: shop.app}"))

	role := func(secret, observed string) string {
		return `{metadata: {generation: 2}, spec: {name: shop.app, passwordSecret: {name: ` + secret + `}},
			status: {applied: true, secretResourceVersion: "1010", observedGeneration: ` + observed + `}}`
	}
	f("Applied", "cloudnative-pg-role", role("ours", "2"))
	f("Pending", "cloudnative-pg-role", role("theirs", "2"))
	f("Pending", "cloudnative-pg-role", role("ours", "1"))

	stanza := func(mode, secret string) string {
		return strings.Replace(role(secret, "2"), "passwordSecret: {name: ", "password: {mode: "+mode+", secret: ", 1)
	}
	f("Applied", "cloudnative-pg-role", stanza("secret", "ours"))
	f("Pending", "cloudnative-pg-role", stanza("secret", "theirs"))
	for _, mode := range []string{"generate", "external", "setNull"} {
		f("Pending", "cloudnative-pg-role", stanza(mode, "ours"))
	}

	f("Unknown", "mariadb", "{metadata: {name: billing-app}, spec: {name: shop.app}}")
	f("Failed", "mariadb", "{metadata: {name: billing-app}, spec: {}}")
	f("Failed", "mariadb", "{metadata: {name: shop.app}, spec: {name: other}}")

	password.Format = "mysql-native"
	f("Unknown", "mariadb", "{spec: {passwordHashSecretKeyRef: {name: ours}}}")
	f("Unknown", "mariadb", "{spec: {passwordPlugin: {pluginArgSecretKeyRef: {name: ours}}}}")
	f("Pending", "mariadb", "{spec: {passwordHashSecretKeyRef: {name: theirs}}}")
	f("Pending", "mariadb", "{spec: {passwordSecretKeyRef: {name: ours}}}")
	password.Format = "plaintext"
	f("Unknown", "mariadb", "{spec: {passwordSecretKeyRef: {name: ours}}}")
}
