package connect

import (
	"cmp"
	"context"
	"fmt"
	"io"

	"github.com/spf13/pflag"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/mintlog/mintlog/cmd/internal/cli"
	"github.com/mintlog/mintlog/mint/enrolment"
)

// BindDeprecatedIdentities adds the flags with which release 0.1.0 was told mintlog's namespace and ServiceAccounts.
func (f *ClusterFlags) BindDeprecatedIdentities(flags *pflag.FlagSet) {
	add := func(value cli.Text, name, usage string) {
		flags.Var(value, name, usage)
		_ = flags.MarkDeprecated(name, "the value is read from the cluster")
	}
	add(cli.Text{Value: &f.identities.Namespace, Check: IsNamespace}, "namespace", "namespace that mintlog runs in")
	add(cli.Text{Value: &f.identities.Mint, Check: IsServiceAccount}, "mint-service-account", "ServiceAccount of the mint server")
	add(cli.Text{Value: &f.identities.Accounts, Check: IsServiceAccount}, "accounts-service-account", "ServiceAccount of the accounts controller")
	add(cli.Text{Value: &f.identities.Projector, Check: IsServiceAccount}, "projector-service-account", "ServiceAccount of the projector")
}

// FindIdentities discovers mintlog's identities and overrides them with the deprecated flags. If any of those is given,
// discovery may fail, and the others then have their former defaults.
func (f *ClusterFlags) FindIdentities(ctx context.Context, c *Cluster) (enrolment.Identities, error) {
	found, err := enrolment.Find(ctx, c.Client)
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

// CheckGivenIdentities fails if the deprecated flags select a ServiceAccount that does not exist. Binding it would take
// the namespace away from the real one. Enrolling needs no permission to read ServiceAccounts, so a denial only warns.
func (f *ClusterFlags) CheckGivenIdentities(ctx context.Context, e *enrolment.Enroller, warnings io.Writer) error {
	if f.identities == (enrolment.Identities{}) {
		return nil
	}
	namespace := e.Identities.Namespace
	for _, name := range []string{e.Identities.Mint, e.Identities.Accounts} {
		switch _, err := e.Client.CoreV1().ServiceAccounts(namespace).Get(ctx, name, metav1.GetOptions{}); {
		case apierrors.IsNotFound(err):
			return fmt.Errorf("the ServiceAccount %s/%s does not exist: omit --namespace and the --*-service-account flags to use the installed ones", namespace, name)
		case apierrors.IsForbidden(err):
			fmt.Fprintf(warnings, "Warning: you may not read the ServiceAccount %s/%s, so its name was not checked.\n", namespace, name)
		case err != nil:
			return fmt.Errorf("read the ServiceAccount %s/%s: %w", namespace, name, err)
		}
	}
	return nil
}
