package connect

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/pflag"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	apiruntime "k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/kubernetes"
	_ "k8s.io/client-go/plugin/pkg/client/auth" // OIDC kubeconfigs
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
	"k8s.io/client-go/tools/pager"

	"github.com/mintlog/mintlog/cmd/internal/cli"
	"github.com/mintlog/mintlog/mint/enrolment"
	"github.com/mintlog/mintlog/store/event"
)

// ClusterFlags say which Kubernetes to talk to, and as whom, as kubectl's do.
type ClusterFlags struct {
	Kubeconfig, context string
	person              bool                 // whose own kubeconfig is taken where none is given
	identities          enrolment.Identities // from deprecated flags
	flags               *pflag.FlagSet
}

// Bind adds the flag of a part, which has an identity of its own.
func (f *ClusterFlags) Bind(flags *pflag.FlagSet) {
	flags.Var(cli.Text{Value: &f.Kubeconfig, Check: cli.IsFile}, "kubeconfig", "path to a kubeconfig file; default: the pod's ServiceAccount")
}

// BindPerson adds those of a command that has the rights of whoever runs it.
func (f *ClusterFlags) BindPerson(flags *pflag.FlagSet) {
	f.person, f.flags = true, flags
	flags.StringVar(&f.Kubeconfig, "kubeconfig", "", "path to the kubeconfig file; default: $KUBECONFIG, or ~/.kube/config")
	flags.StringVar(&f.context, "context", "", "kubeconfig context to use")
}

// Arguments repeats --context and --kubeconfig for a suggested command, each preceded by a space.
func (f *ClusterFlags) Arguments() string { return cli.ClusterArguments(f.flags) }

// A Cluster is Kubernetes as somebody may use it.
type Cluster struct {
	Config  *rest.Config
	Client  kubernetes.Interface // of built-in types, in their binary form
	Objects dynamic.Interface
}

// Connect makes the clients, of which the audit log has the name. Requests are not throttled here: a mint must not wait
// behind others, and kube-apiserver has priority and fairness of its own.
func (f *ClusterFlags) Connect(name string) (*Cluster, error) {
	rules := &clientcmd.ClientConfigLoadingRules{} // of a part: its file, or its ServiceAccount
	if f.person {
		rules = clientcmd.NewDefaultClientConfigLoadingRules()
	}
	rules.ExplicitPath = f.Kubeconfig
	config, err := clientcmd.NewNonInteractiveDeferredLoadingClientConfig(rules, &clientcmd.ConfigOverrides{CurrentContext: f.context}).ClientConfig()
	if clientcmd.IsEmptyConfig(err) && !f.person { // a component ignores KUBECONFIG
		return nil, errors.New("no cluster is configured: give --kubeconfig, or run this command in a pod")
	}
	if clientcmd.IsEmptyConfig(err) {
		return nil, errors.New("no cluster is configured: give --kubeconfig or set KUBECONFIG")
	}
	if err != nil {
		return nil, fmt.Errorf("--kubeconfig: %w", err)
	}
	config.QPS, config.UserAgent = -1, "mintlog-"+name
	if !f.person {
		if err := failOverQuickly(config); err != nil {
			return nil, err
		}
	}
	binary := rest.CopyConfig(config)
	binary.AcceptContentTypes, binary.ContentType = "application/vnd.kubernetes.protobuf,application/json", "application/vnd.kubernetes.protobuf"
	client, err := kubernetes.NewForConfig(binary)
	if err != nil {
		return nil, fmt.Errorf("--kubeconfig: %w", err)
	}
	objects, err := dynamic.NewForConfig(config)
	if err != nil {
		return nil, fmt.Errorf("--kubeconfig: %w", err)
	}
	return &Cluster{config, client, objects}, nil
}

// List is all of a resource, sorted by namespace and name.
func (c *Cluster) List(ctx context.Context, resource schema.GroupVersionResource, selector string) ([]*unstructured.Unstructured, error) {
	var all []*unstructured.Unstructured
	err := pager.New(func(ctx context.Context, o metav1.ListOptions) (apiruntime.Object, error) {
		return c.Objects.Resource(resource).List(ctx, o)
	}).EachListItem(ctx, metav1.ListOptions{LabelSelector: selector}, func(o apiruntime.Object) error {
		all = append(all, o.(*unstructured.Unstructured))
		return nil
	})
	if err != nil {
		return nil, fmt.Errorf("list %s: %w", resource.Resource, err)
	}
	slices.SortFunc(all, func(a, b *unstructured.Unstructured) int {
		return cmp.Or(cmp.Compare(a.GetNamespace(), b.GetNamespace()), cmp.Compare(a.GetName(), b.GetName()))
	})
	return all, nil
}

// AccountSecrets gives all account Secrets, a page at a time.
func (c *Cluster) AccountSecrets(ctx context.Context, handle func(*corev1.Secret)) error {
	pages := pager.New(func(ctx context.Context, o metav1.ListOptions) (apiruntime.Object, error) {
		return c.Client.CoreV1().Secrets(metav1.NamespaceAll).List(ctx, o)
	})
	pages.PageBufferSize = 1 // the default holds 5,000 Secrets
	err := pages.EachListItem(ctx, metav1.ListOptions{LabelSelector: event.AccountLabel + "=true"}, func(o apiruntime.Object) error {
		handle(o.(*corev1.Secret))
		return nil
	})
	if err != nil {
		return fmt.Errorf("read the account Secrets: %w", err)
	}
	return nil
}
