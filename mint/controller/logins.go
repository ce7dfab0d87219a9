package controller

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	applycorev1 "k8s.io/client-go/applyconfigurations/core/v1"

	"github.com/mintlog/mintlog/internal/namedaccess"
	"github.com/mintlog/mintlog/mint/accountsecret"
	"github.com/mintlog/mintlog/mint/definition"
	"github.com/mintlog/mintlog/store/ledger"
)

// An engine keeps its passwords when an AccountSet and its Secrets are deleted. So each login is recorded in a ConfigMap that
// has no owner and lasts as long as the namespace: the key is the credential's name, and the value is the password's format.
// A login leaves the record only when its Secret is seen to be deleted without a usable password.
//
// The record is never cached, and a write names only the keys that change, so no write undoes another.
const (
	// blockedInterval is how often the record is read while it keeps a login from being seeded.
	blockedInterval = 5 * time.Second
	// recordInterval is how long a deleted record may stay incomplete.
	recordInterval = 10 * time.Minute
)

// noteDeletion remembers an account Secret that was deleted while nobody knew its password.
func (c *Controller) noteDeletion(before, after *corev1.Secret) {
	if after != nil {
		c.unused.Delete(types.NamespacedName{Namespace: after.Namespace, Name: after.Name})
		return
	}
	origin := before.Annotations[ledger.OriginAnnotation]
	ofAccountSet := slices.ContainsFunc(before.OwnerReferences, func(o metav1.OwnerReference) bool { return o.Kind == accountsecret.AccountSetKind })
	if ofAccountSet && (origin == ledger.OriginNotIssued || origin == ledger.OriginRevoked) && intact(before) {
		c.unused.Store(types.NamespacedName{Namespace: before.Namespace, Name: before.Name}, true)
	}
}

// readLogins returns nil if the ConfigMap is missing or empty.
func (c *Controller) readLogins(ctx context.Context, namespace string) (map[string]string, error) {
	record, err := c.Client.CoreV1().ConfigMaps(namespace).Get(ctx, namedaccess.LoginsRecord, metav1.GetOptions{})
	if apierrors.IsNotFound(err) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("read the ConfigMap %s: %w", namedaccess.LoginsRecord, err)
	}
	return record.Data, nil
}

// unusedLogins returns the keys of Controller.unused that belong to an application, by credential.
func (c *Controller) unusedLogins(application types.NamespacedName) map[string]any {
	unused := map[string]any{}
	for key := range c.unused.Range {
		secret := key.(types.NamespacedName)
		if release, segment, _ := accountsecret.Split(secret.Name); secret.Namespace == application.Namespace && release == application.Name {
			unused[release+"."+segment] = key
		}
	}
	return unused
}

func (c *Controller) forgetUnusedLogins(ctx context.Context, application types.NamespacedName) error {
	if len(c.unusedLogins(application)) == 0 {
		return nil
	}
	_, err := c.syncLogins(ctx, application, nil, nil)
	return err
}

// syncLogins removes the logins that noteDeletion saw, and records those of the Secrets and the found credentials. It returns
// the record as it should be, or nil if it cannot be read.
func (c *Controller) syncLogins(ctx context.Context, application types.NamespacedName, secrets accountsecret.BySegment, found []string) (map[string]string, error) {
	stored, err := c.readLogins(ctx, application.Namespace)
	unavailable := apierrors.IsForbidden(err) && c.predatesLoginsRecord(ctx, application.Namespace)
	if err != nil && !unavailable {
		return nil, err
	}
	formats, unused := map[string]string{}, c.unusedLogins(application)
	maps.Copy(formats, stored)
	maps.DeleteFunc(formats, func(credential, _ string) bool { return unused[credential] != nil })
	for _, credential := range found {
		if _, recorded := formats[credential]; !recorded {
			formats[credential] = ""
		}
	}
	for segment, secret := range secrets {
		book, _ := ledger.Parse(secret.Annotations[ledger.Annotation]) // without a ledger, the format is unknown
		formats[application.Name+"."+segment] = book.Newest().Format
		delete(unused, application.Name+"."+segment) // it was deleted after the Secrets were listed, and the next reconcile removes it
	}
	if !unavailable && !maps.Equal(stored, formats) {
		if err := c.writeLogins(ctx, application.Namespace, stored, formats); err != nil {
			return formats, fmt.Errorf("write the ConfigMap %s: %w", namedaccess.LoginsRecord, err)
		}
	}
	for _, key := range unused {
		c.unused.Delete(key)
	}
	return formats, nil
}

func (c *Controller) writeLogins(ctx context.Context, namespace string, stored, formats map[string]string) error {
	changes := map[string]any{}
	for credential := range stored {
		if _, kept := formats[credential]; !kept {
			changes[credential] = nil
		}
	}
	for credential, format := range formats {
		if before, ok := stored[credential]; !ok || before != format {
			changes[credential] = format
		}
	}
	patch, err := json.Marshal(map[string]any{"data": changes})
	if err != nil {
		return err
	}
	client := c.Client.CoreV1().ConfigMaps(namespace)
	if stored == nil { // RBAC can restrict an apply to a name, unlike a POST
		_, err = client.Apply(ctx, applycorev1.ConfigMap(namedaccess.LoginsRecord, namespace), metav1.ApplyOptions{FieldManager: fieldManager})
	}
	if err == nil {
		_, err = client.Patch(ctx, namedaccess.LoginsRecord, types.MergePatchType, patch, metav1.PatchOptions{FieldManager: fieldManager})
	}
	switch {
	case err == nil:
		c.metrics.wrote("configmap", "write")
	case apierrors.IsNotFound(err), apierrors.HasStatusCause(err, corev1.NamespaceTerminatingCause):
		return errNotYet
	}
	return raced(err)
}

// protectLogins keeps the recorded logins of an AccountSet from being seeded, and says what is left to do about them.
func (c *Controller) protectLogins(ctx context.Context, o observed, p *plan) error {
	if o.release.AccountSet == nil {
		return nil
	}
	credential := func(a definition.Account) string { return o.release.Name + "." + a.Segment }
	secrets := o.ofRelease()
	var found []string // the grant's Role, which lists them, does not survive a move to access by name
	for _, a := range p.accounts {
		if slices.Contains(p.record.found, a.Username) {
			found = append(found, credential(a))
		}
	}
	formats, err := c.syncLogins(ctx, o.release.Key(), secrets, found)
	if formats == nil {
		p.seed = nil
		return err
	}
	p.lookAgain(time.Now().Add(recordInterval))
	p.seed = slices.DeleteFunc(p.seed, func(a definition.Account) bool {
		_, recorded := formats[credential(a)]
		return recorded
	})
	for _, a := range p.accounts {
		format, recorded := formats[credential(a)]
		if recorded && secrets[a.Segment] == nil && !o.named.Excludes(a.SecretName) {
			p.problems = append(p.problems, problem{reasonMintRequired, fmt.Sprintf(
				"the login %q may still have a password in the engine, so it has no Secret yet: when its clients are ready, switch, mint or revoke %s",
				a.Username, credential(a))})
			p.lookAgain(time.Now().Add(blockedInterval))
		}
		if next := o.block.Format.Name; isWeaker(next, format) {
			p.problems = append(p.problems, problem{reasonWeakerFormat, fmt.Sprintf(
				"the password of %q was stored as %s, and the next one will be stored in the weaker format %s", a.Username, format, next)})
		}
	}
	return err
}

// strength ranks the built-in formats: readable, unsalted, salted, and salted with a work factor.
var strength = map[string]int{"plaintext": 1, "sha256": 2, "valkey.sha256": 2, "mysql-native": 2, "apr1": 3, "bcrypt": 4, "mysql.sha2": 4, "scram-sha-256": 4}

// isWeaker knows of a webhook's format only that plaintext is not stronger.
func isWeaker(next, previous string) bool {
	return previous != "" && next != previous && (next == "plaintext" || strength[next] > 0 && strength[next] < strength[previous])
}
