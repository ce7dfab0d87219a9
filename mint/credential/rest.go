// Package credential serves the credentials API: the view of an account, and the operations that change its password.
// A credential has no storage of its own; it is read from its account Secret.
//
// A full ledger returns 429. Clients choose audit IDs, so the ledger must remember one for as long as the log can deliver
// another event with it. An invalid definition returns 404, not 503, because in the audit log a 5xx request may have
// changed a password.
//
// A mint costs about twice a TokenRequest plus a Secret update. It hashes with PostgreSQL's 4,096 iterations, because
// hashing in advance would keep future passwords in memory. It reads the Secret live, to tell a concurrent mint from a
// stale cache. The admission policy keeps changes from bypassing the ledger, and verify needs the timestamps in
// managedFields.
package credential

import (
	"cmp"
	"context"
	"io"
	"log/slog"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/prometheus/client_golang/prometheus"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metainternalversion "k8s.io/apimachinery/pkg/apis/meta/internalversion"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/validation/field"
	"k8s.io/apiserver/pkg/audit"
	genericapirequest "k8s.io/apiserver/pkg/endpoints/request"
	"k8s.io/apiserver/pkg/registry/rest"
	"k8s.io/apiserver/pkg/warning"
	corev1client "k8s.io/client-go/kubernetes/typed/core/v1"

	"github.com/mintlog/mintlog/internal/match"
	"github.com/mintlog/mintlog/mint/accountsecret"
	"github.com/mintlog/mintlog/mint/api/v1alpha1"
	"github.com/mintlog/mintlog/mint/definition"
	"github.com/mintlog/mintlog/mint/informers"
	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/ledger"
)

// Options of the storage of credentials.
type Options struct {
	Cluster *informers.Cluster
	// Limits are how many account Secrets there may be before a mint makes no more.
	Limits accountsecret.Limits
	// Client reads and writes account Secrets live, with the mint server's own identity.
	Client corev1client.CoreV1Interface
	// Webhooks asks the webhooks of definitions, at a mint alone.
	Webhooks definition.Webhooks
	// Random is a CSPRNG: passwords, salts and ids come from it.
	Random io.Reader
	Now    func() time.Time
	// Retention is how long evidence lasts: an older operation without it is Expired, not Unattributed.
	Retention time.Duration
	// AttributionDeadline is how long an operation stays Pending without its audit event; 0 means Settling.
	AttributionDeadline time.Duration
	// OmitLastChangeMetric drops the metric that has one series per account.
	OmitLastChangeMetric bool
	// MetricsUserNames adds the user who last changed a password to its metric.
	MetricsUserNames bool
	// Gaps explain operations without an event; nil: none is known of.
	Gaps Gaps
	// Witness has to say who asked before a password changes; nil: nobody waits for that.
	Witness *Witness
	// Log tells of operations that failed on this side.
	Log        *slog.Logger
	Registerer prometheus.Registerer
}

// New returns the storage of credentials and their operations, by resource path.
func New(o Options) map[string]rest.Storage {
	s := &Storage{cluster: o.Cluster, viewer: viewer{now: o.Now, retention: o.Retention, gaps: o.Gaps, deadline: o.AttributionDeadline}}
	var collector prometheus.Collector = &accountsCollector{secrets: o.Cluster.AllAccountSecrets, viewer: s.viewer, userNames: o.MetricsUserNames}
	if o.OmitLastChangeMetric {
		collector = withoutLastChange{collector}
	}
	o.Registerer.MustRegister(collector, rotationCollector{s})
	m := newMinter(o).initSeries()
	return map[string]rest.Storage{
		event.Resource:             s,
		event.Resource + "/mint":   &operation{Operation: ledger.Mint, minter: m, body: &v1alpha1.CredentialMint{}},
		event.Resource + "/revoke": &operation{Operation: ledger.Revoke, minter: m, body: &v1alpha1.CredentialRevoke{}},
	}
}

// Storage is the read view of account Secrets: get, list and the table.
type Storage struct {
	cluster *informers.Cluster
	viewer  viewer
}

var _ interface {
	rest.Storage
	rest.Scoper
	rest.Getter
	rest.Lister
	rest.SingularNameProvider
	rest.ShortNamesProvider
} = &Storage{}

// New returns an empty Credential.
func (s *Storage) New() runtime.Object { return &v1alpha1.Credential{} }

// NewList returns an empty CredentialList.
func (s *Storage) NewList() runtime.Object { return &v1alpha1.CredentialList{} }

// Destroy has nothing to close.
func (s *Storage) Destroy() {}

// NamespaceScoped is true: a credential stands in its application's namespace.
func (s *Storage) NamespaceScoped() bool { return true }

// GetSingularName is what kubectl calls one of them.
func (s *Storage) GetSingularName() string { return "credential" }

// ShortNames are what kubectl takes for "credentials".
func (s *Storage) ShortNames() []string { return []string{"cred", "creds"} }

// Get returns one credential from the cache.
func (s *Storage) Get(ctx context.Context, name string, _ *metav1.GetOptions) (runtime.Object, error) {
	namespace := genericapirequest.NamespaceValue(ctx)
	secret, err := s.cluster.AccountSecret(ctx, namespace, secretName(name))
	if apierrors.IsNotFound(err) {
		return nil, notFound(name, whyMissing(s.cluster, namespace, name))
	}
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, enginePatience)
	defer cancel()
	return s.view(ctx, secret), nil
}

// List returns the credentials of one namespace or of all from the cache, by namespace and name.
func (s *Storage) List(ctx context.Context, options *metainternalversion.ListOptions) (runtime.Object, error) {
	labelSelector, fieldSelector := labels.Everything(), fields.Everything()
	if options != nil && options.LabelSelector != nil {
		labelSelector = options.LabelSelector
	}
	if options != nil && options.FieldSelector != nil {
		fieldSelector = options.FieldSelector
	}
	secrets, err := s.secretsIn(ctx, genericapirequest.NamespaceValue(ctx))
	if err != nil {
		return nil, err
	}
	if err := checkListOptions(options, genericapirequest.NamespaceValue(ctx), secrets); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, enginePatience)
	defer cancel()
	list := &v1alpha1.CredentialList{Items: make([]v1alpha1.Credential, 0, len(secrets))}
	for _, secret := range secrets {
		c := s.view(ctx, secret)
		selectable := fields.Set{"metadata.name": c.Name, "metadata.namespace": c.Namespace}
		if labelSelector.Matches(labels.Set(c.Labels)) && fieldSelector.Matches(selectable) {
			list.Items = append(list.Items, *c)
		}
	}
	slices.SortFunc(list.Items, func(a, b v1alpha1.Credential) int {
		return cmp.Or(strings.Compare(a.Namespace, b.Namespace), strings.Compare(a.Name, b.Name))
	})
	return list, nil
}

func (s *Storage) secretsIn(ctx context.Context, namespace string) ([]*corev1.Secret, error) {
	if namespace != metav1.NamespaceAll {
		return s.cluster.AccountSecrets(ctx, namespace)
	}
	secrets, denied, err := s.cluster.SyncedAccountSecrets(ctx)
	for _, name := range denied {
		warning.AddWarning(ctx, "", "namespace "+name+" is not listed: its RoleBinding does not authorize the mint server")
	}
	return secrets, err
}

// An operation serves create on credentials/mint or credentials/revoke.
type operation struct {
	ledger.Operation
	minter *minter
	body   runtime.Object // an empty one
}

var _ interface {
	rest.Storage
	rest.NamedCreater
	rest.GroupVersionKindProvider
} = &operation{}

// New returns an empty body.
func (o *operation) New() runtime.Object { return o.body.DeepCopyObject() }

// Destroy has nothing to close.
func (o *operation) Destroy() {}

// GroupVersionKind is what discovery says of the body.
func (o *operation) GroupVersionKind(schema.GroupVersion) schema.GroupVersionKind {
	return v1alpha1.SchemeGroupVersion.WithKind("Credential" + string(o.Operation))
}

// Create does the operation. The answer to a mint holds the plaintext, this once. Whatever is wrong with the request is
// refused before any write, by the name of the field at fault.
func (o *operation) Create(ctx context.Context, name string, object runtime.Object, validate rest.ValidateObjectFunc, options *metav1.CreateOptions) (runtime.Object, error) {
	r, err := newRequest(ctx, o.Operation, name, object, options)
	if err != nil {
		return nil, err
	}
	if validate != nil {
		if err := validate(ctx, object.DeepCopyObject()); err != nil {
			return nil, err
		}
	}
	done, err := o.minter.do(ctx, r)
	if err != nil {
		return nil, err
	}
	o.minter.warnOfLegacyPassword(ctx, r, done.username)
	return answer(object, r, done), nil
}

// answer is the body with what was done; in a dry run, with the username alone.
func answer(body runtime.Object, r request, done result) runtime.Object {
	meta := metav1.ObjectMeta{Name: r.credential, Namespace: r.namespace}
	at := metav1.NewMicroTime(done.entry.At)
	if r.dryRun {
		done, at = result{username: done.username}, metav1.MicroTime{}
	}
	if given, ok := body.(*v1alpha1.CredentialRevoke); ok {
		return &v1alpha1.CredentialRevoke{ObjectMeta: meta, Spec: given.Spec, Status: v1alpha1.RevokeStatus{
			Username: done.username, ID: done.entry.ID, Revision: done.entry.Revision, At: at,
		}}
	}
	return &v1alpha1.CredentialMint{ObjectMeta: meta, Spec: body.(*v1alpha1.CredentialMint).Spec, Status: v1alpha1.MintStatus{
		Username: done.username, Password: done.password, ID: done.entry.ID, Revision: done.entry.Revision, At: at,
	}}
}

// newRequest is what the caller asks for. The audit id is the one in the request's header: the server lets none pass that
// has no other.
func newRequest(ctx context.Context, operation ledger.Operation, name string, body runtime.Object, options *metav1.CreateOptions) (request, error) {
	r := request{
		operation: operation, namespace: genericapirequest.NamespaceValue(ctx), credential: name,
		auditID: audit.GetAuditIDTruncated(ctx), dryRun: options != nil && len(options.DryRun) > 0,
	}
	r.received, _ = genericapirequest.ReceivedTimestampFrom(ctx)
	caller, ok := genericapirequest.UserFrom(ctx)
	if !ok || caller.GetName() == "" || !utf8.ValidString(caller.GetName()) {
		return r, apierrors.NewUnauthorized("the front proxy named no user")
	}
	r.caller = caller.GetName()
	if addresses := match.Addresses(ctx); match.EndsWithLoggedAddress(addresses) {
		r.sender = match.SenderDigest(r.auditID, event.User{Groups: caller.GetGroups(), Extra: caller.GetExtra()}, addresses)
	}
	if r.auditID == "" {
		return r, apierrors.NewBadRequest("the request has no Audit-ID: it did not come through kube-apiserver, or lost it on the way")
	}
	var meta metav1.ObjectMeta
	var preconditions *v1alpha1.Preconditions
	switch given := body.(type) {
	case *v1alpha1.CredentialMint:
		meta, preconditions = given.ObjectMeta, given.Spec.Preconditions
	case *v1alpha1.CredentialRevoke:
		meta, preconditions = given.ObjectMeta, given.Spec.Preconditions
	default:
		return r, apierrors.NewBadRequest("the body must be a Credential" + string(operation))
	}
	if preconditions != nil {
		r.preconditions = *preconditions
	}
	if faults := bodyFaults(r, meta); len(faults) > 0 {
		return r, apierrors.NewInvalid(v1alpha1.SchemeGroupVersion.WithKind("Credential"+string(operation)).GroupKind(), name, faults)
	}
	return r, nil
}

// bodyFaults are what is wrong with a body that names another object, or a revision there cannot be.
func bodyFaults(r request, meta metav1.ObjectMeta) field.ErrorList {
	var faults field.ErrorList
	if meta.Name != "" && meta.Name != r.credential {
		faults = append(faults, field.Invalid(field.NewPath("metadata", "name"), meta.Name, "must be the name in the path"))
	}
	if meta.Namespace != "" && meta.Namespace != r.namespace {
		faults = append(faults, field.Invalid(field.NewPath("metadata", "namespace"), meta.Namespace, "must be the namespace in the path"))
	}
	if meta.GenerateName != "" {
		faults = append(faults, field.Forbidden(field.NewPath("metadata", "generateName"), "the name is in the path"))
	}
	if revision := r.preconditions.Revision; revision != nil && *revision < 0 {
		faults = append(faults, field.Invalid(field.NewPath("spec", "preconditions", "revision"), *revision, "must not be negative; 0 means that the account Secret must not exist"))
	}
	return faults
}
