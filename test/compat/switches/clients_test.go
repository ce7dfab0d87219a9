package switches

import (
	"encoding/json"
	"net/url"
	"os"
	"strings"

	"github.com/go-sql-driver/mysql"
	"github.com/jackc/pgx/v5/pgconn"
	"sigs.k8s.io/yaml"
)

// keys are the data of a Secret.
type keys map[string]string

type keysFunc func(login) keys

// A client is a container that logs in to the database.
type client struct {
	name string
	// keys returns the keys that it reads, as its owner would fill them.
	keys keysFunc
	// logins returns what it sends to the database. A value that it cannot parse gives the zero login.
	logins func(keys) []login
	// hasOwnUsername means that the first username is in its manifest, as the variable ownUsername.
	hasOwnUsername bool
}

const ownUsername = "SQL_USER"

// templates takes keys and values, in which it replaces USERNAME, PASSWORD, USERINFO and QUOTED (the password in JSON).
func templates(keysAndValues ...string) keysFunc {
	return func(l login) keys {
		quoted, _ := json.Marshal(l.password) // a string cannot fail
		replacer := strings.NewReplacer("_PASSWORD", "_PASSWORD", "USERNAME", l.username, "PASSWORD", l.password,
			"USERINFO", url.UserPassword(l.username, l.password).String(), "QUOTED", string(quoted))
		filled := keys{}
		for i := 0; i < len(keysAndValues); i += 2 {
			filled[keysAndValues[i]] = replacer.Replace(keysAndValues[i+1])
		}
		return filled
	}
}

// twoKeys is a client with the username and the password in separate keys.
func twoKeys(name, usernameKey, passwordKey string) client {
	return client{name: name, keys: templates(usernameKey, "USERNAME", passwordKey, "PASSWORD"), logins: func(k keys) []login {
		return []login{{k[usernameKey], k[passwordKey]}}
	}}
}

// oneKey is a client that parses one value.
func oneKey(name, key, template string, parse func(string) login) client {
	return client{name: name, keys: templates(key, template), logins: func(k keys) []login { return []login{parse(k[key])} }}
}

// separatePassword is a client whose configuration has the username, and which takes the password from DB_PASSWORD.
func separatePassword(name, key, template string, parse func(string) login) client {
	return client{name: name, keys: templates(key, template, "DB_PASSWORD", "PASSWORD"), logins: func(k keys) []login {
		configuration := os.Expand(k[key], func(string) string { return "placeholder" })
		return []login{{parse(configuration).username, k["DB_PASSWORD"]}}
	}}
}

func usernameInManifest(name string) client {
	return client{name: name, keys: templates("password", "PASSWORD"), hasOwnUsername: true, logins: func(k keys) []login {
		return []login{{k[ownUsername], k["password"]}}
	}}
}

var (
	plainKeys    = twoKeys("app", "username", "password")
	chartKeys    = twoKeys("chart-keys", "user", "pass")
	onlyURL      = oneKey("only-url", "URL", "postgres://USERINFO@db/orders", parseLibpq)
	passwordOnly = usernameInManifest("password-only")

	sidecars = []client{
		twoKeys("copies", "PGUSER", "PGPASSWORD"),
		twoKeys("copy-of-username", "DB_USER", "password"),
		twoKeys("copy-of-password", "username", "POSTGRES_PASSWORD"),
		usernameInManifest("password-only-sidecar"),
		oneKey("uri-key", "DATABASE_URL", "postgresql://USERINFO@db:5432/orders?sslmode=disable", parseLibpq),
		oneKey("libpq", "conninfo", "host=db user=USERNAME password=PASSWORD dbname=orders", parseLibpq),
		oneKey("pgpass", "pgpass", "db:5432:orders:USERNAME:PASSWORD\n", parsePgpass),
		oneKey("go-mysql", "MYSQL_DSN", "USERNAME:PASSWORD@tcp(db:3306)/orders?timeout=5s", parseMySQL),
		oneKey("npgsql", "ConnectionStrings__OrdersDb", "Host=db;Database=orders;Username=USERNAME;Password=PASSWORD", parsePairs(";", "Username", "Password")),
		oneKey("dotenv", "app.env", "APP_ENV=production\nDB_URL=postgres://USERINFO@db/orders\n", func(file string) login {
			return parseLibpq(pairs(file, "\n")["DB_URL"])
		}),
		oneKey("yaml", "database.yaml", "host: db\nuser: USERNAME\npassword: PASSWORD\n", parseYAML),
		oneKey("json", "settings.json", `{"host":"db","user":"USERNAME","password":QUOTED}`, parseYAML),
		separatePassword("username-in-dsn", "DSN", "host=db user=USERNAME dbname=orders", parseLibpq),
		separatePassword("username-in-uri", "URL_TEMPLATE", "postgresql://USERNAME:${DB_PASSWORD}@db/orders", parseLibpq),
		separatePassword("username-in-properties", "application.properties",
			"spring.datasource.url=jdbc:postgresql://db/orders\nspring.datasource.username=USERNAME\nspring.datasource.password=${DB_PASSWORD}\n",
			parsePairs("\n", "spring.datasource.username", "spring.datasource.password")),
		{name: "jdbc", keys: jdbcKeys, logins: func(k keys) []login { return []login{parseLibpq(strings.TrimPrefix(k["jdbc-uri"], "jdbc:"))} }},
		{name: "uri-list", keys: templates("BROKER_URL", "amqp://USERINFO@mq-0:5672//;amqp://USERINFO@mq-1:5672//"), logins: brokerLogins},
	}
)

func jdbcKeys(l login) keys {
	return keys{"jdbc-uri": "jdbc:postgresql://db:5432/orders?" + url.Values{"user": {l.username}, "password": {l.password}}.Encode()}
}

func brokerLogins(k keys) []login {
	var logins []login
	for broker := range strings.SplitSeq(k["BROKER_URL"], ";") {
		parsed, err := url.Parse(broker)
		if err != nil {
			return []login{{}}
		}
		password, _ := parsed.User.Password()
		logins = append(logins, login{parsed.User.Username(), password})
	}
	return logins
}

func parseLibpq(text string) login {
	config, err := pgconn.ParseConfig(text)
	if err != nil {
		return login{}
	}
	return login{config.User, config.Password}
}

func parseMySQL(text string) login {
	config, err := mysql.ParseDSN(text)
	if err != nil {
		return login{}
	}
	return login{config.User, config.Passwd}
}

func parsePgpass(line string) login {
	fields := strings.Split(strings.TrimSuffix(line, "\n"), ":")
	if len(fields) != 5 {
		return login{}
	}
	return login{fields[3], fields[4]}
}

// parseYAML also reads JSON.
func parseYAML(text string) login {
	var config struct{ User, Password string }
	if err := yaml.Unmarshal([]byte(text), &config); err != nil {
		return login{}
	}
	return login{config.User, config.Password}
}

func parsePairs(separator, usernameKey, passwordKey string) func(string) login {
	return func(text string) login {
		values := pairs(text, separator)
		return login{values[usernameKey], values[passwordKey]}
	}
}

func pairs(text, separator string) map[string]string {
	values := map[string]string{}
	for pair := range strings.SplitSeq(text, separator) {
		name, value, _ := strings.Cut(pair, "=")
		values[name] = value
	}
	return values
}
