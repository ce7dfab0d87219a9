package main

import "github.com/spf13/cobra"

// bindDeprecatedComponentFlags adds the 0.1.0 flags that several components share. It wraps RunE, which must be set.
func bindDeprecatedComponentFlags(c *cobra.Command, leader *leaderFlags, groups []flagGroup) {
	switch c.Name() {
	case "accounts", "all":
		leader.Bind(c.Flags(), c.Name() == "accounts")
	case "ingest", "webhook", "project", "archive":
		for _, group := range groups {
			if nats, ok := group.(*natsFlags); ok {
				nats.bindDeprecatedSizes(c.Flags())
			}
		}
	case "mint", "streams":
	default:
		return // added after 0.1.0
	}
	bindConfigFile(c)
}
