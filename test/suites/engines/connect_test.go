package engines_test

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// CloudNativePG 1.31 revokes CONNECT from PUBLIC on the database that it creates.
func TestExampleLoginsMayConnect(t *testing.T) {
	server, _ := startPostgreSQLWithTLS(t)
	for _, example := range []struct{ file, database, managedRole, login string }{
		{"examples/rotation/database.yaml", "orders", "ALTER ROLE orders_blue PASSWORD 'test';", "orders_blue"},
		{"kinds/postgres/chart/templates/cluster.yaml", "app", `CREATE USER web PASSWORD 'test' IN ROLE "cozystack:managed";`, "web"},
	} {
		t.Run(example.database, func(t *testing.T) {
			manifest, err := os.ReadFile("../../../deploy/" + example.file)
			require.NoError(t, err)
			script := []string{fmt.Sprintf("CREATE DATABASE %[1]s; REVOKE CONNECT ON DATABASE %[1]s FROM PUBLIC;", example.database)}
			for _, statement := range regexp.MustCompile(`(?m)^ +- ((?:CREATE|GRANT|ALTER) [^#\n]+)`).FindAllStringSubmatch(string(manifest), -1) {
				script = append(script, statement[1]+";")
			}
			_, err = server.Query(t.Context(), strings.Join(append(script, example.managedRole), "\n"))
			require.NoError(t, err)
			connection, err := pgconn.Connect(t.Context(), fmt.Sprintf("postgresql://%s:test@%s/%s", example.login, server.Address(), example.database))
			require.NoError(t, err)
			if example.database == "orders" { // as a migration tool does
				assert.NoError(t, connection.Exec(t.Context(), "CREATE SCHEMA jobs; CREATE EXTENSION pgcrypto").Close())
			}
			assert.NoError(t, connection.Close(t.Context()))
		})
	}
}
