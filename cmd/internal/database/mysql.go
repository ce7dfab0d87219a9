package database

import (
	"context"
	"database/sql"
	"errors"
	"net"
	"strings"

	"github.com/go-sql-driver/mysql"

	"github.com/mintlog/mintlog/internal/consumer"
)

// MySQLName quotes an identifier, a username or a host.
func MySQLName(name string) string { return "`" + strings.ReplaceAll(name, "`", "``") + "`" }

// MySQLText quotes a string for the sql_mode that MySQLMode sets.
func MySQLText(value string) string {
	return "'" + strings.NewReplacer(`\`, `\\`, `'`, `''`).Replace(value) + "'"
}

// MySQLAccount quotes USER@HOST.
func MySQLAccount(username, host string) string { return MySQLName(username) + "@" + MySQLName(host) }

// MySQLMode returns the statement that fixes how names and strings are quoted. On MariaDB, it also keeps a GRANT from creating
// a user without a password.
func MySQLMode(engine Engine) string {
	if engine == MariaDB {
		return "SET SESSION sql_mode = 'STRICT_ALL_TABLES,NO_AUTO_CREATE_USER'"
	}
	return "SET SESSION sql_mode = 'STRICT_ALL_TABLES'"
}

// IsLocked reports whether a login has failed because of ACCOUNT LOCK.
func IsLocked(err error) bool {
	const onMySQL, onMariaDB = 3118, 4151
	return errors.Is(err, &mysql.MySQLError{Number: onMySQL}) || errors.Is(err, &mysql.MySQLError{Number: onMariaDB})
}

type mysqlSession struct {
	pool       *sql.DB
	connection *sql.Conn
}

func (s Server) connectMySQL(ctx context.Context, login consumer.Login) (Session, error) {
	config := mysql.NewConfig()
	config.Net, config.Addr, config.TLS = "tcp", s.Address(), s.TLS
	config.User, config.Passwd = login.Username, login.Password
	config.Logger = &mysql.NopLogger{}
	config.DialFunc = func(ctx context.Context, _, address string) (net.Conn, error) { return s.Dial(ctx, address) }
	connector, err := mysql.NewConnector(config)
	if err != nil {
		return nil, err
	}
	session := mysqlSession{pool: sql.OpenDB(connector)}
	if session.connection, err = session.pool.Conn(ctx); err != nil {
		return nil, errors.Join(err, session.pool.Close())
	}
	return session, nil
}

func (s mysqlSession) Query(ctx context.Context, statement string, arguments ...string) (rows [][]string, err error) {
	var parameters []any
	for _, argument := range arguments {
		parameters = append(parameters, argument)
	}
	result, err := s.connection.QueryContext(ctx, statement, parameters...)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, result.Close()) }() // a procedure's outcome follows its rows
	for result.Next() {
		row, err := scanRow(result)
		if err != nil {
			return nil, err
		}
		rows = append(rows, row)
	}
	return rows, result.Err()
}

func scanRow(result *sql.Rows) (row []string, err error) {
	columns, err := result.Columns()
	if err != nil {
		return nil, err
	}
	values := make([]sql.NullString, len(columns))
	var targets []any
	for i := range values {
		targets = append(targets, &values[i])
	}
	err = result.Scan(targets...)
	for _, value := range values {
		row = append(row, value.String)
	}
	return row, err
}

func (s mysqlSession) Close() {
	_ = errors.Join(s.connection.Close(), s.pool.Close()) // the socket is closed in any case
}
