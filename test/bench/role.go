package main

import (
	"context"
	"crypto/rand"
	"fmt"
	"log/slog"
	"maps"
	"strings"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"golang.org/x/sync/errgroup"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"

	"github.com/mintlog/mintlog/mint/controller"
	"github.com/mintlog/mintlog/mint/enrolment"
	"github.com/mintlog/mintlog/mint/informers"
	"github.com/mintlog/mintlog/test/framework/sandbox"
)

// A role is mintlog's accounts role in this process, or its caches alone.
type role struct {
	caches  *informers.Cluster
	metrics *prometheus.Registry
	stop    func() error
}

// identity is a connection of the accounts role's service account.
func (h *herd) identity(ctx context.Context) (*rest.Config, error) {
	kubeconfig, err := h.ServiceAccountKubeconfig(ctx, "accounts", 0)
	if err != nil {
		return nil, err
	}
	return clientcmd.BuildConfigFromFlags("", kubeconfig)
}

// protobuf has a connection without a limit to its rate speak to kube-apiserver as mintlog does.
func protobuf(config *rest.Config) *rest.Config {
	config = rest.CopyConfig(config)
	config.QPS = -1
	config.ContentType = "application/vnd.kubernetes.protobuf"
	config.AcceptContentTypes = "application/vnd.kubernetes.protobuf,application/json"
	return config
}

func (h *herd) startRole(ctx context.Context, whole bool) (*role, error) {
	config, err := h.identity(ctx)
	if err != nil {
		return nil, err
	}
	config.QPS = -1
	log := slog.New(slog.DiscardHandler)
	r := &role{metrics: prometheus.NewRegistry()}
	if r.caches, err = informers.New(informers.Options{Config: config, Log: log, Enrolment: enrolment.AccountsRole, Grants: true}); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(ctx)
	group, ctx := errgroup.WithContext(ctx)
	r.stop = sync.OnceValue(func() error { cancel(); return group.Wait() })
	if whole {
		client, err := kubernetes.NewForConfig(protobuf(config))
		if err != nil {
			return nil, err
		}
		works := controller.New(controller.Options{
			Cluster: r.caches, Client: client, Namespace: sandbox.Namespace, Workers: roleWorkers, Random: rand.Reader, Log: log, Registerer: r.metrics,
		})
		group.Go(func() error { return works.Run(ctx) })
	}
	group.Go(func() error { return r.caches.Run(ctx) })
	return r, nil
}

// A bareProgram makes the objects of applications as the role does, with nothing but client-go: as many workers, the same
// contents and owners. It caches nothing, looks nothing up, and would lock out whoever has a password already. Its objects
// have other names: as the role's are, they are the role's alone.
type bareProgram struct {
	as     string
	client kubernetes.Interface
	grant  string // what the names of its Roles begin with
	secret string // what the names of its Secrets end with
	labels map[string]string
	took   time.Duration
}

// barePrograms are one for kube-apiserver as cluster-admin, of whom it does not ask whether he holds what he grants, and one
// with the role's own identity, rights and admission policies.
func (h *herd) barePrograms(ctx context.Context) ([]*bareProgram, error) {
	config, err := h.identity(ctx)
	if err != nil {
		return nil, err
	}
	client, err := kubernetes.NewForConfig(protobuf(config))
	return []*bareProgram{
		{as: "as cluster-admin, which skips the escalation check", client: h.admin, grant: "bare-", secret: "-account", labels: map[string]string{
			"credentials.cozystack.io/account": "false", "internal.cozystack.io/tenantresource": "false",
		}},
		{as: "with the controller's identity", client: client, grant: "credentials-bare-", secret: ".account", labels: map[string]string{
			"credentials.cozystack.io/account": "true", "internal.cozystack.io/tenantresource": "false", "internal.cozystack.io/managed-by-cozystack": "true",
		}},
	}, err
}

// run makes the objects of some applications.
func (p *bareProgram) run(ctx context.Context, h *herd, from, until int) error {
	releases, err := dynamic.NewForConfigOrDie(h.RESTConfig(sandbox.ClusterAdmin, 0)).Resource(sandbox.HelmReleases).List(ctx, metav1.ListOptions{})
	if err != nil {
		return err
	}
	owners := map[string]metav1.OwnerReference{}
	for _, r := range releases.Items {
		owners[r.GetName()] = *metav1.NewControllerRef(&r, r.GroupVersionKind())
	}
	took, err := timed(func() error {
		return each(from, until, roleWorkers, func(n int) error { return p.make(ctx, n, owners[releaseOf(n)]) })
	})
	p.took += took
	return err
}

// make writes one application's objects, the grant before the Secrets, as the role does.
func (p *bareProgram) make(ctx context.Context, n int, owner metav1.OwnerReference) error {
	meta := func(name string) metav1.ObjectMeta {
		return metav1.ObjectMeta{Namespace: namespaceOf(n), Name: name, OwnerReferences: []metav1.OwnerReference{owner}}
	}
	grant := p.grant + releaseOf(n)
	role := &rbacv1.Role{ObjectMeta: meta(grant), Rules: []rbacv1.PolicyRule{{APIGroups: []string{""}, Resources: []string{"secrets"}, Verbs: []string{"get", "patch"}}}}
	role.Annotations = map[string]string{"credentials.cozystack.io/found": "[]", "credentials.cozystack.io/first-sight": "2026-01-01T00:00:00Z"}
	var secrets []*corev1.Secret
	for _, user := range sandbox.Users(accountsOfEach) {
		secret := &corev1.Secret{
			ObjectMeta: meta("bare-" + releaseOf(n) + "." + user + p.secret), Type: corev1.SecretTypeBasicAuth,
			Data: map[string][]byte{"username": []byte(user), "password": []byte(strings.Repeat("s", 133))},
		}
		secret.Labels = map[string]string{
			"cnpg.io/reload": "true", "apps.cozystack.io/application.kind": "Postgres",
			"apps.cozystack.io/application.group": "apps.cozystack.io", "apps.cozystack.io/application.name": applicationOf(n),
		}
		maps.Copy(secret.Labels, p.labels)
		secret.Annotations = map[string]string{"credentials.cozystack.io/origin": "NotIssued", "credentials.cozystack.io/ledger": strings.Repeat("l", 300)}
		secrets = append(secrets, secret)
		role.Rules[0].ResourceNames = append(role.Rules[0].ResourceNames, secret.Name)
	}
	if _, err := p.client.RbacV1().Roles(role.Namespace).Create(ctx, role, metav1.CreateOptions{}); err != nil {
		return err
	}
	binding := &rbacv1.RoleBinding{
		ObjectMeta: meta(grant), RoleRef: rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "Role", Name: grant},
		Subjects: []rbacv1.Subject{{Kind: rbacv1.ServiceAccountKind, Name: "projector", Namespace: sandbox.Namespace}},
	}
	if _, err := p.client.RbacV1().RoleBindings(role.Namespace).Create(ctx, binding, metav1.CreateOptions{}); err != nil {
		return err
	}
	for _, secret := range secrets {
		if _, err := p.client.CoreV1().Secrets(role.Namespace).Create(ctx, secret, metav1.CreateOptions{}); err != nil {
			return fmt.Errorf("making a Secret: %w", err)
		}
	}
	return nil
}
