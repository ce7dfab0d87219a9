package engines_test

import (
	"context"
	"database/sql"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/wait"
	"github.com/mintlog/mintlog/test/suites/engines"
)

// An administered database is one that a test may restart, and run any statement on.
type administered interface {
	listeningEngine
	Query(ctx context.Context, statements string) (string, error)
	Restart(ctx context.Context) error
}

func (d database) run(t *testing.T, format string, args ...any) {
	t.Helper()
	_, err := d.listeningEngine.(administered).Query(t.Context(), fmt.Sprintf(format, args...))
	require.NoError(t, err)
}

// startStrictSwitch shortens the quiet period, unless a flag sets it.
func (r *rotating) startStrictSwitch(t *testing.T, flags ...string) *pluginRun {
	return r.startSwitch(t, append([]string{r.restartFlag(), "--strict", "--quiet-period=6s"}, flags...)...)
}

// A periodicClient runs a query at intervals, and closes its connection after each one.
type periodicClient struct {
	queries, failures atomic.Int64
	stop              func()
}

// startPeriodicClient asks for the login before each connection, and holds that for a while.
func (r *rotating) startPeriodicClient(t *testing.T, login func() credentials, connected, pause time.Duration) *periodicClient {
	ctx, cancel := context.WithCancel(t.Context())
	var loop sync.WaitGroup
	c := &periodicClient{stop: func() { cancel(); loop.Wait() }}
	loop.Go(func() {
		for ctx.Err() == nil {
			pool := r.open(t, r.Address(), login())
			if _, err := pool.Exec("SELECT 1"); err != nil {
				c.failures.Add(1)
			}
			c.queries.Add(1)
			time.Sleep(connected)
			assert.NoError(t, pool.Close())
			time.Sleep(pause)
		}
	})
	t.Cleanup(c.stop)
	wait.True(t, func() bool { return c.queries.Load() > 0 })
	return c
}

// following returns the login in the Secret, as a client that follows a switch has it.
func (r *rotating) following(t *testing.T) func() credentials {
	var mutex sync.Mutex
	login := r.target(t)
	var loop sync.WaitGroup
	loop.Go(func() {
		for ticks := time.Tick(200 * time.Millisecond); t.Context().Err() == nil; <-ticks {
			if current, err := r.readTarget(t.Context()); err == nil {
				mutex.Lock()
				login = current
				mutex.Unlock()
			}
		}
	})
	t.Cleanup(loop.Wait)
	return func() credentials {
		mutex.Lock()
		defer mutex.Unlock()
		return login
	}
}

func fixed(login credentials) func() credentials { return func() credentials { return login } }

func TestStrictSwitch(t *testing.T) {
	s := openRotationSandbox(t)
	for _, d := range []database{
		{fromDebian(engines.StartPostgreSQL)(t), "Postgres", "pgx"},
		{fromDebian(engines.StartMariaDB)(t), "MariaDB", "mysql"},
	} {
		t.Run(d.kind, func(t *testing.T) {
			t.Parallel()
			t.Run("clients", func(t *testing.T) { testStrictClients(t, s, d) })
			t.Run("a restart of the database loses no login", func(t *testing.T) {
				r, blue := holdingBlue(t, s, d)
				r.connect(t, r.Address(), blue) // it does not reconnect while it is idle
				run := r.startStrictSwitch(t, "--timeout=10m")
				run.awaitMessage(t, "has a connection from")
				wait.True(t, func() bool { return strings.Contains(r.secret(t, r.name).Annotations[switchRecord], "stragglers") })
				require.NoError(t, d.listeningEngine.(administered).Restart(t.Context()))
				run.awaitMessage(t, "is kept for a client at 127.0.0.1")
				require.NotContains(t, run.messages(), "Revoked") // a login to test that would be one more straggler
				r.connect(t, r.Address(), r.target(t))
				run.requireExit(t, 0)
				assert.False(t, r.works(t, blue))
			})
		})
	}
}

const switchRecord = "mintlog.github.io/switch"

func testStrictClients(t *testing.T, s *sandbox.Sandbox, d database) {
	t.Run("a healthy switch with the default quiet period", func(t *testing.T) {
		t.Parallel()
		r, blue := holdingBlue(t, s, d)
		login := r.following(t)
		client := r.startPeriodicClient(t, login, 200*time.Millisecond, 0)
		r.rollingOut.Store(true)
		run := r.startSwitch(t, r.restartFlag(), "--strict", "--timeout=5m")
		wait.True(t, func() bool { return login().username == r.green })
		queries := client.queries.Load()
		wait.True(t, func() bool { return client.queries.Load() > queries+2 })
		r.rollingOut.Store(false)
		output := run.requireExit(t, 0).messages()
		t.Log(output)
		assert.Contains(t, output, "must have no connection for 60s")
		assert.Regexp(t, `had none in the last \S+, and `+r.name+"."+r.green+" is in use", output)
		assert.Contains(t, output, "has all privileges of")
		assert.Contains(t, output, map[string]string{"Postgres": "a pooler's idle clients", "MariaDB": "another host than " + r.blue + "@%"}[d.kind])
		assert.NotContains(t, output, "Warning")
		assert.False(t, r.works(t, blue))
		assert.Zero(t, client.failures.Load())
	})
	for name, c := range map[string]struct {
		connected, pause time.Duration
		flags            []string
	}{
		"a pool that closes when idle":                  {time.Second, 8 * time.Second, []string{"--strict", "--quiet-period=15s"}},
		"that pool, with --wait-for-sessions":           {4 * time.Second, 2 * time.Second, []string{waitForSessions, "--quiet-period=15s"}},
		"a saved login and a connection for each query": {0, 100 * time.Millisecond, []string{"--strict", "--quiet-period=15s"}},
	} {
		t.Run(name+" keeps its login", func(t *testing.T) {
			t.Parallel()
			r, blue := holdingBlue(t, s, d)
			if c.flags[0] == waitForSessions { // it must see the client once
				first := r.connect(t, r.Address(), blue)
				run := r.startSwitch(t, r.restartFlag(), waitForSessions)
				run.awaitMessage(t, "has a connection from")
				require.NoError(t, run.command.Process.Kill())
				require.NoError(t, first.Close())
			}
			client := r.startPeriodicClient(t, fixed(blue), c.connected, c.pause)
			run := r.startSwitch(t, append([]string{r.restartFlag(), "--timeout=10m"}, c.flags...)...)
			run.awaitMessage(t, "is kept for a client at")
			client.stop()
			require.NoError(t, run.command.Process.Kill())

			later := r.startSwitch(t, r.restartFlag(), c.flags[0], "--quiet-period=1s", "--timeout=10m")
			later.awaitMessage(t, "is kept for a client at")
			require.NoError(t, later.command.Process.Kill())
			assert.Zero(t, client.failures.Load())
			require.True(t, r.works(t, blue))

			r.startSwitch(t, r.restartFlag(), c.flags[0], "--idle="+r.name+"."+r.blue).requireExit(t, 0)
			assert.False(t, r.works(t, blue))
		})
	}
	t.Run("a login at its connection limit", func(t *testing.T) {
		t.Parallel()
		r, blue := holdingBlue(t, s, d)
		r.awaitOperator(t)
		if d.kind == "Postgres" { // MariaDB's operator sets the same limit
			d.run(t, "ALTER ROLE %s CONNECTION LIMIT 10; ALTER ROLE %s CONNECTION LIMIT 10;", r.blue, r.green)
		}
		fill := func(login credentials) (pool []*sql.DB) {
			for range 10 {
				pool = append(pool, r.connect(t, r.Address(), login))
			}
			return pool
		}
		oldPool := fill(blue)
		assert.Contains(t, r.startStrictSwitch(t, "--if-older=30d").requireExit(t, 0).messages(), "Nothing to do")
		run := r.startStrictSwitch(t, "--timeout=10m")
		run.awaitMessage(t, "Wrote ")
		for _, connection := range oldPool {
			require.NoError(t, connection.Close())
		}
		green := r.target(t)
		var newPool []*sql.DB
		wait.True(t, func() bool { // the watch gives up its connection once the pool has grown
			connection := r.open(t, r.Address(), green)
			if connection.PingContext(t.Context()) == nil {
				newPool = append(newPool, connection)
			}
			return len(newPool) == 10
		})
		require.NoError(t, run.command.Process.Kill())
		r.startSwitch(t, "--leaked="+r.name+"."+r.blue).requireExit(t, 0)
		assert.False(t, r.works(t, blue))
	})
}

func TestPrivilegesOfTheNewLogin(t *testing.T) {
	s := openRotationSandbox(t)
	postgresql := database{fromDebian(engines.StartPostgreSQL)(t), "Postgres", "pgx"}
	mariadb := database{running.mariadb(), "MariaDB", "mysql"}
	// Each case has its own database and logins. An empty message means that they are equal.
	const table = "CREATE TABLE t (a int, b int);"
	const sharedOwner = "CREATE ROLE <db> ROLE <blue>, <green>; ALTER ROLE <blue> SET role = <db>;"
	for name, c := range map[string]struct {
		database
		setup, message string
	}{
		"equal grants":         {postgresql, table + "GRANT ALL ON t TO <blue>, <green>;", ""},
		"a shared owner":       {postgresql, table + sharedOwner + "ALTER ROLE <green> SET role = <db>; ALTER TABLE t OWNER TO <db>;", ""},
		"a stronger login":     {postgresql, table + "GRANT ALL ON t TO <green>;", ""},
		"a table of its own":   {postgresql, table + "ALTER TABLE t OWNER TO <blue>; GRANT ALL ON t TO <green>;", "ownership on public.t"},
		"a grant":              {postgresql, table + "GRANT SELECT, DELETE ON t TO <blue>; GRANT SELECT ON t TO <green>;", "DELETE on public.t"},
		"another database":     {postgresql, table + "GRANT SELECT ON t TO <blue>; -- elsewhere", `SELECT on public.t in the database "<db>"`},
		"equal in another one": {postgresql, table + "GRANT SELECT ON t TO <blue>, <green>; -- elsewhere", ""},
		"a column":             {postgresql, table + "GRANT SELECT (a) ON t TO <blue>;", "SELECT on the column public.t.a"},
		"a sequence":           {postgresql, "CREATE SEQUENCE s; GRANT USAGE ON s TO <blue>;", "USAGE on public.s"},
		"a schema":             {postgresql, "GRANT CREATE ON SCHEMA public TO <blue>;", "CREATE on the schema public"},
		"a row-level policy":   {postgresql, table + "CREATE POLICY p ON t TO <blue> USING (true);", "the row-level policy p on public.t"},
		"default privileges":   {postgresql, "ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO <blue>;", "SELECT on the future objects of"},
		"a search path":        {postgresql, table + "GRANT ALL ON t TO <blue>, <green>; ALTER ROLE <blue> SET search_path = app;", "the search_path app"},
		"a missing SET role":   {postgresql, table + sharedOwner + "ALTER ROLE <green> NOINHERIT; ALTER TABLE t OWNER TO <db>;", "on public.t"},
		"an attribute":         {postgresql, "ALTER ROLE <blue> REPLICATION;", "REPLICATION on the server"},
		"equal, in MariaDB":    {mariadb, "GRANT SELECT, INSERT ON <db>.* TO <blue>, <green>;", ""},
		"a wider grant":        {mariadb, table + "GRANT SELECT (a), DELETE ON <db>.t TO <blue>; GRANT ALL ON <db>.* TO <green>;", ""},
		"no grant":             {mariadb, "GRANT ALL ON <db>.* TO <blue>;", "ALL PRIVILEGES on `<db>`.*"},
		"a narrower grant":     {mariadb, table + "GRANT SELECT ON <db>.* TO <blue>; GRANT SELECT ON <db>.t TO <green>;", "SELECT on `<db>`.*"},
		"an inactive role":     {mariadb, "CREATE ROLE <db>; GRANT DELETE ON <db>.* TO <db>; GRANT <db> TO <blue>, <green>; SET DEFAULT ROLE <db> FOR <blue>;", "DELETE on `<db>`.*"},
		"no use of a database": {mariadb, "GRANT ALL ON <db>.* TO <blue>; -- with --database", `denies it access to the database "<db>"`},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r, blue := holdingBlue(t, s, c.database)
			names := strings.NewReplacer("<db>", "db_"+r.name, "<blue>", r.blue, "<green>", r.green)
			use := map[string]string{"Postgres": `\connect <db>`, "MariaDB": "USE <db>;"}[c.kind]
			c.run(t, "%s", names.Replace("CREATE DATABASE <db>;\n"+use+"\n"+c.setup))
			flags, exit := []string{"--strict"}, 2
			if strings.HasSuffix(c.setup, "--database") {
				flags, exit = []string{"--database=db_" + r.name}, 1
			}
			if strings.HasSuffix(c.setup, "elsewhere") {
				flags = append(flags, "--database=postgres")
			}
			if c.message == "" {
				assert.Contains(t, r.startSwitch(t, flags...).requireExit(t, 0).messages(), "has all privileges of")
				return
			}
			output := r.startSwitch(t, flags...).requireExit(t, exit).messages()
			assert.Contains(t, output, names.Replace(c.message))
			assert.NotContains(t, output, "IDENTIFIED")
			assert.Equal(t, blue, r.target(t))
		})
	}
}
