package serve

import (
	"github.com/spf13/cobra"

	"github.com/mintlog/mintlog/cmd/internal/connect"
)

// bindDeprecatedComponentFlags adds the 0.1.0 flags that several components share. It wraps RunE, which must be set.
func bindDeprecatedComponentFlags(c *cobra.Command, leader *leaderFlags, groups []flagGroup) {
	switch c.Name() {
	case "accounts", "all":
		leader.Bind(c.Flags(), c.Name() == "accounts")
	case "ingest", "webhook", "project", "archive":
		for _, group := range groups {
			if nats, ok := group.(*connect.NATSFlags); ok {
				nats.BindDeprecatedSizes(c.Flags())
			}
		}
	case "mint", "streams":
	default:
		return // added after 0.1.0
	}
	bindConfigFile(c)
}
