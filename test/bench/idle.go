package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"sync"
	"time"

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

// idle measures mode all and both kinds of mode parts at the same time, each in its own cluster with one kube-apiserver.
func (b *bencher) idle(ctx context.Context) ([]figure, error) {
	var all, parts, replicated idleUse
	var partsErr, replicatedErr error
	var measuring sync.WaitGroup
	measuring.Go(func() { parts, partsErr = measureIdle(ctx, partsMode{streamServers: 1}.start) })
	measuring.Go(func() { replicated, replicatedErr = measureIdle(ctx, partsMode{streamServers: 3}.start) })
	all, err := measureIdle(ctx, func(ctx context.Context, s *sandbox.Sandbox) ([]*process.Process, error) {
		p, err := s.Serve(ctx)
		return []*process.Process{p}, err
	})
	measuring.Wait()
	what := fmt.Sprintf(" with %d accounts, idle for %s: ", accounts, idleTime)
	return []figure{
		{"mintlog all" + what + "resident memory", mib(all.resident), "-", "-", "≤ 150 MiB"},
		{"mintlog all" + what + "share of one core", all.shareOfCore(), "-", "-", "≤ 2 %"},
		{"the ten processes of mode parts" + what + "memory; baseline: with shared pages counted for each",
			mib(parts.proportional), mib(parts.resident), ratio(parts.proportional, parts.resident), "≤ 600 MiB"},
		{"the ten processes of mode parts" + what + "share of one core", parts.shareOfCore(), "-", "-", "-"},
		{"mode parts with three stream servers" + what + "memory; baseline: with one",
			mib(replicated.proportional), mib(parts.proportional), ratio(replicated.proportional, parts.proportional), "-"},
		{"mode parts with three stream servers" + what + "share of one core; baseline: with one",
			replicated.shareOfCore(), parts.shareOfCore(), ratio(replicated.cpu, parts.cpu), "-"},
	}, errors.Join(err, partsErr, replicatedErr)
}

func measureIdle(ctx context.Context, start func(context.Context, *sandbox.Sandbox) ([]*process.Process, error)) (use idleUse, err error) {
	s, err := sandbox.Start(ctx, sandbox.Options{Apiservers: 1, Log: os.Stderr, Synced: true})
	if err != nil {
		return use, err
	}
	defer func() { err = errors.Join(err, s.Stop()) }()
	processes, err := start(ctx, s)
	defer killAll(processes)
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
