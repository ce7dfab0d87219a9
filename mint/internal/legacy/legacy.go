// Package legacy finds the plaintext passwords that charts kept before mintlog.
//
// The Secrets <release>-credentials and <release>-auth hold an account's password under its username or name. In
// <release>-auth, a key with "password" in its name also counts as the password of every account.
package legacy

import (
	"context"
	"maps"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	typedcorev1 "k8s.io/client-go/kubernetes/typed/core/v1"

	"github.com/mintlog/mintlog/store/ledger"
)

const (
	perUserSuffix = "-credentials"
	sharedSuffix  = "-auth"
	sharedKey     = "password"
)

// Names returns the names of a release's legacy Secrets, in order of precedence.
func Names(release string) []string {
	return []string{release + perUserSuffix, release + sharedSuffix}
}

// Release returns the release for which a Secret of this name is a legacy Secret.
func Release(secretName string) (release string, ok bool) {
	if release, ok = strings.CutSuffix(secretName, perUserSuffix); ok {
		return release, true
	}
	return strings.CutSuffix(secretName, sharedSuffix)
}

// Shared reports whether a key of a legacy Secret counts as the password of every account.
func Shared(secretName, key string) bool {
	return strings.HasSuffix(secretName, sharedSuffix) && strings.Contains(strings.ToLower(key), sharedKey)
}

// IsPassword reports whether a key of a legacy Secret holds a password even if no account has its name.
func IsPassword(secretName, key string) bool {
	return strings.HasSuffix(secretName, perUserSuffix) || Shared(secretName, key)
}

// Secrets are the legacy Secrets of one release, in the order of Names.
type Secrets []*corev1.Secret

// Read gets a release's legacy Secrets from kube-apiserver: a stale cache could miss a password that is in use.
func Read(ctx context.Context, client typedcorev1.SecretInterface, release string) (Secrets, error) {
	names := Names(release)
	found := make(Secrets, len(names))
	group, ctx := errgroup.WithContext(ctx)
	for i, name := range names {
		group.Go(func() error {
			secret, err := client.Get(ctx, name, metav1.GetOptions{})
			if err == nil {
				found[i] = secret
			} else if !apierrors.IsNotFound(err) {
				return err
			}
			return nil
		})
	}
	if err := group.Wait(); err != nil {
		return nil, err
	}
	return slices.DeleteFunc(found, func(s *corev1.Secret) bool { return s == nil }), nil
}

// A Location is where a password is kept. The zero Location is nowhere.
type Location struct {
	Secret, Key string
	// Guessed marks a key such as "admin-password": reason enough not to replace a password, but not to convert one.
	Guessed bool
}

// Find locates the password of the account that goes by any of the names.
func (s Secrets) Find(names ...string) Location {
	for _, secret := range s {
		for _, name := range names {
			if _, ok := secret.Data[name]; ok {
				return Location{Secret: secret.Name, Key: name}
			}
		}
		if _, ok := secret.Data[sharedKey]; ok && Shared(secret.Name, sharedKey) {
			return Location{Secret: secret.Name, Key: sharedKey}
		}
		for _, key := range slices.Sorted(maps.Keys(secret.Data)) {
			if Shared(secret.Name, key) {
				return Location{Secret: secret.Name, Key: key, Guessed: true}
			}
		}
	}
	return Location{}
}

// Holder returns the name of the Secret that holds an account's password, or "".
func (s Secrets) Holder(name string) string { return s.Find(name).Secret }

// Superseded reports whether an account that predates mintlog has been minted or revoked. That has no effect while its
// chart still uses a legacy Secret.
func Superseded(book ledger.Ledger) bool {
	first := book.Oldest()
	return first.Revision == 1 && first.Operation != ledger.Create && !book.Newest().Operation.ByPlatform()
}
