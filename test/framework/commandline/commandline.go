// Package commandline runs cobra commands in the test's own process.
package commandline

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// A Program builds a new command tree for each command line.
type Program func() *cobra.Command

// Of returns a program that has only some of mintlog's subcommands.
func Of(commands func() []*cobra.Command) Program {
	return func() *cobra.Command {
		root := &cobra.Command{Use: "mintlog", SilenceUsage: true, SilenceErrors: true}
		root.AddCommand(commands()...)
		return root
	}
}

// Said is what a command line prints, with that on standard input.
func (p Program) Said(t *testing.T, stdin string, arguments ...string) (string, error) {
	t.Helper()
	c := p()
	var out bytes.Buffer
	c.SetIn(strings.NewReader(stdin))
	c.SetOut(&out)
	c.SetErr(t.Output())
	c.SetArgs(arguments)
	err := c.ExecuteContext(t.Context())
	return out.String(), err
}

// Output is Said with empty standard input.
func (p Program) Output(t *testing.T, arguments ...string) (string, error) {
	t.Helper()
	return p.Said(t, "", arguments...)
}

// Run returns only the error of a command line.
func (p Program) Run(t *testing.T, arguments ...string) error {
	t.Helper()
	_, err := p.Said(t, "", arguments...)
	return err
}

// RunUntilCleanup runs a component for the rest of the test.
func (p Program) RunUntilCleanup(t *testing.T, arguments ...string) {
	stopped := make(chan error, 1)
	go func() { stopped <- p.Run(t, arguments...) }()
	t.Cleanup(func() { assert.NoError(t, <-stopped) })
}

// FileWith returns the path of a temporary file with that text.
func FileWith(t testing.TB, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "file")
	require.NoError(t, os.WriteFile(path, []byte(text), 0o600))
	return path
}
