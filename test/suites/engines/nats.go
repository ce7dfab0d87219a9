package engines

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"strings"
	"syscall"
	"time"

	"github.com/nats-io/nats.go"

	"github.com/mintlog/mintlog/test/framework/sandbox/process"
	"github.com/mintlog/mintlog/test/framework/wait"
)

// NATS has its users in its configuration file.
type NATS struct {
	tlsServer
	program string
	users   map[string]string
	reloads int
}

// Start starts the server in bin/.
func (n *NATS) Start(ctx context.Context) (err error) {
	if n.program, err = process.Binary("nats-server"); err != nil {
		return err
	}
	if err := n.prepare(ctx); err != nil {
		return err
	}
	n.owner = nil // another user may be unable to reach bin/
	n.users = map[string]string{"admin": rand.Text()}
	if err := n.configure(); err != nil {
		return err
	}
	return n.start(ctx, process.Options{Name: "NATS", Path: n.program, Arguments: []string{"--config=server.conf"}, Ready: process.Listens(n.Address())})
}

func (n *NATS) configure() error {
	var users strings.Builder
	for username, stored := range n.users {
		fmt.Fprintf(&users, "{user: %q, password: %q}\n", username, stored)
	}
	config := fmt.Sprintf("listen: %q\nallow_non_tls: true\ntls {cert_file: server.pem, key_file: server.pem, timeout: 60}\n", n.Address())
	if len(n.users) > 0 {
		config += "authorization {timeout: 60, users: [" + users.String() + "]}\n"
	}
	return n.write("server.conf", config)
}

func (n *NATS) Version(ctx context.Context) (string, error) {
	return n.run(ctx, n.program, "--version")
}

// Apply rewrites the configuration and has the server reload it.
func (n *NATS) Apply(ctx context.Context, username, stored string) error {
	n.users[username] = stored
	n.reloads++
	if err := errors.Join(n.configure(), syscall.Kill(n.process.PID(), syscall.SIGHUP)); err != nil {
		return err
	}
	return wait.Until(ctx, func(context.Context) error {
		log, err := os.ReadFile(n.process.LogFile())
		if strings.Count(string(log), "Reloaded server configuration") < n.reloads {
			return errors.Join(errors.New("NATS has not reloaded its configuration"), err)
		}
		return nil
	})
}

func (n *NATS) Login(_ context.Context, username, password string) error {
	connection, err := nats.Connect(n.Address(), nats.UserInfo(username, password), nats.Timeout(time.Minute))
	connection.Close()
	if errors.Is(err, nats.ErrAuthorization) {
		return ErrRefused
	}
	return err
}

// AdmitAnyone restarts the server without users.
func (n *NATS) AdmitAnyone(ctx context.Context) error {
	clear(n.users)
	return errors.Join(n.configure(), n.process.Restart(ctx))
}
