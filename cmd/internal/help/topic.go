package help

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
)

// MoveToTopic lists a group of commands under "help NAME" instead of on the root's page. They keep working.
func MoveToTopic(root *cobra.Command, groupID, name, summary string) {
	var list strings.Builder
	fmt.Fprintln(&list, groupID)
	for _, c := range root.Commands() {
		if c.GroupID == groupID && c.IsAvailableCommand() {
			fmt.Fprintf(&list, "  %-*s %s\n", c.NamePadding(), c.Name(), c.Short)
		}
	}
	root.AddCommand(&cobra.Command{Use: name, Short: summary, Long: list.String()})
	listed := fmt.Sprintf("$group := groupsExcept . %q", groupID)
	root.SetUsageTemplate(strings.Replace(root.UsageTemplate(), "$group := .Groups", listed, 1))
}

func groupsExcept(c *cobra.Command, groupID string) []*cobra.Group {
	return slices.DeleteFunc(slices.Clone(c.Groups()), func(g *cobra.Group) bool { return g.ID == groupID })
}
