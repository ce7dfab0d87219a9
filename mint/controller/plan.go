package controller

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/mintlog/mintlog/internal/namedaccess"
	"github.com/mintlog/mintlog/mint/accountsecret"
	"github.com/mintlog/mintlog/mint/definition"
	"github.com/mintlog/mintlog/mint/informers"
	"github.com/mintlog/mintlog/mint/internal/opensearch"
	"github.com/mintlog/mintlog/store/ledger"
)

// An observed state is all that decides what is to be done for one application.
type observed struct {
	release   *informers.Release
	block     definition.Block
	firstSeen time.Time        // the kind's block, in whole seconds of the API server's clock
	record    record           // what was recorded of the application
	secrets   []*corev1.Secret // the account Secrets of its namespace
	named     namedaccess.Grant
}

// A record is what is remembered of an application, so that nothing that ran before is ever seeded.
type record struct {
	firstSeen time.Time // that of the kind's block under which it was recorded; zero: never recorded
	found     []string  // the logins that ran before that, or whose password is kept elsewhere; sorted

	values valuesRecord
}

// A plan is what is to be done.
type plan struct {
	unknown  error // why it is not known which accounts there are: then nothing is done
	record   record
	accounts []definition.Account // all that are served
	seed     []definition.Account // those that get a Secret
	repair   []*corev1.Secret     // whose labels or owner have been changed
	remove   []*corev1.Secret     // whose account is no longer declared
	retained []string             // the names of those Secrets, even while their removal is postponed
	waiting  bool                 // for a Secret of an earlier application to go
	unseeded bool                 // the grant could not be written, and nobody tried
	again    time.Time            // when to look again, if it is known
	problems []problem
}

// tie is how long after the first sight of its kind's block an application still counts as older: both times are whole
// seconds.
const tie = time.Second

// decide is the rule by which accounts get and lose their Secrets. It asks nobody but the sources that are webhooks.
func decide(ctx context.Context, o observed, webhooks definition.Webhooks) plan {
	secrets := o.ofRelease()
	accounts, refused, err := o.release.Accounts(ctx, o.block, webhooks, secrets.Username)
	if err != nil {
		return plan{unknown: err, record: o.record, problems: []problem{{reasonSourceFailed,
			fmt.Sprintf("cannot determine the accounts, so nothing is created or removed: %v", err)}}}
	}
	unsaid := o.unsaid(accounts, refused, secrets)
	p := plan{accounts: accounts, record: o.newRecord(accounts, refused, unsaid != "")}
	for _, r := range refused {
		if !r.Platform {
			p.problems = append(p.problems, problem{reasonRefused, r.Reason})
		}
	}
	p.problems = append(p.problems, ignoredUsers(o.release, accounts, refused)...)
	for _, a := range accounts {
		p.place(o, a, secrets[a.Segment])
	}
	for _, segment := range slices.Sorted(maps.Keys(secrets)) {
		secret := secrets[segment]
		if o.release.Identity().Owns(secret) && secret.DeletionTimestamp == nil && !isDeclared(segment, accountsecret.Username(secret), accounts, refused) {
			p.remove, p.retained = append(p.remove, secret), append(p.retained, secret.Name)
		}
	}
	if len(o.release.Values) == 0 && len(o.block.Defaulted(nil)) > 0 { // accounts that only defaults declare delete no others
		unsaid = o.unsaid(nil, nil, secrets)
	}
	if len(p.remove) > 0 && unsaid != "" {
		p.remove, p.problems = nil, append(p.problems, notSaid(unsaid))
	}
	return p
}

// unsaid is the place in the values that says nothing of accounts where they declare none, "" if they declare some or say
// in words that there is none: what is absent may be so for a moment.
func (o observed) unsaid(accounts []definition.Account, refused []definition.Refused, secrets map[string]*corev1.Secret) string {
	if slices.ContainsFunc(accounts, o.block.ByValues) ||
		slices.ContainsFunc(refused, func(r definition.Refused) bool { return !r.Platform && o.block.ByValues(r.Account) }) {
		return ""
	}
	return o.block.Unsaid(o.release.Values, func(segment string) bool { return secrets[segment] != nil })
}

// place decides about one account that is served, and the Secret of its name.
func (p *plan) place(o observed, a definition.Account, secret *corev1.Secret) {
	switch {
	case secret == nil:
		if !slices.Contains(p.record.found, a.Username) {
			p.seed = append(p.seed, a)
		}
	case secret.DeletionTimestamp != nil || ofEarlierApplication(secret, o.release):
		p.waiting = true
	case !ours(secret, o.release):
		p.problems = append(p.problems, foreignSecret(secret.Name))
	case len(driftedLabels(secret, o))+len(driftedAnnotations(secret, o)) > 0 || !o.release.Identity().Owns(secret):
		p.repair = append(p.repair, secret)
	}
}

// spare takes from the accounts to be seeded those that have a password elsewhere, and remembers that they had.
func (p *plan) spare(held func(name string) string) {
	p.seed = slices.DeleteFunc(p.seed, func(a definition.Account) bool {
		elsewhere := held(a.Name)+held(a.Username) != ""
		if elsewhere {
			p.record.found = append(slices.Clip(p.record.found), a.Username)
		}
		return elsewhere
	})
	slices.Sort(p.record.found)
}

// bound seeds no more than there is room for.
func (p *plan) bound(room int, limits accountsecret.Limits) {
	if len(p.seed) > room {
		p.problems = append(p.problems, tooMany(len(p.seed)-room, limits.PerApplication, limits.PerNamespace))
		p.seed = p.seed[:room]
	}
}

// secretNames are the names of all Secrets that the served accounts have or may get by a mint, and of those
// that are yet to be removed, sorted.
func (p *plan) secretNames() []string {
	names := slices.Clone(p.retained)
	for _, a := range p.accounts {
		names = append(names, a.SecretName)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// newRecord is the application's record under the present first sight of its kind's block. An application that is older
// than that, or came out of a backup, and was not recorded since, has all its logins found: whoever uses them has a
// password already, whatever name the account is given later. While its values do not say which there are, more may be
// found.
func (o observed) newRecord(accounts []definition.Account, refused []definition.Refused, unsaid bool) record {
	if o.record.firstSeen.Equal(o.firstSeen) {
		return o.record
	}
	found, firstSeen := slices.Clone(o.record.found), o.firstSeen
	if o.isOlder() && unsaid {
		firstSeen = o.record.firstSeen
	}
	if o.isOlder() {
		for _, a := range accounts {
			found = append(found, a.Username)
		}
		for _, r := range refused {
			if !r.Platform {
				found = append(found, r.Username)
			}
		}
	}
	slices.Sort(found)
	return record{firstSeen: firstSeen, found: slices.Compact(found), values: o.record.values}
}

// isOlder reports whether the application ran before its kind had a block, or may have. An AccountSet exists only to ask
// for Secrets, so its age says nothing.
func (o observed) isOlder() bool {
	return o.release.Restored || o.release.AccountSet == nil && !o.release.CreationTimestamp.After(o.firstSeen.Add(tie))
}

// ofRelease are the account Secrets of the application's name.
func (o observed) ofRelease() accountsecret.BySegment {
	return accountsecret.Of(o.release.Name, o.secrets)
}

// isDeclared reports whether somebody declares the account of a Secret. A Secret with a username that does not make its name
// has been tampered with, and stays as long as anybody declares its name; one of the platform's names stays too.
func isDeclared(segment, username string, accounts []definition.Account, refused []definition.Refused) bool {
	own, err := accountsecret.Segment(username)
	tampered := err != nil || own != segment
	is := func(a definition.Account) bool { return a.Segment == segment && (tampered || a.Username == username) }
	return slices.ContainsFunc(accounts, is) ||
		slices.ContainsFunc(refused, func(r definition.Refused) bool { return is(r.Account) || r.Platform && r.Segment == segment })
}

// ofEarlierApplication reports whether an account Secret or a Role belongs to an application of this name that is no more.
func ofEarlierApplication(object metav1.Object, release *informers.Release) bool {
	return !release.Identity().Owns(object) && slices.ContainsFunc(object.GetOwnerReferences(), func(o metav1.OwnerReference) bool {
		return (o.Kind == accountsecret.HelmReleaseKind || o.Kind == accountsecret.AccountSetKind) && o.Name == release.Name
	})
}

// ours reports whether an account Secret is this application's: owned by it, or owned by nobody and either come after it
// or as mintlog wrote it. The last is what a restore brings back that brought the HelmRelease back later.
func ours(secret *corev1.Secret, release *informers.Release) bool {
	return secret.Type == corev1.SecretTypeBasicAuth && (release.Identity().Owns(secret) ||
		len(secret.OwnerReferences) == 0 && (!secret.CreationTimestamp.Time.Before(release.CreationTimestamp) || intact(secret)))
}

// intact reports whether a Secret holds what the newest entry of its ledger wrote.
func intact(secret *corev1.Secret) bool {
	book, err := ledger.Parse(secret.Annotations[ledger.Annotation])
	if err != nil {
		return false
	}
	newest := book.Newest()
	return newest.Stored == book.StoredDigest(newest.AuditID, secret.Data[corev1.BasicAuthPasswordKey])
}

// driftedLabels are those of its labels that an account Secret has lost, or with another value.
func driftedLabels(secret *corev1.Secret, o observed) map[string]string {
	labels := accountsecret.Labels(o.release.Identity(), o.block.Labels())
	maps.DeleteFunc(labels, func(name, value string) bool {
		is, ok := secret.Labels[name]
		return ok && is == value
	})
	return labels
}

// driftedAnnotations returns a merge patch for the annotations that the engine's operator depends on.
func driftedAnnotations(secret *corev1.Secret, o observed) map[string]any {
	return opensearch.Repair(o.release.Kind, o.release.Namespace, secret.Annotations)
}
