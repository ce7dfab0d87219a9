package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/mintlog/mintlog/mint/enrolment"
	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/sandbox/process"
)

// namespaces measures the peak memory of the two components that watch each enrolled namespace, without a memory limit,
// from a cold start until every account is seeded and listed. The default -applications gives 2,000 namespaces.
func (b *bencher) namespaces(ctx context.Context) (figures []figure, err error) {
	count := max(b.options.applications/5, 1)
	s, err := sandbox.Start(ctx, sandbox.Options{Apiservers: 1, Log: os.Stderr})
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, s.Stop()) }()
	if _, err := s.RunParts(ctx, s.Binary()); err != nil {
		return nil, err
	}
	components := []*process.Process{s.Process("accounts"), s.Process("mint")}
	empty := make([]float64, len(components))
	for i, p := range components {
		empty[i], err = memory(p.PID(), "VmHWM")
		if err := errors.Join(err, p.Stop()); err != nil {
			return nil, err
		}
	}
	if err := addNamespaces(ctx, s, count); err != nil {
		return nil, err
	}
	if err := errors.Join(s.RestartAll(ctx, components[1]), components[0].Restart(ctx)); err != nil {
		return nil, err
	}
	if err := awaitListed(ctx, s, count); err != nil {
		return nil, err
	}
	for i, p := range components {
		peak, err := memory(p.PID(), "VmHWM")
		if err != nil {
			return nil, err
		}
		figures = append(figures, figure{
			what:     fmt.Sprintf("mintlog %s, peak memory with %d enrolled namespaces of one application each; baseline: 3 empty ones", p.Name(), count),
			measured: mib(peak), beside: mib(empty[i]), ratio: ratio(peak, empty[i]), goal: "≤ 400 MiB",
		})
	}
	return figures, nil
}

// addPostgres uses the chart's definition, so that listing also watches each namespace's Clusters.
func addPostgres(ctx context.Context, s *sandbox.Sandbox) error {
	definition, err := os.ReadFile(filepath.Join(s.Root(), "deploy/definitions/postgres.yaml"))
	if err != nil {
		return err
	}
	clusters := schema.GroupVersionResource{Group: "postgresql.cnpg.io", Version: "v1", Resource: "clusters"}
	return errors.Join(s.ApplyManifest(ctx, "", definition), s.LayEngine(ctx, "Cluster", clusters))
}

func addNamespaces(ctx context.Context, s *sandbox.Sandbox, count int) error {
	if err := addPostgres(ctx, s); err != nil {
		return err
	}
	admin := s.Kubernetes(sandbox.ClusterAdmin, 0)
	enroller := enrolment.Enroller{Client: admin, Identities: enrolment.Usual}
	return each(0, count, 16, func(n int) error {
		name := fmt.Sprintf("team-%04d", n)
		if _, err := admin.CoreV1().Namespaces().Create(ctx, &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: name}}, metav1.CreateOptions{}); err != nil {
			return err
		}
		if _, err := enroller.Enroll(ctx, name); err != nil {
			return err
		}
		_, err := s.InstallRelease(ctx, name, "Postgres", "orders", sandbox.Values("app"))
		return err
	})
}

// awaitListed waits until kubectl lists that many credentials across all namespaces.
func awaitListed(ctx context.Context, s *sandbox.Sandbox, count int) error {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Minute)
	defer cancel()
	for {
		out, err := s.Output(ctx, sandbox.ClusterAdmin, "kubectl", "get", "credentials", "-A", "-o", "name")
		listed := strings.Count(out, "\n")
		if err == nil && listed == count {
			return nil
		}
		if ended := pause(ctx, 5*time.Second); ended != nil {
			return fmt.Errorf("%d of %d credentials are listed: %w", listed, count, errors.Join(err, ended))
		}
	}
}
