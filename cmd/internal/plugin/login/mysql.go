package login

import (
	"context"
	"database/sql/driver"
	"errors"
	"slices"

	"github.com/go-sql-driver/mysql"
)

func mysqlLogin(ctx context.Context, a Account, password string) result {
	return a.mysqlResult(mysqlConnect(ctx, a, password))
}

// mysqlUnknownUser uses a random name, because a wrong password could lock the real account. The server hides that a name is
// unknown behind the method or state of an arbitrary account, so any of its objections counts as a refusal.
func mysqlUnknownUser(ctx context.Context, a Account, password string) result {
	a.Username, a.Database = unknownUsername(), ""
	err := mysqlConnect(ctx, a, password)
	if _, replied := errors.AsType[*mysql.MySQLError](err); replied || isUnsupportedMySQLMethod(err) {
		return wrongPassword
	}
	return a.mysqlResult(err)
}

func mysqlConnector(a Account, password string) (driver.Connector, error) {
	config := mysql.NewConfig()
	config.Net, config.Addr, config.DBName, config.TLS = "tcp", a.Address(), a.Database, a.TLS
	config.User, config.Passwd = a.Username, password
	config.Logger = &mysql.NopLogger{}
	config.DialFunc = dialSession
	return mysql.NewConnector(config)
}

func mysqlConnect(ctx context.Context, a Account, password string) error {
	connector, err := mysqlConnector(a, password)
	if err != nil {
		return err
	}
	connection, err := connector.Connect(ctx)
	if err != nil {
		return err
	}
	return connection.Close()
}

func (a Account) mysqlResult(err error) result {
	reply, replied := errors.AsType[*mysql.MySQLError](err)
	switch {
	case err == nil:
		return success
	case errors.Is(err, mysql.ErrNoTLS):
		return a.handshakeFailed(err)
	case isUnsupportedMySQLMethod(err):
		return a.unsupportedMethod(err)
	case !replied:
		return a.connectionFailed(err)
	}
	switch reply.Number {
	case 1044: // an inaccessible database, which is checked after the password
		if a.needsDatabase {
			return a.databaseDenied("grant it privileges on that database")
		}
		return success
	case 1049: // an unknown database, likewise
		return success
	case 1203, 1226: // the account's limits, likewise
		return atLimit
	case 1045:
		return wrongPassword
	case 3159: // TLS is required
		return result{noTLS, reply.Error()}
	case 3955, 4150: // too many failed logins, on MySQL and on MariaDB
		return result{undecided, reply.Error() + " (unlock the account, and set --login-backoff)"}
	}
	return result{undecided, reply.Error()}
}

func isUnsupportedMySQLMethod(err error) bool {
	refusals := []error{mysql.ErrCleartextPassword, mysql.ErrOldPassword, mysql.ErrUnknownPlugin, mysql.ErrOldProtocol}
	return slices.ContainsFunc(refusals, func(e error) bool { return errors.Is(err, e) })
}
