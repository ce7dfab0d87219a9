package database

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/mintlog/mintlog/internal/consumer"
)

// The server ends a session that holds the lock and falls silent, so that a frozen applier cannot block another for long.
const (
	postgresLock = `BEGIN; SET LOCAL lock_timeout = '5s'; SET LOCAL idle_in_transaction_session_timeout = '30s';
SELECT pg_catalog.pg_advisory_xact_lock(pg_catalog.hashtext(session_user))`
	mysqlLockName     = "SUBSTRING_INDEX(CURRENT_USER(), '@', 1)"
	mysqlLockTimeouts = "SET SESSION wait_timeout = 30, lock_wait_timeout = 5"
	mysqlIdleTimeout  = "SET SESSION wait_timeout = DEFAULT"
)

var errNotConnected = errors.New("the applier is not connected")

// A Setter calls the routines of a Setup as the applier. After an error, it must be closed. It is not safe for concurrent use.
type Setter struct {
	Server Server
	Login  consumer.Login

	session Session
	locked  bool
}

// Connect logs in, unless there is a session.
func (s *Setter) Connect(ctx context.Context) (err error) {
	if s.session != nil {
		return nil
	}
	if s.session, err = s.Server.Connect(ctx, s.Login); err != nil {
		return fmt.Errorf("logging in to %s as %q: %w", s.Server.Address(), s.Login.Username, err)
	}
	return nil
}

// Lock excludes every other Setter with this login, until Set or Unlock returns or the session ends.
func (s *Setter) Lock(ctx context.Context) error {
	if err := s.Connect(ctx); err != nil {
		return err
	}
	if err := s.takeLock(ctx); err != nil {
		s.Close()
		return fmt.Errorf("taking the applier's lock: %w", err)
	}
	s.locked = true
	return nil
}

func (s *Setter) takeLock(ctx context.Context) error {
	if s.Server.Engine == PostgreSQL {
		_, err := s.session.Query(ctx, postgresLock)
		return err
	}
	if _, err := s.session.Query(ctx, mysqlLockTimeouts); err != nil {
		return err
	}
	granted, err := Value(ctx, s.session, "SELECT GET_LOCK("+mysqlLockName+", 5)")
	if err == nil && granted != "1" {
		return errors.New("another session holds it")
	}
	return err
}

// Unlock does nothing without the lock.
func (s *Setter) Unlock(ctx context.Context) error {
	if !s.locked {
		return nil
	}
	s.locked = false
	if s.Server.Engine == PostgreSQL {
		_, err := s.session.Query(ctx, "COMMIT")
		return err
	}
	if _, err := s.session.Query(ctx, "DO RELEASE_LOCK("+mysqlLockName+")"); err != nil {
		return err
	}
	_, err := s.session.Query(ctx, mysqlIdleTimeout)
	return err
}

// Set stores a hash and releases the lock, which it requires.
func (s *Setter) Set(ctx context.Context, login, hash string) error {
	if !s.locked {
		return errNotConnected
	}
	statement := "CALL " + MySQLName(s.Login.Username) + ".set_password(?, ?)"
	if s.Server.Engine == PostgreSQL {
		statement = "SELECT " + PostgresName(s.Login.Username) + ".set_password($1::text, $2::text)"
	}
	if _, err := s.session.Query(ctx, statement, login, hash); err != nil {
		return err
	}
	return s.Unlock(ctx)
}

// Shows reports whether the server shows that a login has this hash. On PostgreSQL it compares the salt, and needs no session.
func (s *Setter) Shows(ctx context.Context, login, hash string) (bool, error) {
	if s.Server.Engine == PostgreSQL {
		salt, err := s.Server.Salt(ctx, login)
		if errors.Is(err, ErrNotAdmitted) {
			return false, nil
		}
		return strings.HasPrefix(hash, "SCRAM-SHA-256$"+salt+"$"), err
	}
	if s.session == nil {
		return false, errNotConnected
	}
	count, err := Value(ctx, s.session, "CALL "+MySQLName(s.Login.Username)+".has_password(?, ?)", login, hash)
	return count == "1", err
}

// Ready succeeds if the applier can log in and call its routines. It changes no password.
func (s *Setter) Ready(ctx context.Context, login, hash string) error {
	if err := s.Connect(ctx); err != nil {
		return err
	}
	if s.Server.Engine != PostgreSQL {
		_, err := s.Shows(ctx, login, hash)
		return err
	}
	allowed, err := Value(ctx, s.session, "SELECT has_function_privilege($1::text, 'EXECUTE')", PostgresName(s.Login.Username)+".set_password(text, text)")
	if err == nil && allowed != "t" {
		return errors.New("the applier may not call its function")
	}
	return err
}

// Close ends the session, and with it the lock. The next Lock connects again.
func (s *Setter) Close() {
	if s.session != nil {
		s.session.Close()
	}
	s.session, s.locked = nil, false
}
