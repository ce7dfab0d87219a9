package legacy

import (
	"testing"

	"github.com/stretchr/testify/assert"
	corev1 "k8s.io/api/core/v1"
)

func secretWith(name string, keys ...string) *corev1.Secret {
	s := &corev1.Secret{Data: map[string][]byte{}}
	s.Name = name
	for _, key := range keys {
		s.Data[key] = []byte("x")
	}
	return s
}

func TestFindLocatesAnAccountsPassword(t *testing.T) {
	check := func(want Location, secrets ...*corev1.Secret) {
		t.Helper()
		assert.Equal(t, want, Secrets(secrets).Find("login", "name"))
	}
	check(Location{})
	check(Location{}, secretWith("a-credentials", "password"), secretWith("a-auth", "token"))
	check(Location{Secret: "a-credentials", Key: "login"}, secretWith("a-credentials", "login", "name"), secretWith("a-auth", "password"))
	check(Location{Secret: "a-auth", Key: "name"}, secretWith("a-auth", "name", "password"))
	check(Location{Secret: "a-auth", Key: "password"}, secretWith("a-credentials", "other"), secretWith("a-auth", "admin-password", "password"))
	check(Location{Secret: "a-auth", Key: "adminPassword", Guessed: true}, secretWith("a-auth", "adminPassword"))
}

func TestReleaseInvertsNames(t *testing.T) {
	for _, name := range Names("redis-auth") {
		release, ok := Release(name)
		assert.True(t, ok)
		assert.Equal(t, "redis-auth", release)
	}
	_, ok := Release("redis-tls")
	assert.False(t, ok)
}
