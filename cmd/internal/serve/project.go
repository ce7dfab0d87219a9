package serve

import (
	"context"
	"errors"
	"fmt"
	"net"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	corev1client "k8s.io/client-go/kubernetes/typed/core/v1"
	"k8s.io/client-go/rest"

	"github.com/mintlog/mintlog/cmd/internal/cli"
	"github.com/mintlog/mintlog/cmd/internal/connect"
	"github.com/mintlog/mintlog/cmd/internal/prober"
	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/mint/policyprobe"
	"github.com/mintlog/mintlog/projector"
	"github.com/mintlog/mintlog/projector/seals"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/stream"
)

var auditLogDisabledMetric = prometheus.GaugeOpts{Name: "mintlog_audit_log_disabled", Help: "1 if mintlog runs without an audit log; otherwise absent."}

// projectFlags say whose writes of account Secrets are the platform's own.
type projectFlags struct {
	own     []string
	workers int
	probed  []string

	noAuditLog bool
}

func (f *projectFlags) Bind(flags *pflag.FlagSet) {
	flags.StringSliceVar(&f.own, "own-user", connect.OwnUsers("mintlog"), "usernames of mintlog's components; a Secret write by anyone else is reported as a direct write")
	flags.StringSliceVar(&f.probed, "probe-address", nil, "host:port of each kube-apiserver, to probe the audit log of each; default: the endpoints of the kubernetes Service")
	flags.BoolVar(&f.noAuditLog, "no-audit-log", false, "record that no audit log is connected, so that changes are shown as not logged instead of Unattributed")
	f.bindDeprecated(flags)
}

func (f *projectFlags) Validate() error {
	for _, address := range f.probed {
		if host, port, _ := net.SplitHostPort(address); host == "" || port == "" {
			return fmt.Errorf("--probe-address %q: must be host:port", address)
		}
	}
	return errors.Join(
		cli.Unless(len(f.own) > 0, "--own-user must not be empty: every mint would be reported as a direct write"),
		cli.Unless(f.workers > 0, "--projector-workers must be at least 1"),
	)
}

func projectCommand() *cobra.Command {
	kubernetes, where, house, project := &connect.ClusterFlags{}, &connect.NATSFlags{}, &houseFlags{}, &projectFlags{}
	deadline := attribution.DefaultDeadline
	c := running(&cobra.Command{
		Use:   "project",
		Short: "Write the history on each account Secret",
		Long: `project consumes audit events from the stream, matches them with each account's
ledger, and writes the resulting history to the account Secret. It also sends the
probes that prove which time the archive covers. It requires --nats. List the
usernames of all mintlog components in --own-user.`,
		Example: `  mintlog project --nats nats://nats:4222`,
	}, func(ctx context.Context, p runtime) ([]part, error) {
		s, err := where.Open(ctx, p.Session)
		if err != nil {
			return nil, err
		}
		return project.parts(p, s, house, kubernetes, deadline)
	}, kubernetes, where, house, project)
	c.Flags().Var(cli.Duration{Value: &deadline, Least: time.Second}, "attribution-deadline", "how long audit events may take to arrive; probes are sent every quarter of it, but every 5 to 30 seconds")
	return c
}

func (f *projectFlags) parts(p runtime, s *stream.Stream, house *houseFlags, kubernetes *connect.ClusterFlags, deadline time.Duration) ([]part, error) {
	c, err := kubernetes.Connect("projector")
	if err != nil {
		return nil, err
	}
	loop := projector.New(projector.Options{
		Stream: s, Client: c.Client.CoreV1(), Rules: c.Client.AuthorizationV1(), Own: f.own, Workers: f.workers,
		Log: p.Log.With("part", "projector"), Registerer: p.Registry,
	})
	probeConfig := rest.CopyConfig(c.Config)
	probeConfig.Dial = nil // with a custom dialer, the clients that each round creates would not share a connection
	probes := &prober.Prober{
		Config: probeConfig, Namespace: house.namespace, Deadline: deadline, Log: p.Log, Addresses: f.probed,
		Stream: s, Own: attribution.Components(f.own),
	}
	if f.noAuditLog {
		p.Log.Warn("changes get no user names: --no-audit-log is set")
		promauto.With(p.Registry).NewGauge(auditLogDisabledMetric).Set(1)
	}
	return []part{
		house.guard(p, "projector", c, loop.UpgradeAndRun, policyprobe.AccountSecrets),
		recordSeals(p, s, c.Client.CoreV1().ConfigMaps(house.namespace), loop.Refold, probes, f.noAuditLog),
	}, nil
}

// recordSeals is the component that keeps the mintlog-seals ConfigMap up to date.
func recordSeals(p runtime, s *stream.Stream, configMaps corev1client.ConfigMapInterface, refold func(context.Context, string, string) error, probes coverage.Prober, noAuditLog bool) part {
	recorder := &seals.Recorder{Stream: s, ConfigMaps: configMaps, Refold: refold, Log: p.Log, Prober: probes}
	recorder.AuditLog.IsDisabled = noAuditLog
	recorder.Register(p.Registry)
	return recorder.Run
}
