package engines

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"

	"github.com/mintlog/mintlog/test/framework/sandbox/process"
)

// StartCluster starts three shards beside the server, on one port of three loopback addresses. Each has an ACL file of its
// own, as its kubelet mounts one. They end with ctx.
func (v *Valkey) StartCluster(ctx context.Context) (nodes []*Valkey, err error) {
	var port, busPort string
	if err := freePorts(&port, &busPort); err != nil {
		return nil, err
	}
	const slotsPerNode, lastSlot = 5462, 16383
	for i := range 3 {
		node, err := v.startNode(ctx, fmt.Sprint("127.0.0.", i+1), port, busPort)
		if err != nil {
			return nil, err
		}
		first, last := i*slotsPerNode, min((i+1)*slotsPerNode-1, lastSlot)
		err = errors.Join(
			node.command(ctx, "CLUSTER", "ADDSLOTSRANGE", fmt.Sprint(first), fmt.Sprint(last)),
			node.command(ctx, "CLUSTER", "MEET", host, port, busPort))
		if err != nil {
			return nil, err
		}
		nodes = append(nodes, node)
	}
	return nodes, nil
}

func (v *Valkey) startNode(ctx context.Context, ip, port, busPort string) (node *Valkey, err error) {
	node = &Valkey{password: v.password, rules: map[string]string{}, client: Redis{address: net.JoinHostPort(ip, port)}}
	if node.server, _, err = newServer(ctx, "", io.Discard); err != nil {
		return nil, err
	}
	context.AfterFunc(ctx, func() { _ = node.Stop() })
	if err := node.writeSystemUsers(); err != nil {
		return nil, err
	}
	return node, node.start(ctx, process.Options{
		Name: "Valkey", Path: v.installed("valkey-server"), Ready: process.Listens(node.client.address),
		Arguments: []string{"--bind", ip, "--bind-source-addr", ip, "--port", port, "--save", "", "--aclfile", node.path("users.acl"),
			"--cluster-enabled", "yes", "--cluster-port", busPort},
	})
}

// NodeAddress returns the host and port of a cluster's node.
func (v *Valkey) NodeAddress() string { return v.client.address }

// ServesAllSlots reports whether a node has joined its cluster.
func (v *Valkey) ServesAllSlots(ctx context.Context) bool {
	info, _ := v.client.ask(ctx, "_operator", v.password, "CLUSTER", "INFO")
	return strings.Contains(info, "cluster_state:ok")
}
