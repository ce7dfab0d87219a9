package serve

import (
	"context"
	"errors"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/mintlog/mintlog/cmd/internal/cli"
	"github.com/mintlog/mintlog/cmd/internal/cloudwatch"
	"github.com/mintlog/mintlog/cmd/internal/connect"
	"github.com/mintlog/mintlog/store/stream"
)

// cloudWatchFlags say which EKS cluster's audit log is read.
type cloudWatchFlags struct {
	prefix   string // of the flags' names in mintlog all
	cluster  string
	caFile   string
	maxDelay time.Duration
}

func (f *cloudWatchFlags) Bind(flags *pflag.FlagSet) {
	f.maxDelay = cloudwatch.DefaultMaxDelay
	flags.StringVar(&f.cluster, f.prefix+"cluster", "", "name of the EKS cluster whose audit log is read from CloudWatch")
	flags.Var(cli.Text{Value: &f.caFile, Check: cli.IsFile}, f.prefix+"cluster-ca-file", "CA of the cluster in which mintlog runs, PEM; the log is read only if the EKS cluster has this CA")
	flags.Var(cli.Duration{Value: &f.maxDelay, Least: time.Second}, f.prefix+"max-delay", "how long after a later event an event may reach CloudWatch; time counts as covered only after that, so the attribution deadline should be twice as long")
}

func (f *cloudWatchFlags) Validate() error {
	return errors.Join(
		cli.Unless(f.cluster != "", "--"+f.prefix+"cluster is required"),
		cli.Unless(f.caFile != "", "--"+f.prefix+"cluster-ca-file is required: it keeps another cluster's log from being read"),
	)
}

func (f *cloudWatchFlags) parts(p runtime, s *stream.Stream) []part {
	source := cloudwatch.New(cloudwatch.Options{
		Cluster: f.cluster, CAFile: f.caFile, MaxDelay: f.maxDelay,
		Stream: s, Log: p.Log.With("part", "ingest-cloudwatch"), Registerer: p.Registry,
	})
	return []part{source.Run}
}

func cloudWatchCommand() *cobra.Command {
	where, source := &connect.NATSFlags{}, &cloudWatchFlags{}
	return running(&cobra.Command{
		Use:   "cloudwatch",
		Short: "Read the audit log of an EKS cluster from CloudWatch Logs",
		Long: `cloudwatch polls the log group of an EKS cluster, and publishes the relevant
events. It finds its region and credentials as the AWS CLI does, and needs
eks:DescribeCluster, logs:DescribeLogGroups and logs:FilterLogEvents.

Its checkpoint is stored in the stream. Events that expire before they are read
become a gap. --cluster, --cluster-ca-file and --nats are required.`,
		Example: `  mintlog ingest cloudwatch --cluster shop --cluster-ca-file ca.crt --nats nats://nats:4222`,
	}, func(ctx context.Context, p runtime) ([]part, error) {
		s, err := where.Open(ctx, p.Session)
		if err != nil {
			return nil, err
		}
		return source.parts(p, s), nil
	}, where, source)
}
