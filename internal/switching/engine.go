package switching

import (
	"context"
	"errors"
	"strconv"
	"time"

	"github.com/mintlog/mintlog/internal/consumer"
)

// An Engine is the database of a switch. A switch calls only the methods for which it has the ability.
type Engine interface {
	Abilities() Abilities
	// AwaitLogin blocks until the engine accepts a login, and passes each new reason for the delay to waiting.
	AwaitLogin(ctx context.Context, login consumer.Login, waiting func(string)) error
	// AwaitRefusal blocks until the engine refuses a login.
	AwaitRefusal(ctx context.Context, login consumer.Login, waiting func(string)) error
	// Try logs in once. A *client.WaitError means that the engine has not decided.
	Try(ctx context.Context, login consumer.Login) (accepted bool, err error)
	// Sessions lists the open connections. It fails unless it sees all those of the query's username.
	Sessions(ctx context.Context, query SessionQuery) (Sample, error)
	// MissingPrivileges describes what the old login may do or owns, and the next one may not.
	MissingPrivileges(ctx context.Context, old, next consumer.Login) ([]string, error)
	// Disconnect closes the connections that Sessions holds. A later call opens them again.
	Disconnect()
}

// Abilities say what an Engine can be asked.
type Abilities struct {
	AwaitLogin, AwaitRefusal, Try, Sessions, Privileges bool
	// Watch means that Sessions is cheap enough for many calls a second, and may run beside the other methods.
	Watch bool
}

var (
	// ErrHidden means that the engine shows a user's connections to none of the available logins.
	ErrHidden = errors.ErrUnsupported
	// ErrCrowded means that a login has no connection to spare.
	ErrCrowded = errors.New("is at or near its connection limit")
	// ErrWrongServer means that the server at this address can never show all connections of a user.
	ErrWrongServer = errors.New("wrong server")
)

// A SessionQuery asks for the connections of one user.
type SessionQuery struct {
	Username string
	// Partner, if set, is a second user whose connections are listed as far as they are visible.
	Partner string
	// Passwords has the logins that may be used, by username.
	Passwords map[string]string
	// Identify allows a brief second connection, if only that shows the addresses of the user's clients.
	Identify bool
	// Duration, if set, allows the engine to keep looking for that long, so that it also sees brief connections.
	Duration time.Duration
}

// A Sample is what the engine showed in response to one query.
type Sample struct {
	Sessions, PartnerSessions []Session
	// Looks is how often the engine looked, if it did so more than once.
	Looks int
	// Unseen names the kinds of client that it cannot show.
	Unseen []string
}

// A Session is an open connection.
type Session struct {
	ID string
	Client
	// OfCheck means that a login check last used it, and a pooler has kept it open.
	OfCheck bool
}

// A Client is the other end of a session. It chooses its application name. The address is empty if it is unknown.
type Client struct {
	Address     string `json:"address,omitempty"`
	Application string `json:"application,omitempty"`
}

func (c Client) String() string {
	text := c.Address
	if text == "" {
		text = "an unknown address"
	}
	if c.Application != "" {
		text += " (application " + strconv.Quote(c.Application) + ")"
	}
	return text
}
