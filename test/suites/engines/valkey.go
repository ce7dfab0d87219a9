package engines

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"strings"

	"github.com/mintlog/mintlog/test/framework/sandbox/process"
)

// Valkey reads its users from an ACL file.
type Valkey struct {
	tlsServer
	client   Redis             // for the port without TLS
	password string            // of _operator
	rules    map[string]string // by username
}

// Start installs and starts the server.
func (v *Valkey) Start(ctx context.Context) error {
	var plainPort string
	if err := errors.Join(v.prepare(ctx, "valkey-server=9"), freePorts(&plainPort)); err != nil {
		return err
	}
	v.client.address, v.password, v.rules = net.JoinHostPort(host, plainPort), rand.Text(), map[string]string{}
	if err := v.writeSystemUsers(); err != nil {
		return err
	}
	return v.start(ctx, process.Options{
		Name: "Valkey", Path: v.installed("valkey-server"), Ready: process.Listens(v.client.address),
		Arguments: []string{"--bind", host, "--port", plainPort, "--save", "", "--aclfile", v.path("users.acl"),
			"--tls-port", v.port, "--tls-cert-file", "server.pem", "--tls-key-file", "server.pem", "--tls-auth-clients", "no"},
	})
}

func (v *Valkey) Version(ctx context.Context) (string, error) {
	return v.run(ctx, v.installed("valkey-server"), "--version")
}

// Apply hashes a value that does not start with "#" and reloads the ACL file, as valkey-operator does.
func (v *Valkey) Apply(ctx context.Context, username, stored string) error {
	if !strings.HasPrefix(stored, "#") {
		stored = fmt.Sprintf("#%x", sha256.Sum256([]byte(stored)))
	}
	return v.SetRule(ctx, username, stored+" +ping")
}

func (v *Valkey) Login(ctx context.Context, username, password string) error {
	return v.client.Login(ctx, username, password)
}

// AdmitAnyone restores the default user of a new server.
func (v *Valkey) AdmitAnyone(ctx context.Context) error {
	return v.SetRule(ctx, "default", "nopass ~* +@all")
}

// SetRule replaces the ACL rule of a user.
func (v *Valkey) SetRule(ctx context.Context, username, rule string) error {
	if err := v.writeRule(username, rule); err != nil {
		return err
	}
	return v.command(ctx, "ACL", "LOAD")
}

func (v *Valkey) command(ctx context.Context, words ...string) error {
	reply, err := v.client.ask(ctx, "_operator", v.password, words...)
	if err == nil && reply != "+OK" {
		return errors.New(reply)
	}
	return err
}

func (v *Valkey) writeSystemUsers() error {
	return errors.Join(v.writeRule("default", "nopass +ping"), v.writeRule("_operator", ">"+v.password+" +@all"))
}

func (v *Valkey) writeRule(username, rule string) error {
	v.rules[username] = "user " + username + " on " + rule + "\n"
	return v.write("users.acl", strings.Join(slices.Collect(maps.Values(v.rules)), ""))
}
