package main

import (
	"context"
	"fmt"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/mintlog/mintlog/test/framework/sandbox"
)

// plainRequests times a read, a patch and another read of an ordinary Secret at each interval, until stop is closed. An
// attribution needs the same three requests, so this is the delay that kube-apiserver causes without mintlog in the path.
func (b *bencher) plainRequests(ctx context.Context, interval time.Duration, stop <-chan struct{}) ([]time.Duration, error) {
	const name = "bench-requests"
	secrets := b.admin.CoreV1().Secrets(sandbox.TenantAcme)
	if _, err := secrets.Create(ctx, &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Name: name}}, metav1.CreateOptions{}); err != nil {
		return nil, err
	}
	round := func(n int) error {
		if _, err := secrets.Get(ctx, name, metav1.GetOptions{}); err != nil {
			return err
		}
		patch := fmt.Appendf(nil, `{"metadata":{"annotations":{"round":"%d"}}}`, n)
		if _, err := secrets.Patch(ctx, name, types.MergePatchType, patch, metav1.PatchOptions{}); err != nil {
			return err
		}
		_, err := secrets.Get(ctx, name, metav1.GetOptions{})
		return err
	}
	var rounds errgroup.Group
	var mutex sync.Mutex
	var durations []time.Duration
	for n, ticks := 0, time.Tick(interval); ; n++ {
		rounds.Go(func() error {
			took, err := timed(func() error { return round(n) })
			mutex.Lock()
			defer mutex.Unlock()
			durations = append(durations, took)
			return err
		})
		select {
		case <-stop:
			err := rounds.Wait()
			return durations, err
		case <-ticks:
		}
	}
}
