package main

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/mintlog/mintlog/ingest/file"
	"github.com/mintlog/mintlog/store/event"
)

const (
	scanLines   = 400_000
	scanEvery   = 10_000
	decodeLines = 80_000
	scanRounds  = 7
)

// A reading is what it cost this process to read a log to its end.
type reading struct {
	cpu         time.Duration
	heap        float64 // the most in use, above what was before
	allocations float64 // objects
}

// A counter acknowledges everything, as a stream would that costs nothing.
type counter struct{ events atomic.Int64 }

func (c *counter) Publish(_ context.Context, events []event.Event) error {
	for i := range events {
		if events[i].Identity() == "" {
			return errors.New("an event has no identity")
		}
	}
	c.events.Add(int64(len(events)))
	return nil
}

// follow reads a log as ingest does, with so many events of ours in it.
func (b *bencher) follow(ctx context.Context, log string, events int) (r reading, err error) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	info, err := os.Stat(log)
	if err != nil {
		return r, err
	}
	var published counter
	registry := prometheus.NewRegistry()
	checkpoint := b.path("checkpoint.json")
	if err := os.RemoveAll(checkpoint); err != nil {
		return r, err
	}
	runtime.GC()
	var before, now runtime.MemStats
	runtime.ReadMemStats(&before)
	used := cpu()
	tailer, err := file.New(file.Options{Paths: []string{log}, Checkpoint: checkpoint, Publisher: &published, Registerer: registry})
	if err != nil {
		return r, err
	}
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	ended := make(chan error, 1)
	go func() { ended <- tailer.Run(ctx) }()
	for read := 0.0; read < float64(info.Size()) && ctx.Err() == nil; {
		time.Sleep(5 * time.Millisecond)
		runtime.ReadMemStats(&now)
		r.heap = max(r.heap, float64(now.HeapInuse)-float64(before.HeapInuse))
		if published.events.Load() < int64(events) {
			continue // asking for the metrics costs allocations
		}
		if read, err = counted(registry, "mintlog_ingest_read_bytes_total", ""); err != nil {
			return r, err
		}
	}
	stop()
	err = <-ended
	runtime.ReadMemStats(&now)
	r.cpu, r.allocations = cpu()-used, float64(now.Mallocs-before.Mallocs)
	return r, err
}

// scan reads a file that is in the page cache, each way in turn. Speeds are bytes per CPU second, so that what others do on
// the machine counts little.
func (b *bencher) scan(ctx context.Context) ([]figure, error) {
	log, dense := b.path("scan.log"), b.path("dense.log")
	size, err := writeLog(log, scanLines, scanEvery)
	if err != nil {
		return nil, err
	}
	if _, err := writeLog(dense, scanLines/4, scanEvery/4); err != nil {
		return nil, err
	}
	var ours, grep []time.Duration
	var heap, allocations, inDense []float64
	for range scanRounds {
		whole, err := b.follow(ctx, log, scanLines/scanEvery)
		if err != nil {
			return nil, err
		}
		quarter, err := b.follow(ctx, dense, scanLines/scanEvery)
		if err != nil {
			return nil, err
		}
		theirs, err := cpuToFind(ctx, "grep", "-F", "credentials.cozystack.io", log)
		if err != nil {
			return nil, err
		}
		ours, grep = append(ours, whole.cpu), append(grep, theirs)
		heap, allocations, inDense = append(heap, whole.heap), append(allocations, whole.allocations), append(inDense, quarter.allocations)
	}
	speed := func(took time.Duration) string {
		return fmt.Sprintf("%.0f MB per CPU s", float64(size)/1e6/took.Seconds())
	}
	what := fmt.Sprintf("scan of %d events, %.0f MB, %d of them relevant", scanLines, float64(size)/1e6, scanLines/scanEvery)
	figures := []figure{
		{fmt.Sprintf("%s, median of %d; baseline: LC_ALL=C grep -F", what, scanRounds), speed(median(ours)), speed(median(grep)), ratio(median(grep), median(ours)), "≥ 1.0"},
		{"peak Go heap during the scan", mib(median(heap)), "-", "-", "≤ 32 MiB"},
		{"objects allocated during the scan; baseline: a quarter of the log with as many relevant events", fmt.Sprintf("%.0f", median(allocations)), fmt.Sprintf("%.0f", median(inDense)),
			ratio(median(allocations), median(inDense)), "constant"},
	}
	const fluentBit = "the same scan; baseline: Fluent Bit's tail, JSON parser and grep filter, once"
	path, err := exec.LookPath("fluent-bit")
	if err != nil {
		return append(figures, figure{fluentBit, speed(median(ours)), "not installed", "-", "≥ 8"}), nil
	}
	parsers := b.path("parsers.conf")
	if err := os.WriteFile(parsers, []byte("[PARSER]\n    Name json\n    Format json\n"), 0o600); err != nil {
		return figures, err
	}
	theirs, err := cpuToFind(ctx, path, "-q", "-R", parsers, "-i", "tail", "-p", "path="+log, "-p", "parser=json", "-p", "read_from_head=on", "-p", "exit_on_eof=on",
		"-p", "buffer_chunk_size=1M", "-p", "buffer_max_size=8M", "-F", "grep", "-m", "*", "-p", "regex=$objectRef['apiGroup'] ^credentials\\.cozystack\\.io$",
		"-o", "stdout", "-p", "format=json_lines", "-m", "*")
	return append(figures, figure{fluentBit, speed(median(ours)), speed(theirs), ratio(theirs, median(ours)), "≥ 8"}), err
}

// cpuToFind is the processor time of another program, which has to print something.
func cpuToFind(ctx context.Context, program string, arguments ...string) (time.Duration, error) {
	command := exec.CommandContext(ctx, program, arguments...)
	command.Env = append(os.Environ(), "LC_ALL=C")
	found, err := command.Output()
	if err == nil && len(found) == 0 {
		err = errors.New("no relevant event was found")
	}
	if err != nil {
		return 0, fmt.Errorf("%s: %w", program, err)
	}
	return command.ProcessState.UserTime() + command.ProcessState.SystemTime(), nil
}

// decode counts events per CPU second where every line is ours.
func (b *bencher) decode(ctx context.Context) ([]figure, error) {
	log := b.path("ours.log")
	if err := writeOurs(log, 0, decodeLines); err != nil {
		return nil, err
	}
	var ours, plain []time.Duration
	for range scanRounds {
		r, err := b.follow(ctx, log, decodeLines)
		if err != nil {
			return nil, err
		}
		ours = append(ours, r.cpu)
		used := cpu()
		if err := unmarshalAll(log); err != nil {
			return nil, err
		}
		plain = append(plain, cpu()-used)
	}
	rate := func(took time.Duration) string { return perSecond(decodeLines / took.Seconds()) }
	return []figure{{
		fmt.Sprintf("%d events, all relevant: read, decoded and identified, by CPU time, median of %d; baseline: encoding/json into the same struct", decodeLines, scanRounds),
		rate(median(ours)), rate(median(plain)), ratio(median(plain), median(ours)), "≥ 1.5",
	}}, nil
}

// unmarshalAll reads each line with encoding/json into the struct that ingest decodes into.
func unmarshalAll(log string) error {
	file, err := os.Open(log)
	if err != nil {
		return err
	}
	defer file.Close()
	lines := bufio.NewScanner(file)
	for lines.Scan() {
		var e event.Event
		if err := json.Unmarshal(lines.Bytes(), &e); err != nil {
			return err
		}
	}
	return lines.Err()
}
