// Command mintlog runs the parts of the credential service, each by itself or all in one process.
package main

import (
	"context"
	"fmt"
	"os"
	"os/signal"
	"slices"
	"syscall"

	"github.com/spf13/cobra"

	"github.com/mintlog/mintlog/cmd/internal/admin"
	"github.com/mintlog/mintlog/cmd/internal/audit/exposure"
	"github.com/mintlog/mintlog/cmd/internal/audit/live"
	"github.com/mintlog/mintlog/cmd/internal/audit/verify"
	"github.com/mintlog/mintlog/cmd/internal/audit/who"
	"github.com/mintlog/mintlog/cmd/internal/cli"
	"github.com/mintlog/mintlog/cmd/internal/help"
	"github.com/mintlog/mintlog/cmd/internal/serve"
	"github.com/mintlog/mintlog/cmd/printable"
	"github.com/mintlog/mintlog/cmd/version"
)

func main() {
	printable.SetLocale(os.Getenv)
	keepWithinCgroup("/sys/fs/cgroup")
	// The first signal drains; a second one ends the process at once.
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	context.AfterFunc(ctx, stop)
	err := installRoots(os.Getenv("MINTLOG_CA_DIR"))
	if err == nil {
		err = pointToPlugin(command().ExecuteContext(ctx), os.Args[1:])
	}
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "mintlog:", cli.ErrorText(err))
		os.Exit(1)
	}
}

func command() *cobra.Command {
	root := &cobra.Command{
		Use:   "mintlog",
		Short: "Issue database passwords on Kubernetes and audit who changed them",
		Long: `mintlog issues database passwords to tenants and records who changed them.

Each password is shown once. Each change is attributed to the user recorded in
kube-apiserver's audit log. To mint or revoke a password, use the plugin:
kubectl credentials --help.`,
		Example: `  mintlog who orders.app -n shop
  mintlog doctor
  mintlog ingest check --help
  mintlog ingest webhook-kubeconfig --help
  mintlog kms grant --help`,
		Version:       version.Number(),
		SilenceUsage:  true,
		SilenceErrors: true,
	}
	root.PersistentPreRun = cli.WarnRepeated
	addGroup(root, "Audit Commands:", who.Command(live.ForWho()), exposure.Command(live.ForExposure()), verify.Command())
	administration := addGroup(root, "Administration Commands:", append(admin.Commands(), versionCommand())...)
	root.SetHelpCommandGroupID(administration)
	root.SetCompletionCommandGroupID(administration)
	components := addGroup(root, "Server Components (run by the Helm chart):", serve.Commands()...)
	help.Install(root, help.Template())
	help.MoveToTopic(root, components, "components", "The server components, which the Helm chart runs")
	printable.Strict(root, func(given string) error { return fmt.Errorf("there is no help about %q", given) })
	return root
}

// pointToPlugin replaces the error for a command that belongs to kubectl credentials. None of them exists here, so each fails.
func pointToPlugin(err error, args []string) error {
	pluginCommands := []string{"list", "ls", "get", "history", "describe", "revoke", "rotate", "switch", "adopt", "wait", "ui"}
	if err == nil || len(args) == 0 || !slices.Contains(pluginCommands, args[0]) {
		return err
	}
	return fmt.Errorf("unknown command %q. It belongs to the plugin:\n  kubectl credentials %[1]s", args[0])
}

func versionCommand() *cobra.Command {
	return cli.NoArguments(&cobra.Command{
		Use:   "version",
		Short: "Print the version and the commit",
		RunE: func(c *cobra.Command, _ []string) error {
			_, err := fmt.Fprintln(c.OutOrStdout(), "mintlog", version.Text())
			return err
		},
	})
}

func addGroup(root *cobra.Command, title string, commands ...*cobra.Command) (id string) {
	root.AddGroup(&cobra.Group{ID: title, Title: title})
	for _, c := range commands {
		c.GroupID = title
	}
	root.AddCommand(commands...)
	return title
}
