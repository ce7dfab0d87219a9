package rotation

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/validation"
	"k8s.io/client-go/rest"

	"github.com/mintlog/mintlog/internal/switching"
	"github.com/mintlog/mintlog/mint/api/v1alpha1"
)

var (
	// ErrInvalid means that the options are invalid, or unsuitable for the objects they name.
	ErrInvalid = errors.New("cannot switch")
	// ErrInUse means that the login to be minted may have clients. Options.Idle overrides it, unless a pod holds the login;
	// then the error is also ErrInvalid.
	ErrInUse = errors.New("no login is known to be idle")
	// ErrConcurrent means that another run, or a manual edit, changed the target Secret.
	ErrConcurrent = errors.New("the target Secret was changed concurrently")
	// ErrUnlistedClient means that a workload reads the Secret, and the run was not told or is not allowed to restart it.
	ErrUnlistedClient = errors.New("unlisted client")
)

// Options describe a switch. Namespace, Credentials and Secret are required.
type Options struct {
	Namespace string
	// Credentials are two logins of one application with the same privileges, in any order.
	Credentials [2]string
	// Secret names the target Secret, which is created if it does not exist. Every key that holds the login is rewritten.
	Secret string
	// TargetNamespace has the Secret, the workloads and the pods. The default is Namespace.
	TargetNamespace string
	// TargetConfig, if set, is the connection to the cluster that has them. That cluster needs no mintlog.
	TargetConfig *rest.Config
	// URI is a connection URI without user information. If set, it is completed and stored under URIKey.
	URI    *url.URL
	URIKey string
	// Restart lists every workload that uses the Secret. If it is empty, the old login is not revoked.
	Restart []Workload
	// AutoRestart adds the workloads whose pods reference the Secret to Restart, and revokes even if there are none.
	AutoRestart bool
	// Abort returns an unfinished switch to the previous login instead of finishing it.
	Abort bool
	// Leaked names the credential whose password has leaked. The run finishes earlier work, moves every workload that it can
	// restart to the other login, warns of the remaining pods and revokes this one last. It implies AutoRestart.
	Leaked string
	// Strict acts only on proof. A doubt about a key, a container or another writer of the Secret stops the run, and the revoke
	// waits for evidence that the clients have moved. It implies StrictPods and, with SessionCheck, WaitForSessions. It requires
	// LoginCheck. Without it, a doubt is a warning.
	Strict bool
	// QuietPeriod is how long a login must have no connection before its password is ended. The default is a minute. It applies
	// with Strict, and with WaitForSessions once the login was seen in use.
	QuietPeriod time.Duration
	// StrictPods treats a pod that mounts the Secret like one that reads it at startup, unless the pod's
	// mintlog.github.io/keeps-no-login annotation lists the Secret.
	StrictPods bool
	// Idle asserts that this credential has no clients, even though its password may be known.
	Idle string
	// IfOlder skips the switch while the password in the Secret is current and younger than this. All checks still run.
	IfOlder time.Duration
	// Settle is an additional delay between the mint and the update of the Secret. It also follows the revoke of Leaked, if
	// the engine does not report its state.
	Settle time.Duration
	// LoginCheck, if set, is called before any change and prepares a check of a login's password.
	LoginCheck func(v1alpha1.CredentialSpec) (LoginFunc, error)
	// RefusalCheck, if set, prepares a check that blocks until the engine refuses a password. It follows the revoke, if the run
	// has seen the old password in the Secret.
	RefusalCheck func(v1alpha1.CredentialSpec) (LoginFunc, error)
	// TryLogin, if set, logs in once and reports whether the engine accepts the password. A *client.WaitError means that the
	// engine has not decided. Any other error stops the run, which first calls it before any change.
	TryLogin func(ctx context.Context, login v1alpha1.CredentialSpec, password string) (accepted bool, err error)
	// SessionCheck, if set, prepares a query for the connections to a credential's database. The run warns of those that a
	// mint or a revoke affects. It ignores an error of SessionCheck, unless WaitForSessions is set.
	SessionCheck func(v1alpha1.CredentialSpec) (SessionFunc, error)
	// WaitForSessions delays the revoke until the old login has no connection, and refuses to mint a login that has one. It
	// requires SessionCheck, and has no effect with Leaked.
	WaitForSessions bool
	// DryRun runs all checks and changes nothing.
	DryRun bool
	// Progress receives one line per step. Lines never contain a password, but may quote the server.
	Progress func(line string)
	// Hooks is only for mintlog's own commands.
	Hooks switching.Hooks
}

// A LoginFunc blocks until the engine accepts the password or, for Options.RefusalCheck, refuses it.
type LoginFunc func(ctx context.Context, password string) error

// A SessionFunc describes the client of each open connection of a user, except its own. It may log in with any of the
// passwords, which are indexed by username. If the engine does not show the connections to those logins, its error wraps
// errors.ErrUnsupported.
type SessionFunc func(ctx context.Context, username string, passwords map[string]string) (clients []string, err error)

func invalid(format string, args ...any) error {
	return fmt.Errorf("%w: %s", ErrInvalid, fmt.Sprintf(format, args...))
}

func (o Options) validate() error {
	switch {
	case o.Credentials[0] == o.Credentials[1]:
		return invalid("the two credentials must be different")
	case application(o.Credentials[0]) != application(o.Credentials[1]):
		return invalid("the two credentials must belong to the same application")
	case len(validation.IsDNS1123Subdomain(o.Secret)) > 0:
		return invalid("%q is not a valid Secret name", o.Secret)
	case strings.HasSuffix(o.Secret, ".account"):
		return invalid("the target must not be an account Secret")
	case o.Idle != "" && !slices.Contains(o.Credentials[:], o.Idle):
		return invalid("the idle login must be %s or %s", o.Credentials[0], o.Credentials[1])
	case o.Leaked != "" && !slices.Contains(o.Credentials[:], o.Leaked):
		return invalid("the leaked login must be %s or %s", o.Credentials[0], o.Credentials[1])
	case o.Leaked != "" && (o.Abort || o.IfOlder > 0):
		return invalid("--leaked must not be combined with --abort or --if-older")
	case o.WaitForSessions && o.SessionCheck == nil && o.Hooks.OpenEngine == nil:
		return invalid("--wait-for-sessions requires --address")
	case o.Strict && o.LoginCheck == nil && o.Hooks.OpenEngine == nil:
		return invalid("--strict requires --address")
	case o.QuietPeriod < 0:
		return invalid("the quiet period must not be negative")
	case o.URI == nil:
		return nil
	case o.URI.Scheme == "" || o.URI.Hostname() == "" || o.URI.User != nil, loginParameter.MatchString(o.URI.String()):
		return invalid("the URI must be SCHEME://HOST[:PORT][/DATABASE], without a username or password")
	case len(validation.IsConfigMapKey(o.URIKey)) > 0, o.URIKey == corev1.BasicAuthUsernameKey, o.URIKey == corev1.BasicAuthPasswordKey:
		return invalid("the URI key must be a valid Secret key other than username and password")
	}
	return nil
}

var loginParameter = regexp.MustCompile(`(?i)[?&](?:user(?:name)?|password)=[^&#]`)

func application(credential string) string {
	return credential[:strings.LastIndex(credential, ".")+1]
}

// data returns the keys that a switch writes even if the Secret lacks them.
func (o Options) data(username, password string) map[string][]byte {
	data := map[string][]byte{corev1.BasicAuthUsernameKey: []byte(username), corev1.BasicAuthPasswordKey: []byte(password)}
	if o.URI != nil {
		uri := *o.URI
		uri.User = url.UserPassword(username, password)
		data[o.URIKey] = []byte(uri.String())
	}
	return data
}
