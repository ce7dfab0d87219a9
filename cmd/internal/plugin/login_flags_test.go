package plugin

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/mint/api/v1alpha1"
)

func TestLoginBackoff(t *testing.T) {
	for name, c := range map[string]struct {
		kind       string
		flag, want time.Duration
	}{
		"MySQL can lock":     {"MySQL", 0, 4 * time.Second},
		"MariaDB can lock":   {"MariaDB", 0, 4 * time.Second},
		"OpenSearch blocks":  {"OpenSearch", 0, 30 * time.Second},
		"Valkey cannot lock": {"Valkey", 0, 0},
		"the flag wins":      {"MySQL", time.Second, time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			var spec v1alpha1.CredentialSpec
			spec.Application.Kind = c.kind
			account, err := (&loginFlags{Address: "127.0.0.1", tlsMode: tlsDisable, backoff: c.flag}).Account(spec)
			require.NoError(t, err)
			assert.Equal(t, c.want, account.Backoff)
		})
	}
}

func TestUnknownEngine(t *testing.T) {
	for kind, want := range map[string]string{
		"":       "cannot detect the engine without an account Secret: set --engine",
		"Ledger": `cannot detect the engine of kind "Ledger": set --engine`,
	} {
		t.Run(want, func(t *testing.T) {
			flags := loginFlags{Address: "db"}
			_, err := flags.Account(v1alpha1.CredentialSpec{Application: v1alpha1.ApplicationReference{Kind: kind}})
			assert.EqualError(t, err, want)
		})
	}
}
