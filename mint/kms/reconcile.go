package kms

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"net/url"
	"slices"
	"strings"

	"github.com/google/uuid"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/mintlog/mintlog/mint/kms/wire"
	"github.com/mintlog/mintlog/store/event"
)

// The labels of a Secret that the operator writes. Whoever sets them hands his Secret over.
const (
	ManagedByLabel = "app.kubernetes.io/managed-by"
	ManagedBy      = "lux-kms-operator"
	SourceLabel    = "kmssecret.secrets.lux.network/source"
)

// FieldManager is what the operator is called in a Secret's managedFields, and in the URI of its writes in the audit log.
const FieldManager = "mintlog-kms"

// A result is what a look came to.
type result struct {
	keys      int
	auditID   string            // of the write; empty: nothing had to be written
	encrypted *metav1.Condition // nil if the credentials were not read
}

// reconcile makes the target equal to the scope:
//
//  1. nothing is written from an incomplete read;
//  2. a key leaves the target only when the KMS neither lists it nor finds it, or when spec.keys leaves it out;
//  3. a target that is absent is made, one that differs is written, one that is not this KMSSecret's is left alone.
func (o *Operator) reconcile(ctx context.Context, k *KMSSecret, h *host) (result, error) {
	if h.address == "" {
		return result{}, because(reasonHostNotAllowed, "The KMS %q is not an allowed host.\nCorrect hostAPI, or ask a platform administrator to add it to kms.allowedHosts.", k.Spec.HostAPI)
	}
	scope, err := o.scope(k)
	if err != nil {
		return result{}, err
	}
	target, err := o.target(ctx, k)
	if err != nil {
		return result{}, err
	}
	who, err := o.credentials(ctx, k)
	if err != nil {
		return result{}, err
	}
	if o.RequireTLS && who.TLS == nil {
		return result{}, because(reasonTLSRequired, "Unencrypted connections to the KMS are not allowed, and the Secret is unchanged.\n%s", howToEnableTLS)
	}
	r := result{encrypted: o.encryption(k, h, who)}
	data, missing, err := read(ctx, k, h, who, scope, target.Data)
	if err != nil {
		return r, err
	}
	if len(data) > 0 {
		for _, name := range missing { // a workload may depend on it
			if last, ok := target.Data[name]; ok {
				data[name] = last
			}
		}
		r.keys = len(data)
		r.auditID, err = o.store(ctx, k, h, scope, target, data)
	}
	if err == nil && len(missing) > 0 {
		err = because(reasonKeyMissing, "The KMS does not find %.200s at %s in the environment %s. Missing keys keep their last value, and the others are synced.\nAdd them to the KMS, or correct keys.",
			strings.Join(missing, ", "), scope.Path, scope.Env)
	}
	return r, err
}

// store writes the target unless it already has this data and the right owners.
func (o *Operator) store(ctx context.Context, k *KMSSecret, h *host, scope wire.Scope, target *corev1.Secret, data map[string][]byte) (auditID string, err error) {
	same := maps.EqualFunc(data, target.Data, slices.Equal)
	owners := ownersOf(k, target.OwnerReferences)
	switch {
	case target.UID != "" && same && len(owners) == len(target.OwnerReferences):
		return "", nil
	case !same && target.Immutable != nil && *target.Immutable:
		return "", because(reasonTargetImmutable, "The Secret %s is immutable and differs from the KMS.\nDelete the Secret; mintlog recreates it.", target.Name)
	}
	target.Data, target.OwnerReferences = data, owners
	return o.write(ctx, k, target, h.address, scope)
}

// target is the Secret as it stands, or a new one without a UID. It is this KMSSecret's.
func (o *Operator) target(ctx context.Context, k *KMSSecret) (*corev1.Secret, error) {
	asked := k.Spec.ManagedSecretReference
	kind := corev1.SecretType(cmp.Or(asked.SecretType, string(corev1.SecretTypeOpaque)))
	found, err := o.Client.CoreV1().Secrets(k.Namespace).Get(ctx, asked.SecretName, metav1.GetOptions{})
	switch {
	case apierrors.IsNotFound(err):
		return &corev1.Secret{
			ObjectMeta: metav1.ObjectMeta{Namespace: k.Namespace, Name: asked.SecretName, Labels: map[string]string{ManagedByLabel: ManagedBy, SourceLabel: k.Name}},
			Type:       kind,
		}, nil
	case err != nil:
		return nil, o.refused(k, err)
	case found.Labels[ManagedByLabel] != ManagedBy || found.Labels[SourceLabel] != k.Name:
		return nil, because(reasonTargetNotOurs, "The Secret %[1]s is not managed by this KMSSecret and is unchanged. To adopt it, run:\n"+
			"kubectl label secret %[1]s -n %[2]s --overwrite %[3]s=%[4]s %[5]s=%[6]s", found.Name, k.Namespace, ManagedByLabel, ManagedBy, SourceLabel, k.Name)
	case found.Type != kind:
		return nil, because(reasonTypeDiffers, "The Secret %s is of type %s, not %s, and a Secret's type is immutable.\nDelete the Secret; mintlog recreates it.", found.Name, found.Type, kind)
	}
	return found, nil
}

// read returns the values that the target should hold, and the listed keys that the KMS lacks. Present is what it holds.
func read(ctx context.Context, k *KMSSecret, h *host, who wire.Credentials, scope wire.Scope, present map[string][]byte) (data map[string][]byte, missing []string, err error) {
	if who.NodeID != "" { // a KMS closes the second connection of a name
		select {
		case h.named <- struct{}{}:
			defer func() { <-h.named }()
		case <-ctx.Done():
			return nil, nil, unread(h, reasonUnreachable, errors.New("timed out waiting for other KMSSecrets that set a clientId"))
		}
	}
	c, err := wire.Dial(ctx, h.address, who)
	if err != nil {
		return nil, nil, unread(h, reasonUnreachable, err)
	}
	defer c.Close()
	if keys := k.Spec.Authentication.UniversalAuth.SecretsScope.Keys; len(keys) > 0 {
		return get(c, h, scope, keys, nil)
	}
	names, err := c.List(scope)
	switch {
	case err != nil:
		return nil, nil, unread(h, reasonReadIncomplete, err)
	case len(names) == 0:
		return nil, nil, because(reasonScopeEmpty, "The KMS has no secrets at %s in the environment %s, and the Secret is unchanged.\nAdd a secret there, or correct secretsPath and envSlug.", scope.Path, scope.Env)
	}
	return get(c, h, scope, names, slices.Collect(maps.Keys(present)))
}

// get returns the values of names and of more, and which of names the KMS lacks.
func get(c *wire.Conn, h *host, scope wire.Scope, names, more []string) (map[string][]byte, []string, error) {
	data := map[string][]byte{}
	var missing []string
	size := 0
	for i, name := range append(slices.Clone(names), more...) {
		if _, has := data[name]; has {
			continue
		}
		if len(validation.IsConfigMapKey(name)) > 0 {
			return nil, nil, because(reasonInvalidKey, "The KMS has a secret %.60q, but a Secret key must consist of letters, digits, '-', '_' and '.'.\nRename it in the KMS, or list the secrets to sync in keys.", name)
		}
		value, err := c.Get(scope, name)
		switch {
		case errors.Is(err, wire.ErrNotFound) && i < len(names):
			missing = append(missing, name)
		case errors.Is(err, wire.ErrNotFound): // it leaves the target
		case err != nil:
			return nil, nil, unread(h, reasonReadIncomplete, err)
		default:
			data[name] = value
		}
		if size += len(name) + len(value); size > corev1.MaxSecretSize {
			return nil, nil, because(reasonTooLarge, "The KMS has more than 1 MiB at %s in the environment %s, which exceeds the size limit of a Secret.\nList the secrets to sync in keys.", scope.Path, scope.Env)
		}
	}
	return data, missing, nil
}

func (o *Operator) credentials(ctx context.Context, k *KMSSecret) (wire.Credentials, error) {
	name := k.Spec.Authentication.UniversalAuth.CredentialsRef.SecretName
	if name == "" {
		return wire.Credentials{}, nil
	}
	secret, err := o.Client.CoreV1().Secrets(k.Namespace).Get(ctx, name, metav1.GetOptions{})
	if apierrors.IsNotFound(err) {
		return wire.Credentials{}, because(reasonUnreachable, "The Secret %s, which credentialsRef names, does not exist.\nCreate it, or remove credentialsRef.", name)
	}
	if err != nil {
		return wire.Credentials{}, o.refused(k, err)
	}
	who, err := wire.ReadCredentials(secret.Data)
	if err != nil {
		return who, because(reasonUnreachable, "The Secret %s holds invalid credentials: %v.", name, err)
	}
	return who, nil
}

// ownersOf are a target's owners: with the KMSSecret where it is to go with it, without where it is to stay.
func ownersOf(k *KMSSecret, present []metav1.OwnerReference) []metav1.OwnerReference {
	ours := func(r metav1.OwnerReference) bool { return r.UID == k.UID }
	switch wanted := k.Spec.ManagedSecretReference.CreationPolicy == "Owner"; {
	case wanted == slices.ContainsFunc(present, ours):
		return present
	case wanted:
		return append(slices.Clone(present), k.Owner())
	}
	return slices.DeleteFunc(slices.Clone(present), ours)
}

// write creates the Secret, or updates it if nobody has changed it since it was read. The audit log gets to know from where.
func (o *Operator) write(ctx context.Context, k *KMSSecret, secret *corev1.Secret, address string, scope wire.Scope) (auditID string, err error) {
	call := o.Client.CoreV1().RESTClient().Post()
	if secret.UID != "" {
		call = o.Client.CoreV1().RESTClient().Put().Name(secret.Name)
	}
	from := url.URL{Scheme: "zap", Host: address, Path: scope.Path, RawQuery: url.Values{"env": {scope.Env}}.Encode()}
	auditID = uuid.NewString()
	err = call.Namespace(k.Namespace).Resource("secrets").Param("fieldManager", FieldManager).
		SetHeader("Audit-ID", auditID).SetHeader("User-Agent", event.KMSGroup+"/"+k.Name+" "+from.String()).MaxRetries(0).Body(secret).Do(ctx).Error()
	switch {
	case err == nil:
		o.metrics.writes.Inc()
		return auditID, nil
	case apierrors.IsInvalid(err):
		return "", because(reasonTypeDiffers, "kube-apiserver rejects a Secret of type %s with these keys.\nCorrect secretType, or the names in the KMS.", secret.Type)
	case apierrors.IsForbidden(err):
		return "", because(reasonNotGranted, "kube-apiserver denied writing the Secret %s because of a quota, an admission policy or a missing permission. To grant the permission, run:\n%s", secret.Name, o.grantCommand(k))
	}
	return "", o.refused(k, err)
}
