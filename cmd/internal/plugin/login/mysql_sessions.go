package login

import (
	"context"
	"database/sql"
	"fmt"
	"net"
	"strings"
)

// Without the PROCESS privilege, both tables have only the rows of the user's own connections.
const (
	mysqlProcesses    = `SELECT id, user, host, id = CONNECTION_ID() FROM information_schema.processlist`
	mysqlApplications = `SELECT processlist_id, attr_value FROM performance_schema.session_account_connect_attrs WHERE attr_name = 'program_name'`
)

// mysqlSessions asks as the user itself. Any other login would get an empty list, and no error.
func mysqlSessions(ctx context.Context, l *SessionLister, username string, passwords map[string]string) ([]session, error) {
	password := passwords[username]
	if password == "" {
		return nil, hiddenError("this engine shows them only to the login itself, and the Secret does not have its password")
	}
	account := l.server
	account.Username, account.Database = username, ""
	connector, err := mysqlConnector(account, password)
	if err != nil {
		return nil, err
	}
	database := sql.OpenDB(connector)
	defer database.Close()
	var connection *sql.Conn
	err = l.connect(username, password, func(a Account) (_ result, err error) {
		connection, err = database.Conn(ctx)
		return a.mysqlResult(err), err
	})
	if err != nil {
		return nil, err
	}
	defer connection.Close()
	return listMySQLProcesses(ctx, connection, username)
}

func listMySQLProcesses(ctx context.Context, connection *sql.Conn, username string) (sessions []session, err error) {
	applications := mysqlApplicationNames(ctx, connection)
	rows, err := connection.QueryContext(ctx, mysqlProcesses)
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	seesItself := false
	for rows.Next() {
		var id uint64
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
			sessions = append(sessions, session{withoutPort(address.String), applications[id]})
		}
	}
	if err := rows.Err(); err != nil {
		return nil, err
	}
	if !seesItself {
		return nil, fmt.Errorf("the process list does not show this check's own connection as %q: set --address to the database itself", username)
	}
	return sessions, nil
}

// mysqlApplicationNames returns what it can. The Performance Schema is off by default in MariaDB.
func mysqlApplicationNames(ctx context.Context, connection *sql.Conn) map[uint64]string {
	names := map[uint64]string{}
	rows, err := connection.QueryContext(ctx, mysqlApplications)
	if err != nil {
		return names
	}
	defer rows.Close()
	for rows.Next() {
		var id uint64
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
