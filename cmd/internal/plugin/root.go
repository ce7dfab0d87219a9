// Package plugin has the commands of `kubectl credentials`.
package plugin

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"k8s.io/cli-runtime/pkg/genericclioptions"
	"k8s.io/cli-runtime/pkg/printers"
	_ "k8s.io/client-go/plugin/pkg/client/auth" // the ways to log in that kubectl knows

	"github.com/mintlog/mintlog/cmd/internal/help"
	"github.com/mintlog/mintlog/cmd/printable"
	"github.com/mintlog/mintlog/cmd/version"
)

// terminal is what the command talks to.
type terminal struct {
	in          io.Reader
	out         io.Writer // what was asked for, nothing else
	err         io.Writer // everything else
	interactive bool      // somebody reads err and can answer on in
	screen      *screen   // what out is; nil: no terminal
	nowhere     bool      // out keeps nothing of what is written to it
	width       int       // how many columns out has; 0: any
	errWidth    int       // how many err has; 0: any
	now         func() time.Time
}

// newTerminal is what this process was given.
func newTerminal(in, out, err *os.File, getenv func(string) string) terminal {
	t := terminal{in: in, out: out, err: err, nowhere: discards(out), width: printable.Width(out), errWidth: printable.Width(err), now: time.Now}
	t.interactive = printers.IsTerminal(in) && printers.IsTerminal(err)
	if printers.IsTerminal(out) {
		t.screen = &screen{in: in, out: out, err: err, clearable: clearable(getenv)}
	}
	return t
}

// say writes a message for whoever reads along. No word of it is broken at the terminal's edge.
func (t terminal) say(format string, args ...any) {
	_, _ = io.WriteString(t.err, wrapped(fmt.Sprintf(format, args...), "", t.errWidth)) // there is nobody else to tell
}

// sayHistory suggests the history command, on one line so that it can be pasted.
func (t terminal) sayHistory(a call) { fmt.Fprintln(t.err, "History:", a.history()) }

// discards reports whether a file is the null device, as which Go opens a standard output that is closed.
func discards(file *os.File) bool {
	null, err := os.Stat(os.DevNull)
	if err != nil {
		return false
	}
	given, err := file.Stat()
	return err == nil && os.SameFile(null, given)
}

// clearable reports whether a terminal knows the alternate screen. On Windows none names itself but the new one.
func clearable(getenv func(string) string) bool {
	name := getenv("TERM")
	return name != "" && name != "dumb" || getenv("WT_SESSION") != ""
}

// Run executes a command line, which starts with the program's name, on the standard streams and returns the exit code.
func Run(ctx context.Context, line []string) int {
	return run(ctx, arguments(line), newTerminal(os.Stdin, os.Stdout, os.Stderr, os.Getenv))
}

// completer is the name under which kubectl asks a plugin for completions: a link to this program will do.
const completer = "kubectl_complete-credentials"

// arguments are those of a command line. Under the name of the completer they are words to be completed.
func arguments(line []string) []string {
	if strings.TrimSuffix(filepath.Base(line[0]), ".exe") == completer {
		return append([]string{cobra.ShellCompRequestCmd}, line[1:]...)
	}
	return line[1:]
}

// run executes one command line and returns the exit code that exitCodes documents.
func run(ctx context.Context, args []string, t terminal) int {
	root := newRoot(t)
	root.SetArgs(args)
	root.SetIn(t.in)
	root.SetOut(t.out)
	root.SetErr(t.err)
	err := root.ExecuteContext(ctx)
	if err == nil {
		return exitOK
	}
	var f *failure
	if !errors.As(err, &f) {
		f = ofCobra(err)
	}
	f.print(t.err)
	return f.code
}

// ofCobra is the failure of what no command of ours returned: the command line is wrong, or the help or a shell's script
// could not be written.
func ofCobra(err error) *failure {
	if path := (*fs.PathError)(nil); errors.As(err, &path) {
		return other("", "writing to standard output: %w", err)
	}
	return usage("%s", err)
}

const rootHelp = `Issue, rotate and revoke database passwords, and see who changed them.

A password is shown once and cannot be retrieved later. Each change is
attributed to the user recorded in the cluster's audit log.`

// exitCodes stands in the help of the command options.
const exitCodes = `Exit codes:
  0  success
  1  any other error
  2  invalid command line, or confirmation required without a terminal
  3  forbidden (403)
  4  credential not found (404), or the API is not installed
  5  conflict: a precondition failed, or another change came first
  6  temporary failure (429, 503, request timeout, no connection)
  7  wait, switch, adopt or the login check of mint timed out
  8  list --exit-code listed a credential`

func newRoot(t terminal) *cobra.Command {
	flags := genericclioptions.NewConfigFlags(true)
	flags.CacheDir = nil // nothing here is cached
	root := &cobra.Command{
		Use:           "kubectl-credentials",
		Annotations:   map[string]string{cobra.CommandDisplayNameAnnotation: "kubectl credentials"},
		Short:         "Issue, rotate and revoke passwords, and see who changed them",
		Long:          rootHelp,
		Args:          cobra.ArbitraryArgs,
		SilenceErrors: true, SilenceUsage: true,
		SuggestionsMinimumDistance: 2,
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) == 0 {
				return cmd.Help()
			}
			return unknownCommand(cmd, args[0])
		},
		Example: `  kubectl credentials list
  kubectl credentials mint postgres-orders.app
  kubectl credentials history postgres-orders.app`,
	}
	flags.AddFlags(root.PersistentFlags())
	c := &connection{flags: flags, flagSet: root.PersistentFlags(), terminal: t}
	root.PersistentFlags().IntVarP(&c.level, "v", "v", 0, "Log level. At 6 and above, requests are logged to standard error, without headers or bodies.")
	root.AddCommand(newList(c), newMint(c), newRevoke(c), newSwitch(c), newAdopt(c), newHistory(c), newWait(c), newUI(c), newOptions(t), newVersion(t))
	help.Install(root, usageTemplate)
	root.SetOut(t.out) // the completion command keeps what it writes to
	printable.Strict(root, func(given string) error { return unknownCommand(root, given) })
	return root
}

// usageTemplate is cobra's without the flags that every command has: kubectl's, which options shows.
const usageTemplate = `Usage:
  {{if .HasParent}}{{.UseLine}}{{else}}{{.CommandPath}} COMMAND{{end}}{{if .HasExample}}

Examples:
{{.Example}}{{end}}{{if .HasAvailableSubCommands}}

Available Commands:{{range .Commands}}{{if .IsAvailableCommand}}
  {{rpad .Name .NamePadding}} {{.Short}}{{end}}{{end}}{{end}}{{with flagSections . .LocalNonPersistentFlags}}

{{.}}{{end}}

Global flags (-n, --context, --as) and exit codes: kubectl credentials options
`

func newOptions(t terminal) *cobra.Command {
	return &cobra.Command{
		Use:     "options",
		Short:   "Show global flags and exit codes",
		Long:    "Show the global flags, which match kubectl's, and the exit codes.",
		Example: "  kubectl credentials options",
		Args:    noArguments,
		RunE: func(c *cobra.Command, _ []string) error {
			_, err := fmt.Fprintf(t.out, "Global flags:\n%s\n%s\n", c.InheritedFlags().FlagUsagesWrapped(80), exitCodes)
			return written(err)
		},
	}
}

func unknownCommand(root *cobra.Command, given string) error {
	f := usage("unknown command %q", given)
	if near := root.SuggestionsFor(given); len(near) > 0 {
		f.hint = fmt.Sprintf("Did you mean %s? See kubectl credentials --help", near[0])
	}
	return f
}

func newVersion(t terminal) *cobra.Command {
	return &cobra.Command{
		Use:     "version",
		Short:   "Print the version of this plugin",
		Long:    "Print the plugin version, Go version and platform.",
		Example: "  kubectl credentials version",
		Args:    noArguments,
		RunE: func(*cobra.Command, []string) error {
			_, err := fmt.Fprintf(t.out, "kubectl-credentials %s (%s, %s/%s)\n", version.Text(), runtime.Version(), runtime.GOOS, runtime.GOARCH)
			return written(err)
		},
	}
}
