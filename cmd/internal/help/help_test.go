package help

import (
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// page returns a help page with single spaces between its words.
func page(t *testing.T, root *cobra.Command, arguments ...string) string {
	t.Helper()
	var out strings.Builder
	root.SetOut(&out)
	root.SetArgs(arguments)
	require.NoError(t, root.Execute())
	return strings.Join(strings.Fields(out.String()), " ")
}

func command(name string, flags ...string) *cobra.Command {
	c := &cobra.Command{Use: name, Run: func(c *cobra.Command, _ []string) { c.Print("ran ", name) }}
	for _, flag := range flags {
		c.Flags().Bool(flag, false, "")
	}
	return c
}

func TestFlagSections(t *testing.T) {
	for name, c := range map[string]struct {
		flags []string
		want  string
	}{
		"common flags first and help last": {[]string{"zone", "all", "since", "namespace"}, "Flags: --namespace --since --all --zone -h, --help help for tool"},
		"a group":                          {[]string{"context", "kubeconfig", "all"}, "Flags: --all -h, --help help for tool Kubernetes flags: --context --kubeconfig"},
		"a group without its first flag":   {[]string{"kubeconfig"}, "Flags: --kubeconfig -h, --help help for tool"},
	} {
		t.Run(name, func(t *testing.T) {
			root := command("tool", c.flags...)
			Install(root, Template())
			assert.Equal(t, "Usage: tool [flags] "+c.want, page(t, root, "--help"))
		})
	}
	t.Run("a group of hidden flags", func(t *testing.T) {
		root := command("tool", "context")
		require.NoError(t, root.Flags().MarkHidden("context"))
		Install(root, Template())
		assert.NotContains(t, page(t, root, "--help"), "Kubernetes")
	})
}

func TestMoveToTopic(t *testing.T) {
	newRoot := func() *cobra.Command {
		root, ask, serve, retired := command("tool"), command("ask"), command("serve"), command("retired")
		root.AddGroup(&cobra.Group{ID: "Questions:", Title: "Questions:"}, &cobra.Group{ID: "Servers:", Title: "Servers:"})
		ask.GroupID, serve.GroupID, retired.GroupID, retired.Hidden = "Questions:", "Servers:", "Servers:", true
		root.AddCommand(ask, serve, retired)
		MoveToTopic(root, "Servers:", "components", "")
		return root
	}
	t.Run("the root lists only the other groups", func(t *testing.T) {
		listing := page(t, newRoot(), "--help")
		assert.Contains(t, listing, "Questions: ask")
		assert.NotContains(t, listing, "serve")
	})
	t.Run("the topic lists the group", func(t *testing.T) {
		assert.Equal(t, "Servers: serve", page(t, newRoot(), "help", "components"))
	})
	t.Run("the commands still run", func(t *testing.T) {
		assert.Equal(t, "ran serve", page(t, newRoot(), "serve"))
	})
}

func TestProgramsShareNoState(t *testing.T) {
	roots := map[string]*cobra.Command{}
	for _, moved := range []string{"Questions:", "Servers:"} {
		root := command("tool")
		root.AddGroup(&cobra.Group{ID: "Questions:", Title: "Questions:"}, &cobra.Group{ID: "Servers:", Title: "Servers:"})
		MoveToTopic(root, moved, "topic", "")
		roots[moved] = root
	}
	for moved, root := range roots {
		assert.NotContains(t, page(t, root, "--help"), moved)
	}
}
