//go:build cluster

package node

import (
	"fmt"
	"testing"
)

// A Role says whether a node runs kube-apiserver. No node is tainted.
type Role string

const (
	ControlPlane Role = "control-plane"
	Worker       Role = "worker"
)

// A Cluster has several nodes. The first is a control-plane node that also runs etcd, the controllers and DNS, and whose
// kube-apiserver the workers use. It must stay up.
type Cluster struct {
	Nodes []*Node

	t       testing.TB // owns the nodes, also those that a subtest replaces
	network *network
	prepare func(*Node)
}

// StartCluster boots the first node and one more for each role. prepare runs on each new node before any pod can start
// there, to import images and create volumes.
func StartCluster(t testing.TB, prepare func(*Node), roles ...Role) *Cluster {
	t.Helper()
	c := &Cluster{t: t, network: newNetwork(t), prepare: prepare}
	first := c.newNode(1, ControlPlane)
	first.Boot(t)
	c.Nodes = []*Node{first}
	for index, role := range roles {
		n := c.newNode(index+2, role)
		n.powerOn(t)
		c.Nodes = append(c.Nodes, n)
	}
	t.Cleanup(func() { first.describeFailure(t) })
	for _, n := range c.Nodes {
		c.finishFirstBoot(t, n)
	}
	return c
}

func (c *Cluster) newNode(number int, role Role) *Node {
	n := newNode(c.t, fmt.Sprint("node-", number))
	n.network, n.number, n.role = c.network, number, role
	n.Env = append(n.Env, fmt.Sprint("NUMBER=", number), "ROLE="+string(role))
	if number > 1 {
		n.Env = append(n.Env, "FIRST_STATE="+c.Nodes[0].state)
	}
	return n
}

func (c *Cluster) finishFirstBoot(t testing.TB, n *Node) {
	t.Helper()
	n.awaitBoot(t)
	c.prepare(n)
	n.importPause(t)
}

// Drain evicts a node's pods, as far as their disruption budgets allow, and leaves it cordoned.
func (c *Cluster) Drain(t testing.TB, n *Node) {
	t.Helper()
	c.Nodes[0].Run(t, "kubectl drain --ignore-daemonsets --delete-emptydir-data --timeout 5m "+n.Name)
}

// Replace powers a node off and deletes it, and boots one with the same name, address and role, and an empty disk.
func (c *Cluster) Replace(t testing.TB, old *Node) *Node {
	t.Helper()
	old.PowerOff(t)
	c.Nodes[0].Run(t, "kubectl delete node "+old.Name)
	n := c.newNode(old.number, old.role)
	c.Nodes[old.number-1] = n
	n.powerOn(t)
	c.finishFirstBoot(t, n)
	return n
}

// Address is the IP address of a node of a cluster.
func (n *Node) Address() string { return fmt.Sprint("172.30.0.", n.number) }

// APIServer is the host and port of the kube-apiserver on a node of a cluster, or "" for a worker.
func (n *Node) APIServer() string {
	if n.role != ControlPlane {
		return ""
	}
	return n.Address() + ":6443"
}
