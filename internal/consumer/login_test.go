package consumer

import (
	"encoding/base64"
	"encoding/json"
	"encoding/xml"
	"math/rand/v2"
	"net/url"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"
)

const long, short = "sixteen-letters!", "s3"

func describe(k Key) string {
	var words []string
	for _, flag := range []struct {
		word string
		set  bool
	}{{"username", k.Username}, {"password", k.Password}, {"uncertain", k.Uncertain}, {"other", k.OtherPassword}, {"word", k.Word && !k.OtherPassword}, {"guessed", k.Guessed}} {
		if flag.set {
			words = append(words, flag.word)
		}
	}
	return strings.Join(words, " ")
}

func TestRewrite(t *testing.T) {
	const both, uncertain = "username password", "uncertain"
	// In a value, <U> and <P> stand for the places that must get the new login. PW is an old password that must stay.
	for _, c := range []struct{ password, key, value, holds string }{
		{long, "user", "<U>", "username"},
		{long, "DB_USERNAME", "<U>\n", "username"},
		{long, "PGUSER", "<U>", "username"},
		{long, "DB_ROLE", "<U>", "username guessed"},
		{long, "REDIS_USER", "app", "other"},
		{long, "SMTP_USER", "app", "other"},
		{long, "MAIL_USER", "app@example.org", "word"},
		{long, "DB_PASSWORD", "<P>", "password"},
		{long, "ADMIN_PASSWORD", "PW", uncertain},
		{long, "token", "<P>", "password"},
		{long, "dbname", "app", ""},
		{long, "POSTGRES_DB", "app", ""},
		{long, "DEPLOYMENT_COLOR", "app", "word"},
		{long, "empty", "", ""},
		{long, "k", "an app-like snapp", ""},

		{long, "k", "postgresql://<U>:<P>@app:1,b:2/app\n", both},
		{long, "k", "postgresql://<U>:<P>@db/app?application_name=app", both + " word"},
		{long, "k", "jdbc:postgresql://db/app?password=<P>&ssl=true&user=<U>", both},
		{long, "k", "postgresql://<U>@db/app?password=<P>", both},
		{long, "k", "postgresql://app@db/app?password=other", "other"},
		{long, "k", "postgresql://<U>@db/app", "username guessed"},
		{long, "k", "postgresql://<U>:${DB_PASSWORD}@db/app", "username guessed"},
		{long, "k", "postgresql://<U>:${password}@db/app", "username"},
		{long, "k", "redis://app:${REDIS_PASSWORD}@cache", "other"},
		{long, "k", "redis://app:other@cache", "other"},
		{long, "k", "[database]\nuser = <U>\npassword = $__env{DB_PASSWORD}", "username guessed"},
		{long, "k", "[database]\nuser = <U>\npassword = $__file{/etc/secrets/password}", "username guessed"},
		{long, "k", `"USER": "<U>",` + "\n" + `"PASSWORD": config("DB_PASSWORD"),`, "username guessed"},
		{long, "k", `"USER": "app",` + "\n" + `"PASSWORD": config("REDIS_PASSWORD"),`, "other"},
		{long, "k", "user: <U>\npassword: password", "username"},
		{long, "k", "user: app\npassword: REDIS_PASSWORD", "other"},
		{long, "k", "rails['db_username'] = '<U>'\nrails['db_password'] = '<P>'", both},
		{long, "k", `<property name="jdbc.user" value="<U>"/><property name="jdbc.password" value="<P>"/>`, both},
		{long, "k", "sftp_user=app\nsftp_private_key=other", "other"},
		{long, "k", "MAIL_USER=<U>\nMAIL_TOKEN=${password}", "username"},
		{long, "k", "postgresql://other:PW@db/app", uncertain},
		{long, "k", "postgresql://app.tenant:PW@db/app", uncertain},
		{long, "k", "amqp://<U>:<P>@a:5672//;amqp://<U>:<P>@b:5672//", both},
		{long, "k", "a:*:app:<U>:<P>\r\nb:1:app:app:other\n", both + " other"},
		{long, "k", "<U>:<P>@tcp(app:3306)/app?timeout=5s", both},
		{long, "k", "DSN=<U>:${PW}@tcp(db)/app", "username guessed"},
		{long, "k", "dbname=app user=<U> password='<P>'", both},
		{long, "k", "host=db user=<U> dbname=app", "username guessed"},
		{long, "k", "Server=db;Initial Catalog=app;User ID=<U>;Pwd=<P>;", both},
		{long, "k", "Driver={x};Uid=<U>;Pwd=<P>", both},
		{long, "k", "Host=db;Username=app;Password=other", "other"},
		{long, "k", "APP_ENV=production\nDATABASE_URL=postgres://<U>:<P>@db/app\n", both},
		{long, "k", "DB_USER=<U>\nSMTP_USER=app\nSMTP_PASSWORD=other\nDB_PASSWORD=<P>\n", both + " other"},
		{long, "k", "spring.datasource.username=<U>\nspring.datasource.password=${DB_PASSWORD}\n", "username guessed"},
		{long, "k", "production:\n  username: <U>\n  password: <%= ENV['password'] %>\n", "username"},
		{long, "k", "db:\n  password: \"<P>\"\n  port: 1\n  user: <U>\nsmtp:\n  password: other\n  user: app\n", both + " other"},
		{long, "k", "db:\n  user: <U>\n  pool:\n    size: 1\n  password: <P>\n", both + " guessed"},
		{long, "k", "db:\n  user: app\nredis:\n  password: other\n", uncertain},
		{long, "k", "db:\n  user: <U>\napi:\n  token: other\n", "username guessed"},
		{long, "k", "[db]\nuser = <U>\npassword = <P>\nuid = 1000\n[smtp]\nuser = app\npassword = other\n", both + " other"},
		{long, "k", `{"db":{"User":"<U>","Password":"<P>"},"smtp":{"User":"app","Password":"other"}}`, both + " other"},
		{long, "k", "<username><U></username><password><P></password>", both},
		{long, "k", `define('DB_USER', '<U>'); define('DB_PASSWORD', '<P>');`, both},
		{long, "k", `"<U>" "<P>"`, both},
		{long, "k", "PGPASSWORD=<P> psql -U <U> -h db", both + " guessed"},
		{long, "k", "secret: <P>", "password"},
		{long, "k", `connect("app", host, "PW")`, uncertain},
		{long, "k", "account: app\npassword: PW", uncertain},
		{long, "k", "Basic " + base64.StdEncoding.EncodeToString([]byte("app:"+long)), uncertain},
		{long, "k", "Basic " + base64.StdEncoding.EncodeToString([]byte("other:"+long)), uncertain},
		{long, "k", "Basic " + base64.StdEncoding.EncodeToString([]byte("user:"+long)), uncertain},
		{long, "k", "\xff\x10PW", uncertain},

		{short, "DB_PASS", "<P>", "password"},
		{short, "ADMIN_PASSWORD", "PW", uncertain},
		{short, "storage", "PW", uncertain},
		{short, "APP_SECRET", "PW", uncertain},
		{short, "bucket", "s3://backups", ""},
		{short, "k", "storage: s3", ""},
		{short, "k", "password=s3cret", ""},
		{short, "ConnectionStrings__OrdersDb", "Host=db;Username=<U>;Password=<P>", both},
		{short, "k", "nats://<U>:<P>@a:1,nats://<U>:<P>@b:1", both},
		{short, "k", "redis://app:other@s3", "other"},
		{short, "k", "app PW", uncertain},
		{short, "k", "user=app key=PW", uncertain},
		{"app", "dbname", "app", ""},
		{"app", "host", "app-rw.app", ""},
		{"app", "k", "postgresql://<U>:<P>@app/app", both},
		{"app", "k", "app:5432:app:<U>:<P>", both},
	} {
		t.Run(c.key+"="+c.value, func(t *testing.T) {
			fill := func(username, password string) string {
				return strings.NewReplacer("<U>", username, "<P>", password, "${PW}", "${PW}", "PW", c.password).Replace(c.value)
			}
			data := Data{
				"username": []byte("app"), "password": []byte(c.password + "\n"), c.key: []byte(fill("app", c.password)),
				"pwd": []byte("/home"), "REDIS_PASSWORD": []byte("other"), "SMTP_TOKEN": []byte("other"), "ADMIN_USER": []byte("root"),
				"PGPASS": []byte("db:1:app:app:" + c.password),
			}
			key := Rules{Kind: "Postgres"}.Rewrite(data, data.Login(), Login{"blue", "new"})[c.key]
			assert.Equal(t, c.holds, describe(key))
			assert.Equal(t, fill("blue", "new"), string(key.Value))
		})
	}
}

func TestRewriteToALoginThatNeedsEscaping(t *testing.T) {
	for value, want := range map[string]string{
		"postgresql://blue:" + long + "@db": "postgresql://a%40b:c%3Ad@db",
		"db:1:app:blue:" + long:             `db:1:app:a@b:c\:d`,
		long:                                "c:d",
		"user=blue password=" + long:        "",
	} {
		t.Run(value, func(t *testing.T) {
			key := Rules{}.Rewrite(Data{"k": []byte(value)}, Login{"blue", long}, Login{"a@b", "c:d"})["k"]
			require.Equal(t, want == "", key.Uncertain)
			if want != "" {
				assert.Equal(t, want, string(key.Value))
			}
		})
	}
}

// After a partial revert, one half of the old login is beside the other half of the current one.
func TestFindAnEarlierLogin(t *testing.T) {
	for name, c := range map[string]struct{ password, key, value, holds string }{
		"its username with the current password": {long, "k", "user=blue password=current", "username"},
		"its password with the current username": {long, "k", "user=green password=" + long, "password"},
		"a copy of its username":                 {long, "DB_USER", "blue", "username"},
		"an unknown password":                    {"", "k", "user=blue", "username guessed"},
		"an unknown password, and some other":    {"", "k", "user=blue password=other", "other"},
	} {
		t.Run(name, func(t *testing.T) {
			data := Data{"username": []byte("green"), "password": []byte("current"), "DB_PASSWORD": []byte("current"), c.key: []byte(c.value)}
			assert.Equal(t, c.holds, describe(Rules{}.Find(data, Login{"blue", c.password})[c.key]))
		})
	}
}

func TestUnidentifiedLogins(t *testing.T) {
	for text, want := range map[string][]string{
		`{DATABASE_URL: "postgres://app:secret@db/app", host: db}`:  {"DATABASE_URL"},
		`{user: blue, pass: secret}`:                                {"pass"},
		`{user: blue, password: secret}`:                            {"user"},
		`{SMTP_USER: bob, SMTP_PASSWORD: other, password: secret}`:  nil,
		`{host: db, API_TOKEN: secret, uri: "postgres://db/app"}`:   nil,
		`{username: blue, password: secret, REDIS_PASSWORD: other}`: nil,
	} {
		t.Run(text, func(t *testing.T) {
			var values map[string]string
			require.NoError(t, yaml.Unmarshal([]byte(text), &values))
			data := Data{}
			for key, value := range values {
				data[key] = []byte(value)
			}
			assert.Equal(t, want, data.UnidentifiedLogins())
		})
	}
}

func TestUnrelatedKeys(t *testing.T) {
	secret := &corev1.Secret{Data: map[string][]byte{"password": nil, "a": nil, "b": nil, "c": nil}}
	secret.Annotations = map[string]string{UnrelatedKeys: "a, c,password"}
	assert.Equal(t, Data{"password": nil, "b": nil}, DataOf(secret))
}

// Whatever characters the old password has and however an encoder escapes them, the decoder reads the new login.
func TestRewriteEscapedPasswords(t *testing.T) {
	type document struct{ User, Password string }
	throughCodec := func(marshal func(any) ([]byte, error), unmarshal func([]byte, any) error) func(Login) (string, func(string) Login) {
		return func(login Login) (string, func(string) Login) {
			encoded, err := marshal(document{login.Username, login.Password})
			require.NoError(t, err)
			return string(encoded), func(text string) Login {
				var decoded document
				require.NoError(t, unmarshal([]byte(text), &decoded), text)
				return Login{decoded.User, decoded.Password}
			}
		}
	}
	formats := map[string]func(Login) (encoded string, decode func(string) Login){
		"JSON": throughCodec(json.Marshal, json.Unmarshal),
		"XML":  throughCodec(xml.Marshal, xml.Unmarshal),
		"YAML": throughCodec(yaml.Marshal, func(text []byte, to any) error { return yaml.Unmarshal(text, to) }),
		"userinfo": func(login Login) (string, func(string) Login) {
			return "postgresql://" + url.UserPassword(login.Username, login.Password).String() + "@db/app", func(text string) Login {
				uri, err := url.Parse(text)
				require.NoError(t, err)
				password, _ := uri.User.Password()
				return Login{uri.User.Username(), password}
			}
		},
		"query": func(login Login) (string, func(string) Login) {
			return "postgresql://db/app?" + url.Values{"user": {login.Username}, "password": {login.Password}}.Encode(), func(text string) Login {
				uri, err := url.Parse(text)
				require.NoError(t, err)
				return Login{uri.Query().Get("user"), uri.Query().Get("password")}
			}
		},
	}
	for name, encode := range formats {
		t.Run(name, func(t *testing.T) {
			random := rand.New(rand.NewPCG(1, 0))
			alphabet := []rune(`ab1:@/?#&=+%;\ é<>"'$,{}`)
			for range 300 {
				old, next := Login{Username: "app"}, Login{"blue", "Minted-0123456789"}
				for range 4 + random.IntN(20) {
					old.Password += string(alphabet[random.IntN(len(alphabet))])
				}
				encoded, decode := encode(old)
				key := Rules{}.Rewrite(Data{"k": []byte(encoded)}, old, next)["k"]
				require.Equal(t, next, decode(string(key.Value)), "%s: %s", describe(key), encoded)
			}
		})
	}
}
