package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"golang.org/x/sync/errgroup"

	"github.com/mintlog/mintlog/test/framework/sandbox/process"
)

// mutantClusters is the number of clusters that try mutants at the same time. Each spends most of its time waiting.
const mutantClusters = 2

// findMutants tries the mutants whose description contains the words, and fails unless it finds all of them.
func findMutants(ctx context.Context, words string) (err error) {
	byRun := slices.DeleteFunc(slices.Clone(mutants), func(m mutant) bool { return !strings.Contains(m.mistake, words) })
	byTest := slices.DeleteFunc(slices.Clone(testMutants), func(m testMutant) bool { return !strings.Contains(m.mistake, words) })
	total := len(byRun) + len(byTest)
	if total == 0 {
		return fmt.Errorf("no mutant's description contains %q", words)
	}
	root, err := process.Root()
	if err != nil {
		return err
	}
	directory, err := process.NewDirectory("mintlog-mutants-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, directory.Remove()) }()
	b, report := builder{root, directory.Path}, &mutantReport{}
	group, ctx := errgroup.WithContext(ctx)
	var shares [mutantClusters][]mutant
	for i, m := range byRun {
		shares[i%mutantClusters] = append(shares[i%mutantClusters], m)
	}
	for _, share := range shares {
		group.Go(func() error { return hunt(ctx, b, share, report) })
	}
	group.Go(func() error { return runTestMutants(ctx, b, byTest, report) })
	err = group.Wait()
	fmt.Printf("found %d of %d mutants\n", report.found, total)
	if err == nil && report.found < total {
		err = fmt.Errorf("%d mutants were not found", total-report.found)
	}
	return err
}

// A mutantReport prints the results as they arrive, and counts the mutants that were found.
type mutantReport struct {
	mutex sync.Mutex
	found int
}

func (r *mutantReport) add(mistake string, found bool, seen string) {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	if !found {
		fmt.Printf("NOT FOUND: %s. What was found: %s\n", mistake, seen)
		return
	}
	r.found++
	fmt.Println("found:", mistake)
}

// A mutation replaces text that occurs once in a source file.
type mutation struct{ file, old, new string }

func (m mutation) apply(root string) (string, error) {
	text, err := os.ReadFile(filepath.Join(root, m.file))
	if err != nil {
		return "", err
	}
	if n := strings.Count(string(text), m.old); n != 1 {
		return "", fmt.Errorf("%s must contain %q once, but contains it %d times", m.file, m.old, n)
	}
	return strings.Replace(string(text), m.old, m.new, 1), nil
}

// A builder compiles the module at root with mutations. It writes only to scratch.
type builder struct{ root, scratch string }

// goCommand has a low priority, so that it does not delay the steps of a run.
func (b builder) goCommand(ctx context.Context, arguments ...string) *exec.Cmd {
	command := exec.CommandContext(ctx, "nice", append([]string{"go"}, arguments...)...)
	command.Dir = b.root
	return command
}

// overlay writes the mutated file to a new directory, and returns that and the go flag that selects the file.
func (b builder) overlay(m mutation) (directory, flag string, err error) {
	text, err := m.apply(b.root)
	if err != nil {
		return "", "", err
	}
	if directory, err = os.MkdirTemp(b.scratch, ""); err != nil {
		return "", "", err
	}
	mutated, overlay := filepath.Join(directory, "mutated.go"), filepath.Join(directory, "overlay.json")
	replace, err := json.Marshal(map[string]map[string]string{"Replace": {filepath.Join(b.root, m.file): mutated}})
	return directory, "-overlay=" + overlay, errors.Join(err, os.WriteFile(mutated, []byte(text), 0o600), os.WriteFile(overlay, replace, 0o600))
}

// build returns the path of a mintlog binary with the mutation.
func (b builder) build(ctx context.Context, m mutation) (string, error) {
	directory, overlay, err := b.overlay(m)
	if err != nil {
		return "", err
	}
	binary := filepath.Join(directory, "mintlog")
	build := b.goCommand(ctx, "build", "-buildvcs=false", overlay, "-o", binary, "./cmd/mintlog")
	if output, err := build.CombinedOutput(); err != nil {
		return "", fmt.Errorf("%w: %s", err, output)
	}
	return binary, nil
}

// test runs tests of one package, and returns those that failed with their output. A test without a result is an error:
// it does not exist, was skipped or did not compile.
func (b builder) test(ctx context.Context, pkg string, tests []string, flags ...string) (failed []string, output string, err error) {
	arguments := append([]string{"test", "-json", "-vet=off", "-count=1", "-run=^(" + strings.Join(tests, "|") + ")$"}, flags...)
	command := b.goCommand(ctx, append(arguments, pkg)...)
	var text bytes.Buffer
	command.Stderr = &text
	events, exit := command.Output()
	results := map[string]string{}
	for line := range bytes.Lines(events) {
		var e struct{ Action, Test, Output string }
		if err := json.Unmarshal(line, &e); err != nil {
			return nil, "", fmt.Errorf("read the output of go test: %w", err)
		}
		text.WriteString(e.Output)
		if e.Action == "pass" || e.Action == "fail" {
			results[e.Test] = e.Action
		}
	}
	for _, test := range tests {
		switch results[test] {
		case "":
			return nil, "", errors.Join(fmt.Errorf("%s of %s did not run:\n%s", test, pkg, &text), exit)
		case "fail":
			failed = append(failed, test)
		}
	}
	return failed, text.String(), nil
}
