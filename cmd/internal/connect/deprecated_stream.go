package connect

import (
	"slices"

	"github.com/spf13/pflag"

	"github.com/mintlog/mintlog/cmd/internal/cli"
)

var streamSizeFlags = []string{"nats-replicas", "stream-max-bytes", "evidence-max-bytes"}

// deprecatedStreamFlags are those with which a 0.1.0 component was told whether to create the streams.
type deprecatedStreamFlags struct {
	flags    *pflag.FlagSet // nil for a command that never creates streams
	existing bool
}

func (f *deprecatedStreamFlags) Bind(flags *pflag.FlagSet) {
	f.flags = flags
	flags.BoolVar(&f.existing, "nats-existing", false, "never create or change the streams on --nats")
	cli.DeprecateFlags(flags, "run mintlog streams, which manages the streams for all components", "nats-existing")
}

// MayCreate reports whether the command may create streams that no other process manages.
func (f *deprecatedStreamFlags) MayCreate() bool { return f.flags != nil && !f.existing }

// mustCreate reports whether the command line asks for the streams to be created.
func (f *deprecatedStreamFlags) mustCreate() bool {
	return f.MayCreate() && (f.flags.Changed("nats-existing") || slices.ContainsFunc(streamSizeFlags, f.flags.Changed))
}

// BindDeprecatedSizes lets a component other than "mintlog streams" create the streams.
func (f *NATSFlags) BindDeprecatedSizes(flags *pflag.FlagSet) {
	f.Deprecated.Bind(flags)
	f.bindSizes(flags)
	cli.DeprecateFlags(flags, "set it on mintlog streams", streamSizeFlags...)
}
