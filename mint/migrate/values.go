package migrate

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"

	"github.com/mintlog/mintlog/mint/informers"
)

// Removing passwords from the values upgrades the release, which may fail. These annotations on the HelmRelease are
// written together with the values, so that an interrupted run continues.
const (
	// removedAnnotation lists the paths that were removed, in JSON, until the upgrade has ended.
	removedAnnotation = "credentials.cozystack.io/values-removed"
	// restoredAnnotation is the chart version that failed without them.
	restoredAnnotation = "credentials.cozystack.io/values-restored"
	// forceAt makes Flux upgrade an unchanged release, if informers.ReconcileAnnotation has the same, new value.
	forceAt = "reconcile.fluxcd.io/forceAt"
)

const awaitingUpgrade = "Flux has yet to upgrade it without the passwords in its values: run mintlog migrate finish again"

func dotted(path []string) string { return strings.Join(path, ".") }

// valuesObstacle returns why the passwords at these paths cannot be removed from the values, if they cannot.
func (a *application) valuesObstacle(paths [][]string) (notes []Note) {
	for _, path := range paths {
		switch {
		case a.state == suspended:
			notes = append(notes, a.leave("", fmt.Sprintf("the value %s stays while the HelmRelease is suspended: resume it", dotted(path))))
		case a.revision != nil && a.revision.requires(path):
			notes = append(notes, a.leave("", fmt.Sprintf("the value %s stays, because the chart's values.schema.json requires it: make it optional in a new chart version", dotted(path))))
		case a.annotations[restoredAnnotation] == a.version:
			n := a.leave("", fmt.Sprintf("the value %s was restored, because the upgrade failed without it: see the HelmRelease's Events, "+
				"then fix the chart, or remove the annotation %s to retry", dotted(path), restoredAnnotation))
			n.waits = a.state == notReady
			notes = append(notes, n)
		}
	}
	return notes
}

// removeValues starts the upgrade without the passwords.
func (m *Migration) removeValues(ctx context.Context, a *application, paths [][]string) Note {
	values := map[string]any{}
	for _, path := range paths {
		_ = unstructured.SetNestedField(values, nil, path...) // these are maps
	}
	list, _ := json.Marshal(paths) // strings
	if err := m.patchRelease(ctx, a, map[string]any{removedAnnotation: string(list), restoredAnnotation: nil}, values); err != nil {
		return a.releaseNotPatched(err)
	}
	return a.await(awaitingUpgrade)
}

// settleValues follows up on removeValues. It reports whether the upgrade succeeded, and restores the passwords from Helm's
// last successful revision if it failed.
func (m *Migration) settleValues(ctx context.Context, a *application) (n Note, succeeded bool) {
	if a.runs() {
		if err := m.patchRelease(ctx, a, map[string]any{removedAnnotation: nil}, nil); err != nil {
			return a.releaseNotPatched(err), false
		}
		return a.note("", "removed legacy passwords from the HelmRelease's values"), true
	}
	if !a.failed {
		return a.await(awaitingUpgrade), false
	}
	values := a.removedValues()
	if len(values) == 0 {
		return a.leave("", "its upgrade failed, and Helm's history has no passwords to restore: see the HelmRelease's conditions"), false
	}
	now := time.Now().UTC().Format(time.RFC3339Nano) // helm-controller before 1.5 stays not ready unless it is forced
	annotations := map[string]any{removedAnnotation: nil, restoredAnnotation: a.version, informers.ReconcileAnnotation: now, forceAt: now}
	if err := m.patchRelease(ctx, a, annotations, values); err != nil {
		return a.releaseNotPatched(err), false
	}
	return a.await("the upgrade failed without the passwords in its values, so they were restored"), false
}

// removedValues are the passwords that removeValues took from accounts that still exist and have no new one.
func (a *application) removedValues() map[string]any {
	var removed [][]string
	if a.revision == nil || json.Unmarshal([]byte(a.annotations[removedAnnotation]), &removed) != nil {
		return nil
	}
	values := map[string]any{}
	for _, of := range a.accounts {
		path, value := a.passwordIn(a.revision.Values, of.Account)
		if current, _ := a.inValues(of.Account); path != nil && current == nil && slices.ContainsFunc(removed, func(p []string) bool { return slices.Equal(p, path) }) {
			_ = unstructured.SetNestedField(values, value, path...) // these are maps
		}
	}
	return values
}

// patchRelease changes a HelmRelease if it is as it was read: otherwise an account that was just removed would come back.
func (m *Migration) patchRelease(ctx context.Context, a *application, annotations, values map[string]any) error {
	change := map[string]any{"metadata": map[string]any{"resourceVersion": a.ResourceVersion, "annotations": annotations}}
	if len(values) > 0 {
		change["spec"] = map[string]any{"values": values}
	}
	patch, err := json.Marshal(change)
	if err != nil {
		return err
	}
	u, err := m.Objects.Resource(informers.ReleaseResource).Namespace(a.Namespace).Patch(ctx, a.Name, types.MergePatchType, patch, metav1.PatchOptions{})
	if err == nil {
		a.ResourceVersion = u.GetResourceVersion()
	}
	return err
}

func (a *application) releaseNotPatched(err error) Note {
	n := a.leave("", "cannot update its HelmRelease: "+answer(err))
	n.waits = apierrors.IsConflict(err)
	return n
}
