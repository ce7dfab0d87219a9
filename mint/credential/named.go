package credential

import (
	"context"
	"fmt"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/mintlog/mintlog/internal/namedaccess"
	"github.com/mintlog/mintlog/mint/accountsecret"
	"github.com/mintlog/mintlog/mint/api/v1alpha1"
	"github.com/mintlog/mintlog/mint/informers"
	"github.com/mintlog/mintlog/store/event"
)

// whyMissing explains why the cache has no Secret for a credential.
func whyMissing(cluster *informers.Cluster, namespace, credential string) string {
	grant, secret := cluster.NamedAccess(namespace), secretName(credential)
	if _, err := namedaccess.SecretNames([]string{credential}, accountsecret.Name); err != nil || !grant.Exclusive {
		return "there is no such account"
	}
	if grant.Excludes(secret) {
		return "there is no such account, or " + namedaccess.NotGranted(namespace, secret)
	}
	return fmt.Sprintf("the Secret %s does not exist, or lacks the label %s", secret, accountsecret.Label)
}

// explainDenial replaces a denied read of a Secret that is not granted by name with what the caller can do about it.
func (m *minter) explainDenial(ctx context.Context, r request, release *informers.Release, err error) error {
	if !apierrors.IsForbidden(err) || !m.Cluster.NamedAccess(r.namespace).Exclusive {
		return err
	}
	if _, _, err := m.declared(ctx, r, release, nil, m.Webhooks); err != nil {
		return err
	}
	return apierrors.NewForbidden(v1alpha1.Resource(event.Resource), r.credential,
		fmt.Errorf("%s; nothing was written", namedaccess.NotGranted(r.namespace, secretName(r.credential))))
}
