package migrate

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/mintlog/mintlog/mint/accountsecret"
	"github.com/mintlog/mintlog/mint/informers"
	"github.com/mintlog/mintlog/store/ledger"
)

// Finish takes the plaintext away from each application that runs with a chart that reads account Secrets, hides from
// tenants what stays there, and has the chart make those of the platform's own passwords anew, once, that rotate names. For
// what is being upgraded it waits until the timeout. It returns what is left out.
func (m *Migration) Finish(ctx context.Context, rotate []string, timeout time.Duration) ([]Note, error) {
	waiting, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	changed, err := m.watch(waiting)
	if err != nil {
		return nil, err
	}
	all := leftOut{}
	for next := m.Namespaces; len(next) > 0; next = all.next(waiting, changed) {
		left, err := m.each(ctx, next, func(ctx context.Context, a *application) []Note { return m.finish(ctx, a, rotate) })
		if err != nil {
			return all.sorted(), err
		}
		for _, namespace := range next {
			all[namespace] = left[namespace]
		}
	}
	return all.sorted(), m.keep(ctx, all)
}

// finish takes the next step for one application. The values go first, and the legacy Secret stays intact until the release
// has been upgraded without them.
func (m *Migration) finish(ctx context.Context, a *application, rotate []string) []Note {
	notes, w := m.remains(ctx, a)
	if a.annotations[removedAnnotation] != "" {
		n, succeeded := m.settleValues(ctx, a)
		if notes = append(notes, n); !succeeded {
			return notes
		}
	}
	switch {
	case w != nil && len(w.values) > 0:
		return append(notes, m.removeValues(ctx, a, w.values))
	case w != nil && a.kept != nil:
		changed, err := m.clean(ctx, a, w, rotate)
		if err != nil {
			return append(notes, a.leave("", "cannot update the Secret "+a.kept.Name+": "+answer(err)))
		}
		if changed {
			notes = append(notes, a.note("", "cleaned up the Secret "+a.kept.Name))
		}
		if request := a.kept.Annotations[rotatedAnnotation]; a.pendingRotation() != nil && a.annotations[forceAt] != request {
			if err := m.patchRelease(ctx, a, map[string]any{informers.ReconcileAnnotation: request, forceAt: request}, nil); err != nil {
				notes = append(notes, a.releaseNotPatched(err))
			}
		}
	}
	return append(notes, a.pendingRotation()...)
}

// Status returns what is left out. It writes nothing.
func (m *Migration) Status(ctx context.Context) ([]Note, error) {
	left, err := m.each(ctx, m.Namespaces, func(ctx context.Context, a *application) []Note {
		notes, w := m.remains(ctx, a)
		if a.annotations[removedAnnotation] != "" {
			notes = append(notes, a.leave("", "the removal of passwords from its values is not confirmed: run mintlog migrate finish"))
		}
		if where := w.readable(a); where != "" {
			notes = append(notes, a.leave("", "legacy passwords are readable in "+where+": run mintlog migrate finish"))
		}
		return append(notes, a.pendingRotation()...)
	})
	return left.sorted(), err
}

// A work is the plaintext that can be removed from an application.
type work struct {
	keys     map[string]any // of the legacy Secret, as a merge patch
	values   [][]string
	complete bool // no account or password is left out
}

// readable is where passwords can be read until the work is done, empty if nowhere.
func (w *work) readable(a *application) string {
	if w == nil {
		return ""
	}
	var all []string
	if len(w.keys) > 0 || a.visibleToTenants() {
		all = append(all, "the Secret "+a.kept.Name)
	}
	for _, path := range w.values {
		all = append(all, "the value "+dotted(path))
	}
	return strings.Join(all, " and ")
}

func (a *application) visibleToTenants() bool {
	return a.kept != nil && len(passwordKeys(a.kept)) > 0 && a.kept.Labels[accountsecret.TenantLabel] != "false"
}

// remains is what is left out of an application, and the work that finishes it: nil if it must not be touched.
func (m *Migration) remains(ctx context.Context, a *application) ([]Note, *work) {
	switched, soon := m.switched(a)
	notes, w := m.removable(ctx, a, switched)
	exposures := a.exposures()
	for _, exposure := range exposures {
		notes = append(notes, a.leave("", exposure))
	}
	migrated := slices.ContainsFunc(a.accounts, func(of account) bool { return of.book().Oldest().Operation == ledger.Migrate })
	var n Note
	switch {
	case switched:
		if obstacles := a.valuesObstacle(w.values); len(obstacles) > 0 {
			return append(notes, obstacles...), nil
		}
		return notes, w
	case a.runs() && len(a.accounts) == 0 && len(notes) == 0: // only platform passwords to hide, whatever the chart
		return notes, w
	case a.annotations[removedAnnotation] != "":
		return notes, nil
	case a.hasPlaintext() || a.visibleToTenants():
		n = a.leave("", fmt.Sprintf("its passwords stay readable until it runs with a new chart: it is %s, with %s %s", a.state, a.chart, a.version))
	case migrated && a.state == notReady && !a.deployed:
		n = a.leave("", "its HelmRelease is not ready: see its conditions")
	default:
		return notes, nil
	}
	n.waits = soon
	return append(notes, n), nil
}

// removable collects the plaintext of the accounts that can do without it, and reports the others.
func (m *Migration) removable(ctx context.Context, a *application, switched bool) ([]Note, *work) {
	notes, w := a.notes, &work{keys: map[string]any{}}
	var needed []string // accounts may share a key
	for _, of := range a.accounts {
		var err error
		if of.secret != nil {
			err = m.verify(ctx, a, of)
		} else if _, err = m.newSecret(ctx, a, of); err == nil {
			err = errors.New("it is not converted yet: run mintlog migrate convert")
		}
		if err == nil && !switched && of.replaced() && of.key != "" && !a.reads(of) {
			err = errors.New(stillWorks)
		}
		if err != nil {
			notes, needed = append(notes, a.leave(of.Name, err.Error())), append(needed, of.key)
			continue
		}
		if of.key != "" {
			w.keys[of.key] = nil
		}
		if place, _ := a.inValues(of.Account); place != nil {
			w.values = append(w.values, place)
		}
	}
	for _, key := range needed {
		delete(w.keys, key)
	}
	w.complete = len(notes) == 0
	return notes, w
}

// clean removes passwords from the legacy Secret and hides the rest from tenants. If nothing remains and the chart no longer
// renders the Secret, it deletes it, as Helm would have.
func (m *Migration) clean(ctx context.Context, a *application, w *work, rotate []string) (changed bool, err error) {
	annotations := map[string]any{}
	if w.complete {
		if len(w.keys) == len(a.kept.Data) && a.revision != nil && a.revision.secrets[a.kept.Name] == nil && a.kept.Annotations[retainedAnnotation] != "" {
			return true, m.deleteSecret(ctx, a.kept)
		}
		if annotations = a.unprotected(); len(w.keys) > 0 {
			annotations[finishedAnnotation] = "true"
		}
	}
	rotated := a.rotated()
	for _, key := range a.others() {
		if slices.Contains(rotate, key) && !slices.Contains(rotated, key) {
			w.keys[key], rotated = nil, append(rotated, key)
			annotations[rotatedAnnotation] = strings.Join(rotated, ",") + " " + time.Now().UTC().Format(time.RFC3339)
		}
	}
	if len(w.keys) == 0 && len(annotations) == 0 && !a.visibleToTenants() {
		return false, nil
	}
	return true, m.patch(ctx, a, map[string]any{"labels": accountsecret.Hiding(), "annotations": annotations}, w.keys)
}

// rotated are the passwords that were taken out so that the chart makes new ones.
func (a *application) rotated() []string {
	if a.kept == nil {
		return nil
	}
	names, _, _ := strings.Cut(a.kept.Annotations[rotatedAnnotation], " ")
	return strings.FieldsFunc(names, func(r rune) bool { return r == ',' })
}

// pendingRotation reports those that the chart has not generated yet.
func (a *application) pendingRotation() (notes []Note) {
	for _, key := range a.rotated() {
		if _, ok := a.kept.Data[key]; !ok {
			notes = append(notes, a.await(fmt.Sprintf("its chart has yet to generate a new %s password in the Secret %s", key, a.kept.Name)))
		}
	}
	return notes
}
