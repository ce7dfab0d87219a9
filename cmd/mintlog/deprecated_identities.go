package main

import (
	"cmp"
	"context"

	"github.com/spf13/pflag"

	"github.com/mintlog/mintlog/mint/enrolment"
)

// bindDeprecatedIdentities adds the flags with which release 0.1.0 was told mintlog's namespace and ServiceAccounts.
func (f *clusterFlags) bindDeprecatedIdentities(flags *pflag.FlagSet) {
	add := func(value text, name, usage string) {
		flags.Var(value, name, usage)
		_ = flags.MarkDeprecated(name, "the value is read from the cluster")
	}
	add(text{&f.identities.Namespace, isNamespace}, "namespace", "namespace that mintlog runs in")
	add(text{&f.identities.Mint, isServiceAccount}, "mint-service-account", "ServiceAccount of the mint server")
	add(text{&f.identities.Accounts, isServiceAccount}, "accounts-service-account", "ServiceAccount of the accounts controller")
	add(text{&f.identities.Projector, isServiceAccount}, "projector-service-account", "ServiceAccount of the projector")
}

// findIdentities discovers mintlog's identities and overrides them with the deprecated flags. If any of those is given,
// discovery may fail, and the others then have their former defaults.
func (f *clusterFlags) findIdentities(ctx context.Context, c *cluster) (enrolment.Identities, error) {
	found, err := enrolment.Find(ctx, c.client)
	given := f.identities
	if given == (enrolment.Identities{}) {
		return found, err
	}
	if err != nil {
		found = enrolment.Usual
	}
	found.Namespace, found.Mint = cmp.Or(given.Namespace, found.Namespace), cmp.Or(given.Mint, found.Mint)
	found.Accounts, found.Projector = cmp.Or(given.Accounts, found.Accounts), cmp.Or(given.Projector, found.Projector)
	return found, nil
}
