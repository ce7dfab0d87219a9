package serve

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	rbacv1 "k8s.io/api/rbac/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/yaml"

	"github.com/mintlog/mintlog/cmd/internal/cli"
	"github.com/mintlog/mintlog/cmd/internal/connect"
	"github.com/mintlog/mintlog/cmd/printable"
	"github.com/mintlog/mintlog/mint/kms"
	"github.com/mintlog/mintlog/mint/kms/wire"
	"github.com/mintlog/mintlog/mint/policyprobe"
)

// kmsFlags say which KMS is read, and what of it.
type kmsFlags struct {
	host, scope, serviceAccount string
	allowed, allowedPaths       []string
	requireTLS                  bool
}

func (f *kmsFlags) Bind(flags *pflag.FlagSet) {
	f.scope, f.serviceAccount = "/{namespace}", "kms"
	flags.Var(cli.Text{Value: &f.host, Check: isKMS}, "host", "HOST:PORT of the KMS for KMSSecrets without hostAPI")
	flags.StringSliceVar(&f.allowed, "allowed-hosts", nil, "HOST:PORT of each further KMS that hostAPI may name")
	flags.Var(cli.Text{Value: &f.scope, Check: kms.CheckScope}, "scope", "KMS path of each namespace; its KMSSecrets may read this path and those below it")
	flags.StringArrayVar(&f.allowedPaths, "allowed-path", nil, "`NAMESPACE=PATH` that may be read in addition to --scope; * is every namespace, / is the root alone (repeatable)")
	flags.BoolVar(&f.requireTLS, "require-tls", false, "refuse to sync a KMSSecret whose credentialsRef holds no TLS certificates")
	flags.Var(cli.Text{Value: &f.serviceAccount, Check: connect.IsServiceAccount}, "service-account", "this component's ServiceAccount in --namespace, used in suggested commands")
}

func isKMS(host string) error {
	_, err := wire.Address(host)
	return err
}

func (f *kmsFlags) Validate() error {
	if f.host == "" && len(f.allowed) == 0 {
		return errors.New("--host or --allowed-hosts is required")
	}
	for _, host := range f.allowed {
		if err := isKMS(host); err != nil {
			return fmt.Errorf("--allowed-hosts %q: %w", host, err)
		}
	}
	for _, entry := range f.allowedPaths {
		namespace, path, ok := strings.Cut(entry, "=")
		if !ok {
			return fmt.Errorf("--allowed-path %q: must be NAMESPACE=PATH", entry)
		}
		if err := kms.CheckAllowedPath(namespace, path); err != nil {
			return fmt.Errorf("--allowed-path %q: %w", entry, err)
		}
	}
	return nil
}

func (f *kmsFlags) pathsByNamespace() map[string][]string {
	paths := map[string][]string{}
	for _, entry := range f.allowedPaths {
		namespace, path, _ := strings.Cut(entry, "=")
		paths[namespace] = append(paths[namespace], path)
	}
	return paths
}

func kmsCommand() *cobra.Command {
	kubernetes, house, f := &connect.ClusterFlags{}, &houseFlags{}, &kmsFlags{}
	c := running(&cobra.Command{
		Use:   "kms",
		Short: "Sync Secrets from a KMS",
		Long: `kms syncs each KMSSecret's target Secret from a path in a Lux KMS that accepts
first-generation ZAP requests. It syncs when a KMSSecret changes and at every
resync interval. If a read fails, the Secret stays unchanged.

It has no access to Secrets until "mintlog kms grant" grants it for a KMSSecret.`,
		Example: `  mintlog kms --host kms.kms:9999
  mintlog kms grant --namespace tenant-acme orders`,
	}, func(_ context.Context, p runtime) ([]part, error) { return f.parts(p, house, kubernetes) }, kubernetes, house, f)
	c.AddCommand(kmsGrantCommand())
	return c
}

func (f *kmsFlags) parts(p runtime, house *houseFlags, kubernetes *connect.ClusterFlags) ([]part, error) {
	c, err := kubernetes.Connect("kms")
	if err != nil {
		return nil, err
	}
	operator, err := kms.New(kms.Options{
		Client: c.Client, Objects: c.Objects, Host: f.host, AllowedHosts: f.allowed, Scope: f.scope,
		AllowedPaths: f.pathsByNamespace(), RequireTLS: f.requireTLS,
		ServiceAccount: house.namespace + ":" + f.serviceAccount, Log: p.Log.With("part", "kms"), Registerer: p.Registry,
	})
	if err != nil {
		return nil, err
	}
	return []part{house.guard(p, "kms", c, operator.Run, policyprobe.KMSTargets)}, nil
}

// kmsGrantFlags say what is granted, to whom, and by whom.
type kmsGrantFlags struct {
	kubernetes                connect.ClusterFlags
	namespace, serviceAccount string
	print                     bool
}

func kmsGrantCommand() *cobra.Command {
	var f kmsGrantFlags
	c := &cobra.Command{
		Use:   "grant NAME",
		Short: "Grant mintlog access to one KMSSecret's Secrets",
		Long: `grant applies a Role and a RoleBinding that let "mintlog kms" write a
KMSSecret's target Secret and read its credentials Secret. You must hold these
permissions yourself. Both objects are deleted with the KMSSecret. Run the
command again if credentialsRef changes.

With --print it prints them for a GitOps repository instead.`,
		Example: `  mintlog kms grant --namespace tenant-acme orders
  mintlog kms grant --namespace tenant-acme orders --print > orders-grant.yaml`,
		Args: cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, names []string) error { return f.run(c.Context(), c.OutOrStdout(), names[0]) },
	}
	flags := c.Flags()
	f.kubernetes.BindPerson(flags)
	flags.VarP(cli.Text{Value: &f.namespace, Check: connect.IsNamespace}, "namespace", "n", "namespace of the KMSSecret")
	flags.StringVar(&f.serviceAccount, "service-account", kms.DefaultServiceAccount, `ServiceAccount of "mintlog kms", as NAMESPACE:NAME`)
	flags.BoolVar(&f.print, "print", false, "print the grant as YAML instead of applying it")
	return c
}

// run lays the grant, or prints it.
func (f *kmsGrantFlags) run(ctx context.Context, out io.Writer, name string) error {
	namespace, account, _ := strings.Cut(f.serviceAccount, ":")
	if f.namespace == "" {
		return errors.New("--namespace is required")
	}
	if err := errors.Join(connect.IsNamespace(namespace), connect.IsServiceAccount(account)); err != nil {
		return fmt.Errorf("--service-account %q: must be NAMESPACE:NAME", f.serviceAccount)
	}
	c, err := f.kubernetes.Connect("kms-grant")
	if err != nil {
		return err
	}
	object, err := c.Objects.Resource(kms.Resource).Namespace(f.namespace).Get(ctx, name, metav1.GetOptions{})
	if apierrors.IsNotFound(err) {
		return fmt.Errorf("there is no KMSSecret %s in %s: apply it first", name, f.namespace)
	}
	if err != nil {
		return fmt.Errorf("read the KMSSecret: %w", err)
	}
	secret, err := kms.Read(object)
	if err != nil {
		return err
	}
	if f.print {
		secret.UID = "" // another cluster's would have the grant deleted there
	}
	role, binding := kms.Grant(secret, f.serviceAccount)
	for _, grant := range []struct {
		resource string
		object   any
	}{{"roles", role}, {"rolebindings", binding}} {
		manifest, err := yaml.Marshal(grant.object)
		if err == nil && f.print {
			_, err = fmt.Fprintf(out, "---\n%s", manifest)
		} else if err == nil {
			resource := rbacv1.SchemeGroupVersion.WithResource(grant.resource)
			_, err = c.Objects.Resource(resource).Namespace(f.namespace).Patch(ctx, role.Name, types.ApplyPatchType, manifest, metav1.PatchOptions{FieldManager: "mintlog", Force: new(true)})
		}
		if err != nil {
			return fmt.Errorf("apply the grant's %s: %w", grant.resource, err)
		}
	}
	if !f.print {
		fmt.Fprintf(out, "mintlog may now use the Secrets of the KMSSecret %s in %s.\n", printable.Escape(name), printable.Escape(f.namespace))
	}
	return nil
}
