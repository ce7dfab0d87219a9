package plugin

import (
	"encoding/json"
	"os"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"

	"github.com/mintlog/mintlog/mint/api/v1alpha1"
)

func TestEachFormIsWhatItsReadersRead(t *testing.T) {
	f := func(want string, form form) {
		t.Helper()
		text, err := form.write(call{}, v1alpha1.MintStatus{Username: "Report.Reader", Password: "Ab1"})
		require.NoError(t, err)
		assert.Equal(t, want+"\n", text)
	}
	f("Ab1", form{})
	f("mysql://Report.Reader:Ab1@h", form{name: "uri", scheme: "mysql", host: "h"})
	f("mysql://Report.Reader:Ab1@h:3306/d", form{name: "uri", scheme: "mysql", host: "h", port: 3306, database: "d"})
	f("redis://Report.Reader:Ab1@[::1]:6379", form{name: "uri", scheme: "redis", host: "::1", port: 6379})
	f("*:*:*:Report.Reader:Ab1", form{name: "pgpass"})
	f(`\:\:1:5432:orders:Report.Reader:Ab1`, form{name: "pgpass", host: "::1", port: 5432, database: "orders"})
	f("machine h login Report.Reader password Ab1", form{name: "netrc", host: "h"})
	f("DB_USERNAME='Report.Reader'\nDB_PASSWORD='Ab1'\nDB_HOST='h'\nDB_PORT='5432'\nDB_DATABASE='d'", form{name: "env", envPrefix: "DB_", host: "h", port: 5432, database: "d"})
}

func TestASecretIsAManifestOfTheLoginThatAnApplicationCanUse(t *testing.T) {
	f := form{name: "secret", host: "db", port: 5432}
	text, err := f.write(call{namespace: "tenant-acme", credential: "postgres-orders.app"}, v1alpha1.MintStatus{Username: "app", Password: made})
	require.NoError(t, err)
	var secret corev1.Secret
	require.NoError(t, yaml.UnmarshalStrict([]byte(text), &secret))
	assert.Equal(t, "tenant-acme/postgres-orders.app", secret.Namespace+"/"+secret.Name)
	assert.Equal(t, corev1.SecretTypeBasicAuth, secret.Type)
	assert.Equal(t, map[string][]byte{"username": []byte("app"), "password": []byte(made), "host": []byte("db"), "port": []byte("5432")}, secret.Data)
}

func TestWhatAReaderWouldTakeForMoreThanANameIsWrittenInNoForm(t *testing.T) {
	for _, name := range formNames {
		for _, username := range []string{"$(reboot)", "a:b", "a b", "it's", "a\nb", "Jörg"} {
			f := form{name: name, host: "h", scheme: "x"}
			text, err := f.write(call{}, v1alpha1.MintStatus{Username: username, Password: made})
			require.Error(t, err)
			assert.NotContains(t, err.Error()+text, made)
		}
	}
}

func TestThePageInTheBrowserIsHeldToTheSameTextsAsTheForms(t *testing.T) {
	text, err := os.ReadFile("../../../mint/page/testdata/forms.json")
	require.NoError(t, err)
	var cases []struct{ Username, Password, Host, URI, Env, PGPass string }
	require.NoError(t, json.Unmarshal(text, &cases))
	compared := 0
	for _, c := range cases {
		if !plain.MatchString(c.Username + c.Password) {
			continue // the page quotes what nobody has
		}
		for name, want := range map[string]string{"uri": c.URI, "env": c.Env, "pgpass": c.PGPass} {
			f := form{name: name, host: c.Host, scheme: "postgresql", envPrefix: "CREDENTIAL_"}
			require.NoError(t, f.splitHost())
			got, err := f.write(call{}, v1alpha1.MintStatus{Username: c.Username, Password: c.Password})
			require.NoError(t, err)
			assert.Equal(t, want+"\n", got)
			compared++
		}
	}
	assert.Positive(t, compared)
}
