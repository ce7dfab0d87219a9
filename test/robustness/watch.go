package main

import (
	"context"
	"slices"
	"sync"

	etcd "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/kubernetes/scheme"

	"github.com/mintlog/mintlog/store/event"
	"github.com/mintlog/mintlog/store/history"
	"github.com/mintlog/mintlog/store/ledger"
	"github.com/mintlog/mintlog/test/framework/sandbox"
)

// A watcher keeps each version of each account Secret. It watches etcd: who watches through a kube-apiserver that is killed misses
// what was there in between.
type watcher struct {
	mutex    sync.Mutex
	versions map[string][]Version // by the Secret's name
}

func watch(ctx context.Context, url string) (*watcher, error) {
	client, err := etcd.New(etcd.Config{Endpoints: []string{url}, Logger: zap.NewNop()})
	if err != nil {
		return nil, err
	}
	w := &watcher{versions: map[string][]Version{}}
	written := client.Watch(ctx, "/registry/secrets/"+sandbox.TenantAcme+"/", etcd.WithPrefix(), etcd.WithFilterDelete())
	go func() {
		defer client.Close()
		for answer := range written {
			for _, e := range answer.Events {
				w.add(e.Kv.Value)
			}
		}
	}()
	return w, nil
}

func (w *watcher) add(stored []byte) {
	object, _, err := scheme.Codecs.UniversalDeserializer().Decode(stored, nil, nil)
	secret, ok := object.(*corev1.Secret)
	if err != nil || !ok || secret.Labels[event.AccountLabel] != "true" {
		return
	}
	w.mutex.Lock()
	defer w.mutex.Unlock()
	w.versions[secret.Name] = append(w.versions[secret.Name], version(secret))
}

// forget lets go of the Secrets of an application that is over.
func (w *watcher) forget(r *Record) {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	for _, a := range r.Accounts {
		delete(w.versions, a.Credential+event.AccountSecretSuffix)
	}
}

func (w *watcher) of(secret string) []Version {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	return slices.Clone(w.versions[secret])
}

// version is what there is to check of a Secret. Of a ledger or a history that cannot be read nothing is there.
func version(secret *corev1.Secret) Version {
	v := Version{Stored: secret.Data[corev1.BasicAuthPasswordKey]}
	v.Ledger, _ = ledger.Parse(secret.Annotations[ledger.Annotation])
	v.History, _ = history.Parse(secret.Annotations[history.Annotation])
	return v
}
