package adopt

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/remotecommand"
	"k8s.io/streaming/pkg/httpstream"

	"github.com/mintlog/mintlog/cmd/internal/database"
	"github.com/mintlog/mintlog/internal/accountset"
	"github.com/mintlog/mintlog/internal/consumer"
	"github.com/mintlog/mintlog/internal/installation"
	"github.com/mintlog/mintlog/mint/enrolment"
)

var resources = map[string]schema.GroupVersionResource{
	"Pod":                   {Version: "v1", Resource: "pods"},
	"PodTemplate":           {Version: "v1", Resource: "podtemplates"},
	"ReplicationController": {Version: "v1", Resource: "replicationcontrollers"},
	"Secret":                {Version: "v1", Resource: "secrets"},
	"ServiceAccount":        {Version: "v1", Resource: "serviceaccounts"},
	"Deployment":            {Group: "apps", Version: "v1", Resource: "deployments"},
	"StatefulSet":           {Group: "apps", Version: "v1", Resource: "statefulsets"},
	"DaemonSet":             {Group: "apps", Version: "v1", Resource: "daemonsets"},
	"ReplicaSet":            {Group: "apps", Version: "v1", Resource: "replicasets"},
	"Job":                   {Group: "batch", Version: "v1", Resource: "jobs"},
	"CronJob":               {Group: "batch", Version: "v1", Resource: "cronjobs"},
	"Role":                  {Group: rbacv1.GroupName, Version: "v1", Resource: "roles"},
	"RoleBinding":           {Group: rbacv1.GroupName, Version: "v1", Resource: "rolebindings"},
	"Cluster":               {Group: "postgresql.cnpg.io", Version: "v1", Resource: "clusters"},
	"Pooler":                {Group: "postgresql.cnpg.io", Version: "v1", Resource: "poolers"},
	"AccountSet":            accountset.Resource,
	"ApplicationDefinition": {Group: "cozystack.io", Version: "v1alpha1", Resource: "applicationdefinitions"},
}

// clientKinds has each kind before its controllers, so that a list in this order misses none of them.
var clientKinds = []string{"Pod", "Job", "ReplicaSet", "ReplicationController", "PodTemplate", "CronJob", "Deployment", "StatefulSet", "DaemonSet"}

// An Adopter acts with the caller's identity.
type Adopter struct {
	Request
	Progress func(line string)
	// Administrator runs the SQL of an External database. It is never stored.
	Administrator consumer.Login

	server  *database.Server // of an External database, once it is reached
	tunnel  string           // the name of the pod through which it is reached, if any
	config  *rest.Config
	typed   kubernetes.Interface
	dynamic dynamic.Interface
}

// New makes no requests.
func New(config *rest.Config, r Request, progress func(string)) (a *Adopter, err error) {
	a = &Adopter{Request: r, Progress: progress, config: config}
	if a.typed, err = kubernetes.NewForConfig(config); err != nil {
		return nil, err
	}
	a.dynamic, err = dynamic.NewForConfig(config)
	return a, err
}

func (a *Adopter) resource(kind string) dynamic.ResourceInterface {
	return a.dynamic.Resource(resources[kind]).Namespace(a.Namespace)
}

func (a *Adopter) list(ctx context.Context, namespace string, kinds ...string) (objects []*object, err error) {
	for _, kind := range kinds {
		list, err := a.dynamic.Resource(resources[kind]).Namespace(namespace).List(ctx, metav1.ListOptions{})
		if err != nil {
			return nil, fmt.Errorf("listing %s: %w", resources[kind].GroupResource(), err)
		}
		for i := range list.Items {
			objects = append(objects, &list.Items[i])
		}
	}
	return objects, nil
}

// Plan reads the cluster and the database, and changes nothing.
func (a *Adopter) Plan(ctx context.Context) (*Plan, error) {
	s, err := a.observe(ctx)
	if err != nil {
		return nil, err
	}
	return NewPlan(a.Request, s)
}

func (a *Adopter) observe(ctx context.Context) (s *State, err error) {
	s = &State{}
	ownerSecret, err := a.findOwnerSecret(ctx, s)
	if err != nil {
		return nil, err
	}
	if s.owner, err = a.typed.CoreV1().Secrets(a.Namespace).Get(ctx, ownerSecret, metav1.GetOptions{}); err != nil {
		return nil, fmt.Errorf("reading the owner's Secret: %w", err)
	}
	s.source = s.owner
	if s.target, err = a.readClientSecret(ctx, a.Secret); err != nil {
		return nil, err
	}
	if err := a.observeTargetNamespace(ctx, s); err != nil {
		return nil, err
	}
	if err := a.observeInstallation(ctx, s); err != nil {
		return nil, err
	}
	kinds := slices.Concat(clientKinds, []string{"AccountSet", "ServiceAccount", "Role", "RoleBinding"})
	if s.objects, err = a.list(ctx, a.Namespace, kinds...); err != nil {
		return nil, err
	}
	if err := a.readConfigMaps(ctx, s); err != nil {
		return nil, err
	}
	if s.denied, err = a.readDenials(ctx); err != nil {
		return nil, err
	}
	if a.External != nil {
		return s, a.observeServer(ctx, s)
	}
	s.poolers, s.poolersError = a.list(ctx, a.Namespace, "Pooler")
	s.roles, err = a.readRoles(ctx)
	return s, err
}

// findOwnerSecret also reads the Cluster, if there is one.
func (a *Adopter) findOwnerSecret(ctx context.Context, s *State) (name string, err error) {
	if a.External != nil {
		return a.External.Secret, nil
	}
	if s.cluster, err = a.resource("Cluster").Get(ctx, a.Cluster, metav1.GetOptions{}); err != nil {
		return "", fmt.Errorf("reading the CloudNativePG Cluster %s: %w", a.Cluster, err)
	}
	c, err := readCluster(s.cluster)
	return c.ownerSecret, err
}

func (a *Adopter) observeInstallation(ctx context.Context, s *State) (err error) {
	if s.identities, err = enrolment.Find(ctx, a.typed); err != nil {
		return err
	}
	definitions, err := a.list(ctx, metav1.NamespaceNone, "ApplicationDefinition")
	if err != nil && !apierrors.IsNotFound(err) {
		return err
	}
	for _, definition := range definitions {
		s.kinds = append(s.kinds, text(definition, "spec", "application", "kind"))
	}
	if s.mintServer, err = installation.In(a.typed, s.identities.Namespace).RunningAs(ctx, s.identities.Mint); err != nil {
		return fmt.Errorf("cannot find mintlog's image: %w", err)
	}
	return nil
}

func (a *Adopter) readRoles(ctx context.Context) (roles map[string]databaseRole, err error) {
	out, err := a.psql(ctx, rolesQuery(rejectedByRule))
	if err != nil {
		return nil, err
	}
	return roles, json.Unmarshal(out, &roles)
}

// psql runs statements on the primary as the superuser, in one transaction.
func (a *Adopter) psql(ctx context.Context, sql string) ([]byte, error) {
	o, err := a.resource("Cluster").Get(ctx, a.Cluster, metav1.GetOptions{})
	if err != nil {
		return nil, err
	}
	primary := text(o, "status", "currentPrimary")
	if primary == "" {
		return nil, errors.New("the Cluster has no primary")
	}
	var stdout bytes.Buffer
	if err := a.exec(ctx, primary, "postgres", psqlCommand, strings.NewReader(sql), &stdout); err != nil {
		return nil, err
	}
	return stdout.Bytes(), nil
}

func (a *Adopter) exec(ctx context.Context, pod, container string, command []string, in io.Reader, out io.Writer) error {
	address := a.typed.CoreV1().RESTClient().Post().Namespace(a.Namespace).Resource("pods").Name(pod).SubResource("exec").
		VersionedParams(&corev1.PodExecOptions{Container: container, Command: command, Stdin: true, Stdout: true, Stderr: true}, scheme.ParameterCodec).URL()
	websocket, err := remotecommand.NewWebSocketExecutor(a.config, http.MethodGet, address.String())
	if err != nil {
		return err
	}
	spdy, err := remotecommand.NewSPDYExecutor(a.config, http.MethodPost, address)
	if err != nil {
		return err
	}
	executor, err := remotecommand.NewFallbackExecutor(websocket, spdy, func(err error) bool {
		return httpstream.IsUpgradeFailure(err) || httpstream.IsHTTPSProxyError(err)
	})
	if err != nil {
		return err
	}
	var stderr bytes.Buffer
	if err := executor.StreamWithContext(ctx, remotecommand.StreamOptions{Stdin: in, Stdout: out, Stderr: &stderr}); err != nil {
		if ctx.Err() != nil { // the streams may still be written
			return ctx.Err()
		}
		return fmt.Errorf("running %s in pod/%s: %w %s", command[0], pod, err, bytes.TrimSpace(stderr.Bytes()))
	}
	return nil
}
