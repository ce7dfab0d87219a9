package adopt

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/cmd/internal/database"
	"github.com/mintlog/mintlog/internal/consumer"
)

func TestFindLogin(t *testing.T) {
	for name, c := range map[string]struct{ keys, want string }{
		"the standard keys":             {"username=app password=pw dbname=shop", "app pw shop"},
		"they win over others":          {"username=app password=pw DB_USER=other", "app pw "},
		"variables":                     {"DB_USER=app DB_PASSWORD=pw DB_NAME=shop SMTP_USER=mail SMTP_PASSWORD=x", "app pw shop"},
		"libpq's variables":             {"PGUSER=app PGPASSWORD=pw PGDATABASE=shop", "app pw shop"},
		"an image's variables":          {"MYSQL_USER=app MYSQL_PASSWORD=pw MYSQL_ROOT_PASSWORD=x MYSQL_DATABASE=shop", "app pw shop"},
		"a URI":                         {"url=postgres://app:p%40w@db/shop?sslmode=require cache=redis://u:x@cache", "app p@w shop"},
		"a URI and equal variables":     {"url=mysql://app:pw@db/shop DB_USER=app DB_PASS=pw", "app pw shop"},
		"two databases":                 {"a=mysql://app:pw@db/shop b=mysql://app:pw@db/queue", "app pw "},
		"two logins":                    {"a=mysql://app:pw@db b=mysql://reader:other@db", ""},
		"a password without a username": {"mysql-password=pw", ""},
		"another service's login":       {"SMTP_USER=mail SMTP_PASSWORD=x", ""},
	} {
		t.Run(name, func(t *testing.T) {
			data := consumer.Data{}
			for _, entry := range strings.Fields(c.keys) {
				key, value, _ := strings.Cut(entry, "=")
				data[key] = []byte(value + "\n")
			}
			login, databaseName, err := findLogin(data)
			if c.want == "" {
				assert.ErrorContains(t, err, "exactly one database login")
				return
			}
			require.NoError(t, err)
			assert.Equal(t, c.want, login.Username+" "+login.Password+" "+databaseName)
		})
	}
}

func TestCompleteFromURI(t *testing.T) {
	for name, c := range map[string]struct {
		uri         string
		given, want uint16
	}{
		"its port":             {uri: "postgres://app:pw@db:6432/shop", want: 6432},
		"its scheme's default": {uri: "mysql://app:pw@db/shop", want: 3306},
		"PostgreSQL's default": {uri: "postgresql://app:pw@db/shop", want: 5432},
		"a port that is given": {uri: "mysql://app:pw@db:3307/shop", given: 3306, want: 3306},
		"another host":         {uri: "postgres://app:pw@pooler:6432/shop"},
		"another service":      {uri: "redis://db:6379"},
	} {
		t.Run(name, func(t *testing.T) {
			server := completeFromURI(database.Server{Host: "db", Port: c.given}, consumer.Data{"url": []byte(c.uri)})
			assert.Equal(t, c.want, server.Port)
		})
	}
}

func TestMySQLAccountCopy(t *testing.T) {
	const old = "`app`@`%`"
	t.Run("grants", func(t *testing.T) {
		for _, c := range []struct {
			grant, copied string // "" if it is refused, "-" if it needs no copy
			administrator bool
		}{
			{"GRANT USAGE ON *.* TO OLD IDENTIFIED BY PASSWORD '*AB' WITH MAX_USER_CONNECTIONS 4", "-", false},
			{"GRANT ALL PRIVILEGES ON `shop`.* TO OLD WITH GRANT OPTION", "GRANT ALL PRIVILEGES ON `shop`.* TO NEW WITH GRANT OPTION", false},
			{"GRANT SELECT (`a TO b`) ON `x`` TO `.`t` TO OLD", "GRANT SELECT (`a TO b`) ON `x`` TO `.`t` TO NEW", false},
			{"GRANT PROCESS ON *.* TO OLD IDENTIFIED BY PASSWORD '*AB'", "GRANT PROCESS ON *.* TO NEW", false},
			{"GRANT `reader`@`%` TO OLD WITH ADMIN OPTION", "GRANT `reader`@`%` TO NEW WITH ADMIN OPTION", false},
			{"SET DEFAULT ROLE `reader` FOR OLD", "SET DEFAULT ROLE `reader` FOR NEW", false},
			{"GRANT ALL PRIVILEGES ON *.* TO OLD", "GRANT ALL PRIVILEGES ON *.* TO NEW", true},
			{"GRANT SELECT, CREATE USER, EVENT ON *.* TO OLD", "GRANT SELECT, CREATE USER, EVENT ON *.* TO NEW", true},
			{"GRANT PROXY ON `dba`@`%` TO OLD", "", false},
			{"REVOKE INSERT ON `mysql`.* FROM OLD", "", false},
			{"GRANT SELECT ON `shop`.* TO `other`@`%`", "", false},
		} {
			var account mysqlAccount
			assert.Equal(t, c.copied != "", account.addGrant(strings.Replace(c.grant, "OLD", old, 1), old), c.grant)
			assert.Equal(t, strings.Trim(c.copied, "-"), strings.Join(account.copyTo("NEW")[1:], ";"), c.grant)
			assert.Equal(t, c.administrator, account.administrator, c.grant)
		}
	})
	t.Run("options", func(t *testing.T) {
		var account mysqlAccount
		require.True(t, account.addOptions("CREATE USER "+old+" IDENTIFIED WITH 'x' AS 'y' DEFAULT ROLE `a`@`%`,`b`@`%` REQUIRE SSL WITH MAX_USER_CONNECTIONS 4 PASSWORD EXPIRE DEFAULT"))
		assert.Equal(t, []string{"ALTER USER NEW REQUIRE SSL WITH MAX_USER_CONNECTIONS 4", "SET DEFAULT ROLE `a`@`%`,`b`@`%` TO NEW"}, account.copyTo("NEW"))
		assert.False(t, account.addOptions("CREATE USER "+old+" REQUIRE X509"))
	})
}

// newExternalWorld has a PostgreSQL without an operator, and the client deployment/orders.
func newExternalWorld(t *testing.T) *world {
	w := newWorld(t)
	w.cluster, w.owner.Name, w.kinds = nil, "orders-app", []string{"ExternalPostgres"}
	w.mintServer.Pod.Containers[0].Image = "mintlog:0.8.0"
	w.request.Logins, w.request.External = [2]string{"orders_blue", "orders_green"}, &External{Secret: "orders-app", TLSMode: database.VerifyTLS}
	w.server = &serverState{
		Server:   database.Server{Engine: database.PostgreSQL, Host: "db", Port: 5432, Database: "shop"},
		oldLogin: consumer.Login{Username: "app", Password: ownerPassword}, applier: consumer.Login{Username: "orders_applier", Password: "generated"},
	}
	w.addClient("Deployment", "orders", loginSpec)
	return w
}

func (w *world) useMySQL(host string) {
	w.server.Engine, w.server.account.host, w.kinds = database.MySQL, host, []string{"ExternalMySQL"}
}

// fillTarget makes it a later run, without clients.
func (w *world) fillTarget() {
	w.take(nil, Step{action: fillSecret})
	w.target.Annotations["mintlog.github.io/switch"] = `{"active":{"credential":"orders.orders-blue"}}`
	w.target.Data["username"] = []byte("orders_blue")
	w.server.targetWorks, w.objects = true, nil
}

func (w *world) obstacles() string { return strings.Join(w.plan().Obstacles, "\n") }

func stepIndex(p *Plan, prefix string) int {
	return slices.IndexFunc(p.Steps, func(s Step) bool { return strings.HasPrefix(s.Summary, prefix) })
}

func TestExternalPlan(t *testing.T) {
	t.Run("no client moves before its login has worked", func(t *testing.T) {
		p := newExternalWorld(t).plan()
		require.Empty(t, p.Obstacles)
		var positions []int
		for _, step := range []string{"Create secret/orders-applier", "Set up the logins", "Create deployment/orders-applier", "Mint", "Log in", "Point deployment/orders", "Run cronjob"} {
			positions = append(positions, stepIndex(p, step))
		}
		assert.Zero(t, positions[0])
		assert.IsIncreasing(t, positions)
	})
	t.Run("a database in the namespace is no client", func(t *testing.T) {
		w := newExternalWorld(t)
		w.merge(w.addClient("StatefulSet", "db", loginSpec), "{spec: {template: {metadata: {labels: {app: db}}}}}")
		assert.Positive(t, stepIndex(w.plan(), "Point statefulset/db"))
		w.server.podLabels = map[string]string{"app": "db"}
		assert.Negative(t, stepIndex(w.plan(), "Point statefulset/db"))
		assert.Positive(t, stepIndex(w.plan(), "Point deployment/orders"))
		notes := strings.Join(w.plan().Notes, "\n")
		assert.Contains(t, notes, "statefulset/db is the database")
		assert.NotContains(t, notes, "deployment/orders is the database")
	})
	t.Run("what may tell the logins apart is a note", func(t *testing.T) {
		w := newExternalWorld(t)
		w.server.suspects = []string{"a function uses session_user"}
		assert.Contains(t, w.plan().Notes, w.server.suspects[0])
	})
	t.Run("a resumed run takes over only a member of the old login", func(t *testing.T) {
		w := newExternalWorld(t)
		w.server.applierLogsIn = true
		w.roles["orders_blue"] = databaseRole{Login: true, MemberOf: []string{"app"}}
		assert.Empty(t, w.plan().Obstacles)
		w.roles["orders_blue"] = databaseRole{Login: true}
		assert.Contains(t, strings.Join(w.plan().Obstacles, "\n"), "the role orders_blue exists")
	})
	t.Run("no new login has the old one's name", func(t *testing.T) {
		w := newExternalWorld(t)
		w.request.Logins[1] = "app"
		assert.Contains(t, w.obstacles(), "app is the old login")
	})
	t.Run("the SQL names its client", func(t *testing.T) {
		assert.Equal(t, "in the database shop on db:5432, with psql", newExternalWorld(t).plan().SQLPlace())
	})
	t.Run("only a resumed run takes over MySQL accounts", func(t *testing.T) {
		w := newExternalWorld(t)
		w.useMySQL("%")
		assert.Contains(t, w.plan().SQL(), "CREATE USER `orders_blue`")
		w.server.applierLogsIn = true
		assert.Contains(t, w.plan().SQL(), "CREATE USER IF NOT EXISTS `orders_blue`")
	})
	t.Run("GitOps stops the move, but not the printed SQL", func(t *testing.T) {
		w := newExternalWorld(t)
		w.find("Deployment", "orders").SetLabels(map[string]string{"kustomize.toolkit.fluxcd.io/name": "shop"})
		assert.Len(t, w.plan().Managed, 1)
		w.request.External.PrintSQL = true
		p := w.plan()
		assert.Empty(t, p.Managed)
		assert.Len(t, p.Steps, 1)
		assert.Contains(t, p.SQL(), `CREATE ROLE "orders_blue"`)
	})
	t.Run("clients in another namespace", func(t *testing.T) {
		w := newExternalWorld(t)
		w.request.TargetNamespace, w.source = "apps", w.owner.DeepCopy()
		w.targetObjects, w.objects = w.objects, nil
		w.targetObjects[0].SetNamespace("apps")
		p := w.plan()
		require.Empty(t, p.Obstacles)
		assert.Equal(t, "shop", p.Steps[stepIndex(p, "Create deployment/orders-applier")].object.GetNamespace())
		assert.Equal(t, "apps", p.Steps[stepIndex(p, "Point deployment/orders")].object.GetNamespace())
	})
	for want, change := range map[string]func(*world){
		"definitions.externalPostgres=true": func(w *world) { w.kinds = []string{"Postgres"} },
		"is an administrator": func(w *world) {
			w.roles[w.server.oldLogin.Username] = databaseRole{Login: true, Administrator: true}
		},
		"cannot equal app: a policy": func(w *world) { w.server.differences = []string{"a policy"} },
		"belongs to other logins": func(w *world) {
			w.server.applierSecret, w.server.applier.Username = w.applierSecret(), "other_applier"
		},
		"has no applier":                   func(w *world) { w.mintServer.Pod.Containers[0].Image = "mintlog:0.7.0" },
		"must have at most 63 characters":  func(w *world) { w.request.Logins[0] = strings.Repeat("a", 60) },
		"no pg_hba rule admits orders_app": func(w *world) { w.server.notAdmitted = []string{"orders_blue", "orders_applier"} },
		"the role orders_applier exists":   func(w *world) { w.roles["orders_applier"] = databaseRole{} },
		"was not created by this command":  func(w *world) { w.server.applierSecret = w.parse("{kind: Secret, metadata: {name: orders-applier}}") },
		"the adoption of secret/orders:": func(w *world) {
			w.server.applierSecret = w.parse("{kind: Secret, metadata: {name: orders-applier, labels: {" + appliesLabel + ": orders}, annotations: {" + adoptedAnnotation + ": orders}}}")
		},
	} {
		t.Run(want, func(t *testing.T) {
			w := newExternalWorld(t)
			change(w)
			obstacles := w.plan().Obstacles
			require.Len(t, obstacles, 1)
			assert.Contains(t, obstacles[0], want)
		})
	}
}

func (w *world) applierSecret() *object {
	return w.parse("{kind: Secret, metadata: {name: orders-applier, labels: {" + appliesLabel + ": orders}, annotations: {" + adoptedAnnotation + ": orders-app}}}")
}

func TestExternalPlanOfALaterRun(t *testing.T) {
	t.Run("a difference only warns", func(t *testing.T) {
		w := newExternalWorld(t)
		w.server.differences, w.server.suspects = []string{"a policy"}, []string{"a function"}
		w.fillTarget()
		assert.NotContains(t, w.obstacles(), "a policy")
		assert.Contains(t, w.plan().Warnings, "a policy")
		assert.NotContains(t, w.plan().Notes, "a function")
	})
	t.Run("the applier's Secret follows the CA", func(t *testing.T) {
		w := newExternalWorld(t)
		data := func() any { return w.plan().Steps[0].object.Object["data"] }
		assert.NotContains(t, data(), database.CAKey)
		w.server.applierSecret = w.applierSecret()
		require.Empty(t, w.obstacles())
		assert.Subset(t, data(), map[string]any{database.CAKey: nil})
		w.request.External.CA = []byte("ca")
		assert.Subset(t, data(), map[string]any{database.CAKey: "Y2E="})
	})
	t.Run("nothing is awaited once all exists", func(t *testing.T) {
		w := newExternalWorld(t)
		w.useMySQL("%")
		w.fillTarget()
		w.request.Prepare, w.server.applierLogsIn, w.server.applierReady = true, true, true
		assert.Positive(t, stepIndex(w.plan(), "Wait until the applier"))
		p := w.plan()
		for _, step := range p.Steps[:stepIndex(p, "Wait until the applier")] {
			w.take(p, step)
		}
		w.server.applierSecret = w.find("Secret", "orders-applier")
		assert.Negative(t, stepIndex(w.plan(), "Wait until the applier"))
	})
	t.Run("a stopped applier", func(t *testing.T) {
		w := newExternalWorld(t)
		applier := w.add("{kind: Deployment, metadata: {name: orders-applier, labels: {" + appliesLabel + ": orders}}, spec: {replicas: 1}}")
		assert.Empty(t, w.plan().Warnings)
		w.merge(applier, "{spec: {replicas: 0}}")
		assert.Contains(t, strings.Join(w.plan().Warnings, "\n"), "deployment/orders-applier has no replica")
	})
	t.Run("a server that is set up needs no SQL", func(t *testing.T) {
		w := newExternalWorld(t)
		w.useMySQL("%")
		w.server.applierLogsIn, w.server.applierReady = true, true
		assert.Empty(t, w.plan().SQL())
		assert.Negative(t, stepIndex(w.plan(), "Set up the logins"))
	})
}

func TestExternalPlanOnMySQL(t *testing.T) {
	t.Run("only the logins get the old one's grants", func(t *testing.T) {
		w := newExternalWorld(t)
		w.useMySQL("%")
		w.server.account.grants = []mysqlGrant{{before: "GRANT SELECT ON `shop`.* TO "}}
		assert.Contains(t, w.plan().SQL(), "ON `shop`.* TO `orders_blue`")
		assert.Contains(t, w.plan().SQL(), "ON `shop`.* TO `orders_green`")
		assert.NotContains(t, w.plan().SQL(), "ON `shop`.* TO `orders_applier`")
		assert.Equal(t, "on db:5432, with the mysql client", w.plan().SQLPlace())
	})
	for host, isNoted := range map[string]bool{"%": false, "10.%": true} {
		t.Run("the host "+host, func(t *testing.T) {
			w := newExternalWorld(t)
			w.useMySQL(host)
			assert.Equal(t, isNoted, strings.Contains(w.notes(), "admit only the host"))
		})
	}
}

func TestExternalServerArguments(t *testing.T) {
	w := newExternalWorld(t)
	assert.Equal(t, []string{"--engine=postgresql", "--address=db:5432", "--database=shop"}, w.plan().serverArguments())
	w.server.Database, w.request.External.TLSMode, w.request.External.TLSName = "", database.RequireTLS, "primary"
	assert.Equal(t, []string{"--engine=postgresql", "--address=db:5432", "--tls=require", "--tls-name=primary"}, w.plan().serverArguments())
}

func TestExternalDisabling(t *testing.T) {
	adopted := func(t *testing.T) *world {
		w := newExternalWorld(t)
		w.fillTarget()
		w.request.DisableOldLogin = true
		return w
	}
	t.Run("on PostgreSQL", func(t *testing.T) {
		w := adopted(t)
		require.Empty(t, w.obstacles())
		assert.Contains(t, w.plan().SQL(), `ALTER ROLE "app" NOLOGIN`)
		assert.Zero(t, stepIndex(w.plan(), "Disable the login app"))
	})
	t.Run("on MySQL", func(t *testing.T) {
		w := adopted(t)
		w.useMySQL("%")
		require.Empty(t, w.obstacles())
		assert.Contains(t, w.plan().SQL(), "ALTER USER `app`@`%` ACCOUNT LOCK")
	})
	t.Run("needs a new login that works", func(t *testing.T) {
		w := adopted(t)
		w.server.targetWorks = false
		assert.Contains(t, w.obstacles(), "the login in secret/orders-db does not work")
	})
	t.Run("needs MySQL's count of sessions", func(t *testing.T) {
		w := adopted(t)
		w.useMySQL("%")
		w.server.oldFailure = errors.New("access denied")
		assert.Contains(t, w.obstacles(), "cannot be counted")
	})
}
