// Package streamserver runs the built-in stream for tests. The Fluent Bit module imports natsserver, which must not need client-go.
package streamserver

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/nats-io/nkeys"
	"k8s.io/client-go/util/cert"

	"github.com/mintlog/mintlog/test/framework/sandbox/process"
	"github.com/mintlog/mintlog/test/framework/wait"
)

// A BuiltIn is the built-in stream of mode parts, as one or three "mintlog stream-server" processes.
type BuiltIn struct {
	Servers []*process.Process
	URLs    []string // of each server
	Metrics []string // host and port of each server's metrics

	binary, directory string
	arguments         [][]string // of each server
	moves             int
}

// RunBuiltIn starts the servers with new keys in a directory, and waits until all are ready. The caller must call Kill.
func RunBuiltIn(ctx context.Context, binary, directory string, servers int) (_ *BuiltIn, err error) {
	b := &BuiltIn{binary: binary, directory: directory}
	defer func() {
		if err != nil {
			b.Kill()
		}
	}()
	if err := errors.Join(os.MkdirAll(directory, 0o700), b.writeCertificate(), b.writeUsers()); err != nil {
		return nil, err
	}
	if err := b.place(servers); err != nil {
		return nil, err
	}
	if err := b.start(ctx, Conditions{}); err != nil {
		return nil, err
	}
	return b, b.AwaitReady(ctx)
}

func (b *BuiltIn) serverName(index int) string {
	return fmt.Sprintf("stream-server-%d-%d", b.moves, index)
}

// place chooses the addresses and the arguments of the servers.
func (b *BuiltIn) place(servers int) (err error) {
	addresses := make([]string, 3*servers)
	for i := range addresses {
		if addresses[i], err = process.FreeAddress(); err != nil {
			return err
		}
	}
	clients, metrics, routes := addresses[:servers], addresses[servers:2*servers], addresses[2*servers:]
	for i := range servers {
		arguments := []string{
			"stream-server", "--state=" + b.path(b.serverName(i)), "--address=" + clients[i], "--metrics-address=" + metrics[i],
			"--users-file=" + b.path("users.json"), "--tls-cert-file=" + b.path("tls.crt"), "--tls-private-key-file=" + b.path("tls.key"),
		}
		if servers > 1 {
			arguments = append(arguments, "--peer-tls-dir="+b.directory, "--routes="+strings.Join(routes, ","), fmt.Sprint("--route-index=", i), "--route-address="+routes[i])
		}
		b.arguments, b.URLs = append(b.arguments, arguments), append(b.URLs, "tls://"+clients[i])
	}
	b.Metrics = metrics
	return nil
}

func (b *BuiltIn) start(ctx context.Context, conditions Conditions, flags ...string) error {
	b.Servers = nil
	for i, arguments := range b.arguments {
		name := b.serverName(i)
		command := slices.Concat(conditions.wrapper(), []string{b.binary}, arguments, flags)
		server, err := process.Start(ctx, process.Options{
			Name: name, Path: command[0], Arguments: command[1:], Environment: conditions.Environment,
			LogFile: b.path(name + ".log"), Ready: process.Listens(b.Metrics[i]),
		})
		if err != nil {
			return err
		}
		b.Servers = append(b.Servers, server)
	}
	return nil
}

// AwaitReady waits until every server passes the chart's readiness probe.
func (b *BuiltIn) AwaitReady(ctx context.Context) error {
	for _, address := range b.Metrics {
		if err := wait.Until(ctx, process.Answers(http.DefaultClient, "http://"+address+"/readyz")); err != nil {
			return err
		}
	}
	return nil
}

// Kill ends all servers.
func (b *BuiltIn) Kill() {
	for _, server := range b.Servers {
		server.Kill()
	}
}

// URL lists all servers, in place of the chart's Service.
func (b *BuiltIn) URL() string { return strings.Join(b.URLs, ",") }

// CAFile is what clients must trust.
func (b *BuiltIn) CAFile() string { return b.path("ca.crt") }

// NKeyFile is the seed of a user of accounts.conf, in lower case.
func (b *BuiltIn) NKeyFile(user string) string { return b.path(user + ".nk") }

// Flags connect a component as a user.
func (b *BuiltIn) Flags(user string) []string {
	return []string{"--nats=" + b.URL(), "--nats-nkey-file=" + b.NKeyFile(user), "--nats-ca-file=" + b.CAFile()}
}

func (b *BuiltIn) path(name string) string { return filepath.Join(b.directory, name) }

// writeCertificate writes one certificate for clients and peers, followed by its CA.
func (b *BuiltIn) writeCertificate() error {
	chain, key, err := cert.GenerateSelfSignedCertKey("mintlog-stream-peer", []net.IP{net.IPv4(127, 0, 0, 1)}, nil)
	if err != nil {
		return err
	}
	return errors.Join(os.WriteFile(b.path("tls.crt"), chain, 0o600), os.WriteFile(b.CAFile(), chain, 0o600), os.WriteFile(b.path("tls.key"), key, 0o600))
}

func (b *BuiltIn) writeUsers() error {
	users := map[string]string{}
	for _, user := range []string{"mint", "ingest", "projector", "archiver", "doctor"} {
		pair, err := nkeys.CreateUser()
		if err != nil {
			return err
		}
		seed, seedErr := pair.Seed()
		users[user], err = pair.PublicKey()
		if err := errors.Join(seedErr, err, os.WriteFile(b.NKeyFile(user), seed, 0o600)); err != nil {
			return err
		}
	}
	text, err := json.Marshal(users)
	return errors.Join(err, os.WriteFile(b.path("users.json"), text, 0o600))
}
