package seals

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	corev1client "k8s.io/client-go/kubernetes/typed/core/v1"
	"k8s.io/client-go/util/retry"

	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/store/gap"
)

// Accept records that the gaps, with the extent that they have now, are lost for good. It accepts all of them or none.
// Read then returns them with AcceptedAt set.
func Accept(ctx context.Context, configMaps corev1client.ConfigMapInterface, gaps []gap.Gap, reason string) error {
	err := retry.RetryOnConflict(retry.DefaultBackoff, func() error {
		configMap, err := configMaps.Get(ctx, ConfigMapName, metav1.GetOptions{})
		if err != nil {
			return err
		}
		accepted, err := coverage.ParseAccepted(configMap.Annotations)
		if err != nil {
			return err
		}
		for _, g := range gaps {
			if g, err = g.Kept(); err != nil {
				return err
			}
			accepted = accepted.With(g, time.Now(), reason)
		}
		text, err := json.Marshal(accepted)
		if err != nil {
			return err
		}
		metav1.SetMetaDataAnnotation(&configMap.ObjectMeta, coverage.AcceptedAnnotation, string(text))
		_, err = configMaps.Update(ctx, configMap, metav1.UpdateOptions{})
		return err
	})
	if err != nil {
		return fmt.Errorf("record the acceptance in the %s ConfigMap: %w", ConfigMapName, err)
	}
	return nil
}
