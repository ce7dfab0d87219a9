package serve

import (
	"fmt"

	"github.com/spf13/pflag"

	"github.com/mintlog/mintlog/cmd/internal/cli"
	"github.com/mintlog/mintlog/mint/controller"
	"github.com/mintlog/mintlog/mint/server"
)

// The flags that accounts and mint had in 0.1.0.

func (f *accountsFlags) bindDeprecated(flags *pflag.FlagSet) {
	flags.IntVar(&f.workers, "accounts-workers", controller.DefaultWorkers, "number of applications reconciled concurrently")
	cli.DeprecateFlags(flags, "the default rarely needs changing", "accounts-workers")
}

func (f *accountsFlags) Validate() error {
	return cli.Unless(f.workers >= 1, "--accounts-workers must be at least 1")
}

func (f *mintFlags) bindDeprecated(flags *pflag.FlagSet) {
	flags.BoolVar(&f.lastChangeMetric, "last-change-metric", true, "export one series per account with the time of its last change")
	cli.DeprecateFlags(flags, "drop the series with metric relabeling instead", "last-change-metric")
	flags.IntVar(&f.verbosity, "kubernetes-verbosity", -1, "verbosity of the Kubernetes libraries")
	cli.DeprecateFlags(flags, "use --log-level instead", "kubernetes-verbosity")
}

func (f *mintFlags) validateDeprecated() error {
	if f.verbosity < -1 || f.verbosity > server.MaxVerbosity {
		return fmt.Errorf("--kubernetes-verbosity must be from 0 to %d: higher levels log passwords", server.MaxVerbosity)
	}
	return nil
}

// applyVerbosity overrides the verbosity that --log-level implies, if --kubernetes-verbosity is set.
func (f *mintFlags) applyVerbosity() error {
	if f.verbosity < 0 {
		return nil
	}
	return server.SetKubernetesVerbosity(f.verbosity)
}
