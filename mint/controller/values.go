package controller

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"

	"github.com/mintlog/mintlog/mint/accountsecret"
	"github.com/mintlog/mintlog/mint/definition"
	"github.com/mintlog/mintlog/mint/enrolment"
	"github.com/mintlog/mintlog/mint/informers"
	"github.com/mintlog/mintlog/store/ledger"
)

const (
	// fieldManager is whose the field spec.valuesFrom is after a write of ours.
	fieldManager = "mintlog-accounts"

	// Entries that another takes away are put back putBacks times within putBackWindow; each costs an upgrade. Cozystack
	// takes them away with every change of an application, so it is more than those there may be in an hour.
	putBacks      = 12
	putBackWindow = time.Hour

	// revokeGrace is how long a release may take to bring a revoke to its application before somebody is told.
	revokeGrace = 5 * time.Minute
)

// A valuesRecord is what is remembered of an application's entries in spec.valuesFrom, so that neither a restart nor a
// HelmRelease written anew makes a fight of it.
type valuesRecord struct {
	Put  []string    `json:"put,omitempty"`  // the account Secrets that had an entry, or were about to get it; sorted
	Back []time.Time `json:"back,omitempty"` // when entries that had been taken away were put back; oldest first
}

func (r valuesRecord) isZero() bool { return len(r.Put) == 0 && len(r.Back) == 0 }

// wantedEntries are the entries that spec.valuesFrom should hold beside others': one for each account that is served and
// has a Secret or is about to get it. What is there of a declared account that is not served stays.
func (o observed) wantedEntries(p plan) ([]informers.ValuesEntry, []problem) {
	if p.unknown != nil {
		return o.release.ValuesFrom, nil
	}
	if o.block.ValuesPath == "" {
		return nil, nil
	}
	secrets := o.ofRelease()
	var problems []problem
	want := map[string]informers.ValuesEntry{}
	for _, entry := range o.release.ValuesFrom {
		_, segment, _ := accountsecret.Split(entry.Secret)
		if secret := secrets[segment]; secret != nil && ours(secret, o.release) && !slices.Contains(p.remove, secret) {
			want[entry.Secret] = entry
		}
	}
	for _, a := range p.accounts {
		secret := secrets[a.Segment]
		delete(want, a.SecretName)
		entry, problem := o.entryOf(a, secret)
		switch {
		case problem != "":
			problems = append(problems, valuesProblem(problem))
		case holdsPassword(secret, o.release) || slices.Contains(p.seed, a):
			want[a.SecretName] = entry
		}
	}
	return slices.SortedFunc(maps.Values(want), func(a, b informers.ValuesEntry) int { return strings.Compare(a.Secret, b.Secret) }), problems
}

// holdsPassword reports whether a Secret is the application's and Flux can read a password in it: one that lacks the key
// would fail the whole release.
func holdsPassword(secret *corev1.Secret, release *informers.Release) bool {
	return secret != nil && secret.DeletionTimestamp == nil && ours(secret, release) && len(secret.Data[corev1.BasicAuthPasswordKey]) > 0
}

// entryOf is the entry of an account, or why it can have none. Its Secret may not be there yet.
func (o observed) entryOf(a definition.Account, secret *corev1.Secret) (entry informers.ValuesEntry, problem string) {
	path, err := o.block.ValuesPath.TargetPath(a, o.block.Defaulted(o.release.Values))
	if err != nil {
		return informers.ValuesEntry{}, err.Error()
	}
	if secret != nil && !definition.Literal(string(secret.Data[corev1.BasicAuthPasswordKey])) {
		return informers.ValuesEntry{}, fmt.Sprintf("the account %q: Flux would read its stored form as a non-string value", a.Name)
	}
	return informers.ValuesEntry{Secret: a.SecretName, TargetPath: path}, ""
}

// A settlement is what comes of the entries that are there and those that are wanted.
type settlement struct {
	entries  []informers.ValuesEntry // as they are to be, sorted
	record   valuesRecord
	putBack  bool
	withheld []string  // the Secrets whose entries were taken away too often
	until    time.Time // when those may be put back
}

// settle keeps to the number of times that entries are put back.
func settle(is, want []informers.ValuesEntry, record valuesRecord, now time.Time) settlement {
	var missing []string
	for _, entry := range want {
		if !slices.ContainsFunc(is, sameSecret(entry)) && slices.Contains(record.Put, entry.Secret) {
			missing = append(missing, entry.Secret)
		}
	}
	s := settlement{record: valuesRecord{Back: record.Back}}
	for _, entry := range want {
		s.record.Put = append(s.record.Put, entry.Secret)
	}
	if len(missing) > 0 {
		recent := slices.DeleteFunc(slices.Clone(record.Back), func(at time.Time) bool { return now.Sub(at) >= putBackWindow })
		if len(recent) < putBacks {
			s.putBack, s.record.Back = true, append(recent, now.UTC().Truncate(time.Second))
		} else {
			s.withheld, s.until = missing, recent[0].Add(putBackWindow)
		}
	}
	s.entries = slices.DeleteFunc(slices.Clone(want), func(e informers.ValuesEntry) bool { return slices.Contains(s.withheld, e.Secret) })
	return s
}

func sameSecret(as informers.ValuesEntry) func(informers.ValuesEntry) bool {
	return func(e informers.ValuesEntry) bool { return e.Secret == as.Secret }
}

// sorted are entries by their Secrets, as two lists of them are compared.
func sorted(entries []informers.ValuesEntry) []informers.ValuesEntry {
	return slices.SortedStableFunc(slices.Values(entries), func(a, b informers.ValuesEntry) int { return strings.Compare(a.Secret, b.Secret) })
}

// tellOfRevoked tells of revoked passwords that still log in because their release cannot be upgraded.
func (o observed) tellOfRevoked(p *plan, now time.Time) {
	if o.block.ValuesPath == "" {
		return
	}
	for _, secret := range o.ofRelease() {
		book, err := ledger.Parse(secret.Annotations[ledger.Annotation])
		newest := book.Newest()
		if err != nil || newest.Operation != ledger.Revoke || !o.release.Lacks(newest.At) {
			continue
		}
		if due := newest.At.Add(revokeGrace); due.After(now) {
			p.lookAgain(due)
		} else {
			p.problems = append(p.problems, revokeNotApplied(accountsecret.Username(secret), newest.At))
		}
	}
}

// A delivery is what is to be written to a HelmRelease so that its accounts' stored forms reach the application.
type delivery struct {
	live *unstructured.Unstructured // nil if nothing is to be written
	settlement
}

// planDelivery reads the HelmRelease itself if something is to be written: others have entries in the list, which is
// replaced as a whole. What there is to remember goes into the plan's record, which is written before.
func (c *Controller) planDelivery(ctx context.Context, o observed, p *plan, foreign bool) (delivery, error) {
	is := o.release.ValuesFrom
	if o.block.ValuesPath == "" && len(is) == 0 {
		p.record.values = valuesRecord{}
		return delivery{}, nil
	}
	want, problems := o.wantedEntries(*p)
	p.problems = append(p.problems, problems...)
	if added := func(e informers.ValuesEntry) bool { return !slices.ContainsFunc(is, sameSecret(e)) }; foreign && slices.ContainsFunc(want, added) {
		want = slices.DeleteFunc(slices.Clone(want), added)
		p.problems = append(p.problems, valuesProblem("the entries cannot be recorded in the Role "+enrolment.GrantPrefix+o.release.Name))
	}
	known := o.record.values
	known.Put = slices.DeleteFunc(slices.Clone(known.Put), func(secret string) bool { // its seeding failed: nobody took the entry away
		return slices.ContainsFunc(p.seed, func(a definition.Account) bool { return a.SecretName == secret })
	})
	d := delivery{settlement: settle(is, want, known, time.Now())}
	p.record.values = d.record
	if slices.Equal(d.entries, sorted(is)) && len(d.withheld) == 0 {
		return d, nil
	}
	live, err := c.Cluster.HelmReleases(o.release.Namespace).Get(ctx, o.release.Name, metav1.GetOptions{})
	if err != nil {
		return delivery{}, fmt.Errorf("read the HelmRelease: %w", quiet(err))
	}
	if now := c.Cluster.ReadRelease(live); !now.Declares(o.release) || !slices.Equal(now.ValuesFrom, is) {
		p.record.values = o.record.values
		return delivery{}, fmt.Errorf("the HelmRelease has just changed: %w", errNotYet)
	}
	if d.live = live; len(d.withheld) > 0 {
		p.problems = append(p.problems, takenAway(d.withheld, managersOf(live)))
		p.lookAgain(d.until)
	}
	return d, nil
}

// deliver writes the entries, unless the HelmRelease has changed since it was read. Flux looks at it when the Secrets behind them
// change, by accountsecret.WatchLabel.
func (c *Controller) deliver(ctx context.Context, o observed, p *plan, d delivery) error {
	if d.live == nil {
		return nil
	}
	is, secrets := o.release.ValuesFrom, o.ofRelease()
	entries := slices.DeleteFunc(slices.Clone(d.entries), func(e informers.ValuesEntry) bool { // what was not seeded after all
		_, segment, _ := accountsecret.Split(e.Secret)
		return !holdsPassword(secrets[segment], o.release) && !slices.ContainsFunc(is, sameSecret(e))
	})
	if slices.Equal(entries, sorted(is)) {
		return nil
	}
	patch, err := json.Marshal(map[string]any{
		"metadata": map[string]any{"uid": d.live.GetUID(), "resourceVersion": d.live.GetResourceVersion()},
		"spec":     map[string]any{"valuesFrom": replaceEntries(d.live, entries)},
	})
	if err != nil {
		return err
	}
	_, err = c.Cluster.HelmReleases(o.release.Namespace).Patch(ctx, o.release.Name, types.MergePatchType, patch, metav1.PatchOptions{FieldManager: fieldManager})
	switch {
	case err == nil && d.putBack:
		c.metrics.wrote("helmrelease", "put back")
		c.Log.Info("restored entries that were removed from spec.valuesFrom",
			"namespace", o.release.Namespace, "release", o.release.Name, "by", managersOf(d.live))
		return nil
	case err == nil:
		c.metrics.wrote("helmrelease", "write")
		return nil
	case apierrors.IsConflict(err), apierrors.IsNotFound(err):
		return fmt.Errorf("the HelmRelease has just changed: %w", errNotYet)
	case apierrors.IsForbidden(err), apierrors.IsInvalid(err):
		p.problems = append(p.problems, valuesProblem("the API server does not let mintlog write spec.valuesFrom of the HelmRelease: "+quiet(err).Error()))
	}
	return fmt.Errorf("write spec.valuesFrom of the HelmRelease: %w", quiet(err))
}

// replaceEntries is spec.valuesFrom with these entries of ours. Others' stay as they are, where they are; what is new
// goes to the end.
func replaceEntries(u *unstructured.Unstructured, entries []informers.ValuesEntry) []any {
	field, _, _ := unstructured.NestedFieldNoCopy(u.Object, "spec", "valuesFrom")
	is, _ := field.([]any)
	next := []any{}
	placed := map[string]bool{}
	for _, raw := range is {
		there, isOurs := informers.AsValuesEntry(raw, u.GetName())
		if !isOurs {
			next = append(next, raw)
			continue
		}
		if i := slices.IndexFunc(entries, sameSecret(there)); i >= 0 && !placed[there.Secret] {
			next = append(next, entries[i].Raw())
			placed[there.Secret] = true
		}
	}
	for _, entry := range entries {
		if !placed[entry.Secret] {
			next = append(next, entry.Raw())
		}
	}
	return next
}

// managersOf are who else the API server says spec.valuesFrom was written by.
func managersOf(u *unstructured.Unstructured) []string {
	var names []string
	for _, m := range u.GetManagedFields() {
		var fields struct {
			Spec map[string]json.RawMessage `json:"f:spec"`
		}
		if m.Manager == fieldManager || m.FieldsV1 == nil || json.Unmarshal(m.FieldsV1.GetRawBytes(), &fields) != nil {
			continue
		}
		if _, owns := fields.Spec["f:valuesFrom"]; owns {
			names = append(names, m.Manager)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}
