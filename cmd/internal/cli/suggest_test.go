package cli

import (
	"os/exec"
	"testing"

	"github.com/spf13/pflag"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/cmd/printable"
)

func TestCommandKeepsClusterFlagsAndOmitsOthers(t *testing.T) {
	flags := pflag.NewFlagSet("", pflag.ContinueOnError)
	for _, name := range []string{"context", "kubeconfig", "server", "token"} {
		flags.String(name, "default", "")
	}
	assert.Equal(t, "kubectl get", Suggest(nil, "kubectl", "get"))
	assert.Equal(t, "kubectl get", Suggest(flags, "kubectl", "get"))
	require.NoError(t, flags.Parse([]string{"--token=secret", "--kubeconfig=/my files/config", "--context=staging", "--server=s"}))
	assert.Equal(t, "kubectl get --context staging --kubeconfig '/my files/config'", Suggest(flags, "kubectl", "get"))
	assert.Equal(t, " --context staging --kubeconfig '/my files/config' --server s", ClusterArguments(flags, "server"))
}

func TestQuoteRoundTripsThroughBash(t *testing.T) {
	for _, word := range []string{"", "a b", "it's", "$(echo x)", "`echo x`", "*", "~", "a\nb", "\x1b[2J1", `\`, "Jörg", "\xff'", "a?env=b", "#"} {
		quoted := Quote(word)
		assert.Equal(t, quoted, printable.Escape(quoted))
		out, err := exec.Command("bash", "-c", "printf '[%s]' "+quoted).Output()
		require.NoError(t, err)
		assert.Equal(t, "["+word+"]", string(out))
	}
}
