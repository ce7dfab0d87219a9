// Package serve has the subcommands that the Helm chart runs, and the process that they share: flags, metrics, leader
// election and shutdown.
package serve

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/mintlog/mintlog/cmd/internal/cli"
)

// Commands returns the subcommands of mintlog that the Helm chart runs.
func Commands() []*cobra.Command {
	mint := mintCommand()
	mint.Args = pointToPlugin
	return []*cobra.Command{
		allCommand(), mint, accountsCommand(), ingestCommand(), projectCommand(), archiveCommand(), streamsCommand(), kmsCommand(), pageCommand(),
		certificatesCommand(), signingKeyCommand(), streamServerCommand(), streamKeysCommand(), applierCommand(),
	}
}

// pointToPlugin answers a user who takes the mint server for the command that mints.
func pointToPlugin(_ *cobra.Command, arguments []string) error {
	if len(arguments) == 0 {
		return nil
	}
	return fmt.Errorf("mint runs the mint server and takes no arguments. To mint a password, use the plugin:\n  %s",
		cli.Suggest(nil, "kubectl", "credentials", "mint", arguments[0]))
}
