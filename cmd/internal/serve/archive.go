package serve

import (
	"context"
	"crypto/ed25519"
	"fmt"
	"os"
	"runtime/debug"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/mintlog/mintlog/cmd/internal/cli"
	"github.com/mintlog/mintlog/cmd/internal/connect"
	"github.com/mintlog/mintlog/internal/cozystack"
	"github.com/mintlog/mintlog/store/archive"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/stream"
)

// archiverGCPercent halves the heap's headroom. In a burst the heap is mostly digests, which the collector need not scan.
const archiverGCPercent = 50

func archiveCommand() *cobra.Command {
	where, archive, keyFile, deadline := &connect.NATSFlags{}, &connect.ArchiveFlags{}, "", attribution.DefaultDeadline
	c := running(&cobra.Command{
		Use:   "archive",
		Short: "Sign events from the stream and store them in VictoriaLogs",
		Long: `archive writes every event to VictoriaLogs in signed batches, which "mintlog
verify" checks. With --own-user it also derives one signed row per change, for
queries and dashboards. While VictoriaLogs is down, events wait in the stream.
It requires --nats and --victorialogs.`,
		Example: `  mintlog archive --nats nats://nats:4222 --victorialogs http://victoria-logs:9428 --key-file archive.key`,
	}, func(ctx context.Context, p runtime) ([]part, error) {
		s, err := where.Open(ctx, p.Session)
		if err != nil {
			return nil, err
		}
		if os.Getenv("GOGC") == "" {
			debug.SetGCPercent(archiverGCPercent)
		}
		return archiveParts(p, archive, s, keyFile, deadline)
	}, where, archive)
	archive.BindInsert(c.Flags())
	c.Flags().StringVar(&keyFile, "key-file", "", "file with the private signing key, created if missing; default: a new key at each start")
	own := c.Flags().StringSlice("own-user", nil, "usernames of mintlog's components, so that archived rows say which writes are mintlog's; required for change rows")
	bindCozystackUsers(c.Flags())
	c.Flags().Var(cli.Duration{Value: &deadline, Least: time.Second}, "attribution-deadline", "how long to wait for audit events before writing the change row of an inconclusive request")
	c.PreRunE = func(c *cobra.Command, _ []string) error {
		return cli.Unless(len(*own) > 0 || !c.Flags().Changed("own-user"), "--own-user: must not be empty")
	}
	return c
}

func bindCozystackUsers(flags *pflag.FlagSet) {
	flags.Var(&cozystack.Users{}, cozystack.UsersFlag, "usernames with which Cozystack writes account Secrets, as ROLE=NAME pairs for api, controller and migration; without them, its writes are archived as direct writes")
}

func archiveParts(p runtime, f *connect.ArchiveFlags, s *stream.Stream, keyFile string, deadline time.Duration) ([]part, error) {
	archived, err := f.Open()
	if err != nil {
		return nil, err
	}
	key, err := signingKey(p, keyFile)
	if err != nil {
		return nil, fmt.Errorf("--key-file: %w", err)
	}
	own, _ := f.Flags.GetStringSlice("own-user") // "all" shares this flag with the projector
	if len(own) == 0 {
		p.Log.Warn("change rows are disabled: --own-user is not set")
	}
	theirs := f.Flags.Lookup(cozystack.UsersFlag).Value.(*cozystack.Users)
	archiver := archive.NewArchiver(archive.ArchiverOptions{
		Archive: archived, Stream: s, Key: key, Own: attribution.Components(own).WithCozystack(*theirs), Deadline: deadline,
		Log: p.Log.With("part", "archiver"), Registerer: p.Registry,
	})
	return []part{archiver.Run}, nil
}

func signingKey(p runtime, keyFile string) (ed25519.PrivateKey, error) {
	if keyFile != "" {
		return archive.OpenKey(keyFile)
	}
	public, private, err := ed25519.GenerateKey(nil)
	p.Log.Warn("signing with a temporary key; set --key-file to keep one key across restarts", "publicKey", archive.EncodePublicKey(public))
	return private, err
}
