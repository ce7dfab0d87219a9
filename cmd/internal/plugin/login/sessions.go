package login

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"strconv"
	"time"
)

// A session is an open connection. Its client chooses the application name.
type session struct{ address, application string }

func (s session) String() string {
	text := s.address
	if text == "" {
		text = "an unknown address"
	}
	if s.application != "" {
		text += " (application " + strconv.Quote(s.application) + ")"
	}
	return text
}

// A sessionQuery lists the connections of a user, except its own. It fails unless it is sure to see them all.
type sessionQuery func(ctx context.Context, l *SessionLister, username string, passwords map[string]string) ([]session, error)

// A SessionLister asks one server for the connections of a user. It needs no privilege.
type SessionLister struct {
	server Account
	// refused has the logins that the server has refused. They are not tried again, because that could lock the account of
	// the very clients that a switch waits for.
	refused map[[2]string]error
	// addresses has the client of each PostgreSQL process whose address was looked up.
	addresses map[string]string
}

// NewSessionLister makes no connection. It ignores the username of the account.
func NewSessionLister(server Account) (*SessionLister, error) {
	if server.Engine.sessions == nil {
		return nil, errors.New("only PostgreSQL, MySQL and MariaDB can list their connections")
	}
	return &SessionLister{server: server, refused: map[[2]string]error{}, addresses: map[string]string{}}, nil
}

// List implements rotation.SessionFunc.
func (l *SessionLister) List(ctx context.Context, username string, passwords map[string]string) ([]string, error) {
	ctx, cancel := context.WithTimeout(ctx, attemptTimeout)
	defer cancel()
	sessions, err := l.server.Engine.sessions(ctx, l, username, passwords)
	if err != nil {
		return nil, err
	}
	clients := make([]string, len(sessions))
	for i, s := range sessions {
		clients[i] = s.String()
	}
	return clients, nil
}

// connect logs in, unless the server has refused that login before. The function open returns the verdict of a failure.
func (l *SessionLister) connect(username, password string, open func(Account) (result, error)) error {
	login := [2]string{username, password}
	if err := l.refused[login]; err != nil {
		return err
	}
	account := l.server
	account.Username = username
	failure, err := open(account)
	if err == nil {
		return nil
	}
	if failure.reason == "" { // the password is right
		failure.reason = fmt.Sprintf("%v; set --database to one that it may use", err)
	}
	err = fmt.Errorf("logging in as %q: %s", username, failure.reason)
	if failure.verdict == refused {
		l.refused[login] = err
	}
	return err
}

// hiddenError is the error for connections that none of the available logins can see.
type hiddenError string

func (e hiddenError) Error() string { return string(e) }
func (hiddenError) Unwrap() error   { return errors.ErrUnsupported }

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
