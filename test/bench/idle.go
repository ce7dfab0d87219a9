package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/nats-io/nkeys"

	"github.com/mintlog/mintlog/store/archive"
	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/sandbox/process"
)

const (
	idleApplications = 20
	idleSettling     = 45 * time.Second
	idleTime         = 60 * time.Second
)

// idleUse is what some processes use together. Resident memory counts the pages of their common binary once for each
// process, and proportional memory once in all, as a node does.
type idleUse struct {
	resident, proportional float64
	cpu                    time.Duration
}

func (u idleUse) shareOfCore() string {
	return fmt.Sprintf("%.2f %%", 100*u.cpu.Seconds()/idleTime.Seconds())
}

// idle measures both modes at the same time, each in its own cluster with one kube-apiserver.
func (b *bencher) idle(ctx context.Context) ([]figure, error) {
	var all, parts idleUse
	var partsErr error
	measured := make(chan struct{})
	go func() {
		defer close(measured)
		parts, partsErr = measureIdle(ctx, startParts)
	}()
	all, err := measureIdle(ctx, func(ctx context.Context, s *sandbox.Sandbox) ([]*process.Process, error) {
		p, err := s.Serve(ctx)
		return []*process.Process{p}, err
	})
	<-measured
	what := fmt.Sprintf(" with %d accounts, idle for %s: ", accounts, idleTime)
	return []figure{
		{"mintlog all" + what + "resident memory", mib(all.resident), "-", "-", "≤ 150 MiB"},
		{"mintlog all" + what + "share of one core", all.shareOfCore(), "-", "-", "≤ 2 %"},
		{"the ten processes of mode parts" + what + "memory; baseline: with shared pages counted for each",
			mib(parts.proportional), mib(parts.resident), ratio(parts.proportional, parts.resident), "≤ 600 MiB"},
		{"the ten processes of mode parts" + what + "share of one core", parts.shareOfCore(), "-", "-", "-"},
	}, errors.Join(err, partsErr)
}

func measureIdle(ctx context.Context, start func(context.Context, *sandbox.Sandbox) ([]*process.Process, error)) (use idleUse, err error) {
	s, err := sandbox.Start(ctx, sandbox.Options{Apiservers: 1, Log: os.Stderr, Synced: true})
	if err != nil {
		return use, err
	}
	defer func() { err = errors.Join(err, s.Stop()) }()
	processes, err := start(ctx, s)
	if err != nil {
		return use, err
	}
	for n := range idleApplications {
		if _, err := s.InstallRelease(ctx, sandbox.TenantAcme, "Postgres", fmt.Sprint("idle", n), sandbox.Values(sandbox.Users(accounts/idleApplications)...)); err != nil {
			return use, err
		}
	}
	if err := errors.Join(s.AwaitAccounts(ctx, sandbox.TenantAcme, accounts), pause(ctx, idleSettling)); err != nil {
		return use, err
	}
	before, err := useOf(processes)
	if err := errors.Join(err, pause(ctx, idleTime)); err != nil {
		return use, err
	}
	use, err = useOf(processes)
	use.cpu -= before.cpu
	return use, err
}

func useOf(processes []*process.Process) (use idleUse, err error) {
	for _, p := range processes {
		cpu, cpuErr := cpuOf(p.PID())
		resident, residentErr := memory(p.PID(), "VmRSS")
		proportional, proportionalErr := procSize(p.PID(), "smaps_rollup", "Pss")
		if err := errors.Join(cpuErr, residentErr, proportionalErr); err != nil {
			return use, fmt.Errorf("%s: %w", p.Name(), err)
		}
		use = idleUse{use.resident + resident, use.proportional + proportional, use.cpu + cpu}
	}
	return use, nil
}

// startParts runs what the chart runs in mode parts with VictoriaLogs, default values and one control-plane node.
func startParts(ctx context.Context, s *sandbox.Sandbox) (processes []*process.Process, err error) {
	binary, err := copyBinary(s)
	if err != nil {
		return nil, err
	}
	commands, err := partsCommands(ctx, s)
	if err != nil {
		return nil, err
	}
	for i, arguments := range commands {
		p, err := s.RunWith(ctx, process.Options{Name: fmt.Sprint(arguments[0], "-", i), Path: binary, Arguments: append(arguments, "--metrics-address=")})
		if err != nil {
			return nil, err
		}
		processes = append(processes, p)
	}
	if err := errors.Join(s.LayAPI(ctx), s.LayKind(ctx)); err != nil {
		return nil, err
	}
	// An attributed mint shows that the stream accepts its clients.
	credentials, err := s.LayApplication(ctx, sandbox.TenantAcme, "idle0", sandbox.Users(1)...)
	if err != nil {
		return nil, err
	}
	minted, err := s.Mint(ctx, sandbox.Call{Person: sandbox.Jane, Path: credentials[0] + "/mint"})
	if err != nil {
		return nil, err
	}
	return processes, s.AwaitNamed(ctx, sandbox.Call{Person: sandbox.Jane, Path: credentials[0]}, minted.ID, sandbox.Jane)
}

// copyBinary keeps other mintlog processes on this machine from sharing the pages that are measured.
func copyBinary(s *sandbox.Sandbox) (string, error) {
	content, err := os.ReadFile(s.Binary())
	path := filepath.Join(s.Directory(), "mintlog")
	return path, errors.Join(err, os.WriteFile(path, content, 0o700))
}

func partsCommands(ctx context.Context, s *sandbox.Sandbox) ([][]string, error) {
	path := func(name ...string) string { return filepath.Join(s.Directory(), filepath.Join(name...)) }
	streamAddress, streamErr := process.FreeAddress()
	mintAddress, mintErr := process.FreeAddress()
	_, secondPort, _ := net.SplitHostPort(mintAddress)
	_, keyErr := archive.OpenKey(path("archive.key"))
	accountsConfig, accountsErr := s.ServiceAccountKubeconfig(ctx, "accounts", 0)
	projectorConfig, projectorErr := s.ServiceAccountKubeconfig(ctx, "projector", 0)
	if err := errors.Join(streamErr, mintErr, keyErr, accountsErr, projectorErr, writeStreamKeys(s.Directory())); err != nil {
		return nil, err
	}
	streamFlags := func(user string) []string {
		return []string{"--nats=tls://" + streamAddress, "--nats-nkey-file=" + path(user+".nk"), "--nats-ca-file=" + path("pki", "serving-ca.crt")}
	}
	mint := slices.Clip(append([]string{"mint"}, s.MintArguments("")...))
	replicated := [][]string{
		{"accounts", "--kubeconfig=" + accountsConfig},
		slices.Concat([]string{"project", "--kubeconfig=" + projectorConfig}, streamFlags("projector")),
		slices.Concat([]string{"archive", "--victorialogs=" + s.VictoriaLogsURL(), "--key-file=" + path("archive.key")}, streamFlags("archiver")),
	}
	return slices.Concat([][]string{
		{"stream-server", "--state=" + path("stream-state"), "--address=" + streamAddress, "--users-file=" + path("users.json"),
			"--tls-cert-file=" + path("pki", "apiserver.crt"), "--tls-private-key-file=" + path("pki", "apiserver.key")},
		slices.Concat([]string{"ingest", "--state=" + s.StateDirectory(), "--audit-log=" + s.AuditLog(0)}, streamFlags("ingest")),
		mint, append(mint, "--secure-port="+secondPort),
	}, replicated, replicated), nil
}

// writeStreamKeys writes each user's seed, and users.json with their public keys.
func writeStreamKeys(directory string) error {
	users := map[string]string{}
	for _, user := range []string{"ingest", "projector", "archiver"} {
		pair, err := nkeys.CreateUser()
		if err != nil {
			return err
		}
		seed, seedErr := pair.Seed()
		users[user], err = pair.PublicKey()
		if err := errors.Join(seedErr, err, os.WriteFile(filepath.Join(directory, user+".nk"), seed, 0o600)); err != nil {
			return err
		}
	}
	text, err := json.Marshal(users)
	return errors.Join(err, os.WriteFile(filepath.Join(directory, "users.json"), text, 0o600))
}
