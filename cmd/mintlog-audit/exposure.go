package main

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/mintlog/mintlog/cmd/internal/audit/exposure"
	"github.com/mintlog/mintlog/cmd/internal/audit/logfile"
	"github.com/mintlog/mintlog/cmd/internal/cli"
)

func exposureCommand() *cobra.Command {
	const sources = `It reads only the files of --log. mintlog exposure also checks current passwords.`
	c := exposure.Command("mintlog-audit", sources, func(_ context.Context, s *exposure.Search) error {
		s.Notes = append(s.Notes, "The Credential view was not read. For passwords that were minted outside this period, run mintlog exposure.")
		return cli.Unless(len(s.Logs) > 0, "--log is required")
	})
	logfile.BindCluster(c.Flags())
	return c
}
