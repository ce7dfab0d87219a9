package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	dto "github.com/prometheus/client_model/go"
	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"
	"k8s.io/client-go/kubernetes"

	"github.com/mintlog/mintlog/store/stream"
	"github.com/mintlog/mintlog/test/framework/natsserver"
	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/sandbox/process"
)

// options are what the command line says.
type options struct {
	applications   int           // of the scenario of that name
	events         int           // of the scenarios verify and changes
	archived       int           // events of the scenario archive
	denied         int           // requests a second of the scenario burst
	burst          time.Duration // the longer of its two bursts
	timeouts       time.Duration // the longer flood of the scenario timeouts
	flood          time.Duration // how long the scenario of that name floods
	profiles       string        // directory for CPU profiles; empty: none are taken
	earlierAudit   string
	earlierMintlog string
}

// A bencher holds what the scenarios share.
type bencher struct {
	options   options
	directory *process.Directory // of logs, keys and data, gone at the end

	sandbox *sandbox.Sandbox // of the scenarios about credentials; nil until the first of them
	admin   kubernetes.Interface
}

func newBencher(o options) (*bencher, error) {
	directory, err := process.NewDirectory("mintlog-bench-")
	return &bencher{options: o, directory: directory}, err
}

func (b *bencher) close() error {
	var err error
	if b.sandbox != nil {
		err = b.sandbox.Stop()
	}
	return errors.Join(err, b.directory.Remove())
}

// alone is a bencher with a sandbox of a scenario's own, in which mintlog runs, and with an application of so many accounts.
func (b *bencher) alone(ctx context.Context, o sandbox.Options, application string, accounts int) (*bencher, *process.Process, error) {
	o.Log, o.Synced = os.Stderr, true
	s, err := sandbox.Start(ctx, o)
	if err != nil {
		return nil, nil, err
	}
	own := &bencher{options: b.options, directory: b.directory, sandbox: s, admin: s.Kubernetes(sandbox.ClusterAdmin, 0)}
	mintlog, err := s.Serve(ctx)
	if err == nil {
		_, err = s.LayApplication(ctx, sandbox.TenantAcme, application, sandbox.Users(accounts)...)
	}
	if err != nil {
		return nil, nil, errors.Join(err, s.Stop())
	}
	return own, mintlog, nil
}

func (b *bencher) path(name string) string { return filepath.Join(b.directory.Path, name) }

// startNATS starts a NATS server that syncs each write, with mintlog's streams.
func (b *bencher) startNATS(ctx context.Context, name string) (*natsserver.Server, error) {
	server, err := natsserver.Run(ctx, name, b.path(name))
	if err != nil {
		return nil, err
	}
	made, err := stream.Open(ctx, stream.Options{URL: server.URL()})
	if err != nil {
		server.Kill()
		return nil, err
	}
	return server, made.Close()
}

// cpu is the processor time that this process has used.
func cpu() time.Duration {
	var used syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &used) // fails on a wrong argument only
	return time.Duration(used.Utime.Nano() + used.Stime.Nano())
}

// cpuOf is that of another process, in hundredths of a second.
func cpuOf(pid int) (time.Duration, error) {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		return 0, err
	}
	_, behindName, _ := strings.Cut(string(text), ") ")
	var ticks int64
	for _, field := range strings.Fields(behindName)[11:13] { // in user and in system mode
		n, err := strconv.ParseInt(field, 10, 64)
		if err != nil {
			return 0, err
		}
		ticks += n
	}
	return time.Duration(ticks) * time.Second / 100, nil // USER_HZ is 100 on every Linux that Go runs on
}

// memory is a size of a process from /proc/<pid>/status ("VmRSS", "VmHWM" for the most it ever was), in bytes.
func memory(pid int, field string) (float64, error) { return procSize(pid, "status", field) }

// procSize returns a size in a file of /proc/<pid>, in bytes.
func procSize(pid int, file, field string) (float64, error) {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/%s", pid, file))
	if err != nil {
		return 0, err
	}
	for line := range strings.Lines(string(text)) {
		if value, is := strings.CutPrefix(line, field+":"); is {
			kilobytes, err := strconv.ParseFloat(strings.TrimSuffix(strings.TrimSpace(value), " kB"), 64)
			return kilobytes * 1024, err
		}
	}
	return 0, fmt.Errorf("no %s of process %d", field, pid)
}

// counted is the sum of a metric over its labels, or over those that have a value.
func counted(from prometheus.Gatherer, name, label string) (sum float64, err error) {
	families, err := from.Gather()
	for _, family := range families {
		for _, m := range family.GetMetric() {
			if family.GetName() == name && (label == "" || slices.ContainsFunc(m.GetLabel(), func(l *dto.LabelPair) bool { return l.GetValue() == label })) {
				sum += m.GetCounter().GetValue() + m.GetGauge().GetValue()
			}
		}
	}
	return sum, err
}

// scraped are the metrics of a process, by the address where it serves them.
func scraped(address string) prometheus.GathererFunc {
	return func() ([]*dto.MetricFamily, error) {
		response, err := http.Get("http://" + address + "/metrics")
		if err != nil {
			return nil, err
		}
		defer response.Body.Close()
		parser := expfmt.NewTextParser(model.UTF8Validation)
		families, err := parser.TextToMetricFamilies(response.Body)
		var all []*dto.MetricFamily
		for _, family := range families {
			all = append(all, family)
		}
		return all, err
	}
}

func pause(ctx context.Context, d time.Duration) error {
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(d):
		return nil
	}
}

// timed is how long it takes to do something.
func timed(do func() error) (time.Duration, error) {
	began := time.Now()
	err := do()
	return time.Since(began), err
}

func median[T cmp.Ordered](values []T) T { return slices.Sorted(slices.Values(values))[len(values)/2] }

func percentile(durations []time.Duration, percent int) time.Duration {
	sorted := slices.Sorted(slices.Values(durations))
	return sorted[min(len(sorted)*percent/100, len(sorted)-1)]
}

func ms(d time.Duration) string { return fmt.Sprintf("%.1f ms", float64(d.Microseconds())/1000) }

func ratio[T time.Duration | float64](a, b T) string {
	return fmt.Sprintf("%.2f", float64(a)/float64(b))
}

func mib(bytes float64) string { return fmt.Sprintf("%.1f MiB", bytes/(1<<20)) }

func perSecond(rate float64) string { return fmt.Sprintf("%.0f/s", rate) }

// must has what is made for tests end a scenario where it fails.
type must struct{}

func (must) Errorf(format string, values ...any) { fmt.Fprintf(os.Stderr, format+"\n", values...) }

func (must) FailNow() { panic("a step of the benchmark failed") }
