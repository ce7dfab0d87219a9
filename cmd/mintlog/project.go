package main

import (
	"context"
	"errors"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/mintlog/mintlog/mint/policyprobe"
	"github.com/mintlog/mintlog/projector"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/stream"
)

// projectFlags say whose writes of account Secrets are the platform's own.
type projectFlags struct {
	own     []string
	workers int
}

func (f *projectFlags) bind(flags *pflag.FlagSet) {
	flags.StringSliceVar(&f.own, "own-user", ownUsers("mintlog"), "usernames of mintlog's components; a Secret write by anyone else is reported as a direct write")
	f.bindDeprecated(flags)
}

// ownUsers are mintlog's parts as the audit log names them, unless the chart was told otherwise.
func ownUsers(namespace string) []string {
	account := attribution.NamespacePrefix(namespace)
	return []string{account + "mint", account + "accounts", account + "projector"}
}

func (f *projectFlags) validate() error {
	return errors.Join(
		unless(len(f.own) > 0, "--own-user must not be empty: every mint would be reported as a direct write"),
		unless(f.workers > 0, "--projector-workers must be at least 1"),
	)
}

func projectCommand() *cobra.Command {
	kubernetes, where, house, project := &clusterFlags{}, &natsFlags{}, &houseFlags{}, &projectFlags{}
	return running(&cobra.Command{
		Use:   "project",
		Short: "Write the history on each account Secret",
		Long: `project consumes audit events from the stream, matches them with each account's
ledger, and writes the resulting history to the account Secret. It requires
--nats. List the usernames of all mintlog components in --own-user.`,
		Example: `  mintlog project --nats nats://nats:4222`,
	}, func(ctx context.Context, p runtime) ([]part, error) {
		s, err := where.open(ctx, p)
		if err != nil {
			return nil, err
		}
		return project.parts(p, s, house, kubernetes)
	}, kubernetes, where, house, project)
}

func (f *projectFlags) parts(p runtime, s *stream.Stream, house *houseFlags, kubernetes *clusterFlags) ([]part, error) {
	c, err := kubernetes.connect("projector")
	if err != nil {
		return nil, err
	}
	loop := projector.New(projector.Options{Stream: s, Client: c.client.CoreV1(), Own: f.own, Workers: f.workers, Log: p.log.With("part", "projector"), Registerer: p.registry})
	return []part{
		house.guard(p, "projector", c, loop.UpgradeAndRun, policyprobe.AccountSecrets),
		recordSeals(p, s, c.client.CoreV1().ConfigMaps(house.namespace), loop.Refold),
	}, nil
}
