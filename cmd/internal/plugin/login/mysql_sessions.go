package login

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"

	"github.com/mintlog/mintlog/internal/consumer"
	"github.com/mintlog/mintlog/internal/switching"
)

// Without the PROCESS privilege, both tables have only the rows of the user's own connections.
const (
	mysqlAccount      = `SELECT CURRENT_USER(), @@max_user_connections, VERSION()`
	mysqlProcesses    = `SELECT id, user, host, id = CONNECTION_ID() FROM information_schema.processlist`
	mysqlApplications = `SELECT processlist_id, attr_value FROM performance_schema.session_account_connect_attrs WHERE attr_name = 'program_name'`
)

// A mysqlConnection is one connection, which is never replaced unnoticed.
type mysqlConnection struct {
	*sql.Conn
	pool *sql.DB
}

func (c *connector) openMySQL(ctx context.Context, login consumer.Login) (*mysqlConnection, error) {
	connection := &mysqlConnection{}
	err := c.connect(login, func(a Account) (result, error) {
		a.Database = ""
		connector, err := mysqlConnector(a, login.Password)
		if err != nil {
			return a.mysqlResult(err), err
		}
		connection.pool = sql.OpenDB(connector)
		if connection.Conn, err = connection.pool.Conn(ctx); err != nil {
			_ = connection.pool.Close() // it has no connection
		}
		return a.mysqlResult(err), err
	})
	return connection, err
}

func (c *mysqlConnection) close() {
	_ = errors.Join(c.Conn.Close(), c.pool.Close()) // the socket is closed in any case
}

// A mysqlMonitor asks as each user itself. Any other login would get an empty list, and no error.
type mysqlMonitor struct {
	*connector
	users map[string]*mysqlUser
}

// A mysqlUser is what a monitor knows of one user.
type mysqlUser struct {
	connection   *mysqlConnection // nil while it is disconnected
	account      string           // as USER@HOST
	limit        int
	isMariaDB    bool
	applications map[string]string // of its open connections, by ID
}

func newMySQLMonitor(c *connector) monitor { return &mysqlMonitor{c, map[string]*mysqlUser{}} }

func (m *mysqlMonitor) disconnect() {
	for _, user := range m.users {
		user.disconnect()
	}
}

func (u *mysqlUser) disconnect() {
	if u.connection != nil {
		u.connection.close()
		u.connection = nil
	}
}

func (m *mysqlMonitor) user(username string) *mysqlUser {
	if m.users[username] == nil {
		m.users[username] = &mysqlUser{}
	}
	return m.users[username]
}

func (m *mysqlMonitor) sample(ctx context.Context, query switching.SessionQuery) (sample switching.Sample, err error) {
	if query.Passwords[query.Username] == "" {
		return sample, hiddenError("this engine shows them only to the login itself, and the Secret does not have its password")
	}
	if sample.Sessions, err = m.sessionsOf(ctx, query.Username, query.Passwords); err != nil {
		return sample, err
	}
	sample.PartnerSessions = m.partnerSessions(ctx, query)
	sample.Unseen = []string{"a proxy's idle clients", "the clients of replicas"}
	if user := m.user(query.Username); user.isMariaDB {
		sample.Unseen = append(sample.Unseen, "the clients of accounts with this name and another host than "+user.account)
	}
	return sample, nil
}

// partnerSessions returns what it can. If the partner has a limit, it stays away until the clients have opened their pools.
func (m *mysqlMonitor) partnerSessions(ctx context.Context, query switching.SessionQuery) []switching.Session {
	if query.Passwords[query.Partner] == "" {
		return nil
	}
	if partner := m.user(query.Partner); partner.limit > 0 && !query.Identify {
		partner.disconnect()
		return nil
	}
	sessions, _ := m.sessionsOf(ctx, query.Partner, query.Passwords)
	return sessions
}

func (m *mysqlMonitor) sessionsOf(ctx context.Context, username string, passwords map[string]string) ([]switching.Session, error) {
	user := m.user(username)
	if user.connection == nil {
		wasLeftAlone := m.isCrowded(username)
		err := m.connectAs(ctx, user, consumer.Login{Username: username, Password: passwords[username]})
		if errors.Is(err, switching.ErrCrowded) && !wasLeftAlone {
			return []switching.Session{{ID: "limit"}}, nil // the refusal shows that there are clients
		}
		if err != nil {
			return nil, err
		}
	}
	sessions, err := user.listSessions(ctx, username)
	if err != nil {
		user.disconnect()
		return nil, err
	}
	if !leavesRoom(user.limit, len(sessions)) {
		user.disconnect()
		m.leaveAlone(username)
	}
	return sessions, nil
}

func (m *mysqlMonitor) connectAs(ctx context.Context, user *mysqlUser, login consumer.Login) error {
	connection, err := m.openMySQL(ctx, login)
	if err != nil {
		return err
	}
	var version string
	if err := connection.QueryRowContext(ctx, mysqlAccount).Scan(&user.account, &user.limit, &version); err != nil {
		connection.close()
		return err
	}
	user.connection, user.isMariaDB = connection, strings.Contains(version, "MariaDB")
	return nil
}

func (u *mysqlUser) listSessions(ctx context.Context, username string) (sessions []switching.Session, err error) {
	rows, err := u.connection.QueryContext(ctx, mysqlProcesses)
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	seesItself := false
	for rows.Next() {
		var id string
		var user, address sql.NullString
		var isOwn bool
		if err := rows.Scan(&id, &user, &address, &isOwn); err != nil {
			return nil, err
		}
		switch {
		case user.String != username:
		case isOwn:
			seesItself = true
		default:
			sessions = append(sessions, switching.Session{ID: id, Client: switching.Client{Address: withoutPort(address.String)}})
		}
	}
	if err := rows.Err(); err != nil {
		return nil, err
	}
	if !seesItself {
		return nil, wrongServerError(fmt.Sprintf("the process list does not show this check's own connection as %q: set --address to the database itself", username))
	}
	u.addApplications(ctx, sessions)
	return sessions, nil
}

// addApplications asks only if there is a new connection.
func (u *mysqlUser) addApplications(ctx context.Context, sessions []switching.Session) {
	isNew := func(session switching.Session) bool {
		_, known := u.applications[session.ID]
		return !known
	}
	names := u.applications
	if slices.ContainsFunc(sessions, isNew) {
		names = mysqlApplicationNames(ctx, u.connection.Conn)
	}
	u.applications = map[string]string{}
	for i, session := range sessions {
		sessions[i].Application, u.applications[session.ID] = names[session.ID], names[session.ID]
	}
}

// mysqlApplicationNames returns what it can. The Performance Schema is off by default in MariaDB.
func mysqlApplicationNames(ctx context.Context, connection *sql.Conn) map[string]string {
	names := map[string]string{}
	rows, err := connection.QueryContext(ctx, mysqlApplications)
	if err != nil {
		return names
	}
	defer rows.Close()
	for rows.Next() {
		var id string
		var name sql.NullString
		if rows.Scan(&id, &name) == nil {
			names[id] = name.String
		}
	}
	return names
}

// withoutPort shortens HOST:PORT, in which MySQL does not bracket an IPv6 address.
func withoutPort(address string) string {
	if host, _, err := net.SplitHostPort(address); err == nil {
		return host
	}
	if colon := strings.LastIndex(address, ":"); colon > 0 {
		return address[:colon]
	}
	return address
}
