package sandbox

import (
	"context"
	"fmt"
	"log/slog"

	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/tools/clientcmd"

	"github.com/mintlog/mintlog/mint/policyprobe"
	"github.com/mintlog/mintlog/test/framework/wait"
)

// BreakGlassGroup is whose members the admission policies let through. Cluster-admin is in it: what tests forge, they
// forge as cluster-admin.
const BreakGlassGroup = "sandbox:break-glass"

// MigratorsGroup is whose members may convert passwords.
const MigratorsGroup = "sandbox:migrators"

// RenderChart renders mintlog's chart as a release named mintlog in the sandbox's namespace, with more arguments for
// helm ("--set", "--values", "--show-only").
func (s *Sandbox) RenderChart(ctx context.Context, arguments ...string) ([]byte, error) {
	text, err := s.Output(ctx, ClusterAdmin, "helm", append([]string{"template", "mintlog", "deploy/chart/mintlog", "--namespace", Namespace}, arguments...)...)
	return []byte(text), err
}

// Policies is the file, from the top folder, with what the chart renders with PolicyArguments: so that a sandbox needs no
// helm. "go test ./test/suites/chart -run Sandbox -update" writes it.
const Policies = "test/framework/sandbox/policies.yaml"

// PolicyArguments are helm's for the policies of the parts, each with an identity of its own.
var PolicyArguments = []string{
	"--skip-schema-validation", "--show-only", "templates/policies.yaml", "--set", "mode=parts,policies.breakGlassGroup=" + BreakGlassGroup + ",policies.migrators={" + MigratorsGroup + "}",
}

// AwaitPolicies waits until every kube-apiserver holds to the admission policies.
func (s *Sandbox) AwaitPolicies(ctx context.Context) error {
	waits := make([]func() error, len(s.apiServers))
	for number := range waits {
		waits[number] = func() error {
			check, err := s.policyCheck(number)
			if err != nil {
				return err
			}
			return wait.Until(ctx, check.Await)
		}
	}
	if err := together(waits...); err != nil {
		return fmt.Errorf("waiting for the admission policies: %w", err)
	}
	return nil
}

// policyCheck asks a kube-apiserver as the accounts role.
func (s *Sandbox) policyCheck(apiserver int) (*policyprobe.Check, error) {
	configuration, err := clientcmd.BuildConfigFromFlags("", s.serviceAccountKubeconfig("accounts", apiserver))
	if err != nil {
		return nil, err
	}
	client, err := kubernetes.NewForConfig(configuration)
	if err != nil {
		return nil, err
	}
	return policyprobe.New(policyprobe.Options{
		Client: client, Namespace: Namespace, Part: "sandbox", Policies: policyprobe.All(),
		Log: slog.New(slog.DiscardHandler),
	}), nil
}
