package serve

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/google/uuid"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/leaderelection"
	"k8s.io/client-go/tools/leaderelection/resourcelock"
)

// accountsLease is the Lease that replicas of the accounts role agree by. The first replica creates it if the
// chart's copy was not applied, as under Argo CD.
const accountsLease = "mintlog-accounts"

// The times of kube-controller-manager. The retry period is shorter, so that another replica begins at once after one
// that gave the lease up.
const (
	leaseDuration = 15 * time.Second
	renewDeadline = 10 * time.Second
	retryPeriod   = time.Second
)

// errLeaseLost ends a process whose part may not go on. Started again it waits for its turn.
var errLeaseLost = errors.New("lost the leader election Lease")

// elected runs a part while this process holds the Lease. When ctx is done the part drains first, and then the lease is
// given up. A replica that was frozen may write for a moment beside its successor: every write names the uid or the
// resourceVersion that it is meant for, or creates what must not be there.
func elected(p runtime, namespace string, c *rest.Config, run part) (part, error) {
	c = rest.CopyConfig(c)
	c.Timeout = max(p.leader.deadline/2, time.Second) // one request that hangs is not the end of the term
	client, err := kubernetes.NewForConfig(c)
	if err != nil {
		return nil, fmt.Errorf("build the client for the lease: %w", err)
	}
	host, err := os.Hostname()
	if err != nil {
		return nil, fmt.Errorf("name this replica: %w", err)
	}
	isLeader := promauto.With(p.Registry).NewGauge(prometheus.GaugeOpts{Name: "mintlog_accounts_leader", Help: "1 while this replica of the accounts controller is the leader."})
	lock := &resourcelock.LeaseLock{
		LeaseMeta: metav1.ObjectMeta{Namespace: namespace, Name: accountsLease}, Client: client.CoordinationV1(),
		LockConfig: resourcelock.ResourceLockConfig{Identity: host + "-" + uuid.NewString()},
	}
	return func(ctx context.Context) error {
		return elect(ctx, lock, p.leader, func(term context.Context) error {
			p.Log.Info("became the leader", "lease", accountsLease)
			isLeader.Set(1)
			defer isLeader.Set(0)
			return run(term)
		})
	}, nil
}

// A reportingLock reports when it may not create the Lease. client-go would retry forever while the pod looks healthy.
type reportingLock struct {
	resourcelock.Interface
	denied chan<- error
}

func (l reportingLock) Create(ctx context.Context, record resourcelock.LeaderElectionRecord) error {
	err := l.Interface.Create(ctx, record)
	if apierrors.IsForbidden(err) {
		select {
		case l.denied <- err:
		default:
		}
	}
	return err
}

// elect runs a part when it is this replica's turn, and returns what it returns, or errLeaseLost.
func elect(ctx context.Context, lock resourcelock.Interface, timing leaderFlags, run part) error {
	denied := make(chan error, 1)
	terms := make(chan context.Context, 1)
	elector, err := leaderelection.NewLeaderElector(leaderelection.LeaderElectionConfig{
		Lock: reportingLock{lock, denied}, Name: lock.Describe(), ReleaseOnCancel: true,
		LeaseDuration: timing.duration, RenewDeadline: timing.deadline, RetryPeriod: timing.retry,
		Callbacks: leaderelection.LeaderCallbacks{
			OnStartedLeading: func(term context.Context) { terms <- term },
			OnStoppedLeading: func() {},
		},
	})
	if err != nil {
		return fmt.Errorf("start leader election: %w", err)
	}
	electing, giveUp := context.WithCancel(context.WithoutCancel(ctx))
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		elector.Run(electing)
	}()
	defer func() { giveUp(); <-ended }()
	select {
	case <-ctx.Done():
		return nil
	case err := <-denied:
		return fmt.Errorf("the Lease %s does not exist: create it, or allow this ServiceAccount to create leases: %w", lock.Describe(), err)
	case term := <-terms:
		working, stop := context.WithCancel(ctx)
		defer stop()
		context.AfterFunc(term, stop)
		err := run(working)
		if term.Err() != nil {
			err = errors.Join(errLeaseLost, err)
		}
		return err
	}
}
