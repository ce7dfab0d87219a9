package connect

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/util/intstr"
	"k8s.io/client-go/tools/portforward"
	"k8s.io/client-go/transport/spdy"
	"k8s.io/streaming/pkg/httpstream"
)

// ErrNoReadyPod means that a Service was found, but is down.
var ErrNoReadyPod = errors.New("no ready pod")

// dialService connects to a host:port that names a Service for mintlog's pods. It needs the permissions of kubectl
// port-forward, but opens no local port. Each connection selects its pod, so a long command survives a restart.
func (i *Installation) dialService(ctx context.Context, _, address string) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, kubernetesTimeout)
	defer cancel()
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		return nil, err
	}
	name, ok := parseServiceName(host, i.Namespace)
	if !ok {
		return nil, fmt.Errorf("%s is not the name of a Service", host)
	}
	core := i.Client.CoreV1()
	service, err := core.Services(name.namespace).Get(ctx, name.service, metav1.GetOptions{})
	if err != nil {
		return nil, err
	}
	if len(service.Spec.Selector) == 0 {
		return nil, fmt.Errorf("the Service %s/%s has no selector", name.namespace, name.service)
	}
	pods, err := core.Pods(name.namespace).List(ctx, metav1.ListOptions{LabelSelector: labels.Set(service.Spec.Selector).String()})
	if err != nil {
		return nil, err
	}
	for _, pod := range pods.Items {
		isAddressed := name.pod == "" || name.pod == pod.Name
		if target := targetPort(service, &pod, port); isAddressed && isServing(&pod) && target != "" {
			return i.dialPod(&pod, target)
		}
	}
	return nil, fmt.Errorf("the Service %s/%s has %w for port %s", name.namespace, name.service, ErrNoReadyPod, port)
}

// A serviceName is a Service, or one pod of a headless Service.
type serviceName struct{ pod, service, namespace string }

// parseServiceName reads a host name as cluster DNS does for a pod in the given namespace.
func parseServiceName(host, namespace string) (serviceName, bool) {
	relative, _, isQualified := strings.Cut(host+".", ".svc.")
	switch parts := strings.Split(strings.TrimSuffix(relative, "."), "."); {
	case len(parts) == 1:
		return serviceName{"", parts[0], namespace}, true
	case len(parts) == 2:
		return serviceName{"", parts[0], parts[1]}, true
	case len(parts) == 3 && isQualified:
		return serviceName{parts[0], parts[1], parts[2]}, true
	}
	return serviceName{}, false
}

func isServing(pod *corev1.Pod) bool {
	return pod.DeletionTimestamp == nil && slices.ContainsFunc(pod.Status.Conditions, func(c corev1.PodCondition) bool {
		return c.Type == corev1.PodReady && c.Status == corev1.ConditionTrue
	})
}

// targetPort returns the port of a pod behind a port of its Service, or "".
func targetPort(service *corev1.Service, pod *corev1.Pod, port string) string {
	if service.Spec.ClusterIP == corev1.ClusterIPNone { // clients connect to the pod directly
		return port
	}
	index := slices.IndexFunc(service.Spec.Ports, func(p corev1.ServicePort) bool { return strconv.Itoa(int(p.Port)) == port })
	if index < 0 {
		return ""
	}
	target := service.Spec.Ports[index].TargetPort
	if target.Type == intstr.Int {
		return target.String()
	}
	for _, container := range slices.Concat(pod.Spec.Containers, pod.Spec.InitContainers) {
		for _, p := range container.Ports {
			if p.Name == target.StrVal {
				return strconv.Itoa(int(p.ContainerPort))
			}
		}
	}
	return ""
}

func (c *Cluster) dialPod(pod *corev1.Pod, port string) (net.Conn, error) {
	session, err := c.openPortForward(pod)
	if err != nil {
		return nil, fmt.Errorf("port-forward to the pod %s/%s: %w", pod.Namespace, pod.Name, err)
	}
	var streams [2]httpstream.Stream // kubelet connects once it has both
	for n, kind := range []string{corev1.StreamTypeError, corev1.StreamTypeData} {
		header := http.Header{}
		header.Set(corev1.StreamType, kind)
		header.Set(corev1.PortHeader, port)
		header.Set(corev1.PortForwardRequestIDHeader, "0")
		if streams[n], err = session.CreateStream(header); err != nil {
			_ = session.Close()
			return nil, err
		}
	}
	failures, data := streams[0], streams[1]
	local, remote := net.Pipe()
	relay := func(to io.Writer, from io.Reader) {
		_, _ = io.Copy(to, from) // the caller sees a failure as a closed connection
		_, _ = remote.Close(), session.Close()
	}
	go relay(data, remote)
	go relay(remote, data)
	go func() { _, _ = io.Copy(io.Discard, failures) }() // an unread stream would block the session
	return local, nil
}

func (c *Cluster) openPortForward(pod *corev1.Pod) (httpstream.Connection, error) {
	address := c.Client.CoreV1().RESTClient().Post().Namespace(pod.Namespace).Resource("pods").Name(pod.Name).SubResource("portforward").URL()
	websocket, err := portforward.NewSPDYOverWebsocketDialerForStreaming(address, c.Config)
	if err != nil {
		return nil, err
	}
	transport, upgrader, err := spdy.RoundTripperFor(c.Config)
	if err != nil {
		return nil, err
	}
	fallback := spdy.NewDialerForStreaming(upgrader, &http.Client{Transport: transport}, http.MethodPost, address)
	session, _, err := portforward.NewFallbackDialerForStreaming(websocket, fallback, func(err error) bool {
		return httpstream.IsUpgradeFailure(err) || httpstream.IsHTTPSProxyError(err)
	}).Dial(portforward.PortForwardProtocolV1Name)
	return session, err
}
