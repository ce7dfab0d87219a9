package adopt

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/test/framework/postgres"
	"github.com/mintlog/mintlog/test/framework/wait"
)

func TestStatementsOnPostgreSQL(t *testing.T) {
	postgres.Need(t)
	postgres.NeedLatest(t)
	for name, start := range map[string]func() (*postgres.Postgres, error){
		"of the system": func() (*postgres.Postgres, error) { return postgres.Start(t.Context(), "", os.Stderr) },
		postgres.Latest: func() (*postgres.Postgres, error) { return postgres.StartLatest(t.Context()) },
	} {
		t.Run(name, func(t *testing.T) {
			server, err := start()
			require.NoError(t, err)
			defer func() { assert.NoError(t, server.Stop()) }()
			p := primary{server}
			p.psql(t, `CREATE USER app PASSWORD 'test' CONNECTION LIMIT 80;
				CREATE USER blue PASSWORD 'test' IN ROLE app;
				GRANT CREATE ON SCHEMA public TO app;
				ALTER ROLE app SET search_path = public, "Old Data";
				ALTER ROLE app IN DATABASE postgres SET application_name = E'it''s a\\b=c';`)
			t.Run("a login acts as the owner", p.actsAsOwner)
			t.Run("the owner is disabled", p.disablesOwner)
		})
	}
}

// A primary runs the command that adopt runs in the database's pod.
type primary struct{ *postgres.Postgres }

func (p primary) psql(t *testing.T, statements string) []byte {
	t.Helper()
	command := exec.CommandContext(t.Context(), filepath.Join(p.Programs(), psqlCommand[0]), psqlCommand[1:]...)
	command.Env, command.Stdin, command.Stderr = p.Environment(), strings.NewReader(statements), t.Output()
	output, err := command.Output()
	require.NoError(t, err)
	return output
}

func (p primary) roles(t *testing.T) (roles map[string]databaseRole) {
	t.Helper()
	require.NoError(t, json.Unmarshal(p.psql(t, rolesQuery(rejectedByRule)), &roles))
	return roles
}

func (p primary) connect(t *testing.T, username string) (*pgconn.PgConn, error) {
	return pgconn.Connect(t.Context(), fmt.Sprintf("postgresql://%s:test@%s/postgres?sslmode=disable", username, p.Address()))
}

func (p primary) actsAsOwner(t *testing.T) {
	roles := p.roles(t)
	assert.Equal(t, 80, roles["app"].ConnectionLimit)
	assert.Equal(t, []string{"app"}, roles["blue"].MemberOf)
	statements, names := missingSettings(roles, "app", "blue")
	assert.ElementsMatch(t, []string{"role", "search_path", "application_name"}, names)
	p.psql(t, strings.Join(statements, "\n"))
	remaining, _ := missingSettings(p.roles(t), "app", "blue")
	assert.Empty(t, remaining)

	blue, err := p.connect(t, "blue")
	require.NoError(t, err)
	defer blue.Close(t.Context())
	results, err := blue.Exec(t.Context(), `CREATE TABLE orders ();
		SELECT concat_ws('|', session_user, tableowner, current_setting('search_path'), current_setting('application_name'))
		FROM pg_tables WHERE tablename = 'orders'`).ReadAll()
	require.NoError(t, err)
	assert.Equal(t, `blue|app|public, "Old Data"|it's a\b=c`, string(results[1].Rows[0][0]))
	assert.Equal(t, 1, p.roles(t)["blue"].Sessions)
	assert.Zero(t, p.roles(t)["app"].Sessions)
}

func (p primary) disablesOwner(t *testing.T) {
	require.False(t, p.roles(t)["app"].Rejected)
	file := strings.TrimSpace(string(p.psql(t, "SHOW hba_file")))
	rules, err := os.ReadFile(file)
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(file, append([]byte(cluster{owner: "app"}.rejectRule()+"\n"), rules...), 0o600))
	p.psql(t, "SELECT pg_reload_conf()")
	wait.True(t, func() bool { return p.roles(t)["app"].Rejected })
	wait.True(t, func() bool { // the times of the file and of the reload can be in one second
		owner, err := p.connect(t, "app")
		if err == nil {
			assert.NoError(t, owner.Close(t.Context()))
		}
		return err != nil && strings.Contains(err.Error(), "pg_hba.conf rejects connection")
	})

	p.psql(t, `ALTER ROLE "app" NOLOGIN;`)
	assert.False(t, p.roles(t)["app"].Login)
	assert.False(t, p.roles(t)["blue"].Rejected)
	blue, err := p.connect(t, "blue")
	require.NoError(t, err)
	assert.NoError(t, blue.Close(t.Context()))
}
