package main

import (
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

const profileSeconds = "5"

// cpuByProgram is processor time by program name.
type cpuByProgram map[string]time.Duration

// sandboxCPU returns the processor time that the sandbox's programs and the benchmark's clients have used so far.
func (b *bencher) sandboxCPU() (cpuByProgram, error) {
	used := cpuByProgram{"clients": cpu()}
	for _, p := range b.sandbox.Processes() {
		took, err := cpuOf(p.PID())
		if err != nil {
			return nil, err
		}
		used[strings.TrimRight(p.Name(), "-0123456789")] += took // the kube-apiservers are numbered
	}
	return used, nil
}

// profile runs work and returns each program's share of the processor time. With -profiles, it also saves a CPU profile of
// the first kube-apiserver.
func (b *bencher) profile(ctx context.Context, name string, work func() error) (figure, error) {
	saved := make(chan error, 1)
	go func() { saved <- b.saveProfile(ctx, name) }()
	before, err := b.sandboxCPU()
	if err != nil {
		return figure{}, err
	}
	elapsed, err := timed(work)
	if err != nil {
		return figure{}, err
	}
	used, err := b.sandboxCPU()
	if err != nil {
		return figure{}, err
	}
	var total time.Duration
	for program := range used {
		used[program] -= before[program]
		total += used[program]
	}
	var shares []string
	for _, program := range slices.Sorted(maps.Keys(used)) {
		if percent := 100 * float64(used[program]) / float64(total); percent >= 1 {
			shares = append(shares, fmt.Sprintf("%s %.0f %%", program, percent))
		}
	}
	what := fmt.Sprintf("CPU use in the %s scenario: %s", name, strings.Join(shares, ", "))
	return figure{what, ratio(total, elapsed) + " cores", "-", "-", "-"}, <-saved
}

func (b *bencher) saveProfile(ctx context.Context, name string) error {
	if b.options.profiles == "" {
		return nil
	}
	if err := os.MkdirAll(b.options.profiles, 0o755); err != nil {
		return err
	}
	profile, err := b.admin.CoreV1().RESTClient().Get().AbsPath("/debug/pprof/profile").Param("seconds", profileSeconds).DoRaw(ctx)
	if err != nil {
		return fmt.Errorf("profile kube-apiserver: %w", err)
	}
	return os.WriteFile(filepath.Join(b.options.profiles, name+".pprof"), profile, 0o644)
}
