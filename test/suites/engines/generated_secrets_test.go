package engines_test

import (
	"bytes"
	"crypto/rand"
	"encoding/json"
	"flag"
	"fmt"
	"maps"
	mathrand "math/rand/v2"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/go-sql-driver/mysql"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"sigs.k8s.io/yaml"

	"github.com/mintlog/mintlog/mint/format"
)

var (
	secretsSeed   = flag.Uint64("secrets-seed", 1, "the seed of TestGeneratedSecrets")
	secretsRounds = flag.Int("secrets", 30, "the number of Secrets in TestGeneratedSecrets")
)

// A shape is one way to store a login in a key. Its parse function is what the client does with that key, and gets the
// value of the key password too.
type shape struct {
	format func(credentials) string
	parse  func(t *testing.T, value, password string) credentials
}

func parsePostgreSQL(t *testing.T, connection, password string) credentials {
	config, err := pgconn.ParseConfig(connection)
	require.NoError(t, err)
	if config.Password == "" { // libpq falls back to PGPASSWORD
		config.Password = password
	}
	return credentials{config.User, config.Password}
}

func writeFile(t *testing.T, content string) string {
	path := filepath.Join(t.TempDir(), "file")
	require.NoError(t, os.WriteFile(path, []byte(content), 0o600))
	return path
}

// source returns a variable of a .env file as a shell sees it.
func source(t *testing.T, file, variable, password string) string {
	command := exec.CommandContext(t.Context(), "bash", "-c", `. "$0"; printf %s "${!1}"`, writeFile(t, file), variable)
	command.Env = []string{"password=" + password}
	value, err := command.Output()
	require.NoError(t, err)
	return string(value)
}

func uriOf(c credentials) string {
	return "postgresql://" + url.UserPassword(c.username, c.password).String() + "@db:5432/" + c.username
}

func shellQuote(value string) string { return "'" + strings.ReplaceAll(value, "'", `'\''`) + "'" }

// parseAssignments stands in for Npgsql and java.util.Properties, for which the tests have no runtime.
func parseAssignments(text, separator string) map[string]string {
	values := map[string]string{}
	for assignment := range strings.SplitSeq(text, separator) {
		name, value, _ := strings.Cut(assignment, "=")
		values[name] = value
	}
	return values
}

type settings struct {
	Database, SMTP struct{ User, Password string }
}

func documentShape(marshal func(any) ([]byte, error)) shape {
	return shape{
		func(c credentials) string {
			var s settings
			s.Database.User, s.Database.Password, s.SMTP.User, s.SMTP.Password = c.username, c.password, c.username, "mail"
			text, _ := marshal(s)
			return string(text)
		},
		func(t *testing.T, value, _ string) credentials {
			var s settings
			require.NoError(t, yaml.Unmarshal([]byte(value), &s))
			assert.Regexp(t, "^(blue|app)", s.SMTP.User, "the other service's login")
			return credentials{s.Database.User, s.Database.Password}
		},
	}
}

var shapes = map[string]shape{
	"DATABASE_URL":     {uriOf, parsePostgreSQL},
	"appsettings.json": documentShape(json.Marshal),
	"database.yml":     documentShape(yaml.Marshal),
	"PGUSER": {
		func(c credentials) string { return c.username },
		func(_ *testing.T, value, password string) credentials { return credentials{value, password} },
	},
	"libpq": {
		func(c credentials) string {
			return fmt.Sprintf("host=db dbname=%s user=%[1]s password='%s'", c.username, strings.NewReplacer(`\`, `\\`, `'`, `\'`).Replace(c.password))
		},
		parsePostgreSQL,
	},
	"libpq-without-password": {func(c credentials) string { return "host=db user=" + c.username + " sslmode=require" }, parsePostgreSQL},
	"jdbc": {
		func(c credentials) string {
			return "jdbc:postgresql://db/app?" + url.Values{"user": {c.username}, "password": {c.password}}.Encode()
		},
		func(t *testing.T, value, _ string) credentials {
			uri, err := url.Parse(strings.TrimPrefix(value, "jdbc:"))
			require.NoError(t, err)
			return credentials{uri.Query().Get("user"), uri.Query().Get("password")}
		},
	},
	"pg_service.conf": {
		func(c credentials) string {
			return fmt.Sprintf("[orders]\nhost=db\nuser=%s\npassword=%s\n", c.username, c.password)
		},
		func(t *testing.T, value, _ string) credentials {
			return parsePostgreSQL(t, "service=orders servicefile="+writeFile(t, value), "")
		},
	},
	"go-mysql": {
		func(c credentials) string {
			return (&mysql.Config{User: c.username, Passwd: c.password, Net: "tcp", Addr: "db:3306", DBName: c.username}).FormatDSN()
		},
		func(t *testing.T, value, _ string) credentials {
			config, err := mysql.ParseDSN(value)
			require.NoError(t, err)
			return credentials{config.User, config.Passwd}
		},
	},
	"uris": {
		func(c credentials) string { return uriOf(c) + " " + uriOf(c) },
		func(t *testing.T, value, _ string) credentials {
			first, second, _ := strings.Cut(value, " ")
			assert.True(t, first == second, "the URIs differ")
			return parsePostgreSQL(t, second, "")
		},
	},
	"app.env": {
		func(c credentials) string { return "APP_ENV=production\nDATABASE_URL=" + shellQuote(uriOf(c)) + "\n" },
		func(t *testing.T, value, password string) credentials {
			return parsePostgreSQL(t, source(t, value, "DATABASE_URL", password), "")
		},
	},
	"template.env": {
		func(c credentials) string { return "DB_USER=" + c.username + "\nDB_PASSWORD=\"${password}\"\n" },
		func(t *testing.T, value, password string) credentials {
			return credentials{source(t, value, "DB_USER", password), source(t, value, "DB_PASSWORD", password)}
		},
	},
	"ConnectionStrings__OrdersDb": {
		func(c credentials) string {
			return "Host=db;Database=" + c.username + ";Username=" + c.username + ";Password=" + c.password
		},
		func(_ *testing.T, value, _ string) credentials {
			values := parseAssignments(value, ";")
			return credentials{values["Username"], values["Password"]}
		},
	},
	"application.properties": {
		func(c credentials) string {
			return "spring.datasource.username=" + c.username + "\nspring.datasource.password=${password}\n"
		},
		func(_ *testing.T, value, password string) credentials {
			return credentials{parseAssignments(value, "\n")["spring.datasource.username"], password}
		},
	},
}

// unknownShape is a format that nothing can rewrite with certainty.
var unknownShape = shape{
	func(c credentials) string { return c.username + "|" + c.password },
	func(_ *testing.T, value, _ string) credentials {
		username, password, _ := strings.Cut(value, "|")
		return credentials{username, password}
	},
}

// A generatedCase is a Secret with one client for each shape, and what else is wrong with it.
type generatedCase struct {
	*rotating
	old       credentials
	shapes    map[string]shape
	data      map[string]string
	labels    map[string]string
	flags     []string
	exit      int
	fixedUser bool // a container has the old username in its spec, and reads only the password
}

// ownerLogin creates a login that predates mintlog, whose password is short or needs escaping.
func (r *rotating) ownerLogin(t *testing.T, random *mathrand.Rand) credentials {
	passwords := []string{"Xk3pQ9vLt2", "k2<Vq9r&T4m@Z8x/w1p%Ls7", "p@ss:w0rd"}
	login := credentials{"app" + r.name, passwords[random.IntN(len(passwords))]}
	formatter, _ := format.Built(map[string]string{"Postgres": "scram-sha-256", "MariaDB": "mysql-native"}[r.kind])
	stored, err := formatter.Format(rand.Reader, login.username, login.password)
	require.NoError(t, err)
	require.NoError(t, r.Apply(t.Context(), login.username, string(stored)))
	return login
}

func generateCase(t *testing.T, r *rotating, random *mathrand.Rand) *generatedCase {
	c := &generatedCase{rotating: r, shapes: map[string]shape{}, flags: []string{r.restartFlag(), "--strict-pods", waitForSessions}}
	predatesMintlog := random.IntN(3) == 0
	if predatesMintlog {
		c.old = r.ownerLogin(t, random)
	} else {
		c.old = r.mintBlue(t)
	}
	c.data = map[string]string{"username": c.old.username, "password": c.old.password}
	names := slices.Sorted(maps.Keys(shapes))
	for range 4 {
		name := names[random.IntN(len(names))]
		c.shapes[name] = shapes[name]
	}
	switch random.IntN(12) {
	case 0:
		c.shapes["legacy"], c.exit = unknownShape, 2
	case 1:
		c.shapes, c.data, c.exit = map[string]shape{"DATABASE_URL": shapes["DATABASE_URL"]}, map[string]string{}, 2
	case 2:
		c.labels, c.exit = map[string]string{"secrets-store.csi.k8s.io/managed": "true"}, 2
	case 3:
		password := object{"name": "PASSWORD", "valueFrom": object{"secretKeyRef": object{"name": r.name, "key": "password"}}}
		r.deploy(t, object{"name": "app", "image": "app", "envFrom": []any{object{"secretRef": object{"name": r.name}}}},
			object{"name": "exporter", "image": "exporter", "env": []any{password}})
		c.fixedUser, c.exit = true, 2
	case 4, 5:
		if !predatesMintlog {
			r.connect(t, r.Address(), c.old)
			c.flags, c.exit = append(c.flags, "--timeout=3s"), 7
		}
	}
	for name, s := range c.shapes {
		c.data[name] = s.format(c.old)
	}
	return c
}

// TestGeneratedSecrets checks one invariant on real servers: after a switch that exits with code 0, each client logs in with
// the new login. After any other, it logs in with the old login or the new one. Keys of other services never change.
func TestGeneratedSecrets(t *testing.T) {
	s := openRotationSandbox(t)
	databases := []database{{running.postgresql(), "Postgres", "pgx"}, {running.mariadb(), "MariaDB", "mysql"}}
	exits := map[int]int{}
	for round := range *secretsRounds {
		t.Run(fmt.Sprint(round), func(t *testing.T) {
			random := mathrand.New(mathrand.NewPCG(*secretsSeed, uint64(round)))
			c := generateCase(t, newRotating(t, s, databases[round%2]), random)
			unrelated := map[string]string{"SMTP_USER": c.old.username, "SMTP_TOKEN": "t0ken", "DEPLOYMENT_COLOR": c.old.username, "PGDATABASE": c.old.username}
			maps.Copy(c.data, unrelated)
			c.createTarget(t, c.labels, c.data)
			before := c.secret(t, c.name)

			output := c.startSwitch(t, c.flags...).requireExit(t, c.exit).messages()
			exits[c.exit]++
			after := c.secret(t, c.name)
			assert.NotContains(t, output, c.old.password)
			if c.exit == 2 {
				assert.Equal(t, before.ResourceVersion, after.ResourceVersion, "a refusal has changed the Secret")
			}
			for key, value := range unrelated {
				assert.Equal(t, value, string(after.Data[key]), key)
			}
			password := string(after.Data["password"])
			for name, shape := range c.shapes {
				login := shape.parse(t, string(after.Data[name]), password)
				assert.True(t, c.works(t, login), "the client of %s is locked out:\n%s", name, output)
				if c.exit == 0 {
					assert.NotEqual(t, c.old.username, login.username, name)
					assert.False(t, bytes.Contains(after.Data[name], []byte(c.old.password)), name)
					assert.Contains(t, output, `"`+name+`"`)
				}
			}
			if c.fixedUser {
				assert.True(t, c.works(t, credentials{c.old.username, password}), "the exporter is locked out")
			}
		})
	}
	t.Log("runs by exit code:", exits)
}
