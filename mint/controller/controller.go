// Package controller gives each declared account its account Secret, and takes it away with the account, as applications
// come, change and go. Nobody is locked out by it: what ran before its kind had a block is left for a mint by name.
//
// It decides by what the informers have. Where that is behind, the API server refuses what is written upon it, and the
// application is looked at again.
//
// The controller has neither bind nor escalate, so kube-apiserver checks each Role that it creates. That makes seeding
// slower but limits a compromised controller.
//
// An AccountSet's logins are recorded in a ConfigMap that has no owner, because the engine keeps their passwords after the
// Secrets are deleted. It is read live and patched by key, so no stale write undoes another.
package controller

import (
	"cmp"
	"context"
	"errors"
	"io"
	"log/slog"
	"strings"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/kubernetes"
	typedcorev1 "k8s.io/client-go/kubernetes/typed/core/v1"
	eventrecord "k8s.io/client-go/tools/record"
	"k8s.io/client-go/util/workqueue"

	"github.com/mintlog/mintlog/mint/accountsecret"
	"github.com/mintlog/mintlog/mint/definition"
	"github.com/mintlog/mintlog/mint/enrolment"
	"github.com/mintlog/mintlog/mint/informers"
	"github.com/mintlog/mintlog/store/ledger"
)

const (
	// DefaultWorkers is for waiting: before kube-apiserver takes a Role or RoleBinding it reads all that could allow it,
	// and waits up to 100 ms for etcd's word that what it reads is the newest.
	DefaultWorkers = 64
	// DefaultRemovalDelay outlasts whoever edits an application's values in two steps.
	DefaultRemovalDelay = 5 * time.Minute

	// What fails is tried again after firstRetry, doubling up to lastRetry.
	firstRetry = 200 * time.Millisecond
	lastRetry  = 5 * time.Minute
	// longest is how long one look at an application may take, and seedingTime the part of it in which new accounts are
	// seeded: a format's webhook that hangs leaves time for those who have a password already.
	longest     = time.Minute
	seedingTime = longest / 2
	// gathering is how long changes of Secrets and grants are gathered before the application is looked at: most of them
	// are our own.
	gathering = 500 * time.Millisecond
)

// Options are what a controller needs.
type Options struct {
	// Cluster is run by the caller, after New, and keeps grants. Its identity may also patch HelmReleases.
	Cluster *informers.Cluster
	// Client may, in enrolled namespaces, get, create, patch and delete Secrets, create, update and delete Roles and
	// RoleBindings and create and patch Events, and in Namespace get, create and update ConfigMaps.
	Client kubernetes.Interface
	// Namespace is mintlog's own: it holds the record of kinds and the projector's service account.
	Namespace string
	Webhooks  definition.Webhooks // asks the webhooks of definitions
	Projector string              // the name of that service account; default "projector"
	Workers   int                 // applications in work at once
	// RemovalDelay is how long an account must have been undeclared before its Secret is deleted.
	RemovalDelay time.Duration
	// Limits are how many account Secrets there may be before no more are seeded.
	Limits accountsecret.Limits

	Random     io.Reader // cryptographically secure
	Log        *slog.Logger
	Registerer prometheus.Registerer
}

// A Controller is the accounts role.
type Controller struct {
	Options
	metrics     *metrics
	broadcaster eventrecord.EventBroadcaster
	events      eventrecord.EventRecorder
	queue       workqueue.TypedRateLimitingInterface[any]
	firstSeen   sync.Map // by kind, when its block was: a time.Time
	asking      sync.Map // by kind, the places of workers that may be waiting for its webhooks: a *semaphore.Weighted
	memories    sync.Map // by application: a *memory
	announced   sync.Map // by operationsKey, the ID of the newest ledger entry that has its Event
	unused      sync.Map // by name, the account Secrets that were deleted without a usable password

	warnOfOlderRBAC sync.Once
}

// A memory is what is remembered of an application while the process lives. One worker has it at a time.
type memory struct {
	problems   []problem               // that were told of
	undeclared map[types.UID]time.Time // since when the accounts of these Secrets are not declared any more
	displaced  types.UID               // the object of the same name that was told of the conflict
}

// What stands in the queue to be looked at.
type (
	applicationKey types.NamespacedName // its HelmRelease's
	operationsKey  types.NamespacedName // of an account Secret with new ones
	kindKey        string               // "" is all kinds
)

// New prepares the controller and asks the cluster to tell it of changes.
func New(o Options) *Controller {
	o.Workers, o.Projector = cmp.Or(o.Workers, DefaultWorkers), cmp.Or(o.Projector, "projector")
	o.RemovalDelay = cmp.Or(o.RemovalDelay, DefaultRemovalDelay)
	o.Limits = cmp.Or(o.Limits, accountsecret.DefaultLimits)
	broadcaster := eventrecord.NewBroadcaster()
	c := &Controller{
		Options: o, metrics: newMetrics(o.Registerer),
		broadcaster: broadcaster, events: broadcaster.NewRecorder(runtime.NewScheme(), corev1.EventSource{Component: eventSource}),
		queue: workqueue.NewTypedRateLimitingQueue(workqueue.NewTypedItemExponentialFailureRateLimiter[any](firstRetry, lastRetry)),
	}
	o.Cluster.Notify(informers.Notify{
		Release: func(name types.NamespacedName) { c.queue.Add(applicationKey(name)) }, Secret: c.secretChanged, Grant: c.grantChanged, Kind: c.kindChanged,
	})
	return c
}

func (c *Controller) secretChanged(before, after *corev1.Secret) {
	secret := cmp.Or(after, before)
	release, _, ok := accountsecret.Split(secret.Name)
	if !ok {
		return
	}
	c.noteDeletion(before, after)
	c.queue.AddAfter(applicationKey{Namespace: secret.Namespace, Name: release}, gathering)
	if after == nil || before == nil || before.Annotations[ledger.Annotation] != after.Annotations[ledger.Annotation] {
		c.queue.Add(operationsKey{Namespace: secret.Namespace, Name: secret.Name})
	}
}

func (c *Controller) grantChanged(name types.NamespacedName) {
	c.queue.AddAfter(applicationKey{Namespace: name.Namespace, Name: strings.TrimPrefix(name.Name, enrolment.GrantPrefix)}, gathering)
}

func (c *Controller) kindChanged(kind string) {
	if d, ok := c.Cluster.Definition(kind); ok && d.Err != nil {
		c.Log.Warn("the credentials of a kind are not served", "kind", kind, "definition", d.Name, "error", d.Err)
	}
	c.queue.Add(kindKey(kind))
}

// Run keeps accounts and Secrets in step until ctx is done. What is being written then is finished first.
func (c *Controller) Run(ctx context.Context) error {
	c.broadcaster.StartRecordingToSink(&typedcorev1.EventSinkImpl{Interface: c.Client.CoreV1().Events("")})
	defer c.broadcaster.Shutdown()
	c.queue.Add(kindKey("")) // a block may have gone while nobody looked
	if err := c.Cluster.WaitForSync(ctx); err != nil && ctx.Err() == nil {
		return err
	}
	var workers sync.WaitGroup
	for range c.Workers {
		workers.Go(func() {
			for c.next(ctx) {
			}
		})
	}
	<-ctx.Done()
	c.queue.ShutDown()
	workers.Wait()
	return nil
}

// next looks at what is next in the queue, and reports whether more may come.
func (c *Controller) next(ctx context.Context) bool {
	key, quit := c.queue.Get()
	if quit {
		return false
	}
	defer c.queue.Done(key)
	if ctx.Err() != nil {
		return true
	}
	began := time.Now()
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), longest) // what was begun is finished
	defer cancel()
	err := c.look(ctx, key)
	c.metrics.duration.Observe(time.Since(began).Seconds())
	c.metrics.reconciled(key, result(err))
	if err == nil {
		c.queue.Forget(key)
		return true
	}
	if result(err) == "error" {
		c.Log.Warn("reconciliation failed; retrying", "object", key, "error", err)
	}
	c.queue.AddRateLimited(key)
	return true
}

func (c *Controller) look(ctx context.Context, key any) error {
	switch key := key.(type) {
	case kindKey:
		return c.reconcileKinds(ctx, string(key))
	case operationsKey:
		return c.tellOfOperations(ctx, key)
	default:
		return c.reconcile(ctx, types.NamespacedName(key.(applicationKey)))
	}
}

// errNotYet is returned for what will come right by itself, and is no fault.
var errNotYet = errors.New("not yet")

// A reportedError is that of a source or a format: an Event tells of it already.
type reportedError struct{ error }

// result is what a look comes to: one whose errors are all expected needs no words in the log.
func result(err error) string {
	if joined, ok := err.(interface{ Unwrap() []error }); ok {
		all := "ok"
		for _, one := range joined.Unwrap() {
			if all = result(one); all == "error" {
				break
			}
		}
		return all
	}
	switch reported := (reportedError{}); {
	case err == nil:
		return "ok"
	case errors.Is(err, errNotYet):
		return "waiting"
	case errors.As(err, &reported):
		return "reported"
	}
	return "error"
}
