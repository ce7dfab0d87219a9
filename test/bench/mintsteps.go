package main

import (
	"context"
	"crypto/rand"
	"fmt"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/mintlog/mintlog/mint/format"
	"github.com/mintlog/mintlog/test/sandbox"
)

// mintSteps times an equivalent of each step of a mint, to show where its latency comes from.
func (b *bencher) mintSteps(ctx context.Context) ([]figure, error) {
	if err := b.prepare(ctx); err != nil {
		return nil, err
	}
	const credential = "postgres-mint.u0"
	secrets := b.admin.CoreV1().Secrets(sandbox.TenantAcme)
	secret, err := secrets.Get(ctx, credential+".account", metav1.GetOptions{})
	if err != nil {
		return nil, err
	}
	scram, _ := format.Built("scram-sha-256")
	steps := []struct {
		name string
		run  func() error
		took []time.Duration
	}{
		{name: "a request proxied to the mint server and served from its cache", run: func() error {
			_, err := b.sandbox.View(ctx, sandbox.Call{Person: sandbox.Jane, Path: credential})
			return err
		}},
		{name: "the SCRAM hash", run: func() error {
			_, err := scram.Format(rand.Reader, "u0", rand.Text())
			return err
		}},
		{name: "a live read of the account Secret", run: func() (err error) {
			secret, err = secrets.Get(ctx, secret.Name, metav1.GetOptions{})
			return err
		}},
		{name: "an update of the account Secret under the admission policy", run: func() error {
			secret.Labels["bench"], secret.ResourceVersion = rand.Text(), "" // the projector may write it too
			_, err := secrets.Update(ctx, secret, metav1.UpdateOptions{})
			return err
		}},
	}
	for range mintRounds {
		for i := range steps {
			took, err := timed(steps[i].run)
			if err != nil {
				return nil, err
			}
			steps[i].took = append(steps[i].took, took)
		}
	}
	var figures []figure
	for _, step := range steps {
		figures = append(figures, figure{fmt.Sprintf("step of a mint, p50 of %d: %s", mintRounds, step.name), ms(percentile(step.took, 50)), "-", "-", "-"})
	}
	return figures, nil
}
