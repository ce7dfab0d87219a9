package serve

import (
	"context"
	"regexp"

	"github.com/spf13/cobra"

	"github.com/mintlog/mintlog/cmd/internal/cli"
	"github.com/mintlog/mintlog/mint/page"
)

// below is a path under which a server can have files, as in an address, without the slash at its end.
var below = regexp.MustCompile(`^(/[-_a-zA-Z0-9][-._a-zA-Z0-9]*)+$`)

func pageCommand() *cobra.Command {
	address, path := ":8080", "/credentials"
	c := running(&cobra.Command{
		Use:   "page",
		Short: "Serve the web UI",
		Long: `page serves the web UI's static files on a dashboard's host. It has no access to
the cluster: the browser calls /apis on the same host, and the dashboard adds
the token of the logged-in user.`,
		Example: `  mintlog page --path /credentials`,
	}, func(_ context.Context, p runtime) ([]part, error) {
		return []part{p.serve("the web UI", "--address", address, page.Files(path))}, nil
	})
	isPath := func(given string) error {
		return cli.Unless(below.MatchString(given), "must be a path such as /credentials")
	}
	c.Flags().Var(cli.Text{Value: &address, Check: cli.IsAddress}, "address", "HTTP listen address; the dashboard's host terminates TLS")
	c.Flags().Var(cli.Text{Value: &path, Check: isPath}, "path", "path of the web UI on the dashboard's host")
	return c
}
