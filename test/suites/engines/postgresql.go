package engines

import (
	"context"
	"io"

	"github.com/mintlog/mintlog/test/framework/postgres"
)

// PostgreSQL is a running PostgreSQL.
type PostgreSQL struct{ *postgres.Postgres }

// StartPostgreSQL starts it. Progress goes to progress, a line each; nil: nowhere.
func StartPostgreSQL(ctx context.Context, progress io.Writer) (*PostgreSQL, error) {
	started, err := postgres.Start(ctx, "", progress)
	if err != nil {
		return nil, err
	}
	return &PostgreSQL{started}, nil
}

// StartLatestPostgreSQL starts the version of postgres.Latest.
func StartLatestPostgreSQL(ctx context.Context, _ io.Writer) (*PostgreSQL, error) {
	started, err := postgres.StartLatest(ctx)
	if err != nil {
		return nil, err
	}
	return &PostgreSQL{started}, nil
}

// Apply sets the password of a role as CloudNativePG does, with ALTER ROLE.
func (p *PostgreSQL) Apply(ctx context.Context, username, stored string) error {
	return p.SetPassword(ctx, username, stored)
}

// AdmitAnyone trusts every local client.
func (p *PostgreSQL) AdmitAnyone(ctx context.Context) error {
	_, err := p.Query(ctx, "COPY (SELECT 'host all all 127.0.0.1/32 trust') TO PROGRAM 'cat > pg_hba.conf';\nSELECT pg_reload_conf();")
	return err
}
