// Package ha holds the tests of what happens while nodes, brokers and processes come and go: mintlog with two replicas of
// each part, around a JetStream cluster of three servers. What they start, the benchmark starts too.
package ha

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/mintlog/mintlog/test/framework/natsserver"
	"github.com/mintlog/mintlog/test/framework/sandbox/process"
	"github.com/mintlog/mintlog/test/framework/wait"
)

// Servers are how many NATS servers a cluster has, and Replicas how many of them keep each stream.
const (
	Servers  = 3
	Replicas = 3
)

// A NATS is a JetStream cluster on loopback.
type NATS struct{ servers []*natsserver.Server }

// StartNATS starts the servers, with their files below directory, and waits until they have elected a leader. Close ends
// them.
func StartNATS(ctx context.Context, directory string) (*NATS, error) {
	var routes []string
	for range Servers {
		route, err := process.FreeAddress()
		if err != nil {
			return nil, err
		}
		routes = append(routes, route)
	}
	n := &NATS{}
	for i, route := range routes {
		server, err := natsserver.Run(ctx, serverName(i), filepath.Join(directory, serverName(i)), "server_name: "+serverName(i),
			fmt.Sprintf("cluster { name: mintlog, listen: %q, routes: [%s] }", route, "nats://"+strings.Join(routes, ", nats://")))
		if err != nil {
			n.Close()
			return nil, err
		}
		n.servers = append(n.servers, server)
	}
	if err := n.awaitLeader(ctx); err != nil {
		n.Close()
		return nil, err
	}
	return n, nil
}

func serverName(i int) string { return fmt.Sprintf("nats-%d", i) }

// URL names all servers.
func (n *NATS) URL() string {
	var all []string
	for _, server := range n.servers {
		all = append(all, server.URL())
	}
	return strings.Join(all, ",")
}

// Server is one of the processes.
func (n *NATS) Server(i int) *process.Process { return n.servers[i].Process }

// Close ends all servers.
func (n *NATS) Close() {
	for _, server := range n.servers {
		server.Kill()
	}
}

// ask calls f with a connection of its own to those servers that run.
func (n *NATS) ask(ctx context.Context, f func(context.Context, *nats.Conn, jetstream.JetStream) error) error {
	ctx, cancel := context.WithTimeout(ctx, 20*time.Second)
	defer cancel()
	conn, err := nats.Connect(n.URL(), nats.Timeout(5*time.Second))
	if err != nil {
		return err
	}
	defer conn.Close()
	js, err := jetstream.New(conn)
	if err != nil {
		return err
	}
	return f(ctx, conn, js)
}

// awaitLeader waits until the cluster answers for its streams.
func (n *NATS) awaitLeader(ctx context.Context) error {
	return wait.Until(ctx, func(ctx context.Context) error {
		return n.ask(ctx, func(ctx context.Context, _ *nats.Conn, js jetstream.JetStream) error {
			_, err := js.AccountInfo(ctx)
			return err
		})
	})
}

// Leader is the number of the server that leads a stream.
func (n *NATS) Leader(ctx context.Context, stream string) (int, error) {
	leader := -1
	err := wait.Until(ctx, func(ctx context.Context) error {
		return n.ask(ctx, func(ctx context.Context, _ *nats.Conn, js jetstream.JetStream) error {
			s, err := js.Stream(ctx, stream)
			if err != nil {
				return err
			}
			for i := range n.servers {
				if s.CachedInfo().Cluster != nil && s.CachedInfo().Cluster.Leader == serverName(i) {
					leader = i
					return nil
				}
			}
			return fmt.Errorf("the stream %s has no leader", stream)
		})
	})
	return leader, err
}

// AwaitReplicas waits until every replica of a stream is up and has what its leader has.
func (n *NATS) AwaitReplicas(ctx context.Context, stream string) error {
	return wait.Until(ctx, func(ctx context.Context) error {
		return n.ask(ctx, func(ctx context.Context, _ *nats.Conn, js jetstream.JetStream) error {
			s, err := js.Stream(ctx, stream)
			if err != nil {
				return err
			}
			cluster := s.CachedInfo().Cluster
			if cluster == nil || len(cluster.Replicas) != Replicas-1 {
				return fmt.Errorf("the stream %s has not %d replicas", stream, Replicas)
			}
			for _, r := range cluster.Replicas {
				if r.Offline || !r.Current {
					return fmt.Errorf("the replica of %s on %s is behind", stream, r.Name)
				}
			}
			return nil
		})
	})
}

// DeleteStream deletes a stream, as somebody with too many rights would.
func (n *NATS) DeleteStream(ctx context.Context, stream string) error {
	return wait.Until(ctx, func(ctx context.Context) error {
		return n.ask(ctx, func(ctx context.Context, _ *nats.Conn, js jetstream.JetStream) error {
			err := js.DeleteStream(ctx, stream)
			if errors.Is(err, jetstream.ErrStreamNotFound) { // an answer before was lost
				return nil
			}
			return err
		})
	})
}

// Lose takes all servers and all that they keep away, and starts them empty.
func (n *NATS) Lose(ctx context.Context) error {
	for _, server := range n.servers {
		server.Kill()
		if err := os.RemoveAll(server.Streams()); err != nil {
			return err
		}
	}
	for _, server := range n.servers {
		if err := server.Restart(ctx); err != nil {
			return err
		}
	}
	return n.awaitLeader(ctx)
}
