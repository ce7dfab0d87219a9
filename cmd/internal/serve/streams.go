package serve

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/mintlog/mintlog/cmd/internal/connect"
)

func streamsCommand() *cobra.Command {
	where := &connect.StreamFlags{}
	return running(&cobra.Command{
		Use:   "streams",
		Short: "Create and maintain the streams on an external NATS",
		Long: `streams creates the streams, consumers and buckets on an external NATS. While it
runs, it recreates lost ones, resets stalled consumers and exports consumer lag.
The other components then need no permission to change streams. It requires
--nats and does not use Kubernetes.`,
		Example: `  mintlog streams --nats nats://nats:4222 --nats-nkey-file streams.nk --nats-replicas 3`,
	}, func(ctx context.Context, p runtime) ([]part, error) {
		if where.URL == "" {
			return nil, connect.ErrNATSRequired
		}
		_, err := where.Make(ctx, p.Session)
		return []part{func(ctx context.Context) error { <-ctx.Done(); return nil }}, err
	}, where)
}
