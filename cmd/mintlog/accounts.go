package main

import (
	"context"
	"crypto/rand"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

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

func (f *accountsFlags) bind(flags *pflag.FlagSet) {
	f.projector, f.removalDelay = "projector", controller.DefaultRemovalDelay
	flags.Var(text{&f.projector, isServiceAccount}, "projector-service-account", "ServiceAccount that is granted each account Secret by name")
	flags.Var(span{&f.removalDelay, time.Second}, "accounts-removal-delay", "how long an account must have been undeclared before its Secret and password are deleted")
	f.bindDeprecated(flags)
}

func accountsCommand() *cobra.Command {
	kubernetes, house, limits, accounts := &clusterFlags{}, &houseFlags{}, &limitFlags{}, &accountsFlags{}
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
func (f *accountsFlags) parts(p runtime, house *houseFlags, limits *limitFlags, kubernetes *clusterFlags, replicas bool) ([]part, error) {
	if err := f.validate(); err != nil {
		return nil, err
	}
	log := p.log.With("part", "accounts")
	c, err := kubernetes.connect("accounts")
	if err != nil {
		return nil, err
	}
	caches, err := informers.New(informers.Options{Config: c.config, Log: log, Enrolment: enrolment.AccountsRole, Grants: true}) // HelmReleases are written through it
	if err != nil {
		return nil, err
	}
	role := controller.New(controller.Options{
		Cluster: caches, Client: c.client, Webhooks: askWebhooks(p, "accounts"), Namespace: house.namespace, Projector: f.projector,
		Workers: f.workers, Limits: limits.Limits, RemovalDelay: f.removalDelay, Random: rand.Reader, Log: log, Registerer: p.registry,
	})
	run := part(role.Run)
	if p.leader.enabled(replicas) {
		if run, err = elected(p, house.namespace, c.config, run); err != nil {
			return nil, err
		}
	}
	return []part{caches.Run, house.guard(p, "accounts", c, run, policyprobe.All()...)}, nil
}
