package connect

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/url"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/fields"
	conversion "k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/rest"

	"github.com/mintlog/mintlog/mint/api/v1alpha1"
	"github.com/mintlog/mintlog/store/attribution"
)

// kubernetesTimeout is how long kube-apiserver may take for an answer that who can do without.
const kubernetesTimeout = 5 * time.Second

// An Installation is mintlog as its own objects in Kubernetes show it.
type Installation struct {
	*Cluster                    // nil: it cannot be asked
	Namespace string            // mintlog's own
	Told      map[string]string // what the chart's parts are told, by flag
}

// Installation asks the APIService, which every installation has, and then the parts. Where that fails it is the usual one.
func (c *Cluster) Installation(ctx context.Context) (*Installation, error) {
	i := &Installation{Namespace: "mintlog", Told: map[string]string{}}
	if err := c.logIn(ctx); err != nil {
		return i, err
	}
	ctx, cancel := context.WithTimeout(ctx, kubernetesTimeout)
	defer cancel()
	services := c.Objects.Resource(schema.GroupVersionResource{Group: "apiregistration.k8s.io", Version: "v1", Resource: "apiservices"})
	service, err := services.Get(ctx, v1alpha1.SchemeGroupVersion.Version+"."+v1alpha1.GroupName, metav1.GetOptions{})
	if err != nil {
		return i, fmt.Errorf("find the mintlog installation: %w", err)
	}
	i.Cluster = c
	i.Namespace, _, _ = unstructured.NestedString(service.Object, "spec", "service", "namespace")
	var pods []corev1.PodSpec // of those that are there: it has others, or runs outside of the cluster
	for _, name := range []string{"mintlog-mint", "mintlog-archiver", "mintlog-projector"} {
		if d, err := c.Client.AppsV1().Deployments(i.Namespace).Get(ctx, name, metav1.GetOptions{}); err == nil {
			pods = append(pods, d.Spec.Template.Spec)
		}
	}
	if s, err := c.Client.AppsV1().StatefulSets(i.Namespace).Get(ctx, "mintlog", metav1.GetOptions{}); err == nil {
		pods = append(pods, s.Spec.Template.Spec)
	}
	for _, pod := range pods {
		for _, argument := range pod.Containers[0].Args {
			flag, value, _ := strings.Cut(argument, "=")
			i.Told[flag] = value
		}
	}
	return i, nil
}

// Forward is how to reach VictoriaLogs from here.
func (i *Installation) Forward() string {
	namespace, service, port := "NAMESPACE", "SERVICE", "9428"
	if u, err := url.Parse(i.Told["--victorialogs"]); err == nil && u.Host != "" {
		if name, ok := parseServiceName(u.Hostname(), i.Namespace); ok {
			service, namespace, port = name.service, name.namespace, cmp.Or(u.Port(), port)
		}
	}
	return fmt.Sprintf("kubectl port-forward -n %s service/%s 9428:%s", namespace, service, port)
}

// FindInstallation connects to the cluster first.
func (f *ClusterFlags) FindInstallation(ctx context.Context, name string) (*Installation, error) {
	c, err := f.Connect(name)
	if err != nil {
		return &Installation{Namespace: "mintlog"}, err
	}
	return c.Installation(ctx)
}

// Credential is an account as its tenant sees it; nil if there is none.
func (i *Installation) Credential(ctx context.Context, namespace, name string) (*v1alpha1.Credential, error) {
	ctx, cancel := context.WithTimeout(ctx, kubernetesTimeout)
	defer cancel()
	view, err := i.Objects.Resource(v1alpha1.SchemeGroupVersion.WithResource("credentials")).Namespace(namespace).Get(ctx, name, metav1.GetOptions{})
	if apierrors.IsNotFound(err) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	var c v1alpha1.Credential
	return &c, conversion.DefaultUnstructuredConverter.FromUnstructured(view.Object, &c)
}

// listTimeout is longer than kubernetesTimeout because a list asks the engines of all its accounts.
const listTimeout = 30 * time.Second

// Credentials lists the credentials of a namespace and a name, each of which may be empty. omitted holds the server's
// warnings about namespaces that it could not list.
func (i *Installation) Credentials(ctx context.Context, namespace, name string) (items []v1alpha1.Credential, omitted []string, err error) {
	ctx, cancel := context.WithTimeout(ctx, listTimeout)
	defer cancel()
	request := i.Client.Discovery().RESTClient().Get().AbsPath("/apis", v1alpha1.SchemeGroupVersion.String()).
		NamespaceIfScoped(namespace, namespace != "").Resource("credentials").
		SetHeader("Accept", "application/json").WarningHandler(rest.NoWarnings{}).MaxRetries(0)
	if name != "" {
		request.Param("fieldSelector", fields.OneTermEqualSelector("metadata.name", name).String())
	}
	result := request.Do(ctx)
	if err := result.Error(); err != nil {
		return nil, nil, err
	}
	for _, warning := range result.Warnings() {
		omitted = append(omitted, warning.Text)
	}
	body, _ := result.Raw()
	var list v1alpha1.CredentialList
	err = json.Unmarshal(body, &list)
	return list.Items, omitted, err
}

// OwnUsers are mintlog's parts as the audit log names them, unless the chart was told otherwise.
func OwnUsers(namespace string) []string {
	account := attribution.NamespacePrefix(namespace)
	return []string{account + "mint", account + "accounts", account + "projector"}
}
