package reference

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// Commands renders a command and its subcommands in the order of their groups, without hidden and deprecated ones. A flag that
// several commands share is described under the first of them.
func Commands(root *cobra.Command) string {
	page := commandPage{describedUnder: map[string]string{}}
	page.add(root)
	return page.String()
}

type commandPage struct {
	strings.Builder
	describedUnder map[string]string // command paths by flag row
}

func (p *commandPage) add(command *cobra.Command) {
	heading := "##"
	if command.HasParent() {
		heading = "###"
	}
	text := cmp.Or(command.Long, command.Short)
	if command.Use != command.Name() { // it takes arguments
		text = command.UseLine() + "\n\n" + text
	}
	if command.Example != "" {
		text += "\n\n" + command.Example
	}
	fmt.Fprintf(p, "%s %s\n\n```text\n%s\n```\n\n", heading, command.CommandPath(), text)
	if command.HasParent() { // a root has only kubectl's flags
		p.addFlags(command)
	}

	group := func(c *cobra.Command) int {
		return slices.IndexFunc(command.Groups(), func(g *cobra.Group) bool { return g.ID == c.GroupID })
	}
	for _, child := range slices.SortedStableFunc(slices.Values(command.Commands()), func(a, b *cobra.Command) int { return group(a) - group(b) }) {
		if child.IsAvailableCommand() && child.Name() != "completion" { // cobra's own
			p.add(child)
		}
	}
}

func (p *commandPage) addFlags(command *cobra.Command) {
	var rows string
	var shared []string
	command.LocalFlags().VisitAll(func(flag *pflag.Flag) {
		if flag.Hidden || flag.Deprecated != "" || flag.Name == "help" {
			return
		}
		row := flagRow(flag)
		other, described := p.describedUnder[row]
		if !described {
			p.describedUnder[row] = command.CommandPath()
			rows += row
			return
		}
		shared = append(shared, fmt.Sprintf("[`--%s`](#%s)", flag.Name, strings.ReplaceAll(other, " ", "-")))
	})
	if rows != "" {
		p.WriteString(Header("Flag", "Default", "Description") + rows + "\n")
	}
	if len(shared) > 0 {
		p.WriteString("Shared flags: " + strings.Join(shared, ", ") + ".\n\n")
	}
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
