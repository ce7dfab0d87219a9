// Command mintlog runs the parts of the credential service, each by itself or all in one process.
package main

import (
	"context"
	"fmt"
	"os"
	"os/signal"
	"strings"
	"syscall"

	"github.com/spf13/cobra"

	"github.com/mintlog/mintlog/cmd/printable"
	"github.com/mintlog/mintlog/cmd/version"
)

func main() {
	printable.SetLocale(os.Getenv)
	keepWithin("/sys/fs/cgroup/memory.max")
	// The first signal drains; a second one ends the process at once.
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	context.AfterFunc(ctx, stop)
	err := installRoots(os.Getenv("MINTLOG_CA_DIR"))
	if err == nil {
		err = command().ExecuteContext(ctx)
	}
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "mintlog:", shown(err))
		os.Exit(1)
	}
}

// shown is an error as a terminal may have it: servers chose parts of it. Several of one have a line each.
func shown(err error) string {
	lines := strings.Split(err.Error(), "\n")
	for i, line := range lines {
		lines[i] = printable.Escape(line)
	}
	return strings.Join(lines, "\n")
}

func command() *cobra.Command {
	root := &cobra.Command{
		Use:   "mintlog",
		Short: "Issue database passwords on Kubernetes and audit who changed them",
		Long: `mintlog issues database passwords to tenants and records who changed them.

Each password is shown once. Each change is attributed to the user recorded in
kube-apiserver's audit log.`,
		Version:       version.Number(),
		SilenceUsage:  true,
		SilenceErrors: true,
	}
	addGroup(root, "Administration Commands:",
		whoCommand(), verifyCommand(), doctorCommand(), enrollCommand(), unenrollCommand(), enrolledCommand(), migrateCommand(), definitionsCommand(), gapsCommand(), replayCommand(), versionCommand())
	addGroup(root, "Component Commands:",
		allCommand(), mintCommand(), accountsCommand(), ingestCommand(), projectCommand(), archiveCommand(), streamsCommand(), kmsCommand(), pageCommand(),
		certificatesCommand(), signingKeyCommand())
	root.SetUsageTemplate(strings.ReplaceAll(root.UsageTemplate(), ".FlagUsages", ".FlagUsagesWrapped 80"))
	printable.Strict(root, func(given string) error { return fmt.Errorf("there is no help about %q", given) })
	return root
}

func versionCommand() *cobra.Command {
	return noArguments(&cobra.Command{
		Use:   "version",
		Short: "Print the version and the commit",
		RunE: func(c *cobra.Command, _ []string) error {
			_, err := fmt.Fprintln(c.OutOrStdout(), "mintlog", version.Text())
			return err
		},
	})
}

func addGroup(root *cobra.Command, title string, commands ...*cobra.Command) {
	root.AddGroup(&cobra.Group{ID: title, Title: title})
	for _, c := range commands {
		c.GroupID = title
	}
	root.AddCommand(commands...)
}
