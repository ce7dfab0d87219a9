package connect

import (
	"time"

	"github.com/spf13/pflag"

	"github.com/mintlog/mintlog/mint/accountsecret"
)

// LimitFlags bound the account Secrets, for the parts that make them.
type LimitFlags struct{ accountsecret.Limits }

func (f *LimitFlags) Bind(flags *pflag.FlagSet) {
	flags.IntVar(&f.PerApplication, "accounts-per-application", accountsecret.DefaultLimits.PerApplication, "maximum number of account Secrets per application")
	flags.IntVar(&f.PerNamespace, "accounts-per-namespace", accountsecret.DefaultLimits.PerNamespace, "maximum number of account Secrets per namespace")
}

// DefaultRetention is how long most audit logs are kept.
const DefaultRetention = 30 * 24 * time.Hour

// Values of --attribution: when a password may change.
const (
	Eventual           = "eventual"
	Strict             = "strict"
	ExceptImpersonated = "strict-except-impersonated"
)
