package serve

import (
	"testing"

	"github.com/spf13/pflag"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"k8s.io/klog/v2"

	"github.com/mintlog/mintlog/mint/server"
)

func TestMintFlagsAreValidatedAndApplied(t *testing.T) {
	parse := func(argument string) *mintFlags {
		f, flags := &mintFlags{certFile: "crt", keyFile: "key"}, pflag.NewFlagSet("mint", pflag.ContinueOnError)
		f.Bind(flags)
		require.NoError(t, flags.Parse([]string{argument}))
		return f
	}
	assert.NoError(t, parse("--attribution-deadline=20m").Validate())
	assert.ErrorContains(t, parse("--attribution-deadline=1000h").Validate(), "must not exceed --retention")
	assert.ErrorContains(t, parse("--front-proxy-names=a,").Validate(), "empty name")
	assert.ErrorContains(t, parse("--kubernetes-verbosity=8").Validate(), "log passwords")

	t.Cleanup(func() { require.NoError(t, server.SetKubernetesVerbosity(0)) })
	require.NoError(t, parse("--kubernetes-verbosity=3").applyVerbosity())
	assert.True(t, klog.V(3).Enabled())
	assert.False(t, klog.V(4).Enabled())
}
