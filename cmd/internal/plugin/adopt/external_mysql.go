package adopt

import (
	"context"
	"crypto/rand"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/mintlog/mintlog/cmd/internal/database"
	"github.com/mintlog/mintlog/mint/format"
)

// A mysqlAccount is what a new login must copy from the old one. MySQL has no owner that several logins could act as.
type mysqlAccount struct {
	host          string
	options       string // of ALTER USER
	grants        []mysqlGrant
	administrator bool
}

// A mysqlGrant is a statement without its grantee.
type mysqlGrant struct{ before, after string }

// mysqlViews lists the views that filter by the client's name, and those whose definition the session may not read.
const mysqlViews = `SELECT CONCAT(table_schema, '.', table_name), view_definition <> '' FROM information_schema.views
WHERE table_schema NOT IN ('sys', 'mysql', 'information_schema') AND (view_definition = ''
  OR LOWER(view_definition) REGEXP '(^|[^a-z_])(session_|system_)?user[(][)]'
  OR (security_type = 'INVOKER' AND LOWER(view_definition) REGEXP 'current_user[(][)]'))
ORDER BY 1`

func (a *Adopter) inspectMySQL(ctx context.Context, s *State, session database.Session) error {
	server, owner := s.server, s.server.oldLogin.Username
	rows, err := session.Query(ctx, "SELECT VERSION(), CURRENT_USER()")
	if err != nil {
		return err
	}
	version, account := rows[0][0], rows[0][1]
	if server.Engine = database.MySQL; strings.Contains(version, "MariaDB") {
		server.Engine = database.MariaDB
	}
	if given := a.External.Server.Engine; given != "" && given != server.Engine {
		return fmt.Errorf("--engine must be %s for the server's version %s", server.Engine, version)
	}
	at := strings.LastIndexByte(account, '@')
	server.account.host = account[at+1:]
	if server.oldFailure != nil {
		s.roles = map[string]databaseRole{owner: {Login: !database.IsLocked(server.oldFailure)}}
		return nil
	}
	if account[:max(at, 0)] != owner {
		return fmt.Errorf("the server takes the login %q for the account %s, which cannot be copied", owner, account)
	}
	others, err := database.Value(ctx, session, "SELECT COUNT(*) FROM information_schema.processlist WHERE user = ? AND id <> CONNECTION_ID()", owner)
	if err != nil {
		return err
	}
	sessions, err := strconv.Atoi(others)
	if err != nil {
		return err
	}
	if err := server.readMySQLAccount(ctx, session); err != nil {
		return fmt.Errorf("reading the account %s: %w", account, err)
	}
	s.roles = map[string]databaseRole{owner: {Login: true, Sessions: sessions, Administrator: server.account.administrator}}
	return server.readMySQLViews(ctx, session)
}

func (s *serverState) readMySQLAccount(ctx context.Context, session database.Session) error {
	account := database.MySQLAccount(s.oldLogin.Username, s.account.host)
	if _, err := session.Query(ctx, database.MySQLMode(s.Engine)+", sql_quote_show_create = 1"); err != nil {
		return err
	}
	grants, err := database.Column(ctx, session, "SHOW GRANTS FOR "+account)
	if err != nil {
		return err
	}
	for _, grant := range grants {
		if !s.account.addGrant(grant, account) {
			s.differences = append(s.differences, fmt.Sprintf("its privilege %q cannot be copied", grantHead.FindString(grant)))
		}
	}
	definition, err := database.Value(ctx, session, "SHOW CREATE USER CURRENT_USER()")
	if err == nil && !s.account.addOptions(definition) {
		s.differences = append(s.differences, "it requires a client certificate or a cipher, which the applier and switch cannot present")
	}
	return err
}

var (
	// grantHead ends before the grantee, which MariaDB follows with the hash of its password.
	grantHead           = regexp.MustCompile("^(?:[^`]|`[^`]*`)*? (?:TO|FROM|FOR) |^\\w+")
	grantOption         = regexp.MustCompile(` WITH (?:GRANT|ADMIN) OPTION`)
	administratorGrant  = regexp.MustCompile(`^GRANT (?:.*, ?)?(?:ALL PRIVILEGES|SUPER|CREATE USER)(?:,.*)? ON \*\.\* TO $`)
	copyableGrant       = regexp.MustCompile(`^(?:GRANT|SET DEFAULT ROLE) `)
	accountRequirement  = regexp.MustCompile(` REQUIRE (\w+)`)
	accountLimit        = regexp.MustCompile(` MAX_[A-Z_]+ -?[\d.]+`)
	accountDefaultRoles = regexp.MustCompile(" DEFAULT ROLE ((?:`(?:[^`]|``)*`[@,]?)+)")
)

// addGrant reads one row of SHOW GRANTS, and reports whether it can be copied.
func (m *mysqlAccount) addGrant(statement, account string) bool {
	head := grantHead.FindString(statement)
	tail, isOwn := strings.CutPrefix(statement[len(head):], account)
	if !isOwn || !copyableGrant.MatchString(head) || strings.HasPrefix(head, "GRANT PROXY ") {
		return false
	}
	m.administrator = m.administrator || administratorGrant.MatchString(head)
	grant := mysqlGrant{head, grantOption.FindString(tail)}
	if grant != (mysqlGrant{before: "GRANT USAGE ON *.* TO "}) { // it allows nothing, and needs a global grant option
		m.grants = append(m.grants, grant)
	}
	return true
}

// addOptions reads the output of SHOW CREATE USER, and reports whether it can be copied.
func (m *mysqlAccount) addOptions(definition string) bool {
	if roles := accountDefaultRoles.FindStringSubmatch(definition); roles != nil {
		m.grants = append(m.grants, mysqlGrant{before: "SET DEFAULT ROLE " + roles[1] + " TO "})
	}
	requirement := "NONE"
	if match := accountRequirement.FindStringSubmatch(definition); match != nil {
		requirement = match[1]
	}
	m.options = "REQUIRE " + requirement
	if limits := accountLimit.FindAllString(definition, -1); limits != nil {
		m.options += " WITH" + strings.Join(limits, "")
	}
	return requirement == "NONE" || requirement == "SSL"
}

func (s *serverState) readMySQLViews(ctx context.Context, session database.Session) error {
	rows, err := session.Query(ctx, mysqlViews)
	for _, row := range rows {
		if row[1] == "1" {
			s.differences = append(s.differences, "the view "+row[0]+" depends on the username, which changes at each rotation")
		} else {
			s.suspects = append(s.suspects, "the view "+row[0]+" was not checked for USER(), because the login may not read its definition")
		}
	}
	return err
}

// mysqlStatements returns nothing if the server is set up. They are no transaction, so their order lets a run resume: once the
// applier can log in, the accounts are known to be this adoption's, and once it is ready, they have their grants.
func (p *Plan) mysqlStatements(setup database.Setup) ([]string, error) {
	s := p.state.server
	if s.applierReady {
		return nil, nil
	}
	create := "CREATE USER " // it fails if the name is taken
	if s.applierLogsIn || holdsLogin(p.state.target) {
		create += "IF NOT EXISTS "
	}
	statements := []string{database.MySQLMode(s.Engine)}
	var grants []string
	for _, username := range []string{p.Logins[0], p.Logins[1], setup.Applier} {
		unissued, err := format.Unissued(database.Formats[s.Engine], format.Parameters{}, rand.Reader, username)
		if err != nil {
			return nil, err
		}
		account := database.MySQLAccount(username, s.account.host)
		statements = append(statements, fmt.Sprintf("%s%s %s %s", create, account, s.Engine.IdentifiedBy(), database.MySQLText(string(unissued))))
		if username != setup.Applier && s.oldFailure == nil {
			grants = append(grants, s.account.copyTo(account)...)
		}
	}
	p.note("a later GRANT to %s does not reach the logins, and a view, trigger or routine that a migration creates has the login of that time as its definer", p.cluster.owner)
	if s.account.host != "%" {
		p.note("the new accounts admit only the host %s, as the old one does: if the pods use another account of %s, run with --via-pod", s.account.host, p.cluster.owner)
	}
	return slices.Concat(statements, setup.LoginStatements(), grants, setup.RoutineStatements()), nil
}

func (m mysqlAccount) copyTo(account string) []string {
	statements := []string{"ALTER USER " + account + " " + m.options}
	for _, grant := range m.grants {
		statements = append(statements, grant.before+account+grant.after)
	}
	return statements
}
