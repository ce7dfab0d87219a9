package reference

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// Commands renders a command and its subcommands, without hidden and deprecated ones.
func Commands(command *cobra.Command) string {
	var page strings.Builder
	heading := "##"
	if command.HasParent() {
		heading = "###"
	}
	fmt.Fprintf(&page, "%s %s\n\n```text\n%s\n\n%s\n```\n\n", heading, command.CommandPath(), command.UseLine(), cmp.Or(command.Long, command.Short))
	var rows strings.Builder
	command.LocalFlags().VisitAll(func(flag *pflag.Flag) {
		if !flag.Hidden && flag.Deprecated == "" && flag.Name != "help" {
			rows.WriteString(flagRow(flag))
		}
	})
	if rows.Len() > 0 {
		page.WriteString(Header("Flag", "Default", "Description") + rows.String() + "\n")
	}
	for _, child := range command.Commands() {
		if child.IsAvailableCommand() && child.Name() != "completion" { // cobra's own
			page.WriteString(Commands(child))
		}
	}
	return page.String()
}

func flagRow(flag *pflag.Flag) string {
	kind, usage := pflag.UnquoteUsage(flag)
	name, value := strings.TrimSpace("--"+flag.Name+" "+kind), flag.DefValue
	if flag.Shorthand != "" {
		name = "-" + flag.Shorthand + ", " + name
	}
	if slices.Contains([]string{"[]", "false", "0", "0s"}, value) {
		value = ""
	}
	return Row(Code(name), Code(value), usage)
}
