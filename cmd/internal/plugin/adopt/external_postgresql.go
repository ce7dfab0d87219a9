package adopt

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"github.com/mintlog/mintlog/cmd/internal/database"
	"github.com/mintlog/mintlog/internal/consumer"
)

// sessionUserQuery finds what can tell the logins from the owner. Under SET role, only session_user and system_user differ, so
// a policy TO the owner or on current_user applies to them as it is. The second column says whether it decides which rows are seen.
const sessionUserQuery = `WITH pattern AS (SELECT '\m(session_user|system_user)\M'::text AS words),
own AS (SELECT oid FROM pg_namespace WHERE nspname !~ '^pg_' AND nspname <> 'information_schema'),
of_extensions AS (SELECT objid FROM pg_depend WHERE deptype = 'e'),
functions AS (
  SELECT p.oid FROM pg_proc p, pattern WHERE pronamespace IN (TABLE own) AND p.oid NOT IN (TABLE of_extensions)
    AND CASE WHEN prokind IN ('f', 'p') THEN pg_get_functiondef(p.oid) ~* words END),
callers AS (SELECT classid, objid FROM pg_depend WHERE refclassid = 'pg_proc'::regclass AND refobjid IN (TABLE functions))
SELECT format('the row-level policy %I on %s', polname, polrelid::regclass), true FROM pg_policy p, pattern
WHERE concat(pg_get_expr(polqual, polrelid), ' ', pg_get_expr(polwithcheck, polrelid)) ~* words OR (p.tableoid, p.oid) IN (TABLE callers)
UNION ALL
SELECT format('the view %s', c.oid::regclass), true FROM pg_class c JOIN pg_rewrite r ON r.ev_class = c.oid AND r.rulename = '_RETURN', pattern
WHERE relkind = 'v' AND relnamespace IN (TABLE own) AND c.oid NOT IN (TABLE of_extensions)
  AND (pg_get_viewdef(c.oid) ~* words OR (r.tableoid, r.oid) IN (TABLE callers))
UNION ALL
SELECT format('the function %s', oid::regprocedure), false FROM functions
ORDER BY 1`

// otherDatabasesQuery lists those in which a role owns something or has a grant.
const otherDatabasesQuery = `SELECT datname FROM pg_database d WHERE datname <> current_database() AND datallowconn AND NOT datistemplate
  AND has_database_privilege($1::name, d.oid, 'CONNECT')
  AND EXISTS (SELECT FROM pg_shdepend JOIN pg_roles r ON r.oid = refobjid WHERE dbid = d.oid AND rolname = $1::name)`

func (a *Adopter) inspectPostgres(ctx context.Context, s *State, session database.Session, asker consumer.Login) error {
	server := s.server
	roles, err := database.Value(ctx, session, rolesQuery("false"))
	if err == nil {
		err = json.Unmarshal([]byte(roles), &s.roles)
	}
	if err != nil {
		return fmt.Errorf("reading the roles: %w", err)
	}
	if err := server.findSessionUser(ctx, session, ""); err != nil {
		return err
	}
	if holdsLogin(s.target) { // what follows can only stop a first adoption
		return nil
	}
	others, err := database.Column(ctx, session, otherDatabasesQuery, server.oldLogin.Username)
	if err != nil {
		return err
	}
	for _, name := range others {
		if err := server.inspectOtherDatabase(ctx, name, asker); err != nil {
			server.suspects = append(server.suspects, fmt.Sprintf("the policies and views of the database %s were not checked: %v", name, err))
		}
	}
	for _, role := range []string{a.Logins[0], a.Logins[1], a.applierUsername()} {
		if _, err := server.Salt(ctx, role); errors.Is(err, database.ErrNotAdmitted) {
			server.notAdmitted = append(server.notAdmitted, role)
		}
	}
	return nil
}

func (s *serverState) inspectOtherDatabase(ctx context.Context, name string, asker consumer.Login) error {
	other := s.Server
	other.Database = name
	session, err := other.Connect(ctx, asker)
	if err != nil {
		return err
	}
	defer session.Close()
	return s.findSessionUser(ctx, session, " in the database "+name)
}

func (s *serverState) findSessionUser(ctx context.Context, session database.Session, place string) error {
	rows, err := session.Query(ctx, "SET standard_conforming_strings = on; "+sessionUserQuery)
	if err != nil {
		return fmt.Errorf("reading the policies and views: %w", err)
	}
	for _, row := range rows {
		finding := row[0] + place + " depends on session_user, which changes at each rotation: use current_user, which does not"
		if row[1] == "t" {
			s.differences = append(s.differences, finding)
		} else {
			s.suspects = append(s.suspects, finding)
		}
	}
	return nil
}

const trustedPath = "SET LOCAL search_path = pg_catalog, pg_temp"

func inTransaction(statements ...string) []string {
	return slices.Concat([]string{"BEGIN", trustedPath}, statements, []string{"COMMIT"})
}

func rolledBack(transaction []string) []string {
	return append(slices.Clone(transaction[:len(transaction)-1]), "ROLLBACK")
}

// asDatabaseOwner makes an administrator who is no superuser a member of the role that owns the database, for these statements.
// It leaves alone a membership that REVOKE would remove.
func asDatabaseOwner(owner string, statements []string) []string {
	needed := fmt.Sprintf(`(SELECT pg_has_role(%s, datdba, 'USAGE') AND NOT pg_has_role(datdba, 'USAGE') FROM pg_database WHERE datname = current_database())
  AND NOT EXISTS (SELECT FROM pg_auth_members WHERE pg_get_userbyid(roleid) = %[1]s AND pg_get_userbyid(member) = current_user
    AND (grantor = member OR current_setting('server_version_num')::int < 160000))`, literal(owner))
	join := database.PostgresIf(needed, fmt.Sprintf("GRANT %s TO CURRENT_USER; SET LOCAL mintlog.joined = on", identifier(owner)))
	leave := database.PostgresIf("current_setting('mintlog.joined', true) = 'on'", fmt.Sprintf("REVOKE %s FROM CURRENT_USER", identifier(owner)))
	return slices.Concat([]string{join}, statements, []string{trustedPath, leave})
}

// postgresStatements returns one transaction, or nothing if the server is set up.
func (p *Plan) postgresStatements(setup database.Setup) []string {
	s, owner, roles := p.state.server, p.cluster.owner, p.state.roles
	p.checkReplication()
	p.checkAdmission(setup.Applier)
	p.noteDefaultDatabase()
	// Only this namespace's applier may take over existing roles. They could be those of another cluster.
	resumes := s.applierLogsIn || holdsLogin(p.state.target)
	if _, exists := roles[setup.Applier]; exists && !resumes {
		p.obstacle("the role %s exists, and secret/%s does not have its password: choose other names with --logins", setup.Applier, p.applierName())
	}
	var statements, settings []string
	for _, login := range p.Logins {
		switch role, exists := roles[login]; {
		case !exists:
			statements = append(statements, fmt.Sprintf("CREATE ROLE %s LOGIN CONNECTION LIMIT %d IN ROLE %s", identifier(login), roles[owner].ConnectionLimit, identifier(owner)))
		case !resumes || !slices.Contains(role.MemberOf, owner):
			p.obstacle("the role %s exists, and is not a login that this command has created for %s: choose other names with --logins", login, owner)
		}
		missing, _ := missingSettings(roles, owner, login)
		settings = append(settings, missing...)
	}
	if len(statements) > 0 || !s.applierReady {
		statements = slices.Concat(statements, setup.LoginStatements(), setup.RoutineStatements())
	}
	if len(settings) > 0 {
		p.noteSetRole()
	}
	if statements = append(statements, settings...); len(statements) == 0 {
		return nil
	}
	return inTransaction(asDatabaseOwner(owner, statements)...)
}

// checkAdmission cannot judge a login that does not exist yet, because a rule for +OWNER will admit it.
func (p *Plan) checkAdmission(applier string) {
	for _, role := range p.state.server.notAdmitted {
		if _, exists := p.state.roles[role]; exists || role == applier {
			p.obstacle("no pg_hba rule admits %s: add one for %s, %s and %s, or pass --via-pod if only the cluster is admitted", role, p.Logins[0], p.Logins[1], applier)
		} else {
			p.note("no pg_hba rule admits %s, unless one names +%s", role, p.cluster.owner)
		}
	}
}
