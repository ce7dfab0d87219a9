package database

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/mintlog/mintlog/internal/consumer"
)

// PostgresName quotes an identifier.
func PostgresName(name string) string { return `"` + strings.ReplaceAll(name, `"`, `""`) + `"` }

// PostgresText quotes a string, whatever standard_conforming_strings is.
func PostgresText(value string) string {
	return "E'" + strings.NewReplacer(`\`, `\\`, `'`, `''`).Replace(value) + "'"
}

type postgresSession struct{ connection *pgconn.PgConn }

func (s Server) connectPostgres(ctx context.Context, login consumer.Login) (Session, error) {
	config, err := pgconn.ParseConfig("host=localhost sslmode=disable")
	if err != nil {
		return nil, err
	}
	// Override everything that PG* environment variables could have set.
	config.Host, config.Port, config.Database = s.Host, s.Port, s.Database
	config.User, config.Password = login.Username, login.Password
	config.TLSConfig, config.Fallbacks, config.SSLCertMode, config.SSLNegotiation = s.TLS, nil, "disable", "postgres"
	config.RuntimeParams = map[string]string{"application_name": "mintlog", "client_encoding": "UTF8"}
	config.ValidateConnect, config.AfterConnect = nil, nil
	config.RequireAuth, config.ChannelBinding = "", "prefer"
	if s.TLS == nil || s.TLS.InsecureSkipVerify { // a server that is not verified gets no cleartext password
		config.RequireAuth = "scram-sha-256,md5,none"
	}
	config.LookupFunc = func(_ context.Context, host string) ([]string, error) { return []string{host}, nil } // Dial resolves it
	config.DialFunc = func(ctx context.Context, _, _ string) (net.Conn, error) { return s.Dial(ctx, s.Address()) }
	connection, err := pgconn.ConnectConfig(ctx, config)
	if reply, replied := errors.AsType[*pgconn.PgError](err); replied {
		return nil, reply
	}
	if err != nil {
		return nil, err
	}
	session := postgresSession{connection}
	// The owner of the database chooses its default search_path, and could shadow a function in an administrator's session.
	if _, err := session.Query(ctx, "SET search_path = pg_catalog, pg_temp"); err != nil {
		session.Close()
		return nil, err
	}
	return session, nil
}

func (s postgresSession) Query(ctx context.Context, statement string, arguments ...string) (rows [][]string, err error) {
	result, err := s.execute(ctx, statement, arguments)
	if err != nil {
		return nil, err
	}
	for _, values := range result.Rows {
		var row []string
		for _, value := range values {
			row = append(row, string(value))
		}
		rows = append(rows, row)
	}
	return rows, nil
}

func (s postgresSession) execute(ctx context.Context, statement string, arguments []string) (*pgconn.Result, error) {
	if len(arguments) == 0 {
		results, err := s.connection.Exec(ctx, statement).ReadAll()
		if len(results) == 0 {
			return &pgconn.Result{}, err
		}
		return results[len(results)-1], err
	}
	var parameters [][]byte
	for _, argument := range arguments {
		parameters = append(parameters, []byte(argument))
	}
	result := s.connection.ExecParams(ctx, statement, parameters, nil, nil, nil).Read()
	return result, result.Err
}

func (s postgresSession) Close() {
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	_ = s.connection.Close(ctx) // the socket is closed in any case
}

// ErrNotAdmitted means that no pg_hba rule lets a role try to log in.
var ErrNotAdmitted = errors.New("no pg_hba rule admits it")

// Salt returns "ITERATIONS:SALT" of the verifier that PostgreSQL holds for a role, or "" if the server does not use SCRAM for it.
// The server says that before it asks for a proof, so this needs no password and causes no failed login. A role without a
// verifier gets an invented salt.
func (s Server) Salt(ctx context.Context, role string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, connectTimeout)
	defer cancel()
	raw, err := s.Dial(ctx, s.Address())
	if err != nil {
		return "", err
	}
	context.AfterFunc(ctx, func() { _ = raw.Close() })
	connection, err := s.startPostgresTLS(raw)
	if err != nil {
		return "", err
	}
	defer connection.Close()
	frontend := pgproto3.NewFrontend(connection, connection)
	parameters := map[string]string{"user": role, "database": s.Database, "application_name": "mintlog"}
	reply, err := exchange(frontend, &pgproto3.StartupMessage{ProtocolVersion: pgproto3.ProtocolVersion30, Parameters: parameters})
	offer, isSASL := reply.(*pgproto3.AuthenticationSASL)
	if !isSASL || !slices.Contains(offer.AuthMechanisms, "SCRAM-SHA-256") {
		return "", err
	}
	reply, err = exchange(frontend, &pgproto3.SASLInitialResponse{AuthMechanism: "SCRAM-SHA-256", Data: []byte("n,,n=,r=" + rand.Text())})
	challenge, isChallenge := reply.(*pgproto3.AuthenticationSASLContinue)
	if !isChallenge {
		return "", err
	}
	attributes := map[string]string{}
	for attribute := range strings.SplitSeq(string(challenge.Data), ",") {
		name, value, _ := strings.Cut(attribute, "=")
		attributes[name] = value
	}
	return attributes["i"] + ":" + attributes["s"], nil
}

// Identify returns PostgreSQL or MySQL, for MariaDB too. PostgreSQL responds to a request for TLS with one byte, and MySQL
// sends a longer greeting unasked. The connection is of no further use.
func Identify(ctx context.Context, connection net.Conn) (Engine, error) {
	ctx, cancel := context.WithTimeout(ctx, connectTimeout)
	defer cancel()
	context.AfterFunc(ctx, func() { _ = connection.Close() })
	if err := requestTLS(connection); err != nil {
		return "", err
	}
	response := make([]byte, 16)
	size, err := connection.Read(response)
	if err != nil {
		return "", fmt.Errorf("the server has not identified itself: %w", err)
	}
	if answer := string(response[:size]); answer == "S" || answer == "N" {
		return PostgreSQL, nil
	}
	return MySQL, nil
}

func requestTLS(connection net.Conn) error {
	request, err := (&pgproto3.SSLRequest{}).Encode(nil)
	if err == nil {
		_, err = connection.Write(request)
	}
	return err
}

func (s Server) startPostgresTLS(connection net.Conn) (net.Conn, error) {
	if s.TLS == nil {
		return connection, nil
	}
	if err := requestTLS(connection); err != nil {
		return nil, err
	}
	var answer [1]byte
	if _, err := io.ReadFull(connection, answer[:]); err != nil {
		return nil, err
	}
	if answer[0] != 'S' {
		return nil, errors.New("the server does not offer TLS")
	}
	return tls.Client(connection, s.TLS), nil
}

func exchange(frontend *pgproto3.Frontend, message pgproto3.FrontendMessage) (pgproto3.BackendMessage, error) {
	frontend.Send(message)
	if err := frontend.Flush(); err != nil {
		return nil, err
	}
	reply, err := frontend.Receive()
	refusal, refused := reply.(*pgproto3.ErrorResponse)
	if !refused {
		return reply, err
	}
	const invalidAuthorization = "28000"
	if refusal.Code == invalidAuthorization {
		return nil, fmt.Errorf("%w: %s", ErrNotAdmitted, refusal.Message)
	}
	return nil, pgconn.ErrorResponseToPgError(refusal)
}
