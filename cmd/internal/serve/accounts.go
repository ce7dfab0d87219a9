package serve

import (
	"context"
	"crypto/rand"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/mintlog/mintlog/cmd/internal/cli"
	"github.com/mintlog/mintlog/cmd/internal/connect"
	"github.com/mintlog/mintlog/mint/controller"
	"github.com/mintlog/mintlog/mint/enrolment"
	"github.com/mintlog/mintlog/mint/informers"
	"github.com/mintlog/mintlog/mint/policyprobe"
)

// accountsFlags say whom the accounts role grants account Secrets to, and when it deletes one.
type accountsFlags struct {
	projector    string
	removalDelay time.Duration
	workers      int
}

func (f *accountsFlags) Bind(flags *pflag.FlagSet) {
	f.projector, f.removalDelay = "projector", controller.DefaultRemovalDelay
	flags.Var(cli.Text{Value: &f.projector, Check: connect.IsServiceAccount}, "projector-service-account", "ServiceAccount that is granted each account Secret by name")
	flags.Var(cli.Duration{Value: &f.removalDelay, Least: time.Second}, "accounts-removal-delay", "how long an account must have been undeclared before its Secret and password are deleted")
	f.bindDeprecated(flags)
}

func accountsCommand() *cobra.Command {
	kubernetes, house, limits, accounts := &connect.ClusterFlags{}, &houseFlags{}, &connect.LimitFlags{}, &accountsFlags{}
	return running(&cobra.Command{
		Use:   "accounts",
		Short: "Run the controller that creates and deletes account Secrets",
		Long: `accounts creates a Secret for each account that an AccountSet or HelmRelease
declares in an enrolled namespace, and deletes it when the account is removed.
An account that predates mintlog keeps its password until it is minted.

Replicas elect a leader through the mintlog-accounts Lease. If the leader fails,
another replica replaces it within 15 seconds.`,
		Example: `  mintlog accounts --namespace mintlog`,
	}, func(_ context.Context, p runtime) ([]part, error) {
		return accounts.parts(p, house, limits, kubernetes, true)
	}, kubernetes, house, limits, accounts)
}

// parts are the caches of the accounts role and the role, which may be one of several replicas.
func (f *accountsFlags) parts(p runtime, house *houseFlags, limits *connect.LimitFlags, kubernetes *connect.ClusterFlags, replicas bool) ([]part, error) {
	if err := f.Validate(); err != nil {
		return nil, err
	}
	log := p.Log.With("part", "accounts")
	c, err := kubernetes.Connect("accounts")
	if err != nil {
		return nil, err
	}
	caches, err := informers.New(informers.Options{Config: c.Config, Log: log, Enrolment: enrolment.AccountsRole, Grants: true}) // HelmReleases are written through it
	if err != nil {
		return nil, err
	}
	role := controller.New(controller.Options{
		Cluster: caches, Client: c.Client, Webhooks: askWebhooks(p, "accounts"), Namespace: house.namespace, Projector: f.projector,
		Workers: f.workers, Limits: limits.Limits, RemovalDelay: f.removalDelay, Random: rand.Reader, Log: log, Registerer: p.Registry,
	})
	run := part(role.Run)
	if p.leader.enabled(replicas) {
		if run, err = elected(p, house.namespace, c.Config, run); err != nil {
			return nil, err
		}
	}
	return []part{caches.Run, house.guard(p, "accounts", c, run, policyprobe.All()...)}, nil
}
