package admin

import (
	"github.com/spf13/pflag"

	"github.com/mintlog/mintlog/cmd/internal/cli"
)

// bindDeprecated adds the flags that definitions check had in 0.1.0.
func (f *checkFlags) bindDeprecated(flags *pflag.FlagSet) {
	flags.BoolVar(&f.askWebhooks, "ask-webhooks", false, "call the webhooks of sources and formats")
	cli.DeprecateFlags(flags, "test webhooks with kubectl credentials mint --dry-run=server instead", "ask-webhooks")
	flags.StringVar(&f.namespace, "namespace", "tenant-example", "namespace of the application, as sent to webhooks")
	cli.DeprecateFlags(flags, "it matters only with --ask-webhooks", "namespace")
}
