package serve

import (
	"context"
	"fmt"

	"github.com/spf13/pflag"
	"golang.org/x/sync/errgroup"

	"github.com/mintlog/mintlog/cmd/internal/cli"
	"github.com/mintlog/mintlog/cmd/internal/connect"
	"github.com/mintlog/mintlog/mint/policyprobe"
)

// houseFlags say where mintlog itself lives, and whether it runs without its admission policies.
type houseFlags struct{ namespace, policies string }

func (f *houseFlags) Bind(flags *pflag.FlagSet) {
	f.namespace, f.policies = "mintlog", "require"
	flags.Var(cli.Text{Value: &f.namespace, Check: connect.IsNamespace}, "namespace", "namespace that mintlog is installed in")
	flags.Var(cli.Text{Value: &f.policies, Check: cli.OneOf("require", "warn")}, "admission-policies", "require: do not start unless the admission policies are enforced; warn: log a warning and start")
}

// guard runs a part once the admission policies are in force for its identity, and looks at them again while it runs.
func (f *houseFlags) guard(p runtime, name string, c *connect.Cluster, run part, policies ...string) part {
	check := policyprobe.New(policyprobe.Options{
		Client: c.Client, Namespace: f.namespace, Part: name, Policies: policies, WarnOnly: f.policies == "warn",
		Log: p.Log.With("part", name), Registerer: p.Registry,
	})
	return func(ctx context.Context) error {
		if err := check.Await(ctx); err != nil {
			return fmt.Errorf("%s: %w (use --admission-policies=warn to start anyway)", name, err)
		}
		group, ctx := errgroup.WithContext(ctx)
		group.Go(func() error { return check.Run(ctx) })
		group.Go(func() error { return run(ctx) })
		return group.Wait()
	}
}
