package chart

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"sigs.k8s.io/yaml"

	"github.com/mintlog/mintlog/test/framework/wait"
)

// warned are the warnings for a definition that is applied, as a dry run.
func warned(t *testing.T, definition []byte) string {
	t.Helper()
	text, err := yaml.YAMLToJSON(definition)
	require.NoError(t, err)
	return strings.Join(must(t, admin, "post", "/apis/cozystack.io/v1alpha1/applicationdefinitions?dryRun=All", string(text)).warnings, "\n")
}

func TestWhoeverAppliesADefinitionThatIsWrongIsWarned(t *testing.T) {
	useCluster(t)
	applied := func(format, accounts, more string) string {
		return warned(t, fmt.Appendf(nil, `
apiVersion: cozystack.io/v1alpha1
kind: ApplicationDefinition
metadata: {name: warned}
spec:
  application: {kind: Warned, singular: warned, plural: warneds, openAPISchema: '{"properties": {"users": {"type": "object"}}}'}
  release: {prefix: warned-}
  credentials: {format: %s, accounts: %s%s}
`, format, accounts, more))
	}
	const sha256, users = "{name: sha256}", "[{kind: ValuesMap, path: users}]"
	wait.True(t, func() bool { return applied("{name: rot13}", users, "") != "" }, "kube-apiserver has the policy")
	require.Empty(t, applied(sha256, users, ""))
	require.Empty(t, applied("{kind: Webhook, name: argon2id, webhook: {}}", "[{kind: Webhook, webhook: {}}, {kind: Static, name: a}, {kind: ValuesList, path: users, nameField: name}]", ", valuesPath: _hashes.x"))
	for want, got := range map[string]string{
		"spec.credentials.format.name must be":     applied("{name: rot13}", users, ""),
		"format.name must be":                      applied("{}", users, ""),
		"has a field that it does not know":        applied(sha256, users, ", secretlabels: {}"),
		"each of spec.credentials.accounts needs":  applied(sha256, "[{kind: ValuesMap}]", ""),
		"accounts needs a kind with its fields":    applied(sha256, "[{kind: valuesMap, path: users}]", ""),
		"of spec.credentials.accounts needs a":     applied(sha256, "[]", ""),
		`valuesPath must begin with \"_\"`:         applied(sha256, users, ", valuesPath: 'users.{username}'"),
		"a path or when in spec.credentials":       applied(sha256, "[{kind: ValuesMap, path: user}]", ""),
		"is not in spec.application.openAPISchema": applied(sha256, "[{kind: Static, name: a, when: auth.enabled}]", ""),
	} {
		require.Contains(t, got, want)
	}
}

func TestNobodyIsWarnedOfADefinitionThatWeShip(t *testing.T) {
	useCluster(t)
	files, err := filepath.Glob("../../../deploy/kinds/*/definition.yaml")
	require.NoError(t, err)
	require.NotEmpty(t, files)
	for _, file := range files {
		text, err := os.ReadFile(file)
		require.NoError(t, err)
		require.Empty(t, warned(t, text), file)
	}
}
