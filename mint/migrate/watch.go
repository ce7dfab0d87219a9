package migrate

import (
	"context"
	"maps"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/client-go/dynamic/dynamicinformer"
	"k8s.io/client-go/tools/cache"

	"github.com/mintlog/mintlog/mint/accountsecret"
	"github.com/mintlog/mintlog/mint/informers"
)

// watch tells of the namespaces in which HelmReleases change, until ctx is done.
func (m *Migration) watch(ctx context.Context) (<-chan string, error) {
	informer := dynamicinformer.NewFilteredDynamicInformer(m.Objects, informers.ReleaseResource, metav1.NamespaceAll, 0, cache.Indexers{},
		func(o *metav1.ListOptions) { o.LabelSelector = accountsecret.KindLabel }).Informer()
	err := informer.SetTransform(func(o any) (any, error) {
		if u, ok := o.(*unstructured.Unstructured); ok { // no more than this is kept
			return &metav1.ObjectMeta{Namespace: u.GetNamespace(), Name: u.GetName(), ResourceVersion: u.GetResourceVersion()}, nil
		}
		return o, nil
	})
	if err != nil {
		return nil, err
	}
	changed := make(chan string)
	tell := func(o any) { // what is not read yet is kept by the informer
		if is, ok := o.(*metav1.ObjectMeta); ok {
			select {
			case changed <- is.Namespace:
			case <-ctx.Done():
			}
		}
	}
	_, err = informer.AddEventHandler(cache.ResourceEventHandlerFuncs{AddFunc: tell, UpdateFunc: func(_, now any) { tell(now) }, DeleteFunc: tell})
	go informer.RunWithContext(ctx)
	return changed, err
}

// next are the namespaces that have changed of those where something waits for that: none, if nothing does or ctx is done.
func (l leftOut) next(ctx context.Context, changed <-chan string) []string {
	waits := func(notes []Note) bool { return slices.ContainsFunc(notes, func(n Note) bool { return n.waits }) }
	if !slices.ContainsFunc(slices.Collect(maps.Values(l)), waits) {
		return nil
	}
	some := map[string]bool{}
	var gathered <-chan time.Time
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-gathered:
			return slices.Collect(maps.Keys(some))
		case namespace := <-changed:
			if !waits(l[namespace]) {
				continue
			}
			if some[namespace] = true; gathered == nil {
				gathered = time.After(time.Second)
			}
		}
	}
}
