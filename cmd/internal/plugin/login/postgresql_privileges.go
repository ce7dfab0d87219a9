package login

import (
	"context"
	_ "embed"
	"fmt"
	"slices"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/mintlog/mintlog/internal/consumer"
)

//go:embed postgresql_privileges.sql
var postgresMissingPrivileges string

// postgresOtherDatabases lists where the old login, or a role of which it is a member, owns something or has a grant. It
// takes a further condition on that role.
const postgresOtherDatabases = `SELECT datname FROM pg_catalog.pg_database d
WHERE datname <> pg_catalog.current_database() AND datallowconn AND NOT datistemplate
	AND pg_catalog.has_database_privilege($1::name, oid, 'CONNECT') AND pg_catalog.has_database_privilege($2::name, oid, 'CONNECT')
	AND EXISTS (SELECT FROM pg_catalog.pg_shdepend WHERE dbid = d.oid AND refclassid = 'pg_catalog.pg_authid'::regclass
		AND pg_catalog.pg_has_role($1::name, refobjid, 'MEMBER') AND %s)
ORDER BY datname`

// comparePostgresLogins asks as the next login, so that it takes no connection from the clients. It compares in
// every database that the old login has a use for. With --database, a use that both logins share does not count, because the
// server may admit them to no other database.
func comparePostgresLogins(ctx context.Context, c *connector, old, next consumer.Login) ([]string, error) {
	ask := func(database, query string) ([]string, error) {
		connection, err := c.openPostgres(ctx, next, database)
		if err != nil {
			return nil, err
		}
		defer closePostgres(connection)
		return postgresColumn(ctx, connection, query, old.Username, next.Username)
	}
	missing, err := ask("", postgresMissingPrivileges)
	if err != nil {
		return nil, err
	}
	condition := "true"
	if c.server.Database != "" {
		condition = "NOT pg_catalog.pg_has_role($2::name, refobjid, 'MEMBER')"
	}
	databases, err := ask("", fmt.Sprintf(postgresOtherDatabases, condition))
	if err != nil {
		return nil, err
	}
	for _, database := range databases {
		found, err := ask(database, postgresMissingPrivileges)
		if err != nil {
			return nil, fmt.Errorf("in the database %q: %w", database, err)
		}
		for _, privilege := range found {
			if !slices.Contains(missing, privilege) {
				missing = append(missing, fmt.Sprintf("%s in the database %q", privilege, database))
			}
		}
	}
	return missing, nil
}

// postgresColumn returns the first column of a query's result.
func postgresColumn(ctx context.Context, connection *pgconn.PgConn, query string, arguments ...string) (values []string, err error) {
	var parameters [][]byte
	for _, argument := range arguments {
		parameters = append(parameters, []byte(argument))
	}
	result := connection.ExecParams(ctx, query, parameters, nil, nil, nil).Read()
	for _, row := range result.Rows {
		values = append(values, string(row[0]))
	}
	return values, result.Err
}
