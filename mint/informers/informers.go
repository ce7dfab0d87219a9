// Package informers is what the mint server and the accounts role see of Kubernetes: definitions, and of enrolled
// namespaces the applications, account Secrets and grants, held in memory by watches. Nothing here asks the API server
// on a read.
//
// Everything it returns is shared by all readers: it must not be changed.
//
// Secrets and HelmReleases are watched per namespace, because they can hold passwords. AccountSets, Roles and RoleBindings
// hold none, and have one cluster-wide watch each to save memory.
//
// Under access by name, each Secret has its own watch. The Roles are watched too, because kube-apiserver does not end a
// watch whose permission is removed. If a namespace is enrolled both ways, the whole enrollment wins. To bound the memory
// of these watches, the GC percentage falls with their number unless GOGC is set (gc.go).
package informers

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/semaphore"
	"golang.org/x/sync/singleflight"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/cache"

	"github.com/mintlog/mintlog/mint/enrolment"
)

// patience is how long a read waits for a namespace that is being read for the first time.
const patience = 5 * time.Second

// Options say how to reach Kubernetes.
type Options struct {
	// Config is of an identity that may list and watch definitions, AccountSets and RoleBindings everywhere. Its QPS
	// has to be -1: client-go would hold all callers to five requests a second.
	Config *rest.Config
	Log    *slog.Logger
	// Enrolment is the name of the ClusterRole whose binding lets this identity into a namespace; default: the mint server's.
	Enrolment string
	// Grants has the Roles and RoleBindings of enrolled namespaces kept too.
	Grants bool
}

// Notify tells what has changed. Its functions are called one at a time or at once, and must not block.
type Notify struct {
	// Release is called with a HelmRelease's key when it or its definition comes, goes or changes in what accounts depend
	// on, and when its namespace is enrolled.
	Release func(release types.NamespacedName)
	// Secret is called when an account Secret comes (before is nil), goes (after is nil) or changes.
	Secret func(before, after *corev1.Secret)
	// Grant is called with the key of a Role or RoleBinding of a grant when it comes, goes or changes.
	Grant func(name types.NamespacedName)
	// Kind is called when a kind's definition comes, goes or changes.
	Kind func(kind string)
}

// A Cluster holds the caches.
type Cluster struct {
	Options
	client      kubernetes.Interface
	objects     dynamic.Interface
	definitions *mirror[Definition]
	enrolments  *mirror[rbacv1.RoleBinding]
	accountSets *mirror[Release]
	roles       *mirror[rbacv1.Role] // empty unless Grants is set
	bindings    *mirror[rbacv1.RoleBinding]
	namedRoles  *mirror[rbacv1.Role]
	requests    *semaphore.Weighted
	discovering singleflight.Group
	notify      Notify
	ready       atomic.Bool // all that was enrolled at the start has been read

	enrolling        sync.Mutex // orders changes of enrolments and namedRoles
	namedRolesListed atomic.Bool
	serviceAccount   *types.NamespacedName // set before the first enrollment is read

	mu         sync.RWMutex
	namespaces map[string]*namespace
	run        context.Context
	running    sync.WaitGroup
}

// New prepares the caches; Run fills them.
func New(o Options) (*Cluster, error) {
	o.Enrolment = cmp.Or(o.Enrolment, enrolment.MintRole)
	config := rest.CopyConfig(o.Config)
	objects, err := dynamic.NewForConfig(config)
	if err != nil {
		return nil, fmt.Errorf("create a client for HelmReleases: %w", err)
	}
	config.AcceptContentTypes = "application/vnd.kubernetes.protobuf,application/json"
	config.ContentType = "application/vnd.kubernetes.protobuf"
	client, err := kubernetes.NewForConfig(config)
	if err != nil {
		return nil, fmt.Errorf("create a client for Secrets: %w", err)
	}
	c := &Cluster{Options: o, client: client, objects: objects, namespaces: map[string]*namespace{}, requests: semaphore.NewWeighted(concurrentRequests)}
	c.notify = Notify{
		Release: func(types.NamespacedName) {}, Secret: func(_, _ *corev1.Secret) {}, Grant: func(types.NamespacedName) {}, Kind: func(string) {},
	}
	c.definitions = newMirror(func(o any) *Definition { return ReadDefinition(o.(*unstructured.Unstructured)) }, c.definitionChanged)
	c.enrolments = newMirror(c.keepEnrolment, c.enrolmentChanged)
	c.accountSets = newMirror(func(o any) *Release { return ReadAccountSet(o.(*unstructured.Unstructured)) },
		func(before, after *Release) { c.notify.Release(cmp.Or(after, before).Key()) })
	c.namedRoles = c.newNamedRoleMirror()
	c.roles, c.bindings = newGrantMirror[rbacv1.Role](c), newGrantMirror[rbacv1.RoleBinding](c)
	return c, nil
}

// Notify says whom to tell of changes. It must be called before Run, which tells of everything that is there.
func (c *Cluster) Notify(n Notify) { c.notify = n }

// Run fills the caches and keeps them until ctx is done.
func (c *Cluster) Run(ctx context.Context) error {
	c.run = ctx
	definitions := c.dynamicSource(DefinitionResource, metav1.NamespaceAll, "")
	definitions.required = true
	c.definitions.start(ctx, c, definitions, c.reporter("ApplicationDefinitions"))
	rbac := c.client.RbacV1()
	bindings := sourceOf(rbac.RoleBindings(metav1.NamespaceAll), "", "").of(roleBindingResource, metav1.NamespaceAll)
	c.accountSets.start(ctx, c, c.optionalSource(AccountSetResource, metav1.NamespaceAll, ""), c.reporter("AccountSets"))
	namedRoles := sourceOf(rbac.Roles(metav1.NamespaceAll), "", byName(c.namedRole())).of(roleResource, metav1.NamespaceAll)
	c.namedRoles.start(ctx, c, namedRoles, c.reporter("Roles", "name", c.namedRole()))
	clusterWide := []cache.DoneChecker{c.definitions, c.accountSets, c.namedRoles}
	if c.Grants {
		c.roles.start(ctx, c, sourceOf(rbac.Roles(metav1.NamespaceAll), "", "").of(roleResource, metav1.NamespaceAll), c.reporter("Roles"))
		c.bindings.start(ctx, c, bindings, c.reporter("RoleBindings"))
		c.running.Go(func() { c.resyncUnwatchedGrants(ctx) })
		clusterWide = append(clusterWide, c.roles, c.bindings)
	}
	serviceAccount := c.identify(ctx)
	c.enrolling.Lock()
	c.serviceAccount = serviceAccount
	c.enrolling.Unlock()
	if cache.WaitFor(ctx, "", clusterWide...) { // a namespace is incomplete without them
		c.enrolments.start(ctx, c, c.withOlderEnrolments(bindings), c.reporter("RoleBindings"))
	}
	c.running.Wait()
	return nil
}

// WaitForSync returns when the definitions and all that is enrolled are known, or with an error when ctx is done before.
func (c *Cluster) WaitForSync(ctx context.Context) error {
	if c.ready.Load() {
		return nil
	}
	looked := []cache.DoneChecker{c.enrolments}
	if cache.WaitFor(ctx, "", looked...) {
		looked = nil
		for _, n := range c.all() {
			looked = append(looked, n)
		}
	}
	if !cache.WaitFor(ctx, "", looked...) {
		return fmt.Errorf("wait for ApplicationDefinitions and enrolled namespaces to sync: %w", context.Cause(ctx))
	}
	c.ready.Store(true)
	return nil
}

// Definition returns the definition of a kind. If several claim one kind, none of them is served.
func (c *Cluster) Definition(kind string) (*Definition, bool) {
	matching := slices.DeleteFunc(c.definitions.list(""), func(d *Definition) bool { return d.Kind != kind })
	switch len(matching) {
	case 0:
		return nil, false
	case 1:
		return matching[0], true
	}
	return ambiguous(kind, matching), true
}

// Kinds returns the kinds that have a definition, sorted.
func (c *Cluster) Kinds() []string {
	var kinds []string
	for _, d := range c.definitions.list("") {
		kinds = append(kinds, d.Kind)
	}
	slices.Sort(kinds)
	return slices.Compact(kinds)
}

// definitionChanged tells of the kinds, and of their applications once what their definition reads of them is there.
func (c *Cluster) definitionChanged(before, after *Definition) {
	if before != nil && after != nil && before.same(after) {
		return
	}
	var kinds []string
	for _, d := range []*Definition{before, after} {
		if d != nil && !slices.Contains(kinds, d.Kind) {
			kinds = append(kinds, d.Kind)
		}
	}
	for _, kind := range kinds {
		c.notify.Kind(kind)
		for _, n := range c.all() {
			n.definitionChanged(kind)
		}
	}
}

// Live asks the API server itself for an application and the definition of its kind, for whoever is about to do what
// cannot be undone. Either is an error if it is not there, and so is a kind that is not served.
func (c *Cluster) Live(ctx context.Context, r *Release) (*Release, *Definition, error) {
	known, ok := c.Definition(r.Kind)
	if !ok {
		return nil, nil, fmt.Errorf("the kind %s has no definition", r.Kind)
	}
	if known.Err != nil { // it may be two
		return nil, nil, fmt.Errorf("the kind %s is not served: %w", r.Kind, known.Err)
	}
	client, read := c.HelmReleases(r.Namespace), ReadRelease
	if r.AccountSet != nil {
		client, read = c.AccountSets(r.Namespace), ReadAccountSet
	}
	release, err := client.Get(ctx, r.Name, metav1.GetOptions{})
	if err != nil {
		return nil, nil, fmt.Errorf("read the %s %s: %w", r.Identity().Owner().Kind, r.Name, err)
	}
	definition, err := c.objects.Resource(DefinitionResource).Get(ctx, known.Name, metav1.GetOptions{})
	if err != nil {
		return nil, nil, fmt.Errorf("read the ApplicationDefinition %s: %w", known.Name, err)
	}
	return read(release), ReadDefinition(definition), nil
}

// HelmReleases asks the API server itself, with the identity of the caches, about the HelmReleases of a namespace.
func (c *Cluster) HelmReleases(namespace string) dynamic.ResourceInterface {
	return c.objects.Resource(ReleaseResource).Namespace(namespace)
}

// reporter logs why a watch fails, once per reason and at most every ten minutes, in words that quote no object.
func (c *Cluster) reporter(resource string, more ...any) func(error) {
	const again = 10 * time.Minute
	log := c.Log.With("resource", resource).With(more...)
	var mu sync.Mutex
	var last string
	var at time.Time
	return func(err error) {
		reason, fails := reasonOf(err)
		mu.Lock()
		defer mu.Unlock()
		if !fails || reason == last && time.Since(at) < again {
			return
		}
		last, at = reason, time.Now()
		log.Warn("cannot watch; retrying", "reason", reason)
	}
}

// reasonOf says in words that quote no object why a watch fails, and whether it does: one that merely ended does not.
func reasonOf(err error) (string, bool) {
	if apierrors.IsResourceExpired(err) || apierrors.IsGone(err) || apierrors.IsTooManyRequests(err) {
		return "", false
	}
	if apierrors.IsNotFound(err) {
		return "the resource is not served: its CRD is not installed", true
	}
	var status apierrors.APIStatus
	if errors.As(err, &status) && status.Status().Reason != "" {
		return string(status.Status().Reason), true
	}
	if errors.As(err, &status) {
		return fmt.Sprintf("status %d", status.Status().Code), true
	}
	return "the API server is unreachable, or its response is invalid", true
}
