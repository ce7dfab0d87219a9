package plugin

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/go-sql-driver/mysql"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgproto3"

	api "github.com/mintlog/mintlog/mint/client"
)

const (
	attemptTimeout = 10 * time.Second
	maxInterval    = 5 * time.Second // some engines lock an account after many failed logins

	wrongPassword = "the engine rejects the password: it is wrong or not applied yet"

	insufficientPrivilege = "42501" // SQLSTATE
)

var errNoConnect = errors.New("grant it CONNECT on that database")

// A loginAccount is one login on one database server.
type loginAccount struct {
	engine, host       string
	port               uint16
	username, database string
	tls                *tls.Config // nil disables TLS
}

// Address returns the server's HOST:PORT.
func (a *loginAccount) Address() string { return net.JoinHostPort(a.host, strconv.Itoa(int(a.port))) }

// Wait logs in repeatedly until the password is accepted. It gives up at once on errors that waiting cannot fix, such as an
// untrusted certificate.
func (a *loginAccount) Wait(ctx context.Context, password string, progress func(string)) error {
	return api.Poll(ctx, maxInterval, progress, func(ctx context.Context) (string, error) {
		ctx, cancel := context.WithTimeout(ctx, attemptTimeout)
		defer cancel()
		if a.engine == postgresql {
			return a.classify(a.postgresql(ctx, password))
		}
		return a.classify(a.mariadb(ctx, password))
	})
}

func (a *loginAccount) postgresql(ctx context.Context, password string) error {
	config, err := pgconn.ParseConfig("host=localhost sslmode=disable")
	if err != nil {
		return err
	}
	// Override everything that PG* environment variables could have set.
	config.Host, config.Port, config.Database = a.host, a.port, cmp.Or(a.database, "postgres")
	config.User, config.Password = a.username, password
	config.TLSConfig, config.Fallbacks, config.SSLCertMode, config.SSLNegotiation = a.tls, nil, "disable", "postgres"
	config.RuntimeParams = map[string]string{"application_name": "kubectl-credentials"}
	config.ValidateConnect, config.AfterConnect = nil, nil
	config.RequireAuth, config.ChannelBinding = "scram-sha-256", "prefer"
	var accepted acceptance
	config.BuildFrontend = func(r io.Reader, w io.Writer) *pgproto3.Frontend {
		frontend := pgproto3.NewFrontend(r, w)
		frontend.Trace(&accepted, pgproto3.TracerOptions{SuppressTimestamps: true})
		return frontend
	}
	connection, err := pgconn.ConnectConfig(ctx, config)
	if err == nil {
		return connection.Close(ctx)
	}
	server, ok := errors.AsType[*pgconn.PgError](err)
	if !ok || !bool(accepted) || !isDatabaseError(server) {
		return err
	}
	if a.database != "" && server.Code == insufficientPrivilege {
		return errNoConnect
	}
	return nil // the password is right, and a login needs no access to the default database
}

// acceptance receives a protocol trace, one message per write, and records only whether the server has accepted the password.
type acceptance bool

func (a *acceptance) Write(message []byte) (int, error) {
	if bytes.HasPrefix(message, []byte("B\tAuthenticationOk\t")) {
		*a = true
	}
	return len(message), nil
}

// isDatabaseError matches an unknown database and a missing CONNECT privilege. PostgreSQL checks both after the password, but
// PgBouncer also forwards them from its own connection before it has asked for one.
func isDatabaseError(e *pgconn.PgError) bool {
	return e.Code == "3D000" || e.Code == insufficientPrivilege
}

func (a *loginAccount) mariadb(ctx context.Context, password string) error {
	config := mysql.NewConfig()
	config.Net, config.Addr, config.DBName, config.TLS = "tcp", a.Address(), a.database, a.tls
	config.User, config.Passwd = a.username, password
	config.Logger = &mysql.NopLogger{}
	connector, err := mysql.NewConnector(config)
	if err != nil {
		return err
	}
	connection, err := connector.Connect(ctx)
	if err != nil {
		return err
	}
	return connection.Close()
}

// classify turns the result of an attempt into success, a reason to retry or a permanent error.
func (a *loginAccount) classify(err error) (pending string, permanent error) {
	if errors.Is(err, errNoConnect) {
		return "", fmt.Errorf("%s accepts the password of %q, but denies it access to the database %q: %w", a.Address(), a.username, a.database, err)
	}
	if server, ok := errors.AsType[*pgconn.PgError](err); ok {
		switch {
		case isDatabaseError(server):
			return "", fmt.Errorf("%s did not check the password: %w; set --database to one that it serves", a.Address(), server)
		case server.Code == "28P01":
			return wrongPassword, nil
		case server.Code == "08P01": // PgBouncer's code for all of its own errors
			return server.Error() + "; behind a pooler, check the password and --database", nil
		}
		return server.Error(), nil
	}
	if server, ok := errors.AsType[*mysql.MySQLError](err); ok {
		switch server.Number {
		case 1044, 1049: // inaccessible or unknown database, both checked after the password
			return "", nil
		case 1045:
			return wrongPassword, nil
		case 3159: // TLS is required
			return "", server
		}
		return server.Error(), nil
	}
	switch {
	case err == nil:
		return "", nil
	case !api.IsTransient(err) && isTLSError(err):
		return "", fmt.Errorf("TLS handshake with %s failed: %w", a.Address(), err)
	case isUnsupportedAuthentication(err):
		return "", fmt.Errorf("%s uses an insecure or unsupported authentication method: %w", a.Address(), err)
	}
	return fmt.Sprintf("%s is unreachable: %v", a.Address(), err), nil
}

// Neither pgconn nor crypto/tls has error types for all handshake failures.
func isTLSError(err error) bool {
	return errors.Is(err, mysql.ErrNoTLS) || strings.Contains(err.Error(), "tls error") || strings.Contains(err.Error(), "tls: ")
}

func isUnsupportedAuthentication(err error) bool {
	refusals := []error{mysql.ErrCleartextPassword, mysql.ErrOldPassword, mysql.ErrUnknownPlugin, mysql.ErrOldProtocol}
	return strings.Contains(err.Error(), "require_auth") || slices.ContainsFunc(refusals, func(e error) bool { return errors.Is(err, e) })
}
