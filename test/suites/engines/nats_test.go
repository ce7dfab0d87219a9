package engines_test

import (
	"crypto/rand"
	"errors"
	"testing"

	"github.com/nats-io/nats.go"
	"github.com/stretchr/testify/require"

	"github.com/mintlog/mintlog/mint/format"
	"github.com/mintlog/mintlog/test/framework/natsserver"
	"github.com/mintlog/mintlog/test/framework/wait"
)

func TestNATSReadsABcryptHashFromTheEnvironment(t *testing.T) {
	const password = "minted"
	formatter, _ := format.Built("bcrypt")
	stored, err := formatter.Format(rand.Reader, "app", password)
	require.NoError(t, err)
	t.Setenv("APP_PASSWORD", string(stored))
	server := natsserver.Start(t, "authorization { timeout: 60, users: [{user: app, password: $APP_PASSWORD}] }")
	login := func(password string) error {
		connection, err := nats.Connect(server.URL(), nats.UserInfo("app", password))
		connection.Close()
		return err
	}
	wait.For(t, func() error { return login(password) })
	wait.For(t, func() error {
		err := login(string(stored))
		require.Error(t, err, "the hash works as the password")
		if errors.Is(err, nats.ErrAuthorization) {
			return nil
		}
		return err
	})
}
