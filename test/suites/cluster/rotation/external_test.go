//go:build cluster

package rotation

import (
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/test/framework/need"
	"github.com/mintlog/mintlog/test/framework/postgres"
	"github.com/mintlog/mintlog/test/suites/cluster/node"
)

const (
	externalGuide guide = "rotate-without-an-operator"

	// prepareServer gives the database an address that pods can reach, and a name that only pods can resolve.
	prepareServer = `install -d -o nobody /var/lib/database; cd /var/lib/database
		openssl req -x509 -newkey rsa:2048 -nodes -days 1 -subj /CN=orders.example.org -addext subjectAltName=DNS:orders.example.org \
			-keyout server.key -out server.crt 2>/dev/null
		chown nobody server.*; cp server.crt ~/ca.crt
		echo 10.244.0.254 orders.example.org >/run/hosts/database; kill -HUP "$(</run/dnsmasq.pid)"`
	asNobody      = "cd /var/lib/database; setpriv --reuid nobody --regid nogroup --clear-groups "
	adminPassword = "the-password-of-the-dba"
	stopServer    = `pid=$(head -n1 /var/lib/database/pid); kill $pid; while kill -0 $pid 2>/dev/null; do sleep 0.1; done`
)

// An externalServer is a process of the node, outside Kubernetes. Its clients read statements from standard input.
type externalServer struct {
	definition, scheme, port string
	initialize, start        string
	asRoot, asAdministrator  string
	asLogin                  string // takes $username and $password
	accounts, table          string
	enable, drop             string // words of the guide's statements
	printsSQL                bool
}

func TestExternalPostgreSQL(t *testing.T) {
	postgres.Need(t)
	const programs = "$(ls -d /usr/lib/postgresql/*/bin | tail -n1)"
	const psql = programs + "/psql -XAtqw -v ON_ERROR_STOP=1 "
	adoptExternal(t, externalServer{
		definition: "externalPostgres", scheme: "postgresql", port: "5432",
		initialize: asNobody + programs + `/initdb -D data -U postgres --auth-local=trust --auth-host=scram-sha-256 -N >/dev/null
			echo 'host all all 10.0.0.0/8 scram-sha-256' >>data/pg_hba.conf`,
		start: asNobody + programs + "/postgres -D data -h 10.244.0.254 -k $PWD -c fsync=off -c external_pid_file=$PWD/pid " +
			"-c ssl=on -c ssl_cert_file=$PWD/server.crt -c ssl_key_file=$PWD/server.key",
		asRoot:          psql + "-h /var/lib/database -U postgres postgres",
		asAdministrator: "PGPASSWORD=" + adminPassword + " " + psql + "-h 10.244.0.254 -U dba shop",
		asLogin:         `PGPASSWORD=$password ` + psql + `-h 10.244.0.254 -U "$username" shop`,
		accounts: `CREATE ROLE dba LOGIN CREATEROLE PASSWORD '` + adminPassword + `'; SET ROLE dba; CREATE ROLE app LOGIN PASSWORD 'the-old-password'; RESET ROLE;
			CREATE DATABASE shop OWNER app; REVOKE ALL ON DATABASE shop FROM PUBLIC; GRANT CONNECT ON DATABASE shop TO dba;`,
		table:  "CREATE TABLE writes (login text DEFAULT session_user)",
		enable: "ALTER ROLE app LOGIN", drop: "DROP ROLE",
	})
}

func TestExternalMariaDB(t *testing.T) {
	server := need.SystemProgram(t, "mariadb-server-core", "mariadbd")
	need.SystemProgram(t, "mariadb-client-core", "mariadb")
	const client = "mariadb --no-defaults --batch --skip-column-names "
	adoptExternal(t, externalServer{
		definition: "externalMariaDB", scheme: "mysql", port: "3306", printsSQL: true,
		initialize: asNobody + "mariadb-install-db --no-defaults --datadir=$PWD/data --skip-test-db --skip-name-resolve --auth-root-authentication-method=normal >/dev/null",
		start: asNobody + server + " --no-defaults --datadir=$PWD/data --bind-address=10.244.0.254 --socket=$PWD/socket --pid-file=$PWD/pid " +
			"--skip-name-resolve --innodb-flush-log-at-trx-commit=0 --ssl-cert=$PWD/server.crt --ssl-key=$PWD/server.key",
		asRoot:          client + "--socket=/var/lib/database/socket -u root",
		asAdministrator: "MYSQL_PWD=" + adminPassword + " " + client + "-h 10.244.0.254 -u dba",
		asLogin:         `MYSQL_PWD=$password ` + client + `-h 10.244.0.254 -u "$username" shop`,
		accounts: `CREATE DATABASE shop; CREATE USER app IDENTIFIED BY 'the-old-password'; GRANT ALL ON shop.* TO app;
			CREATE USER dba IDENTIFIED BY '` + adminPassword + `'; GRANT ALL ON shop.* TO dba WITH GRANT OPTION; GRANT SELECT ON mysql.user TO dba;
			GRANT CREATE USER, CREATE, DROP, CREATE ROUTINE, ALTER ROUTINE, EXECUTE ON *.* TO dba WITH GRANT OPTION;`,
		table:  "CREATE TABLE writes (login text)",
		enable: "ALTER USER app ACCOUNT UNLOCK", drop: "DROP USER",
	})
}

// An externalSite is the namespace shop with its client, and the database.
type externalSite struct {
	*node.Node
	externalServer
}

// adoptExternal follows the guide from the adoption to the removal, under a client that must never fail.
func adoptExternal(t *testing.T, server externalServer) {
	s := externalSite{node.Start(t), server}
	s.install(t)
	s.adopt(t)

	s.rotate(t, "first", "orders_blue")
	s.Run(t, s.asCurrent("ALTER TABLE writes ADD note text; CREATE TABLE migrated (a int);"))
	s.Run(t, "kubectl -n shop delete pods -l mintlog.github.io/applies=orders --grace-period=1")
	s.rotate(t, "second", "orders_green")
	s.Run(t, s.asCurrent("ALTER TABLE migrated ADD b int; DROP TABLE migrated;"))
	s.checkHistory(t)
	t.Log(s.follow(t, externalGuide.block(t, "sh", "credentials list")))
	s.administer(t, externalGuide.command(t, "--disable-old-login"))
	_, err := s.Try(s.asOld("SELECT 1;"))
	require.Regexp(t, "not permitted to log in|account is locked", err)

	s.Run(t, "kubectl -n shop scale deploy/orders --replicas 0; kubectl -n shop wait pods -l app=orders --for delete --timeout 2m")
	s.checkQueries(t, 3)
	s.restore(t)
	s.Run(t, "kubectl -n shop scale deploy/orders --replicas 1; kubectl -n shop rollout status deploy/orders --timeout 3m")
	s.remove(t)
}

func pipe(statements, client string) string { return client + " <<'END'\n" + statements + "\nEND" }

func (s externalSite) asOld(statements string) string {
	return "username=app password=the-old-password\n" + pipe(statements, s.asLogin)
}

func (s externalSite) asCurrent(statements string) string {
	return `eval "$(kubectl -n shop get secret orders-db -o go-template='username={{base64decode .data.username}} password={{base64decode .data.password}}')"` +
		"\n" + pipe(statements, s.asLogin)
}

// follow runs a guide's commands in the directory that has ca.crt.
func (s externalSite) follow(t *testing.T, commands string) string {
	t.Helper()
	return s.Run(t, "cd; exec 2>&1\n"+commands)
}

func (s externalSite) administer(t *testing.T, command string) string {
	t.Helper()
	return s.follow(t, "echo "+adminPassword+" | "+command+" --yes")
}

func (s externalSite) startServer(t *testing.T) {
	s.Run(t, "exec >>/var/log/database.log 2>&1\n"+s.start+" &")
	s.Eventually(t, pipe("SELECT 1;", s.asRoot))
}

func (s externalSite) install(t *testing.T) {
	s.ImportMintlog(t)
	s.Volume(t, "first")
	s.Run(t, `kubectl create namespace shop
		helm install mintlog deploy/chart/mintlog -n mintlog --create-namespace --wait --set definitions.`+s.definition+`=true`)
	importWriter(t, s.Node)
	s.Run(t, prepareServer+"\n"+s.initialize)
	s.startServer(t)
	s.Run(t, pipe(s.accounts, s.asRoot))
	s.Run(t, s.asOld(s.table+";"))
	s.Run(t, fmt.Sprintf("kubectl -n shop create secret generic orders-app --from-literal DATABASE_URL=%s://app:the-old-password@orders.example.org:%s/shop", s.scheme, s.port))
	before, _, _ := strings.Cut(deployment, "          env:")
	_, after, _ := strings.Cut(deployment, "          readinessProbe:")
	s.Apply(t, before+"          envFrom: [{secretRef: {name: orders-app}}]\n          env: [{name: INTERVAL, value: 200ms}]\n          readinessProbe:"+after)
	s.Run(t, "kubectl -n shop rollout status deploy/orders --timeout 3m")
}

func (s externalSite) adopt(t *testing.T) {
	withoutAdministrator := externalGuide.command(t, "ca.crt --every 30d")
	if s.printsSQL {
		t.Log(s.follow(t, externalGuide.command(t, "--print-sql > orders.sql")+" --yes"))
		s.Run(t, s.asAdministrator+" <~/orders.sql")
		t.Log(s.follow(t, withoutAdministrator+" --yes"))
	} else {
		externalGuide.checkOutput(t, s.administer(t, externalGuide.command(t, "--every 30d --admin-user")))
	}
	assert.Contains(t, s.follow(t, withoutAdministrator), "Nothing to do")
	s.Eventually(t, "[ $(kubectl -n shop get pods -l mintlog.github.io/applies -o name | wc -l) = 1 ]") // the temporary pods are gone
	assert.Equal(t, "0", s.Run(t, "kubectl -n shop get secrets -o go-template='{{range .items}}{{range .data}}{{base64decode .}}{{end}}{{end}}' | "+
		"cat - /var/log/audit/kube/audit.log | { grep -cF "+adminPassword+" || true; }"))
	s.Run(t, `kubectl -n shop patch cronjob orders-rotation --type json -p '[{"op": "add", "path": "/spec/suspend", "value": true},
		{"op": "add", "path": "/spec/jobTemplate/spec/template/spec/containers/0/args/-", "value": "--quiet-period=5s"}]'`)
	assert.Contains(t, s.Run(t, "kubectl -n shop get cronjob orders-rotation -o yaml"), "- --strict\n")
}

// rotate requires that the Job ends the password of the login that the client had.
func (s externalSite) rotate(t *testing.T, job, username string) {
	t.Helper()
	s.Run(t, saveLogin)
	log := runCopy(t, s.Node, "orders-rotation", job, "1s")
	t.Log(log)
	assert.Contains(t, log, "Revoked orders."+strings.ReplaceAll(username, "_", "-"))
	assert.NotContains(t, log, "Warning")
	_, err := s.Try(s.asSaved())
	require.Regexp(t, "(password authentication failed|Access denied) for user ."+username, err)
}

func (s externalSite) asSaved() string {
	return ". ~/login; username=$PGUSER password=$PGPASSWORD\n" + pipe("SELECT 1;", s.asLogin)
}

func (s externalSite) checkHistory(t *testing.T) {
	for credential, want := range map[string]string{
		"orders.orders-blue":  "Mint Revoke Mint Create " + rotationJob + " " + rotationJob + " kubernetes-admin",
		"orders.orders-green": "Revoke Mint Create " + rotationJob + " " + rotationJob,
	} {
		s.Run(t, "kubectl credentials -n shop wait --for attributed "+credential)
		assert.Equal(t, want, s.Run(t, "kubectl -n shop get credential "+credential+" -o jsonpath='{.status.history[*].operation} {.status.history[*].by} {.status.findings}'"))
	}
}

// checkQueries needs a client that has stopped.
func (s externalSite) checkQueries(t *testing.T, logins int) {
	t.Helper()
	attempts := s.Run(t, "cat "+results+"/attempts") + "\n"
	assert.Empty(t, strings.ReplaceAll(attempts, "ok\n", ""), "failed queries")
	queries := strings.Count(attempts, "ok\n")
	counts := s.Run(t, s.asCurrent("SELECT concat(count(*), ' ', count(DISTINCT login)) FROM writes;"))
	assert.Equal(t, strconv.Itoa(queries)+" "+strconv.Itoa(logins), counts)
	t.Logf("%d queries", queries)
}

// restore brings back a copy of the data directory in which the revoked password works, and the current one does not.
func (s externalSite) restore(t *testing.T) {
	s.Run(t, saveLogin+"\n"+stopServer+"; cp -a /var/lib/database/{data,older}")
	s.startServer(t)
	s.Run(t, "cd; kubectl credentials switch -n shop orders.orders-blue orders.orders-green --to-secret orders-db --restart deploy/orders")
	s.Run(t, "kubectl credentials -n shop wait --for applied orders.orders-blue")
	s.Run(t, stopServer+"; cd /var/lib/database; rm -r data; mv older data")
	s.startServer(t)
	restored := time.Now()
	for _, credential := range []string{"orders.orders-blue", "orders.orders-green"} {
		s.Eventually(t, "kubectl credentials -n shop history "+credential+" | tr '\\n' ' ' | grep 'held another password'")
	}
	t.Logf("both passwords were repaired within %s of the restore", time.Since(restored).Round(time.Second))
	s.Run(t, s.asCurrent("SELECT 1;"))
	_, err := s.Try(s.asSaved())
	require.Regexp(t, "password authentication failed|Access denied", err)
}

func (s externalSite) remove(t *testing.T) {
	require.Contains(t, externalGuide.text(t), s.enable)
	s.Run(t, pipe(s.enable+";", s.asAdministrator))
	s.follow(t, externalGuide.block(t, "sh", "kubectl replace"))
	s.Eventually(t, "! kubectl -n shop get pods -o yaml | grep 'name: orders-db$'")
	t.Log(s.follow(t, externalGuide.block(t, "sh", "credentials revoke")+"\nmintlog unenroll shop"))
	s.Run(t, pipe(externalGuide.block(t, "sql", s.drop), s.asAdministrator))
	const remaining = "kubectl -n shop get deploy,cronjob,accountset,secret,role,rolebinding,serviceaccount -o name | xargs"
	s.Eventually(t, remaining+" | grep -x 'deployment.apps/orders secret/orders-app serviceaccount/default'")
	s.Run(t, "kubectl -n shop delete deploy/orders --cascade=foreground")
	assert.Equal(t, "ok", s.Run(t, "sort -u "+results+"/attempts"))
}
