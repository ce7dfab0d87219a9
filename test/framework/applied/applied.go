// Package applied runs "mintlog applier" for a PostgreSQL beside a sandbox, for the demo and the benchmarks. Both need more
// accounts than the two logins of adopt, so it declares them itself.
package applied

import (
	"context"
	"crypto/rand"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/mintlog/mintlog/test/framework/postgres"
	"github.com/mintlog/mintlog/test/framework/sandbox"
	"github.com/mintlog/mintlog/test/framework/sandbox/process"
)

// Declare creates an AccountSet of the kind ExternalPostgres in tenant-acme, and returns its credentials once they are served.
func Declare(ctx context.Context, s *sandbox.Sandbox, name string, users ...string) (credentials []string, err error) {
	definition, err := os.ReadFile(filepath.Join(s.Root(), "deploy", "definitions", "externalpostgres.yaml"))
	if err != nil {
		return nil, err
	}
	if err := s.ApplyManifest(ctx, "", definition); err != nil {
		return nil, err
	}
	if err := s.AwaitFirstSight(ctx, "ExternalPostgres"); err != nil {
		return nil, err
	}
	if err := s.ApplyManifest(ctx, sandbox.TenantAcme, fmt.Appendf(nil, accountSet, name, strings.Join(users, ": {}, "))); err != nil {
		return nil, err
	}
	for _, user := range users {
		credentials = append(credentials, name+"."+strings.ReplaceAll(user, "_", "-"))
	}
	return credentials, s.AwaitServed(ctx, sandbox.TenantAcme, credentials)
}

const accountSet = `
apiVersion: mintlog.github.io/v1alpha1
kind: AccountSet
metadata: {name: %s}
spec: {kind: ExternalPostgres, users: {%s: {}}}`

const loginSecret = `
apiVersion: v1
kind: Secret
metadata: {name: applier}
stringData: {username: applier, password: %q}`

const setUp = `
CREATE ROLE applier LOGIN PASSWORD '%s';
CREATE SCHEMA applier;
CREATE FUNCTION applier.set_password(login text, hash text) RETURNS void
LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
BEGIN
  IF (login IN ('%s') AND hash ~ '^SCRAM-SHA-256[$]') IS NOT TRUE THEN
    RAISE EXCEPTION 'the applier may set only the hashes of its own logins';
  END IF;
  EXECUTE format('ALTER ROLE %%I PASSWORD %%L', login, hash);
END $$;
REVOKE ALL ON FUNCTION applier.set_password FROM PUBLIC;
GRANT USAGE ON SCHEMA applier TO applier;
GRANT EXECUTE ON FUNCTION applier.set_password TO applier;`

// Start runs an applier for the credentials that Declare has returned for some users, whose roles must exist. It ends with the sandbox.
func Start(ctx context.Context, s *sandbox.Sandbox, database *postgres.Postgres, users, credentials []string) (*process.Process, error) {
	password := rand.Text()
	if _, err := database.Query(ctx, fmt.Sprintf(setUp, password, strings.Join(users, "', '"))); err != nil {
		return nil, err
	}
	if err := s.ApplyManifest(ctx, sandbox.TenantAcme, fmt.Appendf(nil, loginSecret, password)); err != nil {
		return nil, err
	}
	return s.Run(ctx, "applier", s.Binary(), "applier", "--kubeconfig="+s.Kubeconfig(sandbox.ClusterAdmin, 0), "--metrics-address=",
		"--namespace="+sandbox.TenantAcme, "--accounts="+strings.Join(credentials, ","), "--login-secret=applier",
		"--engine=postgresql", "--address="+database.Address(), "--database=postgres", "--tls=disable")
}

// CreateRoles returns the SQL that creates a login for each user.
func CreateRoles(users []string) string {
	return "CREATE ROLE " + strings.Join(users, " LOGIN; CREATE ROLE ") + " LOGIN;"
}
