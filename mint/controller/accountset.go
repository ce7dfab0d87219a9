package controller

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/mintlog/mintlog/internal/cozystack/detect"
	"github.com/mintlog/mintlog/mint/definition"
	"github.com/mintlog/mintlog/mint/informers"
)

// The reasons of an AccountSet's Ready condition, in addition to those of its problems.
const (
	reasonReady         = "AccountsReady"
	reasonNotEnrolled   = "NamespaceNotEnrolled"
	reasonKindNotServed = "KindNotServed"
	reasonNameConflict  = "NameConflict"
	reasonProgressing   = "Progressing"
	reasonFailed        = "ReconcileFailed"
	reasonMintRequired  = "MintRequired"
)

// These problems leave an AccountSet ready, and appear in the condition's message.
const (
	reasonWeakerFormat   = "WeakerFormat"
	reasonBootstrapOwner = "BootstrapOwner"
)

// checkKind returns why an application's kind is not served, or nil. The definition is nil if there is none.
func checkKind(release *informers.Release, d *informers.Definition) error {
	switch {
	case d == nil:
		return fmt.Errorf("no ApplicationDefinition defines the kind %s", release.Kind)
	case d.Err != nil:
		return fmt.Errorf("the ApplicationDefinition %s is invalid: %w", d.Name, d.Err)
	case !d.HasBlock:
		return fmt.Errorf("the ApplicationDefinition %s has no spec.credentials", d.Name)
	}
	return release.CheckKind(d)
}

// ignoredUsers reports the users of an AccountSet that its kind reserves or does not read.
func ignoredUsers(release *informers.Release, accounts []definition.Account, refused []definition.Refused) (problems []problem) {
	if release.AccountSet == nil {
		return nil
	}
	ignored := maps.Clone(release.AccountSet.Users)
	for _, a := range accounts {
		delete(ignored, a.Name)
	}
	for _, r := range refused {
		if !r.Platform { // reported already
			delete(ignored, r.Name)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(ignored)) {
		problems = append(problems, problem{reasonRefused,
			fmt.Sprintf("the user %.64q gets no account: the kind %s reserves that name or does not read spec.users", name, release.Kind)})
	}
	return problems
}

func (c *Controller) reportNotEnrolled(ctx context.Context, name types.NamespacedName) error {
	set, ok := c.Cluster.AccountSet(name.Namespace, name.Name)
	if !ok {
		return nil
	}
	if detect.Cozystack(ctx, c.Client.Discovery().RESTClient(), name.Namespace) {
		return c.setReady(ctx, set, 0, reasonNotEnrolled, "mintlog cannot serve this namespace, because Cozystack mints its passwords: move the AccountSet to a namespace without CredentialTemplates")
	}
	return c.setReady(ctx, set, 0, reasonNotEnrolled, "the namespace is not enrolled: an administrator must run "+enrollAdvice(set))
}

// reportConflict tells the object that has the same name as a served application that it gets no accounts.
func (c *Controller) reportConflict(ctx context.Context, owner *informers.Release) error {
	m := c.memoryOf(owner)
	displaced, ok := c.Cluster.Displaced(owner)
	if !ok {
		return nil
	}
	message := fmt.Sprintf("the %s %s already owns the accounts of this name: use another name", owner.Identity().Owner().Kind, owner.Name)
	if m.displaced != displaced.UID {
		m.displaced = displaced.UID
		c.events.Event(on(displaced), corev1.EventTypeWarning, reasonNameConflict, message)
	}
	return c.setReady(ctx, displaced, 0, reasonNameConflict, message)
}

func (c *Controller) reportKindNotServed(ctx context.Context, release *informers.Release, why error) error {
	if release.AccountSet == nil {
		return nil // most HelmReleases are of kinds without credentials
	}
	c.tell(release, c.memoryOf(release), []problem{{reasonKindNotServed, why.Error()}})
	return c.setReady(ctx, release, 0, reasonKindNotServed, why.Error())
}

// reportOutcome sets the status of an AccountSet from a plan and the error of carrying it out.
func (c *Controller) reportOutcome(ctx context.Context, release *informers.Release, p plan, err error) error {
	reason, message := reasonReady, "every account can be minted"
	var blocking []problem
	for _, one := range p.problems {
		switch one.reason {
		case reasonUndeclared, reasonStillWorks:
		case reasonWeakerFormat, reasonBootstrapOwner:
			message += "; " + one.message
		default:
			blocking = append(blocking, one)
		}
	}
	switch {
	case len(blocking) > 0:
		reason, message = blocking[0].reason, blocking[0].message
		if len(blocking) > 1 {
			message += fmt.Sprintf(" (and %d more: see the Events)", len(blocking)-1)
		}
	case result(err) == "error":
		reason, message = reasonFailed, err.Error()
	case p.waiting:
		reason, message = reasonProgressing, "waiting for the Secrets of an earlier application with this name to be deleted"
	case err != nil:
		return nil // a cache is behind, and the retry decides
	}
	return c.setReady(ctx, release, len(p.accounts), reason, message)
}

// setReady writes the status of an AccountSet if it differs. It does nothing for a HelmRelease.
func (c *Controller) setReady(ctx context.Context, release *informers.Release, accounts int, reason, message string) error {
	set := release.AccountSet
	if set == nil {
		return nil
	}
	if current := meta.FindStatusCondition(set.Status.Conditions, "Ready"); reason == reasonFailed && current != nil &&
		current.Reason == reason && current.ObservedGeneration == set.Generation {
		return nil // an error's text can differ each time, and each write would trigger a retry without backoff
	}
	ready := metav1.Condition{Type: "Ready", Status: metav1.ConditionFalse, ObservedGeneration: set.Generation, Reason: reason, Message: fmt.Sprintf("%.1024s", message)}
	if reason == reasonReady {
		ready.Status = metav1.ConditionTrue
	}
	status := informers.AccountSetStatus{ObservedGeneration: set.Generation, Accounts: accounts, Conditions: slices.Clone(set.Status.Conditions)}
	if !meta.SetStatusCondition(&status.Conditions, ready) && accounts == set.Status.Accounts {
		return nil
	}
	patch, err := json.Marshal(map[string]any{"metadata": map[string]any{"resourceVersion": release.ResourceVersion}, "status": status})
	if err != nil {
		return err
	}
	_, err = c.Cluster.AccountSets(release.Namespace).Patch(ctx, release.Name, types.MergePatchType, patch, metav1.PatchOptions{FieldManager: fieldManager}, "status")
	if apierrors.IsConflict(err) || apierrors.IsNotFound(err) {
		return nil // the watch delivers that change, which queues the AccountSet again
	}
	if err != nil {
		return fmt.Errorf("update the status of the AccountSet: %w", err)
	}
	c.metrics.wrote("accountset", "write")
	if reason == reasonReady {
		c.events.Event(on(release), corev1.EventTypeNormal, reason, message)
	}
	return nil
}
