package applier

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"net"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/go-sql-driver/mysql"
	_ "github.com/jackc/pgx/v5/stdlib"

	"github.com/mintlog/mintlog/test/framework/postgres"
	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/suite"
	"github.com/mintlog/mintlog/test/suites/engines"
)

type login struct{ username, password string }

var administrator = login{"dba", "Administrator-password-1"}

// A server has the administrator, and with a CA it serves TLS for engines.TLSName.
type server struct {
	engine, address, ca string
	psql                string
	asRoot              func(ctx context.Context, statements string) error
	stop                func() error
}

func (s *server) Stop() error      { return s.stop() }
func (s *server) isPostgres() bool { return s.engine == "postgresql" }

var servers = map[string]func() *server{
	"PostgreSQL": suite.Share(func(ctx context.Context) (*server, error) {
		return preparePostgres(ctx, func(ctx context.Context) (*postgres.Postgres, error) { return postgres.Start(ctx, "", nil) })
	}),
	"PostgreSQL " + postgres.Latest: suite.Share(func(ctx context.Context) (*server, error) { return preparePostgres(ctx, postgres.StartLatest) }),
	"MySQL":                         suite.Share(startMySQL),
	"MariaDB":                       suite.Share(startMariaDB),
}

func preparePostgres(ctx context.Context, start func(context.Context) (*postgres.Postgres, error)) (*server, error) {
	p, err := start(ctx)
	if err != nil {
		return nil, err
	}
	s := &server{engine: "postgresql", address: p.Address(), ca: filepath.Join(filepath.Dir(p.LogFile()), "ca.crt"), psql: filepath.Join(p.Programs(), "psql"), stop: p.Stop}
	s.asRoot = func(ctx context.Context, statements string) error {
		_, err := p.Query(ctx, statements)
		return err
	}
	authority, err := sandbox.NewAuthority("database")
	if err != nil {
		return nil, err
	}
	certificate, key, err := authority.Issue(sandbox.Identity{Name: engines.TLSName, Hosts: []string{engines.TLSName}})
	if err != nil {
		return nil, err
	}
	err = s.asRoot(ctx, fmt.Sprintf(`CREATE ROLE %s LOGIN CREATEROLE CREATEDB PASSWORD '%s';
COPY (SELECT string_to_table('%s%s', E'\n')) TO PROGRAM 'umask 077; tee server.crt > server.key';
ALTER SYSTEM SET ssl = on;`, administrator.username, administrator.password, certificate, key))
	return s, errors.Join(err, os.WriteFile(s.ca, authority.PEM(), 0o600), p.Restart(ctx))
}

// mysqlAdministrator has roughly the privileges that managed databases give theirs.
var mysqlAdministrator = fmt.Sprintf(`CREATE USER %s IDENTIFIED BY '%s';
GRANT SELECT, INSERT, UPDATE, DELETE, CREATE, DROP, REFERENCES, INDEX, ALTER, CREATE TEMPORARY TABLES, LOCK TABLES, EXECUTE, CREATE VIEW,
  SHOW VIEW, CREATE ROUTINE, ALTER ROUTINE, CREATE USER, EVENT, TRIGGER ON *.* TO %[1]s WITH GRANT OPTION;`, administrator.username, administrator.password)

func startMySQL(ctx context.Context) (*server, error) {
	m := new(engines.MySQL)
	if err := m.Start(ctx); err != nil {
		return nil, errors.Join(err, m.Stop())
	}
	s := &server{engine: "mysql", address: m.Address(), ca: m.CA(), asRoot: m.Execute, stop: m.Stop}
	return s, s.asRoot(ctx, mysqlAdministrator+"GRANT CREATE ROLE, ROLE_ADMIN ON *.* TO "+administrator.username)
}

func startMariaDB(ctx context.Context) (*server, error) {
	m, err := engines.StartMariaDB(ctx, nil)
	if err != nil {
		return nil, err
	}
	s := &server{engine: "mariadb", address: m.Address(), stop: m.Stop}
	s.asRoot = func(ctx context.Context, statements string) error {
		_, err := m.Query(ctx, statements)
		return err
	}
	return s, s.asRoot(ctx, mysqlAdministrator+"GRANT DELETE HISTORY ON *.* TO "+administrator.username+" WITH GRANT OPTION")
}

func (s *server) tlsFlags() []string {
	if s.ca == "" {
		return []string{"--tls=disable"}
	}
	return []string{"--tls-ca=" + s.ca, "--tls-name=" + engines.TLSName}
}

func (s *server) open(as login, database string) (*sql.DB, error) {
	if s.isPostgres() {
		return sql.Open("pgx", fmt.Sprintf("postgresql://%s@%s/%s", url.UserPassword(as.username, as.password), s.address, database))
	}
	config := mysql.NewConfig()
	config.Net, config.Addr, config.DBName, config.User, config.Passwd = "tcp", s.address, database, as.username, as.password
	config.MultiStatements, config.TLSConfig = true, "preferred"
	connector, err := mysql.NewConnector(config)
	return sql.OpenDB(connector), err
}

// execute runs statements in a connection of their own.
func (s *server) execute(ctx context.Context, as login, database, statements string) error {
	db, err := s.open(as, database)
	if err != nil {
		return err
	}
	_, err = db.ExecContext(ctx, statements)
	return errors.Join(err, db.Close())
}

// runScript runs printed SQL as a DBA would.
func (s *server) runScript(ctx context.Context, database, script string) error {
	host, port, _ := net.SplitHostPort(s.address)
	command := exec.CommandContext(ctx, "mariadb", "--no-defaults", "--protocol=tcp", "--host="+host, "--port="+port, "--user="+administrator.username)
	if s.isPostgres() {
		command = exec.CommandContext(ctx, s.psql, "-Xw", "-v", "ON_ERROR_STOP=1", "-h", host, "-p", port, "-U", administrator.username, database)
	}
	command.Env = []string{"PGPASSWORD=" + administrator.password, "MYSQL_PWD=" + administrator.password}
	command.Stdin = strings.NewReader(script)
	if output, err := command.CombinedOutput(); err != nil {
		return fmt.Errorf("%w: %s", err, output)
	}
	return nil
}
