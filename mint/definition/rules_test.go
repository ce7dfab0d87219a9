package definition_test

import (
	"crypto/rand"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/mint/definition"
	"github.com/mintlog/mintlog/mint/webhook"
)

func withRule(name, value string) (definition.Block, error) {
	block := definition.Block{Sources: []definition.Source{{Kind: definition.ValuesMap, Path: "users"}}}
	return block.WithAnnotations(map[string]string{"mintlog.github.io/" + name: value})
}

func TestEngineRules(t *testing.T) {
	for policy, symbols := range map[string]int{"alphanumeric": 0, "four-classes": 1} {
		t.Run(policy, func(t *testing.T) {
			block, err := withRule("password-policy", policy)
			require.NoError(t, err)
			password, err := block.NewPassword(rand.Reader)
			require.NoError(t, err)
			assert.Equal(t, symbols, strings.Count(password, "-"))
		})
	}
	for value, rule := range map[string]string{"strong": "password-policy", "": "password-policy", "0": "max-username-length", "x": "max-username-length"} {
		t.Run("invalid "+rule, func(t *testing.T) {
			_, err := withRule(rule, value)
			assert.ErrorContains(t, err, "metadata.annotations[mintlog.github.io/"+rule+"]")
		})
	}
	for name, c := range map[string]struct {
		rule, value, username string
		exists, served        bool
	}{
		"at the limit":         {"max-username-length", "1", "a", false, true},
		"too long":             {"max-username-length", "1", "ab", false, false},
		"too long, but exists": {"max-username-length", "1", "ab", true, true},
		"invalid":              {"invalid-usernames", "public, none", "none", false, false},
		"invalid, but exists":  {"invalid-usernames", "public,none", "none", true, true},
		"another case":         {"invalid-usernames", "public,none", "None", false, true},
	} {
		t.Run(name, func(t *testing.T) {
			block, err := withRule(c.rule, c.value)
			require.NoError(t, err)
			app := webhook.Application{Release: "shop", Values: map[string]any{"users": map[string]any{c.username: map[string]any{}}}}
			accounts, refused, err := block.Accounts(t.Context(), app, nil, func(string) (string, bool) { return c.username, c.exists })
			require.NoError(t, err)
			assert.Equal(t, c.served, len(accounts) == 1)
			assert.Equal(t, c.served, len(refused) == 0)
		})
	}
}
