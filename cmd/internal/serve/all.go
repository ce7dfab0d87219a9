package serve

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	goruntime "runtime"
	"strings"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/mintlog/mintlog/cmd/internal/cli"
	"github.com/mintlog/mintlog/cmd/internal/connect"
)

var archiveDisabledMetric = prometheus.GaugeOpts{Name: "mintlog_archive_disabled", Help: "1 if mintlog runs without VictoriaLogs; otherwise absent."}

// allFlags are those of every part.
type allFlags struct {
	kubernetes connect.ClusterFlags
	identities map[string]*connect.ClusterFlags // of the parts that have one of their own
	where      connect.StreamFlags
	house      houseFlags
	limits     connect.LimitFlags
	mint       mintFlags
	accounts   accountsFlags
	ingest     ingestFlags
	receive    webhookFlags
	received   bool // audit events are sent to this process
	cloudWatch cloudWatchFlags
	polled     bool // audit events are read from CloudWatch
	project    projectFlags
	archive    connect.ArchiveFlags
	keyFile    string
	flags      *pflag.FlagSet
}

func allCommand() *cobra.Command {
	f := &allFlags{receive: webhookFlags{prefix: "webhook-"}, cloudWatch: cloudWatchFlags{prefix: "cloudwatch-"}, identities: map[string]*connect.ClusterFlags{}}
	return running(&cobra.Command{
		Use:   "all",
		Short: "Run all components in one process, with an embedded stream",
		Long: `all runs every component in one process, with an embedded NATS stream that opens
no port. SIGTERM shuts it down gracefully, and a restart with the same --state
resumes where it stopped.

It requires --tls-cert-file, --tls-private-key-file and an audit source: log
files (--audit-log), the audit webhook (--webhook-client-ca-file; see mintlog
ingest webhook --help), or both. On EKS, use --cloudwatch-cluster instead. With
--no-audit-log, changes get no user names. Without --victorialogs, only the last
ten operations of each account are kept.

Each component can use its own kubeconfig. List all of their usernames in
--own-user: a Secret write by any other user is reported as out of band.`,
		Example: `  mintlog all --audit-log /var/log/audit/kube/audit.log --victorialogs http://victoria-logs:9428 \
    --tls-cert-file tls.crt --tls-private-key-file tls.key`,
	}, f.parts, f)
}

func (f *allFlags) Bind(flags *pflag.FlagSet) {
	f.flags = flags
	for _, g := range []flagGroup{&f.kubernetes, &f.where, &f.house, &f.limits, &f.mint, &f.accounts, &f.ingest, &f.receive, &f.cloudWatch, &f.project, &f.archive} {
		g.Bind(flags)
	}
	f.where.BindState(flags)
	f.archive.BindInsert(flags)
	bindCozystackUsers(flags)
	flags.StringVar(&f.keyFile, "key-file", "", "file with the private key that signs archived rows; default: archive.key in --state")
	for _, part := range []string{"mint", "accounts", "projector"} {
		f.identities[part] = &connect.ClusterFlags{}
		flags.Var(cli.Text{Value: &f.identities[part].Kubeconfig, Check: cli.IsFile}, part+"-kubeconfig", "kubeconfig of the "+part+" component; default: --kubeconfig")
	}
}

func (f *allFlags) Validate() error {
	f.flags.Visit(func(flag *pflag.Flag) { f.received = f.received || strings.HasPrefix(flag.Name, f.receive.prefix) })
	f.flags.Visit(func(flag *pflag.Flag) { f.polled = f.polled || strings.HasPrefix(flag.Name, f.cloudWatch.prefix) })
	if !f.flags.Changed("webhook-set-aside") {
		f.receive.setAside = filepath.Join(f.where.State, "set-aside")
	}
	err := errors.Join(f.where.Validate(), f.mint.Validate(), f.project.Validate(), f.archive.Validate())
	if f.received {
		err = errors.Join(err, f.receive.Validate())
	}
	switch followed := len(f.ingest.auditLogs) > 0; {
	case f.project.noAuditLog:
		err = errors.Join(err, f.requireEventual(), cli.Unless(!followed && !f.received && !f.polled, "--no-audit-log: must not be combined with an audit source"))
	case f.polled:
		err = errors.Join(err, f.requireEventual(), f.cloudWatch.Validate(), cli.Unless(!followed && !f.received, "--cloudwatch-cluster: must be the only audit source"))
	case followed:
		err = errors.Join(err, f.ingest.Validate())
	case !f.received:
		err = errors.Join(err, errors.New("--audit-log or --webhook-client-ca-file is required: changes are attributed from the audit log"))
	case f.mint.attribution != connect.Eventual:
		err = errors.Join(err, fmt.Errorf("--attribution=%s: requires --audit-log, because the audit webhook delivers events too late", f.mint.attribution))
	}
	return err
}

func (f *allFlags) requireEventual() error {
	return cli.Unless(f.mint.attribution == connect.Eventual, "--attribution="+f.mint.attribution+": requires --audit-log, because it waits for each audit event")
}

// as is the identity of a part.
func (f *allFlags) as(part string) *connect.ClusterFlags {
	if own := f.identities[part]; own.Kubeconfig != "" {
		return own
	}
	return &f.kubernetes
}

func (f *allFlags) parts(ctx context.Context, p runtime) (all []part, err error) {
	raiseThreads(goruntime.NumCPU())
	collectGarbageSooner()
	s, err := f.where.Make(ctx, p.Session)
	if err != nil {
		return nil, err
	}
	add := func(more []part, failed error) { all, err = append(all, more...), errors.Join(err, failed) }
	gaps := &knownGaps{}
	add([]part{gaps.follow(s)}, nil)
	add(f.mint.parts(p, &f.house, &f.limits, gaps, s, f.as("mint")))
	add(f.accounts.parts(p, &f.house, &f.limits, f.as("accounts"), false))
	if len(f.ingest.auditLogs) > 0 {
		add(f.ingest.parts(p, s, f.where.State))
	}
	if f.received {
		add(f.receive.parts(p, s))
	}
	if f.polled {
		add(f.cloudWatch.parts(p, s), nil)
	}
	add(f.project.parts(p, s, &f.house, f.as("projector"), f.mint.deadline))
	if f.archive.URL == "" {
		p.Log.Info("archiving is disabled: --victorialogs is not set")
		add(disableArchive(p, s), nil)
	} else {
		add(nil, openUnarchivedGaps(ctx, s))
		add(archiveParts(p, &f.archive, s, cmp.Or(f.keyFile, filepath.Join(f.where.State, "archive.key")), f.mint.deadline))
	}
	return all, err
}
