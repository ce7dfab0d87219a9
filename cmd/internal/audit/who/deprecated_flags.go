package who

import (
	"github.com/spf13/pflag"

	"github.com/mintlog/mintlog/cmd/internal/cli"
)

// bindDeprecated adds the flags of release 0.1.0.
func (f *Options) bindDeprecated(flags *pflag.FlagSet) {
	flags.Var(cli.Text{Value: &f.Credential, Check: cli.NotEmpty}, "credential", "only this credential")
	flags.StringSliceVar(&f.OwnUsers, "mint-user", nil, "usernames of the mint server")
	_ = flags.MarkDeprecated("credential", "pass the credential as an argument") // both flags exist
	_ = flags.MarkDeprecated("mint-user", "use --own-user")
}

// applyDeprecated gives a command line written for release 0.1.0 what that release listed: mints and revokes only, and
// an empty result instead of an error for an unknown credential.
func (f *Options) applyDeprecated() {
	f.allowUnknown = f.Flags.Changed("credential")
	if len(f.Operations) == 0 && (f.Flags.Changed("credential") || f.Flags.Changed("mint-user")) {
		f.Operations = []string{"mint", "revoke"}
	}
}
