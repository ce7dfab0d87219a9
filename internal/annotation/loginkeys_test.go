package annotation

import (
	"math/rand/v2"
	"net/url"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestReplace(t *testing.T) {
	const long, short = "sixteen-letters!", "s3"
	for _, c := range []struct {
		password, key, value string // PW stands for the password
		content              KeyContent
		want                 string // empty if it is unchanged
	}{
		{long, "user", "app", KeyUsername, "blue"},
		{long, "DB_USERNAME", "app\n", KeyUsername, "blue\n"},
		{long, "PGUSER", "app", KeyUsername, "blue"},
		{long, "REDIS_USER", "app", KeyUnrelated, ""},
		{long, "ADMIN_PASSWORD", "PW", KeyPassword, "new"},
		{long, "dbname", "app", KeyUnrelated, ""},
		{long, "POSTGRES_DB", "app", KeyUnrelated, ""},
		{long, "account", "app", KeyUncertain, ""},
		{long, "token", "PW", KeyPassword, "new"},
		{long, "empty", "", KeyUnrelated, ""},
		{long, "k", "postgresql://app:PW@app:1,b:2/app?application_name=app\n", KeyConnection, "postgresql://blue:new@app:1,b:2/app?application_name=app\n"},
		{long, "k", "jdbc:postgresql://db/app?password=PW&ssl=true&user=app", KeyConnection, "jdbc:postgresql://db/app?password=new&ssl=true&user=blue"},
		{long, "k", "postgresql://app@db/app?password=PW", KeyConnection, "postgresql://blue@db/app?password=new"},
		{long, "k", "a:*:app:app:PW\r\nb:1:app:app:other\n", KeyConnection, "a:*:app:blue:new\r\nb:1:app:app:other\n"},
		{long, "k", "redis://app:other@cache", KeyUnrelated, ""},
		{long, "k", "postgresql://db/app", KeyUnrelated, ""},
		{long, "k", "postgresql://app@db/app", KeyUncertain, ""},
		{long, "k", "postgresql://other:PW@db/app", KeyUncertain, ""},
		{long, "k", "postgresql://app:PW@db/app?user=x&password=y", KeyUncertain, ""},
		{long, "k", "postgresql://x:y@db/app?user=app&password=PW", KeyUncertain, ""},
		{long, "k", "postgresql://app:PW@db/app?sslpassword=PW", KeyUncertain, ""},
		{long, "k", "dbname=app user=app password=PW", KeyUncertain, ""},
		{long, "k", "secret: sixteen-letters%21", KeyUncertain, ""},
		{short, "DB_PASS", "PW", KeyPassword, "new"},
		{short, "ADMIN_PASSWORD", "PW", KeyUncertain, ""},
		{short, "storage", "PW", KeyUncertain, ""},
		{short, "bucket", "s3://backups", KeyUnrelated, ""},
		{short, "k", "user=app password=PW", KeyUncertain, ""},
		{short, "k", "redis://app:other@s3", KeyUnrelated, ""},
		{"app", "dbname", "app", KeyUnrelated, ""},
		{"app", "host", "app-rw.app", KeyUnrelated, ""},
		{"app", "k", "postgresql://app:app@app/app", KeyConnection, "postgresql://blue:new@app/app"},
		{`a:b\`, "k", `db:1:app:app:a\:b\\`, KeyConnection, "db:1:app:blue:new"},
		{"", "user", "app", KeyUnrelated, ""},
	} {
		t.Run(c.key+"="+c.value, func(t *testing.T) {
			value := strings.ReplaceAll(c.value, "PW", c.password)
			data := map[string][]byte{
				"username": []byte("app"), "password": []byte(c.password + "\n"), c.key: []byte(value),
				"pwd": []byte("/home"), "REDIS_PASSWORD": []byte("other"), "ADMIN_USER": []byte("root"), "PGPASS": []byte("db:1:app:app:" + c.password),
			}
			got, content := LoginOf(data).Replace(data, c.key, Login{"blue", "new"})
			if c.want == "" {
				c.want = value
			}
			assert.Equal(t, c.content, content)
			assert.Equal(t, c.want, string(got))
		})
	}
}

// Whatever characters a login has, net/url reads the new one from a URI that it wrote with the old one.
func TestRandomLogins(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 0))
	word := func() (text string) {
		alphabet := []rune(`ab1:@/?#&=+%;\ é`)
		for range 1 + random.IntN(20) {
			text += string(alphabet[random.IntN(len(alphabet))])
		}
		return text
	}
	for range 2000 {
		old, next := Login{word(), word()}, Login{word(), word()}
		uri := url.URL{Scheme: "postgresql", User: url.UserPassword(old.Username, old.Password), Host: "db", Path: "/app",
			RawQuery: url.Values{"user": {old.Username}, "password": {old.Password}}.Encode()}
		value, content := old.Replace(map[string][]byte{"uri": []byte(uri.String())}, "uri", next)
		require.Equal(t, KeyConnection, content, uri.String())
		got, err := url.Parse(string(value))
		require.NoError(t, err)
		require.Equal(t, url.UserPassword(next.Username, next.Password), got.User, uri.String())
		require.Equal(t, next, Login{got.Query().Get("user"), got.Query().Get("password")})
		require.Equal(t, "db/app", got.Host+got.Path)
	}
}
