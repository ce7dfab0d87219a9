package controller

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/mintlog/mintlog/internal/refusal"
	"github.com/mintlog/mintlog/mint/accountsecret"
	"github.com/mintlog/mintlog/mint/definition"
	"github.com/mintlog/mintlog/mint/informers"
	"github.com/mintlog/mintlog/mint/internal/legacy"
	"github.com/mintlog/mintlog/store/ledger"
)

// held tells in which Secret of its chart an account has a password, "" if in none. It asks for what there is now: what
// a cache did not have yet would lock somebody out.
func (c *Controller) held(ctx context.Context, release *informers.Release) (func(name string) string, error) {
	secrets, err := legacy.Read(ctx, c.Client.CoreV1().Secrets(release.Namespace), release.Name)
	if err != nil {
		return nil, fmt.Errorf("read the legacy Secrets of %s: %w", release.Name, quiet(err))
	}
	return secrets.Holder, nil
}

// firstDeployment is how long after its accounts an application may be deployed for the first time.
const firstDeployment = 10 * time.Minute

// mayBeKept reports whether the chart may keep a password of its own for a login: it did at the last look, or the account
// was seeded, and nobody has asked for a password since, or somebody did before the application was deployed. It may
// also if an account older than mintlog was minted or revoked.
func mayBeKept(secret *corev1.Secret, deployed time.Time) bool {
	book, err := ledger.Parse(secret.Annotations[ledger.Annotation])
	seeded, after := err == nil && book.Oldest().Operation == ledger.Create, deployed.Sub(secret.CreationTimestamp.Time)
	return secret.Annotations[accountsecret.ChartAnnotation] != "" || legacy.Superseded(book) ||
		seeded && (len(book.Entries) == 1 || 0 <= after && after < firstDeployment)
}

// noteCharts notes on account Secrets whether the chart keeps a password of its own for their login: it writes that when it
// is deployed, after they were seeded.
func (c *Controller) noteCharts(ctx context.Context, o observed, p *plan) error {
	if o.release.Deployed.IsZero() {
		return nil
	}
	secrets := o.ofRelease()
	var held func(string) string
	var failures []error
	for _, a := range p.accounts {
		secret := secrets[a.Segment]
		if secret == nil || !mayBeKept(secret, o.release.Deployed) {
			continue
		}
		if held == nil {
			var err error
			if held, err = c.held(ctx, o.release); err != nil {
				return err
			}
		}
		chart := cmp.Or(held(a.Name), held(a.Username))
		if chart != "" {
			p.problems = append(p.problems, keptByChart(a.Name, chart))
			if book, _ := ledger.Parse(secret.Annotations[ledger.Annotation]); legacy.Superseded(book) {
				p.lookAgain(time.Now().Add(30 * time.Second)) // no watch reports that a migration removed it
			}
		}
		if chart != secret.Annotations[accountsecret.ChartAnnotation] {
			annotation := map[string]any{accountsecret.ChartAnnotation: chart}
			if chart == "" {
				annotation[accountsecret.ChartAnnotation] = nil // which takes it away
			}
			failures = append(failures, c.patch(ctx, secret, map[string]any{"annotations": annotation}))
		}
	}
	return errors.Join(failures...)
}

// errForeign is what seeding comes to where another's Secret has the name. Without our label no watch tells when it goes.
var errForeign = fmt.Errorf("the Secret of that name is not an account Secret: %w", errNotYet)

// seed creates the account Secret of a new account, with the stored form of a password that nobody sees.
func (c *Controller) seed(ctx context.Context, o observed, account definition.Account) (*corev1.Secret, error) {
	secret, err := c.newSecret(ctx, o, account)
	if err != nil {
		return nil, fmt.Errorf("build the account Secret %s: %w", account.SecretName, err)
	}
	is, err := c.createSecret(ctx, o, secret)
	if err == nil {
		c.metrics.wrote("secret", "create")
		return is, nil
	}
	if !apierrors.IsAlreadyExists(err) && !apierrors.IsConflict(err) {
		return nil, fmt.Errorf("create the account Secret %s: %w", account.SecretName, quiet(err))
	}
	is, err = c.Client.CoreV1().Secrets(secret.Namespace).Get(ctx, secret.Name, metav1.GetOptions{})
	if err == nil && is.Labels[accountsecret.Label] != "true" {
		return nil, errForeign // and the cache will never have it
	}
	return nil, fmt.Errorf("the account Secret %s was created or deleted concurrently: %w", account.SecretName, errNotYet)
}

func (c *Controller) newSecret(ctx context.Context, o observed, account definition.Account) (*corev1.Secret, error) {
	stored, err := o.block.Unissued(ctx, o.release.Kind, c.Webhooks, c.Random, account)
	if err != nil {
		return nil, reportedError{err}
	}
	secret := accountsecret.New(o.release.Identity(), account.SecretName, account.Username, o.block.Labels())
	return secret, accountsecret.Begin(secret, ledger.Create, stored, o.block.Format.Name, time.Now(), c.Random)
}

// repair puts labels, the operator's annotations and owner back, and touches nothing else.
func (c *Controller) repair(ctx context.Context, o observed, secret *corev1.Secret) error {
	metadata := map[string]any{}
	if labels := driftedLabels(secret, o); len(labels) > 0 {
		metadata["labels"] = labels
	}
	if annotations := driftedAnnotations(secret, o); len(annotations) > 0 {
		metadata["annotations"] = annotations
	}
	if of := o.release.Identity(); !of.Owns(secret) {
		metadata["ownerReferences"] = append(slices.Clone(secret.OwnerReferences), of.Owner())
	}
	return c.patch(ctx, secret, metadata)
}

// patch changes metadata of an account Secret, if it is as it was read.
func (c *Controller) patch(ctx context.Context, secret *corev1.Secret, metadata map[string]any) error {
	metadata["uid"], metadata["resourceVersion"] = secret.UID, secret.ResourceVersion
	patch, err := json.Marshal(map[string]any{"metadata": metadata})
	if err != nil {
		return err
	}
	_, err = c.Client.CoreV1().Secrets(secret.Namespace).Patch(ctx, secret.Name, types.MergePatchType, patch, metav1.PatchOptions{})
	if apierrors.IsConflict(err) || apierrors.IsNotFound(err) {
		return fmt.Errorf("the account Secret %s has just changed: %w", secret.Name, errNotYet)
	}
	if err != nil {
		return fmt.Errorf("write labels, owner or annotations of the account Secret %s: %w", secret.Name, quiet(err))
	}
	c.metrics.wrote("secret", "repair")
	return nil
}

// postpone leaves of what is to be removed only what has been undeclared for so long without a break. That is lost with the
// process: then it stays longer.
func (m *memory) postpone(p *plan, delay time.Duration, now time.Time) {
	before := m.undeclared
	m.undeclared = map[types.UID]time.Time{}
	p.remove = slices.DeleteFunc(p.remove, func(secret *corev1.Secret) bool {
		since, known := before[secret.UID]
		if !known {
			since = now
		}
		m.undeclared[secret.UID] = since
		end := since.Add(delay)
		if !end.After(now) {
			return false
		}
		p.problems = append(p.problems, toBeRemoved(secret, end))
		p.lookAgain(end)
		return true
	})
}

// remove deletes the Secrets of accounts that are no longer declared, by what the API server says now: a cache that is
// behind would take an account that was just added and minted for one that is gone.
func (c *Controller) remove(ctx context.Context, o observed, secrets []*corev1.Secret) error {
	if len(secrets) == 0 {
		return nil
	}
	release, d, err := c.Cluster.Live(ctx, o.release)
	if err != nil {
		return fmt.Errorf("confirm that accounts are gone: %w", err)
	}
	if release.UID != o.release.UID || release.Deleting || !d.HasBlock || d.Err != nil || release.Kind != o.release.Kind || d.Kind != o.release.Kind {
		return nil // another kind's block says nothing of these accounts
	}
	o.release, o.block = release, d.Block
	var failures []error
	for _, secret := range decide(ctx, o, c.Webhooks).remove {
		if slices.Contains(secrets, secret) {
			failures = append(failures, c.removeOne(ctx, release, secret))
		}
	}
	return errors.Join(failures...)
}

func (c *Controller) removeOne(ctx context.Context, release *informers.Release, secret *corev1.Secret) error {
	if slices.ContainsFunc(release.ValuesFrom, sameSecret(informers.ValuesEntry{Secret: secret.Name})) {
		// Without it the release could not be upgraded.
		return fmt.Errorf("the HelmRelease still takes values from the Secret %s: %w", secret.Name, errNotYet)
	}
	err := c.Client.CoreV1().Secrets(secret.Namespace).Delete(ctx, secret.Name, metav1.DeleteOptions{
		Preconditions: &metav1.Preconditions{UID: &secret.UID, ResourceVersion: &secret.ResourceVersion},
	})
	switch {
	case err == nil:
		c.metrics.wrote("secret", "delete")
		c.tellOfRemoval(release, secret)
		return nil
	case apierrors.IsConflict(err): // it may have been declared and minted again since
		return fmt.Errorf("the account Secret %s has just changed: %w", secret.Name, errNotYet)
	case apierrors.IsNotFound(err):
		return nil
	}
	return fmt.Errorf("delete the account Secret %s: %w", secret.Name, quiet(err))
}

// quiet is an error of a request about a Secret without the words of the API server, which may quote what is stored.
func quiet(err error) error {
	if cause := refusal.Cause(err); cause != "" {
		return errors.New(cause)
	}
	if reason := apierrors.ReasonForError(err); reason != metav1.StatusReasonUnknown {
		return fmt.Errorf("the API server returned %s", reason)
	}
	if errors.Is(err, context.DeadlineExceeded) || errors.Is(err, context.Canceled) {
		return errors.New("the API server timed out")
	}
	return errors.New("the API server could not be reached, or refused without a reason")
}
