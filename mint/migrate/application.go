package migrate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/tools/pager"

	"github.com/mintlog/mintlog/mint/accountsecret"
	"github.com/mintlog/mintlog/mint/definition"
	"github.com/mintlog/mintlog/mint/informers"
	"github.com/mintlog/mintlog/mint/internal/legacy"
	"github.com/mintlog/mintlog/store/ledger"
)

// An application is one whose kind has accounts.
type application struct {
	*informers.Release
	block       definition.Block
	chart       string // where its chart comes from, empty if that is not known
	version     string // of the chart that is deployed
	state       string
	upgraded    time.Time         // when that was deployed
	deployed    bool              // all that Flux is asked for runs: up to version 1.4 it may call that not ready, and leave it so
	failed      bool              // Flux tried to deploy the current generation, and could not
	annotations map[string]string // of its HelmRelease
	storage     helmStorage
	revision    *revision                           // the one that storage locates; nil if there is none, or nothing to migrate
	readers     func() (map[string][]string, error) // secretReaders of its namespace
	kept        *corev1.Secret                      // in which its chart keeps passwords; nil: nowhere
	accounts    []account
	platform    []definition.Account
	notes       []Note // why others are not served
	unknown     bool   // which accounts it has
}

type account struct {
	definition.Account
	secret *corev1.Secret // nil: it has no account Secret
	key    string         // of its password where the chart keeps it; empty: it has none there
}

// What Flux says of an application.
const (
	ready     = "ready"
	notReady  = "not ready"
	suspended = "suspended"
)

// applications are those of a namespace.
func (m *Migration) applications(ctx context.Context, namespace string) ([]*application, error) {
	secrets := map[string]*corev1.Secret{}
	// What Helm stores of its releases is large, and nothing that is looked for.
	err := inPages(ctx, metav1.ListOptions{FieldSelector: "type!=helm.sh/release.v1"}, func(ctx context.Context, o metav1.ListOptions) (runtime.Object, error) {
		return m.Client.CoreV1().Secrets(namespace).List(ctx, o)
	}, func(s *corev1.Secret) {
		_, isLegacy := legacy.Release(s.Name)
		if _, _, ok := accountsecret.Split(s.Name); ok || isLegacy {
			secrets[s.Name] = s
		}
	})
	if err != nil {
		return nil, err
	}
	var all []*application
	releases := map[string]bool{}
	readers := sync.OnceValues(func() (map[string][]string, error) { return m.secretReaders(ctx, namespace) })
	err = inPages(ctx, metav1.ListOptions{LabelSelector: accountsecret.KindLabel}, func(ctx context.Context, o metav1.ListOptions) (runtime.Object, error) {
		return m.Objects.Resource(informers.ReleaseResource).Namespace(namespace).List(ctx, o)
	}, func(u *unstructured.Unstructured) {
		releases[u.GetName()] = true
		if d := m.Definitions[u.GetLabels()[accountsecret.KindLabel]]; d != nil && d.HasBlock && u.GetDeletionTimestamp() == nil {
			a := m.application(ctx, u, d, secrets)
			a.readers = readers
			all = append(all, a)
		}
	})
	if notes := orphans(secrets, releases); err == nil && len(notes) > 0 {
		all = append(all, &application{unknown: true, notes: notes})
	}
	return all, err
}

func inPages[T any](ctx context.Context, o metav1.ListOptions, list pager.ListPageFunc, do func(T)) error {
	return pager.New(list).EachListItem(ctx, o, func(o runtime.Object) error {
		do(any(o).(T))
		return nil
	})
}

func (m *Migration) application(ctx context.Context, u *unstructured.Unstructured, d *informers.Definition, secrets map[string]*corev1.Secret) *application {
	a := &application{Release: informers.ReadRelease(u), block: d.Block, annotations: u.GetAnnotations()}
	a.readChart(u)
	accounts, refused, err := a.Accounts(ctx, a.block, m.Webhooks, func(segment string) (string, bool) {
		name, _ := accountsecret.Name(a.Name, segment)
		s := secrets[name]
		if s == nil || s.Labels[accountsecret.Label] != "true" {
			return "", false
		}
		return accountsecret.Username(s), true
	})
	if err = cmp.Or(d.Err, err); err != nil {
		a.unknown, a.notes = true, []Note{a.leave("", "cannot determine its accounts: "+err.Error())}
		return a
	}
	for _, r := range refused {
		if r.Platform {
			a.platform = append(a.platform, r.Account)
		} else {
			a.notes = append(a.notes, a.leave("", r.Reason))
		}
	}
	for _, one := range accounts {
		a.accounts = append(a.accounts, account{Account: one, secret: secrets[one.SecretName]})
	}
	var found legacy.Secrets
	for _, name := range legacy.Names(a.Name) {
		if s := secrets[name]; s != nil {
			found = append(found, s)
		}
	}
	a.claim(found, refused)
	return a
}

// visit calls do for an application, with its Helm revision loaded if it has anything to migrate.
func (m *Migration) visit(ctx context.Context, a *application, do func(context.Context, *application) []Note) []Note {
	if a.kept != nil || a.hasPlaintext() || a.annotations[removedAnnotation] != "" {
		var err error
		if a.revision, err = m.readRevision(ctx, a.storage, a.storage.revision); err != nil {
			return append(a.notes, a.leave("", err.Error()))
		}
		defer func() { a.revision = nil }() // it is large
	}
	return do(ctx, a)
}

// hasPlaintext reports whether a served account has a password in the legacy Secret or the values.
func (a *application) hasPlaintext() bool {
	return slices.ContainsFunc(a.accounts, func(of account) bool {
		place, _ := a.inValues(of.Account)
		return of.key != "" || place != nil
	})
}

// inValues returns the password that a tenant chose for an account in the application's values, and its path.
func (a *application) inValues(of definition.Account) (place []string, password string) {
	if place, value := a.passwordIn(a.Values, of); place != nil {
		return place, fmt.Sprint(value)
	}
	return nil, ""
}

func (a *application) passwordIn(values map[string]any, of definition.Account) (place []string, value any) {
	for _, s := range a.block.Sources {
		if s.Kind != definition.ValuesMap {
			continue
		}
		place := append(strings.Split(s.Path, "."), of.Name, "password")
		if value, _, _ := unstructured.NestedFieldNoCopy(values, place...); value != nil && value != "" {
			return place, value
		}
	}
	return nil, nil
}

// keepsNone reports whether the application's chart kept passwords when it was converted, and what was deployed since keeps
// none: Helm has deleted the Secret then, and with it the record.
func (a *application) keepsNone() bool {
	return a.kept == nil && slices.ContainsFunc(a.accounts, func(of account) bool {
		return slices.ContainsFunc(of.book().Entries, func(e ledger.Entry) bool {
			return e.Operation == ledger.Migrate && !a.upgraded.Before(e.At.Truncate(time.Second)) // Flux's times are whole seconds
		})
	})
}

func (a *application) note(account, text string) Note {
	return Note{Release: a.Name, Account: account, Text: text}
}

func (a *application) leave(account, text string) Note {
	return Note{Release: a.Name, Account: account, Text: text, left: true}
}

// await leaves the application out until Flux has acted on it.
func (a *application) await(text string) Note {
	n := a.leave("", text)
	n.waits = a.state != suspended
	return n
}

// newSecret is an account's Secret with the password that is in use. An error says why there can be none.
func (m *Migration) newSecret(ctx context.Context, a *application, of account) (*corev1.Secret, error) {
	if of.key == "" {
		return nil, errors.New("no password is known: mint one when its clients can be updated")
	}
	password := string(a.kept.Data[of.key])
	if _, chosen := a.inValues(of.Account); chosen != "" && chosen != password {
		return nil, errors.New("the password in its values is not the one in use: run this again after Flux has upgraded the application")
	}
	stored, err := a.block.Stored(ctx, a.Kind, m.Webhooks, m.Random, of.Account, password)
	if err != nil {
		return nil, err
	}
	secret := accountsecret.New(a.Identity(), of.SecretName, of.Username, a.block.Labels())
	return secret, accountsecret.Begin(secret, ledger.Migrate, stored, a.block.Format.Name, time.Now(), m.Random)
}

// objection is what is wrong with an account's Secret, "" if nothing is.
func (a *application) objection(of account) string {
	switch {
	case of.secret.Labels[accountsecret.Label] != "true" || of.secret.Type != corev1.SecretTypeBasicAuth:
		return "another Secret has the name " + of.secret.Name + ": delete it"
	case len(of.secret.OwnerReferences) > 0 && !a.Identity().Owns(of.secret):
		return "its Secret belongs to a deleted application: run this again after garbage collection"
	case of.key != "" && of.secret.Annotations[ledger.OriginAnnotation] == ledger.OriginNotIssued:
		return "its account Secret was seeded before the old chart generated a password, which does not work under the new chart: mint a new one for its clients"
	}
	return ""
}
