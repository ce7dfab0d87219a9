package plugin

import (
	"github.com/spf13/pflag"
	"k8s.io/apimachinery/pkg/util/validation"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
)

// targetFlags say where the target Secret and its clients are, if not beside the credentials.
type targetFlags struct{ namespace, kubeconfig, context string }

func (f *targetFlags) add(flags *pflag.FlagSet) {
	flags.StringVar(&f.namespace, "target-namespace", "", "Namespace of the Secret and its workloads. Defaults to the name of the credentials' namespace, also in another cluster.")
	flags.StringVar(&f.kubeconfig, "target-kubeconfig", "", "Kubeconfig of the cluster that has the Secret and its workloads.")
	flags.StringVar(&f.context, "target-context", "", "Context of that cluster, in --target-kubeconfig or else in the usual kubeconfig.")
}

// check refuses an empty value, because a script's unset variable must not select a Secret beside the credentials.
func (f *targetFlags) check(flags *pflag.FlagSet) error {
	for name, value := range map[string]string{"target-namespace": f.namespace, "target-kubeconfig": f.kubeconfig, "target-context": f.context} {
		if flags.Changed(name) && value == "" {
			return usage("--%s must not be empty", name)
		}
	}
	return checkTargetNamespace(f.namespace)
}

func checkTargetNamespace(namespace string) error {
	if namespace != "" && len(validation.IsDNS1123Label(namespace)) > 0 {
		return usage("--target-namespace must be a namespace name, not %q", namespace)
	}
	return nil
}

// targetConfig returns the connection to the target's cluster, or nil if no flag names one. kubectl's connection flags, such
// as --token and --as, are meant for the credentials' cluster and are never sent to another.
func (c *connection) targetConfig(f targetFlags, source *client) (*rest.Config, error) {
	if f.kubeconfig == "" && f.context == "" {
		return nil, nil
	}
	rules := clientcmd.NewDefaultClientConfigLoadingRules()
	rules.ExplicitPath = f.kubeconfig
	if f.kubeconfig == "" {
		rules.ExplicitPath = *c.flags.KubeConfig
	}
	// The usual, deferred loader would take an empty file for the pod's own cluster.
	kubeconfig, err := rules.Load()
	if err != nil {
		return nil, other(nothingChanged, "reading the target's kubeconfig: %w", err)
	}
	config, err := clientcmd.NewNonInteractiveClientConfig(*kubeconfig, f.context, &clientcmd.ConfigOverrides{}, rules).ClientConfig()
	if err != nil {
		return nil, other(nothingChanged+" Check --target-kubeconfig and --target-context.", "reading the target's kubeconfig: %w", err)
	}
	config.Timeout = source.config.Timeout
	c.prepare(config, source.warnings)
	return config, nil
}
