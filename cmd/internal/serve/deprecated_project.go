package serve

import "github.com/spf13/pflag"

// bindDeprecated adds the projector's flags of release 0.1.0.
func (f *projectFlags) bindDeprecated(flags *pflag.FlagSet) {
	flags.IntVar(&f.workers, "projector-workers", 8, "number of histories to write concurrently")
	_ = flags.MarkDeprecated("projector-workers", "run more projector replicas instead") // the flag exists
}
