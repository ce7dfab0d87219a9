package adopt

import (
	"fmt"
	"slices"
	"strings"

	"github.com/mintlog/mintlog/cmd/internal/database"
)

// A databaseRole is what PostgreSQL reports about a role.
type databaseRole struct {
	Login, Replication bool
	Administrator      bool // it may create roles
	Rejected           bool // the loaded pg_hba.conf has a rule that rejects it
	ConnectionLimit    int
	MemberOf           []string
	Sessions           int // of clients
	Settings           []setting
}

// A setting was made with ALTER ROLE SET. Database is empty if it applies to all.
type setting struct{ Database, Name, Value string }

// psqlCommand reads its statements from standard input, because the audit log records the command. They may contain the owner's settings.
var psqlCommand = []string{"psql", "-XAtq1", "-v", "ON_ERROR_STOP=1", "-v", "VERBOSITY=terse", "-d", "dbname=postgres options=-csearch_path=pg_catalog", "-f", "-"}

// rejectedByRule needs a superuser.
const rejectedByRule = `(SELECT bool_or(user_name = ARRAY[rolname::text] AND address = 'all' AND auth_method = 'reject') AND count(error) = 0
    AND pg_conf_load_time() >= (pg_stat_file(current_setting('hba_file'))).modification FROM pg_hba_file_rules)`

// rolesQuery takes the expression for databaseRole.Rejected.
func rolesQuery(rejected string) string {
	return `SELECT json_object_agg(rolname, json_build_object(
  'login', rolcanlogin, 'replication', rolreplication, 'connectionLimit', rolconnlimit,
  'memberOf', (SELECT json_agg(pg_get_userbyid(roleid)) FROM pg_auth_members WHERE member = r.oid),
  'administrator', rolsuper OR rolcreaterole, 'rejected', ` + rejected + `,
  'sessions', (SELECT count(*) FROM pg_stat_activity WHERE usesysid = r.oid AND pid <> pg_backend_pid() AND backend_type IN ('client backend', 'walsender')),
  'settings', (SELECT json_agg(json_build_object('database', datname, 'name', split_part(entry, '=', 1), 'value', substr(entry, strpos(entry, '=') + 1)))
    FROM pg_db_role_setting s LEFT JOIN pg_database d ON d.oid = s.setdatabase, unnest(setconfig) entry WHERE setrole = r.oid)))
FROM pg_roles r`
}

// listSettings would become one element if they were set from a literal. No other setting may be applied to the superuser's
// session, because the owner chooses its value.
var listSettings = []string{"search_path", "temp_tablespaces", "local_preload_libraries", "session_preload_libraries"}

func identifier(name string) string { return database.PostgresName(name) }

func literal(value string) string { return database.PostgresText(value) }

// missingSettings returns the statements that make a login act as the owner, whose settings it does not inherit, and the
// names of those settings. A value that the login already has is kept, except that of role.
func missingSettings(roles map[string]databaseRole, owner, login string) (statements, names []string) {
	wanted := roles[owner].Settings
	if !slices.ContainsFunc(wanted, func(s setting) bool { return s.Name == "role" && s.Database == "" }) {
		wanted = append([]setting{{Name: "role", Value: owner}}, wanted...)
	}
	for _, want := range wanted {
		present := slices.ContainsFunc(roles[login].Settings, func(has setting) bool {
			if want.Name == "role" {
				return has == want
			}
			return has.Database == want.Database && has.Name == want.Name
		})
		if present {
			continue
		}
		alter := "ALTER ROLE " + identifier(login)
		if want.Database != "" {
			alter += " IN DATABASE " + identifier(want.Database)
		}
		alter += " SET " + identifier(want.Name)
		statement := fmt.Sprintf("%s = %s;", alter, literal(want.Value))
		if slices.Contains(listSettings, want.Name) {
			statement = fmt.Sprintf("SELECT pg_catalog.set_config(%s, %s, true); %s FROM CURRENT;", literal(want.Name), literal(want.Value), alter)
		}
		statements, names = append(statements, statement), append(names, want.Name)
	}
	return statements, names
}

// excludesLogins reports whether a pg_hba rule applies to the owner by name, but not to both logins.
func excludesLogins(rule, owner string, logins [2]string) bool {
	fields := strings.Fields(strings.ReplaceAll(rule, `"`, ""))
	if len(fields) < 3 || internalRule.MatchString(rule) {
		return false
	}
	users := strings.Split(fields[2], ",")
	namesBoth := slices.Contains(users, logins[0]) && slices.Contains(users, logins[1])
	return slices.Contains(users, owner) && !slices.Contains(users, "+"+owner) && !namesBoth
}
