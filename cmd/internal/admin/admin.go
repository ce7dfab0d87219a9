// Package admin has the commands with which an administrator checks, enrolls, migrates and repairs an installation.
package admin

import "github.com/spf13/cobra"

// Commands returns the subcommands of mintlog that an administrator runs.
func Commands() []*cobra.Command {
	return []*cobra.Command{
		doctorCommand(), enrollCommand(), unenrollCommand(), enrolledCommand(), migrateCommand(), definitionsCommand(), gapsCommand(), replayCommand(),
	}
}
