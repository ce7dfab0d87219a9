package login

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/jackc/pgx/v5/pgconn"
)

// These use the simple protocol and leave no state, so that they also work through a pooler in any mode. Any login sees the
// user and the application of every process, but the address only of its own. SET role hides even that.
const (
	postgresControls = `SELECT session_user, pg_catalog.pg_is_in_recovery(),
	EXISTS (SELECT FROM pg_catalog.pg_stat_activity WHERE pid = pg_catalog.pg_backend_pid() AND usename = session_user)`
	postgresProcesses = `SELECT usename, pid, application_name FROM pg_catalog.pg_stat_activity WHERE pid <> pg_catalog.pg_backend_pid()`
	postgresAddresses = `SET LOCAL ROLE NONE;
SELECT pid, coalesce(pg_catalog.host(client_addr), 'a local socket') FROM pg_catalog.pg_stat_activity WHERE usename = session_user`
)

// postgresSessions prefers to ask as another user. Through a pooler, a query as the user itself would take one of the
// connections that it must count, and would keep that one from ever becoming idle for long enough to be closed.
func postgresSessions(ctx context.Context, l *SessionLister, username string, passwords map[string]string) ([]session, error) {
	if len(passwords) == 0 {
		return nil, hiddenError("the Secret has no login to ask with")
	}
	asker := username
	for _, other := range slices.Sorted(maps.Keys(passwords)) {
		if other != username {
			asker = other
		}
	}
	results, err := l.postgresQuery(ctx, asker, passwords[asker], postgresControls+";"+postgresProcesses)
	if err != nil {
		return nil, err
	}
	if err := checkPostgresControls(results, asker); err != nil {
		return nil, fmt.Errorf("%s %w", l.server.Address(), err)
	}
	applications := map[string]string{} // by process
	for _, row := range results[1].Rows {
		if string(row[0]) == username {
			applications[string(row[1])] = string(row[2])
		}
	}
	if password := passwords[username]; password != "" {
		l.lookUpPostgresAddresses(ctx, username, password, slices.Collect(maps.Keys(applications)))
	}
	var sessions []session
	for process, application := range applications {
		sessions = append(sessions, session{l.addresses[process], application})
	}
	return sessions, nil
}

// checkPostgresControls fails if an empty list of processes would prove nothing.
func checkPostgresControls(results []*pgconn.Result, asker string) error {
	if len(results) != 2 || len(results[0].Rows) != 1 {
		return errors.New("returned an unexpected result")
	}
	row := results[0].Rows[0]
	sessionUser, isStandby, seesItself := string(row[0]), string(row[1]) == "t", string(row[2]) == "t"
	switch {
	case sessionUser != asker:
		return fmt.Errorf("runs the sessions of %q as %q: set --address to the database itself", asker, sessionUser)
	case isStandby:
		return errors.New("is a standby, which lists only its own connections: set --address to the primary")
	case !seesItself:
		return errors.New("does not show connections in pg_stat_activity")
	}
	return nil
}

// lookUpPostgresAddresses asks as the user itself, and therefore only once for each process. An address is optional.
func (l *SessionLister) lookUpPostgresAddresses(ctx context.Context, username, password string, processes []string) {
	anyNew := false
	for _, process := range processes {
		if _, known := l.addresses[process]; !known {
			l.addresses[process], anyNew = "", true
		}
	}
	if !anyNew {
		return
	}
	results, err := l.postgresQuery(ctx, username, password, postgresAddresses)
	if err != nil || len(results) != 2 {
		return
	}
	for _, row := range results[1].Rows {
		l.addresses[string(row[0])] = string(row[1])
	}
}

func (l *SessionLister) postgresQuery(ctx context.Context, username, password, statements string) ([]*pgconn.Result, error) {
	var connection *pgconn.PgConn
	err := l.connect(username, password, func(a Account) (failure result, err error) {
		connection, failure, err = postgresConnect(ctx, a, password)
		return failure, err
	})
	if err != nil {
		return nil, err
	}
	defer connection.Close(ctx)
	return connection.Exec(ctx, statements).ReadAll()
}
