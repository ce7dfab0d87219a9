package login

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/mintlog/mintlog/internal/consumer"
	"github.com/mintlog/mintlog/internal/switching"
)

// These use the simple protocol and leave no state, so that they also work through a pooler in any mode. Any login sees the
// user and the application of every process, but the address only of its own. SET role hides even that.
const (
	postgresServer = `SELECT session_user, pg_catalog.pg_is_in_recovery(),
	EXISTS (SELECT FROM pg_catalog.pg_stat_activity WHERE pid = pg_catalog.pg_backend_pid() AND usename = session_user),
	pg_catalog.pg_backend_pid(), (SELECT count(*) FROM pg_catalog.pg_stat_get_wal_senders()),
	pg_catalog.current_setting('max_connections')::int - pg_catalog.current_setting('superuser_reserved_connections')::int;
SELECT rolname, rolconnlimit FROM pg_catalog.pg_roles WHERE rolconnlimit > 0`
	postgresProcesses = `SET LOCAL ROLE NONE;
SELECT usename, pid, application_name, coalesce(pg_catalog.host(client_addr), CASE usename WHEN session_user THEN 'a local socket' END)
FROM pg_catalog.pg_stat_get_activity(NULL), pg_catalog.pg_get_userbyid(usesysid) usename
WHERE usesysid IS NOT NULL AND pid <> pg_catalog.pg_backend_pid()`
	// This includes its own process, which a pooler may have taken from a client.
	postgresAddresses = `SET LOCAL ROLE NONE;
SELECT pid, coalesce(pg_catalog.host(client_addr), 'a local socket') FROM pg_catalog.pg_stat_activity WHERE usename = session_user`
)

// A postgresMonitor holds one connection, which shows the sessions of all users.
type postgresMonitor struct {
	*connector
	connection *pgconn.PgConn // nil while it is disconnected
	asker      string         // the user of that connection
	postgresFacts

	addresses  map[string]string // of the processes that were looked up, by ID
	lastLookup time.Time
}

// postgresFacts are read once for each connection.
type postgresFacts struct {
	isPooled    bool
	hasStandbys bool
	serverLimit int
	userLimits  map[string]int
}

func newPostgresMonitor(c *connector) monitor { return &postgresMonitor{connector: c} }

func (m *postgresMonitor) disconnect() {
	if m.connection != nil {
		closePostgres(m.connection)
		m.connection = nil
	}
}

func closePostgres(connection *pgconn.PgConn) {
	ctx, cancel := context.WithTimeout(context.Background(), closeTimeout)
	defer cancel()
	_ = connection.Close(ctx) // the socket is closed in any case
}

func (c *connector) openPostgres(ctx context.Context, login consumer.Login, database string) (connection *pgconn.PgConn, err error) {
	err = c.connect(login, func(a Account) (failure result, err error) {
		a.Database = cmp.Or(database, a.Database)
		connection, failure, err = postgresConnect(ctx, a, login.Password)
		return failure, err
	})
	return connection, err
}

func (m *postgresMonitor) sample(ctx context.Context, query switching.SessionQuery) (switching.Sample, error) {
	if m.connection == nil {
		if err := m.connectAsAny(ctx, query); err != nil {
			return switching.Sample{}, err
		}
	}
	sessions, err := listPostgresSessions(ctx, m.connection)
	if err != nil {
		m.disconnect()
		return switching.Sample{}, err
	}
	if m.asker != query.Username {
		m.addAddresses(ctx, query, sessions)
	}
	m.yieldToClients(query, sessions)
	sample := switching.Sample{Sessions: sessions[query.Username], PartnerSessions: sessions[query.Partner], Unseen: []string{"a pooler's idle clients"}}
	if m.hasStandbys {
		sample.Unseen = append(sample.Unseen, "the clients of this server's standbys")
	}
	return sample, nil
}

// connectAsAny prefers another user. Through a pooler, a query as the user itself would take one of the connections that it
// must count, and would keep that one from ever becoming idle for long enough to be closed.
func (m *postgresMonitor) connectAsAny(ctx context.Context, query switching.SessionQuery) error {
	askers := slices.DeleteFunc(slices.Sorted(maps.Keys(query.Passwords)), func(username string) bool { return username == query.Username })
	if query.Passwords[query.Username] != "" {
		askers = append(askers, query.Username)
	}
	var err error = hiddenError("the Secret has no login to ask with")
	for _, asker := range askers {
		err = m.connectAs(ctx, consumer.Login{Username: asker, Password: query.Passwords[asker]})
		if !errors.Is(err, switching.ErrCrowded) {
			break
		}
	}
	return err
}

func (m *postgresMonitor) connectAs(ctx context.Context, login consumer.Login) error {
	connection, err := m.openPostgres(ctx, login, "")
	if err != nil {
		return err
	}
	if m.postgresFacts, err = m.readFacts(ctx, connection, login.Username); err != nil {
		closePostgres(connection)
		return err
	}
	m.connection, m.asker = connection, login.Username
	return nil
}

// readFacts fails if an empty list of processes would prove nothing.
func (m *postgresMonitor) readFacts(ctx context.Context, connection *pgconn.PgConn, asker string) (facts postgresFacts, err error) {
	results, err := connection.Exec(ctx, postgresServer).ReadAll()
	if err != nil {
		return facts, err
	}
	address := m.server.Address()
	if len(results) != 2 || len(results[0].Rows) != 1 {
		return facts, errors.New(address + " returned an unexpected result")
	}
	row := results[0].Rows[0]
	sessionUser, isStandby, seesItself := string(row[0]), string(row[1]) == "t", string(row[2]) == "t"
	switch {
	case sessionUser != asker:
		return facts, wrongServerError(fmt.Sprintf("%s runs the sessions of %q as %q: set --address to the database itself", address, asker, sessionUser))
	case isStandby:
		return facts, wrongServerError(address + " is a standby, which lists only its own connections: set --address to the primary")
	case !seesItself:
		return facts, wrongServerError(address + " does not show connections in pg_stat_activity")
	}
	facts = postgresFacts{
		isPooled:    number(row[3]) != int(connection.PID()), // a pooler tells its clients a process ID of its own
		hasStandbys: number(row[4]) > 0,
		serverLimit: number(row[5]),
		userLimits:  map[string]int{},
	}
	for _, row := range results[1].Rows {
		facts.userLimits[string(row[0])] = number(row[1])
	}
	return facts, nil
}

func number(column []byte) int {
	n, _ := strconv.Atoi(string(column)) // the column is an integer
	return n
}

// listPostgresSessions returns the sessions by username.
func listPostgresSessions(ctx context.Context, connection *pgconn.PgConn) (map[string][]switching.Session, error) {
	results, err := connection.Exec(ctx, postgresProcesses).ReadAll()
	if err != nil {
		return nil, err
	}
	if len(results) != 2 {
		return nil, errors.New("the server returned an unexpected result")
	}
	sessions := map[string][]switching.Session{}
	for _, row := range results[1].Rows {
		username, client := string(row[0]), switching.Client{Application: string(row[2]), Address: string(row[3])}
		sessions[username] = append(sessions[username], switching.Session{ID: string(row[1]), Client: client, OfCheck: client.Application == checkApplication})
	}
	return sessions, nil
}

// hasRoom reports whether one more connection as a user leaves enough for the clients.
func (m *postgresMonitor) hasRoom(username string, sessions map[string][]switching.Session) bool {
	total := 0
	for _, ofUser := range sessions {
		total += len(ofUser)
	}
	return leavesRoom(m.userLimits[username], len(sessions[username])) && leavesRoom(m.serverLimit, total)
}

// yieldToClients gives up the connection if the clients may need it. If the login that they move to has a limit, the next
// sample uses the one that they leave. A pooler has its own connections.
func (m *postgresMonitor) yieldToClients(query switching.SessionQuery, sessions map[string][]switching.Session) {
	if m.isPooled {
		return
	}
	fillsUp := m.asker == query.Partner && m.userLimits[m.asker] > 0
	canUseOld := query.Passwords[query.Username] != "" && !m.isCrowded(query.Username) && m.hasRoom(query.Username, sessions)
	prefersOld := fillsUp && canUseOld
	if prefersOld || !m.hasRoom(m.asker, sessions) {
		m.leaveAlone(m.asker)
		m.disconnect()
	}
}

// lookupPause limits the extra connections for a client that connects for each request.
const lookupPause = time.Second

// addAddresses completes the sessions of the query's user. Only that user sees their addresses, which are optional.
func (m *postgresMonitor) addAddresses(ctx context.Context, query switching.SessionQuery, sessions map[string][]switching.Session) {
	listed := sessions[query.Username]
	isUnknown := func(s switching.Session) bool {
		_, wasLookedUp := m.addresses[s.ID]
		return s.Address == "" && !wasLookedUp && !s.OfCheck
	}
	mayLookUp := query.Identify && time.Since(m.lastLookup) >= lookupPause && m.hasRoom(query.Username, sessions)
	if mayLookUp && slices.ContainsFunc(listed, isUnknown) {
		m.lookUpAddresses(ctx, consumer.Login{Username: query.Username, Password: query.Passwords[query.Username]})
	}
	current := map[string]string{} // a later process can get the ID of one that has ended
	for i := range listed {
		if address, found := m.addresses[listed[i].ID]; found {
			listed[i].Address, current[listed[i].ID] = address, address
		}
	}
	m.addresses = current
}

func (m *postgresMonitor) lookUpAddresses(ctx context.Context, login consumer.Login) {
	m.lastLookup = time.Now()
	if login.Password == "" {
		return
	}
	connection, err := m.openPostgres(ctx, login, "")
	if err != nil {
		return
	}
	defer closePostgres(connection)
	results, err := connection.Exec(ctx, postgresAddresses).ReadAll()
	if err != nil || len(results) != 2 {
		return
	}
	m.addresses = map[string]string{}
	for _, row := range results[1].Rows {
		m.addresses[string(row[0])] = string(row[1])
	}
}
