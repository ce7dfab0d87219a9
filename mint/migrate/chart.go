package migrate

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/blang/semver/v4"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

// readChart reads which chart an application has, and what Flux reports about it.
func (a *application) readChart(u *unstructured.Unstructured) {
	text := func(path ...string) string {
		s, _, _ := unstructured.NestedString(u.Object, path...)
		return s
	}
	for _, from := range [][]string{{"spec", "chartRef"}, {"spec", "chart", "spec", "sourceRef"}} {
		if name := text(append(from, "name")...); name != "" {
			namespace := cmp.Or(text(append(from, "namespace")...), a.Namespace)
			a.chart = path.Join(text(append(from, "kind")...), namespace, name, text("spec", "chart", "spec", "chart"))
		}
	}
	status, _ := u.Object["status"].(map[string]any)
	newest := first(status["history"], func(map[string]any) bool { return true })
	a.version, _ = newest["chartVersion"].(string)
	at, _ := newest["lastDeployed"].(string)
	a.upgraded, _ = time.Parse(time.RFC3339, at) // zero if that is not known
	a.deployed = newest["status"] == "deployed" && status["upgradeFailures"] == nil && status["lastAttemptedGeneration"] == u.GetGeneration() &&
		status["lastAttemptedRevision"] == a.version && status["lastAttemptedConfigDigest"] == newest["configDigest"]
	released := first(status["conditions"], func(c map[string]any) bool { return c["type"] == "Released" })
	a.failed = !a.deployed && released["status"] == "False" && released["observedGeneration"] == u.GetGeneration()

	successful := first(status["history"], func(h map[string]any) bool { return h["status"] == "deployed" || h["status"] == "superseded" })
	a.storage.namespace = cmp.Or(text("status", "storageNamespace"), a.Namespace)
	a.storage.release, _ = successful["name"].(string)
	a.storage.revision, _ = successful["version"].(int64)
	switch {
	case a.Suspended:
		a.state = suspended
	case !a.Behind && status["observedGeneration"] == u.GetGeneration():
		a.state = ready
	default:
		a.state = notReady
	}
}

// first returns the first matching object of an unstructured list, or nil.
func first(list any, matches func(map[string]any) bool) map[string]any {
	items, _ := list.([]any)
	for _, item := range items {
		if object, _ := item.(map[string]any); matches(object) {
			return object
		}
	}
	return nil
}

// runs reports whether what is deployed is what the HelmRelease asks for.
func (a *application) runs() bool { return a.state == ready || a.deployed }

// reads reports whether the deployed chart is known to use an account's Secret.
func (a *application) reads(of account) bool {
	value, _, _ := strings.Cut(string(a.block.ValuesPath), ".")
	return a.revision != nil && (a.revision.refersTo(of.SecretName) || value != "" && a.revision.usesValue(value))
}

// renders reports whether the deployed chart is known to write an account's password into the legacy Secret.
func (a *application) renders(of account) bool {
	if a.revision == nil || of.key == "" {
		return false
	}
	_, ok := a.revision.secrets[a.kept.Name][of.key]
	return ok
}

// dependsOnLegacy reports whether the deployed chart is known to use the legacy Secret instead of an account's Secret.
func (a *application) dependsOnLegacy(of account) bool {
	if a.revision == nil || of.key == "" || a.reads(of) {
		return false
	}
	// Helm does not record subcharts, so one that takes the hash from the values may go unnoticed by reads.
	return a.renders(of) || a.block.ValuesPath == "" && a.revision.refersTo(a.kept.Name)
}

// switched reports whether an application runs with a chart that reads account Secrets, and whether it soon may. An old
// chart would replace a password that is removed, and lock its clients out.
//
// What Helm deployed decides where it is conclusive. Otherwise it takes a version that was named, or another source and
// version than at the conversion: any platform upgrade changes the version, and Flux skips a chart of the same version.
func (m *Migration) switched(a *application) (switched, soon bool) {
	chart, version := a.recorded()
	converted, named := m.Converted[a.Kind]
	reached, _ := compareVersions(a.version, converted)
	another := chart != "" && a.chart != "" && a.chart != chart
	switch {
	case !a.runs():
		return false, a.state != suspended && (named || another || !a.failed)
	case slices.ContainsFunc(a.accounts, a.dependsOnLegacy):
	case len(a.accounts) > 0 && !slices.ContainsFunc(a.accounts, func(of account) bool { return a.renders(of) || !a.reads(of) }):
		switched = true
	default:
		switched = another && a.version != version || reached || a.keepsNone()
	}
	return switched, a.state != suspended && named && !reached
}

// mayHaveSwitched reports whether the application may read its account Secrets already.
func (m *Migration) mayHaveSwitched(a *application) bool {
	chart, version := a.recorded()
	if chart == "" || a.chart != chart || a.state == notReady || slices.ContainsFunc(a.accounts, a.reads) {
		return true
	}
	if converted, named := m.Converted[a.Kind]; named && a.version != "" {
		_, before := compareVersions(a.version, converted)
		return !before
	}
	return a.version != version
}

// compareVersions reports whether a deployed version has reached the named one, or is before it. Both are false if they
// cannot be ordered: one is no semantic version, or they differ only in build metadata that the named one spells out.
func compareVersions(deployed, named string) (reached, before bool) {
	have, err := semver.ParseTolerant(deployed)
	want, wantErr := semver.ParseTolerant(named)
	if err != nil || wantErr != nil || have.EQ(want) && len(want.Build) > 0 && !slices.Equal(have.Build, want.Build) {
		return false, false
	}
	return have.GE(want), have.LT(want)
}

// CheckVersions returns an error unless versions is valid as Migration.Converted.
func CheckVersions(versions map[string]string) error {
	for kind, version := range versions {
		if _, err := semver.ParseTolerant(version); err != nil {
			return fmt.Errorf("%s=%s: must be a semantic version, such as 0.12.0", kind, version)
		}
	}
	return nil
}
