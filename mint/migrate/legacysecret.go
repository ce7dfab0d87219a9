package migrate

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/mintlog/mintlog/mint/definition"
	"github.com/mintlog/mintlog/mint/internal/legacy"
)

// The state of a migration is kept in annotations on the legacy Secret.
const (
	// recordAnnotation is the chart and version that the application had when it was converted.
	recordAnnotation = "credentials.cozystack.io/converted-from"
	// helmPolicy "keep" stops Helm from deleting the Secret when the new chart no longer renders it. It may hold the only
	// copy of a password that changed after the conversion.
	helmPolicy = "helm.sh/resource-policy"
	// retainedAnnotation says that the migration set helmPolicy, not the chart.
	retainedAnnotation = "credentials.cozystack.io/retained"
	// finishedAnnotation says that Finish has removed every account's password.
	finishedAnnotation = "credentials.cozystack.io/finished"
	// rotatedAnnotation names the platform passwords that were removed for the chart to regenerate, and when.
	rotatedAnnotation = "credentials.cozystack.io/rotated"
)

// passwordKeys are the keys of a legacy Secret that hold passwords, sorted.
func passwordKeys(s *corev1.Secret) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(s.Data)), func(key string) bool { return !legacy.IsPassword(s.Name, key) })
}

// claim assigns the legacy passwords to accounts, and reports those that belong to none.
func (a *application) claim(secrets legacy.Secrets, refused []definition.Refused) {
	claimed := map[legacy.Location]bool{}
	for i, of := range a.accounts {
		at := secrets.Find(of.Username, of.Name)
		if at.Secret == "" || at.Guessed || a.kept != nil && a.kept.Name != at.Secret {
			continue
		}
		a.kept = secrets[slices.IndexFunc(secrets, func(s *corev1.Secret) bool { return s.Name == at.Secret })]
		a.accounts[i].key, claimed[at] = at.Key, true
	}
	for _, r := range refused {
		claimed[secrets.Find(r.Username, r.Name)] = true
	}
	if a.kept == nil && len(secrets) > 0 {
		a.kept = secrets[0]
	}
	for _, s := range secrets {
		for _, key := range passwordKeys(s) {
			if !claimed[legacy.Location{Secret: s.Name, Key: key}] {
				a.notes = append(a.notes, a.leave("", fmt.Sprintf(
					"no account claims the key %s of the Secret %s: declare the account in the definition or the values, or delete the key if it is unused", key, s.Name)))
			}
		}
	}
}

// others are the passwords in the legacy Secret that belong to no served account, sorted.
func (a *application) others() []string {
	if a.kept == nil {
		return nil
	}
	return slices.DeleteFunc(passwordKeys(a.kept), func(key string) bool {
		return slices.ContainsFunc(a.accounts, func(of account) bool { return of.key == key })
	})
}

// recorded is which chart the application had when it was converted, and its version; empty, if that is not known.
func (a *application) recorded() (chart, version string) {
	if a.kept == nil {
		return "", ""
	}
	record := a.kept.Annotations[recordAnnotation]
	at := strings.LastIndex(record, "@")
	return record[:max(at, 0)], record[at+1:]
}

// record notes the application's chart on the legacy Secret and protects that from Helm, before anything is converted.
func (m *Migration) record(ctx context.Context, a *application, dryRun []string) error {
	if a.kept == nil {
		return nil
	}
	annotations := map[string]any{}
	if chart, _ := a.recorded(); chart == "" {
		annotations[recordAnnotation] = a.chart + "@" + a.version
	}
	needed := len(a.notes) > 0 || slices.ContainsFunc(a.accounts, func(of account) bool { return of.key != "" })
	if needed && a.kept.Annotations[helmPolicy] == "" {
		annotations[helmPolicy], annotations[retainedAnnotation] = "keep", "true"
	}
	if len(annotations) == 0 {
		return nil
	}
	return m.patch(ctx, a, map[string]any{"annotations": annotations}, nil, dryRun...)
}

// unprotected is the change of annotations that hands the legacy Secret back to Helm.
func (a *application) unprotected() map[string]any {
	annotations := map[string]any{}
	for name := range a.kept.Annotations {
		if name == retainedAnnotation {
			annotations[name], annotations[helmPolicy] = nil, nil
		} else if strings.HasPrefix(name, receiptPrefix) {
			annotations[name] = nil
		}
	}
	return annotations
}

// patch changes the legacy Secret if it is as it was read.
func (m *Migration) patch(ctx context.Context, a *application, metadata, data map[string]any, dryRun ...string) error {
	metadata["uid"], metadata["resourceVersion"] = a.kept.UID, a.kept.ResourceVersion
	change := map[string]any{"metadata": metadata}
	if len(data) > 0 { // null would remove every key
		change["data"] = data
	}
	patch, err := json.Marshal(change)
	if err != nil {
		return err
	}
	patched, err := m.Client.CoreV1().Secrets(a.Namespace).Patch(ctx, a.kept.Name, types.MergePatchType, patch, metav1.PatchOptions{DryRun: dryRun})
	if err == nil {
		a.kept = patched
	}
	return err
}

// deleteSecret deletes a Secret if it is as it was read.
func (m *Migration) deleteSecret(ctx context.Context, s *corev1.Secret, dryRun ...string) error {
	return m.Client.CoreV1().Secrets(s.Namespace).Delete(ctx, s.Name, metav1.DeleteOptions{
		Preconditions: &metav1.Preconditions{UID: &s.UID, ResourceVersion: &s.ResourceVersion}, DryRun: dryRun,
	})
}

// orphans reports the legacy Secrets that a migration retained and whose application has been deleted since.
func orphans(secrets map[string]*corev1.Secret, releases map[string]bool) (notes []Note) {
	for name, s := range secrets {
		if release, ok := legacy.Release(name); ok && !releases[release] && s.Annotations[retainedAnnotation] != "" {
			notes = append(notes, Note{Release: release, left: true, Text: "the application was deleted during the migration: delete the Secret " + name})
		}
	}
	return notes
}
