package login

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgproto3"
)

// SQLSTATE codes.
const (
	invalidPassword       = "28P01"
	unknownDatabase       = "3D000"
	insufficientPrivilege = "42501"
	tooManyConnections    = "53300"
	poolerError           = "08P01" // PgBouncer's code for all of its own errors
)

func postgresLogin(ctx context.Context, a Account, password string) result {
	connection, outcome, err := postgresConnect(ctx, a, password)
	if err == nil {
		_ = connection.Close(ctx)
	}
	return outcome
}

// postgresConnect also returns the verdict on the password, which can be right although the connection has failed.
func postgresConnect(ctx context.Context, a Account, password string) (*pgconn.PgConn, result, error) {
	config, err := pgconn.ParseConfig("host=localhost sslmode=disable")
	if err != nil {
		return nil, a.connectionFailed(err), err
	}
	config.DialFunc = dialSession
	// Override everything that PG* environment variables could have set.
	config.Host, config.Port, config.Database = a.Host, a.Port, cmp.Or(a.Database, "postgres")
	config.User, config.Password = a.Username, password
	config.TLSConfig, config.Fallbacks, config.SSLCertMode, config.SSLNegotiation = a.TLS, nil, "disable", "postgres"
	config.RuntimeParams = map[string]string{"application_name": checkApplication}
	config.ValidateConnect, config.AfterConnect = nil, nil
	config.RequireAuth, config.ChannelBinding = "scram-sha-256", "prefer"
	var authenticated acceptance
	config.BuildFrontend = func(r io.Reader, w io.Writer) *pgproto3.Frontend {
		frontend := pgproto3.NewFrontend(r, w)
		frontend.Trace(&authenticated, pgproto3.TracerOptions{SuppressTimestamps: true})
		return frontend
	}
	connection, err := pgconn.ConnectConfig(ctx, config)
	if err == nil {
		return connection, success, nil
	}
	if reply, replied := errors.AsType[*pgconn.PgError](err); replied {
		return nil, a.postgresResult(reply, bool(authenticated)), err
	}
	if strings.Contains(err.Error(), "require_auth") {
		return nil, a.unsupportedMethod(err), err
	}
	return nil, a.connectionFailed(err), err
}

func (a Account) postgresResult(reply *pgconn.PgError, authenticated bool) result {
	// PostgreSQL checks the database after the password, but PgBouncer also forwards these errors from its own connection
	// before it has asked for one.
	aboutDatabase := reply.Code == unknownDatabase || reply.Code == insufficientPrivilege
	if aboutDatabase && !authenticated {
		return result{misconfigured, fmt.Sprintf("%s did not check the password: %v; set --database to one that it serves", a.Address(), reply)}
	}
	if reply.Code == tooManyConnections && authenticated {
		return atLimit
	}
	switch reply.Code {
	case unknownDatabase:
		return success
	case insufficientPrivilege:
		return a.databaseDenied("grant it CONNECT on that database")
	case invalidPassword:
		return wrongPassword
	case poolerError:
		reason := reply.Error() + "; behind a pooler, check the password and --database"
		if strings.HasSuffix(reply.Message, "authentication failed") {
			return result{refused, reason}
		}
		return result{undecided, reason}
	}
	return result{undecided, reply.Error()}
}

// acceptance receives a protocol trace, one message per write, and records only whether the server has accepted the password.
type acceptance bool

func (a *acceptance) Write(message []byte) (int, error) {
	if bytes.HasPrefix(message, []byte("B\tAuthenticationOk\t")) {
		*a = true
	}
	return len(message), nil
}
