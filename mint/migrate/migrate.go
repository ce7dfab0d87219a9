// Package migrate converts the passwords of applications that already run: an account Secret gets the stored form of the
// password that is in use, and once the application has a chart that reads those, the plaintext goes. It works with an
// administrator's own rights. Whatever of it is stopped between two requests goes on when it is run again.
//
// The legacy Secret is kept until "finish", so that a chart upgrade cannot delete the only copy of a changed password.
package migrate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"sync"

	"golang.org/x/sync/errgroup"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	applycorev1 "k8s.io/client-go/applyconfigurations/core/v1"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/kubernetes"

	"github.com/mintlog/mintlog/mint/definition"
	"github.com/mintlog/mintlog/mint/enrolment"
	"github.com/mintlog/mintlog/mint/informers"
	"github.com/mintlog/mintlog/mint/policyprobe"
)

const (
	// IncompleteLabel is "true" on the ConfigMap in a tenant's namespace that says what was left out there.
	IncompleteLabel = "credentials.cozystack.io/incomplete"
	incompleteName  = "mintlog-migration"
	incompleteKey   = "left-out"
	// incompleteBytes is how much of it is written: an object holds 1 MiB.
	incompleteBytes = 256 << 10

	// What is worked on at a time: it is the API server's answers that are waited for.
	namespacesAtOnce   = 8
	applicationsAtOnce = 8
)

// A Migration works with the rights of its clients.
type Migration struct {
	Client      kubernetes.Interface
	Objects     dynamic.Interface
	Definitions map[string]*informers.Definition // by kind
	Webhooks    definition.Webhooks
	Namespaces  []string
	// Converted is, by kind, the first chart version that reads account Secrets. It decides where Helm's record of the
	// release is inconclusive.
	Converted map[string]string
	// Tell is called for each application that was looked at, with what is to be said of it but for what is left out. It
	// is called one at a time.
	Tell   func([]Note)
	Random io.Reader
}

// A Note says something of a namespace, of an application there, or of one of its accounts.
type Note struct {
	Namespace, Release, Account string
	Text                        string

	left  bool // it is left out
	waits bool // until its HelmRelease changes
}

func (n Note) String() string {
	about := n.Namespace
	if n.Release != "" {
		about += "/" + n.Release
	}
	if n.Account != "" {
		about += " " + n.Account
	}
	return about + ": " + n.Text
}

// Enrolled are the namespaces that mintlog is let into, or those that are named of them.
func Enrolled(ctx context.Context, client kubernetes.Interface, named []string) ([]string, error) {
	bindings, err := client.RbacV1().RoleBindings(metav1.NamespaceAll).List(ctx, metav1.ListOptions{})
	if err != nil {
		return nil, fmt.Errorf("list RoleBindings: %w", err)
	}
	var enrolled []string
	for _, b := range bindings.Items {
		if b.RoleRef.Kind == "ClusterRole" && b.RoleRef.Name == enrolment.MintRole {
			enrolled = append(enrolled, b.Namespace)
		}
	}
	slices.Sort(enrolled)
	enrolled = slices.Compact(enrolled)
	for _, name := range named {
		if !slices.Contains(enrolled, name) {
			return nil, fmt.Errorf("the namespace %s is not enrolled: run mintlog enroll %s", name, name)
		}
	}
	if len(enrolled) == 0 {
		return nil, errors.New("no namespace is enrolled: run mintlog enroll")
	}
	return slices.DeleteFunc(enrolled, func(name string) bool { return len(named) > 0 && !slices.Contains(named, name) }), nil
}

// leftOut is what is left out, by namespace.
type leftOut map[string][]Note

// sorted are the notes by what they are about.
func (l leftOut) sorted() []Note {
	all := slices.Concat(slices.Collect(maps.Values(l))...)
	slices.SortFunc(all, func(a, b Note) int {
		return cmp.Or(strings.Compare(a.Namespace, b.Namespace), strings.Compare(a.Release, b.Release), strings.Compare(a.Account, b.Account))
	})
	return all
}

// each does something for every application of the namespaces whose kind has accounts.
func (m *Migration) each(ctx context.Context, namespaces []string, do func(context.Context, *application) []Note) (leftOut, error) {
	var mu sync.Mutex
	left := leftOut{}
	tell := func(namespace string, notes []Note) {
		mu.Lock()
		defer mu.Unlock()
		var done []Note
		for _, n := range notes {
			if n.Namespace = namespace; n.left {
				left[namespace] = append(left[namespace], n)
			} else {
				done = append(done, n)
			}
		}
		m.Tell(done)
	}
	var all errgroup.Group
	all.SetLimit(namespacesAtOnce)
	for _, namespace := range namespaces {
		all.Go(func() error {
			applications, err := m.applications(ctx, namespace)
			if err != nil && ctx.Err() == nil {
				tell(namespace, []Note{{Text: "cannot list its Secrets and HelmReleases: " + answer(err), left: true}})
			}
			var some errgroup.Group
			some.SetLimit(applicationsAtOnce)
			for _, a := range applications {
				some.Go(func() error {
					notes := a.notes
					if !a.unknown && ctx.Err() == nil {
						notes = m.visit(ctx, a, do)
					}
					tell(namespace, notes)
					return ctx.Err()
				})
			}
			return cmp.Or(some.Wait(), ctx.Err())
		})
	}
	return left, all.Wait()
}

// keep writes down what is left out of each namespace, in a ConfigMap there, and takes away one that has had its day.
func (m *Migration) keep(ctx context.Context, left leftOut) error {
	var all errgroup.Group
	all.SetLimit(namespacesAtOnce)
	for _, namespace := range m.Namespaces {
		all.Go(func() error {
			client := m.Client.CoreV1().ConfigMaps(namespace)
			var err error
			if text := written(leftOut{namespace: left[namespace]}.sorted()); text == "" {
				if err = client.Delete(ctx, incompleteName, metav1.DeleteOptions{}); apierrors.IsNotFound(err) {
					err = nil
				}
			} else {
				_, err = client.Apply(ctx, applycorev1.ConfigMap(incompleteName, namespace).
					WithLabels(map[string]string{IncompleteLabel: "true"}).WithData(map[string]string{incompleteKey: text}),
					metav1.ApplyOptions{FieldManager: "mintlog-migrate", Force: true})
			}
			if err != nil {
				return fmt.Errorf("write the ConfigMap %s in %s: %w", incompleteName, namespace, err)
			}
			return nil
		})
	}
	return all.Wait()
}

func written(notes []Note) string {
	var text strings.Builder
	for i, n := range notes {
		if text.Len() > incompleteBytes {
			fmt.Fprintf(&text, "and %d more: mintlog migrate status lists them\n", len(notes)-i)
			break
		}
		fmt.Fprintln(&text, n)
	}
	return text.String()
}

// answer is an error of kube-apiserver without its words, which may quote what was sent.
func answer(err error) string {
	switch reason := apierrors.ReasonForError(err); {
	case strings.Contains(err.Error(), "ValidatingAdmissionPolicy '"+policyprobe.AccountSecrets+"'"):
		return "mintlog's admission policy denied it: add one of your groups to the chart value policies.migrators"
	case apierrors.IsConflict(err), apierrors.IsAlreadyExists(err), apierrors.IsNotFound(err):
		return "it was changed concurrently: run this again"
	case reason != metav1.StatusReasonUnknown:
		return "kube-apiserver returned " + string(reason)
	}
	return "kube-apiserver did not respond, or gave no reason: run this again"
}
