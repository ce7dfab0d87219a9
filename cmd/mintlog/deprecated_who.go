package main

import "github.com/spf13/pflag"

// bindDeprecated adds the flags of release 0.1.0.
func (f *whoFlags) bindDeprecated(flags *pflag.FlagSet) {
	flags.Var(text{&f.credential, notEmpty}, "credential", "only this credential")
	flags.StringSliceVar(&f.ownUsers, "mint-user", nil, "usernames of the mint server")
	_ = flags.MarkDeprecated("credential", "pass the credential as an argument") // both flags exist
	_ = flags.MarkDeprecated("mint-user", "use --own-user")
}

// applyDeprecated gives a command line written for release 0.1.0 what that release listed: mints and revokes only, and
// an empty result instead of an error for an unknown credential.
func (f *whoFlags) applyDeprecated() {
	f.allowUnknown = f.flags.Changed("credential")
	if len(f.operations) == 0 && (f.flags.Changed("credential") || f.flags.Changed("mint-user")) {
		f.operations = []string{"mint", "revoke"}
	}
}
