package serve

import (
	"strings"
	"testing"

	"github.com/spf13/pflag"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestApplierFlags(t *testing.T) {
	parse := func(t *testing.T, more string) (*applierFlags, error) {
		f, flags := &applierFlags{}, pflag.NewFlagSet("applier", pflag.ContinueOnError)
		f.Bind(flags)
		require.NoError(t, flags.Parse(strings.Fields("-n shop --accounts orders.blue --login-secret login --engine mysql --address db:3306 "+more)))
		return f, f.Validate()
	}
	t.Run("TLS is verified by default", func(t *testing.T) {
		f, err := parse(t, "")
		require.NoError(t, err)
		assert.Equal(t, "verify-full db", f.options.TLSMode+" "+f.options.TLSName)
	})
	for flags, want := range map[string]string{
		"--login-secret=":         "are required",
		"--engine redis":          "--engine must be",
		"--engine postgresql":     "--database is required",
		"--address db":            "--address must be",
		"--address db:65536":      "--address must be",
		"--tls off":               "--tls must be",
		"--check-interval 0":      "must be positive",
		"--accounts billing.blue": "one AccountSet",
		"--accounts green":        "one AccountSet",
	} {
		t.Run(flags, func(t *testing.T) {
			_, err := parse(t, flags)
			assert.ErrorContains(t, err, want)
		})
	}
}
