package engines_test

import (
	"database/sql"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/wait"
	"github.com/mintlog/mintlog/test/suites/engines"
)

const (
	waitForSessions  = "--wait-for-sessions"
	shortQuietPeriod = "--quiet-period=1s"
)

// holdingBlue returns an application whose Secret has a working login of blue.
func holdingBlue(t *testing.T, s *sandbox.Sandbox, d database) (*rotating, credentials) {
	r := newRotating(t, s, d)
	blue := r.mintBlue(t)
	r.createTarget(t, nil, map[string]string{"username": blue.username, "password": blue.password})
	return r, blue
}

func (r *rotating) works(t *testing.T, login credentials) bool {
	r.awaitOperator(t)
	client := r.open(t, r.Address(), login)
	defer client.Close()
	return client.PingContext(t.Context()) == nil
}

func TestWaitForSessions(t *testing.T) {
	s := openRotationSandbox(t)
	server := fromDebian(engines.StartPostgreSQL)(t).(*engines.PostgreSQL)
	postgresql, mariadb := database{server, "Postgres", "pgx"}, database{running.mariadb(), "MariaDB", "mysql"}
	query := func(t *testing.T, statements string) string {
		output, err := server.Query(t.Context(), statements)
		require.NoError(t, err)
		return strings.TrimSpace(output)
	}

	for client, d := range map[string]database{`127.0.0.1 (application "reports")`: postgresql, "127.0.0.1": mariadb} {
		t.Run(d.kind+"/a connection delays the revoke", func(t *testing.T) {
			r, blue := holdingBlue(t, s, d)
			if d.kind == "Postgres" { // as after adopt
				query(t, fmt.Sprintf("CREATE ROLE %[1]s ROLE %[2]s, %[3]s; ALTER ROLE %[2]s SET role = %[1]s; ALTER ROLE %[3]s SET role = %[1]s;", r.name, r.blue, r.green))
			}
			straggler := d.connect(t, d.Address(), blue)
			listed := r.name + "." + r.blue + " has a connection from " + client
			first := r.startSwitch(t, r.restartFlag(), waitForSessions)
			first.awaitMessage(t, listed)
			require.NoError(t, first.command.Process.Kill())
			assert.Contains(t, r.startSwitch(t, r.restartFlag(), waitForSessions, "--timeout=10s").requireExit(t, 7).messages(), "timed out after 10s: "+listed)
			require.True(t, r.works(t, blue))

			green := r.target(t)
			d.connect(t, d.Address(), green)
			require.NoError(t, straggler.Close())
			output := r.startSwitch(t, r.restartFlag(), waitForSessions, shortQuietPeriod).requireExit(t, 0).messages()
			assert.Contains(t, output, "The database shows no connection of "+r.name+"."+r.blue+".\n")
			assert.Contains(t, output, "The engine refuses the old password.")
			assert.False(t, r.works(t, blue))
			assert.Equal(t, green, r.target(t))
		})
		t.Run(d.kind+"/the check does not count itself", func(t *testing.T) {
			r, _ := holdingBlue(t, s, d)
			for _, flag := range []string{waitForSessions, waitForSessions, waitForSessions + "=false"} {
				assert.NotContains(t, r.startSwitch(t, r.restartFlag(), flag).requireExit(t, 0).messages(), " has a connection")
			}
		})
		t.Run(d.kind+"/an address alone warns", func(t *testing.T) {
			r, blue := holdingBlue(t, s, d)
			d.connect(t, d.Address(), blue)
			d.connect(t, d.Address(), blue)
			assert.Contains(t, r.startSwitch(t, r.restartFlag()).requireExit(t, 0).messages(), "Warning: "+r.name+"."+r.blue+" has 2 connections: 2 from "+client)
			assert.False(t, r.works(t, blue))
		})
		t.Run(d.kind+"/a leak never waits", func(t *testing.T) {
			r, blue := holdingBlue(t, s, d)
			d.connect(t, d.Address(), blue)
			output := r.startSwitch(t, "--leaked="+r.name+"."+r.blue, waitForSessions).requireExit(t, 0).messages()
			assert.Contains(t, output, "has a connection from "+client+", which a revoke does not close")
			assert.False(t, r.works(t, blue))
		})
		t.Run(d.kind+"/a missing TLS is found before the mint", func(t *testing.T) {
			r := newRotating(t, s, d)
			output := r.startSwitch(t, "--tls=require").requireExit(t, 1).messages()
			assert.Contains(t, output, "TLS handshake")
			assert.Contains(t, output, "Nothing was changed")
		})
	}

	t.Run("Postgres/an idle login with a connection is not minted", func(t *testing.T) {
		r, blue := holdingBlue(t, s, postgresql)
		straggler := postgresql.connect(t, server.Address(), blue)
		r.startSwitch(t, waitForSessions).requireExit(t, 0)
		before := r.secret(t, r.name)
		for _, idle := range []string{"--idle=", "--idle=" + r.name + "." + r.blue} {
			assert.Contains(t, r.startSwitch(t, waitForSessions, idle).requireExit(t, 2).messages(), `(application "reports"), and a switch would end its password`)
		}
		assert.Equal(t, before, r.secret(t, r.name))
		require.True(t, r.works(t, blue))
		require.NoError(t, straggler.Close())
		wait.Equal(t, "0", func() string { return query(t, "SELECT count(*) FROM pg_stat_activity WHERE usename = '"+r.blue+"';") })
		r.startSwitch(t, waitForSessions).requireExit(t, 0)
	})
	t.Run("Postgres/a query that fails is not none", func(t *testing.T) {
		r, blue := holdingBlue(t, s, postgresql)
		query(t, "CREATE DATABASE blind;\n\\connect blind\nREVOKE SELECT ON pg_stat_activity FROM PUBLIC;")
		r.startSwitch(t, r.restartFlag(), waitForSessions, "--database=blind").awaitMessage(t, "Waiting: cannot list the connections of "+r.name+"."+r.blue+": ERROR: permission denied")
		assert.True(t, r.works(t, blue))
	})
	t.Run("MariaDB/only the old password can ask", func(t *testing.T) {
		r, blue := holdingBlue(t, s, mariadb)
		r.startSwitch(t).requireExit(t, 0)
		assert.Contains(t, r.startSwitch(t, waitForSessions, "--dry-run").requireExit(t, 0).messages(), "Warning: cannot list the connections of "+r.name+"."+r.blue)
		assert.True(t, r.works(t, blue))
	})
	t.Run("other engines", func(t *testing.T) {
		r := &rotating{database: database{listeningEngine: running.redis()}, sandbox: s, name: "cache", blue: "blue", green: "green"}
		_, err := s.ApplyAccountSet(t.Context(), tenant, "Valkey", r.name, r.blue, r.green)
		require.NoError(t, err)
		output := r.startSwitch(t, waitForSessions).requireExit(t, 2).messages()
		assert.Contains(t, output, "only PostgreSQL, MySQL and MariaDB")
		assert.NotContains(t, output, "Claimed")
	})

	t.Run("PgBouncer", func(t *testing.T) {
		for _, mode := range []string{"session", "transaction"} {
			t.Run(mode, func(t *testing.T) {
				// With round robin, a check that asked as the old login would keep all of its idle connections alive.
				pooler := startPgBouncer(t, server, "pool_mode = "+mode, "server_idle_timeout = 2", "server_round_robin = 1")
				r, blue := holdingBlue(t, s, postgresql)
				var clients []*sql.DB
				for range 2 {
					clients = append(clients, postgresql.connect(t, pooler, blue))
				}
				var transactions []*sql.Tx
				for _, client := range clients {
					transaction, err := client.BeginTx(t.Context(), nil)
					require.NoError(t, err)
					transactions = append(transactions, transaction)
				}
				run := r.startSwitch(t, r.restartFlag(), waitForSessions, shortQuietPeriod, "--address="+pooler)
				run.awaitMessage(t, `2 from 127.0.0.1 (application "reports")`)
				require.NotContains(t, run.messages(), "Revoked")
				for i, client := range clients {
					require.NoError(t, errors.Join(transactions[i].Commit(), client.Close()))
				}
				assert.Contains(t, run.requireExit(t, 0).messages(), "The engine refuses the old password.")
			})
		}
	})
}

// listsSessions is the part of the conformance test for MySQL, which names the application too.
func (c *conformance) listsSessions(t *testing.T) {
	green := c.withCheck(t, "", "switch", c.name+".blue", c.name+".green", "--to-secret="+c.name+"-sessions", "--idle="+c.name+".green")
	green.awaitMessage(t, "rejects the password")
	c.applyAccount(t, "green")
	green.requireExit(t, 0)
	client, err := sql.Open("mysql", fmt.Sprintf("green:%s@tcp(%s)/?connectionAttributes=program_name:reports", c.storedPassword(t, c.name+"-sessions"), c.engine.Address()))
	require.NoError(t, err)
	defer client.Close()
	require.NoError(t, client.Ping())

	run := c.withCheck(t, "", "switch", c.name+".blue", c.name+".green", "--to-secret="+c.name+"-sessions", "--idle="+c.name+".blue", "--restart=auto", waitForSessions, shortQuietPeriod)
	run.awaitMessage(t, "rejects the password")
	c.applyAccount(t, "blue")
	run.awaitMessage(t, `(application "reports")`)
	require.NoError(t, client.Close())
	run.awaitMessage(t, "still accepts the old password")
	c.applyAccount(t, "green")
	run.requireExit(t, 0)
	c.passwords["blue"] = c.storedPassword(t, c.name+"-sessions")
}

func (c *conformance) sessionsAndLockout(t *testing.T) {
	c.listsSessions(t)
	c.lockout(t)
}

// postgresSessions is the part of the conformance test for the latest PostgreSQL.
func (c *conformance) postgresSessions(t *testing.T) {
	r, blue := holdingBlue(t, c.sandbox, database{c.engine, c.kind, "pgx"})
	straggler := r.connect(t, r.Address(), blue)
	run := r.startSwitch(t, r.restartFlag(), waitForSessions, shortQuietPeriod)
	run.awaitMessage(t, `has a connection from 127.0.0.1 (application "reports")`)
	require.NoError(t, straggler.Close())
	assert.Contains(t, run.requireExit(t, 0).messages(), "The engine refuses the old password.")
}
