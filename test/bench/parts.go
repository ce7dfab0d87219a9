package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"

	"github.com/mintlog/mintlog/store/archive"
	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/sandbox/process"
	"github.com/mintlog/mintlog/test/framework/streamserver"
)

// A partsMode is what the chart runs in mode parts with VictoriaLogs, default replicas and one control-plane node.
type partsMode struct {
	streamServers int
	strict        bool // also creates the accounts of the strict scenario
}

// servingMint is the position among a mode's commands of the mint server that the APIService points to.
const servingMint = 1

// start returns the processes that it has started, also with an error.
func (m partsMode) start(ctx context.Context, s *sandbox.Sandbox) (processes []*process.Process, err error) {
	binary, err := copyBinary(s)
	if err != nil {
		return nil, err
	}
	stream, err := streamserver.RunBuiltIn(ctx, binary, filepath.Join(s.Directory(), "built-in"), m.streamServers)
	if err != nil {
		return nil, err
	}
	processes = slices.Clone(stream.Servers)
	commands, err := m.commands(ctx, s, stream)
	if err != nil {
		return processes, err
	}
	for i, arguments := range commands {
		p, err := s.RunWith(ctx, process.Options{Name: fmt.Sprint(arguments[0], "-", i), Path: binary, Arguments: append(arguments, "--metrics-address=")})
		if err != nil {
			return processes, err
		}
		processes = append(processes, p)
	}
	if err := errors.Join(s.LayAPI(ctx), s.LayKind(ctx)); err != nil {
		return processes, err
	}
	// An attributed mint shows that the stream accepts its clients.
	credentials, err := s.LayApplication(ctx, sandbox.TenantAcme, "idle0", sandbox.Users(1)...)
	if err != nil {
		return processes, err
	}
	minted, err := s.Mint(ctx, sandbox.Call{Person: sandbox.Jane, Path: credentials[0] + "/mint"})
	if err != nil {
		return processes, err
	}
	err = s.AwaitNamed(ctx, sandbox.Call{Person: sandbox.Jane, Path: credentials[0]}, minted.ID, sandbox.Jane)
	if err != nil || !m.strict {
		return processes, err
	}

	// The sandbox waits for new accounts with dry runs that bypass kube-apiserver, which a strict server refuses.
	if _, err := s.LayApplication(ctx, sandbox.TenantAcme, "strict", sandbox.Users(strictAccounts)...); err != nil {
		return processes, err
	}
	processes[len(stream.Servers)+servingMint].Kill()
	arguments := slices.Concat(commands[servingMint], stream.Flags("mint"), []string{"--attribution=strict", "--metrics-address="})
	strict, err := s.RunWith(ctx, process.Options{Name: "mint-strict", Path: binary, Arguments: arguments})
	if err != nil {
		return processes, err
	}
	return append(processes, strict), s.LayAPI(ctx)
}

func killAll(processes []*process.Process) {
	for _, p := range processes {
		if p != nil {
			p.Kill()
		}
	}
}

// copyBinary keeps other mintlog processes on this machine from sharing the pages that are measured.
func copyBinary(s *sandbox.Sandbox) (string, error) {
	content, err := os.ReadFile(s.Binary())
	path := filepath.Join(s.Directory(), "mintlog")
	return path, errors.Join(err, os.WriteFile(path, content, 0o700))
}

func (m partsMode) commands(ctx context.Context, s *sandbox.Sandbox, stream *streamserver.BuiltIn) ([][]string, error) {
	path := func(name ...string) string { return filepath.Join(s.Directory(), filepath.Join(name...)) }
	mintAddress, mintErr := process.FreeAddress()
	_, secondPort, _ := net.SplitHostPort(mintAddress)
	_, keyErr := archive.OpenKey(path("archive.key"))
	accountsConfig, accountsErr := s.ServiceAccountKubeconfig(ctx, "accounts", 0)
	projectorConfig, projectorErr := s.ServiceAccountKubeconfig(ctx, "projector", 0)
	if err := errors.Join(mintErr, keyErr, accountsErr, projectorErr); err != nil {
		return nil, err
	}
	mint := slices.Clip(append([]string{"mint"}, s.MintArguments("")...))
	replicated := [][]string{
		{"accounts", "--kubeconfig=" + accountsConfig},
		slices.Concat([]string{"project", "--kubeconfig=" + projectorConfig}, stream.Flags("projector")),
		slices.Concat([]string{"archive", "--victorialogs=" + s.VictoriaLogsURL(), "--key-file=" + path("archive.key")}, stream.Flags("archiver")),
	}
	return slices.Concat([][]string{
		slices.Concat([]string{"ingest", "--state=" + s.StateDirectory(), "--audit-log=" + s.AuditLog(0)}, stream.Flags("ingest")),
		mint, append(mint, "--secure-port="+secondPort),
	}, replicated, replicated), nil
}
