// Command mintlog-audit searches saved Kubernetes audit logs. It needs no cluster and no mintlog installation.
package main

import (
	"fmt"
	"os"

	"github.com/spf13/cobra"

	"github.com/mintlog/mintlog/cmd/internal/audit/exposure"
	"github.com/mintlog/mintlog/cmd/internal/audit/logfile"
	"github.com/mintlog/mintlog/cmd/internal/audit/who"
	"github.com/mintlog/mintlog/cmd/internal/cli"
	"github.com/mintlog/mintlog/cmd/internal/help"
	"github.com/mintlog/mintlog/cmd/printable"
	"github.com/mintlog/mintlog/cmd/version"
)

func main() {
	printable.SetLocale(os.Getenv)
	if err := command().Execute(); err != nil {
		fmt.Fprintln(os.Stderr, "mintlog-audit:", cli.ErrorText(err))
		os.Exit(1)
	}
}

func command() *cobra.Command {
	root := &cobra.Command{
		Use:   "mintlog-audit",
		Short: "Find who accessed a Kubernetes Secret in saved audit logs",
		Long: `mintlog-audit searches kube-apiserver's audit logs, and exports of them from
clouds and log stores. It reads only the files that you name.`,
		Version:       version.Number(),
		SilenceUsage:  true,
		SilenceErrors: true,
	}
	root.PersistentPreRun = cli.WarnRepeated
	root.AddCommand(who.Command(nil), exposure.Command(nil), logfile.CheckCommand("mintlog-audit"), &cobra.Command{
		Use:   "version",
		Short: "Print the version and the commit",
		Args:  cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			_, err := fmt.Fprintln(c.OutOrStdout(), "mintlog-audit", version.Text())
			return err
		},
	})
	help.Install(root, help.Template())
	printable.Strict(root, func(given string) error { return fmt.Errorf("there is no help about %q", given) })
	return root
}
