package admin

import (
	"log/slog"

	"github.com/spf13/pflag"
)

// deprecatedReplayFlags are the flags that only release 0.1.0 documented for replay.
type deprecatedReplayFlags struct {
	namespace string
	logLevel  slog.Level
}

func (f *deprecatedReplayFlags) Bind(flags *pflag.FlagSet) {
	flags.StringVar(&f.namespace, "of-namespace", "", "replay only this namespace, and close no gaps")
	flags.TextVar(&f.logLevel, "log-level", slog.LevelWarn, "debug, info, warn or error")
	_ = flags.MarkDeprecated("of-namespace", "replaying all namespaces is safe")
	_ = flags.MarkDeprecated("log-level", "replay reports its progress without it")
}
