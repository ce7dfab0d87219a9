package rotation

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/mint/api/v1alpha1"
	"github.com/mintlog/mintlog/mint/client"
)

// test/suites/engines asks real servers. These tests cover the decisions that follow from their responses.

func withSessions(list SessionFunc) func(*Options) {
	return func(o *Options) {
		o.WaitForSessions, o.QuietPeriod = true, 100*time.Millisecond
		o.SessionCheck = func(v1alpha1.CredentialSpec) (SessionFunc, error) { return list, nil }
	}
}

func connectedAs(user string) func(*Options) {
	return withSessions(func(_ context.Context, username string, _ map[string]string) ([]string, error) {
		if username == user {
			return []string{"10.0.0.5"}, nil
		}
		return nil, nil
	})
}

func failingWith(err error) func(*Options) {
	return withSessions(func(context.Context, string, map[string]string) ([]string, error) { return nil, err })
}

func TestSessionsBeforeTheRevoke(t *testing.T) {
	for message, request := range map[string]func(*Options){
		"orders.green has a connection from 10.0.0.5":        connectedAs("green"),
		"cannot list the connections of orders.green: down":  failingWith(errors.New("down")),
		"check them yourself, and run once without --wait-f": failingWith(errors.ErrUnsupported),
	} {
		inNewNamespace(t, message, func(t *testing.T, n *namespace) {
			err := n.run(t.Context(), scheduled("orders", request))
			require.ErrorIs(t, err, context.DeadlineExceeded)
			assert.ErrorContains(t, err, message)
			assert.False(t, n.revoked("orders.green"))
			require.NoError(t, n.clone().run(t.Context(), scheduled("orders", connectedAs("green"), abort)), "it can still be aborted")
			require.NoError(t, n.run(t.Context(), scheduled("orders", connectedAs("blue"), manual)))
			assert.Contains(t, n.output, "The database shows no connection of orders.green.")
			assert.True(t, n.revoked("orders.green"))
		})
	}
	inNewNamespace(t, "a resumed run has both passwords", func(t *testing.T, n *namespace) {
		green := n.currentPassword("orders.green")
		require.Error(t, n.runChecked(move{options: scheduled("orders"), killAfter: 5}, ""))
		var given map[string]string
		require.NoError(t, n.run(t.Context(), scheduled("orders", manual, withSessions(func(_ context.Context, _ string, passwords map[string]string) ([]string, error) {
			given = passwords
			return nil, nil
		}))))
		assert.Equal(t, map[string]string{"green": green, "blue": n.currentPassword("orders.blue")}, given)
	})
	inNewNamespace(t, "without waiting, a failed query is a warning", func(t *testing.T, n *namespace) {
		require.NoError(t, n.run(t.Context(), scheduled("orders", failingWith(errors.New("down")), func(o *Options) { o.WaitForSessions = false })))
		assert.Contains(t, n.output, "Warning: cannot list the connections of orders.green: down.")
	})
	inNewNamespace(t, "no way to ask", func(t *testing.T, n *namespace) {
		n.requireRefusal(scheduled("orders", func(o *Options) { o.WaitForSessions = true }), "requires --address")
	})
}

func TestSessionsBeforeTheMint(t *testing.T) {
	idle := func(o *Options) { o.Idle = "orders.green" }
	down, hidden := failingWith(errors.New("down")), failingWith(errors.ErrUnsupported)
	for name, c := range map[string]struct {
		request []func(*Options)
		err     error
		message string
	}{
		"none":                      {[]func(*Options){connectedAs("blue")}, nil, "The database shows no connection of orders.green."},
		"a connection":              {[]func(*Options){connectedAs("green")}, ErrInvalid, "a switch would end its password"},
		"a connection, with --idle": {[]func(*Options){connectedAs("green"), idle}, ErrInvalid, "a switch would end its password"},
		"a connection, not due":     {[]func(*Options){connectedAs("green"), notDue}, nil, "Warning: orders.green has a connection"},
		"a failure":                 {[]func(*Options){down}, ErrInUse, "add --idle orders.green"},
		"a failure, with --idle":    {[]func(*Options){down, idle}, nil, "Warning: cannot list"},
		"an engine that hides them": {[]func(*Options){hidden}, nil, "Warning: cannot list"},
	} {
		inNewNamespace(t, name, func(t *testing.T, n *namespace) {
			n.remove("orders")
			require.NoError(t, n.run(t.Context(), scheduled("orders", noRestart)))
			before := n.version
			err := n.run(t.Context(), scheduled("orders", append(c.request, noRestart)...))
			require.ErrorIs(t, err, c.err)
			assert.Contains(t, fmt.Sprint(n.output, err), c.message)
			assert.True(t, err == nil || n.version == before)
		})
	}
}

func TestDescribeConnections(t *testing.T) {
	assert.Equal(t, "3 connections: 1 from a, 2 from b", describeConnections([]string{"b", "a", "b"}))
	many := strings.Split("abcdefghijklmnopqrstuv", "")
	assert.True(t, strings.HasSuffix(describeConnections(many), "1 from t, and those of 2 more clients"))
	assert.True(t, strings.HasSuffix(describeConnections(many[:maxListedClients]), "1 from t"))
}

// stalledEngine has no status, accepts each new password, and never applies a revoke.
func stalledEngine(n *namespace) func(*Options) {
	n.engineState = v1alpha1.EngineUnknown
	green := n.currentPassword("orders.green")
	try := func(_ context.Context, login v1alpha1.CredentialSpec, password string) (bool, error) {
		return password == green || password == n.currentPassword("orders."+login.Username), nil
	}
	until := func(want bool) func(v1alpha1.CredentialSpec) (LoginFunc, error) {
		return func(login v1alpha1.CredentialSpec) (LoginFunc, error) {
			return func(ctx context.Context, password string) error {
				if works, _ := try(ctx, login, password); works != want {
					return &client.WaitError{Pending: fmt.Sprint("accepted: ", works), Err: context.DeadlineExceeded}
				}
				return nil
			}, nil
		}
	}
	return func(o *Options) { o.TryLogin, o.LoginCheck, o.RefusalCheck = try, until(true), until(false) }
}

func TestPasswordOfAHandFilledSecret(t *testing.T) {
	inNewNamespace(t, "with a final newline", func(t *testing.T, n *namespace) {
		n.replaceSecret("username", "green", "password", n.currentPassword("orders.green")+"\n")
		require.ErrorContains(t, n.run(t.Context(), scheduled("orders", stalledEngine(n), leakedGreen)), "accepted: true")
	})
	inNewNamespace(t, "one that never worked confirms nothing", func(t *testing.T, n *namespace) {
		n.replaceSecret("username", "green", "password", passwordFor("orders.green", 1))
		require.NoError(t, n.run(t.Context(), scheduled("orders", stalledEngine(n), leakedGreen)))
		assert.NotContains(t, n.output, refusalConfirmed)
		assert.Contains(t, n.output, refusalUnchecked)
	})
	inNewNamespace(t, "one of another database stops the switch", func(t *testing.T, n *namespace) {
		n.replaceSecret("username", "green", "password", n.currentPassword("billing.green"))
		before := n.version
		require.ErrorContains(t, n.run(t.Context(), scheduled("orders", stalledEngine(n))), "add --idle orders.blue")
		assert.Equal(t, before, n.version)
		require.NoError(t, n.run(t.Context(), scheduled("orders", stalledEngine(n), func(o *Options) { o.Idle = "orders.blue" })))
	})
}

func TestOutageBeforeTheFirstStep(t *testing.T) {
	for outage, recovers := range map[time.Duration]bool{12 * time.Second: true, 2 * time.Minute: false} {
		inNewNamespace(t, outage.String(), func(t *testing.T, n *namespace) {
			start := time.Now()
			err := Switch(t.Context(), configFor(roundTripper(func(r *http.Request) (*http.Response, error) {
				if time.Since(start) < outage {
					return &http.Response{StatusCode: http.StatusServiceUnavailable, Body: http.NoBody}, nil
				}
				return n.RoundTrip(r)
			})), scheduled("orders", notDue))
			assert.Equal(t, recovers, err == nil, err)
			assert.Equal(t, !recovers, client.IsTransient(err))
		})
	}
}

type roundTripper func(*http.Request) (*http.Response, error)

func (f roundTripper) RoundTrip(r *http.Request) (*http.Response, error) { return f(r) }
