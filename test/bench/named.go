package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/mintlog/mintlog/internal/namedaccess"
	"github.com/mintlog/mintlog/mint/enrolment"
	"github.com/mintlog/mintlog/test/framework/sandbox"
)

// namedAccess measures "mintlog all" without a memory limit, from a cold start until every account is seeded and listed. The
// default -applications gives the most accounts that can be enrolled by name.
func (b *bencher) namedAccess(ctx context.Context) (figures []figure, err error) {
	const perNamespace = 10
	namespaces := max(min(b.options.applications/10, namedaccess.Limit)/perNamespace, 1)
	s, err := sandbox.Start(ctx, sandbox.Options{Apiservers: 1, NoControllerManager: true, Log: os.Stderr})
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, s.Stop()) }()
	mintlog, err := s.Serve(ctx)
	if err != nil {
		return nil, err
	}
	empty, err := memory(mintlog.PID(), "VmHWM")
	if err := errors.Join(err, mintlog.Stop(), addPostgres(ctx, s)); err != nil {
		return nil, err
	}
	users := sandbox.Users(perNamespace)
	accounts := strings.Fields("orders." + strings.Join(users, " orders."))
	admin := s.Kubernetes(sandbox.ClusterAdmin, 0)
	enroller := enrolment.Enroller{Client: admin, Identities: enrolment.Usual}
	if err := each(0, namespaces, 16, func(n int) error {
		name := fmt.Sprintf("team-%04d", n)
		if _, err := admin.CoreV1().Namespaces().Create(ctx, &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: name}}, metav1.CreateOptions{}); err != nil {
			return err
		}
		if _, err := enroller.EnrollAccounts(ctx, name, accounts); err != nil {
			return err
		}
		_, err := s.Apply(ctx, name, sandbox.AccountSet("Postgres", "orders", users...))
		return err
	}); err != nil {
		return nil, err
	}
	if err := s.RestartAll(ctx, mintlog); err != nil {
		return nil, err
	}
	if err := awaitListed(ctx, s, namespaces*perNamespace); err != nil {
		return nil, err
	}
	peak, errMemory := memory(mintlog.PID(), "VmHWM")
	watches, errWatches := watchesByName(ctx, s)
	return []figure{{
		what: fmt.Sprintf("mintlog all, peak memory with %d accounts enrolled by name in %d namespaces (%d watches on single Secrets); baseline: none",
			namespaces*perNamespace, namespaces, watches),
		measured: mib(peak), beside: mib(empty), ratio: ratio(peak, empty), goal: "≤ 200 MiB",
	}}, errors.Join(errMemory, errWatches)
}

// watchesByName returns kube-apiserver's count of open watches on a single Secret.
func watchesByName(ctx context.Context, s *sandbox.Sandbox) (count int, err error) {
	metrics, err := s.Output(ctx, sandbox.ClusterAdmin, "kubectl", "get", "--raw", "/metrics")
	if err != nil {
		return 0, err
	}
	for line := range strings.Lines(metrics) {
		if series, value, _ := strings.Cut(line, " "); strings.HasPrefix(series, "apiserver_longrunning_requests{") &&
			strings.Contains(series, `resource="secrets",scope="resource"`) && strings.Contains(series, `verb="WATCH"`) {
			_, err = fmt.Sscan(value, &count)
			return count, err
		}
	}
	return 0, errors.New("kube-apiserver reports no watch on a single Secret")
}
