package connect

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/url"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/fields"
	conversion "k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/rest"

	"github.com/mintlog/mintlog/internal/installation"
	"github.com/mintlog/mintlog/mint/api/v1alpha1"
	"github.com/mintlog/mintlog/store/attribution"
)

// kubernetesTimeout is how long kube-apiserver may take for an answer that who can do without.
const kubernetesTimeout = 5 * time.Second

// An Installation is what a command knows about mintlog, with the connection to its cluster.
type Installation struct {
	*Cluster // nil if it cannot be asked
	installation.Settings
	Namespace string
}

// Installation finds mintlog and reads its settings. With an error, it returns the defaults.
func (c *Cluster) Installation(ctx context.Context) (*Installation, error) {
	if err := c.logIn(ctx); err != nil {
		return unknownInstallation(), err
	}
	ctx, cancel := context.WithTimeout(ctx, kubernetesTimeout)
	defer cancel()
	found, err := installation.Find(ctx, c.Client)
	if err != nil {
		return unknownInstallation(), err
	}
	return &Installation{Cluster: c, Namespace: found.Namespace, Settings: found.ReadSettings(ctx)}, nil
}

func unknownInstallation() *Installation {
	return &Installation{Namespace: installation.DefaultNamespace}
}

// Forward is how to reach VictoriaLogs from here.
func (i *Installation) Forward() string {
	namespace, service, port := "NAMESPACE", "SERVICE", "9428"
	if u, err := url.Parse(i.ArchiveURL); err == nil && u.Host != "" {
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
		return unknownInstallation(), err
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
