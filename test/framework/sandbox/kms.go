package sandbox

import (
	"context"
)

// LayKMS lays what the chart has of the part kms, and waits until KMSSecrets are served.
func (s *Sandbox) LayKMS(ctx context.Context) error {
	manifest, err := s.RenderChart(ctx, "--skip-schema-validation", "--show-only", "templates/kms.yaml", "--set", "kms.enabled=true,kms.host=kms.kms:9999")
	if err != nil {
		return err
	}
	return s.ApplyManifest(ctx, Namespace, manifest)
}
