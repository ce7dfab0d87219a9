package login

import (
	"context"
	"fmt"
	"io"
	"net"
	"time"

	"github.com/mintlog/mintlog/internal/consumer"
	"github.com/mintlog/mintlog/internal/switching"
)

// A monitor lists a server's connections, except its own. It stays connected between samples.
type monitor interface {
	sample(ctx context.Context, query switching.SessionQuery) (switching.Sample, error)
	disconnect()
}

// checkApplication is the application name of the plugin's own connections.
const checkApplication = "kubectl-credentials"

// A connector logs in for a monitor or a comparison.
type connector struct {
	server Account
	// refused has the logins that the server has refused. They are not tried again, because that could lock the account of
	// the very clients that a switch waits for.
	refused map[consumer.Login]error
	// crowded has the time until which a user's remaining connections are left to its clients.
	crowded map[string]time.Time
}

func newConnector(server Account) *connector {
	return &connector{server: server, refused: map[consumer.Login]error{}, crowded: map[string]time.Time{}}
}

// connect logs in, unless that would harm a client. The function open returns the verdict of a failure.
func (c *connector) connect(login consumer.Login, open func(Account) (result, error)) error {
	if err := c.refused[login]; err != nil {
		return err
	}
	if c.isCrowded(login.Username) {
		return crowdedError(login.Username)
	}
	failure, err := open(c.server.as(login.Username))
	switch {
	case err == nil:
		return nil
	case failure == atLimit:
		c.leaveAlone(login.Username)
		return crowdedError(login.Username)
	case failure.reason == "": // the password is right
		failure.reason = fmt.Sprintf("%v; set --database to one that it may use", err)
	}
	err = fmt.Errorf("logging in as %q: %s", login.Username, failure.reason)
	if failure.verdict == refused {
		c.refused[login] = err
	}
	return err
}

// crowdedPause is long, because each attempt can take a client's last slot for a moment.
const crowdedPause = 30 * time.Second

func (c *connector) leaveAlone(username string) { c.crowded[username] = time.Now().Add(crowdedPause) }

func (c *connector) isCrowded(username string) bool { return time.Now().Before(c.crowded[username]) }

func crowdedError(username string) error {
	return fmt.Errorf("%q %w", username, switching.ErrCrowded)
}

// leavesRoom reports whether a monitor may hold a connection beside those of some clients. One free slot is not enough once
// there are clients, because they can take it and need another before the next sample.
func leavesRoom(limit, clients int) bool {
	if limit <= 0 {
		return true
	}
	free := limit - clients - 1
	if clients == 0 {
		return free >= 1
	}
	return free >= 2
}

// wrongServerError is the error for a server whose list of connections is incomplete.
type wrongServerError string

func (e wrongServerError) Error() string { return string(e) }
func (wrongServerError) Unwrap() error   { return switching.ErrWrongServer }

// hiddenError is the error for connections that none of the available logins can see.
type hiddenError string

func (e hiddenError) Error() string { return string(e) }
func (hiddenError) Unwrap() error   { return switching.ErrHidden }

// closeTimeout limits the wait for the server's end of a connection.
const closeTimeout = time.Second

// dialSession returns a connection whose Close waits until the server has ended the session, so that a query which follows
// does not count it.
func dialSession(ctx context.Context, network, address string) (net.Conn, error) {
	connection, err := new(net.Dialer).DialContext(ctx, network, address)
	if tcp, isTCP := connection.(*net.TCPConn); isTCP {
		return drainingConn{tcp}, nil
	}
	return connection, err
}

type drainingConn struct{ *net.TCPConn }

func (c drainingConn) Close() error {
	if c.CloseWrite() == nil && c.SetReadDeadline(time.Now().Add(closeTimeout)) == nil {
		_, _ = io.Copy(io.Discard, c.TCPConn)
	}
	return c.TCPConn.Close()
}
