// Package applier sets the stored passwords of one AccountSet in a database that has no operator.
//
// A watch only says when to act. Each attempt takes a lock in the database, then reads the account Secret from kube-apiserver, and
// sets its password in the session that holds the lock. Passwords are therefore set in the order in which they were read, however
// many appliers run, stall or restart. An applier keeps nothing that a restart would miss.
package applier

import (
	"context"
	"fmt"
	"log/slog"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/tools/cache"
	"k8s.io/client-go/util/workqueue"

	"github.com/mintlog/mintlog/cmd/internal/database"
	"github.com/mintlog/mintlog/internal/accountset"
	"github.com/mintlog/mintlog/internal/consumer"
	"github.com/mintlog/mintlog/store/event"
)

const (
	firstRetry = 50 * time.Millisecond
	lastRetry  = 5 * time.Second
)

// Options configure Run.
type Options struct {
	Client  kubernetes.Interface
	Objects dynamic.Interface
	Log     *slog.Logger

	Namespace, AccountSet string
	Accounts              []string // each one's part of its credential's name
	LoginSecret           string
	Server                database.Server // without TLS
	TLSMode, TLSName      string
	CheckInterval         time.Duration
}

type applier struct {
	Options
	setter   *database.Setter // nil until the login is read
	openedAt time.Time
	// repairs has the last repair of each account, so that it is reported even if the first write of the status fails.
	repairs map[string]accountset.Password
	// missing has the ID of each account's password that the server has stopped showing, until it is set again.
	missing map[string]string
}

// Run applies passwords until ctx ends. It retries every error.
func Run(ctx context.Context, options Options) error {
	a := &applier{Options: options, repairs: map[string]accountset.Password{}, missing: map[string]string{}}
	defer a.disconnect()
	queue := workqueue.NewTypedRateLimitingQueue(workqueue.NewTypedItemExponentialFailureRateLimiter[string](firstRetry, lastRetry))
	context.AfterFunc(ctx, queue.ShutDown)
	var watches sync.WaitGroup
	defer watches.Wait()
	for _, account := range a.Accounts {
		queue.Add(account)
		watches.Go(func() { a.watch(ctx, account, func() { queue.Add(account) }) })
	}
	lastErrors := map[string]string{}
	for {
		account, _ := queue.Get()
		if ctx.Err() != nil {
			return nil
		}
		if err := a.reconcile(ctx, account); err == nil {
			delete(lastErrors, account)
			queue.Forget(account)
			queue.AddAfter(account, a.CheckInterval)
		} else {
			if ctx.Err() == nil && err.Error() != lastErrors[account] {
				a.Log.Warn("the attempt failed, and is repeated", "credential", a.credential(account), "error", err)
			}
			lastErrors[account] = err.Error()
			queue.AddRateLimited(account)
		}
		queue.Done(account)
	}
}

func (a *applier) credential(account string) string { return a.AccountSet + "." + account }

func (a *applier) secretName(account string) string {
	return a.credential(account) + event.AccountSecretSuffix
}

// watch calls changed for each new password. The projector's writes of the history change none.
func (a *applier) watch(ctx context.Context, account string, changed func()) {
	byName := fields.OneTermEqualSelector(metav1.ObjectNameField, a.secretName(account))
	_, informer := cache.NewInformerWithOptions(cache.InformerOptions{
		ListerWatcher: cache.NewListWatchFromClient(a.Client.CoreV1().RESTClient(), "secrets", a.Namespace, byName),
		ObjectType:    &corev1.Secret{},
		Handler: cache.ResourceEventHandlerFuncs{
			AddFunc: func(any) { changed() },
			UpdateFunc: func(before, after any) {
				if readPassword(before.(*corev1.Secret)) != readPassword(after.(*corev1.Secret)) {
					changed()
				}
			},
		},
	})
	informer.RunWithContext(ctx)
}

// lock keeps the session for the next mint, but logs in again once per interval. That follows a failover, and shows a login
// that has stopped working before a revoke needs it.
func (a *applier) lock(ctx context.Context) error {
	if time.Since(a.openedAt) >= a.CheckInterval {
		a.disconnect()
	}
	if a.setter == nil {
		setter, err := a.newSetter(ctx)
		if err != nil {
			return err
		}
		a.setter, a.openedAt = setter, time.Now()
	}
	return a.setter.Lock(ctx)
}

// newSetter reads the login each time, so that it and the CA can be replaced without a restart.
func (a *applier) newSetter(ctx context.Context) (*database.Setter, error) {
	secret, err := a.Client.CoreV1().Secrets(a.Namespace).Get(ctx, a.LoginSecret, metav1.GetOptions{})
	if err != nil {
		return nil, fmt.Errorf("reading the applier's login: %w", err)
	}
	setter := &database.Setter{Server: a.Server, Login: consumer.Data(secret.Data).Login()}
	if setter.Login.Username == "" || setter.Login.Password == "" {
		return nil, fmt.Errorf("secret/%s must have the keys username and password", a.LoginSecret)
	}
	if setter.Server.TLS, err = database.TLSConfig(a.TLSMode, a.TLSName, secret.Data[database.CAKey]); err != nil {
		return nil, fmt.Errorf("the key %s of secret/%s: %w", database.CAKey, a.LoginSecret, err)
	}
	return setter, nil
}

func (a *applier) disconnect() {
	if a.setter != nil {
		a.setter.Close()
	}
	a.setter = nil
}
