// Package natsserver starts real NATS servers with JetStream, which tests may kill and restart.
package natsserver

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/test/framework/need"
	"github.com/mintlog/mintlog/test/framework/sandbox/process"
)

// A Server is a NATS server that syncs every write.
type Server struct {
	*process.Process
	Address   string // host and port
	Directory string // with all its files
}

// Start starts one for a test, with more lines of configuration if there are any. It is killed when the test ends.
func Start(t testing.TB, more ...string) *Server {
	t.Helper()
	need.Program(t, "nats-server")
	s, err := Run(t.Context(), "nats-server", t.TempDir(), more...)
	require.NoError(t, err)
	t.Cleanup(s.Kill)
	return s
}

// Run starts one that whoever calls ends, with its files in a directory.
func Run(ctx context.Context, name, directory string, more ...string) (*Server, error) {
	path, err := process.Binary("nats-server")
	if err != nil {
		return nil, err
	}
	s := &Server{Directory: directory}
	if s.Address, err = process.FreeAddress(); err != nil {
		return nil, err
	}
	if err := os.MkdirAll(directory, 0o700); err != nil {
		return nil, err
	}
	if err := s.Configure(more...); err != nil {
		return nil, err
	}
	s.Process, err = process.Start(ctx, process.Options{
		Name: name, Path: path, Arguments: []string{"--config", s.configuration()}, LogFile: filepath.Join(directory, "log"),
		Ready: process.Listens(s.Address),
	})
	return s, err
}

func (s *Server) configuration() string { return filepath.Join(s.Directory, "server.conf") }

// Configure writes its configuration for the next start or SIGHUP, with more lines if there are any.
func (s *Server) Configure(more ...string) error {
	text := fmt.Sprintf("listen: %q\njetstream { store_dir: %q, sync_interval: always }\n", s.Address, s.Directory)
	return os.WriteFile(s.configuration(), []byte(text+strings.Join(more, "\n")+"\n"), 0o600)
}

// Streams is the folder with all that it keeps.
func (s *Server) Streams() string { return filepath.Join(s.Directory, "jetstream") }

// URL is where its clients find it.
func (s *Server) URL() string { return "nats://" + s.Address }
