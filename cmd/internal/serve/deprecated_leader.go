package serve

import (
	"fmt"
	"time"

	"github.com/spf13/pflag"

	"github.com/mintlog/mintlog/cmd/internal/cli"
)

// leaderFlags configure the accounts controller's leader election.
type leaderFlags struct {
	elect                     *bool // nil: the command decides
	duration, deadline, retry time.Duration
}

var defaultLeaderFlags = leaderFlags{duration: leaseDuration, deadline: renewDeadline, retry: retryPeriod}

func (f *leaderFlags) Bind(flags *pflag.FlagSet, elect bool) {
	f.elect = flags.Bool("leader-elect", elect, "run the accounts controller only while holding the "+accountsLease+" Lease")
	flags.DurationVar(&f.duration, "leader-lease-duration", f.duration, "how long other replicas wait after the last renewal of the Lease")
	flags.DurationVar(&f.deadline, "leader-renew-deadline", f.deadline, "how long the leader tries to renew the Lease before it stops")
	flags.DurationVar(&f.retry, "leader-retry-period", f.retry, "interval between attempts to acquire or renew the Lease")
	cli.DeprecateFlags(flags, "mintlog accounts elects a leader without configuration",
		"leader-elect", "leader-lease-duration", "leader-renew-deadline", "leader-retry-period")
}

func (f leaderFlags) enabled(byDefault bool) bool {
	if f.elect == nil {
		return byDefault
	}
	return *f.elect
}

func (f leaderFlags) Validate() error {
	switch {
	case f.retry <= 0:
		return fmt.Errorf("--leader-retry-period %s: must be greater than 0", f.retry)
	case f.deadline < 2*f.retry:
		return fmt.Errorf("--leader-renew-deadline %s: must be at least twice --leader-retry-period (%s)", f.deadline, f.retry)
	case f.duration < max(f.deadline+f.retry, time.Second):
		return fmt.Errorf("--leader-lease-duration %s: must be at least 1s, and at least --leader-renew-deadline plus --leader-retry-period (%s)", f.duration, f.deadline+f.retry)
	}
	return nil
}
