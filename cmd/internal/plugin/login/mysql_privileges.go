package login

import (
	"context"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/mintlog/mintlog/internal/consumer"
)

// mysqlGrants has the privileges on each object, such as `orders`.*.
type mysqlGrants map[string][]string

// compareMySQLLogins logs in as each login, because only an account itself may list its grants.
func compareMySQLLogins(ctx context.Context, c *connector, old, next consumer.Login) ([]string, error) {
	had, err := readMySQLGrants(ctx, c, old)
	if err != nil {
		return nil, err
	}
	has, err := readMySQLGrants(ctx, c, next)
	if err != nil {
		return nil, err
	}
	return had.missingFrom(has), nil
}

// readMySQLGrants includes those of the roles that are active after a login.
func readMySQLGrants(ctx context.Context, c *connector, login consumer.Login) (mysqlGrants, error) {
	connection, err := c.openMySQL(ctx, login)
	if err != nil {
		return nil, err
	}
	defer connection.close()
	rows, err := connection.QueryContext(ctx, "SHOW GRANTS")
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	grants := mysqlGrants{}
	for rows.Next() {
		var statement string
		if err := rows.Scan(&statement); err != nil {
			return nil, err
		}
		grants.add(statement)
	}
	return grants, rows.Err()
}

const mysqlName = "(?:`(?:[^`]|``)*`|\"(?:[^\"]|\"\")*\"|[\\w$*]+)"

var (
	// mysqlGrant ends before the grantee, which MariaDB follows with the hash of its password.
	mysqlGrant     = regexp.MustCompile(`^GRANT (.+?) ON ((?:[A-Z ]+ )?` + mysqlName + `\.` + mysqlName + `) TO `)
	mysqlPrivilege = regexp.MustCompile(`([A-Z][A-Z_ ]*[A-Z])(?: \(([^)]*)\))?`)
	mysqlDatabase  = regexp.MustCompile(`^(?:[A-Z ]+ )?(` + mysqlName + `)\.`)
)

// add reads one row of SHOW GRANTS. It splits a privilege on several columns into one for each.
func (g mysqlGrants) add(statement string) {
	grant := mysqlGrant.FindStringSubmatch(statement)
	if grant == nil { // the grant of a role, whose privileges have rows of their own
		return
	}
	object := grant[2]
	for _, privilege := range mysqlPrivilege.FindAllStringSubmatch(grant[1], -1) {
		name, columns := privilege[1], privilege[2]
		if columns == "" {
			g[object] = append(g[object], name)
			continue
		}
		for column := range strings.SplitSeq(columns, ", ") {
			g[object] = append(g[object], name+" ("+column+")")
		}
	}
}

func (g mysqlGrants) missingFrom(other mysqlGrants) (missing []string) {
	for _, object := range slices.Sorted(maps.Keys(g)) {
		lacking := slices.DeleteFunc(slices.Clone(g[object]), func(privilege string) bool { return other.allows(privilege, object) })
		if len(lacking) > 0 {
			missing = append(missing, strings.Join(lacking, ", ")+" on "+object)
		}
	}
	return missing
}

// allows reports whether a privilege is granted on an object, on its database or on the server.
func (g mysqlGrants) allows(privilege, object string) bool {
	if privilege == "USAGE" { // it allows nothing
		return true
	}
	onAllColumns, _, _ := strings.Cut(privilege, " (")
	database := mysqlDatabase.FindStringSubmatch(object)[1]
	granted := slices.Concat(g[object], g[database+".*"], g["*.*"])
	return slices.ContainsFunc(granted, func(name string) bool {
		return name == privilege || name == onAllColumns || name == "ALL PRIVILEGES"
	})
}
