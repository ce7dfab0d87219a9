package adopt

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/mintlog/mintlog/cmd/internal/database"
)

const (
	tunnelTimeout = 3 * time.Minute
	// tunnelLifetime ends the pod of a run that was killed.
	tunnelLifetime = 2 * time.Hour
	tunnelName     = "tunnel"
)

// reachServer finds a route to the database, and completes its port and engine. It takes the image from mintlog's pod.
func (a *Adopter) reachServer(ctx context.Context, mintlog corev1.PodSpec) (err error) {
	if a.server != nil {
		return nil
	}
	server := a.External.Server
	if !a.External.ViaPod {
		server.Dial = database.DialDirectly
		if a.server, err = probe(ctx, server, database.DialTimeout); err == nil {
			return nil
		}
		a.Progress(fmt.Sprintf("This machine cannot reach %s, so a temporary pod relays the connection.", server.Host))
	}
	if failure := a.startTunnel(ctx, mintlog); failure != nil {
		return errors.Join(err, fmt.Errorf("starting a pod to reach the database: %w", failure))
	}
	server.Dial = database.TunnelDialer(func(ctx context.Context, address string, in io.Reader, out io.Writer) error {
		return a.exec(ctx, a.tunnel, tunnelName, []string{"/mintlog", "applier", "tunnel", address}, in, out)
	})
	if a.server, err = probe(ctx, server, tunnelTimeout); err != nil {
		return fmt.Errorf("a pod in %s cannot reach %s: %s", a.Namespace, server.Host, strings.ReplaceAll(err.Error(), "\n", "; "))
	}
	return nil
}

// probe tries the given port, or else each engine's. It takes MariaDB for MySQL, which inspectMySQL corrects.
func probe(ctx context.Context, server database.Server, timeout time.Duration) (*database.Server, error) {
	engines := []database.Engine{server.Engine}
	if server.Engine == "" && server.Port == 0 {
		engines = []database.Engine{database.PostgreSQL, database.MySQL}
	}
	var failures error
	for _, engine := range engines {
		candidate := server
		if candidate.Engine = engine; candidate.Port == 0 {
			candidate.Port = engine.DefaultPort()
		}
		err := identify(ctx, &candidate, timeout)
		if err == nil {
			return &candidate, nil
		}
		failures = errors.Join(failures, err)
	}
	return nil, failures
}

func identify(ctx context.Context, server *database.Server, dialTimeout time.Duration) error {
	dialing, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	connection, err := server.Dial(dialing, server.Address())
	if err != nil {
		return err
	}
	defer connection.Close()
	if server.Engine == "" {
		server.Engine, err = database.Identify(ctx, connection)
	}
	return err
}

// startTunnel creates a pod with the applier's labels, so that the same NetworkPolicies apply. It has no token and sees no login.
func (a *Adopter) startTunnel(ctx context.Context, mintlog corev1.PodSpec) error {
	objects, err := a.applierObjects(mintlog, nil)
	if err != nil {
		return err
	}
	var deployment struct {
		Spec struct{ Template corev1.PodTemplateSpec }
	}
	if err := convert(objects[len(objects)-1].Object, &deployment); err != nil {
		return err
	}
	pod := &corev1.Pod{ObjectMeta: deployment.Spec.Template.ObjectMeta, Spec: deployment.Spec.Template.Spec}
	pod.GenerateName = a.Cluster + "-tunnel-"
	pod.Labels["app.kubernetes.io/name"] = "mintlog-tunnel" // so that the applier's Deployment does not select it
	pod.Spec.ServiceAccountName, pod.Spec.AutomountServiceAccountToken = "", new(false)
	pod.Spec.RestartPolicy, pod.Spec.ActiveDeadlineSeconds = corev1.RestartPolicyNever, new(int64(tunnelLifetime.Seconds()))
	container := &pod.Spec.Containers[0]
	container.Name, container.Args, container.LivenessProbe = tunnelName, []string{"applier", "tunnel"}, nil
	pods := a.typed.CoreV1().Pods(a.Namespace)
	if pod, err = pods.Create(ctx, pod, metav1.CreateOptions{FieldManager: fieldManager}); err != nil {
		return err
	}
	a.tunnel = pod.Name
	ctx, cancel := context.WithTimeout(ctx, tunnelTimeout)
	defer cancel()
	return a.poll(ctx, func(ctx context.Context) (string, error) {
		pod, err := pods.Get(ctx, a.tunnel, metav1.GetOptions{})
		switch {
		case err != nil, pod.Status.Phase == corev1.PodRunning:
			return "", err
		case pod.Status.Phase != corev1.PodPending:
			return "", fmt.Errorf("pod/%s has ended: the image %s must be mintlog 0.8.0 or later", pod.Name, container.Image)
		}
		return fmt.Sprintf("pod/%s is in the phase %s", pod.Name, pod.Status.Phase), nil
	})
}

// Close deletes the temporary pod, if there is one, even after ctx has ended.
func (a *Adopter) Close(ctx context.Context) {
	if a.tunnel == "" {
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 10*time.Second)
	defer cancel()
	if err := a.typed.CoreV1().Pods(a.Namespace).Delete(ctx, a.tunnel, metav1.DeleteOptions{}); err != nil && !apierrors.IsNotFound(err) {
		a.Progress(fmt.Sprintf("Warning: pod/%s was not deleted: %v.", a.tunnel, err))
	}
}
