package main

import (
	"context"
	"errors"

	"github.com/mintlog/mintlog/test/framework/applied"
	"github.com/mintlog/mintlog/test/framework/postgres"
)

// personalLogin is the username of credential.
const personalLogin = "reports"

// declareAccounts creates the shop's accounts, and starts the applier if there is a PostgreSQL.
func (s *story) declareAccounts(ctx context.Context) error {
	users := []string{"shop_blue", "shop_green", personalLogin}
	credentials, err := applied.Declare(ctx, s.sandbox, "shop", users...)
	if err != nil || s.postgres == nil {
		return err
	}
	if _, err := s.postgres.Query(ctx, applied.CreateRoles(users)); err != nil {
		return err
	}
	if _, err := applied.Start(ctx, s.sandbox, s.postgres, users, credentials); err != nil {
		return err
	}
	s.note("mintlog applier sets the hashes of the shop's three logins in PostgreSQL, and can change nothing else there")
	return nil
}

// check is the login where there is no PostgreSQL.
func (s *story) check(ctx context.Context, _, password string) error {
	stored, err := s.storedForm(ctx)
	if err == nil && !postgres.Opens(password, stored) {
		return errors.New("the password does not match the verifier")
	}
	return err
}
