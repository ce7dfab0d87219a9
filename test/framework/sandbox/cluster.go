package sandbox

import (
	"bytes"
	"context"
	_ "embed"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	authorizationv1 "k8s.io/api/authorization/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/yaml"
	"k8s.io/client-go/discovery"
	"k8s.io/client-go/discovery/cached/memory"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/restmapper"

	"github.com/mintlog/mintlog/test/framework/sandbox/process"
	"github.com/mintlog/mintlog/test/framework/wait"
)

// The tenants of the sandbox. All are enrolled.
const (
	TenantRootNamespace = "tenant-root"
	TenantAcme          = "tenant-acme"
	TenantBeta          = "tenant-beta"
)

//go:embed manifests/cozystack.yaml
var cozystack []byte

type object = map[string]any

// connect makes what the sandbox lays its objects with.
func (s *Sandbox) connect() error {
	configuration := s.RESTConfig(ClusterAdmin, 0)
	var err error
	if s.objects, err = dynamic.NewForConfig(configuration); err != nil {
		return err
	}
	client, err := discovery.NewDiscoveryClientForConfig(configuration)
	if err != nil {
		return err
	}
	s.kinds = restmapper.NewDeferredDiscoveryRESTMapper(memory.NewMemCacheClient(client))
	return nil
}

// Apply lays an object as cluster-admin (server-side, over whatever else holds its fields), in the given namespace if
// its kind has namespaces and it names none. It returns the stored object once every kube-apiserver and mintlog's caches
// have seen it.
func (s *Sandbox) Apply(ctx context.Context, namespace string, content map[string]any) (*unstructured.Unstructured, error) {
	written, err := s.applyOne(ctx, namespace, content)
	if err != nil {
		return nil, err
	}
	return written.object, s.barrier(ctx, written)
}

// applyAll applies objects in order, without the barrier.
func (s *Sandbox) applyAll(ctx context.Context, namespace string, contents ...object) ([]write, error) {
	writes := make([]write, len(contents))
	for i, content := range contents {
		var err error
		if writes[i], err = s.applyOne(ctx, namespace, content); err != nil {
			return nil, err
		}
	}
	return writes, nil
}

func (s *Sandbox) applyOne(ctx context.Context, namespace string, content object) (write, error) {
	given := &unstructured.Unstructured{Object: content}
	kind := given.GroupVersionKind()
	what := strings.TrimSpace(kind.Kind + " " + given.GetName())
	mapping, err := s.kinds.RESTMapping(kind.GroupKind(), kind.Version)
	if meta.IsNoMatchError(err) { // a new kind, which discovery may list only after it is served
		err = wait.Until(ctx, func(context.Context) error {
			s.kinds.Reset()
			mapping, err = s.kinds.RESTMapping(kind.GroupKind(), kind.Version)
			return err
		})
	}
	if err != nil {
		return write{}, fmt.Errorf("applying %s: %w", what, err)
	}
	var client dynamic.ResourceInterface = s.objects.Resource(mapping.Resource)
	if mapping.Scope.Name() == meta.RESTScopeNameNamespace {
		if given.GetNamespace() != "" {
			namespace = given.GetNamespace()
		}
		client = s.objects.Resource(mapping.Resource).Namespace(namespace)
	}
	applied, err := client.Apply(ctx, given.GetName(), given, metav1.ApplyOptions{FieldManager: "sandbox", Force: true})
	if err != nil {
		return write{}, fmt.Errorf("applying %s: %w", what, err)
	}
	return write{mapping.Resource, applied.GetNamespace(), applied}, nil
}

// ApplyManifest is Apply for every document of a YAML text.
func (s *Sandbox) ApplyManifest(ctx context.Context, namespace string, manifest []byte) error {
	var contents []object
	for documents := yaml.NewYAMLOrJSONDecoder(bytes.NewReader(manifest), 4096); ; {
		var content object
		if err := documents.Decode(&content); errors.Is(err, io.EOF) {
			return s.applyAndWait(ctx, namespace, contents...)
		} else if err != nil {
			return fmt.Errorf("reading a manifest: %w", err)
		}
		if len(content) > 0 {
			contents = append(contents, content)
		}
	}
}

func (s *Sandbox) applyAndWait(ctx context.Context, namespace string, contents ...object) error {
	writes, err := s.applyAll(ctx, namespace, contents...)
	if err != nil {
		return err
	}
	return s.barrier(ctx, writes...)
}

// applyFiles applies files of the repository, with one barrier for all of them.
func (s *Sandbox) applyFiles(ctx context.Context, namespace string, names ...string) error {
	var manifests [][]byte
	for _, name := range names {
		manifest, err := os.ReadFile(filepath.Join(s.root, name))
		if err != nil {
			return err
		}
		manifests = append(manifests, manifest)
	}
	return s.ApplyManifest(ctx, namespace, bytes.Join(manifests, []byte("\n---\n")))
}

func (s *Sandbox) layCustomResources(ctx context.Context) error {
	if err := s.applyFiles(ctx, "", "deploy/crds/helmreleases.yaml", "deploy/crds/applicationdefinitions.yaml", "deploy/crds/accountsets.yaml"); err != nil {
		return err
	}
	s.say("the custom resources are served")
	return nil
}

// awaitResources waits until each kube-apiserver serves them: when its own watch has told it, and a second later.
func (s *Sandbox) awaitResources(ctx context.Context, resources ...schema.GroupVersionResource) error {
	var waits []func() error
	for number := range s.apiServers {
		client, err := dynamic.NewForConfig(s.RESTConfig(ClusterAdmin, number))
		if err != nil {
			return err
		}
		for _, resource := range resources {
			waits = append(waits, func() error {
				return wait.Until(ctx, func(ctx context.Context) error {
					_, err := client.Resource(resource).List(ctx, metav1.ListOptions{})
					return err
				})
			})
		}
	}
	return together(waits...)
}

// LayEngine serves a kind of an engine's operator, whatever its objects hold.
func (s *Sandbox) LayEngine(ctx context.Context, kind string, resource schema.GroupVersionResource) error {
	_, err := s.Apply(ctx, "", object{
		"apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition",
		"metadata": object{"name": resource.GroupResource().String()},
		"spec": object{
			"group": resource.Group, "scope": "Namespaced",
			"names": object{"kind": kind, "plural": resource.Resource, "singular": strings.ToLower(kind)},
			"versions": []any{object{
				"name": resource.Version, "served": true, "storage": true,
				"schema": object{"openAPIV3Schema": object{"type": "object", "x-kubernetes-preserve-unknown-fields": true}},
			}},
		},
	})
	return err
}

// layAccess lays mintlog's roles and tokens, and the tenants.
func (s *Sandbox) layAccess(ctx context.Context) error {
	if err := s.applyFiles(ctx, Namespace, "deploy/rbac/mintlog.yaml", "deploy/rbac/tenants.yaml", "deploy/rbac/accountsets-policy.yaml", Policies); err != nil {
		return err
	}
	for _, name := range []string{"mint", "accounts", "projector", "ingest", "archiver"} {
		for number := range s.apiServers {
			if _, err := s.ServiceAccountKubeconfig(ctx, name, number); err != nil {
				return err
			}
		}
	}
	if err := s.AwaitPolicies(ctx); err != nil {
		return err
	}
	if err := s.ApplyManifest(ctx, "", cozystack); err != nil {
		return err
	}
	for _, tenant := range []string{TenantRootNamespace, TenantAcme, TenantBeta} {
		if err := s.AddTenant(ctx, tenant); err != nil {
			return err
		}
	}
	s.say("mintlog's roles and the tenants are created")
	return nil
}

// AddTenant makes a tenant below tenant-root, with the bindings that Cozystack makes, and enrols it.
func (s *Sandbox) AddTenant(ctx context.Context, namespace string) error {
	if err := s.AddNamespace(ctx, namespace); err != nil {
		return err
	}
	return s.Enrol(ctx, namespace)
}

// AddNamespace makes a tenant as AddTenant does, but does not enrol it.
func (s *Sandbox) AddNamespace(ctx context.Context, namespace string) error {
	objects := []object{
		{"apiVersion": "v1", "kind": "Namespace", "metadata": object{"name": namespace}},
		{"apiVersion": "v1", "kind": "ServiceAccount", "metadata": object{"name": namespace}},
	}
	owners := []string{namespace}
	if namespace != TenantRootNamespace {
		owners = append(owners, TenantRootNamespace)
	}
	subjects := func(level string) []any {
		var subjects []any
		for _, owner := range owners {
			subjects = append(subjects, object{
				"apiGroup": "rbac.authorization.k8s.io", "kind": "Group", "name": owner + "-" + level,
			})
		}
		return subjects
	}
	var accounts []any
	for _, owner := range owners {
		accounts = append(accounts, object{"kind": "ServiceAccount", "name": owner, "namespace": owner})
	}
	objects = append(objects, roleBinding(namespace, "cozy:tenant", accounts))
	for _, level := range []string{"view", "use", "admin", "super-admin"} {
		objects = append(objects, roleBinding(namespace+"-"+level, "cozy:tenant:"+level, subjects(level)))
	}
	if err := s.applyAndWait(ctx, namespace, objects...); err != nil {
		return fmt.Errorf("making the tenant %s: %w", namespace, err)
	}
	return nil
}

// Enrol lets mintlog work in a namespace.
func (s *Sandbox) Enrol(ctx context.Context, namespace string) error {
	return s.applyFiles(ctx, namespace, "deploy/rbac/enrolment.yaml")
}

// awaitPermission waits until every kube-apiserver's authorizer lets a user do something.
func (s *Sandbox) awaitPermission(ctx context.Context, user string, what authorizationv1.ResourceAttributes) error {
	review := &authorizationv1.SubjectAccessReview{Spec: authorizationv1.SubjectAccessReviewSpec{User: user, Groups: groups[user], ResourceAttributes: &what}}
	for number := range s.apiServers {
		reviews := s.Kubernetes(ClusterAdmin, number).AuthorizationV1().SubjectAccessReviews()
		if err := wait.Until(ctx, func(ctx context.Context) error {
			answer, err := reviews.Create(ctx, review, metav1.CreateOptions{})
			if err == nil && !answer.Status.Allowed {
				err = fmt.Errorf("%s may not yet %s %s %s in the namespace %q", user, what.Verb, what.Resource, what.Name, what.Namespace)
			}
			return err
		}); err != nil {
			return err
		}
	}
	return nil
}

// Pad has a kube-apiserver write a line of so many bytes, and some more, into its audit log.
func (s *Sandbox) Pad(ctx context.Context, apiserver, bytes int) {
	s.Kubernetes(ClusterAdmin, apiserver).CoreV1().RESTClient().Get().AbsPath("/api/v1/namespaces", TenantAcme, "secrets", "none").
		Param("pad", strings.Repeat("x", bytes)).Do(ctx) // there is no such Secret
}

func roleBinding(name, role string, subjects []any) object {
	return object{
		"apiVersion": "rbac.authorization.k8s.io/v1", "kind": "RoleBinding", "metadata": object{"name": name},
		"roleRef":  object{"apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": role},
		"subjects": subjects,
	}
}

// awaitTenantRoles waits until every kube-apiserver's authorizer has the roles that the controller manager puts together.
func (s *Sandbox) awaitTenantRoles(ctx context.Context) error {
	credentials := func(verb, namespace, subresource string) authorizationv1.ResourceAttributes {
		return authorizationv1.ResourceAttributes{Verb: verb, Namespace: namespace, Group: "credentials.cozystack.io", Resource: "credentials", Subresource: subresource}
	}
	for _, last := range []struct {
		person string
		may    authorizationv1.ResourceAttributes
	}{
		{Jane, credentials("create", TenantAcme, "mint")},
		{Ivan, credentials("list", TenantAcme, "")},
		{Olga, credentials("create", TenantBeta, "mint")},
		{TenantRoot, credentials("create", TenantBeta, "mint")},
		{TenantRoot, authorizationv1.ResourceAttributes{Verb: "impersonate", Resource: "users", Name: Jane}},
		{TenantRoot, authorizationv1.ResourceAttributes{Verb: "impersonate", Resource: "groups", Name: groups[Jane][0]}},
	} {
		if err := s.awaitPermission(ctx, last.person, last.may); err != nil {
			return fmt.Errorf("waiting for the tenants' roles: %w", err)
		}
	}
	return nil
}

// LayAPI points the APIService of credentials.cozystack.io at MintAddress and waits until every kube-apiserver answers
// for it: the mint server has to listen already. While the APIService stands and nothing answers, no namespace of the
// cluster can be deleted.
func (s *Sandbox) LayAPI(ctx context.Context) error {
	_, port := split(s.mintAddress)
	number, err := strconv.ParseInt(port, 10, 64)
	if err != nil {
		return err
	}
	service := object{
		"apiVersion": "v1", "kind": "Service", "metadata": object{"name": ServiceName, "namespace": Namespace},
		"spec": object{"type": "ExternalName", "externalName": "localhost"},
	}
	api := object{
		"apiVersion": "apiregistration.k8s.io/v1", "kind": "APIService",
		"metadata": object{
			"name": "v1alpha1.credentials.cozystack.io",
			// Another value makes the kube-apiservers ask again at once, however long the API was down.
			"annotations": object{"sandbox/laid": time.Now().Format(time.RFC3339Nano)},
		},
		"spec": object{
			"group": "credentials.cozystack.io", "version": "v1alpha1",
			"groupPriorityMinimum": int64(1000), "versionPriority": int64(15),
			"caBundle": base64.StdEncoding.EncodeToString(s.serving.PEM()),
			"service":  object{"name": ServiceName, "namespace": Namespace, "port": number},
		},
	}
	for _, content := range []object{service, api} {
		if _, err := s.Apply(ctx, Namespace, content); err != nil {
			return err
		}
	}
	client, err := s.adminClient()
	if err != nil {
		return err
	}
	for number := range s.apiServers {
		url := s.APIServerURL(number) + "/apis/credentials.cozystack.io/v1alpha1"
		if err := wait.Until(ctx, process.Answers(client, url)); err != nil {
			return fmt.Errorf("waiting for the API of mintlog: %w", err)
		}
	}
	s.say("the API is served")
	return nil
}

func split(address string) (host, port string) {
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		panic(err) // it is one of ours
	}
	return host, port
}
