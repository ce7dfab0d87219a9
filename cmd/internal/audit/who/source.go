package who

import (
	"cmp"
	"context"

	"github.com/spf13/pflag"

	"github.com/mintlog/mintlog/cmd/internal/cli"
	"github.com/mintlog/mintlog/cmd/internal/crosscheck"
	"github.com/mintlog/mintlog/internal/change"
	"github.com/mintlog/mintlog/internal/coverage"
	"github.com/mintlog/mintlog/store/attribution"
	"github.com/mintlog/mintlog/store/event"
)

// A Source holds password changes.
type Source interface {
	// Changes calls handle with the changes that the query selects, newest first.
	Changes(ctx context.Context, q change.Query, own attribution.Identities, o attribution.JoinOptions, handle func(*attribution.Change) error) error
	Index(context.Context, change.Query) (change.Index, error)
}

// An Archive is an installation's VictoriaLogs, together with what its cluster knows.
type Archive interface {
	Source
	Bind(*pflag.FlagSet)
	// Connect comes before the other calls. It may fill in the search's settings from the installation.
	Connect(context.Context, *Search) error
	// Refresh reads the installation's keys and gaps again.
	Refresh(context.Context)
	Survey(context.Context, change.Query) (coverage.Archive, error)
	// ReadAccounts starts a new reading of the accounts. With list, it reads all that the flags select at once.
	ReadAccounts(ctx context.Context, list bool) Accounts
	// State describes the current password of the search's credential. request is the newest that set a password, or nil.
	// It returns "" if there is no cluster to ask.
	State(ctx context.Context, namespace string, request *crosscheck.Row) string
	SecretRequests(ctx context.Context, q change.Query, name string, handle func(event.Event)) (SecretRows, error)
}

// Accounts are what the credentials API shows. The zero value means that it is not asked.
type Accounts struct {
	Listed  []*crosscheck.History
	History func(namespace, name string) *crosscheck.History
	State   func(*event.Event) *attribution.Account
}

// SecretRows describes the rows that SecretRequests read.
type SecretRows struct {
	Rows, Unreadable int64
	HasReads         bool // of any Secret
}

// DefaultNamespace is where mintlog is assumed to run if no cluster says.
const DefaultNamespace = "mintlog"

// identities returns the users that count as mintlog.
func (s *Search) identities() attribution.Identities {
	if len(s.OwnUsers) > 0 {
		return attribution.Components(s.OwnUsers)
	}
	return attribution.InNamespace(cmp.Or(s.OwnNamespace, DefaultNamespace))
}

// Suggest returns a line with a command of the kubectl plugin for the search's credential.
func (s *Search) Suggest(verb, namespace string) string {
	return "\n  " + cli.Suggest(s.Flags, "kubectl", "credentials", verb, s.Credential, "-n", namespace)
}

func (s *Search) currentState(ctx context.Context, namespace string) (state string) {
	if s.archive != nil {
		state = s.archive.State(ctx, namespace, s.newest[namespace])
	}
	return "Now: " + cmp.Or(state, "not checked. To see the current state:"+s.Suggest("history", namespace))
}

// readAccounts must come before the query, so that the archive has had time to receive what the histories have.
func (s *Search) readAccounts(ctx context.Context, list bool) {
	if s.archive != nil && !s.KMS && !s.Denied {
		s.accounts = s.archive.ReadAccounts(ctx, list)
	}
}
