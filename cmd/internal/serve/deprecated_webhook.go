package serve

import (
	"errors"
	"time"

	"github.com/spf13/pflag"

	"github.com/mintlog/mintlog/cmd/internal/cli"
	"github.com/mintlog/mintlog/ingest/webhook"
)

// deprecatedWebhookFlags are the receiver's tuning flags from 0.1.0.
type deprecatedWebhookFlags struct {
	setAsideBytes int64
	retryAfter    time.Duration
}

func (f *deprecatedWebhookFlags) Bind(flags *pflag.FlagSet, prefix string) {
	flags.Int64Var(&f.setAsideBytes, prefix+"set-aside-max-bytes", webhook.DefaultSetAsideBytes, "size of the set-aside directory at which the oldest files are deleted")
	flags.DurationVar(&f.retryAfter, prefix+"retry-after", webhook.DefaultRetryAfter, "how long senders are told to wait while the stream is down")
	for _, name := range []string{"set-aside-max-bytes", "retry-after"} {
		_ = flags.MarkDeprecated(prefix+name, "it still works, but the default is recommended") // the flag exists
	}
}

func (f *deprecatedWebhookFlags) Validate(prefix string) error {
	return errors.Join(
		cli.Unless(f.setAsideBytes > 0, "--"+prefix+"set-aside-max-bytes must be greater than 0"),
		cli.Unless(f.retryAfter >= time.Second, "--"+prefix+"retry-after must be at least 1s"),
	)
}
