package definition_test

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"sigs.k8s.io/yaml"

	"github.com/mintlog/mintlog/mint/definition"
	"github.com/mintlog/mintlog/mint/webhook"
)

func TestSchemaDefaultsApplyToEverySource(t *testing.T) {
	const schema = `{"properties": {
		"authEnabled": {"default": true},
		"shards": {"default": 2},
		"admin": {"default": {}, "properties": {"enabled": {"default": true}}},
		"users": {"default": {"app": {}}, "additionalProperties": {"properties": {"login": {"default": true}}}},
		"clients": {"items": {"properties": {"login": {"default": "guest"}}}}}}`
	const static = `{kind: Static, name: default, when: authEnabled}`
	for _, c := range []struct {
		source, values string
		want           []string
	}{
		{static, `{"replicas": 2}`, []string{"default"}},
		{static, `null`, []string{"default"}},
		{static, `{"authEnabled": false}`, nil},
		{static, `{"authEnabled": null}`, nil},
		{`{kind: Static, name: admin, when: admin.enabled}`, `{}`, []string{"admin"}},
		{`{kind: ValuesMap, path: users}`, `{}`, []string{"app"}},
		{`{kind: ValuesList, path: clients, nameField: name, usernameField: login}`, `{"clients": [{"name": "a"}]}`, []string{"guest"}},
		{`{kind: Expression, expression: "spec.users.filter(u, spec.users[u].login).map(u, {'name': u + string(spec.shards + 1)})"}`,
			`{"users": {"a": {}, "b": {"login": false}}}`, []string{"a3"}},
	} {
		var raw, values map[string]any
		require.NoError(t, yaml.Unmarshal([]byte(`{format: {name: sha256}, accounts: [`+c.source+`]}`), &raw))
		require.NoError(t, json.Unmarshal([]byte(c.values), &values))
		block, err := definition.Parse(raw)
		require.NoError(t, err)
		accounts, _, err := block.WithDefaults(schema).Accounts(t.Context(), webhook.Application{Release: "r", Values: values}, nil,
			func(string) (string, bool) { return "", false })
		require.NoError(t, err)
		var usernames []string
		for _, a := range accounts {
			usernames = append(usernames, a.Username)
		}
		assert.Equal(t, c.want, usernames, "%s with %s", c.source, c.values)
		after, err := json.Marshal(values)
		require.NoError(t, err)
		assert.JSONEq(t, c.values, string(after), "the values must not be modified")
	}
}
