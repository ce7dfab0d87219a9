package engines

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os/exec"
	"syscall"

	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/sandbox/process"
)

// TLSName is the name in the certificate of every engine that has a CA method.
const TLSName = "db.example"

// A tlsServer has the files ca.crt and server.pem, which holds its certificate and key.
type tlsServer struct {
	*server
	port string
}

// prepare creates the directory and certificate, and installs packages from conda-forge. The caller must call Stop.
func (s *tlsServer) prepare(ctx context.Context, packages ...string) (err error) {
	if s.server, _, err = newServer(ctx, "", nil); err != nil {
		return err
	}
	authority, err := sandbox.NewAuthority("engine")
	if err != nil {
		return err
	}
	certificate, key, err := authority.Issue(sandbox.Identity{Name: TLSName, Hosts: []string{TLSName}})
	if err != nil {
		return err
	}
	err = errors.Join(s.write("ca.crt", string(authority.PEM())), s.write("server.pem", string(certificate)+string(key)), freePorts(&s.port))
	if err != nil || len(packages) == 0 {
		return err
	}
	arguments := append([]string{"create", "--yes", "--quiet", "--prefix", s.path("env"), "--override-channels", "--channel", "conda-forge"}, packages...)
	if output, err := exec.CommandContext(ctx, "micromamba", arguments...).CombinedOutput(); err != nil {
		return fmt.Errorf("installing %s from conda-forge: %w: %s", packages, err, output)
	}
	return nil
}

// CA returns the path of the CA's certificate.
func (s *tlsServer) CA() string { return s.path("ca.crt") }

// Address returns the host and port that serve TLS.
func (s *tlsServer) Address() string { return net.JoinHostPort(host, s.port) }

// Stop ends the server, however far its start got.
func (s *tlsServer) Stop() error {
	if s.server == nil {
		return nil
	}
	return s.server.Stop()
}

func (s *tlsServer) installed(program string) string { return s.path("env", "bin", program) }

// run runs a program to its end as the server's user, and returns its output.
func (s *tlsServer) run(ctx context.Context, program string, arguments ...string) (string, error) {
	command := exec.CommandContext(ctx, program, arguments...)
	command.Dir, command.SysProcAttr = s.path(), &syscall.SysProcAttr{Credential: s.owner}
	output, err := command.CombinedOutput()
	if err != nil {
		return "", fmt.Errorf("%s: %w: %s", program, err, output)
	}
	return string(output), nil
}

func freePorts(ports ...*string) error {
	for _, port := range ports {
		address, err := process.FreeAddress()
		if err != nil {
			return err
		}
		if _, *port, err = net.SplitHostPort(address); err != nil {
			return err
		}
	}
	return nil
}
