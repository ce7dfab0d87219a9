package kms

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/dynamic/dynamicinformer"
	"k8s.io/client-go/kubernetes"
	typedcorev1 "k8s.io/client-go/kubernetes/typed/core/v1"
	"k8s.io/client-go/tools/cache"
	"k8s.io/client-go/tools/record"
	"k8s.io/client-go/util/workqueue"

	"github.com/mintlog/mintlog/mint/kms/wire"
)

const (
	workers     = 2 // of each KMS, so that one that hangs holds up nobody else
	lookTimeout = 30 * time.Second
	firstRetry  = 5 * time.Second
)

// DefaultServiceAccount is the operator's, where nothing else is said.
const DefaultServiceAccount = "mintlog:kms"

// Options say what the operator serves, and as whom.
type Options struct {
	Client  kubernetes.Interface // may use Secrets where that is granted, and write Events
	Objects dynamic.Interface    // may read KMSSecrets and write their status

	Host           string   // the KMS of KMSSecrets that name none
	AllowedHosts   []string // those that they may name, beside Host
	Scope          string   // a namespace's own path in the KMS; "{namespace}" stands for its name
	ServiceAccount string   // the operator's own, NAMESPACE:NAME, for its messages

	// AllowedPaths are the paths that a namespace may read in addition to Scope; the key "*" is every namespace. A path may
	// contain "{namespace}" and includes the paths below it, except "/", which is the root alone.
	AllowedPaths map[string][]string
	// RequireTLS refuses KMSSecrets whose credentials hold no certificates.
	RequireTLS bool

	Log        *slog.Logger
	Registerer prometheus.Registerer
}

// An Operator keeps the targets of all KMSSecrets in step.
type Operator struct {
	Options
	informer cache.SharedIndexInformer
	hosts    map[string]*host // by address; that of "" has the KMSSecrets that name another
	recorder record.EventRecorder
	metrics  metrics
	inStep   sync.Map // when each KMSSecret was last found in step, by key
}

// A host is one KMS, with the KMSSecrets that wait for it.
type host struct {
	address string
	queue   workqueue.TypedDelayingInterface[string]
	backoff workqueue.TypedRateLimiter[string]
	named   chan struct{} // held by the one connection that has a name
}

// New prepares an operator.
func New(o Options) (*Operator, error) {
	if err := CheckScope(o.Scope); err != nil {
		return nil, fmt.Errorf("the scope %q: %w", o.Scope, err)
	}
	for namespace, paths := range o.AllowedPaths {
		for _, path := range paths {
			if err := CheckAllowedPath(namespace, path); err != nil {
				return nil, fmt.Errorf("the allowed path %q of %q: %w", path, namespace, err)
			}
		}
	}
	op := &Operator{Options: o, hosts: map[string]*host{"": newHost("")}}
	for _, written := range append(slices.Clone(o.AllowedHosts), o.Host) {
		if written == "" {
			continue
		}
		address, err := wire.Address(written)
		if err != nil {
			return nil, fmt.Errorf("the KMS %q: %w", written, err)
		}
		if op.hosts[address] == nil {
			op.hosts[address] = newHost(address)
		}
	}
	op.informer = dynamicinformer.NewFilteredDynamicInformer(o.Objects, Resource, metav1.NamespaceAll, 0, cache.Indexers{}, nil).Informer()
	_, err := op.informer.AddEventHandler(cache.ResourceEventHandlerFuncs{
		AddFunc:    func(object any) { op.enqueue(object.(*KMSSecret)) },
		UpdateFunc: func(before, after any) { op.changed(before.(*KMSSecret), after.(*KMSSecret)) },
	})
	unseen := func(_ context.Context, _ *cache.Reflector, err error) {
		o.Log.Warn("cannot watch KMSSecrets; retrying", "reason", apierrors.ReasonForError(err))
	}
	op.register()
	return op, errors.Join(err, op.informer.SetTransform(transform), op.informer.SetWatchErrorHandlerWithContext(unseen))
}

func newHost(address string) *host {
	return &host{
		address: address, named: make(chan struct{}, 1),
		queue:   workqueue.NewTypedDelayingQueue[string](),
		backoff: workqueue.NewTypedItemExponentialFailureRateLimiter[string](firstRetry, 24*time.Hour),
	}
}

// transform is what the cache keeps.
func transform(object any) (any, error) {
	u, ok := object.(*unstructured.Unstructured)
	if !ok {
		return object, nil // seen before
	}
	k, _ := Read(u) // an error here would keep all others out; one that another CRD let in fails by itself
	return k, nil
}

// Run works until ctx is done.
func (o *Operator) Run(ctx context.Context) error {
	broadcaster := record.NewBroadcaster()
	defer broadcaster.Shutdown()
	broadcaster.StartRecordingToSink(&typedcorev1.EventSinkImpl{Interface: o.Client.CoreV1().Events("")})
	o.recorder = broadcaster.NewRecorder(runtime.NewScheme(), corev1.EventSource{Component: FieldManager})
	var running sync.WaitGroup
	running.Go(func() { o.informer.RunWithContext(ctx) })
	for _, h := range o.hosts {
		for range workers {
			running.Go(func() {
				for o.next(ctx, h) {
				}
			})
		}
	}
	<-ctx.Done()
	for _, h := range o.hosts {
		h.queue.ShutDown()
	}
	running.Wait()
	return nil
}

// host is the KMS that a KMSSecret names.
func (o *Operator) host(k *KMSSecret) *host {
	address, err := wire.Address(cmp.Or(k.Spec.HostAPI, o.Host))
	if h := o.hosts[address]; err == nil && h != nil {
		return h
	}
	return o.hosts[""]
}

func (o *Operator) enqueue(k *KMSSecret) {
	h := o.host(k)
	h.backoff.Forget(k.key())
	h.queue.Add(k.key())
}

// changed has a KMSSecret looked at when somebody else than the operator changed it.
func (o *Operator) changed(before, after *KMSSecret) {
	if before.UID != after.UID || before.Generation != after.Generation || before.Annotations[RefreshAnnotation] != after.Annotations[RefreshAnnotation] {
		o.enqueue(after)
	}
}

// next looks at the next KMSSecret of a KMS, and says when to look again. It reports whether there is more to come.
func (o *Operator) next(ctx context.Context, h *host) bool {
	key, end := h.queue.Get()
	if end {
		return false
	}
	defer h.queue.Done(key)
	object, found, _ := o.informer.GetStore().GetByKey(key)
	if !found || object.(*KMSSecret).DeletionTimestamp != nil || o.host(object.(*KMSSecret)) != h {
		o.inStep.Delete(key)
		h.backoff.Forget(key)
		return true
	}
	k := object.(*KMSSecret)
	if err := o.look(ctx, k, h); err != nil {
		h.queue.AddAfter(key, min(h.backoff.When(key), k.interval()))
		return true
	}
	o.inStep.Store(key, time.Now())
	h.backoff.Forget(key)
	h.queue.AddAfter(key, time.Duration(float64(k.interval())*(0.9+0.2*rand.Float64())))
	return true
}

// look brings one KMSSecret in step and says in its status how that went.
func (o *Operator) look(ctx context.Context, k *KMSSecret, h *host) error {
	limited, cancel := context.WithTimeout(ctx, lookTimeout)
	defer cancel()
	r, err := o.reconcile(limited, k, h)
	if ctx.Err() != nil {
		return err
	}
	log := o.Log.With("kmssecret", k.key())
	var p *problem
	if err != nil && !errors.As(err, &p) {
		log.Warn("cannot reconcile a KMSSecret; retrying", "error", err)
		return err
	}
	if reported := o.report(ctx, k, r, p); reported != nil {
		log.Warn("cannot write the status of a KMSSecret; retrying", "error", reported)
		return reported
	}
	return err
}
