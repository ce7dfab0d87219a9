package login

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"testing"
	"time"

	"github.com/go-sql-driver/mysql"
	"github.com/gomodule/redigo/redis"
	"github.com/jackc/pgx/v5/pgconn"
	amqp "github.com/rabbitmq/amqp091-go"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// test/suites/engines has the real servers. These tests cover replies and faults that are hard to cause there.

func accountAt(listener net.Listener) Account {
	return Account{Host: "127.0.0.1", Port: netip.MustParseAddrPort(listener.Addr().String()).Port(), Username: "app", Path: "/"}
}

func TestBrokenConnection(t *testing.T) {
	for fault, serve := range map[string]func(net.Conn){
		"closed": func(net.Conn) {},
		"silent": func(c net.Conn) { _, _ = io.Copy(io.Discard, c) },
	} {
		listener, err := net.Listen("tcp", "127.0.0.1:0")
		require.NoError(t, err)
		defer listener.Close()
		go func() {
			for connection, err := listener.Accept(); err == nil; connection, err = listener.Accept() {
				go func() {
					defer connection.Close()
					serve(connection)
				}()
			}
		}()
		for name, engine := range Engines {
			t.Run(fault+"/"+name, func(t *testing.T) {
				for _, connect := range append([]attempt{engine.login}, engine.controls...) {
					ctx, cancel := context.WithTimeout(t.Context(), 20*time.Millisecond)
					r := accountAt(listener).try(ctx, connect, "s3cret")
					cancel()
					assert.Equal(t, undecided, r.verdict)
					assert.Contains(t, r.reason, "is unreachable")
				}
			})
		}
	}
}

func TestReplies(t *testing.T) {
	a, withDatabase := Account{}, Account{Database: "shop"}
	for name, c := range map[string]struct {
		got  result
		want verdict
	}{
		"MySQL, wrong password":       {a.mysqlResult(&mysql.MySQLError{Number: 1045}), refused},
		"MySQL, locked":               {a.mysqlResult(&mysql.MySQLError{Number: 3955}), undecided},
		"MySQL, too many clients":     {a.mysqlResult(&mysql.MySQLError{Number: 1040}), undecided},
		"MySQL, cleartext":            {a.mysqlResult(mysql.ErrCleartextPassword), misconfigured},
		"PostgreSQL, wrong password":  {a.postgresResult(&pgconn.PgError{Code: "28P01"}, false), refused},
		"PostgreSQL, pg_hba":          {a.postgresResult(&pgconn.PgError{Code: "28000"}, false), undecided},
		"PostgreSQL, no CONNECT":      {withDatabase.postgresResult(&pgconn.PgError{Code: "42501"}, true), noAccess},
		"PgBouncer, wrong password":   {a.postgresResult(&pgconn.PgError{Code: "08P01", Message: "SASL authentication failed"}, false), refused},
		"PgBouncer, full":             {a.postgresResult(&pgconn.PgError{Code: "08P01", Message: "no more connections allowed"}, false), undecided},
		"RabbitMQ, wrong password":    {a.amqpResult(&amqp.Error{Code: 403, Server: true}), refused},
		"RabbitMQ, closed in a login": {a.amqpResult(amqp.ErrCredentials), undecided},
		"RabbitMQ, default vhost":     {a.amqpResult(&amqp.Error{Code: 530, Server: true}), accepted},
		"RabbitMQ, shutting down":     {a.amqpResult(&amqp.Error{Code: 320, Server: true}), undecided},
		"Redis, wrong password":       {a.redisResult(redis.Error("WRONGPASS invalid")), refused},
		"Redis, too many clients":     {a.redisResult(redis.Error("ERR max number of clients reached")), undecided},
		"TLS, untrusted":              {a.connectionFailed(errors.New("tls: failed to verify certificate")), noTLS},
		"TLS, interrupted":            {a.connectionFailed(fmt.Errorf("tls error: %w", io.EOF)), undecided},
	} {
		t.Run(name, func(t *testing.T) { assert.Equal(t, c.want, c.got.verdict, c.got.reason) })
	}
}

func TestHTTP(t *testing.T) {
	for _, c := range []struct {
		engine string
		status int
		body   string
		want   verdict
	}{
		{"http", 200, "", accepted}, {"http", 302, "", accepted}, {"http", 404, "", accepted}, {"opensearch", 403, "", accepted},
		{"http", 401, "", refused}, {"http", 400, "", undecided}, {"http", 429, "", undecided}, {"opensearch", 503, "", undecided},
		{"clickhouse", 200, "1", accepted}, {"clickhouse", 403, "Code: 516. DB::Exception", refused}, {"clickhouse", 403, "Forbidden", undecided},
	} {
		t.Run(fmt.Sprint(c.engine, c.status), func(t *testing.T) {
			server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				username, password, _ := r.BasicAuth()
				assert.Equal(t, []string{"app", "s3cret", "example.com", "/private"}, []string{username, password, r.Host, r.URL.Path})
				w.Header().Set("Location", "/elsewhere")
				w.WriteHeader(c.status)
				fmt.Fprint(w, c.body)
			}))
			defer server.Close()
			a := accountAt(server.Listener)
			a.Path, a.TLS = "/private", &tls.Config{ServerName: "example.com", RootCAs: server.Client().Transport.(*http.Transport).TLSClientConfig.RootCAs}
			assert.Equal(t, c.want, a.try(t.Context(), Engines[c.engine].login, "s3cret").verdict)
		})
	}
}

func TestDefaults(t *testing.T) {
	assert.Equal(t, "postgresql", Detect("MongoDB", "scram-sha-256"), "as in 0.5.0")
	assert.Equal(t, "mysql", Detect("MySQL", "scram-sha-256"))
	assert.Equal(t, "postgresql", Detect("Postgres", "plaintext"))
	assert.NotContains(t, Engines, Detect("Plaintext", "plaintext"))
	assert.EqualValues(t, 5671, Engines[Detect("RabbitMQ", "plaintext")].DefaultPort(true))
	assert.EqualValues(t, 5672, Engines["rabbitmq"].DefaultPort(false))
}
