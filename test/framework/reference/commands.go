package reference

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// groupTitles names the groups of flags that always occur together, by each group's first flag.
var groupTitles = map[string]string{
	"accounts-per-application": "Account limit",
	"address":                  "Login check",
	"attribution":              "Mint server",
	"audit-log":                "Log file",
	"context":                  "Kubernetes",
	"dry-run":                  "Precondition",
	"evidence-max-bytes":       "Stream",
	"log-level":                "Component",
	"nats":                     "NATS",
	"public-key":               "Signature",
	"tls-cert-file":            "Serving certificate",
	"victorialogs":             "VictoriaLogs",
}

// explainedIn has the page that says everything in a command's help text. The reference shows only its first paragraph.
var explainedIn = map[string]string{
	"kubectl credentials adopt":         "../guides/rotate-an-existing-database.md",
	"kubectl credentials list":          "kubectl-plugin.md#overdue-passwords",
	"mintlog ingest webhook-kubeconfig": "../guides/ship-audit-logs.md#audit-webhook",
	"kubectl credentials mint":          "kubectl-plugin.md#scripts",
	"kubectl credentials switch":        "../guides/rotate-on-a-schedule.md",
	"kubectl credentials wait":          "kubectl-plugin.md#waiting",
	"kubectl credentials":               "../guides/mint-a-password.md",
	"kubectl credentials revoke":        "../guides/temporary-access.md",
	"mintlog":                           "../explanation/concepts.md",
	"mintlog exposure":                  "../guides/offboard-a-user.md",
	"mintlog gaps accept":               "../guides/recover-from-a-loss.md#accept-a-loss",
	"mintlog migrate convert":           "../guides/migrate-passwords.md",
	"mintlog migrate status":            "../guides/migrate-passwords.md",
	"kubectl credentials ui":            "../guides/mint-a-password.md#use-the-web-ui",
	"kubectl credentials history":       "../guides/fix-a-failed-login.md#read-the-result",
	"mintlog migrate finish":            "../guides/migrate-passwords.md",
	"mintlog verify":                    "../guides/verify-the-archive.md",
	"mintlog who":                       "who.md",
}

// Commands renders a command and its subcommands in the order of their groups, without hidden and deprecated ones. Flags that
// always occur together get a section. Any other shared flag is described under the first command that has it.
func Commands(root *cobra.Command) string {
	commands := listCommands(root)
	page := commandPage{owners: map[string][]string{}, groups: map[string][]*pflag.Flag{}}
	for _, command := range commands {
		for _, flag := range listFlags(command) {
			page.owners[flagRow(flag)] = append(page.owners[flagRow(flag)], command.CommandPath())
		}
	}
	for _, command := range commands {
		page.addCommand(command)
	}
	for _, title := range page.titles {
		fmt.Fprintf(&page, "### %s\n\n%s", title, flagTable(page.groups[title]))
	}
	return page.String()
}

func listCommands(command *cobra.Command) []*cobra.Command {
	group := func(c *cobra.Command) int {
		return slices.IndexFunc(command.Groups(), func(g *cobra.Group) bool { return g.ID == c.GroupID })
	}
	commands := []*cobra.Command{command}
	for _, child := range slices.SortedStableFunc(slices.Values(command.Commands()), func(a, b *cobra.Command) int { return group(a) - group(b) }) {
		if child.IsAvailableCommand() && child.Name() != "completion" { // cobra's own
			commands = append(commands, listCommands(child)...)
		}
	}
	return commands
}

func listFlags(command *cobra.Command) (flags []*pflag.Flag) {
	if !command.HasParent() { // a root has only kubectl's flags
		return nil
	}
	command.LocalFlags().VisitAll(func(flag *pflag.Flag) {
		if !flag.Hidden && flag.Deprecated == "" && flag.Name != "help" {
			flags = append(flags, flag)
		}
	})
	return flags
}

type commandPage struct {
	strings.Builder
	owners map[string][]string      // command paths by flag row
	groups map[string][]*pflag.Flag // by section title
	titles []string                 // in the order of their first use
}

func (p *commandPage) addCommand(command *cobra.Command) {
	heading := "##"
	if command.HasParent() {
		heading = "###"
	}
	text, details := cmp.Or(command.Long, command.Short), ""
	if page := explainedIn[command.CommandPath()]; page != "" {
		text, _, _ = strings.Cut(text, "\n\n")
		details = "[Details](" + page + ")\n\n"
	}
	if command.Use != command.Name() { // it takes arguments
		text = strings.TrimSuffix(command.UseLine(), " [flags]") + "\n\n" + text
	}
	fmt.Fprintf(p, "%s %s\n\n```text\n%s\n```\n\n%s", heading, command.CommandPath(), text, details)
	p.addFlags(command)
}

func (p *commandPage) addFlags(command *cobra.Command) {
	var own []*pflag.Flag
	var links []string
	flags := listFlags(command)
	for _, flag := range flags {
		title, first := p.groupOf(flag, flags), p.owners[flagRow(flag)][0]
		switch {
		case title != "":
			links = append(links, link(strings.TrimSuffix(title, " flags"), title))
		case first != command.CommandPath():
			links = append(links, link(Code("--"+flag.Name), first))
		default:
			own = append(own, flag)
		}
	}
	p.WriteString(flagTable(own))
	if len(links) > 0 {
		slices.Sort(links)
		p.WriteString("Shared flags: " + strings.Join(slices.Compact(links), ", ") + ".\n\n")
	}
}

// groupOf records the flag's group and returns its title, or "" if it has none.
func (p *commandPage) groupOf(flag *pflag.Flag, siblings []*pflag.Flag) string {
	owners := p.owners[flagRow(flag)]
	group := slices.DeleteFunc(slices.Clone(siblings), func(other *pflag.Flag) bool { return !slices.Equal(p.owners[flagRow(other)], owners) })
	if len(owners) == 1 || len(group) == 1 || groupTitles[group[0].Name] == "" {
		return ""
	}
	title := groupTitles[group[0].Name] + " flags"
	if p.groups[title] == nil {
		p.groups[title], p.titles = group, append(p.titles, title)
	}
	if flagTable(p.groups[title]) != flagTable(group) { // another group begins with a flag of the same name
		return ""
	}
	return title
}

func link(text, heading string) string {
	return fmt.Sprintf("[%s](#%s)", text, strings.ToLower(strings.ReplaceAll(heading, " ", "-")))
}

func flagTable(flags []*pflag.Flag) string {
	if len(flags) == 0 {
		return ""
	}
	table := Header("Flag", "Description")
	for _, flag := range flags {
		table += flagRow(flag)
	}
	return table + "\n"
}

func flagRow(flag *pflag.Flag) string {
	kind, usage := pflag.UnquoteUsage(flag)
	name := strings.TrimSpace("--" + flag.Name + " " + kind)
	if flag.Shorthand != "" {
		name = "-" + flag.Shorthand + ", " + name
	}
	if !slices.Contains([]string{"", "[]", "false", "0", "0s"}, flag.DefValue) {
		usage += " (default " + Code(flag.DefValue) + ")"
	}
	return Row(Code(name), usage)
}
