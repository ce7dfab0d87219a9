// Package plugin tests the kubectl plugin and the Go client against a real kube-apiserver and mint server.
package plugin

import (
	"context"
	"errors"
	"os"
	"testing"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/mintlog/mintlog/test/framework/need"
	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/suite"
)

const namespace = sandbox.TenantAcme

type object = map[string]any

var (
	cluster  *sandbox.Sandbox
	clusters = schema.GroupVersionResource{Group: "postgresql.cnpg.io", Version: "v1", Resource: "clusters"}
)

func TestMain(m *testing.M) {
	need.Tools(need.Package)
	cluster = suite.Share(func(ctx context.Context) (*sandbox.Sandbox, error) {
		s, err := sandbox.Start(ctx, sandbox.Options{Apiservers: 1, Log: os.Stderr})
		if err != nil {
			return nil, err
		}
		if err := install(ctx, s); err != nil {
			return nil, errors.Join(err, s.Stop())
		}
		return s, nil
	})()
	suite.Main(m, 8)
}

// install serves the kind Postgres, which reports no engine status, and the kind DB, which does. The applications
// postgres-legacy and postgres-older predate mintlog.
func install(ctx context.Context, s *sandbox.Sandbox) error {
	_, err := s.InstallRelease(ctx, namespace, "Postgres", "legacy", sandbox.Values("app", "blue", "green"))
	_, older := s.InstallRelease(ctx, namespace, "Postgres", "older", sandbox.Values("blue", "green"))
	err = errors.Join(err, older, s.LayEngine(ctx, "Cluster", clusters), s.InstallDefinition(ctx, "DB", object{
		"format":   object{"name": "sha256"},
		"accounts": []any{object{"kind": "ValuesMap", "path": "users"}},
		"status":   object{"name": "cloudnative-pg"},
	}))
	if err != nil {
		return err
	}
	// Pods need this ServiceAccount, and "make test" runs no controller that would create it.
	if err := s.ApplyManifest(ctx, namespace, []byte("apiVersion: v1\nkind: ServiceAccount\nmetadata: {name: default}\n")); err != nil {
		return err
	}
	if _, err := s.Serve(ctx); err != nil {
		return err
	}
	return s.AwaitFirstSight(ctx, "DB")
}
