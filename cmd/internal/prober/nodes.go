package prober

import (
	"context"
	"net"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	corev1client "k8s.io/client-go/kubernetes/typed/core/v1"

	"github.com/mintlog/mintlog/internal/coverage"
)

const (
	controlPlaneLabel = "node-role.kubernetes.io/control-plane"
	// maxLookups is in how many rounds an address is looked up. A new node gets its label after its kube-apiserver has
	// started, and a managed control plane has no nodes.
	maxLookups = 20
)

// withNodes adds the names of their nodes to the addresses, as far as they can be found.
func (p *Prober) withNodes(ctx context.Context, state *coverage.Probing, addresses []string) (servers []coverage.Server) {
	previous, _ := state.RosterOf(state.NextNumber())
	known := append(slices.Clone(previous.Servers), previous.Sole)
	lookups := map[string]int{}
	var nodes []corev1.Node
	for _, address := range addresses {
		server := coverage.Server{Address: address}
		if i := slices.IndexFunc(known, func(s coverage.Server) bool { return s.Address == address }); i >= 0 {
			server = known[i]
		}
		if lookups[address] = p.lookups[address]; server.Node == "" && lookups[address] < maxLookups {
			if nodes == nil {
				nodes = p.controlPlaneNodes(ctx)
			}
			server.Node = nodeAt(address, nodes)
			lookups[address]++
		}
		servers = append(servers, server)
	}
	p.lookups = lookups
	return servers
}

// controlPlaneNodes returns an empty list after a failure, because a gap can also name an address.
func (p *Prober) controlPlaneNodes(ctx context.Context) []corev1.Node {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	client, err := corev1client.NewForConfig(p.Config)
	if err != nil {
		return []corev1.Node{}
	}
	list, err := client.Nodes().List(ctx, metav1.ListOptions{LabelSelector: controlPlaneLabel, ResourceVersion: "0"})
	if err != nil {
		return []corev1.Node{}
	}
	return append([]corev1.Node{}, list.Items...)
}

func nodeAt(address string, nodes []corev1.Node) string {
	host, _, _ := net.SplitHostPort(address)
	for _, node := range nodes {
		if slices.ContainsFunc(node.Status.Addresses, func(a corev1.NodeAddress) bool { return a.Address == host }) {
			return node.Name
		}
	}
	return ""
}
