package informers

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	authenticationv1 "k8s.io/api/authentication/v1"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/wait"

	"github.com/mintlog/mintlog/internal/namedaccess"
	"github.com/mintlog/mintlog/internal/watchprobe"
	"github.com/mintlog/mintlog/mint/accountsecret"
	"github.com/mintlog/mintlog/mint/enrolment"
)

// namedSecrets fills a namespace's mirror of Secrets from one watch per granted name.
type namedSecrets struct {
	exclusive bool // false in a namespace that is enrolled as a whole, which needs no such watches
	grant     atomic.Pointer[namedaccess.Grant]

	mu      sync.Mutex
	watches map[string]*namedWatch
}

type namedWatch struct {
	*mirror[corev1.Secret]
	stop context.CancelFunc
	// joining is true until a name that was added to a served namespace has synced. The authorizer can see a Role later
	// than mintlog does, and that denial must not affect the other accounts.
	joining bool
}

// NamedAccess returns the Secrets that are granted by name in a namespace. It is only for mintlog's own commands.
func (c *Cluster) NamedAccess(namespace string) namedaccess.Grant {
	if n := c.namespace(namespace); n != nil {
		return *n.named.grant.Load()
	}
	return namedaccess.Grant{}
}

func (c *Cluster) namedRole() string {
	if c.Enrolment == enrolment.AccountsRole {
		return namedaccess.AccountsRole
	}
	return namedaccess.MintRole
}

// isNamedBinding reports whether a RoleBinding is one of the two that enroll this component by name.
func (c *Cluster) isNamedBinding(b *rbacv1.RoleBinding) bool {
	return b.RoleRef.Name == b.Name &&
		(b.RoleRef.Kind == "ClusterRole" && b.Name == namedaccess.ClusterRole || b.RoleRef.Kind == "Role" && b.Name == c.namedRole())
}

// enrolledAs reports in which ways a namespace is enrolled.
func (c *Cluster) enrolledAs(namespace string) (whole, byName bool) {
	bindings := c.enrolments.list(namespace)
	protected := c.serviceAccount == nil || slices.ContainsFunc(bindings, func(b *rbacv1.RoleBinding) bool {
		return namedaccess.Protects(b, *c.serviceAccount)
	})
	all := len(bindings)
	named := all - len(slices.DeleteFunc(bindings, c.isNamedBinding))
	return all > named, named == 2 && protected
}

// identify finds this component's ServiceAccount, and retries until kube-apiserver responds. It returns nil for any other
// kind of user, which can run only without the admission policies.
func (c *Cluster) identify(ctx context.Context) (serviceAccount *types.NamespacedName) {
	report := c.reporter("SelfSubjectReviews")
	_ = wait.PollUntilContextCancel(ctx, time.Second, true, func(ctx context.Context) (bool, error) {
		ctx, cancel := context.WithTimeout(ctx, listTimeout)
		defer cancel()
		review, err := c.client.AuthenticationV1().SelfSubjectReviews().Create(ctx, &authenticationv1.SelfSubjectReview{}, metav1.CreateOptions{})
		if err != nil {
			report(err)
			serviceAccount = &types.NamespacedName{} // if RBAC denies the review, whole enrollments are still served
			return apierrors.IsForbidden(err), nil
		}
		serviceAccount = nil
		if qualified, ok := strings.CutPrefix(review.Status.UserInfo.Username, "system:serviceaccount:"); ok {
			namespace, name, _ := strings.Cut(qualified, ":")
			serviceAccount = &types.NamespacedName{Namespace: namespace, Name: name}
		}
		return true, nil
	})
	return serviceAccount
}

// newNamedRoleMirror watches the Roles themselves, because kube-apiserver does not end a watch whose permission is removed.
func (c *Cluster) newNamedRoleMirror() *mirror[rbacv1.Role] {
	refresh := func(namespaces ...*namespace) {
		for _, n := range namespaces {
			if n != nil {
				n.syncNames(nil)
			}
		}
	}
	roles := newMirror(func(object any) *rbacv1.Role {
		role := object.(*rbacv1.Role)
		return &rbacv1.Role{ObjectMeta: metav1.ObjectMeta{Namespace: role.Namespace}, Rules: role.Rules}
	}, func(before, after *rbacv1.Role) {
		c.enrolling.Lock()
		defer c.enrolling.Unlock()
		refresh(c.namespace(cmp.Or(after, before).Namespace))
	})
	roles.entered = func() {
		c.enrolling.Lock()
		defer c.enrolling.Unlock()
		if roles.is(synced) && !c.namedRolesListed.Swap(true) {
			refresh(c.all()...)
		}
	}
	return roles
}

func (c *Cluster) grantedNames(namespace string) []string {
	role := c.namedRoles.get(namespace, c.namedRole())
	if _, byName := c.enrolledAs(namespace); role == nil || !byName {
		return nil
	}
	names, _ := namedaccess.Granted(role.Rules, "watch")
	names = slices.DeleteFunc(names, func(name string) bool {
		_, _, ok := accountsecret.Split(name)
		return !ok
	})
	return names[:min(len(names), namedaccess.Limit)] // a namespace admin can edit the Role
}

// syncNames starts and stops watches to match the Role. If previous is set, it watched all Secrets of the namespace until
// now, and its cache is served while the new watches list. The caller holds Cluster.enrolling.
func (n *namespace) syncNames(previous *namespace) {
	names := n.cluster.grantedNames(n.name)
	if !n.named.exclusive {
		n.named.grant.Store(&namedaccess.Grant{Secrets: names})
		return
	}
	n.named.mu.Lock()
	defer n.named.mu.Unlock()
	for name, w := range n.named.watches {
		if _, granted := slices.BinarySearch(names, name); !granted {
			w.stop()
			delete(n.named.watches, name)
			n.secrets.set(&metav1.ObjectMeta{Namespace: n.name, Name: name}, nil)
		}
	}
	for _, name := range names {
		if n.named.watches[name] == nil {
			n.named.watches[name] = n.watchName(name, previous)
		}
	}
	n.publishNames()
}

func (n *namespace) watchName(name string, previous *namespace) *namedWatch {
	ctx, stop := context.WithCancel(n.live)
	excludeFromGCHeadroom(ctx)
	key := &metav1.ObjectMeta{Namespace: n.name, Name: name}
	w := &namedWatch{stop: stop, joining: n.ready.Load()}
	whileGranted := func(update func()) {
		n.named.mu.Lock()
		defer n.named.mu.Unlock()
		if ctx.Err() == nil {
			update()
		}
	}
	w.mirror = newMirror(keepAccountSecret, func(_, after *corev1.Secret) { whileGranted(func() { n.secrets.set(key, after) }) })
	if previous != nil {
		secret := previous.secrets.get(n.name, name)
		put(w.objects, key, secret)
		n.secrets.set(key, secret)
		w.enter(synced)
	}
	w.entered = func() { whileGranted(n.publishNames) }
	target := watchprobe.Target{Resource: secretResource, Namespace: n.name, LabelSelector: accountsecret.Label + "=true", FieldSelector: byName(name)}
	w.start(ctx, n.cluster, source{target: target, singleSecret: true}, n.report)
	return w
}

// publishNames derives the grant and the state of the namespace from the watches. The caller holds namedSecrets.mu.
func (n *namespace) publishNames() {
	grant := &namedaccess.Grant{Exclusive: true}
	denied, waiting := !n.cluster.namedRolesListed.Load(), false
	for name, w := range n.named.watches {
		if w.joining = w.joining && !w.is(synced); !w.joining {
			grant.Secrets = append(grant.Secrets, name)
			denied, waiting = denied || w.is(forbidden), waiting || w.is(pending)
		}
	}
	slices.Sort(grant.Secrets)
	if before := n.named.grant.Swap(grant); !slices.Equal(before.Secrets, grant.Secrets) {
		n.cluster.accountSets.replay(n.name)
	}
	if denied {
		n.secrets.enter(forbidden)
	} else if !waiting {
		n.secrets.enter(synced)
	}
}
