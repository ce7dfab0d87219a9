package streamserver

import (
	"context"
	"fmt"
	"os"
	"strings"
	"time"
)

// Conditions apply to all servers of a move.
type Conditions struct {
	// SyncDelay is added to each sync of a file. It needs strace.
	SyncDelay   time.Duration
	Environment []string
}

// wrapper detaches strace, so that the server keeps the PID of the command.
func (c Conditions) wrapper() []string {
	if c.SyncDelay == 0 {
		return nil
	}
	return []string{
		"strace", "--daemonize", "--follow-forks", "--seccomp-bpf", "--output=" + os.DevNull,
		"--trace=fsync,fdatasync", fmt.Sprint("--inject=fsync,fdatasync:delay_exit=", c.SyncDelay.Microseconds()),
	}
}

// Move does what the chart does with stream.moving: it restarts these servers to hand over their streams, and starts new ones that take them.
// It returns once the new servers are ready. The caller must call Kill on both.
func (b *BuiltIn) Move(ctx context.Context, servers int, conditions Conditions) (*BuiltIn, error) {
	for _, server := range b.Servers {
		if err := server.Stop(); err != nil {
			return nil, err
		}
	}
	peerFlag := "--peer-tls-dir=" + b.directory
	if err := b.start(ctx, conditions, peerFlag, "--hand-over"); err != nil {
		return nil, err
	}
	target := &BuiltIn{binary: b.binary, directory: b.directory, moves: b.moves + 1}
	if err := target.place(servers); err != nil {
		return nil, err
	}
	err := target.start(ctx, conditions, peerFlag, "--move-from="+strings.ReplaceAll(b.URL(), "tls://", ""))
	if err == nil {
		err = target.AwaitReady(ctx)
	}
	if err != nil {
		target.Kill()
		return nil, fmt.Errorf("the new servers are not ready: %w", err)
	}
	return target, nil
}
