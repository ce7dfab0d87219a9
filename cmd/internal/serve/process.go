package serve

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"os"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promauto"
	"github.com/prometheus/client_golang/prometheus/promhttp"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"golang.org/x/sync/errgroup"

	"github.com/mintlog/mintlog/cmd/internal/cli"
	"github.com/mintlog/mintlog/cmd/internal/connect"
	"github.com/mintlog/mintlog/cmd/version"
	"github.com/mintlog/mintlog/internal/watchprobe"
)

var buildInfoMetric = prometheus.GaugeOpts{
	Name: "mintlog_build_info", Help: "Always 1. The label is the version of this process.", ConstLabels: prometheus.Labels{"version": version.Number()},
}

// A runtime is what the parts of a process share: where they log, count and are stopped.
type runtime struct {
	connect.Session
	leader    leaderFlags
	readiness *atomic.Pointer[func() error] // behind /readyz
}

func newRuntime(level slog.Level) runtime {
	return runtime{Session: connect.NewSession(level), leader: defaultLeaderFlags, readiness: &atomic.Pointer[func() error]{}}
}

func (p runtime) setReadiness(check func() error) { p.readiness.Store(&check) }

// serveReadiness responds with 404 in a process that has no readiness check.
func (p runtime) serveReadiness(w http.ResponseWriter, r *http.Request) {
	check := p.readiness.Load()
	if check == nil {
		http.NotFound(w, r)
	} else if err := (*check)(); err != nil {
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
	} else {
		fmt.Fprintln(w, "ok")
	}
}

// A part runs until ctx is done, drains, and returns nil, or the error that ended it.
type part func(ctx context.Context) error

// A flagGroup has flags that belong together. If one can be wrong beside another it has Validate() error, which is asked
// before anything is opened.
type flagGroup interface{ Bind(*pflag.FlagSet) }

// running has a command run the parts that compose makes until it is told to stop or one of them fails; then all of them
// drain.
func running(c *cobra.Command, compose func(context.Context, runtime) ([]part, error), groups ...flagGroup) *cobra.Command {
	var level slog.Level
	metrics, leader := ":9404", defaultLeaderFlags
	c.Flags().TextVar(&level, "log-level", slog.LevelInfo, "log `level`: debug, info, warn or error; passwords are never logged")
	c.Flags().Var(cli.Text{Value: &metrics, Check: cli.IsAddress}, "metrics-address", "HTTP address for /metrics and /healthz; empty disables them")
	for _, g := range groups {
		g.Bind(c.Flags())
	}
	c.RunE = func(c *cobra.Command, _ []string) (err error) {
		err = leader.Validate()
		for _, g := range groups {
			if g, ok := g.(interface{ Validate() error }); ok {
				err = errors.Join(err, g.Validate())
			}
		}
		if err != nil {
			return err
		}
		p := newRuntime(level)
		p.leader = leader
		slog.SetDefault(p.Log)
		p.Registry.MustRegister(collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}), collectors.NewBuildInfoCollector())
		promauto.With(p.Registry).NewGauge(buildInfoMetric).Set(1)
		defer func() { err = errors.Join(err, p.Close()) }()
		parts, err := compose(c.Context(), p)
		if err != nil && c.Context().Err() != nil {
			return nil // told to stop before it had begun
		}
		if err != nil {
			return err
		}
		if metrics != "" {
			parts = append(parts, p.serveMetrics(metrics))
		}
		ctx := c.Context()
		if address := os.Getenv(watchprobe.AddressVariable); address != "" {
			probe := &watchprobe.Probe{}
			ctx, parts = probe.Attach(ctx), append(parts, p.serve("the watch probe", watchprobe.AddressVariable, address, probe))
		}
		return p.run(ctx, parts)
	}
	bindDeprecatedComponentFlags(c, &leader, groups)
	return cli.NoArguments(c)
}

func (p runtime) run(ctx context.Context, parts []part) error {
	defer p.Log.Info("stopped")
	return runParts(ctx, parts)
}

func runParts(ctx context.Context, parts []part) error {
	group, ctx := errgroup.WithContext(ctx)
	for _, run := range parts {
		group.Go(func() error {
			if err := run(ctx); !errors.Is(err, context.Canceled) {
				return err
			}
			return nil
		})
	}
	return group.Wait()
}

func (p runtime) serveMetrics(address string) part {
	mux := http.NewServeMux()
	mux.Handle("GET /metrics", promhttp.HandlerFor(p.Registry, promhttp.HandlerOpts{}))
	mux.HandleFunc("GET /healthz", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprintln(w, "ok") })
	mux.HandleFunc("GET /readyz", p.serveReadiness)
	return p.serve("metrics", "--metrics-address", address, mux)
}

// serve serves what has nothing to finish over HTTP, at the address that a flag names.
func (p runtime) serve(what, flag, address string, handler http.Handler) part {
	return func(ctx context.Context) error {
		listener, err := net.Listen("tcp", address)
		if err != nil {
			return fmt.Errorf("%s %s: %w", flag, address, err)
		}
		p.Log.Info("serving "+what, "address", listener.Addr().String())
		server := &http.Server{Handler: handler, ReadHeaderTimeout: 5 * time.Second, IdleTimeout: 2 * time.Minute}
		context.AfterFunc(ctx, func() { _ = server.Close() })
		if err := server.Serve(listener); !errors.Is(err, http.ErrServerClosed) {
			return fmt.Errorf("serve %s: %w", what, err)
		}
		return nil
	}
}
