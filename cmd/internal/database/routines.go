package database

import (
	"fmt"
	"regexp"
	"strings"
)

// hashPatterns mean the same in Go and in each engine. A routine takes nothing else, so it can set no empty or cleartext password.
var hashPatterns = map[Engine]string{
	PostgreSQL: `^SCRAM-SHA-256[$][0-9]{4,6}:[A-Za-z0-9+/]{22}==[$][A-Za-z0-9+/]{43}=:[A-Za-z0-9+/]{43}=$`,
	MySQL:      `^[$]A[$]005[$][./0-9A-Za-z]{63}$`,
	MariaDB:    `^[*][0-9A-F]{40}$`,
}

// IsHash reports whether the engine would take a stored password as a hash.
func (e Engine) IsHash(stored string) bool {
	return regexp.MustCompile(hashPatterns[e]).MatchString(stored)
}

// hashFragment also matches the part of a hash at which a message was cut.
var hashFragment = regexp.MustCompile(`(SCRAM-SHA-256\$|\$A\$)[\w$:+/.=]*|\*[0-9A-F]{4,}`)

// Redact removes the hashes from a message.
func Redact(message string) string { return hashFragment.ReplaceAllString(message, "***") }

// IdentifiedBy returns the clause of CREATE USER and ALTER USER that precedes a hash, on MySQL and MariaDB.
func (e Engine) IdentifiedBy() string {
	if e == MariaDB {
		return "IDENTIFIED BY PASSWORD"
	}
	return "IDENTIFIED WITH caching_sha2_password AS"
}

// A Setup describes the applier's login and its routines. They are in a schema of the login's name, and run with the privileges of the
// administrator who creates them, because no engine has a privilege that covers only some passwords.
type Setup struct {
	Server  Server
	Applier string   // its username
	Hash    string   // of its password
	Logins  []string // whose passwords it may set
	Host    string   // the host part of all these accounts, on MySQL and MariaDB
}

// LoginStatements create the applier's login, or replace its password.
func (s Setup) LoginStatements() []string {
	if engine := s.Server.Engine; engine != PostgreSQL {
		identified := fmt.Sprintf("%s %s %s", MySQLAccount(s.Applier, s.Host), engine.IdentifiedBy(), MySQLText(s.Hash))
		return []string{"CREATE USER IF NOT EXISTS " + identified, "ALTER USER " + identified + " PASSWORD EXPIRE NEVER"}
	}
	name, text := PostgresName(s.Applier), PostgresText(s.Applier)
	return []string{
		PostgresIf(fmt.Sprintf("NOT EXISTS (SELECT FROM pg_roles WHERE rolname = %s)", text), "CREATE ROLE "+name),
		fmt.Sprintf("ALTER ROLE %s LOGIN PASSWORD %s", name, PostgresText(s.Hash)),
		PostgresIf(fmt.Sprintf("NOT has_database_privilege(%s, current_database(), 'CONNECT')", text),
			fmt.Sprintf("GRANT CONNECT ON DATABASE %s TO %s", PostgresName(s.Server.Database), name)),
	}
}

// RoutineStatements create or replace the routines. The last one makes Setter.Ready succeed.
func (s Setup) RoutineStatements() []string {
	if s.Server.Engine == PostgreSQL {
		return s.postgresStatements()
	}
	return s.mysqlStatements()
}

func quoteAll(quote func(string) string, values []string) string {
	var quoted []string
	for _, value := range values {
		quoted = append(quoted, quote(value))
	}
	return strings.Join(quoted, ", ")
}

// PostgresBody quotes the body of a function or a DO block, with a tag that it does not contain.
func PostgresBody(body string) string {
	tag := "$body$"
	for strings.Contains(body, tag[:len(tag)-1]) {
		tag = "$_" + tag[1:]
	}
	return tag + body + tag
}

// PostgresIf returns a statement that runs another one if a condition holds.
func PostgresIf(condition, statement string) string {
	return "DO " + PostgresBody(fmt.Sprintf(" BEGIN IF %s THEN %s; END IF; END ", condition, statement))
}

// The function checks its caller too, because a restored dump may have lost its privileges.
const postgresSetPassword = `
BEGIN
  IF (session_user = %s AND login IN (%s) AND hash ~ %s) IS NOT TRUE THEN
    RAISE EXCEPTION 'the applier may set only the hashes of its own logins';
  END IF;
  EXECUTE format('ALTER ROLE %%I PASSWORD %%L', login, hash);
END `

func (s Setup) postgresStatements() []string {
	name, text := PostgresName(s.Applier), PostgresText(s.Applier)
	function := name + ".set_password(login text, hash text)"
	body := fmt.Sprintf(postgresSetPassword, text, quoteAll(PostgresText, s.Logins), PostgresText(hashPatterns[PostgreSQL]))
	return []string{
		"DROP FUNCTION IF EXISTS " + function,
		"DROP SCHEMA IF EXISTS " + name, // its owner could replace the function
		"CREATE SCHEMA " + name,
		fmt.Sprintf("CREATE FUNCTION %s RETURNS void\nLANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS %s", function, PostgresBody(body)),
		fmt.Sprintf("REVOKE ALL ON FUNCTION %s FROM PUBLIC", function),
		fmt.Sprintf("GRANT USAGE ON SCHEMA %s TO %[1]s", name),
		fmt.Sprintf("GRANT EXECUTE ON FUNCTION %s TO %s", function, name),
	}
}

const (
	mysqlProcedure = `CREATE PROCEDURE %s(login VARBINARY(320), hash VARCHAR(128) CHARACTER SET ascii) SQL SECURITY DEFINER
BEGIN
  IF (login IN (%s) AND hash REGEXP %s) IS NOT TRUE THEN
    SIGNAL SQLSTATE '45000' SET MESSAGE_TEXT = 'the applier may set only the hashes of its own logins';
  END IF;
  %s;
END`
	mysqlSetPassword = `SET @statement = CONCAT('ALTER USER ', QUOTE(CONVERT(login USING utf8mb4)), '@', QUOTE(%s), ' %s ', QUOTE(hash));
  PREPARE statement FROM @statement;
  EXECUTE statement;
  DEALLOCATE PREPARE statement`
	mysqlHasPassword = `SELECT COUNT(*) FROM mysql.user
  WHERE CAST(User AS BINARY) = login AND CAST(Host AS BINARY) = %s AND CAST(authentication_string AS BINARY) = CAST(hash AS BINARY)`
)

func (s Setup) mysqlStatements() []string {
	engine, schema, account := s.Server.Engine, MySQLName(s.Applier), MySQLAccount(s.Applier, s.Host)
	statements := []string{"CREATE DATABASE IF NOT EXISTS " + schema}
	addProcedure := func(name, body string) {
		name = schema + "." + name
		statements = append(statements, "DROP PROCEDURE IF EXISTS "+name,
			fmt.Sprintf(mysqlProcedure, name, quoteAll(MySQLText, s.Logins), MySQLText(hashPatterns[engine]), body),
			fmt.Sprintf("GRANT EXECUTE ON PROCEDURE %s TO %s", name, account))
	}
	addProcedure("set_password", fmt.Sprintf(mysqlSetPassword, MySQLText(s.Host), engine.IdentifiedBy()))
	addProcedure("has_password", fmt.Sprintf(mysqlHasPassword, MySQLText(s.Host)))
	return statements
}

// Script returns statements as the input of psql or mysql.
func (e Engine) Script(statements []string) string {
	var script strings.Builder
	for _, statement := range statements {
		if e != PostgreSQL && strings.HasPrefix(statement, "CREATE PROCEDURE") {
			fmt.Fprintf(&script, "DELIMITER //\n%s //\nDELIMITER ;\n", statement)
		} else {
			fmt.Fprintf(&script, "%s;\n", strings.TrimSuffix(statement, ";"))
		}
	}
	return script.String()
}
