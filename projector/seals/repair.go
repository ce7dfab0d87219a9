package seals

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/wait"
	corev1client "k8s.io/client-go/kubernetes/typed/core/v1"
	"k8s.io/client-go/util/retry"
)

// repairAnnotation lists the accounts whose histories the projector is asked to rewrite. The request goes through the
// ConfigMap because anyone who writes an account Secret is a candidate for an out-of-band password change.
const repairAnnotation = "credentials.cozystack.io/repair"

const (
	repairBatch   = 500 // accounts per request: annotations are limited to 256 KiB
	repairTimeout = 2 * time.Minute
)

// Repair asks the projector to rewrite the histories of accounts, given as NAMESPACE/CREDENTIAL, and waits until it has.
func Repair(ctx context.Context, configMaps corev1client.ConfigMapInterface, accounts []string) error {
	for batch := range slices.Chunk(accounts, repairBatch) {
		if err := editRepairs(ctx, configMaps, batch, nil); err != nil {
			return fmt.Errorf("request the repair: %w", err)
		}
		err := wait.PollUntilContextTimeout(ctx, time.Second/2, repairTimeout, false, func(ctx context.Context) (bool, error) {
			configMap, err := configMaps.Get(ctx, ConfigMapName, metav1.GetOptions{})
			if err != nil {
				return false, err
			}
			waiting := strings.Fields(configMap.Annotations[repairAnnotation])
			return !slices.ContainsFunc(batch, func(account string) bool { return slices.Contains(waiting, account) }), nil
		})
		if err != nil {
			return fmt.Errorf("the projector has not finished the repair; check its log, and that it is version 0.3.0 or later: %w", err)
		}
	}
	return nil
}

// repair serves the requests in the annotation. Those that fail stay in it and are retried.
func (r *Recorder) repair(ctx context.Context, requested string) error {
	var done []string
	var failure error
	for _, account := range strings.Fields(requested) {
		namespace, credential, _ := strings.Cut(account, "/")
		if err := r.Refold(ctx, namespace, credential); err != nil {
			failure = fmt.Errorf("repair the history of %q: %w", account, err)
		} else {
			done = append(done, account)
		}
	}
	if len(done) == 0 {
		return failure
	}
	return errors.Join(failure, editRepairs(ctx, r.ConfigMaps, nil, done))
}

func editRepairs(ctx context.Context, configMaps corev1client.ConfigMapInterface, add, remove []string) error {
	return retry.RetryOnConflict(retry.DefaultRetry, func() error {
		configMap, err := configMaps.Get(ctx, ConfigMapName, metav1.GetOptions{})
		if err != nil {
			return err
		}
		accounts := append(strings.Fields(configMap.Annotations[repairAnnotation]), add...)
		accounts = slices.DeleteFunc(accounts, func(account string) bool { return slices.Contains(remove, account) })
		slices.Sort(accounts)
		if delete(configMap.Annotations, repairAnnotation); len(accounts) > 0 {
			metav1.SetMetaDataAnnotation(&configMap.ObjectMeta, repairAnnotation, strings.Join(slices.Compact(accounts), " "))
		}
		_, err = configMaps.Update(ctx, configMap, metav1.UpdateOptions{})
		return err
	})
}
