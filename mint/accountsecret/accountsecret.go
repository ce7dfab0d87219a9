// Package accountsecret says what an account Secret is called, what it carries and whose it is.
package accountsecret

import (
	"io"
	"maps"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/mintlog/mintlog/mint/internal/opensearch"
	"github.com/mintlog/mintlog/store/ledger"
)

// Label is "true" on every account Secret, and what it is selected by.
const Label = "credentials.cozystack.io/account"

// The labels by which Cozystack says which application an object belongs to.
const (
	KindLabel  = "apps.cozystack.io/application.kind"
	GroupLabel = "apps.cozystack.io/application.group"
	NameLabel  = "apps.cozystack.io/application.name"
)

// WatchLabel makes Flux, from 2.7 on, look at the HelmReleases that name a Secret in spec.valuesFrom when it changes.
const WatchLabel = "reconcile.fluxcd.io/watch"

// ChartAnnotation on an account Secret names the Secret in which the application's chart keeps a password of its own for
// the same login. The application uses that one, whatever is minted.
const ChartAnnotation = "credentials.cozystack.io/chart-secret"

const applicationGroup = "apps.cozystack.io"

// TenantLabel is "true" on a Secret that Cozystack shows to tenants. Its lineage webhook stamps it, but for what has
// managedLabel already.
const (
	TenantLabel  = "internal.cozystack.io/tenantresource"
	managedLabel = "internal.cozystack.io/managed-by-cozystack"
)

// Hiding are the labels that keep a Secret from tenants.
func Hiding() map[string]string { return map[string]string{managedLabel: "true", TenantLabel: "false"} }

// The kinds of objects that own account Secrets.
const (
	HelmReleaseKind = "HelmRelease"
	AccountSetKind  = "AccountSet"
)

// An Application is what an account Secret belongs to.
type Application struct {
	Namespace string
	Release   string // the name of its HelmRelease
	UID       types.UID
	Kind      string
	Name      string

	AccountSet bool // Release and UID are those of an AccountSet
}

// New is the account Secret of a login, without password, ledger and origin, which are written together with it. more are
// the labels that the application's kind wants on it.
func New(of Application, name, username string, more map[string]string) *corev1.Secret {
	return &corev1.Secret{
		ObjectMeta: metav1.ObjectMeta{
			Namespace: of.Namespace, Name: name, Labels: Labels(of, more), OwnerReferences: []metav1.OwnerReference{of.Owner()},
			Annotations: opensearch.Annotations(of.Kind, of.Namespace),
		},
		Type: corev1.SecretTypeBasicAuth,
		Data: map[string][]byte{corev1.BasicAuthUsernameKey: []byte(username)},
	}
}

// Begin writes the first password into a new account Secret, in stored form and with a ledger whose one entry is an
// operation of the platform's own.
func Begin(secret *corev1.Secret, operation ledger.Operation, stored []byte, format string, at time.Time, random io.Reader) error {
	var ids [2]string
	for i := range ids {
		var err error
		if ids[i], err = ledger.NewID(random); err != nil {
			return err
		}
	}
	book := ledger.Ledger{Account: ids[0]}
	book = book.Append(ledger.Entry{ID: ids[1], Operation: operation, At: at, Stored: book.StoredDigest("", stored), Format: format})
	metav1.SetMetaDataAnnotation(&secret.ObjectMeta, ledger.Annotation, book.Encode())
	metav1.SetMetaDataAnnotation(&secret.ObjectMeta, ledger.OriginAnnotation, operation.Origin())
	secret.Data[corev1.BasicAuthPasswordKey] = stored
	return nil
}

// Labels are what an account Secret carries: what its application's kind wants, and what says what it is.
func Labels(of Application, more map[string]string) map[string]string {
	labels := map[string]string{}
	maps.Copy(labels, more)
	maps.Copy(labels, Hiding())
	maps.Copy(labels, map[string]string{Label: "true", KindLabel: of.Kind, GroupLabel: applicationGroup, NameLabel: of.Name})
	return labels
}

// Owner is the reference by which garbage collection takes an account Secret along with its application.
func (a Application) Owner() metav1.OwnerReference {
	no := false
	apiVersion, kind := "helm.toolkit.fluxcd.io/v2", HelmReleaseKind
	if a.AccountSet {
		apiVersion, kind = "mintlog.github.io/v1alpha1", AccountSetKind
	}
	return metav1.OwnerReference{
		APIVersion: apiVersion, Kind: kind, Name: a.Release, UID: a.UID,
		Controller: &no, BlockOwnerDeletion: &no,
	}
}

// Owns reports whether the owner references of an object name this very application, not an earlier one of its name.
func (a Application) Owns(object metav1.Object) bool {
	return slices.ContainsFunc(object.GetOwnerReferences(), func(o metav1.OwnerReference) bool { return o.UID == a.UID })
}

// Username is the login whose password an account Secret holds.
func Username(secret *corev1.Secret) string { return string(secret.Data[corev1.BasicAuthUsernameKey]) }

// Limits are how many account Secrets an application and a namespace may have before no more are made: all of them are in
// memory, and a tenant declares as many as he likes.
type Limits struct{ PerApplication, PerNamespace int }

// Room is how many more there may be.
func (l Limits) Room(inApplication, inNamespace int) int {
	return max(0, min(l.PerApplication-inApplication, l.PerNamespace-inNamespace))
}

// DefaultLimits are far above what applications have, and far below what fills memory.
var DefaultLimits = Limits{PerApplication: 200, PerNamespace: 2000}

// BySegment are the account Secrets of one application, by their account's part of the name.
type BySegment map[string]*corev1.Secret

// Of picks those of a release.
func Of(release string, secrets []*corev1.Secret) BySegment {
	of := BySegment{}
	for _, secret := range secrets {
		if name, segment, ok := Split(secret.Name); ok && name == release {
			of[segment] = secret
		}
	}
	return of
}

// Username is the one in the Secret of a segment, if there is such a Secret.
func (s BySegment) Username(segment string) (username string, ok bool) {
	secret, ok := s[segment]
	if !ok {
		return "", false
	}
	return Username(secret), true
}
