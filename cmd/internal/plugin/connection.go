package plugin

import (
	"context"
	"fmt"
	"net/http"
	goruntime "runtime"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/cli-runtime/pkg/genericclioptions"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"

	"github.com/mintlog/mintlog/cmd/internal/cli"
	"github.com/mintlog/mintlog/cmd/printable"
	"github.com/mintlog/mintlog/cmd/version"
	"github.com/mintlog/mintlog/mint/api/v1alpha1"
	api "github.com/mintlog/mintlog/mint/client"
)

// readRetries is how often a read is repeated while the server asks for it by Retry-After. A mint or revoke is sent
// once: a 503 does not say that nothing was stored, a repeat under --if-id would then collide with itself, and every
// mint is an entry of the history and work for the engine's operator. The exit code tells a script to repeat.
const readRetries = api.ReadRetries

// completionTimeout is how long a shell waits for names.
const completionTimeout = 3 * time.Second

// A connection is the way from the command line's flags to the API server.
type connection struct {
	flags    *genericclioptions.ConfigFlags
	flagSet  *pflag.FlagSet
	terminal terminal
	level    int // of what is told about requests
}

// open returns a client and the namespace that flags and kubeconfig name.
func (c *connection) open() (*client, error) {
	config, namespace, err := c.configuration()
	if err != nil {
		return nil, err
	}
	warned := &warnings{terminal: c.terminal}
	c.prepare(config, warned)
	typed, err := api.New(config, namespace)
	if err != nil {
		return nil, other("", "preparing the connection: %w", err)
	}
	return &client{
		typed: typed, rest: typed.RESTClient(), config: config, namespace: namespace, warnings: warned,
		clusterFlags: cli.ClusterArguments(c.flagSet, "cluster", "server", "user"),
	}, nil
}

// prepare applies the plugin's settings to the connection to a cluster.
func (c *connection) prepare(config *rest.Config, warned *warnings) {
	config.WarningHandler = warned
	config.UserAgent = fmt.Sprintf("kubectl-credentials/%s (%s/%s)", version.Number(), goruntime.GOOS, goruntime.GOARCH)
	config.QPS = -1 // a command asks what it needs to; priority and fairness are the server's
	if c.level >= tellRequests {
		config.Wrap(func(next http.RoundTripper) http.RoundTripper { return teller{next: next, terminal: c.terminal} })
	}
}

// nowhere is the server that kubectl's flags stand for where nothing names one.
const nowhere = "http://localhost:8080"

func (c *connection) configuration() (*rest.Config, string, error) {
	if _, err := clientcmd.ParseTimeout(*c.flags.Timeout); err != nil {
		return nil, "", usage("--request-timeout must be a number of seconds or a duration such as 2m, not %q", *c.flags.Timeout)
	}
	loader := c.flags.ToRawKubeConfigLoader()
	raw, err := loader.RawConfig()
	if err != nil {
		return nil, "", unreadable(err)
	}
	namespace, _, err := loader.Namespace()
	if err != nil {
		return nil, "", unreadable(err)
	}
	if problems := rest.IsValidPathSegmentName(namespace); len(problems) > 0 {
		return nil, "", usage("%q is not a valid namespace name: it %s", namespace, strings.Join(problems, ", "))
	}
	config, err := c.flags.ToRESTConfig()
	if err != nil {
		return nil, "", unreadable(err)
	}
	if len(raw.Clusters) == 0 && *c.flags.APIServer == "" && config.Host == nowhere {
		return nil, "", other("Set --kubeconfig or KUBECONFIG.", "no cluster is configured")
	}
	return config, namespace, nil
}

func unreadable(kubeconfig error) *failure {
	hint := ""
	if clientcmd.IsContextNotFound(kubeconfig) {
		hint = "See kubectl config get-contexts."
	}
	return other(hint, "reading the kubeconfig: %w", kubeconfig)
}

// warnings prints and counts what the server puts into Warning headers.
type warnings struct {
	terminal terminal
	count    atomic.Int64
}

func (w *warnings) HandleWarningHeader(code int, _, text string) {
	if code == 299 && text != "" {
		w.count.Add(1)
		fmt.Fprintf(w.terminal.err, "Warning: %s\n", printable.Escape(text))
	}
}

// tellRequests is the level of --v at which requests are told of. No level tells more.
const tellRequests = 6

// A teller tells on standard error which requests were made: never a header or a body, in which tokens and passwords are.
type teller struct {
	next     http.RoundTripper
	terminal terminal
}

func (t teller) RoundTrip(r *http.Request) (*http.Response, error) {
	began := time.Now()
	response, err := t.next.RoundTrip(r)
	came := "no response"
	if err == nil {
		came = response.Status
	}
	fmt.Fprintf(t.terminal.err, "%s %s: %s in %d ms\n", printable.Escape(r.Method), printable.Escape(r.URL.Redacted()), printable.Escape(came), time.Since(began).Milliseconds())
	return response, err
}

// A client speaks to the credentials of one namespace. Its errors are failures.
type client struct {
	typed        *api.Client
	rest         rest.Interface // for output that is passed through as the server sent it
	config       *rest.Config
	namespace    string
	clusterFlags string
	warnings     *warnings
}

// call describes a request for a credential, or for the list if the name is empty.
func (c *client) call(credential string) call {
	return call{namespace: c.namespace, credential: credential, clusterFlags: c.clusterFlags}
}

// list returns the body of a namespace's list in the media type asked for. An empty selector is everything.
func (c *client) list(ctx context.Context, namespace, selector, accept string) ([]byte, error) {
	request := c.rest.Get().Namespace(namespace).Resource(v1alpha1.CredentialResource).SetHeader("Accept", accept).MaxRetries(readRetries)
	if selector != "" {
		request.Param("labelSelector", selector)
	}
	if accept == acceptTable {
		request.Param("includeObject", string(metav1.IncludeObject))
	}
	return c.answer(ctx, request, call{namespace: namespace, clusterFlags: c.clusterFlags})
}

// get returns the body of one credential.
func (c *client) get(ctx context.Context, credential string) ([]byte, error) {
	request := c.rest.Get().Namespace(c.namespace).Resource(v1alpha1.CredentialResource).Name(credential).MaxRetries(readRetries)
	return c.answer(ctx, request, c.call(credential))
}

// credential reads one credential. Its failure suggests no other name.
func (c *client) credential(ctx context.Context, name string) (v1alpha1.Credential, error) {
	credential, err := c.typed.Get(ctx, name)
	if err != nil {
		return v1alpha1.Credential{}, c.pointToCozystack(ctx, c.call(name), c.call(name).failed(err))
	}
	return *credential, nil
}

func (c *client) answer(ctx context.Context, request *rest.Request, a call) ([]byte, error) {
	result := request.Do(ctx)
	if err := result.Error(); err != nil {
		return nil, c.explain(ctx, a, err)
	}
	text, _ := result.Raw()
	return text, nil
}

// explain turns the error of a request into a failure, and suggests a similar name if the credential was not found.
func (c *client) explain(ctx context.Context, a call, err error) *failure {
	f := a.failed(err)
	if f.code == exitNotFound && a.credential != "" && !isNotServed(err) {
		f.hint = c.suggest(ctx, a.credential) + f.hint
	}
	return c.pointToCozystack(ctx, a, f)
}

// suggest names the credential that was probably meant, if there is one and the caller may list.
func (c *client) suggest(ctx context.Context, given string) string {
	names, _ := c.names(ctx)
	if near := printable.Near(given, names); near != "" {
		return fmt.Sprintf("Did you mean %s? ", printable.Escape(near))
	}
	return ""
}

func (c *client) names(ctx context.Context) ([]string, error) {
	list, err := c.typed.List(ctx, metav1.ListOptions{})
	if err != nil {
		return nil, err
	}
	var names []string
	for _, credential := range list.Items {
		names = append(names, credential.Name)
	}
	return names, nil
}

// complete offers the names of the namespace's credentials to a shell.
func (c *connection) complete(cmd *cobra.Command, args []string, begun string) ([]string, cobra.ShellCompDirective) {
	if len(args) > 0 {
		return nil, cobra.ShellCompDirectiveNoFileComp
	}
	client, err := c.open()
	if err != nil {
		return nil, cobra.ShellCompDirectiveError
	}
	ctx, cancel := context.WithTimeout(cmd.Context(), completionTimeout)
	defer cancel()
	names, err := client.names(ctx)
	if err != nil {
		return nil, cobra.ShellCompDirectiveError
	}
	return slices.DeleteFunc(names, func(n string) bool {
		return !strings.HasPrefix(n, begun) || printable.Name(n) != n
	}), cobra.ShellCompDirectiveNoFileComp
}

// oneName reads the argument NAME, which may also be what `kubectl get -o name` printed.
func oneName(_ *cobra.Command, args []string) error {
	if len(args) != 1 {
		return usage("expected one NAME, got %d arguments", len(args))
	}
	n := credentialName(args[0])
	if problems := rest.IsValidPathSegmentName(n); n == "" || len(problems) > 0 {
		return usage("%s", strings.Join(append([]string{fmt.Sprintf("%q is not a valid credential name", args[0])}, problems...), ": it "))
	}
	return nil
}

func credentialName(argument string) string {
	kind, n, found := strings.Cut(argument, "/")
	kind = strings.TrimSuffix(kind, "."+v1alpha1.GroupName)
	if found && (kind == "credential" || kind == v1alpha1.CredentialResource) {
		return n
	}
	return argument
}
