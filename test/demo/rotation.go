package main

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"regexp"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/wait"
)

const (
	targetSecret = "shop-db"
	straggler    = "nightly-report"
)

// The first samples can also show a query of the running client, and lack the addresses.
var waitsOnlyForStraggler = regexp.MustCompile(`has a connection from 127\.0\.0\.1 .*` + straggler)

var switchCommand = []string{"credentials", "switch", "shop.shop-blue", "shop.shop-green", "--to-secret", targetSecret, "-n", sandbox.TenantAcme}

func (s *story) rotate(ctx context.Context) error {
	if s.postgres == nil {
		s.note("left out: a rotation under a running client needs PostgreSQL")
		return nil
	}
	command := append(switchCommand, "--address", s.postgres.Address(), "--tls", "disable")
	if err := s.prepareRotation(ctx, command); err != nil {
		return err
	}
	s.note("the demo stands in for pods: a client logs in with secret/%s for each query,", targetSecret)
	s.note("and %s, which Kubernetes cannot see, keeps a connection of the old login open", straggler)
	connection, err := s.connect(ctx, straggler)
	if err != nil {
		return err
	}
	defer connection.Close(ctx)

	stopClient := s.startClient(ctx)
	stopReport := func() {}
	command = append(command, "--restart", "auto", "--strict", "--quiet-period", "3s")
	s.type_("jane", "kubectl "+typed(command))
	run := s.kubectl(ctx, sandbox.Jane, command...)
	run.Stderr = writerFunc(func(text []byte) (int, error) {
		n, err := s.out.Write(text)
		if waitsOnlyForStraggler.Match(text) && !connection.IsClosed() {
			s.note("%s reconnects with the new login", straggler)
			moved, connectErr := s.connect(ctx, straggler)
			if connectErr == nil {
				stopReport = func() { _ = moved.Close(ctx) }
			}
			err = errors.Join(err, connectErr, connection.Close(ctx))
		}
		return n, err
	})
	err = run.Run()
	stopReport()
	queries, failures := stopClient()
	fmt.Fprintln(s.out)
	s.note("the client ran %d queries, and %d failed", queries, len(failures))
	if !connection.IsClosed() {
		err = errors.Join(err, errors.New("the switch did not wait for the open connection"))
	}
	return errors.Join(err, errors.Join(failures...))
}

// prepareRotation leaves the login shop_blue in the target Secret.
func (s *story) prepareRotation(ctx context.Context, firstSwitch []string) error {
	rbac := s.sandbox.Kubernetes(sandbox.ClusterAdmin, 0).RbacV1()
	name := metav1.ObjectMeta{Name: "rotation"}
	role := &rbacv1.Role{ObjectMeta: name, Rules: []rbacv1.PolicyRule{
		{APIGroups: []string{""}, Resources: []string{"secrets"}, Verbs: []string{"create"}},
		{APIGroups: []string{""}, Resources: []string{"secrets"}, ResourceNames: []string{targetSecret}, Verbs: []string{"get", "update"}},
		{APIGroups: []string{"", "apps", "batch"}, Resources: []string{"pods", "deployments", "statefulsets", "daemonsets", "cronjobs"}, Verbs: []string{"list"}},
	}}
	binding := &rbacv1.RoleBinding{
		ObjectMeta: name,
		RoleRef:    rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "Role", Name: name.Name},
		Subjects:   []rbacv1.Subject{{Kind: rbacv1.UserKind, Name: sandbox.Jane}},
	}
	_, roleErr := rbac.Roles(sandbox.TenantAcme).Create(ctx, role, metav1.CreateOptions{})
	_, bindingErr := rbac.RoleBindings(sandbox.TenantAcme).Create(ctx, binding, metav1.CreateOptions{})
	if err := errors.Join(roleErr, bindingErr); err != nil {
		return err
	}
	return wait.Until(ctx, func(ctx context.Context) error { // until the Role is in force
		_, err := s.sandbox.Output(ctx, sandbox.Jane, "kubectl", firstSwitch...)
		return err
	})
}

// connect logs in with what the target Secret holds now.
func (s *story) connect(ctx context.Context, application string) (*pgconn.PgConn, error) {
	secret, err := s.sandbox.Kubernetes(sandbox.ClusterAdmin, 0).CoreV1().Secrets(sandbox.TenantAcme).Get(ctx, targetSecret, metav1.GetOptions{})
	if err != nil {
		return nil, err
	}
	address := url.URL{
		Scheme: "postgres", Host: s.postgres.Address(), Path: "postgres", RawQuery: "sslmode=disable&application_name=" + application,
		User: url.UserPassword(string(secret.Data["username"]), string(secret.Data["password"])),
	}
	return pgconn.Connect(ctx, address.String())
}

// startClient runs queries until stop is called.
func (s *story) startClient(ctx context.Context) (stop func() (queries int, failures []error)) {
	var queries int
	var failures []error
	stopping, stopped := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(stopped)
		for ticks := time.Tick(20 * time.Millisecond); ; queries++ {
			select {
			case <-stopping:
				return
			case <-ticks:
			}
			if err := s.query(ctx); err != nil {
				failures = append(failures, err)
			}
		}
	}()
	return func() (int, []error) {
		close(stopping)
		<-stopped
		return queries, failures
	}
}

func (s *story) query(ctx context.Context) error {
	connection, err := s.connect(ctx, "shop")
	if err != nil {
		return err
	}
	_, err = connection.Exec(ctx, "SELECT 1").ReadAll()
	return errors.Join(err, connection.Close(ctx))
}

type writerFunc func([]byte) (int, error)

func (f writerFunc) Write(text []byte) (int, error) { return f(text) }
