// Package login asks an engine whether it accepts a password. Only the kubectl plugin may import it, because it links a
// client for each engine.
package login

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/tls"
	"errors"
	"fmt"
	"math"
	"net"
	"strconv"
	"strings"
	"time"

	"github.com/mintlog/mintlog/mint/client"
)

const (
	attemptTimeout = 10 * time.Second
	maxInterval    = 5 * time.Second
)

// An Account is one login on one server.
type Account struct {
	Engine             Engine
	Host               string
	Port               uint16
	Username, Database string
	Path               string        // for HTTP
	TLS                *tls.Config   // nil disables TLS
	Backoff            time.Duration // the least time between a refused login and the next attempt

	needsDatabase bool // on MySQL too, a login without access to Database fails
}

// An attempt connects once. Its context ends when it returns.
type attempt func(ctx context.Context, a Account, password string) result

type result struct {
	verdict verdict
	reason  string // for a control that was accepted, an optional remedy
}

type verdict int

const (
	undecided     verdict = iota // the server is unreachable, or has not judged the password
	misconfigured                // like undecided, but waiting cannot help
	noTLS                        // like misconfigured, and for every login
	refused                      // the server says that the login is wrong
	accepted
	noAccess // the password is right, but the login may not use Account.Database
	noSlot   // the password is right, but the login has reached its connection limit
)

var (
	success       = result{verdict: accepted}
	atLimit       = result{verdict: noSlot}
	wrongPassword = result{refused, "the engine rejects the password: it is wrong or not applied yet"}
)

// Address returns the server's HOST:PORT.
func (a Account) Address() string { return net.JoinHostPort(a.Host, strconv.Itoa(int(a.Port))) }

// WaitAccepted logs in repeatedly until the password is accepted. It gives up at once on errors that waiting cannot fix, such
// as an untrusted certificate or a server that admits anyone.
func (a Account) WaitAccepted(ctx context.Context, password string, progress func(string)) error {
	var last result
	var notBefore time.Time
	shortened := false // one pause may be cut short, so that the wait does not end without another attempt
	return client.Poll(ctx, maxInterval, progress, func(ctx context.Context) (string, error) {
		if time.Now().Before(notBefore) {
			return last.reason, nil
		}
		last = a.try(ctx, a.Engine.login, password)
		if last.verdict == accepted {
			last = a.checkControls(ctx)
		}
		switch last.verdict {
		case misconfigured, noTLS, noAccess:
			return "", errors.New(last.reason)
		case refused:
			notBefore = time.Now().Add(a.Backoff)
			if last := lastChance(ctx); !shortened && last.Before(notBefore) {
				notBefore, shortened = last, true
			}
		}
		return last.reason, nil
	})
}

// lastChance returns a time after which a wait still polls once before its deadline.
func lastChance(ctx context.Context) time.Time {
	deadline, hasDeadline := ctx.Deadline()
	if !hasDeadline {
		return time.Now().Add(math.MaxInt64)
	}
	return deadline.Add(-min(maxInterval+time.Second, time.Until(deadline)*2/3))
}

// WaitRefused logs in repeatedly until the password is refused, and so causes one failed login. An unreachable server or a
// locked account is no refusal, because the password may work again later.
func (a Account) WaitRefused(ctx context.Context, password string, progress func(string)) error {
	return client.Poll(ctx, maxInterval, progress, func(ctx context.Context) (string, error) {
		r := a.try(ctx, a.Engine.login, password)
		switch r.verdict {
		case refused:
			return "", nil
		case accepted, noAccess:
			return fmt.Sprintf("%s still accepts the old password of %q", a.Address(), a.Username), nil
		case misconfigured, noTLS:
			return "", errors.New(r.reason)
		}
		return fmt.Sprintf("the old password of %q may still work: %s", a.Username, r.reason), nil
	})
}

// Try logs in once. It fails for good only if no login could succeed.
func (a Account) Try(ctx context.Context, password string) (bool, error) {
	switch r := a.try(ctx, a.Engine.login, password); r.verdict {
	case accepted, noAccess:
		return true, nil
	case refused:
		return false, nil
	case noTLS:
		return false, errors.New(r.reason)
	default:
		return false, &client.WaitError{Pending: r.reason, Err: errors.New("the engine has not checked the password")}
	}
}

// checkControls succeeds if the server refuses every attempt that lacks the password.
func (a Account) checkControls(ctx context.Context) result {
	for _, control := range a.Engine.controls {
		switch r := a.try(ctx, control, rand.Text()); r.verdict {
		case accepted, noAccess:
			return result{misconfigured, a.Address() + " does not refuse a client without the password, so a login proves nothing: " +
				cmp.Or(r.reason, "require a password there") + ", or run the command without a login check"}
		case undecided, misconfigured, noTLS:
			return r
		}
	}
	return success
}

func unknownUsername() string { return "mintlog-check-" + rand.Text()[:8] }

func (a Account) try(ctx context.Context, connect attempt, password string) result {
	ctx, cancel := context.WithTimeout(ctx, attemptTimeout)
	defer cancel()
	r := connect(ctx, a, password)
	if r == atLimit {
		return success
	}
	if r.verdict == undecided { // a server may quote a command that it does not know
		r.reason = strings.ReplaceAll(r.reason, password, "***")
	}
	return r
}

// dial returns a connection that is closed when ctx ends.
func (a Account) dial(ctx context.Context) (net.Conn, error) {
	dial := new(net.Dialer).DialContext
	if a.TLS != nil {
		dial = (&tls.Dialer{Config: a.TLS}).DialContext
	}
	connection, err := dial(ctx, "tcp", a.Address())
	if err == nil {
		context.AfterFunc(ctx, func() { _ = connection.Close() })
	}
	return connection, err
}

// connectionFailed classifies an error that is not a reply of the engine.
func (a Account) connectionFailed(err error) result {
	// Neither pgconn nor crypto/tls has error types for all handshake failures.
	mentionsTLS := strings.Contains(err.Error(), "tls error") || strings.Contains(err.Error(), "tls: ")
	if mentionsTLS && !client.IsTransient(err) {
		return a.handshakeFailed(err)
	}
	return result{undecided, fmt.Sprintf("%s is unreachable: %v", a.Address(), err)}
}

func (a Account) handshakeFailed(err error) result {
	return result{noTLS, fmt.Sprintf("TLS handshake with %s failed: %v", a.Address(), err)}
}

func (a Account) unsupportedMethod(err error) result {
	return result{misconfigured, fmt.Sprintf("%s uses an insecure or unsupported authentication method: %v", a.Address(), err)}
}

// databaseDenied is the result of a right password without access to the database. A login needs none to the default one.
func (a Account) databaseDenied(remedy string) result {
	if a.Database == "" {
		return success
	}
	return result{noAccess, fmt.Sprintf("%s accepts the password of %q, but denies it access to the database %q: %s", a.Address(), a.Username, a.Database, remedy)}
}
