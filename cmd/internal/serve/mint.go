package serve

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"golang.org/x/sync/errgroup"
	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/mintlog/mintlog/cmd/internal/cli"
	"github.com/mintlog/mintlog/cmd/internal/connect"
	"github.com/mintlog/mintlog/mint/credential"
	"github.com/mintlog/mintlog/mint/informers"
	"github.com/mintlog/mintlog/mint/policyprobe"
	"github.com/mintlog/mintlog/mint/server"
	"github.com/mintlog/mintlog/mint/webhook"
	"github.com/mintlog/mintlog/store/ledger"
)

// mintFlags say where the credentials API is served.
type mintFlags struct {
	bindAddress       string
	port              uint16
	certFile, keyFile string
	retention         time.Duration
	shutdownDelay     time.Duration
	attribution       string
	deadline          time.Duration
	strictTimeout     time.Duration
	frontProxyNames   []string
	lastChangeMetric  bool
	metricsUserNames  bool
	verbosity         int
}

const (
	defaultStrictTimeout = 2 * time.Second
	// maxStrictTimeout leaves time for the write.
	maxStrictTimeout = ledger.WriteBudget - 2*time.Second
)

func (f *mintFlags) Bind(flags *pflag.FlagSet) {
	f.bindAddress, f.attribution, f.retention, f.deadline = "0.0.0.0", connect.Eventual, connect.DefaultRetention, credential.Settling
	flags.Var(cli.Text{Value: &f.bindAddress, Check: isHost}, "bind-address", "address the credentials API listens on")
	flags.Uint16Var(&f.port, "secure-port", 6443, "port of the credentials API")
	flags.Var(cli.Text{Value: &f.certFile, Check: cli.IsFile}, "tls-cert-file", "serving certificate, PEM; reloaded when the file changes")
	flags.Var(cli.Text{Value: &f.keyFile, Check: cli.IsFile}, "tls-private-key-file", "key of the serving certificate, PEM")
	flags.StringSliceVar(&f.frontProxyNames, "front-proxy-names", nil, "common names of kube-apiserver's front-proxy client certificate; used if kube-apiserver has no --requestheader-allowed-names")
	flags.Var(cli.Duration{Value: &f.retention, Least: credential.Settling}, "retention", "retention of the audit log; an older operation without an audit event is Expired instead of Unattributed")
	flags.Var(cli.Duration{Value: &f.deadline, Least: time.Second}, "attribution-deadline", "how long an operation stays Pending without its audit event before it is reported as Unattributed")
	flags.Var(cli.Duration{Value: &f.shutdownDelay, Least: 0}, "shutdown-delay", "how long to keep serving after SIGTERM while reporting not ready")
	flags.Var(cli.Text{Value: &f.attribution, Check: cli.OneOf(connect.Eventual, connect.Strict, connect.ExceptImpersonated)}, "attribution", "eventual: change the password at once and attribute it afterwards; strict: wait until the audit log records the request, and refuse impersonated requests; strict-except-impersonated: also accept impersonated requests, and attribute them afterwards")
	f.strictTimeout = defaultStrictTimeout
	flags.Var(cli.Duration{Value: &f.strictTimeout, Least: time.Second}, "strict-timeout", "how long a change waits for its audit event in the strict modes before it gets 503; at most "+maxStrictTimeout.String())
	flags.BoolVar(&f.metricsUserNames, "metrics-user-names", false, "label each credential's metric with the user who last changed its password; anyone who can read the metrics sees the names")
	f.bindDeprecated(flags)
}

func (f *mintFlags) Validate() error {
	return errors.Join(
		cli.Unless(f.certFile != "" && f.keyFile != "", "--tls-cert-file and --tls-private-key-file are needed: kube-apiserver calls the credentials API over TLS"),
		cli.Unless(f.deadline <= f.retention, "--attribution-deadline must not exceed --retention"),
		cli.Unless(!slices.Contains(f.frontProxyNames, ""), "--front-proxy-names must not contain an empty name"),
		cli.Unless(f.strictTimeout <= maxStrictTimeout, "--strict-timeout: must be at most "+maxStrictTimeout.String()),
		f.validateDeprecated(),
	)
}

func mintCommand() *cobra.Command {
	kubernetes, house, limits, where, mint := &connect.ClusterFlags{}, &houseFlags{}, &connect.LimitFlags{}, &connect.NATSFlags{}, &mintFlags{}
	return running(&cobra.Command{
		Use:   "mint",
		Short: "Serve the credentials API behind kube-apiserver",
		Long: `mint serves the credentials.cozystack.io API: get, list, mint and revoke. It
accepts requests only from kube-apiserver's front proxy, and needs a serving
certificate that the APIService trusts.

--nats is optional. It enables --attribution=strict, and Gap findings for gaps
that the projector has not copied to the mintlog-seals ConfigMap yet.`,
		Example: `  mintlog mint --tls-cert-file tls.crt --tls-private-key-file tls.key`,
	}, func(ctx context.Context, p runtime) ([]part, error) {
		gaps := &knownGaps{}
		if where.URL == "" {
			return mint.parts(p, house, limits, gaps, nil, kubernetes)
		}
		s, err := where.Open(ctx, p.Session)
		if err != nil {
			return nil, err
		}
		parts, err := mint.parts(p, house, limits, gaps, s, kubernetes)
		return append(parts, gaps.follow(s)), err
	}, kubernetes, house, limits, where, mint)
}

// witness has to say who asked before a password changes; nil: nobody waits for that.
func (f *mintFlags) witness(log credential.Receptions) (*credential.Witness, error) {
	switch {
	case f.attribution == connect.Eventual:
		return nil, nil
	case log == nil:
		return nil, fmt.Errorf("--attribution=%s requires --nats, which delivers the audit events", f.attribution)
	}
	return &credential.Witness{Log: log, Patience: f.strictTimeout, Impersonated: f.attribution == connect.ExceptImpersonated}, nil
}

// parts are the caches of the mint server and the server.
func (f *mintFlags) parts(p runtime, house *houseFlags, limits *connect.LimitFlags, gaps credential.Gaps, receptions credential.Receptions, kubernetes *connect.ClusterFlags) ([]part, error) {
	witness, err := f.witness(receptions)
	if err != nil {
		return nil, err
	}
	log := p.Log.With("part", "mint")
	p.watchExpiry("mint", f.certFile, first)
	if err := errors.Join(server.LogKubernetes(p.Log), f.applyVerbosity()); err != nil {
		return nil, err
	}
	c, err := kubernetes.Connect("mint")
	if err != nil {
		return nil, err
	}
	caches, err := informers.New(informers.Options{Config: c.Config, Log: log})
	if err != nil {
		return nil, err
	}
	recorded := &recordedGaps{fromStream: gaps, now: time.Now}
	storage := credential.New(credential.Options{
		Cluster: caches, Limits: limits.Limits, Client: c.Client.CoreV1(), Webhooks: askWebhooks(p, "mint"), Random: rand.Reader, Now: time.Now,
		AttributionDeadline: f.deadline, OmitLastChangeMetric: !f.lastChangeMetric, MetricsUserNames: f.metricsUserNames,
		Retention: f.retention, Gaps: recorded, Witness: witness, Log: log, Registerer: p.Registry,
	})
	s, err := server.New(server.Options{
		Address:  net.JoinHostPort(f.bindAddress, strconv.Itoa(int(f.port))),
		CertFile: f.certFile, KeyFile: f.keyFile, Config: c.Config, Storage: storage, FrontProxyNames: f.frontProxyNames,
		Ready:         map[string]func() error{"caches": synced(caches)},
		ShutdownDelay: f.shutdownDelay, Log: log, Registerer: p.Registry,
	})
	if err != nil {
		return nil, err
	}
	log.Info("serving the credentials API", "address", s.Address().String())
	return []part{
		recorded.follow(c.Client.CoreV1().ConfigMaps(house.namespace), log),
		house.guard(p, "mint", c, serveFrom(caches, s), policyprobe.AccountSecrets),
	}, nil
}

// serveFrom serves until ctx is done and the requests in flight are answered, with caches that live as long as that.
func serveFrom(caches *informers.Cluster, s *server.Server) part {
	return func(ctx context.Context) error {
		live, stop := context.WithCancel(context.WithoutCancel(ctx))
		group, ctx := errgroup.WithContext(ctx)
		group.Go(func() error { return caches.Run(live) })
		group.Go(func() error {
			defer stop()
			return s.Run(ctx)
		})
		return group.Wait()
	}
}

// synced is ready when applications and definitions are known.
func synced(caches *informers.Cluster) func() error {
	return func() error {
		ctx, cancel := context.WithTimeout(context.Background(), 10*time.Millisecond)
		defer cancel()
		return caches.WaitForSync(ctx)
	}
}

// askWebhooks asks the webhooks of definitions for a part.
func askWebhooks(p runtime, part string) *webhook.Clients {
	return webhook.New(webhook.Options{Registerer: prometheus.WrapRegistererWith(prometheus.Labels{"part": part}, p.Registry)})
}

// isHost wants an IP address, or a name that may resolve to one.
func isHost(given string) error {
	return cli.Unless(net.ParseIP(given) != nil || len(validation.IsDNS1123Subdomain(given)) == 0, "must be an IP address of this machine, such as 0.0.0.0")
}
