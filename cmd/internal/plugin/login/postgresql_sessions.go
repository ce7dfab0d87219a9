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
	// This takes several looks within one statement, and says of each process whether the last look has shown it. The argument of
	// pg_stat_get_activity is always NULL, for all processes. Its evaluation pauses, and discards the previous look.
	postgresProcesses = `SET LOCAL ROLE NONE;
SELECT usename, pid, max(application_name),
	coalesce(max(pg_catalog.host(client_addr)), CASE usename WHEN session_user THEN 'a local socket' END), max(look) = %[1]d
FROM pg_catalog.generate_series(1, %[1]d) look,
	pg_catalog.pg_stat_get_activity(nullif(look + length(pg_catalog.pg_sleep(%[2]f)::text || pg_catalog.pg_stat_clear_snapshot()::text), look)),
	pg_catalog.pg_get_userbyid(usesysid) usename
WHERE usesysid IS NOT NULL AND pid <> pg_catalog.pg_backend_pid()
GROUP BY usename, pid`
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

	open map[string]int // the number of each user's sessions at the last look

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
	looks, pause := m.pace(query)
	sessions, err := m.listSessions(ctx, looks, pause)
	if err != nil {
		m.disconnect()
		return switching.Sample{}, err
	}
	if m.asker != query.Username {
		m.addAddresses(ctx, query, sessions)
	}
	m.yieldToClients(query)
	sample := switching.Sample{
		Sessions: sessions[query.Username], PartnerSessions: sessions[query.Partner], Looks: looks, Unseen: []string{"a pooler's idle clients"},
	}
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

// sessionsPerMillisecond lengthens the pause between looks on a busy server, where each look costs more.
const sessionsPerMillisecond = 50

// pace returns how many looks fill the query's duration, and the pause before each. A pooler needs only one, because it keeps its
// connections open, and a longer statement would take one of them from its clients.
func (m *postgresMonitor) pace(query switching.SessionQuery) (looks int, pause time.Duration) {
	if query.Duration == 0 || m.isPooled {
		return 1, 0
	}
	pause = time.Duration(1+m.totalOpen()/sessionsPerMillisecond) * time.Millisecond
	return max(1, int(query.Duration/pause)), pause
}

// listSessions returns the sessions that any look has shown, by username.
func (m *postgresMonitor) listSessions(ctx context.Context, looks int, pause time.Duration) (map[string][]switching.Session, error) {
	results, err := m.connection.Exec(ctx, fmt.Sprintf(postgresProcesses, looks, pause.Seconds())).ReadAll()
	if err != nil {
		return nil, err
	}
	if len(results) != 2 {
		return nil, errors.New("the server returned an unexpected result")
	}
	sessions := map[string][]switching.Session{}
	m.open = map[string]int{}
	for _, row := range results[1].Rows {
		username, client := string(row[0]), switching.Client{Application: string(row[2]), Address: string(row[3])}
		sessions[username] = append(sessions[username], switching.Session{ID: string(row[1]), Client: client, OfCheck: client.Application == checkApplication})
		if isOpen := string(row[4]) == "t"; isOpen {
			m.open[username]++
		}
	}
	return sessions, nil
}

func (m *postgresMonitor) totalOpen() (total int) {
	for _, count := range m.open {
		total += count
	}
	return total
}

// hasRoom reports whether one more connection as a user leaves enough for the clients.
func (m *postgresMonitor) hasRoom(username string) bool {
	return leavesRoom(m.userLimits[username], m.open[username]) && leavesRoom(m.serverLimit, m.totalOpen())
}

// yieldToClients gives up the connection if the clients may need it. If the login that they move to has a limit, the next
// sample uses the one that they leave. A pooler has its own connections.
func (m *postgresMonitor) yieldToClients(query switching.SessionQuery) {
	if m.isPooled {
		return
	}
	fillsUp := m.asker == query.Partner && m.userLimits[m.asker] > 0
	canUseOld := query.Passwords[query.Username] != "" && !m.isCrowded(query.Username) && m.hasRoom(query.Username)
	prefersOld := fillsUp && canUseOld
	if prefersOld || !m.hasRoom(m.asker) {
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
	mayLookUp := query.Identify && time.Since(m.lastLookup) >= lookupPause && m.hasRoom(query.Username)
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
