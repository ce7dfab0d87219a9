package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/mintlog/mintlog/mint/kms"
	"github.com/mintlog/mintlog/mint/kms/wire/wiretest"
	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/wait"
)

const (
	kmsSecrets    = 1000
	kmsNamespaces = 20
	kmsInterval   = 60 * time.Second
	kmsRounds     = 2
)

// kms has the operator keep a thousand KMSSecrets of three keys in step while nothing changes.
func (b *bencher) kms(ctx context.Context) (_ []figure, err error) {
	s, err := sandbox.Start(ctx, sandbox.Options{Log: os.Stderr, Apiservers: 1})
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, s.Stop()) }()
	store, err := wiretest.Listen()
	if err != nil {
		return nil, err
	}
	defer store.Close()
	if err := s.LayKMS(ctx); err != nil {
		return nil, err
	}
	for n := range kmsNamespaces {
		namespace := map[string]any{"apiVersion": "v1", "kind": "Namespace", "metadata": map[string]any{"name": kmsNamespace(n)}}
		if _, err := s.Apply(ctx, "", namespace); err != nil {
			return nil, err
		}
		for _, key := range []string{"A", "B", "C"} {
			store.Set("/"+kmsNamespace(n), "default", key, bytes.Repeat([]byte("x"), 32))
		}
	}
	if err := each(0, kmsSecrets, 8, func(n int) error { return layKMSSecret(ctx, s, kmsNamespace(n), fmt.Sprintf("bench-%d", n)) }); err != nil {
		return nil, err
	}
	kubeconfig, err := s.ServiceAccountKubeconfig(ctx, "kms", 0)
	if err != nil {
		return nil, err
	}
	operator, err := s.Run(ctx, "kms", "bin/mintlog", "kms", "--kubeconfig="+kubeconfig, "--host="+store.Address, "--metrics-address="+s.MetricsAddress())
	if err != nil {
		return nil, err
	}
	if err := wait.Until(ctx, func(context.Context) error {
		synced, err := counted(scraped(s.MetricsAddress()), "mintlog_kms_secrets", "Synced")
		if err == nil && synced < kmsSecrets {
			err = fmt.Errorf("%v KMSSecrets are in step", synced)
		}
		return err
	}); err != nil {
		return nil, err
	}
	before, err := cpuOf(operator.PID())
	if err != nil {
		return nil, err
	}
	if err := pause(ctx, kmsRounds*kmsInterval); err != nil {
		return nil, err
	}
	after, failed := cpuOf(operator.PID())
	own, err := memory(operator.PID(), "RssAnon")
	what := fmt.Sprintf("%d KMSSecrets in sync, every %s: ", kmsSecrets, kmsInterval)
	return []figure{
		{what + "processor", fmt.Sprintf("%.1f %% of a core", 100*(after-before).Seconds()/(kmsRounds*kmsInterval).Seconds()), "-", "-", "≤ 5 %"},
		{what + "memory", mib(own), "-", "-", "≤ 64 MiB"},
	}, errors.Join(failed, err)
}

func kmsNamespace(n int) string { return fmt.Sprintf("bench-%d", n%kmsNamespaces) }

func layKMSSecret(ctx context.Context, s *sandbox.Sandbox, namespace, name string) error {
	content := map[string]any{"apiVersion": "secrets.lux.network/v1alpha1", "kind": "KMSSecret", "metadata": map[string]any{"name": name, "namespace": namespace}, "spec": map[string]any{
		"resyncInterval":         int64(kmsInterval / time.Second),
		"authentication":         map[string]any{"universalAuth": map[string]any{"secretsScope": map[string]any{}}},
		"managedSecretReference": map[string]any{"secretName": name},
	}}
	k, err := kms.Read(&unstructured.Unstructured{Object: content})
	if err != nil {
		return err
	}
	role, binding := kms.Grant(k, kms.DefaultServiceAccount)
	for _, o := range []any{role, binding} {
		grant, err := runtime.DefaultUnstructuredConverter.ToUnstructured(o)
		if err == nil {
			_, err = s.Apply(ctx, namespace, grant)
		}
		if err != nil {
			return err
		}
	}
	_, err = s.Apply(ctx, namespace, content)
	return err
}
