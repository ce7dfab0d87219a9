// Package database connects to a PostgreSQL, MySQL or MariaDB that has no operator, for the applier and for adopt. It also has
// the routines through which the applier sets passwords.
package database

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net"
	"strconv"
	"time"

	"github.com/mintlog/mintlog/internal/consumer"
)

// An Engine is a value of --engine.
type Engine string

const (
	PostgreSQL Engine = "postgresql"
	MySQL      Engine = "mysql"
	MariaDB    Engine = "mariadb"
)

// Kinds has the AccountSet kind of each engine.
var Kinds = map[Engine]string{PostgreSQL: "ExternalPostgres", MySQL: "ExternalMySQL", MariaDB: "ExternalMariaDB"}

// Formats has the format in which each engine's passwords are stored.
var Formats = map[Engine]string{PostgreSQL: "scram-sha-256", MySQL: "mysql.sha2", MariaDB: "mysql-native"}

// DefaultPort returns the port on which the engine usually listens.
func (e Engine) DefaultPort() uint16 {
	if e == PostgreSQL {
		return 5432
	}
	return 3306
}

// CAKey is the optional key of the applier's Secret that has the database's CA.
const CAKey = "ca.crt"

// The values of --tls.
const (
	VerifyTLS  = "verify-full"
	RequireTLS = "require"
	DisableTLS = "disable"
)

// TLSConfig returns nil for DisableTLS. Without a CA, it trusts the system roots.
func TLSConfig(mode, serverName string, ca []byte) (*tls.Config, error) {
	if mode == DisableTLS {
		return nil, nil
	}
	config := &tls.Config{MinVersion: tls.VersionTLS12, ServerName: serverName, InsecureSkipVerify: mode == RequireTLS}
	if len(ca) == 0 {
		return config, nil
	}
	config.RootCAs = x509.NewCertPool()
	if !config.RootCAs.AppendCertsFromPEM(ca) {
		return nil, errors.New("the CA must be a PEM certificate")
	}
	return config, nil
}

const connectTimeout = 15 * time.Second

// A Dialer opens a TCP connection to HOST:PORT.
type Dialer func(ctx context.Context, address string) (net.Conn, error)

// DialDirectly is the Dialer of this machine.
func DialDirectly(ctx context.Context, address string) (net.Conn, error) {
	return new(net.Dialer).DialContext(ctx, "tcp", address)
}

// A Server says where and how to connect.
type Server struct {
	Engine   Engine
	Host     string
	Port     uint16
	Database string      // on PostgreSQL, the one to connect to
	TLS      *tls.Config // nil disables TLS
	Dial     Dialer
}

// Address returns HOST:PORT.
func (s Server) Address() string { return net.JoinHostPort(s.Host, strconv.Itoa(int(s.Port))) }

// A Session is one connection. It never reconnects, so a statement cannot outlive a lock that the session has taken.
type Session interface {
	// Query runs one statement and returns its rows as text. NULL is "". Without arguments, PostgreSQL takes several
	// statements, and the rows are those of the last one.
	Query(ctx context.Context, statement string, arguments ...string) ([][]string, error)
	Close()
}

// Connect logs in.
func (s Server) Connect(ctx context.Context, login consumer.Login) (Session, error) {
	ctx, cancel := context.WithTimeout(ctx, connectTimeout)
	defer cancel()
	if s.Engine == PostgreSQL {
		return s.connectPostgres(ctx, login)
	}
	return s.connectMySQL(ctx, login)
}

// Value runs a query that returns one row, and returns its first column.
func Value(ctx context.Context, session Session, query string, arguments ...string) (string, error) {
	rows, err := session.Query(ctx, query, arguments...)
	if err != nil {
		return "", err
	}
	if len(rows) != 1 || len(rows[0]) == 0 {
		return "", errors.New("the server has not returned exactly one row")
	}
	return rows[0][0], nil
}

// Column returns the first column of a query's result.
func Column(ctx context.Context, session Session, query string, arguments ...string) (values []string, err error) {
	rows, err := session.Query(ctx, query, arguments...)
	for _, row := range rows {
		values = append(values, row[0])
	}
	return values, err
}
