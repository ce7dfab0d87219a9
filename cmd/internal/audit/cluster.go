package audit

import (
	"context"
	"errors"
	"time"

	"github.com/spf13/pflag"

	"github.com/mintlog/mintlog/internal/cozystack"
)

// DefaultNamespace is where mintlog is assumed to run if no cluster says.
const DefaultNamespace = "mintlog"

// A Cluster leads from a command's flags to a running installation. Each of its parts can be unavailable, and the command
// decides what that means for its answer. In mintlog-audit it is nil.
type Cluster interface {
	Bind(*pflag.FlagSet)
	Validate() error
	// Find comes before the calls below. With an error, it returns the default settings.
	Find(context.Context) (Settings, error)
	// Archive opens VictoriaLogs, or returns ErrNoArchive with the reason.
	Archive(context.Context) (Source, error)
	// ReadSeals gives the archive the installation's current keys and gaps. After a failure it keeps the earlier ones.
	ReadSeals(context.Context) error
	View() (View, error)
}

// ErrNoArchive means that no flag names VictoriaLogs, and that the installation's cannot be reached.
var ErrNoArchive = errors.New("neither --log nor --victorialogs is set")

// Settings are those of an installation.
type Settings struct {
	Namespace   string
	OwnUsers    []string        // empty if it does not set them
	Cozystack   cozystack.Users // as its archiver has them, or the defaults if its settings are unknown
	Deadline    time.Duration   // 0 if it does not set one
	PortForward string          // the command that makes its VictoriaLogs reachable
}

// A View reads accounts from the credentials API, with the caller's permissions.
type View interface {
	// Get returns nil if there is no such account.
	Get(ctx context.Context, namespace, name string) (*Account, error)
	// List takes an empty namespace or name for any. omitted has the server's warnings about namespaces that it left out.
	List(ctx context.Context, namespace, name string) (accounts []*Account, omitted []string, err error)
	// CanExist reports whether an account can have this namespace and name.
	CanExist(namespace, name string) bool
	// CheckServed fails unless List shows every declared login. An empty namespace is any.
	CheckServed(ctx context.Context, namespace string) error
}

// ErrNotEnrolled is a View's error for a namespace in which mintlog serves no account.
var ErrNotEnrolled = errors.New("the namespace is not enrolled")

// BindCozystackUsers adds the flag that replaces Settings.Cozystack.
func BindCozystackUsers(flags *pflag.FlagSet, users *cozystack.Users) {
	flags.Var(users, cozystack.UsersFlag, "usernames with which Cozystack writes account Secrets, as ROLE=NAME pairs for api, controller and migration; default: read from the cluster, otherwise those of Cozystack 1.8")
}

// A ForbiddenError is a refusal by Kubernetes.
type ForbiddenError struct{ Err error }

func (e ForbiddenError) Error() string { return e.Err.Error() }
func (e ForbiddenError) Unwrap() error { return e.Err }

// IsForbidden reports whether err is a ForbiddenError.
func IsForbidden(err error) bool { return errors.As(err, new(ForbiddenError)) }
