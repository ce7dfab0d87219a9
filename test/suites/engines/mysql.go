package engines

import (
	"context"
	"database/sql"
	"errors"

	"github.com/go-sql-driver/mysql"

	"github.com/mintlog/mintlog/test/framework/sandbox/process"
)

// MySQL has validate_password with its defaults.
type MySQL struct{ tlsServer }

// Start installs and starts the server.
func (m *MySQL) Start(ctx context.Context) error {
	if err := m.prepare(ctx, "mysql-server=9"); err != nil {
		return err
	}
	common := []string{"--no-defaults", "--datadir=" + m.path("data"), "--innodb-flush-log-at-trx-commit=0", "--innodb-redo-log-capacity=8M", "--innodb-use-native-aio=0"}
	if _, err := m.run(ctx, m.installed("mysqld"), append(common, "--initialize-insecure")...); err != nil {
		return err
	}
	// Without name resolution, root can log in only through the socket.
	err := m.start(ctx, process.Options{
		Name: "MySQL", Path: m.installed("mysqld"),
		Arguments: append(common, "--bind-address="+host, "--port="+m.port, "--socket="+m.path("s"), "--skip-name-resolve", "--mysqlx=OFF",
			"--ssl-cert="+m.path("server.pem"), "--ssl-key="+m.path("server.pem")),
		Ready: func(ctx context.Context) error { return m.Execute(ctx, "DO 1") },
	})
	if err != nil {
		return err
	}
	return m.Execute(ctx, "INSTALL COMPONENT 'file://component_validate_password'")
}

func (m *MySQL) Version(ctx context.Context) (string, error) {
	return m.run(ctx, m.installed("mysqld"), "--version")
}

// Apply sets the password as Percona's operators do.
func (m *MySQL) Apply(ctx context.Context, username, stored string) error {
	user := quote(username) + "@'%' IDENTIFIED BY " + quote(stored) + ";"
	return m.Execute(ctx, "CREATE USER IF NOT EXISTS "+user+"ALTER USER "+user)
}

func (m *MySQL) Login(ctx context.Context, username, password string) error {
	err := executeSQL(ctx, username+":"+password+"@tcp("+m.Address()+")/", "DO 1")
	if errors.Is(err, &mysql.MySQLError{Number: 1045}) {
		return ErrRefused
	}
	return err
}

// Execute runs statements as root.
func (m *MySQL) Execute(ctx context.Context, statements string) error {
	return executeSQL(ctx, "root@unix("+m.path("s")+")/?multiStatements=true", statements)
}

func executeSQL(ctx context.Context, dataSource, statements string) error {
	db, err := sql.Open("mysql", dataSource)
	if err != nil {
		return err
	}
	_, err = db.ExecContext(ctx, statements)
	return errors.Join(err, db.Close())
}
