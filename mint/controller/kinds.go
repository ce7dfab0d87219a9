package controller

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// KindsRecord is the ConfigMap that remembers when the block of each kind was first seen, as RFC 3339.
const KindsRecord = "mintlog-kinds"

// reconcileKinds brings the record in step with the definition of one kind, or with all where none is named.
func (c *Controller) reconcileKinds(ctx context.Context, kind string) error {
	client := c.Client.CoreV1().ConfigMaps(c.Namespace)
	stored, err := client.Get(ctx, KindsRecord, metav1.GetOptions{})
	missing := apierrors.IsNotFound(err)
	if err != nil && !missing {
		return fmt.Errorf("read the ConfigMap %s: %w", KindsRecord, err)
	}
	if missing {
		stored = &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Name: KindsRecord}}
	}
	next := stored.DeepCopy()
	if next.Data == nil {
		next.Data = map[string]string{}
	}
	kinds := []string{kind}
	if kind == "" {
		kinds = slices.AppendSeq(c.Cluster.Kinds(), maps.Keys(stored.Data))
	}
	for _, one := range kinds {
		if err := c.see(ctx, one, next.Data); err != nil {
			return err
		}
	}
	if !maps.Equal(stored.Data, next.Data) {
		if missing {
			_, err = client.Create(ctx, next, metav1.CreateOptions{})
		} else {
			_, err = client.Update(ctx, next, metav1.UpdateOptions{})
		}
		if err != nil {
			return fmt.Errorf("record when kinds were first seen: %w", raced(err))
		}
		c.metrics.wrote("configmap", "write")
	}
	for _, one := range kinds {
		if at, err := time.Parse(time.RFC3339, next.Data[one]); err == nil {
			c.firstSeen.Store(one, at)
		} else {
			c.firstSeen.Delete(one)
		}
	}
	return nil
}

// see records when a block is seen for the first time, and forgets a kind whose block has gone: with the next one
// everything begins anew. A block that is not served has not been seen, and if it was served before, has not gone: an
// Event says what is wrong with it. A time that cannot be read is written anew: that counts more applications as older,
// and seeds fewer.
func (c *Controller) see(ctx context.Context, kind string, record map[string]string) error {
	d, ok := c.Cluster.Definition(kind)
	if !ok || !d.HasBlock {
		delete(record, kind)
		return nil
	}
	if d.Err != nil {
		c.tellOfDefinition(d)
	}
	if _, err := time.Parse(time.RFC3339, record[kind]); err == nil || d.Err != nil {
		return nil
	}
	now, err := c.serverTime(ctx)
	if err != nil {
		return err
	}
	record[kind] = now.Format(time.RFC3339)
	c.Log.Info("serving a new kind", "kind", kind, "definition", d.Name)
	return nil
}

// serverTime is the API server's clock in whole seconds, by which creation timestamps go: another machine's clock that
// is behind would make applications look younger than they are.
func (c *Controller) serverTime(ctx context.Context) (time.Time, error) {
	probe := &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{GenerateName: KindsRecord + "-clock-"}}
	answer, err := c.Client.CoreV1().ConfigMaps(c.Namespace).Create(ctx, probe, metav1.CreateOptions{DryRun: []string{metav1.DryRunAll}})
	if err == nil && answer.CreationTimestamp.IsZero() {
		err = errors.New("the response has no creationTimestamp")
	}
	if err != nil {
		return time.Time{}, fmt.Errorf("ask the API server for its time: %w", err)
	}
	return answer.CreationTimestamp.UTC(), nil
}
